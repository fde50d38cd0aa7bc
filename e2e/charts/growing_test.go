package charts_test

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/spokedns/spokedns/e2e/stack"
)

// Each addition that the manual shows changes the names that it promises, and no others.
func TestShortFormTakesRulesAndSettings(t *testing.T) {
	var objects strings.Builder
	for host, class := range map[string]string{"shop": "public", "app.dev": "nginx", "admin": "nginx-internal"} {
		fmt.Fprintf(&objects, "---\n{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: %s},\n"+
			"  spec: {ingressClassName: %s, rules: [{host: %[1]s.example.org}]}, status: {loadBalancer: {ingress: [{ip: 10.1.0.5}]}}}\n",
			host, class)
	}
	const admin, app, home, shop = "admin 10.1.0.5", "app.dev 203.0.113.10", "home 203.0.113.10", "shop 203.0.113.10"
	page := strings.Join(strings.Fields(readFile(t, stack.Root(), "docs", "policy.md")), " ")
	for addition, want := range map[string][]string{
		"":                  {admin, app, home, shop},
		"addresses: public": {app, home, shop},
		"rules: [{match: {ingressClasses: [nginx-internal]}, action: drop}]":            {app, home, shop},
		"rules: [{match: {ingressClasses: [public]}, action: rewrite}, {action: drop}]": {home, shop},
		"rules: [{action: rewrite, evenWithoutAddress: true}]":                          {admin, app, home, shop},
		"publish: [{ingressClasses: [public]}]":                                         {home, shop},
		"domainFilter: {include: [dev.example.org]}":                                    {app},
	} {
		if !strings.Contains(page, addition) && !strings.HasSuffix(addition, "{action: drop}]") { // the manual has publish for that
			t.Errorf("the manual lacks %q", addition)
		}
		values := shortValues + "backend: {cloudflare: {secretName: token}}\ncustomIP: 203.0.113.10\nhosts: [home.example.org]\n" +
			"config:\n  views:\n    default:\n      " + addition
		release, err := manifest(t, chartDir(t, "webhook"), valuesFile(t, values))
		if err != nil {
			t.Fatal(err)
		}
		args := []string{"plan", "--like=" + yamlFile(t, release), "--file=" + yamlFile(t, objects.String())}
		out, _ := exec.CommandContext(t.Context(), stack.WebhookProgram(t), args...).CombinedOutput() // it exits with 2 for changes
		var got []string
		for _, line := range submatches(`(?m)^  \+ (\S+ +\S+)`, string(out)) {
			got = append(got, strings.Join(strings.Fields(strings.Replace(line, ".example.org", "", 1)), " "))
		}
		warns := strings.Contains(string(out), "WARNING: view default publishes private addresses")
		if !slices.Equal(got, want) || warns != slices.Contains(want, admin) {
			t.Errorf("%s: want %q, and a warning only for a private address:\n%s", addition, want, out)
		}
	}
}

// A second view and an environment's file only add to the top-level values.
func TestTopLevelValuesGrow(t *testing.T) {
	const (
		hub   = "A 203.0.113.10"
		first = `{global: {spokednsRegistry: r}, webhook: {externalDNS: {txtOwnerId: a}, zones: [example.org], customIP: 203.0.113.10,
  backend: {rfc2136: {servers: ["192.0.2.53:53"], tsig: {name: externaldns}, secretName: tsig}}, publish: [{ingressClasses: [public]}]}}`
		internal = `config: {views: {internal: {backend: {rfc2136: {servers: ["10.0.0.53:53"]}}`
		usual    = "publish: [{ingressClasses: [public]}, {gateways: [network/external]}, {kinds: [service, crd], labels: {dns: public}}]"
	)
	for addition, want := range map[string]views{
		"":                       {"default": expectedAnswers()["quickstart"].want["public"]},
		internal + "}}}":         {"default": {"shop": hub}, "internal": ownAddresses()},
		"customIP: 203.0.113.11": {"default": {"shop": "A 203.0.113.11"}},
		"customIP: wan":          {"default": {"shop": "A 93.184.215.14"}},
		"publish: []":            {"default": {}},
		usual:                    {"default": publicAt(hub)},

		"publish: [{hosts: [payroll.example.org, '*.preview.example.org', shop.example.org]}]": {"default": {"shop": hub}},
		internal + ", customIP: 10.0.0.1, publish: [{ingressClasses: [nginx-internal]}]}}}": {
			"default": {"shop": hub}, "internal": {"payroll": "A 10.0.0.1"},
		},
	} {
		text, err := manifest(t, chartDir(t, "spokedns"), valuesFile(t, first)+","+valuesFile(t, "webhook: {"+addition+"}"),
			"--set", "webhook.externalDNS.sources={ingress,service,gateway-httproute,crd}",
			"--set", "webhook.externalDNS.managedRecordTypes={A,AAAA,CNAME,MX,TXT}")
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(want, plannedAnswers(t, text, "example.org")); diff != "" {
			t.Errorf("%s: -want +got:\n%s", addition, diff)
		}
	}
}

func TestNotesWarnOfValuesWithoutEffect(t *testing.T) {
	const ipv6 = "ipcontroller: {ipv6: {mode: echo}}\n"
	const families = "webhook: {config: {targets: {custom-ip: {wanIP: {families: [ipv4, ipv6]}}}}}"
	const ipcontroller = "install: {ipcontroller: true}\n"
	const cloudflare = "webhook: {backend: {gandi: null, cloudflare: {secretName: a}}"
	example := filepath.Join(stack.Root(), "charts", "spokedns", "examples", "dynamic-dns.yaml")
	for values, want := range map[string][]string{
		ipcontroller:                   nil,
		ipcontroller + ipv6 + families: nil,
		ipcontroller + ipv6:            {"customIP: wan"},
		ipcontroller + families:        {"IPv6 needs"},
		ipv6 + families:                {"IPv6 needs"},
		families:                       {"IPv6 needs"},

		cloudflare + "}": nil,
		cloudflare + ", externalDNS: {extraArgs: [--cloudflare-proxied]}}": {"--cloudflare-proxied has"},

		"webhook: {excludeIngressClasses: [a]}":                                                     nil,
		"webhook: {excludeIngressClasses: [a], customIP: '', hosts: []}":                            {"excludeIngressClasses has"},
		"webhook: {customIP: 203.0.113.1, config: {targets: {custom-ip: {static: [203.0.113.2]}}}}": {"customIP has"},
		"webhook: {providers: {cloudflare: {}}}":                                                    {"providers.cloudflare has"},
		"webhook: {identity: {aws: {roleArn: 'arn:aws:iam::111122223333:role/a'}}}":                 {"identity.aws has"},
		"webhook: {coredns: {service: {loadBalancerIP: 10.0.0.53}}}":                                {"coredns.service has"},
	} {
		output := notes(t, "edge", chartDir(t, "spokedns"), "--dry-run=client", "--values", example, "--values", valuesFile(t, values))
		if diff := cmp.Diff(want, submatches(`WARNING: (\S+ \S+)`, output)); diff != "" {
			t.Errorf("%s: -want +got\n%s", values, diff)
		}
	}
}
