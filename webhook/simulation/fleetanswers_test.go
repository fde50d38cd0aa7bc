package simulation

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/spokedns/spokedns/internal/sleep"
)

// While a working cluster shares a name, the name has an answer, and each address in it works. The address of a cluster that has lost its
// object or its load balancer may stay for spokeReactionTime, and that of a silent one for failoverTime.
const answerWorks property = "a shared name has the addresses that work"

const (
	failoverTime = leaveOutAfter + heartbeatInterval
	// resumeTime is how long a cluster needs after an outage to get its Lease and read its objects again.
	resumeTime = 20 * time.Second
)

// startClients checks all answers every second, until stop is called or an answer is wrong.
func (f *fleet) startClients(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var clients sync.WaitGroup
	clients.Go(func() {
		for sleep.For(ctx, time.Second) == nil {
			if !f.checkAnswers() {
				return
			}
		}
	})
	return func() {
		cancel()
		clients.Wait()
	}
}

func (f *fleet) checkAnswers() (allWork bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for at, stored := range f.stored {
		isDead := func(value string) bool {
			return !slices.ContainsFunc(f.spokes, func(s *spoke) bool {
				return slices.Contains(stored.parts[s.Name].Values, value) && f.mayBeInAnswer(s, at)
			})
		}
		if stored.shared && f.isServedFor(spokeReactionTime, at) && (stored.answer == nil || slices.ContainsFunc(stored.answer, isDead)) {
			f.violated(answerWorks, at, "has %v", stored)
			return false
		}
	}
	return true
}

// isServedFor reports whether a cluster has worked and shared a name throughout the last period. A pod that is replaced at once is no
// interruption, if the cluster has a Lease for its state.
func (f *fleet) isServedFor(period time.Duration, at name) bool {
	return slices.ContainsFunc(f.spokes, func(s *spoke) bool {
		states := s.statesWithin(s.withResumeTime(period))
		for i, state := range states {
			isReplacedAtOnce := (s.StateLease || s.Elected) && i+1 < len(states) && states[i+1].since.Equal(state.since)
			serves := state.works() && s.hasAddressFor(state, at) && s.requestIn(state, at).shares()
			if !serves && !isReplacedAtOnce {
				return false
			}
		}
		return f.stored[at].has(s.Name)
	})
}

// withResumeTime adds resumeTime to a period, if the cluster may have needed that time.
func (s *spoke) withResumeTime(period time.Duration) time.Duration {
	interrupts := func(state spokeState) bool { return state.lacksAPI || state.stopped && s.Elected }
	if slices.ContainsFunc(s.statesWithin(period+resumeTime), interrupts) {
		return period + resumeTime
	}
	return period
}

func (s *spoke) hasAddressFor(state spokeState, at name) bool {
	return state.loadBalancer != loadBalancerLost && s.requestIn(state, at).exists()
}

// mayBeInAnswer reports whether the records of a cluster work, or no cluster has had to notice otherwise yet.
func (f *fleet) mayBeInAnswer(s *spoke, at name) bool {
	reachesServer := func(state spokeState) bool { return !state.stopped && !slices.Contains(state.unreachable, at.server) }
	if !slices.ContainsFunc(s.statesWithin(failoverTime), reachesServer) && time.Since(s.tookOverAt) > failoverTime {
		return !f.isServedFor(failoverTime, at)
	}
	mayBeOfPredecessor := s.hasFormerHeartbeat(at.server)
	unprocessed := s.statesSinceItWorkedFor(s.withResumeTime(spokeReactionTime))
	cannotStandIn := func(state spokeState) bool { return state.isSilent() || state.lacksAPI }
	watched := s.statesWithin(2*spokeReactionTime + resumeTime)
	if len(watched) < len(unprocessed) && !slices.ContainsFunc(watched, cannotStandIn) {
		unprocessed = watched // the webhook needs no external-dns for a failover
	}
	return mayBeOfPredecessor || slices.ContainsFunc(unprocessed, func(state spokeState) bool { return s.hasAddressFor(state, at) })
}
