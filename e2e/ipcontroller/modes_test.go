package ipcontroller_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/ipcontroller/wanip"
)

// concatFiles concatenates files into a new file, and returns its path.
func (h *harness) concatFiles(paths ...string) string {
	h.Helper()
	var all []byte
	for _, p := range paths {
		b, err := os.ReadFile(p)
		h.must(err)
		all = append(all, b...)
	}
	path := filepath.Join(h.TempDir(), "joined.pem")
	h.must(os.WriteFile(path, all, 0o600))
	return path
}

// setServiceAddresses makes the status of a Service of type LoadBalancer have these addresses.
func (h *harness) setServiceAddresses(addrs ...string) {
	h.Helper()
	s := &corev1.Service{
		TypeMeta:   metav1.TypeMeta{APIVersion: "v1", Kind: "Service"},
		ObjectMeta: metav1.ObjectMeta{Name: "gateway", Namespace: h.ns},
		Spec:       corev1.ServiceSpec{Type: corev1.ServiceTypeLoadBalancer, Ports: []corev1.ServicePort{{Port: 443}}},
	}
	for _, a := range addrs {
		s.Status.LoadBalancer.Ingress = append(s.Status.LoadBalancer.Ingress, corev1.LoadBalancerIngress{IP: a})
	}
	h.must(h.api.Apply(h.ctx, s))
}

func TestServiceModeFollowsTheLoadBalancer(t *testing.T) {
	t.Parallel()
	h := newHarness(t, stack.SiteConfig{}, rbacv1.PolicyRule{APIGroups: []string{""}, Resources: []string{"services"}, Verbs: []string{"get"}})
	h.setServiceAddresses("10.1.2.3", "2620:fe::10", first.String())
	a := h.startReplica("a", "--ipv4-mode=service", "--ipv4-service="+h.ns+"/gateway",
		"--ipv6-mode=service", "--ipv6-service="+h.ns+"/gateway")
	h.awaitPublished(first)
	h.awaitPublished(addr("2620:fe::10"))
	h.awaitData(map[string]string{"ipv6_mode": "service-status"})

	h.setServiceAddresses(second.String(), "2620:fe::20")
	h.awaitPublished(second)
	h.awaitPublished(addr("2620:fe::20"))

	for _, unusable := range [][]string{
		{},                               // no address
		{"10.1.2.3"},                     // private
		{first.String(), third.String()}, // ambiguous
	} {
		h.setServiceAddresses(unusable...)
		h.awaitStatus(second, "Holding")
		h.setServiceAddresses(second.String(), "2620:fe::20")
		h.awaitPublished(second)
	}

	h.must(h.api.Delete(h.ctx, "apiVersion: v1\nkind: Service\nmetadata: {name: gateway, namespace: "+h.ns+"}"))
	h.awaitStatus(second, "Holding")
	h.awaitEvent("Warning", "QuorumLost")
	h.setServiceAddresses(third.String(), "2620:fe::20")
	h.awaitPublished(third)

	for k, n := range h.site.Asked() {
		if n > 0 {
			t.Errorf("%s was queried %d times", h.site.Operator(k), n)
		}
	}
	h.awaitRaw(a, func(raw stack.Raw) bool { return raw.IPv4.IP == third.String() && raw.IPv6.IP == "2620:fe::20" })
	h.checkOnlyPublished(wanip.IPv4, first, second, third)
	h.checkOnlyPublished(wanip.IPv6, addr("2620:fe::10"), addr("2620:fe::20"))
}

// setNodeAddress makes a Node have this ExternalIP.
func (h *harness) setNodeAddress(name, external string) {
	h.Helper()
	h.must(h.api.Apply(h.ctx, &corev1.Node{
		TypeMeta:   metav1.TypeMeta{APIVersion: "v1", Kind: "Node"},
		ObjectMeta: metav1.ObjectMeta{Name: name},
		Status: corev1.NodeStatus{Addresses: []corev1.NodeAddress{
			{Type: corev1.NodeInternalIP, Address: "10.0.0.1"}, {Type: corev1.NodeExternalIP, Address: external},
		}},
	}))
}

func TestNodeModeFollowsTheExternalIP(t *testing.T) {
	t.Parallel()
	h := newHarness(t, stack.SiteConfig{})
	meta := metav1.ObjectMeta{Name: "nodes-of-" + h.ns}
	rbac := rbacv1.SchemeGroupVersion.String()
	role := &rbacv1.ClusterRole{
		TypeMeta:   metav1.TypeMeta{APIVersion: rbac, Kind: "ClusterRole"},
		ObjectMeta: meta,
		Rules:      []rbacv1.PolicyRule{{APIGroups: []string{""}, Resources: []string{"nodes"}, Verbs: []string{"list"}}},
	}
	binding := &rbacv1.ClusterRoleBinding{
		TypeMeta:   metav1.TypeMeta{APIVersion: rbac, Kind: "ClusterRoleBinding"},
		ObjectMeta: meta,
		Subjects:   []rbacv1.Subject{{Kind: rbacv1.ServiceAccountKind, Name: "spokedns-ipcontroller", Namespace: h.ns}},
		RoleRef:    rbacv1.RoleRef{Kind: "ClusterRole", APIGroup: rbacv1.GroupName, Name: meta.Name},
	}
	h.must(h.api.Apply(h.ctx, role, binding))

	h.setNodeAddress("edge", first.String())
	h.startReplica("a", "--ipv4-mode=node")
	h.awaitPublished(first)
	h.setNodeAddress("edge", second.String())
	h.awaitPublished(second)
	h.setNodeAddress("other", third.String()) // two different addresses are ambiguous
	h.awaitStatus(second, "Holding")
	h.setNodeAddress("other", second.String())
	h.awaitPublished(second)
	h.checkOnlyPublished(wanip.IPv4, first, second)
}

func TestModeWithoutPermissionHoldsAndReportsWhy(t *testing.T) {
	t.Parallel()
	h := newHarness(t, stack.SiteConfig{})
	a := h.startReplica("a", "--ipv4-mode=service", "--ipv4-service="+h.ns+"/gateway")
	h.awaitData(map[string]string{"ipv4_status": "Holding"})
	h.until("the reason", func() error {
		if text := h.configMap().Data["ipv4_sources"]; !strings.Contains(text, "forbidden") {
			return errorText(text)
		}
		return nil
	})
	h.awaitEvent("Warning", "QuorumLost")
	h.awaitRaw(a, func(raw stack.Raw) bool { return !raw.IPv4.Usable && raw.IPv4.Status == "Holding" })
}

func TestStaticModePublishesTheConfiguredAddress(t *testing.T) {
	t.Parallel()
	h := newHarness(t, stack.SiteConfig{})
	a := h.startReplica("a", "--ipv4-mode=static", "--ipv4-address="+first.String(), "--ipv6-mode=static", "--ipv6-address=2620:fe::10")
	h.awaitData(map[string]string{
		"ipv4":        first.String(),
		"ipv4_status": "Static",
		"current_ip":  first.String(),
		"ipv6":        "2620:fe::10",
		"ipv6_mode":   "static",
	})
	was := h.configMap().Data["ipv4_detected_at"]
	a.Stop()
	h.startReplica("b", "--ipv4-mode=static", "--ipv4-address="+second.String()) // a new rollout, without IPv6
	h.awaitData(map[string]string{
		"ipv4":        second.String(),
		"ipv4_status": "Static",
		"ipv6":        "",
		"ipv6_status": "",
	})
	if now := h.configMap().Data["ipv4_detected_at"]; now == was {
		t.Errorf("detected at %s, as before", now)
	}
	h.checkOnlyPublished(wanip.IPv4, first, second)
}

// The providers see the replica's temporary addresses. The published address consists of their prefix and the configured host ID.
func TestPrefixModeChangesOnlyWithThePrefix(t *testing.T) {
	t.Parallel()
	h := newHarness(t, stack.SiteConfig{Family: wanip.IPv6})
	h.site.Set(addr("2620:fe:0:1:abcd::1"))
	a := h.startReplica("a", "--ipv4-mode=off", "--ipv6-mode=prefix", "--ipv6-host-id=::53", "--ipv6-prefix-bits=60")
	h.awaitPublished(addr("2620:fe::53"))
	h.awaitData(map[string]string{
		"ipv6_prefix": "2620:fe::/60",
		"ipv6_mode":   "prefix+hostid",
		"ipv4":        "",
		"current_ip":  "",
	})

	h.site.Set(addr("2620:fe:0:2:dead:beef::7")) // another replica, another temporary address
	before := h.metric(a, "spokedns_wan_ip_rounds_total")
	h.awaitMetric(a, func(v float64) bool { return v >= before+3 }, "spokedns_wan_ip_rounds_total")
	h.awaitPublished(addr("2620:fe::53"))

	h.site.Set(addr("2600:1f00:0:31::1"))
	h.awaitPublished(addr("2600:1f00:0:30::53"))
	h.awaitData(map[string]string{"ipv6_prefix": "2600:1f00:0:30::/60"})
	h.checkOnlyPublished(wanip.IPv6, addr("2620:fe::53"), addr("2600:1f00:0:30::53"))
	if n := len(h.state().History); n != 2 {
		t.Errorf("%d changes", n)
	}
}

func (h *harness) metric(p *stack.IPController, name string, labels ...string) float64 {
	h.Helper()
	m, err := p.Metrics(h.ctx)
	h.must(err)
	return m.Sum(name, labels...)
}

// The replica runs on the machine that has the public address. It publishes the interface's public IPv4 address, and its IPv6 prefix with
// the configured host ID. It ignores private and deprecated addresses.
func TestInterfaceModeFollowsTheInterface(t *testing.T) {
	t.Parallel()
	own := stack.ForTest(t)
	network, err := own.Network(t.Context(), shared(t).api)
	if err != nil {
		t.Fatal(err)
	}
	h := newHarness(t, stack.SiteConfig{})
	ip, err := stack.System("ip", "iproute2")
	h.must(err)
	runIP := func(args string) {
		h.Helper()
		if out, err := network.Command(exec.Command(ip, strings.Fields(args)...)).CombinedOutput(); err != nil {
			h.Fatalf("ip %s: %v: %s", args, err, out)
		}
	}

	runIP("link add wan0 type veth peer name wan1")
	runIP("link set wan0 up")
	runIP("link set wan1 up")
	runIP("address add " + first.String() + "/24 dev wan0")
	runIP("address add 10.9.9.9/24 dev wan0")
	runIP("-6 address add 2620:fe::10/64 dev wan0 nodad")
	runIP("-6 address add 2620:fe::99/64 dev wan0 nodad preferred_lft 0 valid_lft 600") // deprecated
	runIP("-6 address add fd00::1/64 dev wan0 nodad")

	inside, err := network.Kubeconfig(h.account)
	h.must(err)
	args := append(fastArgs(),
		"--ipv4-mode=interface", "--ipv4-interface=wan0", "--ipv6-mode=prefix", "--ipv6-interface=wan0", "--ipv6-host-id=::53")
	h.start(stack.IPControllerConfig{Name: "a", Kubeconfig: inside, Network: network, Args: args})
	h.awaitPublished(first)
	h.awaitPublished(addr("2620:fe::53"))

	runIP("address del " + first.String() + "/24 dev wan0")
	h.awaitStatus(first, "Holding")
	runIP("address add " + second.String() + "/24 dev wan0")
	h.awaitPublished(second)

	runIP("link del wan0")
	h.awaitStatus(second, "Holding")
	h.awaitStatus(addr("2620:fe::53"), "Holding")

	runIP("link add wan0 type veth peer name wan1")
	runIP("link set wan0 up")
	runIP("link set wan1 up")
	runIP("address add " + second.String() + "/24 dev wan0")
	runIP("-6 address add 2600:1f00::10/64 dev wan0 nodad")
	h.awaitPublished(second)
	h.awaitPublished(addr("2600:1f00::53"))
	h.checkOnlyPublished(wanip.IPv4, first, second)
	h.checkOnlyPublished(wanip.IPv6, addr("2620:fe::53"), addr("2600:1f00::53"))
}
