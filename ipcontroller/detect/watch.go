package detect

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"time"

	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/ipcontroller/wanip"
)

// Start is the initial state of Run.
type Start struct {
	Addr      netip.Addr // the published address; invalid if there is none
	Inherited bool       // another leader, or another node, has detected Addr, so a change needs one more round
}

// watch is the state of one Run. Only the goroutine of Run uses it. A round queries all sources; an audit is a periodic round. A canary is
// a query of a single source between rounds.
type watch struct {
	*Detector
	report func(Report)
	budget budget

	state     Confirming
	published Decision
	findings  []Finding
	seen      sightings

	nextRound, nextCanary, nextRouter time.Time     // zero if not scheduled
	urgent                            bool          // the next round is not a periodic audit
	canaryAnswers                     []Answer      // the answers that have triggered the next round
	wait                              time.Duration // current backoff after rounds without a quorum
	canaryIndex                       int           // selects the source of the next canary, round-robin
	missed                            int           // consecutive canaries without an answer

	routerAnswer Answer        // latest answer of the router
	routerAddr   netip.Addr    // latest address that the router has reported
	triedAddr    netip.Addr    // address of the router for which a round was made already
	routerWait   time.Duration // current backoff for a router that may not support our queries
}

// Run detects the address continuously until ctx ends. It calls report from one goroutine, after every round and whenever a single source
// has confirmed the address. report must return quickly. After the first Report with an address, all later ones have an address, too.
func (d *Detector) Run(ctx context.Context, from Start, report func(Report)) {
	w := &watch{
		Detector: d, report: report, nextRound: time.Now(),
		budget: budget{limit: d.plan.PerOperator, spent: map[string][]time.Time{}},
	}
	if check(from.Addr, d.plan.Family) == nil {
		w.state = Confirming{Current: from.Addr, Inherited: from.Inherited}
	}
	w.urgent = !w.state.Current.IsValid()
	if d.router != nil {
		w.nextRouter = w.nextRound
	}

	for ctx.Err() == nil {
		at, do := w.next()
		if sleep.For(ctx, time.Until(at)) == nil {
			do(ctx)
		}
	}
}

// next returns the next action and its time.
func (w *watch) next() (time.Time, func(context.Context)) {
	at, do := w.nextRound, w.interruptible(w.makeRound)
	if t := w.nextRouter; !t.IsZero() && t.Before(at) {
		at, do = t, w.askRouter
	}
	if t := w.nextCanary; !t.IsZero() && t.Before(at) {
		at, do = t, w.interruptible(w.sendCanary)
	}
	return at, do
}

// roundNow schedules a round for now. The answers that are the reason for it become part of the round.
func (w *watch) roundNow(answers ...Answer) {
	w.nextRound = time.Now()
	w.nextCanary = time.Time{}
	w.urgent = true
	w.canaryAnswers = answers
}

// makeRound queries all sources, decides, reports, and schedules the next actions. It skips providers whose hourly query budget is used up.
// If that leaves no more providers than must agree, it postpones the round.
func (w *watch) makeRound(ctx context.Context) {
	start := time.Now()
	known := w.reusable(start)
	var ask []*source
	providers, participants := map[string]bool{}, map[string]bool{} // all providers, and those that take part
	for _, s := range w.sources {
		id := s.Identity()
		providers[id.Operator] = true
		switch {
		case slices.ContainsFunc(known, func(a Answer) bool { return a.Source == id }): // takes part without a new query
		case s.paused(start) || w.budget.spend(start, id): // a paused source sends no query, so it needs no budget
			ask = append(ask, s)
		default:
			continue
		}
		participants[id.Operator] = true
	}
	minParticipants := min(w.plan.Need+1, len(providers))
	if len(participants) < minParticipants {
		w.budget.refund(start)
		w.nextRound = start.Add(w.plan.Confirm) // checks the budget again, without any query
		return
	}

	if w.router != nil {
		ask = append(ask, w.router)
	}
	w.canaryAnswers = nil
	answers := w.round(ctx, ask, known, w.urgent)
	if noResponse(answers) {
		w.budget.refund(start)
	}
	if ctx.Err() != nil {
		return // an interrupted round has no result
	}
	w.decide(answers, start)
}

// reusable returns answers that a round can use without new queries. If a canary is the reason for the round, that is the canary's answer.
// In an audit, it is the answers of recent canaries that have confirmed the published address.
func (w *watch) reusable(now time.Time) (out []Answer) {
	if w.urgent {
		return slices.DeleteFunc(w.canaryAnswers, func(a Answer) bool { return now.Sub(a.At) > Timeout })
	}
	for _, s := range w.sources {
		s.mu.Lock()
		a := s.last
		confirmsAddress := a.Err == nil && !a.At.IsZero() && a.Addr == w.state.Current
		if confirmsAddress && now.Sub(a.At) <= w.plan.recent() {
			out = append(out, a)
		}
		s.mu.Unlock()
	}
	return out
}

// decide evaluates the answers of a round, reports the result, and schedules the next actions.
func (w *watch) decide(answers []Answer, start time.Time) {
	now := time.Now()
	before := w.state.Current
	router := routerAnswer(answers)
	if w.plan.Static {
		w.published = w.fixed(answers)
		if w.published.Status == Fixed {
			w.state = Confirming{Current: w.published.Addr}
		}
		w.published.Addr = w.state.Current
	} else {
		agreement, rounds := w.keepIfBothInUse(Agree(answers, before, w.rules()), answers, before)
		if agreement.Status == Verified {
			w.markDissenters(agreement)
		}
		w.state, w.published = w.state.Next(agreement, rounds, router.Addr)
	}

	w.updateFindings(answers, router, now)
	w.scheduleAfterRound(answers, start, now)
	w.report(Report{Decision: w.published, Family: w.plan.Family, At: now, Round: true, Answers: answers, Findings: w.findings,
		Changed: w.state.Current != before, Previous: before, plan: w.plan})
}

// scheduleAfterRound schedules the next round and canary, after a round that began at start.
func (w *watch) scheduleAfterRound(answers []Answer, start, now time.Time) {
	switch {
	case w.published.Status == Verified || w.published.Status == Fixed:
		if w.nextCanary.IsZero() { // otherwise the round was an audit, and the scheduled canary is kept
			w.nextCanary = w.nextCanaryTime(now)
		}
		w.wait = 0
		w.missed = 0
		w.urgent = false
		maxJitter := w.plan.Audit / 10
		w.nextRound = now.Add(w.plan.Audit + rand.N(maxJitter))
		if w.plan.Static { // no canary confirms a static address, so rounds must keep it from becoming stale
			w.nextRound = now.Add(min(w.plan.Audit, wanip.Heartbeat/2))
		}
	case w.state.Waiting():
		w.wait = 0
		w.urgent = true
		w.nextRound = start.Add(w.plan.Confirm)
		w.nextCanary = time.Time{}
	default:
		w.wait = backoff(w.wait)
		w.urgent = true
		w.nextRound = now.Add(jitter(w.wait))
		w.nextCanary = time.Time{}
		if noResponse(answers) {
			// The site is probably offline. The next response of a canary starts a round at once.
			w.nextCanary = w.nextCanaryTime(now)
		}
	}
}

// keepIfBothInUse keeps the old address if the site uses both the old and the new address. With two Internet connections, each provider
// sees either address, and both stay valid. An address change during a round looks the same. In both cases, a change needs additional
// rounds in which no provider reports the old address.
func (w *watch) keepIfBothInUse(d Decision, answers []Answer, before netip.Addr) (_ Decision, rounds int) {
	const extraRounds = 2
	if d.Status != Verified || d.Addr == before || !w.seen.divided(before, d.Addr) {
		return d, w.plan.Rounds
	}
	reportsOldAddress := func(a Answer) bool { return a.Err == nil && a.Addr == before && a.Source.Via.external() }
	if slices.ContainsFunc(answers, reportsOldAddress) {
		d.Reason += fmt.Sprintf(", but the site has %s as well", before)
		d.Status = Ambiguous
		d.Addr = before
	}
	return d, w.plan.Rounds + extraRounds
}

// updateFindings detects NAT, a proxy and several Internet connections from the answers of a round.
func (w *watch) updateFindings(answers []Answer, router Answer, now time.Time) {
	w.routerAnswer = router
	if router.Addr.IsValid() {
		w.routerAddr, w.triedAddr = router.Addr, router.Addr
	}
	w.seen = w.seen.add(now, answers)
	egresses := append(w.seen.findEgresses(), findProxy(answers)...)
	if w.published.Status == Verified {
		w.findings = append(findNAT(router.Addr, w.published.Addr), egresses...)
		return
	}
	// Without a quorum, there is no verified address to compare with the router's address, so an earlier BehindCGNAT finding is kept.
	for _, f := range w.findings {
		if f.Trait == BehindCGNAT {
			egresses = append([]Finding{f}, egresses...)
		}
	}
	w.findings = egresses
}

// noResponse reports whether all external sources were queried without any response.
func noResponse(answers []Answer) bool {
	asked := false
	for _, a := range answers {
		if !a.Source.Via.external() {
			continue
		}
		asked = true
		if k := KindOf(a.Err); k != NoAnswer && k != Suspended {
			return false
		}
	}
	return asked
}
