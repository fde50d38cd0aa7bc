package charts_test

import (
	"net"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/spokedns/spokedns/e2e/stack"
)

func overlayFile(name string) string {
	return filepath.Join(stack.Root(), "charts", "spokedns", "values-"+name+".yaml")
}

// Every example, and every variant of one, is rendered with every values file that can be added.
func TestExamplesWorkInCombination(t *testing.T) {
	variants := []string{piholeAlone}
	for file, e := range expectedAnswers() {
		if e.base != "" {
			variants = append(variants, exampleFile(e.base)+","+exampleFile(file))
		}
	}
	combinations := cases(t, "spokedns")
	for _, variant := range variants {
		combinations = append(combinations, variant, variant+","+overlayFile("development"), variant+","+overlayFile("production"))
	}
	dir := chartDir(t, "spokedns")
	for _, values := range combinations {
		t.Run(caseName(values), func(t *testing.T) {
			r := render(t, dir, values)
			for _, pod := range pods(r) {
				expectDistinctPorts(t, pod)
				expectIngressToExistingPorts(r, pod)
				if pod.Name == "edge-webhook" {
					expectConnectionsOfWebhook(r, pod)
					expectPermissionsForSources(r, pod)
				}
			}
		})
	}
}

// listeningPorts returns the ports that a container declares, or has in its flags and variables.
func listeningPorts(c corev1.Container) []string {
	settings := slices.Clone(c.Args)
	for _, e := range c.Env {
		settings = append(settings, e.Name+"="+e.Value)
	}
	// For example, --listen=127.0.0.1:8887 or SERVER_PORT=8889.
	ports := submatches(`(?im)(?:listen|addr|address|port)=(?:[0-9.]*:)?(\d+)$`, strings.Join(settings, "\n"))
	if slices.Contains(c.Args, "--webhook-server") {
		ports = append(ports, "8888") // fixed in external-dns
	}
	for _, p := range c.Ports {
		ports = append(ports, strconv.Itoa(int(p.ContainerPort)))
	}
	return ports
}

func containersOf(pod *corev1.Pod) []corev1.Container {
	return slices.Concat(pod.Spec.InitContainers, pod.Spec.Containers)
}

func expectDistinctPorts(t *testing.T, pod *corev1.Pod) {
	t.Helper()
	users := map[string]string{}
	for _, c := range containersOf(pod) {
		for _, port := range listeningPorts(c) {
			if other, isUsed := users[port]; isUsed && other != c.Name {
				t.Errorf("%s: %s and %s listen on port %s", pod.Name, other, c.Name, port)
			}
			users[port] = c.Name
		}
	}
}

const noSuchPort = 0

// portOf returns the number of a port that a pod declares or probes, or noSuchPort.
func portOf(pod *corev1.Pod, port intstr.IntOrString) int32 {
	for _, c := range containersOf(pod) {
		for _, p := range c.Ports {
			if p.Name == port.String() || p.ContainerPort == port.IntVal {
				return p.ContainerPort
			}
		}
		for _, probe := range []*corev1.Probe{c.LivenessProbe, c.ReadinessProbe} {
			if probe != nil && probe.HTTPGet != nil && probe.HTTPGet.Port == port {
				return port.IntVal
			}
		}
	}
	return noSuchPort
}

// selects reports whether a selector, which can be absent, matches the labels.
func selects(selector *metav1.LabelSelector, set labels.Set) bool {
	if selector == nil {
		return true
	}
	converted, err := metav1.LabelSelectorAsSelector(selector)
	return err == nil && converted.Matches(set)
}

// policiesOf returns the NetworkPolicies that restrict a pod's connections in one direction.
func policiesOf(r release, pod *corev1.Pod, direction networkingv1.PolicyType) []*networkingv1.NetworkPolicy {
	return slices.DeleteFunc(all[networkingv1.NetworkPolicy](r, "NetworkPolicy"), func(p *networkingv1.NetworkPolicy) bool {
		applies := selects(&p.Spec.PodSelector, pod.Labels) && slices.Contains(p.Spec.PolicyTypes, direction)
		return !applies
	})
}

func expectIngressToExistingPorts(r release, pod *corev1.Pod) {
	for _, policy := range policiesOf(r, pod, networkingv1.PolicyTypeIngress) {
		for _, rule := range policy.Spec.Ingress {
			for _, port := range rule.Ports {
				if portOf(pod, *port.Port) == noSuchPort {
					r.t.Errorf("NetworkPolicy %s allows port %s, which %s does not have", policy.Name, port.Port, pod.Name)
				}
			}
		}
	}
}

// expectConnection checks that the NetworkPolicies of both pods allow a TCP connection.
func expectConnection(r release, from, to *corev1.Pod, port int32) {
	for _, policy := range policiesOf(r, from, networkingv1.PolicyTypeEgress) {
		matches := func(rule networkingv1.NetworkPolicyEgressRule) bool {
			return allowsTCPPort(rule.Ports, to, port) && allowsPeer(rule.To, to)
		}
		if !slices.ContainsFunc(policy.Spec.Egress, matches) {
			r.t.Errorf("%s has no egress to port %d of %s", from.Name, port, to.Name)
		}
	}
	for _, policy := range policiesOf(r, to, networkingv1.PolicyTypeIngress) {
		matches := func(rule networkingv1.NetworkPolicyIngressRule) bool {
			return allowsTCPPort(rule.Ports, to, port) && allowsPeer(rule.From, from)
		}
		if !slices.ContainsFunc(policy.Spec.Ingress, matches) {
			r.t.Errorf("port %d of %s has no ingress from %s", port, to.Name, from.Name)
		}
	}
}

// allowsTCPPort reports whether a rule's ports include a port of the server, by name or by number. A rule without ports allows all.
func allowsTCPPort(allowed []networkingv1.NetworkPolicyPort, server *corev1.Pod, port int32) bool {
	if port == noSuchPort {
		return false
	}
	return len(allowed) == 0 || slices.ContainsFunc(allowed, func(p networkingv1.NetworkPolicyPort) bool {
		return *p.Protocol == corev1.ProtocolTCP && portOf(server, *p.Port) == port
	})
}

// allowsPeer reports whether a rule's peers include the pod. A rule without peers allows all.
func allowsPeer(allowed []networkingv1.NetworkPolicyPeer, pod *corev1.Pod) bool {
	if len(allowed) == 0 {
		return true
	}
	return slices.ContainsFunc(allowed, func(p networkingv1.NetworkPolicyPeer) bool {
		inNamespace := selects(p.NamespaceSelector, labels.Set{corev1.LabelMetadataName: namespace})
		return p.IPBlock == nil && inNamespace && selects(p.PodSelector, pod.Labels)
	})
}

// expectConnectionsOfWebhook checks the connections to the leader, and to the release's Services that the configuration names.
func expectConnectionsOfWebhook(r release, webhook *corev1.Pod) {
	const statusPort = 8080
	expectConnection(r, webhook, webhook, statusPort) // from another replica to the leader
	expectConnection(r, get[corev1.Pod](r, "Pod", "edge-webhook-test"), webhook, statusPort)
	config := get[corev1.ConfigMap](r, "ConfigMap", "edge-webhook").Data["config.yaml"]
	for _, service := range all[corev1.Service](r, "Service") {
		for _, port := range service.Spec.Ports {
			if !strings.Contains(config, net.JoinHostPort(service.Name, strconv.Itoa(int(port.Port)))) {
				continue
			}
			server := podBehind(r, service)
			expectConnection(r, webhook, server, portOf(server, port.TargetPort))
		}
	}
}

func podBehind(r release, service *corev1.Service) *corev1.Pod {
	for _, pod := range pods(r) {
		// The StatefulSet controller adds this label, by which a Service can select the first pod.
		pod.Labels["statefulset.kubernetes.io/pod-name"] = pod.Name + "-0"
		if matchesSelector(pod.Labels, service.Spec.Selector) {
			return pod
		}
	}
	r.t.Fatalf("Service %s selects no pod", service.Name)
	return nil
}

// expectPermissionsForSources checks that both programs may read the objects of the sources, and not those of other sources.
func expectPermissionsForSources(r release, webhook *corev1.Pod) {
	args := container(r.t, webhook.Spec, "external-dns").Args
	for _, role := range []string{"dns:edge-webhook", "dns:edge-webhook:external-dns"} {
		permissions := flattenRules(get[rbacv1.ClusterRole](r, "ClusterRole", role).Rules)
		for source, resource := range map[string]string{
			"ingress": "ingresses.networking.k8s.io", "service": "services.", "crd": "dnsendpoints.externaldns.k8s.io",
			"gateway-httproute": "httproutes.gateway.networking.k8s.io", "traefik-proxy": "ingressroutes.traefik.io",
		} {
			wantWatch := slices.Contains(args, "--source="+source)
			mayWatch := slices.Contains(permissions, "watch "+resource+" *")
			if wantWatch != mayWatch {
				r.t.Errorf("source %s is read: %t, but %s has %q", source, wantWatch, role, permissions)
			}
		}
	}
}

// For GitOps, a release must always render the same, and have no rollback hooks. For OpenShift, the documented values must remove fixed
// user IDs and allow its DNS. The three examples together have all charts.
func TestReleasesSuitGitOpsAndOpenShift(t *testing.T) {
	page := readFile(t, stack.Root(), "docs", "platforms.md")
	documentedValues := submatches("(?s)## OpenShift.*?```yaml(.*?)```", page)[0]
	openShift := valuesFile(t, documentedValues)
	dir := chartDir(t, "spokedns")
	for _, example := range []string{"nothing-yet", "changing-address", "landscape-center"} {
		values := exampleFile(example) + "," + overlayFile("production") + "," + openShift
		r := render(t, dir, values)
		if diff := cmp.Diff(r.objects, render(t, dir, values).objects); diff != "" {
			t.Errorf("%s: the second rendering differs:\n%s", example, diff)
		}
		for _, u := range r.objects {
			if strings.Contains(u.GetAnnotations()["helm.sh/hook"], "rollback") {
				t.Errorf("%s can block a rollback", u.GetName())
			}
		}
		for _, pod := range pods(r) {
			c := pod.Spec.SecurityContext
			hasFixedIDs := c.RunAsUser != nil || c.FSGroup != nil // OpenShift assigns them
			if hasFixedIDs || !*c.RunAsNonRoot {
				t.Errorf("%s has the security context %v", pod.Name, c)
			}
			for _, policy := range policiesOf(r, pod, networkingv1.PolicyTypeEgress) {
				allowsAll := len(policy.Spec.Egress[0].To)+len(policy.Spec.Egress[0].Ports) == 0
				if !allowsAll && !strings.Contains(policy.String(), "openshift-dns") {
					t.Errorf("%s cannot resolve names", pod.Name)
				}
			}
		}
	}
}
