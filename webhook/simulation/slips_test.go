package simulation

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/tree"
	"github.com/spokedns/spokedns/webhook/view"
	"github.com/spokedns/spokedns/webhook/view/share"
)

// The properties of slips. They have no exceptions, and foreignIntact applies, too.
const (
	// A mistake costs a zone at most 20 names or half of its names, and 20 more if it has a second cause. Only short-lived names can
	// leave one after the other. A restore, a mistyped rule and a copy of the values change no name.
	onlyMeantGo property = "many names only go if somebody meant it"
	// Up to 20 names leave without a confirmation: at once if they are excluded, and otherwise after their delay.
	goneLeave property = "names that are really gone leave"
	// After each step, all requested records exist, also beside those of other programs that do not conflict with them.
	allReturn property = "all requested records exist"
)

const (
	slipInterval = 10 * time.Second
	slipReaction = 2*slipInterval + 2*time.Second
	textHost     = "mail." + parentZone
)

func slipHost(app, number int) string { return fmt.Sprintf("app%d-%d.%s", app, number, parentZone) }

// slipCluster is a cluster of a slipHistory.
type slipCluster struct {
	*cluster
	network *network
	world   world
	webhook *replica
	stop    func()
}

// slipRun is one execution of a slipHistory.
type slipRun struct {
	*slipHistory
	first *slipCluster
	zones *network
	edits int // the harmless ones

	mu      sync.Mutex
	changed map[name]bool // the names whose records were changed or deleted in this step
}

func simulateSlips(t *testing.T, h *slipHistory, log *slog.Logger) (found []violation) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		defer time.Sleep(time.Minute) // for goroutines that only notice the end after a timer
		defer cancel()

		r := &slipRun{slipHistory: h, zones: newNetwork(installation{}), changed: map[name]bool{}}
		for _, record := range h.Foreign {
			r.zones.servers[record.Server].add(record)
		}
		r.first = r.newCluster(ctx, log, "first")
		r.first.start(ctx)
		if h.DeploysAfterEdit {
			time.Sleep(slipReaction)
			r.editHarmlessly(ctx)
		}
		for _, s := range append([]slip{{}}, h.Steps...) {
			log.Info("STEP", "step", compact(s))
			r.execute(ctx, s)
			r.first.setObjects(h.objects())
			time.Sleep(time.Minute + slipReaction) // the next mistake is another one
			r.checkAllExist()
			r.takeChanged()
		}
		r.first.stop()
		found = r.first.failures
	})
	return found
}

func (r *slipRun) newCluster(ctx context.Context, log *slog.Logger, identity string) *slipCluster {
	in := installation{Sources: []string{"ingress", "crd"}, Owner: "spoke-1", Labelled: true, StateLease: true, TwoReplicas: r.Elected}
	w := world{config: r.configuration("public"), identity: identity}
	return &slipCluster{cluster: newCluster(ctx, &history{Installation: in}, log), network: r.zones.withSameZones(r.noteChange), world: w}
}

// configuration returns the README's rules for a class, and an internal view.
func (r *slipRun) configuration(class string) configuration {
	rule := policy.Rule{Match: policy.Match{IngressClasses: []string{class}}, Action: policy.Rewrite, Target: "hub"}
	unrelated := policy.Rule{Match: policy.Match{Hosts: []string{fmt.Sprintf("*.lab%d.%s", r.edits, parentZone)}}, Action: policy.Drop}
	if r.KeepsAddresses {
		rule.Action, rule.Target = policy.Keep, ""
	}
	return configuration{
		Targets: tree.Targets{"hub": {Static: []string{hubAddress}}},
		Views: []viewSettings{
			{Name: "internal", Server: internalServer},
			{Name: "public", Server: publicServer, Addresses: policy.OnlyPublic(), Rules: []policy.Rule{unrelated, rule, {Action: policy.Drop}}},
		},
	}
}

// objects returns the Ingresses, and then a DNSEndpoint with a TXT record.
func (h *slipHistory) objects() (all []object) {
	for app := range h.Apps {
		o := object{Name: fmt.Sprint("app", app), Kind: "ingress", Namespace: "a", Class: "public", Addresses: []string{"198.51.100.1"}}
		for number := range h.HostsPerApp {
			o.Hosts = append(o.Hosts, slipHost(app, number))
		}
		all = append(all, o)
	}
	return append(all, object{Name: "mail", Kind: "crd", Namespace: "a", Hosts: []string{textHost}, Text: "v=spf1 -all"})
}

func (c *slipCluster) setObjects(all []object) {
	c.world.objects = slices.Clone(all)
	c.setWorld(c.world)
}

func (c *slipCluster) start(ctx context.Context) {
	c.setWorld(c.world)
	webhook := c.startWebhook(ctx, c.network, c.file(c.world.config), c.log)
	c.webhook = webhook
	synctest.Wait()
	c.connect(func() http.Handler { return webhook.handler }, 0)
	ctx, cancel := context.WithCancel(ctx)
	var externalDNS sync.WaitGroup
	externalDNS.Go(func() { c.synchronize(ctx, slipInterval) })
	c.stop = func() {
		cancel()
		externalDNS.Wait()
		webhook.stop()
		synctest.Wait()
	}
}

func (c *slipCluster) restart(ctx context.Context) {
	c.stop()
	c.start(ctx)
}

// editHarmlessly changes a rule that selects nothing. Every second edit replaces the pod.
func (r *slipRun) editHarmlessly(ctx context.Context) {
	r.edits++
	if r.first.world.config = r.configuration("public"); r.edits%2 == 0 {
		r.first.restart(ctx)
	} else {
		mustSucceed(r.first.webhook.Use(ctx, r.first.file(r.first.world.config), reuseBackends))
	}
	time.Sleep(slipReaction)
}

func (r *slipRun) dropAll(ctx context.Context) {
	r.first.world.config.Views[publicServer].Rules[0].Match = policy.Match{Namespaces: []string{"a*"}}
	r.first.restart(ctx)
	time.Sleep(3 * time.Minute)
	if changed := r.takeChanged(); r.Apps*r.HostsPerApp > defaultOptions().Rails.MaxDeleteMin {
		r.expectUnchanged(changed)
	}
	r.first.world.config = r.configuration("public")
	r.first.restart(ctx)
}

func (r *slipRun) execute(ctx context.Context, s slip) {
	if s.Edit {
		r.editHarmlessly(ctx)
	}
	switch {
	case s.Dropped:
		r.dropAll(ctx)
	case s.Mistake != nil:
		r.makeMistake(ctx, s.Mistake)
	case s.Restore != nil:
		r.restoreCluster(ctx, s.Restore)
	case s.Copy:
		r.copyValues(ctx)
	case s.Mistyped:
		r.first.world.config = r.configuration("pubilc")
		r.first.restart(ctx)
		time.Sleep(3 * time.Minute)
		r.expectUnchanged(r.takeChanged())
		r.first.world.config = r.configuration("public")
		r.first.restart(ctx)
	}
}

func (r *slipRun) makeMistake(ctx context.Context, m *massMistake) {
	if m.Lasting {
		r.first.stop()
		r.first.api.deleteLeases()
		r.first.start(ctx)
		time.Sleep(time.Minute + slipReaction)
	}
	objects := r.objects()
	var excluded, affected, shortLived []string
	for app, o := range r.objects()[:m.Apps] {
		i := slices.IndexFunc(objects, func(other object) bool { return other.Name == o.Name })
		affected = append(affected, o.Hosts...)
		switch m.Causes[app%len(m.Causes)] {
		case wrongClass:
			objects[i].Class, excluded = "pubilc", append(excluded, o.Hosts...)
		case privateAddress:
			objects[i].Addresses, excluded = []string{"10.0.0.1"}, append(excluded, o.Hosts...)
		case deletedObject:
			objects = slices.Delete(objects, i, i+1)
			if !m.Lasting && m.Gap > 0 {
				shortLived = append(shortLived, o.Hosts...)
			}
		}
		r.first.setObjects(objects)
		time.Sleep(m.Gap)
	}
	rails := defaultOptions().Rails
	time.Sleep(slipReaction)
	if len(excluded) <= rails.MaxDeleteMin {
		r.expectGone(publicServer, excluded)
	}
	time.Sleep(time.Minute + rails.DeleteAfter) // a new zone delays deletions for a minute
	if len(affected) <= rails.MaxDeleteMin {
		r.expectGone(publicServer, affected)
	}

	if i := slices.IndexFunc(objects, func(o object) bool { return o.Name == fmt.Sprint("app", m.Apps-1) }); m.Pause && i >= 0 {
		for _, value := range []string{"incident", "false"} {
			objects[i].Annotations = map[string]string{prefix + "webhook-pause": value}
			r.first.setObjects(objects)
			time.Sleep(slipReaction)
		}
	}
	if m.Restart {
		r.first.restart(ctx)
	}
	time.Sleep(2 * time.Minute)
	for server := range fleetServers {
		lost := slices.DeleteFunc(r.lacking(server, affected), func(host string) bool { return slices.Contains(shortLived, host) })
		total := r.Apps*r.HostsPerApp + 1 - server // the internal view has the TXT record
		if allowed := max(rails.MaxDeleteMin, total/2) + (len(m.Causes)-1)*rails.MaxDeleteMin; len(lost) > allowed {
			r.first.fail(onlyMeantGo, "server %d has lost %d of %d names", server, len(lost), total)
		}
	}
}

func (r *slipRun) restoreCluster(ctx context.Context, restore *clusterRestore) {
	c, backedUp := r.first, r.objects()[restore.Missing:]
	var objects []object
	if restore.Rival {
		host := slipHost(r.Apps-1, 0)
		objects = []object{{Name: "rival", Kind: "ingress", Namespace: "b", Hosts: []string{host}, Addresses: []string{"198.51.100.66"}}}
	}
	c.stop()
	if c.api.restoreLeases(); !restore.HasLease {
		c.api.deleteLeases()
	}
	if restore.IsNewCluster {
		c.world.identity += "-rebuilt"
	}
	c.world.objects, c.world.created = objects, map[string]int{}
	c.start(ctx)
	time.Sleep(restore.Delay)
	if restore.Restart {
		c.restart(ctx)
	}
	for _, o := range backedUp {
		objects, c.world.created[o.Name] = append(objects, o), 1
		c.setObjects(objects)
		time.Sleep(restore.Gap)
	}

	time.Sleep(slipReaction)
	var missing []string
	for _, o := range r.objects()[:restore.Missing] {
		missing = append(missing, o.Hosts...)
	}
	if restore.IsNewCluster { // later steps would have its former heartbeat, too
		time.Sleep(share.InstallationTimeout + 2*share.ReadInterval)
	} else if restore.Missing > 0 {
		time.Sleep(view.RestoreTime + time.Minute)
	}
	for server := range fleetServers {
		r.expectGone(server, missing)
	}
	changed := r.takeChanged()
	maps.DeleteFunc(changed, func(at name, _ bool) bool { return slices.Contains(missing, at.host) })
	r.expectUnchanged(changed)
}

// copyValues runs a second cluster with the same owner ID, until it no longer waits for a restore. Its own name comes and goes.
func (r *slipRun) copyValues(ctx context.Context) {
	const host = "copy." + parentZone
	second := r.newCluster(ctx, r.first.log, "second")
	second.start(ctx)
	second.setObjects([]object{{Name: "own", Kind: "ingress", Namespace: "a", Hosts: []string{host}, Addresses: []string{"10.2.0.1"}}})
	time.Sleep(view.RestoreTime + time.Minute)
	if r.lacking(internalServer, []string{host}) != nil {
		r.first.fail(allReturn, "the second cluster has not published %s", host)
	}
	r.first.restart(ctx)
	time.Sleep(2 * time.Minute)
	r.expectUnchanged(r.takeChanged())
	second.setObjects(nil)
	time.Sleep(time.Minute + slipReaction)
	r.expectGone(internalServer, []string{host})
	second.stop()
	for _, server := range r.zones.servers { // as after an hour
		for _, record := range server.records() {
			if share.IsHeartbeat(record.Name) && !strings.Contains(record.Values[0], must(r.first.webhook.ClusterID(ctx))) {
				server.Remove(zoneOf(server.number, record.Name), record.Key)
			}
		}
	}
}

// noteChange is called after a webhook has changed a zone.
func (r *slipRun) noteChange(server int, before, after records) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, old := range before {
		remains := slices.ContainsFunc(after, func(current backend.RRset) bool { return current.Key == old.Key && current.Same(&old) })
		switch {
		case remains || share.IsHeartbeat(old.Name):
		case isForeign(old.Values[0]):
			r.first.fail(foreignIntact, "server %d has lost %v", server, old)
		case len(before.at(old.Name)) > 0:
			r.changed[name{server, old.Name}] = true
		}
	}
}

func (r *slipRun) takeChanged() map[name]bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	changed := r.changed
	r.changed = map[name]bool{}
	return changed
}

func (r *slipRun) expectUnchanged(changed map[name]bool) {
	if len(changed) > 0 {
		r.first.fail(onlyMeantGo, "these names were changed: %v", slices.Collect(maps.Keys(changed)))
	}
}

// lacking returns the hosts for which a server has no record of ours.
func (r *slipRun) lacking(server int, hosts []string) (lacking []string) {
	all := r.zones.servers[server].records()
	for _, host := range hosts {
		if len(all.at(host)) == 0 {
			lacking = append(lacking, host)
		}
	}
	return lacking
}

func (r *slipRun) expectGone(server int, hosts []string) {
	if gone := r.lacking(server, hosts); len(gone) < len(hosts) {
		r.first.fail(goneLeave, "server %d has only lost %v of %v", server, gone, hosts)
	}
}

func (r *slipRun) checkAllExist() {
	for _, o := range r.objects() {
		lacking := r.lacking(internalServer, o.Hosts)
		if o.Kind == "ingress" {
			lacking = append(lacking, r.lacking(publicServer, o.Hosts)...)
		}
		if lacking != nil {
			r.first.fail(allReturn, "%v are missing", lacking)
		}
	}
}
