package simulation

import (
	"context"
	"log/slog"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/ipcontroller/wanip"
	"github.com/spokedns/spokedns/webhook/server/resolver"
)

// Besides these properties, a name that has had an address always has one (noGap).
const (
	// A name only gets the values of members, and those of a later member of first only after the earlier ones have been down. So an
	// unknown member and a restart cause no failover, and no name gets an address behind carrier-grade NAT.
	onlyJustified property = "a name only gets the addresses of members that it needs"
	// After timeToFollow, a name with a working member has no address of a member that is down, and no former one of a member that works.
	noDeadBesideWorking property = "no dead address beside a working member"
	// When all sources work and all delays have passed, a name has exactly the values of its preferred members.
	returnsToPreferred property = "names return to their preferred members"
)

// timeToFollow is the time in which a change has been detected by a check or a lookup, and external-dns has synchronized twice.
const timeToFollow = lookupTTL + 45*time.Second

// longestReturn is longer than a member waits after many failures.
const longestReturn = 90 * time.Minute

// combinedRun is one execution of a combinedHistory.
type combinedRun struct {
	*run
	plan    *combinedHistory
	base    world // the configuration and the objects
	sources atomic.Pointer[sources]
	step    atomic.Int64
}

// simulateCombined runs a history, and returns the violations of properties.
func simulateCombined(t *testing.T, h *combinedHistory, log *slog.Logger) (found []violation) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		defer time.Sleep(time.Minute) // for goroutines that only notice the end after a timer
		defer cancel()

		plain := h.asHistory()
		r := &combinedRun{run: &run{cluster: newCluster(ctx, plain, log)}, plan: h, base: plain.worlds()[0]}
		r.start(ctx)
		stopExternalDNS := r.startExternalDNS(ctx)
		r.pass(timeToFollow)
		r.checkPreferred()
		for _, s := range h.Steps {
			r.executeCombined(ctx, s)
		}
		r.recoverAll(ctx)
		stopExternalDNS()
		r.stopReplicas()
		found = r.failures
	})
	return found
}

// start starts the webhooks while all sources work.
func (r *combinedRun) start(ctx context.Context) {
	r.network, r.started = newNetwork(r.Installation), time.Now()
	r.network.changed = r.checkWrite
	r.network.lookUp = func(host string) (resolver.Answer, error) { return r.sources.Load().lookUp(host) }
	r.show(sources{})
	r.replicas = []*replica{r.startWebhook(ctx, r.network, r.file(r.base.config), r.log)}
	if r.Installation.TwoReplicas {
		r.replicas = append(r.replicas, r.startWebhook(ctx, r.network, r.file(r.base.config), r.log))
		time.Sleep(2 * time.Second) // for the election
	}
	synctest.Wait()
}

// show lets the webhook see the sources, as far as the faults of the base allow.
func (r *combinedRun) show(all sources) {
	r.sources.Store(&all)
	faults := map[fault]bool{}
	maps.Copy(faults, r.base.faults)
	m := &manifests{world: r.base, all: r.manifests(r.base)}
	for _, each := range r.plan.Target.flattened() {
		m.addSource(each, all.of(each.Number))
		faults[fault{addressDown, sourceIPv4(each.Number, 0)}] = all.of(each.Number).condition == isDown
	}
	r.network.faults.Store(&faults)
	r.setObjects(r.base, m.all)
}

// pass lets time pass, in which ipcontroller confirms the addresses of the lines.
func (r *combinedRun) pass(d time.Duration) {
	end := time.Now().Add(d + 37*time.Millisecond) // keeps steps from coinciding with the timers of the webhook
	for {
		heartbeat := time.Now().Truncate(wanip.Heartbeat).Add(wanip.Heartbeat)
		if heartbeat.After(end) {
			break
		}
		time.Sleep(time.Until(heartbeat))
		r.show(*r.sources.Load())
	}
	time.Sleep(time.Until(end))
	synctest.Wait()
}

func (r *combinedRun) executeCombined(ctx context.Context, s combinedStep) {
	r.log.Info("STEP", "number", r.step.Add(1), "step", compact(s))
	if s.Outage != "" {
		subject := map[faultKind]string{serverDown: strconv.Itoa(permanentServer)}[s.Outage]
		r.base.faults = map[fault]bool{{s.Outage, subject}: true}
	}
	next := r.sources.Load().after(s.Change)
	for _, other := range s.Others {
		next = next.after(&other)
	}
	r.show(next)
	r.reload(ctx, s.Reload)
	if s.Restart {
		r.restart(ctx, r.file(r.base.config))
	}

	r.pass(s.Wait)
	if s.Outage != "" {
		r.base.faults = nil
		r.show(*r.sources.Load())
		r.pass(recoveryTime + timeToFollow)
	}
	if s.Wait >= timeToFollow || s.Outage != "" {
		r.checkDead()
	}
}

// reload gives the checks the ports that their sources call for, and on request, the view another TTL.
func (r *combinedRun) reload(ctx context.Context, editsTTL bool) {
	edited := *clone(&r.base.config)
	if editsTTL {
		edited.Views[0].TTL += time.Second
	}
	for _, m := range r.plan.Target.flattened() {
		target := m.target()
		if r.sources.Load().of(m.Number).condition == isMistyped {
			target.Check.TCP = mistypedPort
		}
		edited.Targets[m.name()] = target
	}
	if !editsTTL && reflect.DeepEqual(edited.Targets, r.base.config.Targets) {
		return
	}
	r.base.config = edited
	for _, webhook := range r.replicas {
		mustSucceed(webhook.Use(ctx, r.file(r.base.config), reuseBackends))
	}
}

// recoverAll lets all sources work, and waits for the names to return.
func (r *combinedRun) recoverAll(ctx context.Context) {
	r.log.Info("STEP", "number", r.step.Add(1), "step", "all sources work")
	r.show(r.sources.Load().recovered())
	r.reload(ctx, false)
	r.pass(timeToFollow)
	r.checkDead()
	for end := time.Now().Add(longestReturn); r.firstNotPreferred() >= 0 && time.Now().Before(end) && !r.hasLostOrLeaked(); {
		r.pass(time.Minute)
	}
	r.checkPreferred()
}

// contributions returns what the sources give the name of an object now.
func (r *combinedRun) contributions(object int, choose choice) []contribution {
	return viewpoint{sources: *r.sources.Load(), object: object, own: r.plan.Objects[object]}.contributions(r.plan.Target, choose)
}

func (r *combinedRun) published(object int) []string {
	return r.recordsInZone(name{permanentServer, r.plan.combinedHost(object)}).values()
}

func (r *combinedRun) report(p property, object int, format string, args ...any) {
	prefix := []any{r.step.Load(), r.elapsed().Round(time.Second), r.plan.combinedHost(object)}
	r.fail(p, "after step %d, at %v, %s "+format, append(prefix, args...)...)
}

// checkWrite is called after the webhook has changed the zone.
func (r *combinedRun) checkWrite(_ int, before, after records) {
	for object := range r.plan.Objects {
		host := r.plan.combinedHost(object)
		old, current := before.at(host), after.at(host)
		if old.String() != current.String() {
			r.log.Info("ZONE", "host", host, "records", current)
		}
		if old.hasAddress() && !current.hasAddress() {
			r.report(noGap, object, "has lost its records %v", old)
		}
		justified := r.contributions(object, justifiedMembers)
		if r.step.Load() == 0 { // a new name does not wait for the first check or lookup of a member if a later one works
			justified = r.contributions(object, everyMember)
		}
		for _, value := range current.values() {
			if !slices.Contains(old.values(), value) && !slices.ContainsFunc(justified, func(c contribution) bool { return c.has(value) }) {
				r.report(onlyJustified, object, "has got %s, but may only get %v", value, currentValues(justified))
			}
		}
	}
}

// checkDead checks noDeadBesideWorking.
func (r *combinedRun) checkDead() {
	for object := range r.plan.Objects {
		all := r.contributions(object, everyMember)
		if !slices.ContainsFunc(all, func(c contribution) bool { return c.condition == works }) {
			continue
		}
		for _, value := range r.published(object) {
			isDead := func(c contribution) bool {
				return c.condition.isDead() && c.has(value) || c.condition == works && slices.Contains(c.earlier, value)
			}
			if slices.ContainsFunc(all, isDead) {
				explained := r.leader().explain(r.base.config, permanentServer, r.plan.combinedHost(object))
				r.report(noDeadBesideWorking, object, "still has %s (%s: %s; %s)", value, explained.State, explained.Why, explained.Decision)
			}
		}
	}
}

// firstNotPreferred returns the first object whose name has other values than those of its preferred members, or -1.
func (r *combinedRun) firstNotPreferred() int {
	for object := range r.plan.Objects {
		if !slices.Equal(r.published(object), currentValues(r.contributions(object, preferredMember))) {
			return object
		}
	}
	return -1
}

// checkPreferred checks returnsToPreferred.
func (r *combinedRun) checkPreferred() {
	if object := r.firstNotPreferred(); object >= 0 {
		explained := r.leader().explain(r.base.config, permanentServer, r.plan.combinedHost(object))
		r.report(returnsToPreferred, object, "has %v instead of %v (%s: %s; %s)", r.published(object),
			currentValues(r.contributions(object, preferredMember)), explained.State, explained.Why, explained.Decision)
	}
}
