package simulation

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/dryrun/externaldns"
	"github.com/spokedns/spokedns/webhook/status"
)

// delivery is how a new configuration reaches the webhook.
type delivery string

const (
	byReload  delivery = "reload"
	byRestart delivery = "restart"
)

// editRun is an installation with workingSetup and workingObjects, whose configuration a test edits.
type editRun struct {
	*cluster
	world   world
	network *network
	webhook *replica
	file    *config.File

	mu      sync.Mutex
	changes []answerChange
}

// answerChange is a write that has changed the addresses or texts of a name.
type answerChange struct {
	name
	before, after []string
}

func (c answerChange) String() string {
	return fmt.Sprintf("%s on server %d has changed from %v to %v", c.host, c.server, c.before, c.after)
}

// withWorkingSetup calls test in simulated time, after all names have been published.
func withWorkingSetup(t *testing.T, test func(ctx context.Context, t *testing.T, r *editRun)) {
	t.Helper()
	t.Setenv("POD_NAMESPACE", "dns")
	log := slog.New(slog.DiscardHandler)
	if *trace {
		log = slog.New(slog.NewTextHandler(os.Stdout, nil))
	}

	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		defer time.Sleep(time.Minute) // for goroutines that only notice the end after a timer
		defer cancel()

		f := must(fileOf(workingSetup()))
		h := &history{Installation: installation{Sources: []string{"ingress"}, Labelled: true}, Objects: workingObjects()}
		// With these settings, the cluster gets the objects to which the targets and zonesFrom refer.
		internalView := f.Views[1]
		h.Config = configuration{Targets: f.Targets, Views: []viewSettings{{ZonesFrom: internalView.ZonesFrom}}}
		r := &editRun{cluster: newCluster(ctx, h, log), world: h.worlds()[0], network: newNetwork(h.Installation)}
		for _, server := range []int{internalServer, publicServer} {
			r.network.servers[server].add(foreignRecord{server, "manual." + parentZone, "A", "198.18.0.1"})
		}
		r.setWorld(r.world)
		hosts := h.hosts()
		r.network.changed = func(server int, before, after records) { r.noteWrite(hosts, server, before, after) }

		mustSucceed(r.apply(ctx, f, byRestart))
		defer func() { r.webhook.stop() }()
		r.synchronizeAfter(ctx, 5*time.Second, time.Minute, time.Minute)
		r.takeChanges() // discards those of the first publication

		for _, n := range r.explain() {
			if !slices.Contains([]status.State{status.Published, status.Dropped, status.Unasked, status.Refused}, n.State) {
				t.Fatalf("before the edit, %s is %s in view %s: %s", n.Host, n.State, n.View, n.Why)
			}
		}
		test(ctx, t, r)
	})
}

// apply applies a configuration. external-dns restarts with the webhook if its flags change.
func (r *editRun) apply(ctx context.Context, f *config.File, how delivery) error {
	if r.file == nil || !slices.Equal(flagsFor(f), flagsFor(r.file)) {
		const latestRelease = ""
		next, err := externaldns.New(ctx, flagsFor(f), latestRelease, r.sources.Config(), r.client)
		if err != nil {
			return err
		}
		r.externalDNS = next
		how = byRestart
	}

	r.file = f
	if how == byReload {
		return r.webhook.Use(ctx, f, reuseBackends)
	}

	if r.webhook != nil {
		r.webhook.stop()
	}
	r.webhook = r.startWebhook(ctx, r.network, f, r.log)
	synctest.Wait()
	const noLatency = 0
	r.connect(func() http.Handler { return r.webhook.handler }, noLatency)
	return nil
}

// settle synchronizes until all delays of workingSetup have passed: deleteAfter (10s), keepAddresses (3m) and leaveOutAfter (5m).
func (r *editRun) settle(ctx context.Context) {
	r.synchronizeAfter(ctx, 5*time.Second, 5*time.Second, 70*time.Second, 5*time.Minute, 15*time.Second, 5*time.Second)
}

// synchronizeAfter synchronizes once after each wait.
func (r *editRun) synchronizeAfter(ctx context.Context, waits ...time.Duration) {
	for _, wait := range waits {
		time.Sleep(wait)
		r.setWorld(r.world) // ipcontroller confirms the site's address
		if _, err := r.externalDNS.Synchronize(ctx); err != nil {
			r.log.Warn("external-dns", "error", err)
		}
	}
}

func (r *editRun) noteWrite(hosts []string, server int, before, after records) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, host := range hosts {
		c := answerChange{name{server, host}, before.at(host).values(), after.at(host).values()}
		if !slices.Equal(c.before, c.after) {
			r.changes = append(r.changes, c)
		}
	}
}

// takeChanges returns the changes since its last call.
func (r *editRun) takeChanges() (changes []answerChange) {
	r.mu.Lock()
	defer r.mu.Unlock()
	changes, r.changes = r.changes, nil
	return changes
}

// zones returns a line for each record on all servers, except for the heartbeats of shared names.
func (r *editRun) zones() (lines []string) {
	for number, server := range r.network.servers {
		for _, record := range server.records() {
			if !backend.InZone(record.Name, "_clusters."+parentZone) {
				lines = append(lines, fmt.Sprintf("server %d: %s %s", number, record.Name, records{record}))
			}
		}
	}
	return lines
}

// serverOf returns the DNS server of a view.
func (r *editRun) serverOf(viewName string) *dnsServer {
	i := slices.IndexFunc(r.file.Views, func(v config.View) bool { return v.Name == viewName })
	return r.network.serverOf(r.file.Views[i])
}

// explain returns the states of all names in all views.
func (r *editRun) explain() (names []status.Name) {
	for _, host := range r.hosts() {
		names = append(names, r.webhook.Judge().Explain(host)...)
	}
	return names
}
