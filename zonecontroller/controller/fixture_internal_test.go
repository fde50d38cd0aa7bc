package controller

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/spokedns/spokedns/internal/clienttest"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/content"
	"github.com/spokedns/spokedns/zonecontroller/nameserver"
)

// errKilled is returned by all calls of a process after it was killed.
var errKilled = errors.New("killed")

// fixture simulates a cluster, its DNS servers and the controller.
type fixture struct {
	t       *testing.T
	api     client.WithWatch
	stored  client.WithWatch // has the ConfigMaps
	changed chan struct{}    // signals a change of an object

	mu      sync.Mutex
	servers map[string]*fakeServer
	ledger  map[types.UID]map[backend.Key]bool
	events  []string // each is "type reason note"
	steps   []string // the side effects of all processes, in order
	process *process
	network *network // if set, servers are found by their addresses, and not by the names of their DNSServers
}

// stepsSoFar returns a copy of steps, which a running process changes.
func (w *fixture) stepsSoFar() []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.steps)
}

// eventsSoFar returns a copy of events, which a running process changes.
func (w *fixture) eventsSoFar() []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.events)
}

// process is one run of the controller. It can be killed before a step, or after the step has taken effect but before it returns.
type process struct {
	fixture *fixture
	stop    func()
	killAt  int  // number of the step; 0: never
	after   bool // the kill comes after the step has taken effect
	count   int  // the number of steps so far
	killed  bool
	loaded  map[types.UID]bool // the ledgers that it has loaded
	memory  *memory
	metrics *Metrics
}

// step runs and counts an operation with a side effect outside the process.
func (p *process) step(what string, do func() error) error {
	p.fixture.mu.Lock()
	if p.killed {
		p.fixture.mu.Unlock()
		return errKilled
	}
	p.count++
	p.fixture.steps = append(p.fixture.steps, what)
	kill := p.count == p.killAt
	p.killed = kill
	p.fixture.mu.Unlock()
	if kill && !p.after {
		return errKilled
	}
	err := do()
	if kill {
		return errKilled
	}
	return err
}

func newFixture(t *testing.T) *fixture {
	t.Helper()
	w := &fixture{t: t, changed: make(chan struct{}, 1), servers: map[string]*fakeServer{}, ledger: map[types.UID]map[backend.Key]bool{}}
	s := runtime.NewScheme()
	if err := errors.Join(v1alpha1.AddToScheme(s), corev1.AddToScheme(s)); err != nil {
		t.Fatal(err)
	}
	w.stored = clienttest.Build(s, fake.NewClientBuilder())
	b := fake.NewClientBuilder().WithScheme(s).WithStatusSubresource(&v1alpha1.DNSZone{}, &v1alpha1.DNSRecord{}, &v1alpha1.DNSServer{})
	if err := Index(t.Context(), indexes{b}); err != nil {
		t.Fatal(err)
	}
	w.api = interceptor.NewClient(clienttest.Build(s, b), interceptor.Funcs{
		Create: func(ctx context.Context, c client.WithWatch, o client.Object, opts ...client.CreateOption) error {
			defer w.wake()
			return c.Create(ctx, o, opts...)
		},
		Update: func(ctx context.Context, c client.WithWatch, o client.Object, opts ...client.UpdateOption) error {
			defer w.wake()
			return c.Update(ctx, o, opts...)
		},
		Patch: func(ctx context.Context, c client.WithWatch, o client.Object, patch client.Patch, opts ...client.PatchOption) error {
			defer w.wake()
			return c.Patch(ctx, o, patch, opts...)
		},
		Delete: func(ctx context.Context, c client.WithWatch, o client.Object, opts ...client.DeleteOption) error {
			defer w.wake()
			return c.Delete(ctx, o, opts...)
		},
	})
	return w
}

// newServedFixture has a primary and a secondary server that both serve a zone with one record.
func newServedFixture(t *testing.T) (w *fixture, primary, secondary *fakeServer) {
	t.Helper()
	w = newFixture(t)
	primary, secondary = w.server("a", v1alpha1.Primary), w.server("c", v1alpha1.Secondary)
	w.create(zoneObject("zone", example), recordObject("www", "zone", "A", "192.0.2.1"))
	w.start()
	time.Sleep(settled)
	return w, primary, secondary
}

// zoneIfAny returns the current DNSZone with the object's name, or an empty one.
func (w *fixture) zoneIfAny(o client.Object) *v1alpha1.DNSZone {
	var z v1alpha1.DNSZone
	_ = w.api.Get(context.Background(), keyOf(o), &z)
	return &z
}

func (w *fixture) wake() {
	select {
	case w.changed <- struct{}{}:
	default:
	}
}

type indexes struct{ *fake.ClientBuilder }

func (i indexes) IndexField(_ context.Context, o client.Object, field string, f client.IndexerFunc) error {
	i.WithIndex(o, field, f)
	return nil
}

// The moments at which startAndKill can kill the controller.
const (
	beforeStep = false
	afterStep  = true
)

// start starts the controller, after stopping any earlier process.
func (w *fixture) start() {
	w.t.Helper()
	const never = 0
	w.startAndKill(never, beforeStep)
}

// restart replaces the controller with a new process, which has only the stored state.
func (w *fixture) restart() {
	w.t.Helper()
	w.start()
}

// startAndKill restarts the controller, and kills it before or after step killAt. The first step has the number 1.
func (w *fixture) startAndKill(killAt int, after bool) {
	w.t.Helper()
	if w.process != nil {
		w.process.stop()
	}
	ctx, cancel := context.WithCancel(w.t.Context())
	w.t.Cleanup(cancel)
	p := &process{fixture: w, killAt: killAt, after: after, loaded: map[types.UID]bool{}}
	w.process = p
	c := New(w.apiClient(p), Options{
		Dial: p.dial, Ledger: fakeLedger{p}, Secrets: w.api, ConfigMaps: w.configMaps(p), Namespace: "dns",
		Log:    slog.New(slog.NewTextHandler(io.Discard, nil)),
		Events: NewEvents(w), Writers: 1, Channel: p.channel,
	})
	p.memory, p.metrics = c.memory, c.opts.Metrics
	var ended sync.WaitGroup
	p.stop = func() {
		cancel()
		ended.Wait()
	}
	ended.Go(func() { _ = c.Work(ctx) })
	ended.Go(func() { w.drive(ctx, c) })
}

// apiClient returns the client with which a process writes objects. Each write is a step at which the process can be killed.
func (w *fixture) apiClient(p *process) client.Client {
	return interceptor.NewClient(w.api, interceptor.Funcs{
		Patch: func(ctx context.Context, c client.WithWatch, o client.Object, patch client.Patch, opts ...client.PatchOption) error {
			return p.step(fmt.Sprintf("patch %T %s", o, o.GetName()), func() error { return c.Patch(ctx, o, patch, opts...) })
		},
		Update: func(ctx context.Context, c client.WithWatch, o client.Object, opts ...client.UpdateOption) error {
			return p.step(fmt.Sprintf("update %T %s", o, o.GetName()), func() error { return c.Update(ctx, o, opts...) })
		},
		SubResourcePatch: func(
			ctx context.Context, c client.Client, sub string, o client.Object, patch client.Patch, opts ...client.SubResourcePatchOption,
		) error {
			return p.step(fmt.Sprintf("status %T %s", o, o.GetName()), func() error {
				before := w.zoneIfAny(o)
				err := c.SubResource(sub).Patch(ctx, o, patch, opts...)
				// As with the manager, a status only causes a reconciliation if a zone's servers have changed.
				if (placementChanged{}).Update(event.UpdateEvent{ObjectOld: before, ObjectNew: w.zoneIfAny(o)}) {
					w.wake()
				}
				return err
			})
		},
	})
}

// configMaps returns the client with which a process writes checkpoints.
func (w *fixture) configMaps(p *process) client.Client {
	return interceptor.NewClient(w.stored, interceptor.Funcs{
		Create: func(ctx context.Context, c client.WithWatch, o client.Object, opts ...client.CreateOption) error {
			return p.step("checkpoint create", func() error { return c.Create(ctx, o, opts...) })
		},
		Update: func(ctx context.Context, c client.WithWatch, o client.Object, opts ...client.UpdateOption) error {
			return p.step("checkpoint update", func() error { return c.Update(ctx, o, opts...) })
		},
		Delete: func(ctx context.Context, c client.WithWatch, o client.Object, opts ...client.DeleteOption) error {
			return p.step("checkpoint delete", func() error { return c.Delete(ctx, o, opts...) })
		},
	})
}

// drive reconciles everything whenever the manager would reconcile something.
func (w *fixture) drive(ctx context.Context, c *Controller) {
	for ctx.Err() == nil {
		delay := w.reconcileAll(ctx, c)
		select {
		case <-ctx.Done():
		case <-time.After(delay):
		case <-w.changed:
		case <-c.triggers:
		}
		// The next round also handles all triggers of the following second.
		select {
		case <-ctx.Done():
		case <-time.After(time.Second):
		}
		for len(c.triggers) > 0 {
			<-c.triggers
		}
	}
}

// reconcileAll reconciles each server and zone once, and returns the time until the first of them is due again.
func (w *fixture) reconcileAll(ctx context.Context, c *Controller) time.Duration {
	delay := time.Hour
	requeue := func(r reconcile.Result, err error) {
		if err != nil {
			r.RequeueAfter = time.Second
		}
		if r.RequeueAfter > 0 {
			delay = min(delay, r.RequeueAfter)
		}
	}
	var servers v1alpha1.DNSServerList
	_ = w.api.List(ctx, &servers)
	for i := range servers.Items {
		requeue(c.ReconcileServer(ctx, reconcile.Request{NamespacedName: keyOf(&servers.Items[i])}))
	}
	for _, key := range w.knownZones(ctx) {
		requeue(c.Reconcile(ctx, reconcile.Request{NamespacedName: key}))
	}
	return delay
}

// knownZones returns the DNSZones that exist, and those that DNSRecords name.
func (w *fixture) knownZones(ctx context.Context) []types.NamespacedName {
	var keys []types.NamespacedName
	var zones v1alpha1.DNSZoneList
	_ = w.api.List(ctx, &zones)
	for i := range zones.Items {
		keys = append(keys, keyOf(&zones.Items[i]))
	}
	var records v1alpha1.DNSRecordList
	_ = w.api.List(ctx, &records)
	for i := range records.Items {
		if key := content.ZoneOf(&records.Items[i]); !slices.Contains(keys, key) {
			keys = append(keys, key)
		}
	}
	return keys
}

// Eventf is the recorder of Events.
func (w *fixture) Eventf(o, _ runtime.Object, kind, reason, _, note string, args ...any) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.events = append(w.events, kind+" "+reason+" "+fmt.Sprintf(note, args...))
}

func (w *fixture) hasEvent(reason string) bool {
	return slices.ContainsFunc(w.eventsSoFar(), func(e string) bool { return strings.Fields(e)[1] == reason })
}

// fakeLedger is the ledger of a process.
type fakeLedger struct{ process *process }

func (l fakeLedger) Load(_ context.Context, zone types.UID) error {
	l.process.fixture.mu.Lock()
	defer l.process.fixture.mu.Unlock()
	l.process.loaded[zone] = true
	return nil
}

func (l fakeLedger) Begin(zone types.UID) {
	l.process.fixture.mu.Lock()
	defer l.process.fixture.mu.Unlock()
	l.process.loaded[zone] = true
	if len(l.process.fixture.ledger[zone]) > 0 {
		l.process.fixture.t.Errorf("the ledger of %s is initialized although it has entries", zone)
	}
}

func (l fakeLedger) Has(zone types.UID, key backend.Key) bool {
	l.process.fixture.mu.Lock()
	defer l.process.fixture.mu.Unlock()
	return l.process.loaded[zone] && l.process.fixture.ledger[zone][key]
}

func (l fakeLedger) Keys(zone types.UID) []backend.Key {
	l.process.fixture.mu.Lock()
	defer l.process.fixture.mu.Unlock()
	var keys []backend.Key
	for key := range l.process.fixture.ledger[zone] {
		keys = append(keys, key)
	}
	return keys
}

func (l fakeLedger) Add(_ context.Context, zone types.UID, keys []backend.Key) error {
	return l.process.step("ledger add", func() error {
		l.process.fixture.mu.Lock()
		defer l.process.fixture.mu.Unlock()
		if l.process.fixture.ledger[zone] == nil {
			l.process.fixture.ledger[zone] = map[backend.Key]bool{}
		}
		for _, key := range keys {
			l.process.fixture.ledger[zone][key] = true
		}
		return nil
	})
}

func (l fakeLedger) Strike(_ context.Context, zone types.UID, keys []backend.Key) error {
	return l.process.step("ledger strike", func() error {
		l.process.fixture.mu.Lock()
		defer l.process.fixture.mu.Unlock()
		for _, key := range keys {
			delete(l.process.fixture.ledger[zone], key)
		}
		return nil
	})
}

func (l fakeLedger) Drop(_ context.Context, zone types.UID) error {
	return l.process.step("ledger drop", func() error {
		l.process.fixture.mu.Lock()
		defer l.process.fixture.mu.Unlock()
		delete(l.process.fixture.ledger, zone)
		return nil
	})
}

func (p *process) dial(c nameserver.Config) (Server, error) {
	p.fixture.mu.Lock()
	defer p.fixture.mu.Unlock()
	if p.fixture.network != nil {
		return p.fixture.network.dial(p, c), nil
	}
	s := p.fixture.servers[c.Name]
	if s == nil {
		return Server{}, fmt.Errorf("%s: no such server", c.Name)
	}
	return Server{Nameserver: &fakeConn{p, s, c}, DNS: &fakeConn{p, s, c}}, nil
}

// zoneObject returns a DNSZone with the fields that the API server would set.
func zoneObject(name, zoneName string) *v1alpha1.DNSZone {
	return &v1alpha1.DNSZone{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: "dns", Name: name, UID: types.UID("uid-" + name), Generation: 1, CreationTimestamp: metav1.Now(),
		},
		Spec: v1alpha1.DNSZoneSpec{
			ZoneName: zoneName, TTL: 300,
			SOA: v1alpha1.SOA{
				PrimaryNS: "ns1.example.net", AdminEmail: "hostmaster@example.net", Refresh: 3600, Retry: 600, Expire: 604800, NegativeTTL: 300,
			},
			NameServers:    []v1alpha1.NameServer{{Hostname: "ns1.example.net"}},
			ServerSelector: metav1.LabelSelector{MatchLabels: map[string]string{"zones": "all"}},
		},
	}
}

func recordObject(name, zone, typ string, values ...string) *v1alpha1.DNSRecord {
	return &v1alpha1.DNSRecord{
		ObjectMeta: metav1.ObjectMeta{
			Namespace:         "dns",
			Name:              strings.ToLower(name + "-" + typ),
			UID:               types.UID("uid-" + name + "-" + typ),
			Generation:        1,
			CreationTimestamp: metav1.Now(),
		},
		Spec: v1alpha1.DNSRecordSpec{Zone: v1alpha1.ZoneReference{Name: zone}, Name: name, Type: typ, Values: values},
	}
}

// serverNamed returns an object that identifies an existing DNSServer, to change or delete it.
func serverNamed(name string) *v1alpha1.DNSServer {
	return &v1alpha1.DNSServer{ObjectMeta: metav1.ObjectMeta{Namespace: "dns", Name: name}}
}

// server adds a DNSServer with its server.
func (w *fixture) server(name string, role v1alpha1.Role, change ...func(*v1alpha1.DNSServer)) *fakeServer {
	w.t.Helper()
	return w.serverWith(map[string]*fakeZone{}, name, role, change...)
}

// serverWith is server for a machine that already has zones.
func (w *fixture) serverWith(zones map[string]*fakeZone, name string, role v1alpha1.Role, change ...func(*v1alpha1.DNSServer)) *fakeServer {
	w.t.Helper()
	s := &fakeServer{
		name:       "dns/" + name,
		role:       role,
		up:         true,
		hasControl: true,
		zones:      zones,
		given:      map[string]nameserver.ZoneConfig{},
		ensured:    map[string]int{},
	}
	w.mu.Lock()
	w.servers[s.name] = s
	w.mu.Unlock()
	o := &v1alpha1.DNSServer{
		ObjectMeta: metav1.ObjectMeta{
			Namespace:         "dns",
			Name:              name,
			UID:               types.UID("uid-" + name),
			Generation:        1,
			Labels:            map[string]string{"zones": "all", "name": name},
			CreationTimestamp: metav1.Now(),
		},
		Spec: v1alpha1.DNSServerSpec{
			Address: "192.0.2.1:53", Role: role,
			Control: &v1alpha1.Control{Knot: &v1alpha1.Knot{Socket: "/run/" + name}},
		},
	}
	for _, f := range change {
		f(o)
	}
	s.hasControl = o.Spec.Control != nil
	w.create(o)
	return s
}

func (w *fixture) create(objects ...client.Object) {
	w.t.Helper()
	for _, o := range objects {
		if err := w.api.Create(w.t.Context(), o); err != nil {
			w.t.Fatal(err)
		}
	}
}

// change edits an object and increments its generation.
func change[T client.Object](w *fixture, o T, f func(T)) {
	w.t.Helper()
	for {
		if err := w.api.Get(w.t.Context(), client.ObjectKeyFromObject(o), o); err != nil {
			w.t.Fatal(err)
		}
		f(o)
		o.SetGeneration(o.GetGeneration() + 1)
		err := w.api.Update(w.t.Context(), o)
		switch {
		case err == nil:
			return
		case !apierrors.IsConflict(err): // a conflict means that a status was written meanwhile, so the edit is repeated
			w.t.Fatal(err)
		}
	}
}

func (w *fixture) delete(o client.Object) {
	w.t.Helper()
	if err := w.api.Delete(w.t.Context(), o); err != nil {
		w.t.Fatal(err)
	}
}

// zone returns the current DNSZone.
func (w *fixture) zone(name string) v1alpha1.DNSZone {
	w.t.Helper()
	var z v1alpha1.DNSZone
	if err := w.api.Get(w.t.Context(), types.NamespacedName{Namespace: "dns", Name: name}, &z); err != nil {
		w.t.Fatal(err)
	}
	return z
}

// reason returns the status and reason of a condition, such as "True Serving".
func reason(conditions []metav1.Condition, kind string) string {
	for _, c := range conditions {
		if c.Type == kind {
			return string(c.Status) + " " + c.Reason
		}
	}
	return "none"
}

// wantFirstReason checks the reason of the condition that kubectl shows.
func (w *fixture) wantFirstReason(zone, reason string) {
	w.t.Helper()
	if c := w.zone(zone).Status.Conditions; c[0].Reason != reason {
		w.t.Errorf("the conditions of %s begin with %+v, want %s", zone, c[0], reason)
	}
}

func (w *fixture) record(name string) v1alpha1.DNSRecord {
	w.t.Helper()
	var r v1alpha1.DNSRecord
	if err := w.api.Get(w.t.Context(), types.NamespacedName{Namespace: "dns", Name: name}, &r); err != nil {
		w.t.Fatal(err)
	}
	return r
}
