// Package zones tests the compiled zonecontroller, with only the permissions that it requests, on a real API server, BIND and Knot. The
// tests check the servers' authoritative answers.
package zones

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/miekg/dns"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// waitTimeout is long enough for a busy machine.
const waitTimeout = 60 * time.Second

// controllerNamespace contains the controller's ledger and Lease.
const controllerNamespace = "spokedns"

// shared contains the processes that all tests use.
var shared struct {
	once       sync.Once
	stack      *stack.Stack
	api        *stack.APIServer
	client     client.Client
	program    string
	kubeconfig string
	controller *stack.ZoneController
}

func TestMain(m *testing.M) {
	code := m.Run() // becomes the exit code when TestMain returns
	if shared.stack == nil {
		return
	}
	shared.stack.Close()
	if code != 0 {
		const lastLines = 60
		shared.stack.PrintLogs(os.Stderr, lastLines)
	}
	_ = os.RemoveAll(shared.stack.Dir)
}

// startShared starts the shared processes on its first call.
func startShared(t *testing.T) {
	t.Helper()
	shared.once.Do(func() {
		dir, err := os.MkdirTemp("", "zones")
		if err != nil {
			t.Fatal(err)
		}
		shared.stack = stack.New(dir)
		if err := start(context.Background(), dir); err != nil {
			t.Fatal(err)
		}
	})
	if shared.controller == nil {
		t.Fatal("the shared API server and controller could not be started")
	}
}

func start(ctx context.Context, dir string) (err error) {
	if shared.program, err = stack.Program(ctx, "zonecontroller"); err != nil {
		return err
	}
	if shared.api, err = shared.stack.APIServer(ctx, stack.APIServerConfig{}); err != nil {
		return err
	}
	if err := shared.api.ApplyCRDs(ctx, stack.ZoneControllerCRDs()); err != nil {
		return err
	}

	s := runtime.NewScheme()
	if err := errors.Join(corev1.AddToScheme(s), rbacv1.AddToScheme(s), v1alpha1.AddToScheme(s)); err != nil {
		return err
	}
	if shared.client, err = client.New(shared.api.Config, client.Options{Scheme: s}); err != nil {
		return err
	}

	if err := namespace(ctx, controllerNamespace); err != nil {
		return err
	}
	if shared.kubeconfig, err = shared.api.ZoneControllerAccount(ctx, shared.program, controllerNamespace); err != nil {
		return err
	}
	shared.controller, err = shared.stack.ZoneController(ctx, stack.ZoneControllerConfig{
		Program: shared.program, Kubeconfig: shared.kubeconfig, Namespace: controllerNamespace, Args: []string{"--probe=1s"},
	})
	return err
}

func namespace(ctx context.Context, name string) error {
	return shared.client.Create(ctx, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name}})
}

// fixture is a namespace with its own servers. The test's name is part of DNS labels and socket paths, so it must be short.
type fixture struct {
	*testing.T
	ctx       context.Context
	st        *stack.Stack
	ns        string
	zone      string // DNS name of the first zone
	bindCount int    // number of servers that bind has started
}

func newFixture(t *testing.T) *fixture {
	t.Helper()
	startShared(t)
	name := strings.ToLower(strings.ReplaceAll(strings.TrimPrefix(t.Name(), "Test"), "/", "-"))
	s := &fixture{T: t, ctx: t.Context(), st: stack.ForTest(t), ns: name, zone: name + ".example"}
	if err := namespace(s.ctx, s.ns); err != nil {
		t.Fatal(err)
	}
	if _, err := shared.api.ZoneControllerAccount(s.ctx, shared.program, controllerNamespace, s.ns); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.cleanUp)
	return s
}

// cleanUp deletes the fixture's objects, so that the controller is idle when the next test starts.
func (s *fixture) cleanUp() {
	ctx, cancel := context.WithTimeout(context.Background(), waitTimeout)
	defer cancel()
	if s.Failed() {
		s.logStatuses(ctx)
	}
	for _, o := range []client.Object{&v1alpha1.DNSRecord{}, &v1alpha1.DNSZone{}, &v1alpha1.DNSServer{}} {
		_ = shared.client.DeleteAllOf(ctx, o, client.InNamespace(s.ns))
	}
	if s.Failed() {
		return
	}

	gone := func(ctx context.Context) error {
		var zones v1alpha1.DNSZoneList
		var servers v1alpha1.DNSServerList
		err := errors.Join(shared.client.List(ctx, &zones, client.InNamespace(s.ns)), shared.client.List(ctx, &servers, client.InNamespace(s.ns)))
		if err != nil {
			return err
		}
		if n := len(zones.Items) + len(servers.Items); n > 0 {
			return fmt.Errorf("%d zones and %d servers are still there: %+v", len(zones.Items), len(servers.Items), zones.Items)
		}
		return nil
	}
	if err := stack.Eventually(ctx, waitTimeout, gone); err != nil {
		s.Error(err)
	}
}

func (s *fixture) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s *fixture) create(objects ...client.Object) {
	s.Helper()
	for _, o := range objects {
		s.must(shared.client.Create(s.ctx, o))
	}
}

func (s *fixture) delete(o client.Object) {
	s.Helper()
	s.must(shared.client.Delete(s.ctx, o))
}

// change changes an object as kubectl edit would.
func change[T client.Object](s *fixture, o T, f func(T)) {
	s.Helper()
	s.must(shared.client.Get(s.ctx, client.ObjectKeyFromObject(o), o))
	before := o.DeepCopyObject().(T)
	f(o)
	s.must(shared.client.Patch(s.ctx, o, client.MergeFrom(before)))
}

// secret stores a key in a Secret.
func (s *fixture) secret(name string, key stack.TSIGKey) {
	s.Helper()
	s.create(&corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{Namespace: s.ns, Name: name},
		StringData: map[string]string{"name": key.Name, "algorithm": key.Algorithm, "secret": key.Secret},
	})
}

// primary starts a BIND primary and creates its DNSServer.
func (s *fixture) primary(name string) *stack.BIND {
	return s.bind(name, v1alpha1.Primary, stack.BINDConfig{})
}

// bind starts a BIND server and creates its DNSServer. Successive calls alternate between the BIND versions.
func (s *fixture) bind(name string, role v1alpha1.Role, cfg stack.BINDConfig) *stack.BIND {
	s.Helper()
	versions, err := stack.BINDVersions(s.ctx)
	s.must(err)
	cfg.Name = name
	cfg.Version = versions[s.bindCount%len(versions)]
	s.bindCount++
	b, err := s.st.BIND(s.ctx, cfg)
	s.must(err)

	s.secret(name, b.Key)
	o := s.server(name, role, b.Addr)
	o.Spec.TSIG = &v1alpha1.SecretReference{Name: name}
	o.Spec.Control = &v1alpha1.Control{RNDC: &v1alpha1.RNDC{Address: b.Control, Key: v1alpha1.SecretReference{Name: name}}}
	s.create(o)
	return b
}

// server is a DNSServer without keys and control.
func (s *fixture) server(name string, role v1alpha1.Role, addr string) *v1alpha1.DNSServer {
	return &v1alpha1.DNSServer{
		ObjectMeta: metav1.ObjectMeta{Namespace: s.ns, Name: name, Labels: map[string]string{"site": s.ns, "name": name}},
		Spec:       v1alpha1.DNSServerSpec{Address: addr, Role: role},
	}
}

// serverNamed returns a DNSServer with an empty spec.
func (s *fixture) serverNamed(name string) *v1alpha1.DNSServer { return s.server(name, "", "") }

// zoneNamed identifies an existing DNSZone, for functions that read the object.
func (s *fixture) zoneNamed(name string) *v1alpha1.DNSZone { return s.dnszone(name, "") }

// catalogSecondary starts a BIND server that follows a catalog zone of primaries.
func (s *fixture) catalogSecondary(name, catalog string, primaries ...*stack.BIND) *stack.BIND {
	s.Helper()
	var entries []string
	for _, p := range primaries {
		host, port, err := net.SplitHostPort(p.Addr)
		s.must(err)
		entries = append(entries, fmt.Sprintf("%s port %s key %q;", host, port, p.Key.Name))
	}
	from := strings.Join(entries, " ")
	b, err := s.st.BIND(s.ctx, stack.BINDConfig{
		Name:       name,
		Options:    fmt.Sprintf(`catalog-zones { zone %q default-primaries { %s } min-update-interval 0; }; request-ixfr no;`, catalog, from),
		Statements: fmt.Sprintf(`zone %q { type secondary; file "catalog.db"; primaries { %s }; };`, catalog, from),
	})
	s.must(err)

	s.secret(name, b.Key)
	o := s.server(name, v1alpha1.Secondary, b.Addr)
	o.Spec.TSIG = &v1alpha1.SecretReference{Name: name}
	o.Spec.Control = &v1alpha1.Control{Catalog: &v1alpha1.Catalog{Zone: catalog}}
	s.create(o)
	return b
}

// dnszone returns a DNSZone that selects all servers of the fixture.
func (s *fixture) dnszone(name, zone string) *v1alpha1.DNSZone {
	return &v1alpha1.DNSZone{
		ObjectMeta: metav1.ObjectMeta{Namespace: s.ns, Name: name},
		Spec: v1alpha1.DNSZoneSpec{
			ZoneName: zone, TTL: 300,
			SOA: v1alpha1.SOA{
				PrimaryNS: "ns1." + zone, AdminEmail: "hostmaster@example.net", Refresh: 3600, Retry: 600, Expire: 604800, NegativeTTL: 300,
			},
			NameServers:    []v1alpha1.NameServer{{Hostname: "ns1." + zone, IPv4Addresses: []string{"192.0.2.53"}}},
			ServerSelector: metav1.LabelSelector{MatchLabels: map[string]string{"site": s.ns}},
		},
	}
}

func (s *fixture) dnsrecord(name, zone, typ string, values ...string) *v1alpha1.DNSRecord {
	object := strings.NewReplacer("*", "any", "@", "apex", "_", "").Replace(strings.ToLower(name + "-" + typ))
	return &v1alpha1.DNSRecord{
		ObjectMeta: metav1.ObjectMeta{Namespace: s.ns, Name: object},
		Spec:       v1alpha1.DNSRecordSpec{Zone: v1alpha1.ZoneReference{Name: zone}, Name: name, Type: typ, Values: values},
	}
}

// awaitAnswer waits until every server answers authoritatively with exactly these values, which may be none.
func (s *fixture) awaitAnswer(name, typ string, values []string, servers ...*stack.BIND) {
	s.Helper()
	for _, b := range servers {
		s.awaitAnswerAt(b.Addr, name, typ, values...)
	}
}

// awaitNoAddressAt waits until a server answers authoritatively that a name has no A record.
func (s *fixture) awaitNoAddressAt(addr, name string) {
	s.Helper()
	s.awaitAnswerAt(addr, name, "A")
}

// awaitAnswerAt waits until a server answers with exactly these values, both authoritatively to a direct query, and to dig.
func (s *fixture) awaitAnswerAt(addr, name, typ string, values ...string) {
	s.Helper()
	want := slices.Sorted(slices.Values(values))
	check := func(ctx context.Context) error {
		got, err := queryAuthoritative(ctx, addr, name, typ)
		if err != nil {
			return err
		}
		if !slices.Equal(got, want) {
			return fmt.Errorf("%s answers %s %s with %q, want %q", addr, name, typ, got, want)
		}
		// dig is retried, too: a server that has just loaded a zone briefly responds with an error, which dig prints as an empty answer.
		got = s.dig(addr, name, typ)
		if !slices.Equal(got, want) {
			return fmt.Errorf("dig @%s %s %s: %q, want %q", addr, name, typ, got, want)
		}
		return nil
	}
	if err := stack.Eventually(s.ctx, waitTimeout, check); err != nil {
		s.Fatal(err)
	}
}

// queryAuthoritative queries one server. An answer without the AA bit is an error.
func queryAuthoritative(ctx context.Context, addr, name, typ string) ([]string, error) {
	m := new(dns.Msg).SetQuestion(dns.Fqdn(name), dns.StringToType[typ])
	m.RecursionDesired = false
	in, _, err := (&dns.Client{Net: "tcp", Timeout: 5 * time.Second}).ExchangeContext(ctx, m, addr)
	if err != nil {
		return nil, err
	}
	isFailure := in.Rcode != dns.RcodeSuccess && in.Rcode != dns.RcodeNameError
	if isFailure || !in.Authoritative {
		return nil, fmt.Errorf("%s answers %s %s with %s, authority %t", addr, name, typ, dns.RcodeToString[in.Rcode], in.Authoritative)
	}

	var values []string
	for _, rr := range in.Answer {
		if rr.Header().Rrtype == dns.StringToType[typ] {
			values = append(values, strings.TrimPrefix(rr.String(), rr.Header().String()))
		}
	}
	slices.Sort(values)
	return values, nil
}

// dig queries a server with dig, as a user would.
func (s *fixture) dig(addr, name, typ string) []string {
	s.Helper()
	host, port, err := net.SplitHostPort(addr)
	s.must(err)
	program, err := stack.System("dig", "bind9-dnsutils")
	s.must(err)
	out, err := exec.CommandContext(s.ctx, program, "@"+host, "-p", port, "+norecurse", "+short", "+nosplit", name, typ).Output()
	s.must(err)
	var values []string
	for line := range strings.Lines(string(out)) {
		values = append(values, strings.TrimSpace(line))
	}
	slices.Sort(values)
	return values
}

// awaitNotServed waits until the servers no longer serve the zone.
func (s *fixture) awaitNotServed(zone string, servers ...*stack.BIND) {
	s.Helper()
	for _, b := range servers {
		check := func(ctx context.Context) error {
			if got, err := queryAuthoritative(ctx, b.Addr, zone, "SOA"); err == nil {
				return fmt.Errorf("%s answers for %s with %q, want it gone", b.Addr, zone, got)
			}
			return nil
		}
		if err := stack.Eventually(s.ctx, waitTimeout, check); err != nil {
			s.Fatal(err)
		}
	}
}

// awaitCondition waits until a condition of an object is "Status Reason", and returns its message.
func (s *fixture) awaitCondition(o client.Object, kind, want string) string {
	s.Helper()
	message := ""
	check := func(ctx context.Context) error {
		if err := shared.client.Get(ctx, client.ObjectKeyFromObject(o), o); err != nil {
			return err
		}
		var conditions []metav1.Condition
		var observed int64
		switch o := o.(type) {
		case *v1alpha1.DNSZone:
			conditions, observed = o.Status.Conditions, o.Status.ObservedGeneration
		case *v1alpha1.DNSRecord:
			conditions, observed = o.Status.Conditions, o.Status.ObservedGeneration
		case *v1alpha1.DNSServer:
			conditions, observed = o.Status.Conditions, o.Status.ObservedGeneration
		}

		c := meta.FindStatusCondition(conditions, kind)
		if c == nil || string(c.Status)+" "+c.Reason != want || observed != o.GetGeneration() {
			return fmt.Errorf("%T %s: %s is %+v, want %q for generation %d, not %d", o, o.GetName(), kind, c, want, o.GetGeneration(), observed)
		}
		message = c.Message
		return nil
	}
	if err := stack.Eventually(s.ctx, waitTimeout, check); err != nil {
		s.Fatal(err)
	}
	return message
}

// awaitAllRecords waits until the Ready condition of every DNSRecord is want, given as "Status Reason".
func (s *fixture) awaitAllRecords(list *v1alpha1.DNSRecordList, want string) {
	s.Helper()
	s.must(shared.client.List(s.ctx, list, client.InNamespace(s.ns)))
	for i := range list.Items {
		s.awaitCondition(&list.Items[i], v1alpha1.Ready, want)
	}
}

// logStatuses logs the statuses of the fixture's zones and servers.
func (s *fixture) logStatuses(ctx context.Context) {
	var zones v1alpha1.DNSZoneList
	var servers v1alpha1.DNSServerList
	_ = shared.client.List(ctx, &zones, client.InNamespace(s.ns))
	_ = shared.client.List(ctx, &servers, client.InNamespace(s.ns))
	for _, z := range zones.Items {
		s.Logf("DNSZone %s, deleted %v: %+v", z.Name, z.DeletionTimestamp, z.Status)
	}
	for _, o := range servers.Items {
		s.Logf("DNSServer %s: %+v", o.Name, o.Status)
	}
}
