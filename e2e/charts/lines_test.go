package charts_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/labels"
)

const twoLines = `
global: {spokednsRegistry: registry.example.org/spokedns}
hostNetwork: true
ipv4: {bind: eth1}
ipv6: {mode: echo, prefixBits: 56}
router: natpmp://192.168.0.1
updateURLs: [{secretName: duckdns}]
prometheusRule: {enabled: true}
lines:
  lte: {ipv4: {bind: wwan0}, nodeSelector: {modem: lte}}
`

func TestEachLineHasItsOwnObjects(t *testing.T) {
	r := render(t, chartDir(t, "ipcontroller"), yamlFile(t, twoLines))
	first := get[appsv1.Deployment](r, "Deployment", "edge-ipcontroller")
	lte := get[appsv1.Deployment](r, "Deployment", "edge-ipcontroller-lte")
	pod := lte.Spec.Template.Spec
	want := "--config-map=spokedns-wan-ip-lte --lease=spokedns-ipcontroller-lte --line=lte --ipv4-mode=echo --ipv4-bind=wwan0 " +
		"--ipv6-mode=off --need=3 --listen=:8081 --log-level=info --log-format=text"
	if got := strings.Join(pod.Containers[0].Args, " "); got != want || !pod.HostNetwork || pod.NodeSelector["modem"] != "lte" {
		t.Errorf("got %s in %+v", got, pod)
	}
	for _, arg := range []string{"--config-map=spokedns-wan-ip", "--line=main", "--ipv4-bind=eth1", "--ipv6-prefix-bits=56"} {
		if args := first.Spec.Template.Spec.Containers[0].Args; !slices.Contains(args, arg) {
			t.Errorf("%q lacks %s", args, arg)
		}
	}

	for own, other := range map[*appsv1.Deployment]*appsv1.Deployment{first: lte, lte: first} {
		policy := get[networkingv1.NetworkPolicy](r, "NetworkPolicy", own.Name).Spec
		service := get[corev1.Service](r, "Service", own.Name).Spec
		for _, set := range []labels.Set{own.Spec.Selector.MatchLabels, policy.PodSelector.MatchLabels, service.Selector} {
			if s := set.AsSelector(); !s.Matches(labels.Set(own.Spec.Template.Labels)) || s.Matches(labels.Set(other.Spec.Template.Labels)) {
				t.Errorf("%s: %v does not select only its own pods", own.Name, set)
			}
		}
		if port := own.Spec.Template.Spec.Containers[0].Ports[0].ContainerPort; policy.Ingress[0].Ports[0].Port.IntVal != port {
			t.Errorf("%s: port %d is closed", own.Name, port)
		}
	}

	allowed := strings.Join(flattenRules(get[rbacv1.Role](r, "Role", lte.Name).Rules), "\n")
	account := get[corev1.ServiceAccount](r, "ServiceAccount", pod.ServiceAccountName)
	subject := get[rbacv1.RoleBinding](r, "RoleBinding", lte.Name).Subjects[0]
	hasOwnObjects := strings.Contains(allowed, "spokedns-wan-ip-lte") && strings.Contains(allowed, "spokedns-ipcontroller-lte")
	if !hasOwnObjects || subject.Name != account.Name {
		t.Errorf("%s may:\n%s", subject.Name, allowed)
	}
}

func TestALineThatIsDownRaisesAWarningWithItsName(t *testing.T) {
	const name = "SpokednsWANAddressUnknown"
	found := slices.DeleteFunc(rules(render(t, chartDir(t, "ipcontroller"), yamlFile(t, twoLines))), func(a alert) bool {
		return a.Alert != name || a.Labels["line"] != "lte" || a.Labels["severity"] != "warning"
	})
	down := alertCase{name, `spokedns_wan_ip_line_down{family="ipv4", namespace="dns", job="edge-ipcontroller-lte"}`, "1x120", "0x120"}
	if err := promtool(t, found, time.Minute, down.ruleTests()); err != nil {
		t.Error(err)
	}
}

func TestInvalidLinesAreRefused(t *testing.T) {
	for set, want := range map[string]string{
		"lines.LTE.need=3":            "lines: LTE: must be a name",
		"lines.main.need=3":           "lines: main: must be a name",
		"lines.lte.bind=wwan0":        "bind",
		"lines.lte.ipv4.mode=stun":    "mode",
		"lines.lte.ipv4.mode=off":     "lines.lte.ipv4.mode: off",
		"lines.lte.ipv4.mode=service": "lines.lte.ipv4.service: must be",
		"lines.lte.port=8080":         "lines.lte.port: 8080: must differ",
	} {
		_, err := manifest(t, chartDir(t, "ipcontroller"), yamlFile(t, twoLines), "--set", set)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", set, err, want)
		}
	}
}
