package charts_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/yaml"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/release/manual"
)

const (
	plainVersion = "v1.34.1"
	k3sVersion   = "v1.34.1+k3s1"
	eksVersion   = "v1.34.1-eks-113cf36"
	gkeVersion   = "v1.34.1-gke.2190000"

	bareService  = "LoadBalancer UDP TCP"
	plainService = bareService + " internal"
	eksService   = "LoadBalancer UDP Local internal"
	gkeService   = "LoadBalancer UDP internal"
)

// serverValues returns the values files for a chart with a name server. service has the values of its Service, in one line.
func serverValues(t *testing.T, chart, service string) string {
	t.Helper()
	if chart == "webhook" {
		return valuesFile(t, "{image: {repository: dns}, zones: [example.org], backend: {coredns: {}}, coredns: {service: "+service+"}}")
	}
	return "testdata/" + chart + "/least.yaml," + valuesFile(t, "service: "+service)
}

// serverServices returns the name of the name server's Service, by chart.
func serverServices() map[string]string {
	return map[string]string{"webhook": "edge-webhook-dns", "nameserver": "edge-nameserver", "central-dns": "edge-central-dns"}
}

// internalAnnotations returns the annotation and its value that make a load balancer internal, by cloud.
func internalAnnotations() map[string][2]string {
	return map[string][2]string{
		"aks":       {"service.beta.kubernetes.io/azure-load-balancer-internal", "true"},
		"auto-mode": {"service.beta.kubernetes.io/aws-load-balancer-scheme", "internal"},
		"eks":       {"service.beta.kubernetes.io/aws-load-balancer-internal", "true"},
		"gke":       {"networking.gke.io/load-balancer-type", "Internal"},
	}
}

// internalIn returns the sorted clouds in which the load balancer of a Service is internal.
func internalIn(s *corev1.Service) (clouds []string) {
	for cloud, annotation := range internalAnnotations() {
		if s.Annotations[annotation[0]] == annotation[1] {
			clouds = append(clouds, cloud)
		}
	}
	slices.Sort(clouds)
	return clouds
}

// exposure describes how clients reach a Service. If it is only internal in some clouds, the description lists them.
func exposure(s *corev1.Service) string {
	words := []string{string(s.Spec.Type)}
	for _, port := range s.Spec.Ports {
		words = append(words, string(port.Protocol))
		if s.Spec.Type == corev1.ServiceTypeNodePort && port.NodePort != 0 {
			words = append(words, fmt.Sprint(port.NodePort))
		}
	}
	if s.Spec.ExternalTrafficPolicy == corev1.ServiceExternalTrafficPolicyLocal {
		words = append(words, "Local")
	}
	if clouds := internalIn(s); len(clouds) == len(internalAnnotations()) {
		words = append(words, "internal")
	} else {
		words = append(words, clouds...)
	}
	words = append(words, s.Spec.ExternalIPs...)
	return strings.TrimSpace(strings.Join(append(words, s.Spec.LoadBalancerIP), " "))
}

func TestTheServiceOfANameServerFitsThePlatform(t *testing.T) {
	for _, c := range []struct{ chart, version, service, want string }{
		{"webhook", plainVersion, "{}", plainService},
		{"webhook", "v1.34.1+rke2r1", "{}", plainService},
		{"webhook", eksVersion, "{}", eksService},
		{"webhook", gkeVersion, "{}", gkeService},
		{"central-dns", eksVersion, "{}", eksService},
		{"nameserver", gkeVersion, "{protocols: [UDP]}", gkeService},
		{"webhook", gkeVersion, "{annotations: {team: dns}}", gkeService},
		{"webhook", gkeVersion, "{annotations: {networking.gke.io/load-balancer-type: External}}", "LoadBalancer UDP aks auto-mode eks"},
		{"webhook", gkeVersion, "{annotations: {cloud.google.com/l4-rbs: enabled}}", bareService},
		{"webhook", eksVersion, "{annotations: {service.beta.kubernetes.io/aws-load-balancer-type: external}}", plainService},
		{"webhook", eksVersion, "{type: ClusterIP, nodePort: 30053, externalTrafficPolicy: Local}", "ClusterIP UDP TCP"},
		{"webhook", k3sVersion, "{loadBalancerClass: kube-vip.io/kube-vip-class}", plainService},
		{"nameserver", k3sVersion, "{platform: other}", bareService},
		{"webhook", plainVersion, "{platform: other}", bareService},
		{"webhook", plainVersion, "{platform: other, scope: internal}", plainService},
		{"webhook", plainVersion, "{scope: public}", bareService},
		{"webhook", eksVersion, "{scope: public}", "LoadBalancer UDP Local"},
		{"nameserver", plainVersion, "{}", bareService},
		{"nameserver", plainVersion, "{scope: internal}", plainService},
		{"nameserver", plainVersion, "{platform: aks}", plainService},
		// With --reuse-values, an upgrade lacks the values that the former version did not have.
		{
			"webhook", plainVersion, "{scope: null, platform: null, protocols: null, labels: null, externalIPs: null, nodePort: null}",
			plainService,
		},
	} {
		r := render(t, chartDir(t, c.chart), serverValues(t, c.chart, c.service), "--kube-version", c.version)
		if got := exposure(get[corev1.Service](r, "Service", serverServices()[c.chart])); got != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}

// helm template renders like Argo CD, without a cluster.
func TestOnlyPublicDNSHasAPublicLoadBalancer(t *testing.T) {
	examples, err := filepath.Glob(exampleFile("*"))
	if err != nil {
		t.Fatal(err)
	}
	dir, count := chartDir(t, "spokedns"), map[bool]int{}
	for _, example := range examples {
		for _, s := range all[corev1.Service](render(t, dir, example), "Service") {
			if s.Spec.Type != corev1.ServiceTypeLoadBalancer {
				continue
			}
			isPublic := strings.HasPrefix(s.Labels["helm.sh/chart"], "publicDNS")
			count[isPublic]++
			if clouds := internalIn(s); isPublic && len(s.Annotations) > 0 || !isPublic && len(clouds) < len(internalAnnotations()) {
				t.Errorf("%s: Service %s is internal in %q", caseName(example), s.Name, clouds)
			}
		}
	}
	if count[true] == 0 || count[false] == 0 {
		t.Errorf("the examples have %d public and %d internal load balancers", count[true], count[false])
	}
}

func TestOneValueOpensTheCenterToOtherNetworks(t *testing.T) {
	for set, want := range map[string][]string{
		"centralDNS.service.scope=public":                                        {"public", "public"},
		"centralDNS.service.scope=public,centralDNS.etcd.service.scope=internal": {"public", "internal"},
		"centralDNS.etcd.service.scope=public":                                   {"internal", "public"},
	} {
		r := render(t, chartDir(t, "spokedns"), exampleFile("landscape-center"), "--set", set)
		for i, name := range []string{"edge-central-dns", "edge-central-dns-etcd"} {
			s := get[corev1.Service](r, "Service", name)
			isPublic := len(internalIn(s)) == 0 && s.Annotations[internalAnnotations()["auto-mode"][0]] == "internet-facing"
			if isPublic != (want[i] == "public") || !isPublic && !strings.Contains(exposure(s), "internal") {
				t.Errorf("%s: want %s %s, got %q", set, name, want[i], s.Annotations)
			}
		}
	}
}

func TestEtcdIsNotMoreOpenThanTheNameServerThatMakesItPublic(t *testing.T) {
	r := render(t, chartDir(t, "spokedns"), exampleFile("landscape-center"),
		"--set", "centralDNS.service.scope=public,centralDNS.service.loadBalancerSourceRanges={198.51.100.0/24}")
	if got := get[corev1.Service](r, "Service", "edge-central-dns-etcd").Spec.LoadBalancerSourceRanges; len(got) != 1 {
		t.Errorf("got the ranges %q, want those of the name server", got)
	}
}

// Auto Mode ignores the annotations of the built-in controller. A changed scheme would replace a load balancer and its addresses.
func TestEKSAutoModeGetsItsOwnAnnotations(t *testing.T) {
	const prefix = "service.beta.kubernetes.io/aws-load-balancer-"
	for annotations, wantScheme := range map[string]string{
		"{}": "internal", "{" + prefix + `internal: "false"}`: "", "{" + prefix + "scheme: internet-facing}": "internet-facing",
	} {
		for chart, name := range serverServices() {
			r := render(t, chartDir(t, chart), serverValues(t, chart, "{platform: eks, annotations: "+annotations+"}"))
			got := get[corev1.Service](r, "Service", name).Annotations
			if got[prefix+"scheme"] != wantScheme || got[prefix+"attributes"] != "load_balancing.cross_zone.enabled=true" {
				t.Errorf("%s with %s: got %q", chart, annotations, got)
			}
		}
	}
}

// Argo CD passes the cluster's APIs, and its version without the suffix.
func TestK3sIsRecognizedWithArgoCD(t *testing.T) {
	for _, c := range []struct {
		version, service string
		isRefused        bool
	}{
		{plainVersion, "{}", true},
		{plainVersion, "{platform: other}", false},
		{plainVersion, "{type: NodePort}", false},
		{"v1.34.1+rke2r1", "{}", false},
	} {
		for chart := range serverServices() {
			_, err := helm(t, "template", "edge", chartDir(t, chart), "--values", serverValues(t, chart, c.service),
				"--kube-version", c.version, "--api-versions", "k3s.cattle.io/v1")
			if (err != nil) != c.isRefused || err != nil && !strings.Contains(err.Error(), "ServiceLB") {
				t.Errorf("%s, %+v: got %v", chart, c, err)
			}
		}
	}
}

func TestAnUnusableLoadBalancerIsRefusedWithTheValueToSet(t *testing.T) {
	dir := chartDir(t, "spokedns")
	for _, c := range []struct{ example, version, set, want string }{
		{"own-names", k3sVersion, "", "Set webhook.coredns.service.type: NodePort"},
		{"zones-as-objects", k3sVersion, "", "Set publicDNS.service.type: NodePort"},
		{"landscape-center", k3sVersion, "", "Set centralDNS.service.type: NodePort"},
		{"zones-as-objects", eksVersion, "", "set publicDNS.service.platform: eks"},
		{"landscape-center", eksVersion, "", "centralDNS.service.loadBalancerIP: must be empty"},
		{"landscape-center", gkeVersion, "centralDNS.server.tlsSecret=tls", "centralDNS.service.protocols: must have TCP"},
	} {
		_, err := manifest(t, dir, dir+"/examples/"+c.example+".yaml", "--kube-version", c.version, "--set", c.set)
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}

func TestLoadBalancers(t *testing.T) {
	s := startServer(t)
	s.ensureNamespace(namespace)
	t.Run("the documented values are accepted", func(t *testing.T) { s.on(t).acceptsPlatformValues(t) })
	t.Run("an upgrade keeps the Service", func(t *testing.T) { s.on(t).keepsLoadBalancers(t) })
	t.Run("k3s needs another load balancer", func(t *testing.T) { s.on(t).detectsServiceLB(t) })
}

// The values must give the same Service with Argo CD, which removes the platform from the version.
func (s server) acceptsPlatformValues(t *testing.T) {
	expected := []struct{ version, want string }{
		{plainVersion, bareService},
		{plainVersion, plainService + " 10.0.0.53"},
		{k3sVersion, "NodePort UDP TCP 10.0.0.11"},
		{k3sVersion, plainService},
		{eksVersion, eksService},
		{eksVersion, plainService},
		{gkeVersion, gkeService + " 10.0.0.53"},
		{gkeVersion, bareService},
		{plainVersion, plainService},
		{plainVersion, "NodePort UDP 30053 TCP 30053"},
		{plainVersion, "LoadBalancer UDP internal"},
	}
	loadBalancers, _, _ := strings.Cut(readFile(t, stack.Root(), "docs", "platforms.md"), "\n## Registries\n")
	blocks := manual.Blocks(loadBalancers)
	if len(blocks) != len(expected) {
		t.Fatalf("the page has %d blocks, want %d", len(blocks), len(expected))
	}
	for i, block := range blocks {
		var shown struct{ Service json.RawMessage }
		if err := yaml.UnmarshalStrict([]byte(block.Text), &shown); err != nil {
			t.Fatal(err)
		}
		for chart, name := range serverServices() {
			dir, values := chartDir(t, chart), serverValues(t, chart, string(shown.Service))
			r := render(t, dir, values, "--kube-version", expected[i].version)
			service := get[corev1.Service](r, "Service", name)
			diff := cmp.Diff(service, get[corev1.Service](render(t, dir, values), "Service", name))
			want := expected[i].want
			if isPublic := chart == "nameserver" && !strings.Contains(block.Text, "platform:") && !strings.Contains(block.Text, "scope:"); isPublic {
				want = strings.Replace(want, " internal", "", 1)
			}
			if got := exposure(service); got != want || diff != "" {
				t.Errorf("line %d, %s: got %s, want %s. Without the version:\n%s", block.Line, chart, got, want, diff)
			}
			dryRun := metav1.CreateOptions{DryRun: []string{metav1.DryRunAll}}
			if _, err := s.client.CoreV1().Services(namespace).Create(t.Context(), service, dryRun); err != nil {
				t.Errorf("line %d, %s: %v", block.Line, chart, err)
			}
		}
	}
}

// An installation with the plain version stands for one with a chart that did not know platforms. With the platform other, it has no scope.
func (s server) keepsLoadBalancers(t *testing.T) {
	for _, c := range []struct{ installed, firstValues, upgraded, want string }{
		{plainVersion, "{platform: other}", k3sVersion, bareService},
		{plainVersion, "{}", eksVersion, plainService},
		{eksVersion, "{}", eksVersion, eksService},
		{gkeVersion, "{}", gkeVersion, gkeService},
	} {
		var specs []corev1.ServiceSpec
		for _, step := range []struct{ version, values string }{{c.installed, c.firstValues}, {c.upgraded, "{}"}} {
			output, err := s.installOn(step.version, step.values)
			if err != nil || strings.Contains(output, "an internal load balancer with only UDP") == strings.Contains(c.want, "TCP") {
				t.Fatalf("%+v: %v:\n%s", c, err, output)
			}
			service, err := s.client.CoreV1().Services(namespace).Get(t.Context(), "edge-webhook-dns", metav1.GetOptions{})
			if err != nil || exposure(service) != c.want {
				t.Fatalf("%+v: got %s, %v", c, exposure(service), err)
			}
			specs = append(specs, service.Spec)
		}
		if diff := cmp.Diff(specs[0], specs[1]); diff != "" {
			t.Errorf("%+v: the upgrade has changed the Service:\n%s", c, diff)
		}
		if _, err := s.installOn(c.upgraded, "{}", "--dry-run=client"); err != nil {
			t.Errorf("%+v: %v", c, err)
		}
		if err := s.helmWithoutHooks("uninstall", "edge"); err != nil {
			t.Fatal(err)
		}
	}
}

func (s server) detectsServiceLB(t *testing.T) {
	if _, err := s.installOn(k3sVersion, "{type: NodePort}"); err != nil {
		t.Fatal(err)
	}
	for _, disabled := range []string{"traefik", "traefik,servicelb"} {
		node := &corev1.Node{ObjectMeta: metav1.ObjectMeta{
			GenerateName: "server-", Annotations: map[string]string{"k3s.io/node-args": `["server","--disable","` + disabled + `"]`},
		}}
		if _, err := s.client.CoreV1().Nodes().Create(t.Context(), node, metav1.CreateOptions{}); err != nil {
			t.Fatal(err)
		}
		if _, err := s.installOn(k3sVersion, "{type: LoadBalancer}"); (err == nil) != strings.Contains(disabled, "servicelb") {
			t.Errorf("without %s: got %v", disabled, err)
		}
	}
}

// installOn installs or upgrades the cluster's own name server through a proxy that reports another version of the API server.
func (s server) installOn(version, service string, flags ...string) (string, error) {
	s.Helper()
	target, err := url.Parse(s.api.Config.Host)
	if err != nil {
		s.Fatal(err)
	}
	proxy := httputil.NewSingleHostReverseProxy(target)
	if proxy.Transport, err = rest.TransportFor(s.api.Config); err != nil {
		s.Fatal(err)
	}
	mux := http.NewServeMux()
	mux.Handle("/", proxy)
	mux.HandleFunc("/version", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintf(w, `{"gitVersion": %q}`, version) })
	front := httptest.NewServer(mux)
	defer front.Close()
	return helm(s.T, append([]string{
		"upgrade", "--install", "edge", chartDir(s.T, "webhook"), "--values", serverValues(s.T, "webhook", service),
		"--no-hooks", "--namespace", namespace, "--kubeconfig", s.api.Kubeconfig, "--kube-apiserver", front.URL,
	}, flags...)...)
}
