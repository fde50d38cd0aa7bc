package main

import (
	"context"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/ipcontroller/detect"
	"github.com/spokedns/spokedns/ipcontroller/page"
	"github.com/spokedns/spokedns/ipcontroller/wanip"
)

const (
	cells    = 96 // the page shows a day in this many cells
	cellTime = page.Day / cells
)

// history stores, for the web page, the results of each source in the last day, and the latest findings: detected properties of the site's
// Internet connection, such as carrier-grade NAT. It is only in memory.
type history struct {
	mu       sync.Mutex
	marks    map[sourceName]map[int64]page.Mark // results by source and cell; cells are periods of cellTime, numbered since 1970
	findings map[wanip.Family][]detect.Finding
	problems map[wanip.Family]string // why the last round confirmed no address; empty after a successful round
}

type sourceName struct {
	family wanip.Family
	name   string
}

func newHistory() *history {
	return &history{
		marks:    map[sourceName]map[int64]page.Mark{},
		findings: map[wanip.Family][]detect.Finding{},
		problems: map[wanip.Family]string{},
	}
}

// markOf compares the address that a source reports with the expected one.
func markOf(reported, expected netip.Addr) page.Mark {
	switch {
	case !reported.IsValid():
		return page.Bad
	case expected.IsValid() && reported != expected:
		return page.Other
	}
	return page.Good
}

// expectedAddress returns the address with which the answers of a round are compared: the one on which a quorum agrees, or else the
// published one. A new address is published only after another round, and until then its sources must not be marked as differing.
func expectedAddress(status wanip.Status, votes wanip.Votes, published netip.Addr) netip.Addr {
	majority := votes.Asked/2 + 1
	minQuorum := min(3, majority) // the votes lack the configured quorum, --need, so this is its lowest valid value
	if status == wanip.Ambiguous || votes.Agree < minQuorum {
		return published
	}
	if winner, found := winningAddress(votes); found {
		return winner
	}
	return published
}

// winningAddress finds the address that has won a round. The votes only state by how many providers, so it counts them again.
// Several sources of one provider count once.
func winningAddress(votes wanip.Votes) (winner netip.Addr, found bool) {
	providersByAddr := map[netip.Addr]map[string]bool{}
	for _, source := range votes.Sources {
		addr, provider := source.Addr, source.Operator
		if !addr.IsValid() {
			continue
		}
		if providersByAddr[addr] == nil {
			providersByAddr[addr] = map[string]bool{}
		}
		providersByAddr[addr][provider] = true
		if len(providersByAddr[addr]) >= votes.Agree {
			return addr, true
		}
	}
	return netip.Addr{}, false
}

// addReport stores the addresses that the sources have reported to the leader.
func (h *history) addReport(r detect.Report) {
	expected := expectedAddress(r.Status, r.WAN().Votes, r.Addr)
	for _, a := range r.Answers {
		if a.Err == nil { // controller.observe has already added the failed lookups
			h.addMark(r.Family, a.Source.Name, a.At, markOf(a.Addr, expected))
		}
	}
}

// addLeadersRound stores the results of the leader's last round, which a standby replica has read from the ConfigMap.
func (h *history) addLeadersRound(family wanip.Family, f wanip.Finding) {
	expected := expectedAddress(f.Status, f.Votes, f.Addr)
	for _, s := range f.Votes.Sources {
		h.addMark(family, s.Name, f.VerifiedAt, markOf(s.Addr, expected))
	}
}

// addMark stores the result of a lookup. Each cell keeps the worst result of its 15 minutes.
func (h *history) addMark(family wanip.Family, name string, at time.Time, mark page.Mark) {
	h.mu.Lock()
	defer h.mu.Unlock()
	key := sourceName{family, name}
	cell := cellOf(at)
	if h.marks[key] == nil {
		h.marks[key] = map[int64]page.Mark{}
	}
	if replacesMark(mark, h.marks[key][cell]) {
		h.marks[key][cell] = mark
	}
	dayBefore := cell - cells
	maps.DeleteFunc(h.marks[key], func(c int64, _ page.Mark) bool { return c <= dayBefore })
}

// cellOf returns the number of the cell that contains a time.
func cellOf(at time.Time) int64 { return at.Unix() / int64(cellTime/time.Second) }

// replacesMark reports whether a cell shows a new result instead of the old one. Bad is worse than Other, and Other than Good.
func replacesMark(mark, old page.Mark) bool {
	if old == unknownMark || mark == page.Bad {
		return true
	}
	return mark == page.Other && old == page.Good
}

// day returns the results of a source in the last day, oldest first.
func (h *history) day(family wanip.Family, name string, now time.Time) []page.Mark {
	h.mu.Lock()
	defer h.mu.Unlock()
	out := make([]page.Mark, cells)
	first := cellOf(now) - cells + 1
	for i := range out {
		out[i] = h.marks[sourceName{family, name}][first+int64(i)]
	}
	return out
}

func (h *history) setFindings(r detect.Report) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.findings[r.Family] = r.Findings
}

// recordProblem stores why a round confirmed no address, and returns that if it differs from the previous round. Otherwise it returns "".
func (h *history) recordProblem(r detect.Report) (newProblem string) {
	if !r.Round {
		return ""
	}
	problem := ""
	if !confirmed(r) {
		problem = reasonOf(r)
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if problem == h.problems[r.Family] {
		return ""
	}
	h.problems[r.Family] = problem
	return problem
}

// confirmed reports whether enough sources agreed in a round.
func confirmed(r detect.Report) bool {
	awaitsNextRound := r.Status == detect.Holding && r.Agreed >= r.Need // a new address has a quorum, but is not published yet
	return r.Status == detect.Verified || r.Status == detect.Fixed || awaitsNextRound
}

// reasonOf returns the reason for a round's result, with up to three different errors of its sources.
func reasonOf(r detect.Report) string {
	const maxErrors = 3
	var errs []string
	for _, a := range r.Answers {
		if a.Err == nil {
			continue
		}
		text := a.Err.Error()
		repeated := slices.ContainsFunc(errs, func(e string) bool { return strings.HasSuffix(e, text) })
		if len(errs) < maxErrors && !repeated {
			errs = append(errs, a.Source.Name+": "+text)
		}
	}
	return strings.Join(append([]string{r.Reason}, errs...), "; ")
}

// notes returns the details of all findings.
func (h *history) notes() (out []string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, family := range wanip.Families() {
		for _, f := range h.findings[family] {
			out = append(out, f.Detail)
		}
	}
	return out
}

// pollInterval is how often a replica reads the leader's last round from the ConfigMap, and queries DNS for the configured names.
const pollInterval = 5 * time.Second

// follow adds the results of the leader's rounds to this replica's history, so that its page shows them, too.
func (p *controller) follow(ctx context.Context) {
	for ctx.Err() == nil {
		state := p.reader.Snapshot(time.Now()).State
		for _, family := range wanip.Families() {
			if f := state.Of(family); !p.leading() && !f.VerifiedAt.IsZero() {
				p.history.addLeadersRound(family, f)
			}
		}
		_ = sleep.For(ctx, pollInterval)
	}
}
