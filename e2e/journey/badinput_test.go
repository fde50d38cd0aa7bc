package journey_test

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/e2e/stack/alerttest"
)

// For each fault in this file, the webhook must report what is wrong and where. external-dns must keep running, published records must be
// kept, and unrelated changes must be applied.

const wrongTSIGSecret = "d3Jvbmcgc2VjcmV0IHdyb25nIHNlY3JldCB3cm9uZyE="

// shopIngress is what most of these tests publish.
func shopIngress() ingress {
	return ingress{name: "shop", class: "nginx", hosts: []string{"shop"}, at: []string{"10.1.0.10"}}
}

func TestPublishingStartsWhenTheServerIsUp(t *testing.T) {
	t.Parallel()
	t.Run("BIND", func(t *testing.T) {
		t.Parallel()
		s := newFaultySite(t)
		own := s.ownBIND()
		own.stop()
		s.start(setup{views: []view{{name: "public", backend: own.backend, rules: hubRules}}}, stack.ExternalDNSConfig{})
		s.apply(shopIngress())
		s.awaitErrors()
		s.logged(s.webhook.Part, own.addr)
		own.restart()
		own.answers("shop", "A", hub4)
		s.settle()
	})
	t.Run("etcd", func(t *testing.T) {
		t.Parallel()
		s := newFaultySite(t)
		own := s.ownEtcd(stack.EtcdConfig{NoSync: true})
		own.stop()
		s.start(setup{views: []view{{name: "public", backend: own.backend, rules: hubRules}}}, stack.ExternalDNSConfig{})
		s.apply(shopIngress())
		s.awaitErrors()
		s.logged(s.webhook.Part, strings.TrimPrefix(own.etcd.Endpoint, "http://"))
		own.restart()
		own.answers("shop", "A", hub4)
		s.settle()
	})
}

func TestWrongTSIGKeyIsNamed(t *testing.T) {
	t.Parallel()
	s := newFaultySite(t)
	own := s.ownBIND()
	for what, backend := range map[string]string{
		"secret":    strings.Replace(own.backend, own.secret, wrongTSIGSecret, 1),
		"name":      strings.Replace(own.backend, own.key, "nobody", 1),
		"algorithm": strings.Replace(own.backend, "hmac-sha256", "hmac-sha512", 1),
	} {
		name := "webhook-" + what
		s.startWebhook(stack.WebhookConfig{
			Name:       name,
			ConfigYAML: setup{views: []view{{name: "public", backend: backend, rules: hubRules}}}.yaml(s),
		})
		s.startExternalDNS(stack.ExternalDNSConfig{Name: "external-dns-" + what})
		s.apply(shopIngress())
		s.awaitErrors()
		key := own.key
		if what == "name" {
			key = "nobody"
		}
		s.logged(s.webhook.Part, key, s.zone)
	}
	own.checkNoRecords("shop", "A")
}

func TestZoneMissingOnTheServerIsNamed(t *testing.T) {
	t.Parallel()
	s := newFaultySite(t)
	s.start(setup{views: []view{{name: "public", backend: s.bind(), rules: hubRules, zones: []string{s.zone}}}}, stack.ExternalDNSConfig{})
	s.apply(shopIngress())
	bind(s).answers("shop", "A", hub4)

	const missing = "missing.example"
	s.reload(setup{views: []view{{name: "public", backend: s.bind(), rules: hubRules, zones: []string{s.zone, missing}}}})
	s.logged(s.webhook.Part, missing)
	s.apply(ingress{name: "later", class: "nginx", hosts: []string{"later"}, at: []string{"10.1.0.10"}})
	bind(s).answers("later", "A", hub4) // the other zone continues
	bind(s).answersNow("shop", "A", hub4)
}

func TestWrongEtcdPasswordIsReportedButNotLogged(t *testing.T) {
	t.Parallel()
	s := newFaultySite(t)
	own := s.ownEtcd(stack.EtcdConfig{NoSync: true, RootPassword: "correct"})
	right := setup{views: []view{{name: "public", backend: own.backend, rules: hubRules}}}
	wrong := right
	wrong.views = []view{{name: "public", backend: strings.Replace(own.backend, "correct", "mistaken", 1), rules: hubRules}}

	s.start(wrong, stack.ExternalDNSConfig{})
	s.apply(shopIngress())
	s.awaitErrors()
	alerttest.Watch(t, "webhook", "SpokednsDenied", s.webhook.Status).Fires()
	s.logged(s.webhook.Part, "auth")
	if strings.Contains(s.webhook.LogTail(10_000), "mistaken") {
		t.Error("the log shows the password")
	}
	s.reload(right)
	own.answers("shop", "A", hub4)
	s.settle()
}

// One malformed value makes CoreDNS fail for a whole subtree. The webhook reports the key, does not change it, and continues with all other
// names.
func TestMalformedEtcdKeyIsReportedAndKept(t *testing.T) {
	t.Parallel()
	s := newFaultySite(t)
	dns := coreDNS(s)
	client, err := s.shared.etcd.Client()
	s.must(err)
	defer client.Close()
	key := "/skydns/" + reversed(s.name("broken")) + "/x1"
	const value = `{"host":"10.1.0.99","port":"443"}`
	_, err = client.Put(s.ctx, key, value)
	s.must(err)

	s.start(setup{views: []view{{name: "public", backend: s.etcd(), rules: hubRules}}}, stack.ExternalDNSConfig{})
	shop := shopIngress()
	s.apply(shop)
	dns.answers("shop", "A", hub4)
	s.logged(s.webhook.Part, key)
	s.settle()

	s.remove(shop)
	dns.awaitNoRecords("shop", "A")
	got, err := client.Get(s.ctx, key)
	s.must(err)
	if len(got.Kvs) != 1 || string(got.Kvs[0].Value) != value {
		t.Errorf("the foreign key changed: %v", got.Kvs)
	}
}

// An API server would reject these endpoints, so external-dns reads them from a connector source.
func TestInvalidEndpointsDoNotBlockValidOnes(t *testing.T) {
	t.Parallel()
	forEachDNSService(t, func(t *testing.T, s *site, svc dnsService, dns server) {
		s.hasFaults = true
		const keep = "- action: keep"
		s.startWebhook(stack.WebhookConfig{ConfigYAML: setup{views: []view{{name: "public", backend: svc.backend(s), rules: keep}}}.yaml(s)})
		// A label may have at most 63 characters.
		longLabel := strings.Repeat("x", 64)
		longTargetLabel := strings.Repeat("y", 70)
		c := stack.NewConnector(s,
			record(s, "good", "A", "10.1.0.1"),
			record(s, longLabel, "A", "10.1.0.2"),
			record(s, "empty..label", "A", "10.1.0.3"),
			record(s, "space in name", "A", "10.1.0.4"),
			record(s, "strange", "TYPE65280", "\\# 1 00"),
			record(s, "target", "CNAME", longTargetLabel+".example.net"),
			record(s, "also-good", "CNAME", "lb.example.net"),
		)
		x := c.ExternalDNS()
		x.ExtraArgs = append(x.ExtraArgs, managed("A", "AAAA", "CNAME", "TYPE65280")...)
		s.startExternalDNS(x)

		dns.answers("good", "A", "10.1.0.1")
		dns.answers("also-good", "CNAME", "lb.example.net")
		for _, bad := range []string{longLabel, "empty..label", "space in name", longTargetLabel, "TYPE65280"} {
			s.logged(s.webhook.Part, bad)
		}

		c.Serve(record(s, "good", "A", "10.1.0.9"), record(s, "empty..label", "A", "10.1.0.3"))
		dns.answers("good", "A", "10.1.0.9")
		dns.awaitNoRecords("also-good", "CNAME")
		s.checkRunning()
	})
}

func TestBadConfigurationOnReloadKeepsTheOld(t *testing.T) {
	t.Parallel()
	s := newFaultySite(t)
	dns := bind(s)
	good := setup{views: []view{{name: "public", backend: s.bind(), rules: hubRules}}}
	s.start(good, stack.ExternalDNSConfig{})
	s.apply(shopIngress())
	dns.answers("shop", "A", hub4)

	for i, bad := range []struct{ file, wantInLog string }{
		{strings.Replace(good.yaml(s), "action: keep", "action: kepe", 1), "views[0].rules[0].action"},
		{strings.Replace(good.yaml(s), "target: hub", "target: hob", 1), "views[0].rules[1].target"},
		{strings.Replace(good.yaml(s), hub4, "203.0.113.300", 1), "targets.hub"},
		{good.yaml(s) + "colour: blue\n", "colour"},
		{"views: [", "not valid YAML"},
		{strings.Repeat("[", 50_000), "too complex"},
		{"", "views"},
	} {
		s.must(os.WriteFile(s.webhook.ConfigFile, []byte(bad.file), 0o600))
		s.must(stack.Eventually(s.ctx, waitTimeout, func(context.Context) error {
			if n := s.reloads("failure"); int(n) != i+1 {
				return fmt.Errorf("after %d wrong files %g are counted", i+1, n)
			}
			return nil
		}))
		s.logged(s.webhook.Part, "is invalid", bad.wantInLog)
	}
	s.apply(ingress{name: "later", class: "nginx", hosts: []string{"later"}, at: []string{"10.1.0.10"}})
	dns.answers("later", "A", hub4)
	dns.answersNow("shop", "A", hub4)

	good.hub = []string{"203.0.113.20"}
	s.reload(good)
	dns.answers("shop", "A", "203.0.113.20")
	s.checkRunning()
}

// An invalid request gets a 4xx status. If a retry could succeed, the status must be one at which external-dns does not exit.
func TestMalformedRequestsGetTheRightStatus(t *testing.T) {
	t.Parallel()
	s := newFaultySite(t)
	s.startWebhook(stack.WebhookConfig{ConfigYAML: setup{views: []view{{name: "public", backend: s.bind(), rules: hubRules}}}.yaml(s)})
	const media = "application/external.dns.webhook+json;version=1"
	huge := strings.NewReader("[" + strings.Repeat(" ", 100<<20) + "]")
	for _, c := range []struct {
		what, path, media string
		body              *strings.Reader
		want              int
	}{
		{"broken JSON", "/records", media, strings.NewReader("{"), http.StatusBadRequest},
		{"broken JSON to adjust", "/adjustendpoints", media, strings.NewReader("[{]"), http.StatusBadRequest},
		{"another content type", "/records", "text/plain", strings.NewReader("{}"), http.StatusUnsupportedMediaType},
		{"100 MB", "/adjustendpoints", media, huge, http.StatusServiceUnavailable},
		{"nothing to do", "/records", media, strings.NewReader(`{"unknown":1}`), http.StatusNoContent},
	} {
		req, err := http.NewRequestWithContext(s.ctx, http.MethodPost, s.webhook.API+c.path, c.body)
		s.must(err)
		req.Header.Set("Content-Type", c.media)
		resp, err := http.DefaultClient.Do(req)
		s.must(err)
		_ = resp.Body.Close()
		if resp.StatusCode != c.want {
			t.Errorf("%s is answered with %s, want %d", c.what, resp.Status, c.want)
		}
	}
	s.must(s.webhook.Ready(s.ctx))
}

// reversed returns a name's labels in reverse order, as in etcd's keys.
func reversed(name string) string {
	labels := strings.Split(name, ".")
	slices.Reverse(labels)
	return strings.Join(labels, "/")
}
