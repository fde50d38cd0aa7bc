package simulation

import (
	"context"
	"net/http"
	"slices"
	"sync"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/internal/listwatch"
	"github.com/spokedns/spokedns/ipcontroller/wanip"
	"github.com/spokedns/spokedns/webhook/config"
)

// moment is the period between a step and the next step. Its settled states say what a new webhook would publish in empty zones.
type moment struct {
	world
	step
	start  time.Duration // since the start of the run
	actual *settled      // the settled state for the objects as the API server has them
	wanted *settled      // the settled state if no address, Gateway, class or status were missing
	// unrestricted is like wanted, but without names.allow.
	unrestricted *settled

	backups              [servers]backup // the zones before the step
	lastProcessedAtStart int             // run.lastProcessed when the moment began
	wasProcessed         bool            // the webhook and external-dns have processed the step before the next one
}

// change contains the new records of a name, and the time at which they were written.
type change struct {
	at      time.Duration
	records records
}

// run is one execution of a history.
type run struct {
	*cluster
	hosts    []string
	moments  []moment // at the start, after each step, and after all faults have ended
	isTwin   bool     // the run is only compared with another one
	network  *network
	started  time.Time
	duration time.Duration // is set at the end

	mu            sync.Mutex
	replicas      []*replica
	now           int // index of the current moment
	lastProcessed int // index of the last moment that the webhook and external-dns have certainly processed
	foreign       []foreignRecord
	timelines     map[name][]change
	changedAt     time.Duration // when a zone was last changed
}

func (r *run) elapsed() time.Duration { return time.Since(r.started) }

// reactionTime is the time in which a change has certainly been synchronized twice, unless a fault prevents that.
func (r *run) reactionTime() time.Duration {
	const margin = 2 * time.Second
	requestDelays := 2 * r.Installation.Latency // before Adjust and before Apply
	synchronization := r.Installation.interval() + requestDelays
	return 2*synchronization + margin
}

// recoveryTime is the time that the webhook needs at most to notice the end of a fault.
const recoveryTime = listwatch.LastRetry*3/2 + 5*time.Second

// leader returns the replica that writes, or any replica if there is no leader.
func (r *run) leader() *replica {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.replicas) > 1 && r.replicas[0].PageSource().Health().Standby != "" {
		return r.replicas[1]
	}
	return r.replicas[0]
}

// execute runs all steps, and then calls conclude while the webhook and external-dns still run.
func (r *run) execute(ctx context.Context, conclude func()) {
	r.timelines = map[name][]change{}
	r.startReplicas(ctx, r.moments[0].world, r.noteChange)
	stopExternalDNS := r.startExternalDNS(ctx)

	for i := range r.moments {
		if !r.hasLostOrLeaked() {
			r.executeStep(ctx, i)
		}
	}
	if !r.hasLostOrLeaked() {
		conclude()
	}
	r.duration = r.elapsed()

	stopExternalDNS()
	r.stopReplicas()
}

// startReplicas starts the run in a world, with empty zones and without Leases. changed is called after each write to a zone.
func (r *run) startReplicas(ctx context.Context, w world, changed func(server int, before, after records)) {
	r.network = newNetwork(r.Installation)
	r.started = time.Now()
	r.network.changed = changed
	r.api.deleteLeases()
	r.setWorld(w)

	r.replicas = []*replica{r.startWebhook(ctx, r.network, r.file(r.Config), r.log)}
	if r.Installation.TwoReplicas {
		r.replicas = append(r.replicas, r.startWebhook(ctx, r.network, r.file(r.Config), r.log))
		time.Sleep(2 * time.Second) // for the election
	}
	synctest.Wait()
}

func (r *run) stopReplicas() {
	for _, webhook := range r.replicas {
		webhook.stop()
	}
}

// startExternalDNS lets external-dns synchronize with the leader until stop is called.
func (r *run) startExternalDNS(ctx context.Context) (stop func()) {
	r.connect(func() http.Handler { return r.leader().handler }, r.Installation.Latency)
	ctx, cancel := context.WithCancel(ctx)
	var externalDNS sync.WaitGroup
	externalDNS.Go(func() { r.synchronize(ctx, r.Installation.interval()) })
	return func() {
		cancel()
		externalDNS.Wait()
	}
}

// executeStep executes the step of a moment, waits, and calls checkAfterStep.
func (r *run) executeStep(ctx context.Context, i int) {
	m := &r.moments[i]
	r.log.Info("STEP", "number", i, "step", m.step)
	r.mu.Lock()
	r.now = i
	m.start = r.elapsed()
	m.lastProcessedAtStart = r.lastProcessed
	for server := range m.backups {
		m.backups[server] = r.network.servers[server].backup()
	}
	r.mu.Unlock()

	r.network.faults.Store(&m.faults)
	r.setWorld(m.world)
	if m.Reload != nil {
		for _, webhook := range r.replicas {
			mustSucceed(webhook.Use(ctx, r.file(m.config), reuseBackends))
		}
	}
	if m.Restart {
		r.restart(ctx, r.file(m.config))
	}
	if m.Foreign != nil {
		r.addForeign(*m.Foreign)
	}
	if m.Restore != nil {
		backedUp := max(1, i-m.Restore.Age) // the backups of moment 0 may lack the first publication
		r.restore(m.Restore.Server, r.moments[backedUp].backups[m.Restore.Server])
	}

	r.wait(m.Wait)
	if !r.isTwin {
		r.checkAfterStep()
	}
}

// addForeign adds the record of another program, if its server accepts it.
func (r *run) addForeign(record foreignRecord) {
	if added := r.network.servers[record.Server].add(record); !added {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.foreign = append(r.foreign, record)
	r.changedAt = r.elapsed()
}

// restore replaces the zones of a server by a backup.
func (r *run) restore(server int, from backup) {
	r.network.servers[server].restore(from)
	restored := r.network.servers[server].records()
	r.mu.Lock()
	defer r.mu.Unlock()
	r.changedAt = r.elapsed()
	r.foreign = slices.DeleteFunc(r.foreign, func(f foreignRecord) bool { return f.Server == server })
	for _, record := range restored {
		if isForeign(record.Values[0]) {
			r.foreign = append(r.foreign, foreignRecord{server, record.Name, record.Type, record.Values[0]})
		}
	}
	for _, host := range r.hosts {
		at := name{server, host}
		r.timelines[at] = append(r.timelines[at], change{r.elapsed(), restored.at(host)})
	}
}

// restart replaces the leader by a new process.
func (r *run) restart(ctx context.Context, f *config.File) {
	leader := r.leader()
	leader.stop()
	synctest.Wait()
	next := r.startWebhook(ctx, r.network, f, r.log)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.replicas[slices.Index(r.replicas, leader)] = next
}

// wait lets time pass. The extra 37 ms keep steps from coinciding with the timers of the webhook.
func (r *run) wait(d time.Duration) {
	periodBefore := time.Now().Truncate(wanip.Heartbeat)
	time.Sleep(d + 37*time.Millisecond)
	synctest.Wait()
	if isHeartbeatDue := !periodBefore.Equal(time.Now().Truncate(wanip.Heartbeat)); isHeartbeatDue {
		r.setWorld(r.moments[r.now].world) // ipcontroller confirms the site's address
	}
	r.advanceLastProcessed()
}

// advanceLastProcessed moves lastProcessed to the latest moment to which the webhook and external-dns have had the time to react.
func (r *run) advanceLastProcessed() {
	r.mu.Lock()
	defer r.mu.Unlock()
	for i := r.now; i > r.lastProcessed; i-- {
		hasHadTime := r.elapsed()-r.moments[i].start >= r.reactionTime()+r.recoveryAt(i)
		if r.undisturbedSince(i) && hasHadTime {
			r.lastProcessed = i
			r.moments[i].wasProcessed = i == r.now
			return
		}
	}
}

// undisturbedSince reports whether the webhook and external-dns have been able to read all objects, and to synchronize, since a moment.
func (r *run) undisturbedSince(i int) bool {
	return !slices.ContainsFunc(r.moments[i:r.now+1], func(m moment) bool {
		responds := func(v viewSettings) bool { return !m.isServerDown(v.Server) }
		return m.has(externalDNSLags, apiDown, forbidden) || !slices.ContainsFunc(m.config.Views, responds)
	})
}

// recoveryAt returns how long the webhook may still be affected by earlier faults at a moment.
func (r *run) recoveryAt(i int) time.Duration {
	affects := func(m moment) bool {
		return m.has(apiDown, forbidden, crdMissing, serverDown) || m.Restart || m.Restore != nil
	}
	if slices.ContainsFunc(r.moments[:i+1], affects) {
		return recoveryTime
	}
	return 0
}

// noteChange is called after the webhook has changed a zone.
func (r *run) noteChange(server int, before, after records) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.changedAt = r.elapsed()
	for _, host := range r.hosts {
		at := name{server, host}
		old := before.at(host)
		current := after.at(host)
		if old.String() == current.String() {
			continue
		}
		r.log.Info("ZONE", "server", server, "host", host, "records", current)
		r.timelines[at] = append(r.timelines[at], change{r.elapsed(), current})
		if !r.isTwin {
			r.checkChange(at, old, current)
		}
	}
}
