package simulation

import (
	"context"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"testing/synctest"
	"time"
)

// spoke is one of several clusters.
type spoke struct {
	*cluster
	spokeSettings
	common   fleetSettings
	identity string // the UID of namespace kube-system
	// formerHeartbeats are those that the cluster wrote before it was rebuilt.
	formerHeartbeats [fleetServers]records
	// heartbeatsOfCopies are those that clusters with a copy of its owner ID have left behind.
	heartbeatsOfCopies [fleetServers]records
	// releasedAt is when it last deleted its records of a host. The views of one synchronization are written in any order.
	releasedAt      map[string]time.Time
	startedAt       time.Time // of the webhook
	tookOverAt      time.Time // when the command takeover has last written in its name
	heartbeats      [fleetServers]heartbeats
	network         *network
	caches          [fleetServers]*cachedServer
	webhook         *replica // nil while the cluster is stopped
	stopExternalDNS func()

	statesMu sync.Mutex
	states   []spokeState // the current one is the last
}

func (s *spoke) allStates() []spokeState {
	s.statesMu.Lock()
	defer s.statesMu.Unlock()
	return s.states
}

func (s *spoke) state() spokeState {
	all := s.allStates()
	return all[len(all)-1]
}

// enter changes the objects, connections and programs of the cluster.
func (s *spoke) enter(ctx context.Context, next spokeState) {
	if next.stopped {
		s.stop()
	}
	last := s.state()
	next.since = time.Now()
	s.statesMu.Lock()
	s.states = append(s.states, next)
	s.statesMu.Unlock()

	s.setUnreachable(next.unreachable)
	if s.webhook == nil || !slices.Equal(last.apps, next.apps) || last.loadBalancer != next.loadBalancer || last.lacksAPI != next.lacksAPI {
		s.setWorld(s.world())
	}

	switch {
	case next.stopped: // the webhook was stopped above
	case s.webhook == nil:
		s.startedAt = time.Now()
		s.webhook = s.startWebhook(ctx, s.network, s.configuration(), s.log)
	case next.share != last.share || next.unlimited != last.unlimited:
		mustSucceed(s.webhook.Use(ctx, s.configuration(), reuseBackends))
	}

	switch {
	case next.paused:
		s.pauseExternalDNS()
	case !next.stopped && s.stopExternalDNS == nil:
		s.startExternalDNS(ctx)
	}
}

// setUnreachable disconnects the cluster from these DNS servers, and connects it to all others.
func (s *spoke) setUnreachable(unreachable []int) {
	faults := map[fault]bool{}
	for _, server := range unreachable {
		faults[fault{serverDown, strconv.Itoa(server)}] = true
	}
	s.network.faults.Store(&faults)
}

func (s *spoke) startExternalDNS(ctx context.Context) {
	synctest.Wait()
	s.connect(func() http.Handler { return s.webhook.handler }, s.Latency)
	ctx, cancel := context.WithCancel(ctx)
	var externalDNS sync.WaitGroup
	externalDNS.Go(func() { s.synchronize(ctx, fleetInterval) })
	s.stopExternalDNS = func() {
		cancel()
		externalDNS.Wait()
	}
}

func (s *spoke) pauseExternalDNS() {
	if s.stopExternalDNS != nil {
		s.stopExternalDNS()
		s.stopExternalDNS = nil
	}
}

func (s *spoke) stop() {
	if s.webhook != nil {
		s.pauseExternalDNS()
		s.webhook.stop()
		synctest.Wait()
		s.webhook = nil
	}
}

// spokeReactionTime is the time in which a working cluster has certainly completed a synchronization that began after a change.
const spokeReactionTime = fleetInterval + 10*time.Second

// recentStates returns the states that the cluster's records may still follow: the last one that it has certainly processed, and all
// later ones. A state is processed once the cluster has worked without interruption for spokeReactionTime from its beginning.
func (s *spoke) recentStates() []spokeState { return s.statesSinceItWorkedFor(spokeReactionTime) }

func (s *spoke) statesSinceItWorkedFor(period time.Duration) []spokeState {
	all := s.allStates()
	worksUntil := time.Now() // the next interruption after the state at hand, or now
	for i, state := range slices.Backward(all) {
		if !state.works() {
			worksUntil = state.since
		} else if worksUntil.Sub(state.since) >= period {
			return all[i:]
		}
	}
	return all
}

// statesWithin returns the states that the cluster has had in the last period.
func (s *spoke) statesWithin(period time.Duration) []spokeState {
	all := s.allStates()
	for len(all) > 1 && time.Since(all[1].since) > period { // a state ends when the next one begins
		all = all[1:]
	}
	return all
}

// ever reports whether the cluster's request for a name meets a condition in one of the states.
func (s *spoke) ever(states []spokeState, at name, condition func(request) bool) bool {
	return slices.ContainsFunc(states, func(state spokeState) bool { return condition(s.requestIn(state, at)) })
}

// always reports whether the cluster's request for a name meets a condition in all of the states.
func (s *spoke) always(states []spokeState, at name, condition func(request) bool) bool {
	for _, state := range states {
		if !condition(s.requestIn(state, at)) {
			return false
		}
	}
	return true
}

// mayBeSilent reports whether other clusters may lack the cluster's heartbeats, because it has not worked all the time.
func (s *spoke) mayBeSilent() bool {
	return slices.ContainsFunc(s.recentStates(), spokeState.isSilent)
}

// mayLackAPI reports whether the cluster may not have processed its last changes, because it has lost its API server.
func (s *spoke) mayLackAPI() bool {
	return slices.ContainsFunc(s.recentStates(), func(state spokeState) bool { return state.lacksAPI })
}
