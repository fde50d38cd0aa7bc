package charts_test

import (
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os/exec"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/spokedns/spokedns/e2e/stack"
)

var convertedPairs = flag.Uint64("pairs", 6, "how many random pairs of external-dns are converted")

func oneOf(r *rand.Rand, choices ...string) string { return choices[r.IntN(len(choices))] }

// For random filters and objects, each view of the converted release has the records that its instance's own flags give.
func TestConvertedRulesSelectWhatTheFiltersSelect(t *testing.T) {
	program, err := stack.Program(t.Context(), "webhook")
	if err != nil {
		t.Fatal(err)
	}
	chart := chartDir(t, "spokedns")
	compared := 0
	for seed := range *convertedPairs {
		r := rand.New(rand.NewPCG(seed, 0))
		objects := valuesFile(t, randomObjects(r))
		instances := []string{randomInstance(r, "a"), randomInstance(r, "b")}
		values, err := exec.CommandContext(t.Context(), program, "convert", "--zone=example.org",
			"--like="+valuesFile(t, instances[0]), "--like="+valuesFile(t, instances[1])).Output()
		rendered, renderErr := manifest(t, chart, valuesFile(t, string(values)))
		if err != nil || renderErr != nil {
			t.Fatalf("%s: %v, %v", instances, err, renderErr)
		}

		views := plannedRecords(t, program, rendered, "--file="+objects)
		for i, instance := range instances {
			want := plannedRecords(t, program, instance, "--file="+objects, "--zone=example.org")[0]
			compared += len(want)
			if !maps.Equal(want, views[i]) {
				t.Errorf("seed %d: %s\n%s\n%s", seed, instance, values, cmp.Diff(want, views[i]))
			}
		}
	}
	const minCompared = 30
	if compared < minCompared {
		t.Errorf("the filters leave only %d names to compare", compared)
	}
}

// plannedRecords returns the values of each host, for each view.
func plannedRecords(t *testing.T, program, release string, args ...string) (views []map[string]string) {
	t.Helper()
	args = append([]string{"plan", "-ojson", "--like=" + valuesFile(t, release)}, args...)
	out, _ := exec.CommandContext(t.Context(), program, args...).CombinedOutput() // a plan with changes has exit status 2
	var plan struct {
		Views []struct {
			Names []struct {
				Host  string
				After []struct{ Values []string }
			}
		}
	}
	if err := json.Unmarshal(out, &plan); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	for _, v := range plan.Views {
		records := map[string]string{}
		for _, n := range v.Names {
			if len(n.After) > 0 {
				records[n.Host] = fmt.Sprint(n.After)
			}
		}
		views = append(views, records)
	}
	return views
}

func randomInstance(r *rand.Rand, name string) string {
	args := []string{"--provider=inmemory"}
	sources := []string{"ingress", "service", "gateway-httproute", "crd"}
	order := r.Perm(len(sources))
	count := 2 + r.IntN(3) // two to four sources
	for _, i := range order[:count] {
		args = append(args, "--source="+sources[i])
	}

	// Each row is a flag, followed by its possible values. One flag in five is set.
	for _, choices := range [][]string{
		{"ingress-class", "a", "b"}, {"namespace", "a", "b"}, {"service-type-filter", "LoadBalancer", "ExternalName"},
		{"label-filter", "tier=a", "tier notin (a)", "!tier"}, {"annotation-filter", "tier", "tier in (a, b)", "tier notin (b)"},
		{"gateway-name", "a", "b"}, {"gateway-namespace", "a"}, {"gateway-label-filter", "tier=a", "tier notin (a)"},
		{"domain-filter", "example.org", "sub.example.org", ".sub.example.org"}, {"exclude-domains", "sub.example.org"},
		{"target-net-filter", "10.0.0.0/8"}, {"exclude-target-net", "10.1.0.0/16"},
		{"default-targets", "203.0.113.10', '--force-default-targets"}, // the quotes make this two arguments in the YAML below
	} {
		if r.IntN(5) == 0 {
			filter, values := choices[0], choices[1:]
			args = append(args, "--"+filter+"="+oneOf(r, values...))
		}
	}
	return fmt.Sprintf("{apiVersion: apps/v1, kind: Deployment, metadata: {name: %s}, spec: {template: {spec: "+
		"{containers: [{name: dns, image: 'external-dns:%s', args: ['%s']}]}}}}",
		name, oneOf(r, "v0.22.0", "v0.24.0"), strings.Join(args, "', '"))
}

// randomObjects returns two Gateways, and objects of which some share a host with others of their kind.
func randomObjects(r *rand.Rand) string {
	var b strings.Builder
	for _, g := range []struct{ name, address string }{{"a", "10.1.1.1"}, {"b", "198.51.100.200"}} {
		fmt.Fprintf(&b, "---\n{apiVersion: gateway.networking.k8s.io/v1, kind: Gateway, metadata: {name: %s, namespace: %[1]s, "+
			"labels: {tier: %[1]s}}, spec: {gatewayClassName: envoy, addresses: [{value: %s}], "+
			"listeners: [{name: web, protocol: HTTP, port: 80, allowedRoutes: {namespaces: {from: All}}}]}}\n", g.name, g.address)
	}

	const onA, onB = "{namespace: a, name: a}", "{namespace: b, name: b}"
	const objectCount, hostCount = 60, 40
	for i := range objectCount {
		kinds := []string{
			"networking.k8s.io/v1, kind: Ingress, spec: {ingressClassName: " + oneOf(r, "a", "b") + ", rules: [{host: HOST}]}, " +
				"status: {loadBalancer: {ingress: [{ip: ADDRESS}]}}",
			"v1, kind: Service, spec: {type: LoadBalancer, loadBalancerIP: ADDRESS, ports: [{port: 80}]}",
			"v1, kind: Service, spec: {type: ExternalName, externalName: example.net}",
			"externaldns.k8s.io/v1alpha1, kind: DNSEndpoint, spec: {endpoints: [{dnsName: HOST, recordType: A, targets: [ADDRESS]}]}",
			"gateway.networking.k8s.io/v1, kind: HTTPRoute, spec: {hostnames: [HOST], parentRefs: [" + oneOf(r, onA, onB, onA+", "+onB) + "]}",
		}
		host := fmt.Sprintf("h%d.%sexample.org", i%hostCount, oneOf(r, "", "sub."))
		address := fmt.Sprint(oneOf(r, "10.0.0.", "10.1.0.", "198.51.100."), i+2)
		objectNamespace := oneOf(r, "a", "b")
		label := oneOf(r, "", "tier: a", "tier: b")
		annotation := oneOf(r, "", "tier: a", "tier: b")
		object := fmt.Sprintf("---\n{apiVersion: %s, metadata: {name: o%d, namespace: %s, labels: {%s}, "+
			"annotations: {external-dns.kubernetes.io/hostname: HOST, %s}}}\n",
			kinds[i%len(kinds)], i, objectNamespace, label, annotation)
		b.WriteString(strings.NewReplacer("HOST", host, "ADDRESS", address).Replace(object))
	}
	return b.String()
}
