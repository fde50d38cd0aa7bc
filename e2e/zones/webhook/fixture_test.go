// Package webhook tests the compiled webhook with zones from DNSZone objects. It uses a real API server, a BIND with existing zones, and
// the real external-dns with policy sync.
package webhook

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"
	rbacv1 "k8s.io/api/rbac/v1"

	"github.com/spokedns/spokedns/e2e/stack"
)

// waitTimeout is long enough for a busy machine.
const waitTimeout = 2 * time.Minute

// fixture contains the processes of one test.
type fixture struct {
	*testing.T
	stack   *stack.Stack
	version string // of external-dns; empty is the default
	api     *stack.APIServer
	bind    *stack.Named
	webhook *stack.Webhook
	dns     *stack.ExternalDNS
}

// zoneCRD returns the path of the DNSZone CRD.
func zoneCRD() string {
	return filepath.Join(stack.Root(), "zonecontroller", "api", "v1alpha1", "dns.spokedns.io_dnszones.yaml")
}

// newFixture starts a BIND with the zones, and an API server with the DNSEndpoint CRD and the given ones.
func newFixture(t *testing.T, zones []string, crds ...string) *fixture {
	t.Helper()
	f := &fixture{T: t, stack: stack.ForTest(t)}
	endpoints, err := stack.DNSEndpointCRD()
	f.must(err)
	f.api, err = f.stack.APIServer(t.Context(), stack.APIServerConfig{})
	f.must(err)
	f.must(f.api.ApplyCRDs(t.Context(), append(crds, endpoints)...))
	f.bind, err = f.stack.Named(t.Context(), stack.NamedConfig{Zones: zones})
	f.must(err)
	return f
}

func (f *fixture) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

// These are the values for the parameter unready of start.
const (
	expectReady   = false
	expectUnready = true
)

// start runs the webhook with the views, and external-dns. If unready is set, it does not wait for the webhook's readiness.
func (f *fixture) start(views string, unready bool, permissions ...rbacv1.PolicyRule) {
	f.Helper()
	var err error
	f.webhook, err = f.stack.Webhook(f.Context(), stack.WebhookConfig{
		Cluster: f.api, Permissions: permissions, ConfigYAML: "views:\n" + views, Unready: unready,
	})
	f.must(err)
	f.dns, err = f.stack.ExternalDNS(f.Context(), stack.ExternalDNSConfig{
		Version: f.version, Cluster: f.api, WebhookURL: f.webhook.Labelled, Sources: []string{"crd"},
		ExtraArgs: []string{
			"--managed-record-types=A", "--managed-record-types=AAAA", "--managed-record-types=CNAME", "--managed-record-types=TXT",
		},
	})
	f.must(err)
}

// view is the configuration of a view on the BIND. zoneSettings are lines of YAML, such as "zones: [fixed.test]".
func (f *fixture) view(name, zoneSettings string) string {
	indented := strings.ReplaceAll(zoneSettings, "\n", "\n  ")
	key := f.bind.Key
	return fmt.Sprintf(`- name: %s
  %s
  ttl: 1m
  backend:
    rfc2136:
      servers: [%q]
      tsig: {name: %s, algorithm: %s, secret: %q}
`, name, indented, f.bind.Addr, key.Name, key.Algorithm, key.Secret)
}

// zone is a DNSZone of the name, with a label.
func zone(name, label string) string {
	return fmt.Sprintf(`
apiVersion: dns.spokedns.io/v1alpha1
kind: DNSZone
metadata: {name: %s, namespace: default, labels: {%s}}
spec:
  zoneName: %s
  soa: {primaryNS: ns.invalid, adminEmail: hostmaster@invalid.test}
  nameServers: [{hostname: ns.invalid}]
  serverSelector: {matchLabels: {by: hand}}
`, strings.ReplaceAll(name, ".", "-"), label, name)
}

// dnsEndpoint returns a DNSEndpoint that requests one record.
func dnsEndpoint(name, typ string, targets ...string) string {
	return fmt.Sprintf(`
apiVersion: externaldns.k8s.io/v1alpha1
kind: DNSEndpoint
metadata: {name: %s, namespace: default}
spec: {endpoints: [{dnsName: %s, recordType: %s, targets: ['%s']}]}
`, strings.ToLower(strings.ReplaceAll(name, "_", "u")+"-"+typ), name, typ, strings.Join(targets, "', '"))
}

func (f *fixture) apply(manifests ...string) {
	f.Helper()
	for _, m := range manifests {
		f.must(f.api.ApplyYAML(f.Context(), m))
	}
}

func (f *fixture) remove(manifests ...string) {
	f.Helper()
	for _, m := range manifests {
		f.must(f.api.Delete(f.Context(), m))
	}
}

// awaitAnswer waits until BIND answers with exactly the values.
func (f *fixture) awaitAnswer(name, typ string, values ...string) {
	f.Helper()
	f.must(stack.EventuallyAnswers(f.Context(), f.bind.Addr, name, typ, values...))
}

// checkAnswer checks that BIND answers with exactly the values now.
func (f *fixture) checkAnswer(name, typ string, values ...string) {
	f.Helper()
	got, err := f.bind.Query(f.Context(), name, typ)
	f.must(err)
	if !slices.Equal(got, slices.Sorted(slices.Values(values))) {
		f.Errorf("%s %s is %q, want %q", name, typ, got, values)
	}
}

// awaitNoAddress waits until BIND has no A record of the name.
func (f *fixture) awaitNoAddress(name string) {
	f.Helper()
	f.awaitAnswer(name, "A")
}

// checkAbsent checks that BIND has no record of the name and type now.
func (f *fixture) checkAbsent(name, typ string) {
	f.Helper()
	f.checkAnswer(name, typ)
}

// serial returns the zone's serial, which every change increments.
func (f *fixture) serial(zone string) uint32 {
	f.Helper()
	query := new(dns.Msg).SetQuestion(dns.Fqdn(zone), dns.TypeSOA)
	in, _, err := new(dns.Client).ExchangeContext(f.Context(), query, f.bind.Addr)
	f.must(err)
	for _, rr := range in.Answer {
		if soa, ok := rr.(*dns.SOA); ok {
			return soa.Serial
		}
	}
	f.Fatalf("%s has no SOA", zone)
	return 0
}

// checkUnchangedDuring checks that nothing in the zones changes meanwhile.
func (f *fixture) checkUnchangedDuring(zones []string, meanwhile func()) {
	f.Helper()
	before := map[string]uint32{}
	for _, z := range zones {
		before[z] = f.serial(z)
	}
	meanwhile()
	for _, z := range zones {
		if now := f.serial(z); now != before[z] {
			f.Errorf("zone %s went from serial %d to %d", z, before[z], now)
		}
	}
}

// addUnmanaged adds records as another program would, for example zonecontroller.
func (f *fixture) addUnmanaged(zone string, records ...string) {
	f.Helper()
	m := new(dns.Msg).SetUpdate(dns.Fqdn(zone))
	for _, r := range records {
		rr, err := dns.NewRR(r)
		f.must(err)
		m.Insert([]dns.RR{rr})
	}
	key := f.bind.Key
	const allowedSkew = 300 // seconds
	m.SetTsig(dns.Fqdn(key.Name), dns.Fqdn(key.Algorithm), allowedSkew, time.Now().Unix())
	c := dns.Client{Net: "tcp", Timeout: 10 * time.Second, TsigSecret: map[string]string{dns.Fqdn(key.Name): key.Secret}}
	in, _, err := c.ExchangeContext(f.Context(), m, f.bind.Addr)
	f.must(err)
	if in.Rcode != dns.RcodeSuccess {
		f.Fatalf("update by hand: %s", dns.RcodeToString[in.Rcode])
	}
}

// awaitSyncs waits until external-dns has begun this many more synchronizations.
func (f *fixture) awaitSyncs(loops float64) {
	f.Helper()
	start, err := f.dns.Loops(f.Context())
	f.must(err)
	f.must(stack.Eventually(f.Context(), waitTimeout, func(ctx context.Context) error {
		now, err := f.dns.Loops(ctx)
		if err == nil && now.Begun < start.Begun+loops {
			err = fmt.Errorf("%.0f of %.0f loops", now.Begun-start.Begun, loops)
		}
		return err
	}))
}

// awaitIdle waits for two synchronizations without changes.
func (f *fixture) awaitIdle() {
	f.Helper()
	atLastChange, err := f.dns.Loops(f.Context())
	f.must(err)
	f.must(stack.Eventually(f.Context(), waitTimeout, func(ctx context.Context) error {
		now, err := f.dns.Loops(ctx)
		if err != nil {
			return err
		}
		if now.Applies != atLastChange.Applies || now.Errors != atLastChange.Errors {
			atLastChange = now
		}
		if now.Idle < atLastChange.Idle+2 {
			return fmt.Errorf("external-dns is still busy: %+v", now)
		}
		return nil
	}))
}

// awaitZoneCount waits until a view has that many zones in a state.
func (f *fixture) awaitZoneCount(view, state string, want float64) {
	f.Helper()
	f.must(stack.Eventually(f.Context(), waitTimeout, func(ctx context.Context) error {
		m, err := f.webhook.Metrics(ctx)
		if err != nil {
			return err
		}
		if got := m.Sum("spokedns_zones", "view="+view, "state="+state); got != want {
			return fmt.Errorf("%v zones of view %s are %s, want %v", got, view, state, want)
		}
		return nil
	}))
}

// checkExists checks that BIND has an RRset of the name and type.
func (f *fixture) checkExists(name, typ string) {
	f.Helper()
	query := new(dns.Msg).SetQuestion(dns.Fqdn(name), dns.StringToType[typ])
	in, _, err := (&dns.Client{Net: "tcp"}).ExchangeContext(f.Context(), query, f.bind.Addr)
	f.must(err)
	if len(in.Answer) != 1 {
		f.Errorf("%s %s has %d records, want 1", name, typ, len(in.Answer))
	}
}
