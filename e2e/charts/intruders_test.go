package charts_test

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	gocmp "github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/release/manual"
)

// documentedValues returns the argument of --values for each example of chart spokedns, and for each of the manual's values files for it.
func documentedValues(t *testing.T) map[string]string {
	t.Helper()
	all := map[string]string{}
	for _, name := range exampleNames(t) {
		all[name] = exampleFile(name)
		if base := expectedAnswers()[name].base; base != "" {
			all[name] = exampleFile(base) + "," + all[name]
		}
	}
	for _, page := range manualPages(t, "README.md", "docs/*.md", "docs/*/*.md") {
		for _, b := range manual.Blocks(readFile(t, page)) {
			name := fmt.Sprint(strings.TrimPrefix(page, stack.Root()+"/"), ":", b.Line)
			switch {
			case b.Directive == "chart" && strings.HasPrefix(b.Argument, "spokedns"):
				all[name] = snippet{chart: b.Argument, text: b.Text}.valuesFiles(t)
			case b.Directive == "add" && b.Argument == "my-values.yaml":
				all[name] = exampleFile("quickstart") + "," + valuesFile(t, b.Text)
			}
		}
	}
	return all
}

// newObject returns a manifest. The object seems older than all others, as if its names were added to it later.
func newObject(kind, namespace, metadata, rest string) string {
	version := map[string]string{
		"Ingress": "networking.k8s.io/v1", "HTTPRoute": "gateway.networking.k8s.io/v1", "DNSEndpoint": "externaldns.k8s.io/v1alpha1",
	}
	const format = "---\napiVersion: %s\nkind: %s\nmetadata: {name: a, namespace: %s, creationTimestamp: '2000-01-01T00:00:00Z', %s}\n%s\n"
	return fmt.Sprintf(format, cmp.Or(version[kind], "v1"), kind, namespace, metadata, rest)
}

const (
	dnsPrefix  = "external-dns.kubernetes.io/"
	ownAddress = "\nstatus: {loadBalancer: {ingress: [{ip: 10.6.6.6}]}}"
	// These refer to the names in testdata/examples/objects.yaml, public and internal ones.
	takenHosts   = "shop.example.org, blog.example.org, payroll.example.org, wiki.example.org"
	takenRules   = "[{host: shop.example.org}, {host: blog.example.org}, {host: payroll.example.org}, {host: wiki.example.org}]"
	takenIngress = "spec: {ingressClassName: public, rules: " + takenRules + "}" + ownAddress
	takenRoute   = "spec: {hostnames: [" + takenHosts + "], parentRefs: [{namespace: network, name: external}]}"
)

// intruders are objects that must change no answer in any view.
func intruders() map[string]string {
	const solver = "labels: {acme.cert-manager.io/http01-solver: 'true'}"
	with := func(key, value string) string {
		return fmt.Sprintf("labels: {dns: public}, annotations: {%s: '%s'}", dnsPrefix+key, value)
	}
	alias := func(host string) string {
		return newObject("Service", "rival", with("hostname", host), "spec: {type: ExternalName, externalName: rival.example.net}")
	}
	return map[string]string{
		"an Ingress":         newObject("Ingress", "rival", "", takenIngress),
		"webhook-target":     newObject("Ingress", "rival", with("webhook-target", "198.51.100.66"), takenIngress),
		"a target":           newObject("Ingress", "rival", with("target", "rival.example.net"), takenIngress),
		"a route":            newObject("HTTPRoute", "rival", "", takenRoute),
		"a load balancer":    newObject("Service", "rival", with("hostname", takenHosts), "spec: {type: LoadBalancer}"+ownAddress),
		"a wildcard":         alias("*.shop.example.org"),
		"an ACME challenge":  alias("_acme-challenge.shop.example.org"),
		"a solver":           newObject("Ingress", "apps", solver, takenIngress),
		"a Gateway's solver": newObject("HTTPRoute", "network", solver, takenRoute),
		"a wildcard under tls": newObject("Ingress", "apps", "", `spec:
  {ingressClassName: public, rules: [{host: shop.example.org}], tls: [{hosts: ['*.example.org']}]}
status: {loadBalancer: {ingress: [{ip: 10.1.0.5}]}}`),
		"further values": newObject("DNSEndpoint", "rival", "labels: {dns: public}", `spec:
  endpoints:
    - {dnsName: example.org, recordType: MX, targets: [0 rival.example.net]}
    - {dnsName: _dmarc.example.org, recordType: TXT, targets: [v=DMARC1; p=none]}
    - {dnsName: shop.example.org, recordType: A, targets: [198.51.100.66]}`),
	}
}

// internalObjects request the name secret, which no public view may have.
func internalObjects() map[string]string {
	const host = dnsPrefix + "hostname: secret.example.org"
	return map[string]string{
		"internal-hostname": newObject("Service", "apps", "annotations: {"+dnsPrefix+"internal-hostname: secret.example.org}",
			"spec: {clusterIP: 10.96.0.6, ports: [{port: 5432}]}"),
		"an internal load balancer": newObject("Service", "apps", "annotations: {"+host+", networking.gke.io/load-balancer-type: Internal}",
			"spec: {type: LoadBalancer}"+ownAddress),
		"a headless Service": newObject("Service", "apps", "annotations: {"+host+"}", "spec: {clusterIP: None, selector: {app: db}}"),
	}
}

var firstZone = regexp.MustCompile(`zones:\s+- (\S+)`)

func TestNoObjectChangesAnotherAnswerOrLeaks(t *testing.T) {
	dir := chartDir(t, "spokedns")
	for name, values := range documentedValues(t) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			text, err := manifest(t, dir, values, "--set", "webhook.externalDNS.sources={ingress,service,gateway-httproute,crd}",
				"--set", "webhook.externalDNS.managedRecordTypes={A,AAAA,CNAME,MX,TXT}")
			if err != nil {
				t.Fatal(err)
			}
			for _, cm := range all[corev1.ConfigMap](parsed(t, text), "ConfigMap") {
				if cm.Name != "edge-webhook" { // other values install no webhook
					continue
				}
				zone := "example.org"
				if found := firstZone.FindStringSubmatch(cm.Data["config.yaml"]); found != nil {
					zone = found[1]
				}
				checkNewObjects(t, text, zone)
			}
		})
	}
}

// checkNewObjects adds each intruder and each internal object to a cluster in which a release has published the ordinary objects.
func checkNewObjects(t *testing.T, rendered, zone string) {
	t.Helper()
	ordinary, like := objectsIn(parsed(t, rendered), "examples", zone), "--like="+yamlFile(t, rendered)
	before, _ := planAnswers(t, zone, ordinary, like)
	if !slices.ContainsFunc(slices.Collect(maps.Values(before)), func(a answers) bool { return a["shop"] != "" }) {
		t.Fatalf("no view publishes the name shop: %v", before)
	}
	answersWith := func(object string) views {
		after, _ := planAnswers(t, zone, ordinary+strings.ReplaceAll(object, "example.org", zone), like, "--diff="+yamlFile(t, ordinary))
		for _, inView := range after {
			delete(inView, "a.rival") // a template gives each Service a name of its own
			delete(inView, "a.apps")
		}
		return after
	}

	for kind, object := range intruders() {
		if diff := gocmp.Diff(before, answersWith(object)); diff != "" {
			t.Errorf("%s changes answers (-before +after):\n%s", kind, diff)
		}
	}
	for kind, object := range internalObjects() {
		after := answersWith(object)
		for view, inView := range after {
			if isInternal := before[view]["shop"] == ownAddresses()["shop"]; isInternal {
				delete(inView, "secret")
			}
		}
		if diff := gocmp.Diff(before, after); diff != "" {
			t.Errorf("%s changes answers, or becomes public (-before +after):\n%s", kind, diff)
		}
	}
}
