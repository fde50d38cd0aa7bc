package main

import (
	"errors"
	"net/netip"
	"strconv"
	"testing"
	"time"

	"github.com/spokedns/spokedns/ipcontroller/detect"
	"github.com/spokedns/spokedns/ipcontroller/page"
	"github.com/spokedns/spokedns/ipcontroller/wanip"
)

// The reason why no address is confirmed is returned once, with the errors of the sources, and again only if it changes.
func TestNewProblem(t *testing.T) {
	h := newHistory()
	round := func(text string) detect.Report {
		r := detect.Report{Decision: detect.Decision{Status: detect.Holding, Need: 1, Reason: "nobody answers"}, Family: detect.IPv4, Round: true}
		r.Answers = []detect.Answer{
			{Source: detect.Identity{Name: "interface"}, Err: errors.New(text)},
			{Source: detect.Identity{Name: "other"}, Err: errors.New(text)},
		}
		return r
	}
	verified := detect.Decision{Status: detect.Verified, Addr: netip.MustParseAddr("8.8.8.8")}
	healthy := detect.Report{Decision: verified, Family: detect.IPv4, Round: true}

	for i, c := range []struct {
		r    detect.Report
		want string
	}{
		{round("no such interface: eth9"), "nobody answers; interface: no such interface: eth9"},
		{round("no such interface: eth9"), ""},
		{detect.Report{Family: detect.IPv4}, ""}, // not a round
		{round("timeout"), "nobody answers; interface: timeout"},
		{healthy, ""},
		{round("timeout"), "nobody answers; interface: timeout"},
	} {
		if got := h.newProblem(c.r); got != c.want {
			t.Errorf("%d: %q, want %q", i, got, c.want)
		}
	}
}

// If the providers agree on a new address, no replica marks them as differing, even while the old address is still published.
func TestMarksOfARound(t *testing.T) {
	now := time.Now()
	published := netip.MustParseAddr(siteIP)
	addresses := map[rune]netip.Addr{'o': published, 'n': netip.MustParseAddr(otherIP)}
	letters := map[page.Mark]string{page.Good: "+", page.Other: "x", page.Bad: "-"}
	// Keys and values have one letter for each provider: its answer, and its expected mark.
	for answers, want := range map[string]string{ // o: the old address, n: a new one, -: none
		"ooooo": "+++++", "nnnnn": "+++++", "nnn--": "+++--", "n": "+",
		"oooon": "++++x", "onnnn": "x++++", "n----": "x----", "nn---": "xx---", "nnnoo": "xxx++", "ooonn": "+++xx",
	} {
		r := detect.Report{Family: detect.IPv4, Round: true, At: now}
		leader, other := newHistory(), newHistory()
		for i, letter := range answers {
			name := strconv.Itoa(i)
			a := detect.Answer{Source: detect.Identity{Name: name, Operator: name}, Addr: addresses[letter], At: now}
			if letter == '-' {
				a.Err = errors.New("timeout")
				leader.addMark(detect.IPv4, name, now, page.Bad)
			}
			r.Answers = append(r.Answers, a)
		}

		decision := detect.Agree(r.Answers, published, detect.Rules{Family: detect.IPv4, Need: min(3, len(answers))})
		const rounds = 2
		var noRouter netip.Addr
		_, r.Decision = detect.Confirming{Current: published}.Next(decision, rounds, noRouter)
		leader.addReport(r)
		other.addFinding(detect.IPv4, wanip.Finding{Addr: published, Status: r.Status, Votes: r.WAN().Votes, VerifiedAt: now})

		for replica, h := range map[string]*history{"leader": leader, "other replica": other} {
			got := ""
			for i := range answers {
				marks := h.day(detect.IPv4, strconv.Itoa(i), now)
				got += letters[marks[cells-1]]
			}
			if got != want {
				t.Errorf("%s: %s: %s, want %s", answers, replica, got, want)
			}
		}
	}
}
