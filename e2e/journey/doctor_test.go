package journey_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/e2e/stack"
)

// The real external-dns shows that each mistake has the effect that doctor describes.
func TestDoctorFindsMistakesThatExternalDNSDoesNotReport(t *testing.T) {
	t.Parallel()
	s := newFaultySite(t)
	dns := bind(s)
	applyIngress := func(name string, annotations map[string]string, at ...string) {
		s.apply(ingress{name: name, class: "nginx", hosts: []string{name}, at: at, annotations: annotations})
	}
	var noAnnotations map[string]string
	applyIngress("store", map[string]string{"external-dns.kubernetes.io/targets": "10.1.0.99"}, "10.1.0.1")
	applyIngress("ignored", map[string]string{"external-dns.kubernetes.io/controller": "nginx"}, "10.1.0.2")
	applyIngress("override", map[string]string{"external-dns.kubernetes.io/webhook-ttl": "soon"}, "10.1.0.3")
	applyIngress("staging", noAnnotations, "10.1.0.4")         // excluded by the flags below
	applyIngress("dangling", noAnnotations, s.name("missing")) // a host name that does not exist
	applyIngress("ipv6", noAnnotations, "2001:db8::1")         // excluded by the flags below
	applyIngress("waiting", noAnnotations)                     // no address
	s.apply(service{name: "mail", hosts: []string{"mail"}, at: []string{"10.1.0.5"}, externalIPs: []string{"10.1.0.6"}})
	applyIngress("typo", map[string]string{"external-dns.io/hostname": s.name("extra")}, "10.1.0.8")
	s.apply(ingress{name: "previews", class: "nginx", hosts: []string{"*.preview"}, at: []string{"10.1.0.7"}})

	flags := []string{"--exclude-domains=" + s.name("staging"), "--exclude-record-types=AAAA", "--dry-run"}
	s.start(setup{views: []view{{name: "internal", backend: s.bind(), rules: "- {action: keep}"}}}, stack.ExternalDNSConfig{ExtraArgs: flags})
	dns.answers("store", "A", "10.1.0.1")
	dns.answers("mail", "A", "10.1.0.6")
	dns.awaitNoRecords("ignored", "A")
	dns.awaitNoRecords("extra", "A")
	dns.awaitNoRecords("staging", "A")
	dns.awaitNoRecords("ipv6", "AAAA")

	// An administrator adds records that no object requests.
	s.nsupdate("AAAA", "store", "2001:db8::99")
	s.nsupdate("A", "*.apps", "10.1.0.80")

	// doctor gets the flags of external-dns after "--".
	report := s.doctor(append([]string{"--", "--txt-owner-id=e2e", "--namespace=" + s.ns}, flags...)...)
	for _, want := range []string{
		"store.*: .*targets is ignored: it must be external-dns.kubernetes.io/target",
		`ignored: .*controller is "nginx"`,
		"staging.*: external-dns's --exclude-domains=.* excludes it",
		"dangling.*: its CNAME record points to missing",
		"ipv6.*: external-dns does not manage the requested type AAAA",
		"store.*: clients also get an AAAA record",
		"mail.*: external-dns uses its spec.externalIPs",
		"--dry-run .* prevents no change",
	} {
		if !regexp.MustCompile("WARN .*" + want).MatchString(report) {
			t.Errorf("want a warning like %s in:\n%s", want, report)
		}
	}

	// explain gives the same reasons: for a published name, a missing name, and an object without a name.
	for subject, reason := range map[string]string{
		s.name("store"): "the annotation external-dns.kubernetes.io/targets is ignored: it must be external-dns.kubernetes.io/target",
		s.name("extra"): "the annotation external-dns.io/hostname is ignored: it must be external-dns.kubernetes.io/hostname",

		"ingress/" + s.ns + "/ignored 2>&1 || true": `the annotation external-dns.kubernetes.io/controller is "nginx"`,
	} {
		if !strings.Contains(report, reason) {
			t.Errorf("want %s in:\n%s", reason, report)
		}
		s.awaitOutput("spokedns explain "+subject, regexp.QuoteMeta(reason))
	}

	// The remaining reports come from the running webhook.
	s.awaitOutput(quickDoctor, `WARN .* override.*"soon"`)
	s.awaitOutput("spokedns explain "+s.name("override"), `has the annotation external-dns.kubernetes.io/webhook-ttl="soon"`)
	s.nsupdate("A", "override", "10.7.7.7")
	s.awaitOutput("spokedns explain "+s.name("override"), "external-dns has undone that")
	s.awaitOutput(quickDoctor, "WARN .* waiting.* has no address")

	// For a name that no object requests, explain points to similar names and to wildcards.
	s.awaitOutput("spokedns explain "+s.name("stroe"), "store requests the similar name "+s.name("store"))
	s.awaitOutput("spokedns explain "+s.name("new.apps"), `the zone has the wildcard \*\.apps`)
	s.awaitOutput("spokedns explain "+s.name("preview"), "previews requests .* which only covers the names below")
}
