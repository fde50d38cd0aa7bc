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

// Each addition to the top-level view changes the names that it concerns, and no others.
func TestShortFormTakesRulesAndSettings(t *testing.T) {
	var objects strings.Builder
	for host, class := range map[string]string{"shop": "public", "app.dev": "nginx", "admin": "nginx-internal"} {
		fmt.Fprintf(&objects, "---\n{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: %s},\n"+
			"  spec: {ingressClassName: %s, rules: [{host: %[1]s.example.org}]}, status: {loadBalancer: {ingress: [{ip: 10.1.0.5}]}}}\n",
			host, class)
	}
	const admin, app, home, shop = "admin 10.1.0.5", "app.dev 203.0.113.10", "home 203.0.113.10", "shop 203.0.113.10"
	for addition, want := range map[string][]string{
		"":                  {admin, app, home, shop},
		"addresses: public": {app, home, shop},
		"rules: [{match: {ingressClasses: [nginx-internal]}, action: drop}]":            {app, home, shop},
		"rules: [{match: {ingressClasses: [public]}, action: rewrite}, {action: drop}]": {home, shop},
		"rules: [{action: rewrite, evenWithoutAddress: true}]":                          {admin, app, home, shop},
		"publish: [{ingressClasses: [public]}]":                                         {home, shop},
		"domainFilter: {include: [dev.example.org]}":                                    {app},
	} {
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
		hub      = "A 203.0.113.10"
		internal = `config: {views: {internal: {backend: {rfc2136: {servers: ["10.0.0.53:53"]}}`
		usual    = "publish: [{ingressClasses: [public]}, {gateways: [network/external]}, {kinds: [service, crd], labels: {dns: public}}]"
	)
	for addition, want := range map[string]views{
		"":                       {"default": {"shop": hub}},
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
		text, err := manifest(t, chartDir(t, "spokedns"), exampleFile("quickstart")+","+valuesFile(t, "webhook: {"+addition+"}"),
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

// A second view gets the names that objects request, and none of those that the top-level name server generates.
func TestGeneratedNamesStayInTheirView(t *testing.T) {
	const hub = "A 203.0.113.10"
	for _, example := range []string{"own-names", "k8s-gateway"} {
		objects, first := objectsIn(release{t: t}, "examples", "example.org"), "--values="+exampleFile(example)
		alone, _ := planAnswers(t, "example.org", objects, first)
		for _, selection := range []string{"customIP: 203.0.113.10", "customIP: 203.0.113.10, rules: [{action: rewrite}]", "ttl: 1m"} {
			second := "webhook: {externalDNS: {txtOwnerId: a}, config: {views: {other: {backend: {memory: {}}, " + selection + "}}}}"
			got, _ := planAnswers(t, "example.org", objects, first, "--values="+valuesFile(t, second))
			if diff := cmp.Diff(alone["default"], got["default"]); diff != "" || got["default"]["db.apps"] == "" {
				t.Errorf("%s, %s: the name server's answers (-alone +beside):\n%s", example, selection, diff)
			}
			wantShop := map[bool]string{true: hub, false: ownAddresses()["shop"]}[strings.Contains(selection, "customIP")]
			hasAnnotatedName := got["other"]["db"] != "" || example == "k8s-gateway" // that example does not read the annotation
			if got["other"]["db.apps"]+got["other"]["mqtt.apps"] != "" || got["other"]["shop"] != wantShop || !hasAnnotatedName {
				t.Errorf("%s, %s: the other view has %v", example, selection, got["other"])
			}
		}
	}
}

// A view's customIP gives the pod the same permissions and ports as the top-level value, and as the rules that the last release printed.
func TestCustomIPGivesTheSameReleaseInEveryPlace(t *testing.T) {
	const (
		common  = "image: {repository: r/w}\nexternalDNS: {txtOwnerId: a}\nnetworkPolicy: {egress: {enabled: true}}\n"
		view    = "zones: [example.org], backend: {gandi: {secretName: gandi}}, ttl: 5m"
		printed = `config:
  targets: {custom-ip: {wanIP: {detect: {}, families: [ipv4]}}}
  views:
    default: {` + view + `, rules: [
      {name: own-address, match: {ingressClasses: [nginx-internal]}, action: keep},
      {name: hosts, match: {hosts: [home.example.org]}, action: rewrite, target: custom-ip, evenWithoutObject: true},
      {name: internal, match: {internal: true}, action: drop},
      {name: everything, action: rewrite, target: custom-ip, keepAliases: true}]}`
		selection = view + ", customIP: wan, hosts: [home.example.org]"
	)
	describe := func(values string) (objects []any, _ views) {
		text, err := manifest(t, chartDir(t, "webhook"), valuesFile(t, common)+","+valuesFile(t, values))
		if err != nil {
			t.Fatal(err)
		}
		for _, u := range parsed(t, text).objects {
			if slices.Contains([]string{"Role", "ClusterRole", "NetworkPolicy"}, u.GetKind()) {
				objects = append(objects, u.Object)
			}
		}
		return objects, plannedAnswers(t, text, "example.org")
	}
	wantObjects, wantAnswers := describe("{" + selection + "}")
	if len(wantObjects) == 0 || wantAnswers["default"]["home"] == "" {
		t.Fatalf("the top-level values give %v and %v", wantObjects, wantAnswers)
	}
	for _, values := range []string{"config: {views: {default: {" + selection + "}}}", printed} {
		objects, got := describe(values)
		if diff := cmp.Diff(wantObjects, objects) + cmp.Diff(wantAnswers, got); diff != "" {
			t.Errorf("%s: -top-level +got:\n%s", values, diff)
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
