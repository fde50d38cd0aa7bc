package backends_test

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/e2e/stack/alerttest"
	"github.com/spokedns/spokedns/webhook/backend"
)

// These tests run the real external-dns and the webhook binary against fakes of the cloud services on loopback. They use the settings for
// custom endpoints, and the SDKs' real authentication code.

// cloudZone is hosted in a cloud. bindZone is hosted on BIND, in another view of the same webhook.
const cloudZone, bindZone = "cloud.example.org", "home.example.net"

func TestClouds(t *testing.T) {
	t.Parallel()
	program := stack.WebhookProgram(t)
	for name, open := range clouds() {
		for what, test := range map[string]func(*cloudSite){
			"second run changes nothing":     secondRunChangesNothing,
			"an outage loses no records":     outageLosesNoRecords,
			"refused writes block one view":  refusedWritesBlockOneView,
			"private addresses stay private": privateAddressesStayPrivate,
		} {
			t.Run(name+"/"+what, func(t *testing.T) {
				t.Parallel()
				test(newCloudSite(t, program, open(t)))
			})
		}
	}
}

// cloudSite is an external-dns and a webhook with two views: one in a cloud, and one on BIND.
type cloudSite struct {
	*testing.T
	*cloud
	own     *stack.Stack
	bind    *stack.Named
	webhook *stack.Webhook
	dns     *stack.ExternalDNS
	config  stack.ExternalDNSConfig
	wanted  *stack.Connector // the source of external-dns
}

func newCloudSite(t *testing.T, program string, c *cloud) *cloudSite {
	t.Helper()
	s := &cloudSite{T: t, cloud: c, own: stack.ForTest(t)}
	var err error
	s.bind, err = s.own.Named(t.Context(), stack.NamedConfig{Zones: []string{bindZone}})
	s.must(err)

	internet, err := stack.NewDivert(t.TempDir(), nil)
	s.must(err)
	t.Cleanup(func() {
		internet.Close()
		if requested := internet.Refused(); len(requested) > 0 {
			t.Errorf("the webhook sent requests to the Internet hosts %v", requested)
		}
	})

	config := fmt.Sprintf(`views:
- name: cloud
  zones: [%s]
  backend:
%s
  rules: [{action: keep}]
- name: home
  zones: [%s]
  backend: {rfc2136: {servers: [%q], tsig: {name: %s, algorithm: %s, secret: %q}}}
  rules: [{action: keep}]
`, cloudZone, indented(c.section), bindZone, s.bind.Addr, s.bind.Key.Name, s.bind.Key.Algorithm, s.bind.Key.Secret)
	s.webhook, err = s.own.Webhook(t.Context(), stack.WebhookConfig{
		Program:    program,
		Env:        append(internet.Env(), c.env...),
		Args:       []string{"--no-kubernetes"},
		ConfigYAML: config,
	})
	s.must(err)

	s.wanted = stack.NewConnector(t)
	s.config = s.wanted.ExternalDNS()
	s.config.WebhookURL = s.webhook.Labelled
	s.dns, err = s.own.ExternalDNS(t.Context(), s.config)
	s.must(err)
	return s
}

func indented(section string) string {
	return "    " + strings.ReplaceAll(strings.TrimSpace(section), "\n", "\n    ")
}

func (s *cloudSite) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func wantedRecord(name, typ string, targets ...string) *endpoint.Endpoint {
	return &endpoint.Endpoint{DNSName: name, RecordType: typ, Targets: targets}
}

// awaitPublished waits until the cloud has exactly the requested records and their ownership records, and external-dns plans no changes.
func (s *cloudSite) awaitPublished() {
	s.Helper()
	want := map[backend.Key][]string{}
	for _, e := range s.wanted.Endpoints() {
		if strings.HasSuffix(e.DNSName, cloudZone) {
			want[backend.Key{Name: e.DNSName, Type: e.RecordType}] = slices.Sorted(slices.Values(e.Targets))
		}
	}

	s.must(stack.Eventually(s.Context(), stack.Patience, func(context.Context) error {
		s.checkRunning()
		got := map[backend.Key][]string{}
		ownerRecords := 0
		for _, r := range s.records() {
			if r.Type == "TXT" && strings.Contains(r.Values[0], "heritage=external-dns") {
				ownerRecords++
				continue
			}
			got[r.Key] = r.Values
		}
		if !maps.EqualFunc(got, want, slices.Equal) || ownerRecords != len(want) {
			return fmt.Errorf("the service holds %v and %d ownership records, want %v; the webhook's log:\n%s",
				got, ownerRecords, want, s.webhook.LogTail(5))
		}
		return nil
	}))
	s.must(s.awaitIdle(1))
}

// loops reads external-dns's counters.
func (s *cloudSite) loops() stack.Loops {
	s.Helper()
	l, err := s.dns.Loops(s.Context())
	s.must(err)
	return l
}

// awaitIdle waits until external-dns has planned nothing for so many synchronizations after its last change or error.
func (s *cloudSite) awaitIdle(loops float64) error {
	s.Helper()
	base := s.loops()
	return stack.Eventually(s.Context(), stack.Patience, func(ctx context.Context) error {
		l, err := s.dns.Loops(ctx)
		if err != nil {
			return err
		}
		if l.Applies != base.Applies || l.Errors != base.Errors {
			base = l
		}
		if l.Idle < base.Idle+loops {
			return fmt.Errorf("external-dns is still busy: %+v, the webhook's log:\n%s", l, s.webhook.LogTail(5))
		}
		return nil
	})
}

// awaitErrors waits until external-dns has received two more errors.
func (s *cloudSite) awaitErrors() {
	s.Helper()
	base := s.loops()
	s.must(stack.Eventually(s.Context(), stack.Patience, func(ctx context.Context) error {
		s.checkRunning()
		l, err := s.dns.Loops(ctx)
		if err == nil && l.Errors < base.Errors+2 {
			err = fmt.Errorf("%g errors so far", l.Errors-base.Errors)
		}
		return err
	}))
	s.checkRunning()
}

// checkRunning checks that no response of the webhook has made external-dns exit.
func (s *cloudSite) checkRunning() {
	s.Helper()
	select {
	case <-s.dns.Done():
		s.Fatalf("external-dns exited:\n%s", s.dns.LogTail(20))
	default:
	}
}

// awaitOnBIND waits until the BIND answers with this address.
func (s *cloudSite) awaitOnBIND(host, address string) {
	s.Helper()
	s.must(stack.EventuallyAnswers(s.Context(), s.bind.Addr, host+"."+bindZone, "A", address))
}

// failures is how many operations of a view failed with an error of this kind.
func (s *cloudSite) failures(view, kind string) float64 {
	s.Helper()
	m, err := s.webhook.Metrics(s.Context())
	s.must(err)
	return m.Sum("spokedns_errors_total", "view="+view, "kind="+kind)
}

// The views have no setting addresses. For Google and Route 53, only the service tells that the zone is public.
func privateAddressesStayPrivate(s *cloudSite) {
	public, private := wantedRecord("www."+cloudZone, "A", "192.0.2.1"), wantedRecord("db."+cloudZone, "A", "10.0.0.1")
	s.wanted.Serve(public, private, wantedRecord("db."+bindZone, "A", "10.0.0.1"))
	s.awaitOnBIND("db", "10.0.0.1")
	s.must(s.awaitIdle(1))
	has := func(e *endpoint.Endpoint) bool {
		return slices.ContainsFunc(s.records(), func(r backend.RRset) bool { return r.Name == e.DNSName && r.Type == "A" })
	}
	if isPrivateZone := strings.Contains(s.section, "type: private"); !has(public) || has(private) != isPrivateZone {
		s.Errorf("the zone has %v", s.records())
	}
}

// Records must be read back as they were written. Then neither the running external-dns nor a new one plans any changes.
func secondRunChangesNothing(s *cloudSite) {
	www := wantedRecord("www."+cloudZone, "A", "192.0.2.2", "192.0.2.1")
	www6 := wantedRecord("www."+cloudZone, "AAAA", "2001:db8::1")
	alias := wantedRecord("alias."+cloudZone, "CNAME", "lb.example.net")
	wildcard := wantedRecord("*.apps."+cloudZone, "A", "192.0.2.3")
	apex := wantedRecord(cloudZone, "A", "192.0.2.4")
	onBIND := wantedRecord("www."+bindZone, "A", "192.0.2.9")
	s.wanted.Serve(www, www6, alias, wildcard, apex, onBIND)
	s.awaitPublished()
	s.awaitOnBIND("www", "192.0.2.9")
	s.must(s.awaitIdle(3))

	changed := wantedRecord("www."+cloudZone, "A", "192.0.2.5")
	swapped := wantedRecord("alias."+cloudZone, "A", "192.0.2.6")
	s.wanted.Serve(changed, www6, swapped, wildcard, apex, onBIND)
	s.awaitPublished()

	second := s.config
	second.Name = "external-dns-second"
	var err error
	s.dns, err = s.own.ExternalDNS(s.Context(), second)
	s.must(err)
	s.must(s.awaitIdle(2))
	if l := s.loops(); l.Applies != 0 {
		s.Errorf("the second external-dns requested %g changes:\n%s", l.Applies, s.dns.LogTail(30))
	}

	s.wanted.Serve(changed, onBIND)
	s.awaitPublished()
	s.wanted.Serve(onBIND)
	s.awaitPublished()
	s.awaitOnBIND("www", "192.0.2.9")
}

// While a service throttles or denies all requests, no view loses records, and the other view is still updated. Pending changes are applied
// when the service recovers.
func outageLosesNoRecords(s *cloudSite) {
	first := wantedRecord("first."+cloudZone, "A", "192.0.2.1")
	onBIND := wantedRecord("first."+bindZone, "A", "192.0.2.9")
	s.wanted.Serve(first, onBIND)
	s.awaitPublished()
	s.awaitOnBIND("first", "192.0.2.9")

	denied := alerttest.Watch(s.T, "webhook", "SpokednsDenied", s.webhook.Status)
	for _, c := range []struct {
		kind     string
		setFault func(on bool)
		next     string
	}{
		{kind: "temporary", setFault: s.throttle, next: "after-throttling"},
		{kind: "denied", setFault: s.deny, next: "after-denial"},
	} {
		before := s.failures("cloud", c.kind)
		c.setFault(true)
		s.wanted.Serve(append(slices.Clone(s.wanted.Endpoints()), wantedRecord(c.next+"."+cloudZone, "A", "192.0.2.2"))...)
		s.wanted.Serve(append(slices.Clone(s.wanted.Endpoints()), wantedRecord(c.next+"."+bindZone, "A", "192.0.2.9"))...)
		s.awaitOnBIND(c.next, "192.0.2.9") // the other view continues
		s.must(stack.Eventually(s.Context(), stack.Patience, func(context.Context) error {
			if n := s.failures("cloud", c.kind); n < before+2 {
				return fmt.Errorf("%g failures so far", n-before)
			}
			return nil
		}))
		s.awaitOnBIND("first", "192.0.2.9")
		if c.kind == "denied" {
			denied.Fires()
		} else {
			denied.Silent()
		}

		c.setFault(false)
		s.awaitPublished()
	}
	if n := s.failures("home", "temporary") + s.failures("home", "denied"); n != 0 {
		s.Errorf("%g operations failed in the BIND view", n)
	}
}

// A read-only service blocks only its own view. Changes for BIND in the same synchronization are published.
func refusedWritesBlockOneView(s *cloudSite) {
	s.wanted.Serve(wantedRecord("first."+cloudZone, "A", "192.0.2.1"))
	s.awaitPublished()
	s.refuseWrites(true)
	s.wanted.Serve(wantedRecord("first."+cloudZone, "A", "192.0.2.2"), wantedRecord("later."+bindZone, "A", "192.0.2.9"))
	s.awaitErrors()
	s.awaitOnBIND("later", "192.0.2.9")
	if len(s.records()) != 2 { // the first name and its ownership record
		s.Errorf("the service holds %v", s.records())
	}
	s.refuseWrites(false)
	s.awaitPublished()
	s.awaitOnBIND("later", "192.0.2.9")
}
