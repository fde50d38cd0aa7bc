package journey_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/e2e/stack"
)

// mistake is something that a user does, and a pattern for the line that doctor prints.
type mistake struct {
	line string
	make func()
}

func (s *site) mistakesInObjects() []mistake {
	const prefix = "external-dns.kubernetes.io/"
	apply := func(objects ...testObject) func() { return func() { s.apply(objects...) } }
	at := func(name string, addresses ...string) ingress {
		return ingress{name: name, class: "nginx", hosts: []string{name}, at: addresses}
	}
	annotated := func(name, key, value string) ingress {
		i := at(name, "10.1.0.1")
		i.annotations = map[string]string{key: value}
		return i
	}
	withAnnotation := func(name, key, value string) testObject {
		return service{name: name, at: []string{"10.1.0.2"}, annotations: map[string]string{key: value}}
	}
	record := func(name, typ string, values ...string) testObject {
		return dnsEndpoint{name: strings.ToLower(typ), records: []*endpoint.Endpoint{{DNSName: name, RecordType: typ, Targets: values}}}
	}
	withoutAddress := []testObject{}
	for i := range 12 {
		withoutAddress = append(withoutAddress, at(fmt.Sprint("waiting", i)))
	}
	return []mistake{
		{"targets is ignored", apply(annotated("targets", prefix+"targets", "10.1.0.99"))},
		{"tll is ignored", apply(annotated("tll", prefix+"tll", "60"))},
		{`ttl is "soon"`, apply(annotated("ttl", prefix+"ttl", "soon"))},
		{`webhook-ttl "later"`, apply(annotated("override", prefix+"webhook-ttl", "later"))},
		{`controller is "nginx"`, apply(annotated("controller", prefix+"controller", "nginx"))},
		{"external-dns.io/hostname is ignored", apply(annotated("prefix", "external-dns.io/hostname", s.name("extra")))},
		{"must be defined-hosts-only", apply(annotated("source", prefix+"ingress-hostname-source", "spec"))},
		{"only reads it on a Service", apply(annotated("internal", prefix+"internal-hostname", s.name("inside")))},
		{"paused", apply(annotated("stopped", prefix+"webhook-pause", "true"))},
		{"hostnme is ignored", apply(withAnnotation("hostnme", prefix+"hostnme", s.name("mqtt")))},
		{`is "short"`, apply(withAnnotation("short", prefix+"hostname", "short"))},
		{"but none for .*shop", apply(withAnnotation("zone", prefix+"hostname", strings.Replace(s.name("shop"), "example", "examples", 1)))},
		{"spec.externalIPs", apply(service{name: "mail", hosts: []string{"mail"}, at: []string{"10.1.0.5"}, externalIPs: []string{"10.1.0.6"}})},
		{"12 names.* address", apply(withoutAddress...)},
		{"--exclude-domains", apply(at("staging", "10.1.0.4"))},
		{"requested type AAAA", apply(at("ipv6", "2001:db8::1"))},
		{"CNAME record points to missing", apply(at("dangling", s.name("missing")))},
		{"outside the cluster cannot resolve", apply(at("incluster", "front.shop.svc"))},
		{"no Gateway accepts it", apply(httpRoute{name: "route", gateway: "missing", hosts: []string{"route"}, refused: true})},
		{"requested type MX", apply(record("inbox", "MX", "10 mail.example.net"))},
	}
}

func (s *site) mistakesInTheZone() []mistake {
	requested := func(host string) {
		s.apply(ingress{name: host, class: "nginx", hosts: []string{host}, at: []string{"10.1.0.9"}})
	}
	return []mistake{
		{"manual.* no ownership record", func() { s.nsupdate("A", "manual", "10.9.0.1"); requested("manual") }},
		{`blue`, func() {
			s.nsupdate("A", "taken", "10.9.0.2")
			s.nsupdate("TXT", "_owner-a.taken", "heritage=external-dns,external-dns/owner=blue")
			requested("taken")
		}},
		{"NS records of lab.* hide", func() {
			s.nsupdate("NS", "lab", "ns.example.net.")
			s.apply(ingress{name: "lab", class: "nginx", hosts: []string{"app.lab"}, at: []string{"10.1.0.9"}})
		}},
		{"several TXT values with v=spf1", func() { s.nsupdate("TXT", "spf", `"v=spf1 -all"`); s.nsupdate("TXT", "spf", `"v=spf1 mx"`) }},
		{"has its zone twice", func() { s.nsupdate("A", "www."+s.zone, "10.9.0.3") }},
		{"leads back to it", func() { s.nsupdate("CNAME", "loop", s.name("loop")+".") }},
		{"is a CNAME, and must have addresses", func() {
			s.nsupdate("CNAME", "alias", "mail.example.net.")
			s.nsupdate("MX", "post", "10 "+s.name("alias")+".")
		}},
		{"the view only allows addresses", func() { s.nsupdate("A", "public", "93.184.215.14") }},
	}
}

// mistakesInSettings has the lines for the settings of TestDoctorSaysEachMistakeOnce.
func mistakesInSettings() []string {
	return []string{
		`pubilc.* selects no object`, "targets.hub.* no rule uses it", "gone.* address|address.* gone", "site.* home|home.* site", "--dry-run",
		"absent.example.net",
	}
}

func TestDoctorSaysEachMistakeOnce(t *testing.T) {
	t.Parallel()
	s := newFaultySite(t)
	s.ownCluster() // doctor would also report the mistakes of other tests
	want := mistakesInSettings()
	for _, m := range slices.Concat(s.mistakesInObjects(), s.mistakesInTheZone()) {
		m.make()
		want = append(want, m.line)
	}
	labels := map[string]string{"exposure": "public"}
	s.apply(ingress{name: "right", class: "nginx", hosts: []string{"right"}, at: []string{"10.1.0.3"}, labels: labels})

	flags := append(managed("A", "CNAME", "SRV"), "--exclude-domains="+s.name("staging"), "--dry-run")
	asInTheChart, err := json.Marshal(flags)
	s.must(err)
	const rules = `- {match: {labels: {exposure: pubilc}}, action: drop}
- {match: {labels: {via: gone}}, action: rewrite, target: gone}
- {match: {labels: {via: home}}, action: rewrite, target: home}
- {action: keep}`
	settings := setup{
		views: []view{
			{name: "internal", backend: s.bind(), rules: rules, addresses: "[private, 2001:db8::/32]"},
			{name: "other", backend: s.bind(), rules: "- {action: drop}", zones: []string{"absent.example.net"}, addresses: "private"},
		},
		options: fmt.Sprintf(`  gone: {service: {namespace: %[1]s, name: gone}}
  home: {wanIP: {}}
externalDNS: {txtOwnerID: e2e, txtPrefix: '_owner-%%{record_type}.'}
`, s.ns),
	}
	s.startWebhook(stack.WebhookConfig{ConfigYAML: settings.yaml(s), Env: []string{"FLAGS_OF_EXTERNAL_DNS=" + string(asInTheChart)}})
	s.startExternalDNS(stack.ExternalDNSConfig{ExtraArgs: flags, Sources: []string{"ingress", "service", "crd", "gateway-httproute"}})

	var report string
	s.eventually(func() error {
		report = s.doctor(append([]string{"--url=" + s.webhook.Status, "--"}, flags...)...)
		return haveOneLineEach(want, report)
	})
	t.Log(report)
}

// haveOneLineEach returns an error unless each pattern matches one warning or failure of doctor, and there is no other.
func haveOneLineEach(patterns []string, report string) (err error) {
	lines := regexp.MustCompile(`(?m)^(WARN|FAIL).*`).FindAllString(report, -1)
	for _, pattern := range patterns {
		doesNotMatch := func(line string) bool { return !regexp.MustCompile(pattern).MatchString(line) }
		if n := len(slices.DeleteFunc(slices.Clone(lines), doesNotMatch)); n != 1 {
			err = errors.Join(err, fmt.Errorf("%d lines have %s", n, pattern))
		}
	}
	if err != nil || len(lines) != len(patterns) {
		return errors.Join(err, fmt.Errorf("%d lines for %d mistakes:\n%s", len(lines), len(patterns), report))
	}
	return nil
}
