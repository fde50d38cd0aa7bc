package simulation

import (
	"context"
	"encoding/json"
	"log/slog"
	"reflect"
	"regexp"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	core "k8s.io/api/core/v1"

	"github.com/spokedns/spokedns/webhook/dryrun/externaldns"
	"github.com/spokedns/spokedns/webhook/stored"
)

// electionTime is how long a standby replica needs at most to become the leader.
const electionTime = 21 * time.Second

// intentRun is one execution of an intentHistory. It uses the replicas and the network of a run, but not its moments.
type intentRun struct {
	*run
	intents         *intentHistory
	specs           []settledSpec // at the start, and after each step
	stopExternalDNS func()
	changedAt       time.Duration // when the last spec was applied
	mayWarn         atomic.Bool   // see expectQuiet
	firstWarning    atomic.Pointer[string]

	// The mutex of the run protects these fields.
	step         int           // the index of the current spec
	readyAt      time.Duration // from when the last restart has a working leader
	processedAt  time.Duration // from when the webhook has synchronized the last change, and can list its names
	expectations []*expectation

	events [2]struct{ began, lastAt time.Duration } // by server; see noteEvent
}

// simulateIntents runs a history, and returns the violations of properties.
func simulateIntents(t *testing.T, h *intentHistory, log *slog.Logger) []violation {
	t.Helper()
	return simulateIntentsWith(t, h, log, func(*intentRun) {})
}

// simulateIntentsWith lets a test of the simulation tamper with the run before its start.
func simulateIntentsWith(t *testing.T, h *intentHistory, log *slog.Logger, tamper func(*intentRun)) (found []violation) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		defer time.Sleep(time.Minute) // for goroutines that only notice the end after a timer
		defer cancel()

		s := &settler{cluster: newCluster(ctx, h.base(h.specs()[0]), log), hosts: h.hosts()}
		r := &intentRun{run: &run{cluster: s.cluster, hosts: s.hosts}, intents: h, specs: h.settle(ctx, s)}
		for _, at := range namesIn(r.Config, r.hosts) {
			r.expectations = append(r.expectations, &expectation{name: at})
		}
		r.log = slog.New(warningsOf{log.Handler(), r})
		r.api.onEvent = func(event core.Event) {
			if event.Type == core.EventTypeWarning {
				r.warn("an Event", string(must(json.Marshal(event))))
			}
		}
		tamper(r)
		r.execute(ctx)
		found = r.failures
	})
	return found
}

func (r *intentRun) execute(ctx context.Context) {
	r.startReplicas(ctx, r.intents.world(r.specs[0].spec), r.noteWrite)
	r.locked(r.expect)
	r.stopExternalDNS = r.startExternalDNS(ctx)
	r.wait(r.reactionTime())

	for i, step := range r.intents.Steps {
		if !r.hasLostOrLeaked() {
			r.log.Info("STEP", "number", i+1, "step", step)
			r.locked(func() { r.step = i + 1 })
			r.executeStep(ctx, step)
			r.checkQuiet(ctx)
		}
	}

	// At the end, one confirmation has to release everything that is still blocked.
	r.awaitDeadlines()
	r.log.Info("LAST CONFIRMATION")
	r.confirm(ctx, "")
	r.awaitDeadlines()
	r.checkQuiet(ctx)

	r.stopExternalDNS()
	r.stopReplicas()
}

func (r *intentRun) locked(do func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	do()
}

func (r *intentRun) executeStep(ctx context.Context, step intent) {
	switch step.Action {
	case restartLeader:
		r.restart(ctx)
		r.wait(step.Wait)
	case confirm:
		r.confirm(ctx, step.Value)
		r.wait(step.Wait)
	default:
		r.apply(ctx, r.specs[r.step-1].spec, r.specs[r.step].spec)
		r.wait(max(step.Wait, r.dueAfter(0)-r.elapsed())) // The webhook sees each spec, so two steps never look like one.
	}
}

// apply changes the objects, the configuration and the flags of external-dns.
func (r *intentRun) apply(ctx context.Context, before, after spec) {
	r.leader().makeNamesLasting()
	r.locked(r.expect)
	r.changedAt = r.elapsed()
	r.setWorld(r.intents.world(after))
	next := r.intents.base(after)
	switch {
	case next.Installation.LabelFilter != r.Installation.LabelFilter:
		r.replacePods(ctx, next)
	case !reflect.DeepEqual(r.intents.configuration(before), next.Config):
		r.Config = next.Config
		for _, webhook := range r.replicas {
			mustSucceed(webhook.Use(ctx, r.file(r.Config), reuseBackends))
		}
	}
}

// makeNamesLasting has the effect of a week without changes. Short-lived names need no confirmation, so ordinary work and slips test them.
func (webhook *replica) makeNamesLasting() {
	parts := webhook.Current().Provider().StoredState()
	state := must(stored.Save(parts))
	state["restore"] = regexp.MustCompile(`,"young":\[.*\]`).ReplaceAll(state["restore"], nil)
	mustSucceed(state.Restore(parts, stored.Standby))
}

// replacePods restarts external-dns and all webhooks with other flags.
func (r *intentRun) replacePods(ctx context.Context, next *history) {
	r.stopExternalDNS()
	r.stopReplicas()
	r.history = next
	r.externalDNS = must(externaldns.New(ctx, r.flags(), "", r.sources.Config(), r.client))
	for i := range r.replicas {
		r.replicas[i] = r.startWebhook(ctx, r.network, r.file(r.Config), r.log)
	}
	r.noteRestart()
	r.stopExternalDNS = r.startExternalDNS(ctx)
}

func (r *intentRun) restart(ctx context.Context) {
	r.run.restart(ctx, r.file(r.Config))
	r.noteRestart()
}

func (r *intentRun) noteRestart() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.readyAt = r.elapsed()
	if r.Installation.TwoReplicas {
		r.readyAt += electionTime
	}
	r.expectRestart()
}

// wait lets time pass, and checks each deadline when it is reached. The extra 37 ms keep steps from coinciding with timers.
func (r *intentRun) wait(d time.Duration) {
	end := r.elapsed() + d + 37*time.Millisecond
	for r.elapsed() < end && !r.hasLostOrLeaked() {
		time.Sleep(slices.Min(append(r.openDeadlines(), end)) - r.elapsed())
		synctest.Wait()
		leader := r.leader()
		r.locked(func() { r.checkDeadlines(leader) })
	}
}

// awaitDeadlines waits until no pending name has time left.
func (r *intentRun) awaitDeadlines() {
	r.wait(r.dueAfter(0) - r.elapsed())
	for open := r.openDeadlines(); len(open) > 0 && !r.hasLostOrLeaked(); open = r.openDeadlines() {
		r.wait(slices.Min(open) - r.elapsed())
	}
}

// openDeadlines returns the future deadlines of the names that have not reached their goals.
func (r *intentRun) openDeadlines() (open []time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, e := range r.expectations {
		if e.due > r.elapsed() && r.isPending(e) {
			open = append(open, e.due)
		}
	}
	return open
}

// noteWrite is called after the webhook has changed a zone.
func (r *intentRun) noteWrite(server int, before, after records) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, e := range r.expectationsOn(server) {
		if old, current := before.at(e.host), after.at(e.host); old.String() != current.String() {
			r.log.Info("ZONE", "server", server, "host", e.host, "records", current)
			r.checkWrite(e, old, current)
		}
	}
}
