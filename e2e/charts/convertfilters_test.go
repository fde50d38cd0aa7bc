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
	program := stack.WebhookProgram(t)
	chart := chartDir(t, "spokedns")
	compared := 0
	for seed := range *convertedPairs {
		r := rand.New(rand.NewPCG(seed, 0))
		objects := yamlFile(t, randomObjects(r))
		instances := []string{randomInstance(r, "a"), randomInstance(r, "b")}
		values, err := exec.CommandContext(t.Context(), program, "convert", "--zone=example.org",
			"--like="+yamlFile(t, instances[0]), "--like="+yamlFile(t, instances[1])).Output()
		// The objects share hosts between namespaces, which external-dns allows.
		rendered, renderErr := manifest(t, chart, valuesFile(t, string(values)), "--set", "webhook.config.names.exclusive=false")
		if err != nil || renderErr != nil {
			t.Fatalf("%s: %v, %v", instances, err, renderErr)
		}

		views := plannedRecords(t, program, rendered, "--file="+objects)
		for i, instance := range instances {
			want := plannedRecords(t, program, instance, "--file="+objects, "--zone=example.org", "--no-exclusive-names")[0] // its only view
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
	args = append([]string{"plan", "-ojson", "--like=" + yamlFile(t, release)}, args...)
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

// randomInstance returns the Deployment of an external-dns with random sources and filters.
func randomInstance(r *rand.Rand, name string) string {
	const deployment = `apiVersion: apps/v1
kind: Deployment
metadata: {name: %s}
spec:
  template:
    spec:
      containers:
        - name: dns
          image: external-dns:%s
          args: ['%s']
`
	args := []string{"--provider=inmemory"}
	args = append(args, randomSourceFlags(r)...)
	args = append(args, randomFilterFlags(r)...)
	return fmt.Sprintf(deployment, name, oneOf(r, "v0.22.0", "v0.24.0"), strings.Join(args, "', '"))
}

// randomSourceFlags selects two to four sources.
func randomSourceFlags(r *rand.Rand) (flags []string) {
	sources := []string{"ingress", "service", "gateway-httproute", "crd"}
	order := r.Perm(len(sources))
	count := 2 + r.IntN(3)
	for _, i := range order[:count] {
		flags = append(flags, "--source="+sources[i])
	}
	return flags
}

// randomFilterFlags sets one filter in five.
func randomFilterFlags(r *rand.Rand) (flags []string) {
	maybeSet := func(name string, values ...string) (isSet bool) {
		if r.IntN(5) != 0 {
			return false
		}
		flags = append(flags, name+"="+oneOf(r, values...))
		return true
	}
	maybeSet("--ingress-class", "a", "b")
	maybeSet("--namespace", "a", "b")
	maybeSet("--service-type-filter", "LoadBalancer", "ExternalName")
	maybeSet("--label-filter", "tier=a", "tier notin (a)", "!tier")
	maybeSet("--annotation-filter", "tier", "tier in (a, b)", "tier notin (b)")
	maybeSet("--gateway-name", "a", "b")
	maybeSet("--gateway-namespace", "a")
	maybeSet("--gateway-label-filter", "tier=a", "tier notin (a)")
	maybeSet("--domain-filter", "example.org", "sub.example.org", ".sub.example.org")
	maybeSet("--exclude-domains", "sub.example.org")
	maybeSet("--target-net-filter", "10.0.0.0/8")
	maybeSet("--exclude-target-net", "10.1.0.0/16")
	if maybeSet("--default-targets", "203.0.113.10") {
		flags = append(flags, "--force-default-targets")
	}
	return flags
}

// randomObjects returns two Gateways, and objects of which some share a host with others of their kind.
func randomObjects(r *rand.Rand) string {
	const gateway = `---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata:
  name: %[1]s
  namespace: %[1]s
  labels: {tier: %[1]s}
spec:
  gatewayClassName: envoy
  addresses: [{value: %[2]s}]
  listeners:
    - name: web
      protocol: HTTP
      port: 80
      allowedRoutes:
        namespaces: {from: All}
`
	var b strings.Builder
	fmt.Fprintf(&b, gateway, "a", "10.1.1.1")
	fmt.Fprintf(&b, gateway, "b", "198.51.100.200")

	const gatewayA, gatewayB = "{namespace: a, name: a}", "{namespace: b, name: b}"
	const objectCount, hostCount = 60, 40
	templates := []string{ingressTemplate, loadBalancerTemplate, externalNameTemplate, dnsEndpointTemplate, httpRouteTemplate}
	for i := range objectCount {
		placeholders := strings.NewReplacer(
			"$CLASS", oneOf(r, "a", "b"),
			"$GATEWAYS", oneOf(r, gatewayA, gatewayB, gatewayA+", "+gatewayB),
			"$HOST", fmt.Sprintf("h%d.%s", i%hostCount, oneOf(r, "example.org", "sub.example.org")),
			"$ADDRESS", fmt.Sprint(oneOf(r, "10.0.0.", "10.1.0.", "198.51.100."), i+2),
			"$OBJECT", fmt.Sprint("o", i),
			"$NAMESPACE", oneOf(r, "a", "b"),
			"$LABEL", oneOf(r, "", "tier: a", "tier: b"),
			"$ANNOTATION", oneOf(r, "", "tier: a", "tier: b"),
		)
		b.WriteString(placeholders.Replace(templates[i%len(templates)] + metadataTemplate))
	}
	return b.String()
}

// A random object consists of the template of its kind, and metadataTemplate.
const (
	ingressTemplate = `---
apiVersion: networking.k8s.io/v1
kind: Ingress
spec:
  ingressClassName: $CLASS
  rules: [{host: $HOST}]
status:
  loadBalancer:
    ingress: [{ip: $ADDRESS}]`

	loadBalancerTemplate = `---
apiVersion: v1
kind: Service
spec:
  type: LoadBalancer
  loadBalancerIP: $ADDRESS
  ports: [{port: 80}]`

	externalNameTemplate = `---
apiVersion: v1
kind: Service
spec: {type: ExternalName, externalName: example.net}`

	dnsEndpointTemplate = `---
apiVersion: externaldns.k8s.io/v1alpha1
kind: DNSEndpoint
spec:
  endpoints:
    - {dnsName: $HOST, recordType: A, targets: [$ADDRESS]}`

	httpRouteTemplate = `---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
spec:
  hostnames: [$HOST]
  parentRefs: [$GATEWAYS]`

	metadataTemplate = `
metadata:
  name: $OBJECT
  namespace: $NAMESPACE
  labels: {$LABEL}
  annotations:
    external-dns.kubernetes.io/hostname: $HOST
    $ANNOTATION
`
)
