package simulation

import (
	"context"
	"log/slog"
	"net/http"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/webhook/dryrun/externaldns"
)

// Whenever they can read the objects and the site's address, the leader, its standby and the new pod have the same records. Without
// names.exclusive, that is the settled state.
const podsAgree property = "all pods give the same answers"

const standbyIsQuiet property = "a standby is quiet while its leader is"

// pod is a replica with an external-dns and a local name server of its own.
type pod struct {
	*replica
	sidecar *cluster // only its external-dns is used
	server  *dnsServer
	remove  func()
}

// podsRun is one execution of a history with a local view.
type podsRun struct {
	*cluster
	hosts   []string
	shared  *network // its server 0 is not used
	running [2]*pod
	added   *pod // the new pod of each comparison

	stateMu sync.Mutex
	recent  []*settled // the settled states of all worlds since the last comparison
}

// simulatePods runs a history, and compares the answers of two running pods with those of a new one.
func simulatePods(t *testing.T, h *history, log *slog.Logger) (found []violation) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		defer time.Sleep(time.Minute) // for goroutines that only notice the end after a timer
		defer cancel()

		s := &settler{cluster: newCluster(ctx, h, log), hosts: h.hosts()}
		var states []*settled
		for _, w := range h.worlds() {
			states = append(states, s.settle(ctx, w.withOnlyFaults(crdMissing, addressLost, objectMissing, classMissing, statusLags, statusKeeps)))
		}
		r := &podsRun{cluster: s.cluster, hosts: s.hosts, shared: newNetwork(h.Installation)}
		r.running, r.added = [2]*pod{r.newPod(ctx), r.newPod(ctx)}, r.newPod(ctx)
		r.execute(ctx, states)
		found = s.failures
	})
	return found
}

func (r *podsRun) newPod(ctx context.Context) *pod {
	sidecar := &cluster{history: r.history, log: r.log, client: &protocolClient{}}
	sidecar.externalDNS = must(externaldns.New(ctx, r.flags(), "", r.sources.Config(), sidecar.client))
	return &pod{sidecar: sidecar}
}

// start starts the programs of a pod, with an empty local zone.
func (r *podsRun) start(ctx context.Context, p *pod, w world) {
	own := newNetwork(r.Installation)
	own.changed = r.checkGap
	p.server = own.servers[permanentServer]
	n := &network{servers: r.shared.servers}
	n.servers[permanentServer] = p.server
	n.faults.Store(new(map[fault]bool{}))
	p.replica = r.startWebhook(ctx, n, r.file(w.config), r.log)
	p.sidecar.connect(func() http.Handler { return p.handler }, r.Installation.Latency)

	ctx, cancel := context.WithCancel(ctx)
	var externalDNS sync.WaitGroup
	externalDNS.Go(func() { p.sidecar.synchronize(ctx, r.Installation.interval()) })
	p.remove = func() {
		cancel()
		externalDNS.Wait()
		p.stop()
	}
}

// execute runs the steps. states has the settled state of each world. Steps with a short wait follow each other without a comparison.
func (r *podsRun) execute(ctx context.Context, states []*settled) {
	const longWait = 6 * time.Second
	worlds := r.worlds()
	r.setWorld(worlds[0])
	for _, p := range r.running {
		r.start(ctx, p, worlds[0])
		defer func() { p.remove() }()
	}
	for i, s := range slices.Concat([]step{{Wait: longWait}}, r.Steps, []step{{Wait: longWait}}) {
		r.log.Info("STEP", "number", i, "step", s)
		w := worlds[i]
		r.setRecent(append(r.recent, states[i]))
		r.shared.faults.Store(&w.faults)
		r.setWorld(w)
		for _, p := range r.running {
			if s.Reload != nil {
				mustSucceed(p.Use(ctx, r.file(w.config), reuseBackends))
			}
		}
		if s.Restart {
			leader := r.leader()
			leader.remove()
			r.start(ctx, leader, w)
		}
		time.Sleep(s.Wait + 37*time.Millisecond)
		if s.Wait >= longWait && w.isReadable() && !r.hasLostOrLeaked() {
			r.compare(ctx, w, states[i])
			r.setRecent(states[i : i+1 : i+1])
		}
	}
}

func (r *podsRun) setRecent(states []*settled) {
	r.stateMu.Lock()
	defer r.stateMu.Unlock()
	r.recent = states
}

// isReadable reports whether both programs can read all objects, and the site's address is known.
func (w world) isReadable() bool {
	return !w.has(externalDNSLags, apiDown, forbidden) && !w.lost("site") && !w.lacks("site")
}

// compare starts a new pod, and checks that it gives the answers of the running ones.
func (r *podsRun) compare(ctx context.Context, w world, alone *settled) {
	reaction := 2*(r.Installation.interval()+2*r.Installation.Latency) + r.Installation.MaxWait
	if w.has(serverDown) {
		reaction += r.Installation.ServerTimeout
	}
	if slices.ContainsFunc(r.worlds(), func(w world) bool { return w.has(apiDown, forbidden, crdMissing, serverDown) }) {
		time.Sleep(recoveryTime)
	}
	time.Sleep(reaction)
	r.setWorld(w) // ipcontroller confirms the site's address
	r.start(ctx, r.added, w)
	defer r.added.remove()
	time.Sleep(reaction + longestTTL) // an address that was unhealthy returns after one TTL
	synctest.Wait()

	for _, host := range r.hosts {
		var answers []string
		for _, p := range append(r.running[:], r.added) {
			if p.isReady() {
				answers = append(answers, p.server.records().at(host).String())
			}
		}
		followsFormerRules := r.leader().Current().Provider().MayNeedConfirmation()
		if !w.config.Names.AreExclusive() && !followsFormerRules { // then even a pod without the Lease agrees
			answers = append(answers, alone.records[name{permanentServer, host}].String())
		}
		if len(slices.Compact(slices.Clone(answers))) > 1 {
			r.fail(podsAgree, "%s: the running pods, and then new ones, have %s", host, answers)
		}
	}
	r.checkStandby()
}

// isReady reports whether the pod gets queries, although a mistyped target may have cost it names.
func (p *pod) isReady() bool {
	return p.PageSource().Health().Standby == "" || p.Current().Provider().LacksHeldNames(nil) == nil
}

func (r *podsRun) leader() *pod {
	return r.running[max(0, slices.IndexFunc(r.running[:], func(p *pod) bool { return p.PageSource().Health().Standby == "" }))]
}

// checkStandby checks that no running pod has a problem, unless the leader has one.
func (r *podsRun) checkStandby() {
	if len(r.leader().Problems()) > 0 {
		return
	}
	for _, p := range r.running {
		if problems := p.Problems(); len(problems) > 0 {
			r.fail(standbyIsQuiet, "the standby has the problems %v", problems)
		}
	}
}

// checkGap checks that a pod does not delete a name that has had an address in all worlds since the last comparison.
func (r *podsRun) checkGap(_ int, before, after records) {
	r.stateMu.Lock()
	defer r.stateMu.Unlock()
	for _, host := range r.hosts {
		mayLackIt := func(s *settled) bool {
			isContested := s.config.Names.AreExclusive() && len(moment{world: s.world}.requesting(host)) > 1 // it can have another owner
			return isContested || !s.records[name{permanentServer, host}].hasAddress()
		}
		if before.at(host).hasAddress() && !after.at(host).hasAddress() && !slices.ContainsFunc(r.recent, mayLackIt) {
			r.fail(noGap, "a pod has deleted %s %s", host, before.at(host))
		}
	}
}
