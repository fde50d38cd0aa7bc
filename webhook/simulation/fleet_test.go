package simulation

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
)

// fleet is one execution of a fleetHistory.
type fleet struct {
	*fleetHistory
	log     *slog.Logger
	zones   *network
	spokes  []*spoke
	hosts   []string
	started time.Time

	mu           sync.Mutex
	step         int                    // the number of the current step, for messages
	stored       map[name]storedName    // each name as it was after its last change
	presentSince map[presence]time.Time // since when each server has had records of each cluster
	changedAt    time.Time              // when a name was last changed
	failures     []violation
}

// simulateFleet runs a history of several clusters, and returns the violations of properties.
func simulateFleet(t *testing.T, h *fleetHistory, log *slog.Logger) (found []violation) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		defer time.Sleep(time.Minute) // for goroutines that only notice the end after a timer
		defer cancel()

		f := &fleet{fleetHistory: h, log: log, zones: newNetwork(installation{}), hosts: h.hosts()}
		f.stored = map[name]storedName{}
		f.presentSince = map[presence]time.Time{}
		for _, settings := range h.Spokes {
			f.spokes = append(f.spokes, f.newSpoke(ctx, settings))
		}

		f.started = time.Now()
		stopClients := f.startClients(ctx)
		for _, s := range f.spokes {
			s.enter(ctx, s.initialState())
			f.wait(time.Second)
		}
		f.wait(fleetInterval)
		for _, step := range h.Steps {
			f.execute(ctx, t, step)
		}

		f.checkConvergence(ctx)
		stopClients()
		for _, s := range f.spokes {
			s.stop()
		}
		found = f.failures
	})
	return found
}

func (f *fleet) newSpoke(ctx context.Context, settings spokeSettings) *spoke {
	s := &spoke{spokeSettings: settings, common: f.Settings, identity: settings.Name, states: []spokeState{{stopped: true}}}
	s.cluster = newCluster(ctx, f.Settings.historyOf(settings), f.log.With("in", s.Name))
	s.network = f.networkOf(writer{spoke: s})
	s.releasedAt = map[string]time.Time{}
	if s.Cached {
		s.network.wrap = func(server *dnsServer) backend.Backend {
			s.caches[server.number] = &cachedServer{server: server}
			return s.caches[server.number]
		}
	}
	return s
}

// writer is a program that changes the zones: the webhook of a cluster, or the command takeover in that cluster.
type writer struct {
	*spoke
	takesFrom string                // the --from-owner of takeover
	hasRead   [fleetServers]records // the zones at the start of takeover
}

// networkOf returns a network through which a writer reaches the fleet's zones. After each write, it checks whether that writer
// was allowed to change the names that differ.
func (f *fleet) networkOf(w writer) *network {
	return f.zones.withSameZones(func(server int, _, zone records) {
		f.mu.Lock()
		defer f.mu.Unlock()
		if w.takesFrom != "" {
			w.tookOverAt = time.Now()
		}
		for _, host := range f.hosts {
			at := name{server, host}
			before, after := f.stored[at], f.readAndCheck(at, zone)
			if !before.equal(after) {
				w.log.Info("ZONE", "server", server, "host", host, "has", after)
				f.checkChange(nameChange{w, at, before, after})
				f.stored[at] = after
				f.changedAt = time.Now()
			}
		}
		f.notePresence(server)
		f.noteHeartbeats(server, zone)
	})
}

func (f *fleet) spoke(name string) *spoke {
	return f.spokes[slices.IndexFunc(f.spokes, func(s *spoke) bool { return s.Name == name })]
}

func (f *fleet) execute(ctx context.Context, t *testing.T, step fleetStep) {
	t.Helper()
	f.mu.Lock()
	f.step++
	f.mu.Unlock()
	f.log.Info("STEP", "step", compact(step))

	s := f.spoke(step.In)
	// The cluster stops first, so that it does not publish what the rest of the step changes.
	if step.Stop || step.Rebuild {
		s.enter(ctx, s.state().after(fleetStep{Stop: true}))
	}
	if step.Rebuild {
		f.rebuild(s)
	}
	s.enter(ctx, s.state().after(step))
	if step.TakeOver != nil {
		f.takeOver(ctx, t, s, *step.TakeOver)
	}
	if step.Copy {
		f.runCopy(ctx, s)
	}
	f.wait(step.Wait)
}

// wait lets time pass. The extra 37 ms keep the steps and the timers of different clusters from coinciding.
func (*fleet) wait(d time.Duration) {
	time.Sleep(d + 37*time.Millisecond)
	synctest.Wait()
}

// violated reports the violation of a property for a name. The caller must hold mu.
func (f *fleet) violated(p property, at name, format string, args ...any) {
	f.failures = append(f.failures, violation{p, fmt.Sprintf("after step %d, at %v, %s on server %d %s",
		f.step, time.Since(f.started).Round(time.Second), at.host, at.server, fmt.Sprintf(format, args...))})
}
