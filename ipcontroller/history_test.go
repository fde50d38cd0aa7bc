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
	j := newHistory()
	round := func(text string) detect.Report {
		r := detect.Report{Decision: detect.Decision{Status: detect.Holding, Need: 1, Reason: "nobody answers"}, Family: detect.IPv4, Round: true}
		r.Answers = []detect.Answer{
			{Source: detect.Identity{Name: "interface"}, Err: errors.New(text)},
			{Source: detect.Identity{Name: "other"}, Err: errors.New(text)},
		}
		return r
	}
	verified := detect.Decision{Status: detect.Verified, Addr: netip.MustParseAddr("8.8.8.8")}
	well := detect.Report{Decision: verified, Family: detect.IPv4, Round: true}
	for i, c := range []struct {
		r    detect.Report
		want string
	}{
		{round("no such interface: eth9"), "nobody answers; interface: no such interface: eth9"},
		{round("no such interface: eth9"), ""},
		{detect.Report{Family: detect.IPv4}, ""}, // not a round
		{round("timeout"), "nobody answers; interface: timeout"},
		{well, ""},
		{round("timeout"), "nobody answers; interface: timeout"},
	} {
		if got := j.newProblem(c.r); got != c.want {
			t.Errorf("%d: %q, want %q", i, got, c.want)
		}
	}
}

// Providers that agree on a new address do not differ while the old one is still published, on the page of any replica.
func TestMarksOfARound(t *testing.T) {
	now, published := time.Now(), netip.MustParseAddr(here)
	addresses := map[rune]netip.Addr{'o': published, 'n': netip.MustParseAddr(there)}
	letters := map[page.Mark]string{page.Good: "+", page.Other: "x", page.Bad: "-"}
	for says, want := range map[string]string{ // o: the old address, n: a new one, -: none
		"ooooo": "+++++", "nnnnn": "+++++", "nnn--": "+++--", "n": "+",
		"oooon": "++++x", "onnnn": "x++++", "n----": "x----", "nn---": "xx---", "nnnoo": "xxx++", "ooonn": "+++xx",
	} {
		r := detect.Report{Family: detect.IPv4, Round: true, At: now}
		leader, other := newHistory(), newHistory()
		for i, letter := range says {
			name := strconv.Itoa(i)
			a := detect.Answer{Source: detect.Identity{Name: name, Operator: name}, Addr: addresses[letter], At: now}
			if letter == '-' {
				a.Err = errors.New("timeout")
				leader.addMark(detect.IPv4, name, now, page.Bad)
			}
			r.Answers = append(r.Answers, a)
		}
		decision := detect.Agree(r.Answers, published, detect.Rules{Family: detect.IPv4, Need: min(3, len(says))})
		_, r.Decision = detect.Confirming{Current: published}.Next(decision, 2, netip.Addr{})
		leader.addReport(r)
		other.addFinding(detect.IPv4, wanip.Finding{Addr: published, Status: r.Status, Votes: r.WAN().Votes, VerifiedAt: now})
		for replica, j := range map[string]*history{"leader": leader, "other replica": other} {
			got := ""
			for i := range says {
				got += letters[j.day(detect.IPv4, strconv.Itoa(i), now)[cells-1]]
			}
			if got != want {
				t.Errorf("%s: %s: %s, want %s", says, replica, got, want)
			}
		}
	}
}
