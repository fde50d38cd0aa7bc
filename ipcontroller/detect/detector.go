package detect

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/spokedns/spokedns/internal/sleep"
)

// Detector detects the address of one family. Only the leader calls Run, and only once. States and Settle are safe for concurrent use.
type Detector struct {
	plan    Plan
	observe func(Family, Answer)
	sources []*source
	router  *source // nil if there is none
	line    *line
}

// source is a Source with its latest results.
type source struct {
	Source

	mu      sync.Mutex
	last    Answer
	failed  int  // consecutive failed lookups
	differs bool // the source disagreed with the last verified round
	breaker breaker
}

// New returns a Detector. It calls observe, if that is not nil, after every lookup, from several goroutines.
func New(p Plan, observe func(Family, Answer)) *Detector {
	d := &Detector{plan: p.withDefaults(), observe: observe, line: &line{Binding: p.Binding, lookUp: net.DefaultResolver.LookupNetIP}}
	for _, s := range p.Sources {
		d.sources = append(d.sources, &source{Source: s})
	}
	if p.Router != nil {
		d.router = &source{Source: p.Router}
	}
	return d
}

// Family returns the address family of the Detector.
func (d *Detector) Family() Family { return d.plan.Family }

// Report is the result of a round, which queries all sources, or of a canary: a query of a single source that has confirmed the address.
type Report struct {
	Decision

	Family   Family
	At       time.Time
	Round    bool       // true after a round, false if a single source has confirmed Addr
	Changed  bool       // Addr is not the same as before
	Previous netip.Addr // the address before; invalid if it was unknown
	Answers  []Answer   // the answers of the round, or the answer of the single source
	Findings []Finding  // properties of the Internet connection, such as carrier-grade NAT, as of the last round
	Down     string     // why the line is down; empty if it works, or if that is unknown

	plan Plan
}

// State is the state of a source, for display.
type State struct {
	Source    Identity
	Last      Answer    // the latest answer; Last.At is zero before the first lookup
	Failed    int       // consecutive lookups without an address
	Differs   bool      // the source reported another address than the last verified round
	Suspended time.Time // not queried before this time; zero if it can be queried
}

// States returns the states of all sources, the router last.
func (d *Detector) States() []State {
	var out []State
	for _, s := range d.allSources() {
		s.mu.Lock()
		st := State{Source: s.Identity(), Last: s.last, Failed: s.failed, Differs: s.differs}
		if s.breaker.remainingPause(time.Now()) > 0 {
			st.Suspended = s.breaker.until
		}
		s.mu.Unlock()
		out = append(out, st)
	}
	return out
}

// allSources returns all sources including the router.
func (d *Detector) allSources() []*source {
	if d.router == nil {
		return d.sources
	}
	return append(slices.Clip(d.sources), d.router)
}

// ask queries a source, unless the source is paused because of a rate limit.
func (d *Detector) ask(ctx context.Context, s *source) Answer {
	s.mu.Lock()
	left := s.breaker.remainingPause(time.Now())
	s.mu.Unlock()
	if left > 0 {
		return Answer{Source: s.Identity(), At: time.Now(), Err: &Error{Kind: Suspended, RetryAfter: left}}
	}

	if s.Identity().Via.external() {
		ctx = context.WithValue(ctx, lineKey{}, d.line)
	}
	a := Ask(ctx, s.Source, d.plan.Family)
	s.mu.Lock()
	s.last = a
	s.breaker.note(a.Err, a.At)
	if a.Err == nil {
		s.failed = 0
	} else {
		s.failed++
	}
	s.mu.Unlock()

	if d.observe != nil {
		d.observe(d.plan.Family, a)
	}
	return a
}

// grace is how long a round still waits for the remaining answers when its result is certain.
const grace = 250 * time.Millisecond

// round queries the sources concurrently, for at most Timeout, and returns their answers appended to known. If hurry is true and the
// outstanding answers can no longer change the result, it waits for them only for the duration grace.
func (d *Detector) round(ctx context.Context, toQuery []*source, known []Answer, hurry bool) []Answer {
	ctx, cancel := context.WithTimeoutCause(ctx, Timeout, errors.New("no answer within "+Timeout.String()))
	defer cancel()
	ctx, cancelRest := context.WithCancelCause(ctx)
	defer cancelRest(nil)

	results := make(chan Answer, len(toQuery))
	for _, s := range toQuery {
		go func() { results <- d.ask(ctx, s) }()
	}

	answers := slices.Clone(known)
	outstanding := len(toQuery)
	graceStarted := false
	for outstanding > 0 { // canceled lookups also send an answer, with an error
		answers = append(answers, <-results)
		outstanding--
		if hurry && !graceStarted && d.isResultCertain(answers, outstanding) {
			graceStarted = true
			timer := time.AfterFunc(grace, func() { cancelRest(errors.New("not needed: the others agree")) })
			defer timer.Stop()
		}
	}
	return answers
}

// isResultCertain reports whether the address is verified regardless of the answers that are still outstanding.
func (d *Detector) isResultCertain(answers []Answer, outstanding int) bool {
	decision := d.agreeWithoutPrevious(answers)
	possibleDissenters := len(decision.Dissenters) + outstanding
	return decision.Status == Verified && possibleDissenters < minDissenters
}

// agreeWithoutPrevious decides on answers as if no address were known yet.
func (d *Detector) agreeWithoutPrevious(answers []Answer) Decision {
	return Agree(answers, netip.Addr{}, d.rules())
}

func (d *Detector) rules() Rules { return Rules{Family: d.plan.Family, Need: d.plan.Need} }

// markDissenters marks the sources that disagree with a verified round. They are not used as canaries until they agree in a later round.
func (d *Detector) markDissenters(decision Decision) {
	for _, s := range d.sources {
		id := s.Identity()
		s.mu.Lock()
		if slices.Contains(decision.Dissenters, id) {
			s.differs = true
		} else if slices.Contains(decision.Voters, id) {
			s.differs = false
		}
		s.mu.Unlock()
	}
}

// Settle detects the address once, without Run. It makes as many rounds as a first address needs, with the plan's Confirm between them. The
// decision is Verified, or has no address and the reason.
func (d *Detector) Settle(ctx context.Context) (decision Decision) {
	var state Confirming
	for range 2 * d.plan.Rounds { // if the results still differ after this many rounds, more will not help
		const hurry = true
		answers := d.round(ctx, d.allSources(), nil, hurry)
		if d.plan.Static {
			return d.fixed(answers)
		}
		agreement := d.agreeWithoutPrevious(answers)
		state, decision = state.Next(agreement, d.plan.Rounds, routerAnswer(answers).Addr)
		needsAnotherRound := state.Waiting()
		if !needsAnotherRound || sleep.For(ctx, d.plan.Confirm) != nil {
			break
		}
	}
	return decision
}

// fixed returns the decision for a configured address.
func (d *Detector) fixed(answers []Answer) Decision {
	decision := d.agreeWithoutPrevious(answers)
	if decision.Status == Verified {
		decision.Status = Fixed
		decision.Reason = "configured, not detected"
	}
	return decision
}

// routerAnswer returns the router's answer, or the zero Answer if the router was not queried.
func routerAnswer(answers []Answer) Answer {
	i := slices.IndexFunc(answers, func(a Answer) bool { return a.Source.Via == ViaRouter })
	if i < 0 {
		return Answer{}
	}
	return answers[i]
}
