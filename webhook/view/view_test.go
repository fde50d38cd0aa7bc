package view_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/plan"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/memory"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/tree"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/status/finding"
	"github.com/spokedns/spokedns/webhook/status/report"
	"github.com/spokedns/spokedns/webhook/view"
)

// rig is a Provider with backends in memory, its log and its metrics.
type rig struct {
	*status.Judge
	backends []*memory.Backend
	log      *safeBuffer
	registry *prometheus.Registry
}

// safeBuffer is a buffer that several goroutines may write to.
type safeBuffer struct {
	mu  sync.Mutex
	buf bytes.Buffer
}

func (b *safeBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.buf.Write(p)
}

func (b *safeBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.buf.String()
}

// setup is the configuration of a rig.
type setup struct {
	filters policy.Filters
	views   []policy.View
	targets tree.Targets
	names   policy.Names
	limits  backend.Limits
	wrap    func(backend.Backend) backend.Backend
	change  func(*view.Config)

	installation finding.Installation
}

// one returns a setup with a single view of example.org, whose rules keep everything.
func one() setup {
	return setup{views: []policy.View{{Name: "public", Zones: []string{"example.org"}}}}
}

func start(t testing.TB, s setup) *rig {
	t.Helper()
	r := &rig{log: &safeBuffer{}, registry: prometheus.NewRegistry()}
	rules, err := policy.New(policy.Config{Views: s.views, Targets: s.targets, Names: s.names, Filters: s.filters})
	if err != nil {
		t.Fatal(err)
	}
	c := view.Config{
		Policy:  rules,
		Log:     slog.New(slog.NewTextHandler(r.log, nil)),
		Metrics: view.NewMetrics(r.registry),
	}
	for _, v := range s.views {
		m, err := memory.New(memory.Config{Zones: v.Zones, Limits: s.limits})
		if err != nil {
			t.Fatal(err)
		}
		r.backends = append(r.backends, m)
		var b backend.Backend = m
		if s.wrap != nil {
			b = s.wrap(m)
		}
		c.Views = append(c.Views, view.View{Name: v.Name, Zones: v.Zones, Backend: b, BackendName: "memory", TTL: v.TTL})
	}
	if s.change != nil {
		s.change(&c)
	}
	p, err := view.New(c)
	if err != nil {
		t.Fatal(err)
	}
	r.Judge = status.NewJudge(p, s.installation)
	return r
}

// counter returns the sum of a metric's series with these labels, which are name, value pairs.
func (r *rig) counter(t testing.TB, name string, labels ...string) float64 {
	t.Helper()
	families, err := r.registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	sum := 0.0
	for _, f := range families {
		if f.GetName() != name {
			continue
		}
		for _, m := range f.GetMetric() {
			have := map[string]string{}
			for _, l := range m.GetLabel() {
				have[l.GetName()] = l.GetValue()
			}
			matches := true
			for i := 0; i+1 < len(labels); i += 2 {
				matches = matches && have[labels[i]] == labels[i+1]
			}
			if matches {
				sum += m.GetCounter().GetValue() + m.GetGauge().GetValue() // a metric is one of the two, and the other is 0
			}
		}
	}
	return sum
}

func (r *rig) records(t testing.TB) []*endpoint.Endpoint {
	t.Helper()
	eps, err := r.Records(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return eps
}

func (r *rig) adjust(t testing.TB, in ...*endpoint.Endpoint) []*endpoint.Endpoint {
	t.Helper()
	out, err := r.Adjust(t.Context(), in)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

func (r *rig) apply(t testing.TB, c plan.Changes) {
	t.Helper()
	if err := r.Apply(t.Context(), &c); err != nil {
		t.Fatal(err)
	}
}

// lines formats endpoints as "www.example.org A 5m0s 192.0.2.1 (public)", sorted.
func lines(eps []*endpoint.Endpoint) string {
	var out []string
	for _, e := range eps {
		ttl := time.Duration(e.RecordTTL) * time.Second
		s := e.DNSName + " " + e.RecordType + " " + ttl.String() + " " + strings.Join(e.Targets, ",")
		if e.SetIdentifier != "" {
			s += " (" + e.SetIdentifier + ")"
		}
		for _, p := range e.ProviderSpecific {
			s += " " + p.Name + "=" + p.Value
		}
		out = append(out, s)
	}
	slices.Sort(out)
	return strings.Join(out, "\n")
}

func check(t testing.TB, what, got string, want ...string) {
	t.Helper()
	if w := strings.Join(want, "\n"); got != w {
		t.Errorf("%s:\n%s\nwant:\n%s", what, got, w)
	}
}

// a returns an A record.
func a(name string, targets ...string) *endpoint.Endpoint {
	return &endpoint.Endpoint{DNSName: name, RecordType: "A", Targets: targets}
}

func record(typ, name string, targets ...string) *endpoint.Endpoint {
	return &endpoint.Endpoint{DNSName: name, RecordType: typ, Targets: targets}
}

// owner returns the ownership record that external-dns writes for a record.
func owner(id, typ, name string) *endpoint.Endpoint {
	e := record("TXT", strings.ToLower(typ)+"-"+name, `"heritage=external-dns,external-dns/owner=`+id+`"`)
	e.Labels = endpoint.Labels{"ownedRecord": name}
	return e
}

// The values for the parameter complete of claim.Index.Watch.
const (
	kindIsRead   = true
	kindIsUnread = false
)

// facts implements claim.Facts with a fixed list of claims.
type facts struct{ claims []*claim.Claim }

func (f facts) ByHost(host string) []*claim.Claim {
	var out []*claim.Claim
	for _, c := range f.claims {
		if slices.Contains(c.Hosts, host) {
			out = append(out, c)
		}
	}
	return out
}

func (f facts) ByRef(r claim.Ref) *claim.Claim {
	for _, c := range f.claims {
		if c.Ref == r {
			return c
		}
	}
	return nil
}

func (facts) Watched(string) (bool, string) { return true, "" }

// index is a fake index. It finds the claims in late only after a call of Resolve.
type index struct {
	mu       sync.Mutex
	now      facts
	late     []*claim.Claim
	lookedUp []claim.Ref
	syncErr  error
}

func (x *index) Snapshot() claim.Facts {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.now
}

func (x *index) Synced() error { return x.syncErr }

func (x *index) Resolve(_ context.Context, refs []claim.Ref) error {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.lookedUp = append(x.lookedUp, refs...)
	x.now.claims = append(slices.Clone(x.now.claims), x.late...)
	return nil
}

var errDown = errors.New("connection refused")

// flaky is a backend that can fail.
type flaky struct {
	backend.Backend
	mu          sync.Mutex
	list, apply error
}

func (f *flaky) failList(err error)  { f.set(err, nil) }
func (f *flaky) failApply(err error) { f.set(nil, err) }
func (f *flaky) failAll(err error)   { f.set(err, err) }
func (f *flaky) repair()             { f.set(nil, nil) }

// set replaces the errors of List and Apply. With nil, the method works.
func (f *flaky) set(list, apply error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.list, f.apply = list, apply
}

func (f *flaky) List(ctx context.Context, zone string) ([]backend.RRset, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.list != nil {
		return nil, &backend.Error{Kind: backend.Temporary, Op: "flaky: list", Zone: zone, Err: f.list}
	}
	return f.Backend.List(ctx, zone)
}

func (f *flaky) Apply(ctx context.Context, zone string, changes []backend.Change) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.apply != nil {
		return &backend.Error{Kind: backend.Temporary, Op: "flaky: update", Zone: zone, Err: f.apply}
	}
	return f.Backend.Apply(ctx, zone, changes)
}

// reported is what the users of an object are told about some of its hosts.
type reported struct {
	report.Subject
	hosts, message string
}

// reported returns the reports of all objects, sorted.
func (r *rig) reported() (all []reported) {
	survey := r.Survey(time.Now())
	for reports := range survey.Reports {
		for i := range reports {
			all = append(all, reported{reports[i].Subject, strings.Join(reports[i].Hosts, " "), survey.Message(&reports[i])})
		}
	}
	slices.SortFunc(all, func(a, b reported) int { return strings.Compare(fmt.Sprint(a), fmt.Sprint(b)) })
	return all
}
