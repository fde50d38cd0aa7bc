package e2e_test

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/e2e/alerttest"
	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/webhook/backend"
)

// These tests run the real external-dns and our built program on the stand-ins of the cloud services: over
// loopback, through the settings for other endpoints, with the SDKs' own code for credentials.

// cloudZone is a zone in a cloud; homeZone is one on a BIND, in another view of the same webhook.
const cloudZone, homeZone = "cloud.example.org", "home.example.net"

func TestClouds(t *testing.T) {
	t.Parallel()
	program := builtWebhook(t)
	for name, open := range clouds() {
		for what, test := range map[string]func(*cloudSite){
			"second run changes nothing":         secondRunChangesNothing,
			"trouble loses nothing":              troubleLosesNothing,
			"refused writes hold up nobody else": refusedWritesHoldUpNobodyElse,
		} {
			t.Run(name+"/"+what, func(t *testing.T) {
				t.Parallel()
				test(newCloudSite(t, program, open(t)))
			})
		}
	}
}

// cloudSite is an external-dns on a webhook with two views: one in the cloud, one at home.
type cloudSite struct {
	*testing.T
	*cloud
	own     *stack.Stack
	bind    *stack.Named
	webhook *stack.Webhook
	dns     *stack.ExternalDNS
	config  stack.ExternalDNSConfig
	wanted  *stack.Connector // what external-dns finds
}

func newCloudSite(t *testing.T, program string, c *cloud) *cloudSite {
	t.Helper()
	s := &cloudSite{T: t, cloud: c, own: stack.ForTest(t)}
	var err error
	s.bind, err = s.own.Named(t.Context(), stack.NamedConfig{Zones: []string{homeZone}})
	s.must(err)
	internet, err := stack.NewDivert(t.TempDir(), nil)
	s.must(err)
	t.Cleanup(func() {
		internet.Close()
		if asked := internet.Refused(); len(asked) > 0 {
			t.Errorf("the webhook asked the Internet for %v", asked)
		}
	})
	s.webhook, err = s.own.Webhook(t.Context(), stack.WebhookConfig{Program: program, Env: append(internet.Env(),
		c.env...), Args: []string{"--no-kubernetes"}, ConfigYAML: fmt.Sprintf(`views:
- name: cloud
  zones: [%s]
  backend:
%s
  rules: [{action: keep}]
- name: home
  zones: [%s]
  backend: {rfc2136: {servers: [%q], tsig: {name: %s, algorithm: %s, secret: %q}}}
  rules: [{action: keep}]
`, cloudZone, indented(c.section), homeZone, s.bind.Addr, s.bind.Key.Name, s.bind.Key.Algorithm, s.bind.Key.Secret)})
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

// published waits until the cloud holds exactly what is wanted of it, with an ownership text for each, and
// until external-dns plans nothing.
func (s *cloudSite) published() {
	s.Helper()
	want := map[backend.Key][]string{}
	for _, e := range s.wanted.Endpoints() {
		if strings.HasSuffix(e.DNSName, cloudZone) {
			want[backend.Key{Name: e.DNSName, Type: e.RecordType}] = slices.Sorted(slices.Values(e.Targets))
		}
	}
	s.must(stack.Eventually(s.Context(), soon, func(context.Context) error {
		s.alive()
		got, texts := map[backend.Key][]string{}, 0
		for _, r := range s.records() {
			if r.Type == "TXT" && strings.Contains(r.Values[0], "heritage=external-dns") {
				texts++
				continue
			}
			got[r.Key] = r.Values
		}
		if !maps.EqualFunc(got, want, slices.Equal) || texts != len(want) {
			return fmt.Errorf("the service holds %v and %d ownership texts, want %v; the webhook's last words:\n%s",
				got, texts, want, s.webhook.LogTail(5))
		}
		return nil
	}))
	s.must(s.idle(1))
}

// loops reads external-dns's counters.
func (s *cloudSite) loops() stack.Loops {
	s.Helper()
	l, err := s.dns.Loops(s.Context())
	s.must(err)
	return l
}

// idle waits until external-dns has planned nothing for so many loops after its last change or error.
func (s *cloudSite) idle(loops float64) error {
	s.Helper()
	base := s.loops()
	return stack.Eventually(s.Context(), soon, func(ctx context.Context) error {
		l, err := s.dns.Loops(ctx)
		if err != nil {
			return err
		}
		if l.Applies != base.Applies || l.Errors != base.Errors {
			base = l
		}
		if l.Idle < base.Idle+loops {
			return fmt.Errorf("external-dns is still busy: %+v, the webhook's last words:\n%s", l, s.webhook.LogTail(5))
		}
		return nil
	})
}

// troubled waits until external-dns has heard two more errors.
func (s *cloudSite) troubled() {
	s.Helper()
	base := s.loops()
	s.must(stack.Eventually(s.Context(), soon, func(ctx context.Context) error {
		s.alive()
		l, err := s.dns.Loops(ctx)
		if err == nil && l.Errors < base.Errors+2 {
			err = fmt.Errorf("%g errors so far", l.Errors-base.Errors)
		}
		return err
	}))
	s.alive()
}

// alive checks that external-dns did not end: every answer of the webhook was one it survives.
func (s *cloudSite) alive() {
	s.Helper()
	select {
	case <-s.dns.Done():
		s.Fatalf("external-dns ended:\n%s", s.dns.LogTail(20))
	default:
	}
}

// atHome waits until the BIND answers with this address.
func (s *cloudSite) atHome(host, address string) {
	s.Helper()
	s.must(stack.EventuallyAnswers(s.Context(), s.bind.Addr, host+"."+homeZone, "A", address))
}

// failures is how many operations of a view failed with an error of this kind.
func (s *cloudSite) failures(view, kind string) float64 {
	s.Helper()
	m, err := s.webhook.Metrics(s.Context())
	s.must(err)
	return m.Sum("spokedns_errors_total", "view="+view, "kind="+kind)
}

// The law that everything read back is what was written: once it is published nothing is planned, by this
// external-dns nor by the next one.
func secondRunChangesNothing(s *cloudSite) {
	www, www6 := wantedRecord("www."+cloudZone, "A", "192.0.2.2", "192.0.2.1"), wantedRecord("www."+cloudZone, "AAAA", "2001:db8::1")
	alias := wantedRecord("alias."+cloudZone, "CNAME", "lb.example.net")
	wildcard := wantedRecord("*.apps."+cloudZone, "A", "192.0.2.3")
	apex := wantedRecord(cloudZone, "A", "192.0.2.4")
	home := wantedRecord("www."+homeZone, "A", "192.0.2.9")
	s.wanted.Serve(www, www6, alias, wildcard, apex, home)
	s.published()
	s.atHome("www", "192.0.2.9")
	s.must(s.idle(3))

	changed, swapped := wantedRecord("www."+cloudZone, "A", "192.0.2.5"), wantedRecord("alias."+cloudZone, "A", "192.0.2.6")
	s.wanted.Serve(changed, www6, swapped, wildcard, apex, home)
	s.published()

	second := s.config
	second.Name = "external-dns-second"
	var err error
	s.dns, err = s.own.ExternalDNS(s.Context(), second)
	s.must(err)
	s.must(s.idle(2))
	if l := s.loops(); l.Applies != 0 {
		s.Errorf("the second external-dns asked for %g changes:\n%s", l.Applies, s.dns.LogTail(30))
	}

	s.wanted.Serve(changed, home)
	s.published()
	s.wanted.Serve(home)
	s.published()
	s.atHome("www", "192.0.2.9")
}

// A service that throttles every request, and then denies every one, costs nothing that stands, in no view, and the other view continues;
// when it is over the next loop carries on.
func troubleLosesNothing(s *cloudSite) {
	first, home := wantedRecord("first."+cloudZone, "A", "192.0.2.1"), wantedRecord("first."+homeZone, "A", "192.0.2.9")
	s.wanted.Serve(first, home)
	s.published()
	s.atHome("first", "192.0.2.9")

	denied := alerttest.Watch(s.T, "webhook", "SpokednsDenied", s.webhook.Status)
	for _, c := range []struct {
		kind  string
		cause func(on bool)
		next  string
	}{{"temporary", s.throttle, "after-throttling"}, {"denied", s.deny, "after-denial"}} {
		before := s.failures("cloud", c.kind)
		c.cause(true)
		s.wanted.Serve(append(slices.Clone(s.wanted.Endpoints()), wantedRecord(c.next+"."+cloudZone, "A", "192.0.2.2"))...)
		s.wanted.Serve(append(slices.Clone(s.wanted.Endpoints()), wantedRecord(c.next+"."+homeZone, "A", "192.0.2.9"))...)
		s.atHome(c.next, "192.0.2.9") // the other view continues
		s.must(stack.Eventually(s.Context(), soon, func(context.Context) error {
			if n := s.failures("cloud", c.kind); n < before+2 {
				return fmt.Errorf("%g failures so far", n-before)
			}
			return nil
		}))
		s.atHome("first", "192.0.2.9")
		if c.kind == "denied" {
			denied.Fires()
		} else {
			denied.Silent()
		}
		c.cause(false)
		s.published()
	}
	if n := s.failures("home", "temporary") + s.failures("home", "denied"); n != 0 {
		s.Errorf("%g operations failed at home", n)
	}
}

// A service that can be read but not written holds up its own view only: what changes at home in the same
// loop is published.
func refusedWritesHoldUpNobodyElse(s *cloudSite) {
	s.wanted.Serve(wantedRecord("first."+cloudZone, "A", "192.0.2.1"))
	s.published()
	s.refuseWrites(true)
	s.wanted.Serve(wantedRecord("first."+cloudZone, "A", "192.0.2.2"), wantedRecord("later."+homeZone, "A", "192.0.2.9"))
	s.troubled()
	s.atHome("later", "192.0.2.9")
	if len(s.records()) != 2 {
		s.Errorf("the service holds %v", s.records())
	}
	s.refuseWrites(false)
	s.published()
	s.atHome("later", "192.0.2.9")
}
