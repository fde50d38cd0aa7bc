package charts_test

import (
	"fmt"
	"os/exec"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/e2e/stack"
)

func TestIPControllerPermissionsMatchTheDocs(t *testing.T) {
	r := render(t, chartDir(t, "ipcontroller"), "testdata/ipcontroller/least.yaml")
	role := get[rbacv1.Role](r, "Role", "edge-ipcontroller")
	diff := cmp.Diff(flattenRules(documented(t, "kubernetes.md", "spokedns-ipcontroller")), flattenRules(role.Rules))
	if diff != "" || role.Namespace != namespace {
		t.Errorf("in %s: documented -, chart +:\n%s", role.Namespace, diff)
	}
	if n := len(all[rbacv1.Role](r, "Role")) + len(all[rbacv1.ClusterRole](r, "ClusterRole")); n != 1 {
		t.Errorf("%d roles; want the one, by default nothing else is read", n)
	}

	full := render(t, chartDir(t, "ipcontroller"), "testdata/ipcontroller/full.yaml")
	service := get[rbacv1.Role](full, "Role", "site-nginx")
	if diff := cmp.Diff([]string{"get services. nginx"}, flattenRules(service.Rules)); diff != "" || service.Namespace != "ingress" {
		t.Errorf("in %s:\n%s", service.Namespace, diff)
	}
	node := get[rbacv1.ClusterRole](full, "ClusterRole", "dns:site")
	if diff := cmp.Diff([]string{"list nodes. *"}, flattenRules(node.Rules)); diff != "" {
		t.Error(diff)
	}
}

func TestUpdateURLsGetTheirFlagsPermissionsAndPort(t *testing.T) {
	r := render(t, chartDir(t, "ipcontroller"), "testdata/ipcontroller/least.yaml",
		"--set-json", `updateURLs=[{"secretName":"duckdns"},{"secretName":"ntfy","post":"{\"text\": \"$(A), {ipv4}\"}"}]`,
		"--set-json", `networkPolicy.egress={"enabled":true,"apiServerPorts":[6443]}`, "--set", "ipv4.mode=node")
	args := get[appsv1.Deployment](r, "Deployment", "edge-ipcontroller").Spec.Template.Spec.Containers[0].Args
	for _, want := range []string{"--update-urls=duckdns", `--update-urls=ntfy={"text": "$$(A), {ipv4}"}`} {
		if !slices.Contains(args, want) {
			t.Errorf("%q lacks %s", args, want)
		}
	}

	want := append(documented(t, "kubernetes.md", "spokedns-ipcontroller"), documented(t, "kubernetes.md", "spokedns-update-urls")...)
	if diff := cmp.Diff(flattenRules(want), flattenRules(get[rbacv1.Role](r, "Role", "edge-ipcontroller").Rules)); diff != "" {
		t.Errorf("documented -, chart +:\n%s", diff)
	}

	egress := get[networkingv1.NetworkPolicy](r, "NetworkPolicy", "edge-ipcontroller").Spec.Egress
	if !slices.ContainsFunc(egress, func(rule networkingv1.NetworkPolicyEgressRule) bool { return rule.Ports[0].Port.IntVal == 443 }) {
		t.Errorf("port 443 is closed: %v", egress)
	}
}

func TestThePageOfTheIPControllerHasSeveralPorts(t *testing.T) {
	service := get[corev1.Service](render(t, chartDir(t, "ipcontroller"), "testdata/ipcontroller/full.yaml"), "Service", "site")
	var ports []string
	for _, p := range service.Spec.Ports {
		ports = append(ports, fmt.Sprint(p.Name, " ", p.Port, " ", p.TargetPort.StrVal))
	}
	if diff := cmp.Diff([]string{"http 80 http", "http-443 443 http"}, ports); diff != "" {
		t.Error(diff)
	}
}

func TestIPControllerReplicasHaveAntiAffinity(t *testing.T) {
	r := render(t, chartDir(t, "ipcontroller"), "testdata/ipcontroller/least.yaml")
	d := get[appsv1.Deployment](r, "Deployment", "edge-ipcontroller")
	antiAffinity := d.Spec.Template.Spec.Affinity.PodAntiAffinity.PreferredDuringSchedulingIgnoredDuringExecution
	if *d.Spec.Replicas != 2 || len(antiAffinity) != 1 {
		t.Fatalf("%d replicas, %v", *d.Spec.Replicas, antiAffinity)
	}
	if diff := cmp.Diff(d.Spec.Selector.MatchLabels, antiAffinity[0].PodAffinityTerm.LabelSelector.MatchLabels); diff != "" {
		t.Errorf("the anti-affinity does not select the replicas: %s", diff)
	}
}

// ipcontroller runs with the release's flags and service account. It must read the addresses of a Service and a Node, and write them to the
// ConfigMap.
func (s server) runsIPController(t *testing.T) {
	r := render(t, chartDir(t, "ipcontroller"), "testdata/ipcontroller/full.yaml", "--set", "router=")
	s.applyRBAC(r)
	const ipv4, ipv6 = "193.0.14.129", "2001:7fd::1"
	if err := s.api.ApplyYAML(t.Context(), fmt.Sprintf(`
apiVersion: v1
kind: Service
metadata: {name: nginx, namespace: ingress}
spec: {type: LoadBalancer, ports: [{port: 80}]}
status: {loadBalancer: {ingress: [{ip: %s}]}}
---
apiVersion: v1
kind: Node
metadata: {name: node-1}
status: {addresses: [{type: ExternalIP, address: "%s"}]}
`, ipv4, ipv6)); err != nil {
		t.Fatal(err)
	}

	processes := stack.ForTest(t)
	program, err := stack.Program(t.Context(), "ipcontroller")
	if err != nil {
		t.Fatal(err)
	}
	port, err := stack.FreePort()
	if err != nil {
		t.Fatal(err)
	}
	args := get[appsv1.Deployment](r, "Deployment", "site").Spec.Template.Spec.Containers[0].Args
	cmd := exec.Command(program, append(args, "--kubeconfig="+s.kubeconfig("wan"), fmt.Sprintf("--listen=127.0.0.1:%d", port))...)
	cmd.Env = []string{"POD_NAMESPACE=" + namespace, "POD_NAME=site-0", "NODE_NAME=node-1"}
	if _, err := processes.Start(t.Context(), "ipcontroller", nil, cmd); err != nil {
		t.Fatal(err)
	}

	var cm *corev1.ConfigMap
	deadline := time.Now().Add(time.Minute)
	for time.Now().Before(deadline) {
		cm, err = s.client.CoreV1().ConfigMaps(namespace).Get(t.Context(), "wan", metav1.GetOptions{})
		if err == nil && cm.Data["ipv4"] == ipv4 && cm.Data["ipv6"] == ipv6 {
			return
		}
		time.Sleep(100 * time.Millisecond)
	}
	t.Errorf("ConfigMap: %v, %v; want %s and %s", cm.Data, err, ipv4, ipv6)
}

func TestTheIPControllerChartRefusesWrongValues(t *testing.T) {
	expectRejected(t, "ipcontroller", "testdata/ipcontroller/least.yaml", []wrong{
		{`replica=3`, "replica"},
		{`replicas=0`, "replicas"},
		{`replicas="two"`, "replicas"},
		{`configmap=a`, "configmap"},
		{`configMap=Wan_IP`, "configMap"},
		{`lease=`, "lease"},
		{`image.repository=`, "image.repository"},
		{`image.pullPolicy=always`, "pullPolicy"},
		{`ipv4.mode=stun`, "mode"},
		{`ipv4.mode=prefix`, "mode"},
		{`ipv4.mode=off`, "ipv4.mode"},
		{`ipv4.mode=interface`, "hostNetwork"},
		{`ipv6={"mode":"prefix","hostId":"::53","interface":"eth0"}`, "hostNetwork"},
		{`ipv4.mode=service`, "ipv4.service"},
		{`ipv4.service=nginx`, "service"},
		{`ipv4.address=example.org`, "address"},
		{`ipv4.sources=["https://a.example.org"]`, "sources"},
		{`ipv4.sources="a=https://a.example.org"`, "sources"},
		{`ipv4.hostId=::53`, "hostId"},
		{`ipv6.address=192.0.2.1`, "address"},
		{`ipv6.mode=prefix`, "ipv6.hostId"},
		{`ipv6.hostId=53`, "hostId"},
		{`ipv6.prefixBits=128`, "prefixBits"},
		{`need=0`, "need"},
		{`router=192.168.0.1`, "router"},
		{`router=pcp://192.168.0.1`, "router"},
		{`hostNetwork="true"`, "hostNetwork"},
		{`extraArgs=["need=2"]`, "extraArgs"},
		{`logLevel=warning`, "logLevel"},
		{`service.port=0`, "port"},
		{`service.extraPorts=[0]`, "extraPorts"},
		{`service.type=ExternalName`, "type"},
		{`names=["*.example.org"]`, "names"},
		{`nameServers=["ns.example.org"]`, "nameServers"},
		{`updateURLs=["duckdns"]`, "updateURLs"},
		{`updateURLs=[{"url":"https://a.example.org"}]`, "secretName"},
		{`updateURLs=[{"secretName":"a"},{"secretName":"a"}]`, "updateURLs[1].secretName: a: must be listed only once"},
		{`updateURLs=[{"secretName":"a","post":"{ip}"}]`, "updateURLs[0].post: placeholder {ip}: must be {ipv4} or {ipv6}"},
		{`resources={"limit":{}}`, "limit"},
		{`networkPolicy.egress.apiServerPorts=[]`, "apiServerPorts"},
		{`prometheusRule.runbookURL=x`, "runbookURL"},
	})
}

func TestIPControllerOpensItsPagesOnlyOnRequest(t *testing.T) {
	for set, want := range map[string]bool{"": false, "openPages=true": true, "service.type=LoadBalancer": true} {
		r := render(t, chartDir(t, "ipcontroller"), "testdata/ipcontroller/least.yaml", "--set", set)
		env := get[appsv1.Deployment](r, "Deployment", "edge-ipcontroller").Spec.Template.Spec.Containers[0].Env
		if got := slices.Contains(env, corev1.EnvVar{Name: "OPEN_PAGES", Value: "true"}); got != want {
			t.Errorf("%q: got %v", set, env)
		}
	}
}
