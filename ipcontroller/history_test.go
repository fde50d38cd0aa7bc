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
		if got := h.recordProblem(c.r); got != c.want {
			t.Errorf("%d: %q, want %q", i, got, c.want)
		}
	}
}

// If the providers agree on a new address, no replica marks them as differing, even while the old address is still published.
func TestMarksOfARound(t *testing.T) {
	now := time.Now()
	published := netip.MustParseAddr(siteIP)
	// Each string has one character for each provider.
	// answers: o is the old, published address, n a new one, and - a failed lookup.
	// want: + is page.Good, x is page.Other, and - is page.Bad.
	for _, c := range []struct{ answers, want string }{
		// A quorum agrees, and its address is the expected one.
		{"ooooo", "+++++"},
		{"nnnnn", "+++++"},
		{"nnn--", "+++--"},
		{"n", "+"},
		{"oooon", "++++x"},
		{"onnnn", "x++++"},
		// There is no quorum, or the round is ambiguous, so the published address is the expected one.
		{"n----", "x----"},
		{"nn---", "xx---"},
		{"nnnoo", "xxx++"},
		{"ooonn", "+++xx"},
	} {
		r := reportOfRound(c.answers, published, now)

		leader := newHistory()
		for _, a := range r.Answers {
			if a.Err != nil { // as controller.observe does during the round
				leader.addMark(detect.IPv4, a.Source.Name, now, page.Bad)
			}
		}
		leader.addReport(r)

		standby := newHistory()
		inConfigMap := wanip.Finding{Addr: published, Status: r.Status, Votes: r.WAN().Votes, VerifiedAt: now}
		standby.addLeadersRound(detect.IPv4, inConfigMap)

		for replica, h := range map[string]*history{"leader": leader, "other replica": standby} {
			if got := latestMarks(h, r); got != c.want {
				t.Errorf("%s: %s: %s, want %s", c.answers, replica, got, c.want)
			}
		}
	}
}

// reportOfRound returns the report of a first round with these answers. A new address would need a second round to be published.
func reportOfRound(answers string, published netip.Addr, now time.Time) detect.Report {
	addresses := map[rune]netip.Addr{'o': published, 'n': netip.MustParseAddr(otherIP)}
	r := detect.Report{Family: detect.IPv4, Round: true, At: now}
	for i, letter := range answers {
		name := strconv.Itoa(i)
		a := detect.Answer{Source: detect.Identity{Name: name, Operator: name}, Addr: addresses[letter], At: now}
		if letter == '-' {
			a.Err = errors.New("timeout")
		}
		r.Answers = append(r.Answers, a)
	}

	decision := detect.Agree(r.Answers, published, detect.Rules{Family: detect.IPv4, Need: min(3, len(answers))})
	const roundsToConfirm = 2
	var noRouter netip.Addr
	_, r.Decision = detect.Confirming{Current: published}.Next(decision, roundsToConfirm, noRouter)
	return r
}

// latestMarks returns one character for the latest mark of each source of a report.
func latestMarks(h *history, r detect.Report) (text string) {
	characters := map[page.Mark]string{page.Good: "+", page.Other: "x", page.Bad: "-"}
	for _, a := range r.Answers {
		marks := h.day(r.Family, a.Source.Name, r.At)
		text += characters[marks[cells-1]]
	}
	return text
}
