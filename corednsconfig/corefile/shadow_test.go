package corefile_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/spokedns/spokedns/corednsconfig/corefile"
)

func TestShadowed(t *testing.T) {
	const src = `.:53 {
    errors
    rewrite name git.openmcp.test gitea.git.svc.cluster.local
    rewrite name regex ^(.+)\.apps\.openmcp\.test\.$ ingress.nginx.svc.cluster.local
    hosts {
        10.1.1.1 registry.OpenMCP.test. registry.example
        fallthrough
    }
    rewrite name notopenmcp.test other.example
    kubernetes cluster.local
    forward . /etc/resolv.conf
}
db.openmcp.test:53 {
    hosts {
        10.1.1.2 one.db.openmcp.test
    }
}
`
	got := shadowed(t, src, "openmcp.test")
	const ends = " is in zone openmcp.test, whose queries now go to the upstreams, so this line no longer applies to that zone"
	if diff := cmp.Diff([]string{
		"Corefile:3: rewrite: git.openmcp.test" + ends,
		`Corefile:4: rewrite: ^(.+)\.apps\.openmcp\.test\.$` + ends,
		"Corefile:6: hosts: registry.OpenMCP.test." + ends,
	}, got); diff != "" {
		t.Errorf("-want +got\n%s", diff)
	}
}

// Whoever reads that a line has no effect deletes it.
func TestALineThatServesOtherNamesIsOnlyLostForTheZone(t *testing.T) {
	for _, line := range []string{"forward test 10.9.9.9", "file home.db other.test home.test", "kubernetes cluster.local 10.1.0.0/16"} {
		got := shadowed(t, ".:53 {\n"+line+"\n}\n", "home.test", "1.10.in-addr.arpa")
		if len(got) != 1 || !strings.HasSuffix(got[0], "so this line no longer applies to that zone") {
			t.Errorf("%q: got %q", line, got)
		}
	}
}

func shadowed(t *testing.T, src string, zones ...string) []string {
	t.Helper()
	want := []corefile.Forward{{Zones: zones, Upstreams: forward("x", "10.0.0.1").Upstreams}}
	text := mustEdit(t, []byte(src), want, newest(t))
	var got []string
	for _, f := range corefile.Shadowed(text, corefile.Process{}, want) {
		got = append(got, f.Error())
	}
	return got
}

// TestShadowedZonesOfAnyPlugin checks lines of the default block, also with plugins that CoreDNS does not include.
func TestShadowedZonesOfAnyPlugin(t *testing.T) {
	for line, want := range map[string]string{
		"k8s_external home.test":                             "k8s_external: home.test is in zone home.test,",
		"k8s_gateway Home.Test. {\nresources Ingress\n}":     "k8s_gateway: Home.Test. is in zone home.test,",
		"etcd home.test {\nendpoint http://10.0.0.9:2379\n}": "etcd: home.test is in zone home.test,",
		"forward home.test 10.9.9.9":                         "forward: home.test is in zone home.test,",
		"forward lab.home.test 10.9.9.9":                     "forward: lab.home.test is in zone home.test,",
		"forward test 10.9.9.9":                              "forward: test holds zone home.test,",
		"auto home.test {\ndirectory /etc/zones\n}":          "auto: home.test is in zone home.test,",
		"secondary home.test {\ntransfer from 10.0.0.9\n}":   "secondary: home.test is in zone home.test,",
		"file home.db other.test home.test":                  "file: home.test is in zone home.test,",
		"route53 home.test.:Z1Z2Z3Z4DZ5Z6Z7":                 "route53: home.test.:Z1Z2Z3Z4DZ5Z6Z7 is in zone home.test,",
		"azure group:home.test":                              "azure: group:home.test is in zone home.test,",
		"clouddns home.test.:project:zone":                   "clouddns: home.test.:project:zone is in zone home.test,",
		"template IN A home.test {\nrcode NXDOMAIN\n}":       "template: home.test is in zone home.test,",
		"template IN A {\nmatch ^a[.]b\\.home\\.test\\.$\n}": `template: ^a[.]b\.home\.test\.$ is in zone home.test,`,
		"rewrite stop {\nname suffix .home.test .svc.cluster.local\nanswer name .svc.cluster.local .home.test\n}": "rewrite: .home.test is " +
			"in zone home.test,",
		"homemade home.test":                   "homemade: home.test is in zone home.test,",
		"kubernetes cluster.local 10.1.0.0/16": "kubernetes: 10.1.0.0/16 is in zone 1.10.in-addr.arpa,",

		// No faults: names that do not select queries, and lines that never received any for the zone.
		"kubernetes cluster.local in-addr.arpa ip6.arpa":                                  "",
		"forward . tls://10.9.9.9 {\ntls_servername dns.home.test\n}":                     "",
		"file db.home.test other.test":                                                    "",
		"rewrite name www.other.test www.home.test":                                       "",
		"hosts home.test {\nttl 60\nfallthrough home.test\n}":                             "",
		"template IN A other.test {\nanswer \"{{ .Name }} 60 IN CNAME www.home.test\"\n}": "",
		"cache 30": "",
	} {
		got := shadowed(t, ".:53 {\n"+line+"\n}\n", "home.test", "1.10.in-addr.arpa")
		isExpected := len(got) == 0
		if want != "" {
			isExpected = len(got) == 1 && strings.Contains(got[0], want)
		}
		if !isExpected {
			t.Errorf("%q: got %q, want %q", line, got, want)
		}
	}
	if got := shadowed(t, ".:53 {\nerrors\n}\nother.test:53 {\nforward home.test 10.9.9.9\n}\n", "home.test"); len(got) > 0 {
		t.Errorf("a line that never received queries for the zone: %q", got)
	}
}

func TestLinesForAllZonesNoLongerApply(t *testing.T) {
	forAllZones := []string{
		"template ANY AAAA {\nrcode NOERROR\n}", "template IN AAAA .", "template IN AAAA {\nmatch .*\n}",
		"rewrite stop type AAAA A", "rewrite stop {\ntype AAAA A\n}", "rewrite ttl regex (.*) 5", "rewrite name prefix old- new-",
		"rewrite edns0 subnet set 24 56", "acl {\nfilter type AAAA\n}", "dns64 64:ff9b::/96",
	}
	others := []string{
		"template ANY AAAA other.test", "template IN A {\nmatch other[.]test\n}", "rewrite name regex (.*)[.]other[.]test {1}.example",
		"rewrite name suffix .other.test .example", "acl other.test {\nblock\n}", "loadbalance", "log",
	}
	const warning = "no longer applies to home.test"
	warningsFor := func(line string) string { return strings.Join(shadowed(t, ".:53 {\n"+line+"\n}\n", "home.test"), "\n") }
	for _, line := range forAllZones {
		if got := warningsFor(line); !strings.Contains(got, warning) {
			t.Errorf("%q: got %q, want a warning", line, got)
		}
	}
	for _, line := range others {
		if got := warningsFor(line); strings.Contains(got, warning) {
			t.Errorf("%q: got %q, want no warning", line, got)
		}
	}
}

func TestAutopathBypassesOurBlocks(t *testing.T) {
	const warning, noWarning = true, false
	const verified = "kubernetes cluster.local {\npods verified\n}\n"
	for _, c := range []struct {
		src, zone string
		warns     bool
	}{
		{".:53 {\nautopath @kubernetes\n" + verified + "forward . 10.9.9.9\n}\n", "home.test", warning},
		{"cluster.local:53 {\nautopath @kubernetes\n" + verified + "forward . 10.9.9.9\n}\n", "home.test", warning},
		{".:53 {\nautopath /etc/resolv.conf\nforward . 10.9.9.9\n}\n", "home.test", warning},
		{".:53 {\nautopath @kubernetes\n" + verified + "}\n", "1.10.in-addr.arpa", noWarning},
		{".:53 {\nautopath @kubernetes\nkubernetes cluster.local {\npods insecure\n}\n}\n", "home.test", noWarning},
		{".:53 {\n" + verified + "}\n", "home.test", noWarning},
	} {
		got := shadowed(t, c.src, c.zone)
		isExpected := len(got) == 0
		if c.warns {
			isExpected = len(got) == 1 && strings.HasPrefix(got[0], "Corefile:2: autopath: ") && strings.HasSuffix(got[0], c.zone)
		}
		if !isExpected {
			t.Errorf("%q with %s: %q, want a warning: %t", c.src, c.zone, got, c.warns)
		}
	}
}
