package route53_test

import (
	"strings"
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/internal/hosted/hostedtest"
	"github.com/spokedns/spokedns/webhook/backend/route53"
	"github.com/spokedns/spokedns/webhook/backend/route53/route53test"
)

func TestTheCacheAgreesWithTheService(t *testing.T) {
	t.Parallel()
	s := route53test.New(route53test.Options{})
	t.Cleanup(s.Close)
	s.AddZone(route53test.Zone{Name: "zone.example"})
	c := settings(s)
	c.Cache = time.Hour
	hostedtest.Run(t, open(t, c), open(t, settings(s)), "zone.example")
}

func TestRefreshReadsRanges(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		labels   string // of the names to refresh
		page     int    // record sets in a page
		found    int    // record sets listed afterwards; each existing name has two
		requests int
	}{
		{labels: "_owner-cname.b _owner-a.b _owner-aaaa.b", page: 3, found: 2, requests: 1},
		{labels: "a z", page: 3, found: 4, requests: 2},
		{labels: "a b-1", page: 3, found: 4, requests: 2}, // the first page ends within the second name
		{labels: "a b-1 b missing z", page: 300, found: 8, requests: 1},
		{labels: "a", page: 1, found: 2, requests: 4},
		{labels: "* a", page: 300, found: 4, requests: 2},
	} {
		s, b, id, _ := start(t, route53test.Options{PageSize: c.page}, func(c *route53.Config) { c.Cache = time.Hour })
		list(t, b)
		for _, label := range []string{"*", "a", "b-1", "b", "_owner-a.b", "c", "z"} {
			s.Put(id, raw(label, "A", "203.0.113.1"))
			s.Put(id, raw(label, "TXT", `"theirs"`))
		}
		var keys []backend.Key
		for label := range strings.FieldsSeq(c.labels) {
			keys = append(keys, backend.Key{Name: label + ".zone.example", Type: "TXT"})
		}
		s.Reset()
		err := b.Refresh(t.Context(), "zone.example", keys)
		got := list(t, b)
		n := s.Counts()["ListResourceRecordSets"]
		foundAll := err == nil && len(got) == c.found
		if !foundAll || n != c.requests {
			t.Errorf("%+v: listed %v after %d requests: %v", c, got, n, err)
		}
	}
}
