package main

import (
	"fmt"
	"net/http"
	"net/netip"
	"strings"
	"testing"
)

func TestPageOfEveryReplica(t *testing.T) {
	s := newSite(t)
	a, b := s.start("a"), s.start("b")
	s.waitFor("published", s.published(siteIP))
	s.providers[2].AnswerHTTP(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, `<script>alert(1)</script>`) })
	s.providers[4].Say(netip.MustParseAddr(otherIP))
	for _, r := range []*replica{a, b} {
		s.waitFor("the address", func() bool { return strings.Contains(r.body("/"), `<p class="addr">`+siteIP) })
		code, body := r.get("/")
		if code != http.StatusOK || strings.Contains(body, "<script") {
			t.Errorf("%d:\n%s", code, body)
		}
		for i := range s.providers {
			if !strings.Contains(body, fmt.Sprintf(`class="name">op%d</th>`, i)) {
				t.Errorf("op%d is not shown", i)
			}
		}
	}

	leaderShows := func(text string) bool { // on a busy machine, the leader can change
		return a.leading() && strings.Contains(a.body("/"), text) || b.leading() && strings.Contains(b.body("/"), text)
	}
	s.waitFor("the source with another address", func() bool { return leaderShows(`<code class="c-other">` + otherIP) })
	s.waitFor("the source without an address", func() bool { return leaderShows(`<code class="c-bad">not-address`) })
}
