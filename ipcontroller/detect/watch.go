package detect

import (
	"context"
	"fmt"
	"math"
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

	// The findings of the previous leader, which stay until a round contradicts them.
	Down        string
	BehindCGNAT bool
}

// watch is the state of one Run. Only the goroutine of Run uses it. A round queries all sources; an audit is a periodic round. A canary is
// a query of a single source between rounds.
type watch struct {
	*Detector
	report func(Report)
	budget budget
	random *rand.Rand // of the delays; sleep.WithSeed makes them repeatable

	state     Confirming // the current address, and a new one that is not confirmed yet
	published Decision   // the result of the last round
	findings  []Finding  // properties of the Internet connection
	outage    Outage     // whether the line is down
	seen      sightings  // the recently reported addresses

	nextRound, nextCanary, nextRouter time.Time // zero if not scheduled
	urgent                            bool      // the next round is not a periodic audit
	canaryAnswers                     []Answer  // the answers that have triggered the next round
	failedRounds                      int       // consecutive rounds without a quorum
	canaryIndex                       int       // selects the source of the next canary, round-robin
	missed                            int       // consecutive canaries without an answer

	routerAnswer Answer     // latest answer of the router
	routerAddr   netip.Addr // latest address that the router has reported
	triedAddr    netip.Addr // address of the router for which a round was made already
	routerErrors int        // consecutive errors of a router that may not support our queries
}

// Run detects the address continuously until ctx ends. It calls report from one goroutine, after every round and whenever a single source
// has confirmed the address. report must return quickly. After the first Report with an address, all later ones have an address, too.
func (d *Detector) Run(ctx context.Context, from Start, report func(Report)) {
	w := &watch{
		Detector: d, report: report, nextRound: time.Now(),
		budget: budget{limit: d.plan.PerOperator, spent: map[string][]time.Time{}},
		random: rand.New(rand.NewPCG(uint64(sleep.Jitter(ctx, math.MaxInt64)), 0)),
	}
	if check(from.Addr, d.plan.Family) == nil {
		w.state = Confirming{Current: from.Addr, Inherited: from.Inherited}
	}
	w.urgent = !w.state.Current.IsValid()
	if !d.plan.Static {
		w.outage.Reason = from.Down
	}
	if canFindNAT := d.router != nil || d.plan.Binding != (Binding{}); from.BehindCGNAT && canFindNAT && d.plan.Family == IPv4 {
		w.findings = []Finding{{Trait: BehindCGNAT, Detail: "the previous leader has found another NAT before the router"}}
	}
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
	toQuery, enough := w.reserveQueries(known, start)
	if !enough {
		w.budget.refund(start)
		w.nextRound = start.Add(w.plan.Confirm) // checks the budget again, without any query
		return
	}

	if w.router != nil {
		toQuery = append(toQuery, w.router)
	}
	w.canaryAnswers = nil
	answers := w.round(ctx, toQuery, known, w.urgent)
	if noResponse(answers) {
		w.budget.refund(start) // the site is probably offline, so the queries have reached no provider
	}
	if ctx.Err() != nil {
		return // an interrupted round has no result
	}
	w.decide(answers, start)
}

// reserveQueries returns the sources that a round queries in addition to the known answers, and counts the queries against the budget.
// enough reports whether more providers take part than must agree, or all of them.
func (w *watch) reserveQueries(known []Answer, now time.Time) (toQuery []*source, enough bool) {
	providers := map[string]bool{}
	participants := map[string]bool{}
	for _, s := range w.sources {
		id := s.Identity()
		providers[id.Operator] = true
		hasAnswered := slices.ContainsFunc(known, func(a Answer) bool { return a.Source == id })
		if hasAnswered {
			participants[id.Operator] = true
			continue
		}
		if s.paused(now) || w.budget.spend(now, id) { // a paused source fails without sending a query, so it needs no budget
			participants[id.Operator] = true
			toQuery = append(toQuery, s)
		}
	}
	minParticipants := min(w.plan.Need+1, len(providers))
	return toQuery, len(participants) >= minParticipants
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
		if confirmsAddress && now.Sub(a.At) <= w.plan.maxReusableAge() {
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
		w.applyStaticAddress(answers)
	} else {
		w.applyVotes(answers, router.Addr)
	}

	w.routerAnswer = router
	if router.Addr.IsValid() {
		w.routerAddr, w.triedAddr = router.Addr, router.Addr
	}
	w.updateFindings(answers, router, before, now)
	w.outage = w.outage.Next(answers, w.state.Waiting())
	w.scheduleAfterRound(answers, start, now)
	if w.outage.Suspected {
		w.urgent = true
		w.nextRound = start.Add(w.plan.Confirm)
	}
	w.report(Report{Decision: w.published, Family: w.plan.Family, At: now, Round: true, Answers: answers, Findings: w.findings,
		Changed: w.state.Current != before, Previous: before, Down: w.outage.Reason, plan: w.plan})
}

// applyStaticAddress publishes the configured address without any confirmation. If that is invalid, the current address is kept.
func (w *watch) applyStaticAddress(answers []Answer) {
	w.published = w.fixed(answers)
	if w.published.Status == Fixed {
		w.state = Confirming{Current: w.published.Addr}
	}
	w.published.Addr = w.state.Current
}

// applyVotes counts the votes of a round. A new address is published once enough consecutive rounds have agreed on it.
//
// If providers were recently divided between the old and the new address, the site may have two Internet connections, whose addresses both
// stay valid. An address change during a round looks the same. In both cases, a change needs additional rounds, in which no provider
// reports the old address.
func (w *watch) applyVotes(answers []Answer, routerAddr netip.Addr) {
	const extraRounds = 2
	old := w.state.Current
	decision := Agree(answers, old, w.rules())
	requiredRounds := w.plan.Rounds
	isNewAddress := decision.Status == Verified && decision.Addr != old
	if isNewAddress && w.seen.divided(old, decision.Addr) {
		requiredRounds += extraRounds
		decision = keepIfStillReported(decision, answers, old)
	}

	if decision.Status == Verified {
		w.markDissenters(decision)
	}
	w.state, w.published = w.state.Next(decision, requiredRounds, routerAddr)
}

// keepIfStillReported makes the decision for a new address ambiguous if any provider still reports the old address.
func keepIfStillReported(d Decision, answers []Answer, old netip.Addr) Decision {
	reportsOldAddress := func(a Answer) bool { return a.Err == nil && a.Addr == old && a.Source.Via.external() }
	if slices.ContainsFunc(answers, reportsOldAddress) {
		d.Reason += fmt.Sprintf(", but the site has %s as well", old)
		d.Status = Ambiguous
		d.Addr = old
	}
	return d
}

// scheduleAfterRound schedules the next round and canary, after a round that began at start.
func (w *watch) scheduleAfterRound(answers []Answer, start, now time.Time) {
	switch {
	case w.published.Status == Verified || w.published.Status == Fixed:
		if w.nextCanary.IsZero() { // otherwise the round was an audit, and the scheduled canary is kept
			w.nextCanary = w.nextCanaryTime(now)
		}
		w.failedRounds = 0
		w.missed = 0
		w.urgent = false
		maxJitter := w.plan.Audit / 10
		w.nextRound = now.Add(w.plan.Audit + w.randomBelow(maxJitter))
		if w.plan.Static { // no canary confirms a static address, so rounds must keep it from becoming stale
			w.nextRound = now.Add(min(w.plan.Audit, wanip.Heartbeat/2))
		}
	case w.state.Waiting(): // a new address needs another round
		w.failedRounds = 0
		w.urgent = true
		w.nextRound = start.Add(w.plan.Confirm)
		w.nextCanary = time.Time{}
	default: // no quorum
		const firstWait, longestWait = 5 * time.Second, 5 * time.Minute
		wait := sleep.Doubled(firstWait, longestWait, w.failedRounds)
		w.failedRounds++
		w.urgent = true
		w.nextRound = now.Add(w.jitter(wait))
		w.nextCanary = time.Time{}
		if noResponse(answers) || w.outage.Reason != "" && !slices.ContainsFunc(answers, showsLife) {
			// The site is probably offline. The next response of a canary starts a round at once.
			w.nextCanary = w.nextCanaryTime(now)
		}
	}
}

// updateFindings detects NAT, a proxy and several Internet connections from the answers of a round.
func (w *watch) updateFindings(answers []Answer, router Answer, before netip.Addr, now time.Time) {
	w.seen = w.seen.add(now, answers)
	findings := append(w.seen.findEgresses(), findProxy(answers)...)
	if own := w.plan.Binding.sharedAddress(); w.plan.Family == IPv4 && own.IsValid() {
		nat := Finding{Trait: BehindCGNAT, Addrs: []netip.Addr{own}, Detail: behindCarrier("the line's own address", own)}
		w.findings = append([]Finding{nat}, findings...)
		return
	}
	hasNoNews := router.Err != nil && w.state.Current == before
	if w.published.Status == Verified && !hasNoNews {
		w.findings = append(findNAT(router.Addr, w.published.Addr), findings...)
		return
	}
	// Without a quorum or the router's answer, there are no two addresses to compare, so an earlier BehindCGNAT finding is kept.
	for _, f := range w.findings {
		if f.Trait == BehindCGNAT {
			findings = append([]Finding{f}, findings...)
		}
	}
	w.findings = findings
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
