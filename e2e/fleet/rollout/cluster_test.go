// Package rollout tests that corednsconfig/rollout does not break a cluster's DNS. It uses clusters with running pods, and an API server
// with a local CoreDNS process.
package rollout

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/spokedns/spokedns/corednsconfig/corefile"
	"github.com/spokedns/spokedns/corednsconfig/dialect"
	"github.com/spokedns/spokedns/corednsconfig/rollout"
	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/e2e/stack/cluster"
)

const baseDomain = "openmcp.cluster"

// podCluster is a cluster with running pods and an upstream DNS server.
type podCluster struct {
	*cluster.Cluster
	api      kubernetes.Interface
	account  *rest.Config // has only the documented permissions
	upstream *upstream
	lookups  string // path of the program
}

func newPodCluster(t *testing.T) *podCluster {
	t.Helper()
	pc := &podCluster{Cluster: cluster.Start(t, cluster.Options{Name: "rollout"})}
	t.Log(pc.Summary())
	var err error
	if pc.api, err = kubernetes.NewForConfig(pc.Config); err != nil {
		t.Fatal(err)
	}
	const hasNodeLocal = false
	pc.account = account(t, pc.Config, pc.api, "corednsconfig", slices.Concat(dialect.ReadRights(),
		dialect.WriteRights(dialect.Corefile, hasNodeLocal),
		dialect.WriteRights(dialect.CustomConfigMap, hasNodeLocal),
		[]dialect.Right{inKubeSystem(rollout.Rules())}))

	// This is the node's resolver. It makes queries for other names fail immediately.
	startUpstream(t, netip.AddrPortFrom(pc.HostIP, 53), nil)
	pc.upstream = startUpstream(t, netip.AddrPortFrom(pc.HostIP, 10053), map[string]string{"app.w1." + baseDomain: "172.18.201.1"})
	if pc.lookups, err = cluster.Program(t.Context(), t.TempDir(), "./fleet/rollout/lookups"); err != nil {
		t.Fatal(err)
	}
	return pc
}

func (pc *podCluster) cluster() rollout.Cluster {
	return rollout.Cluster{Name: pc.Name, Config: pc.account}
}

func (pc *podCluster) desired() rollout.Wish {
	return rollout.Wish{
		Forwards: []corefile.Forward{{Zones: []string{baseDomain}, Upstreams: []netip.AddrPort{pc.upstream.addr}}},
		Probe:    []string{"app.w1." + baseDomain},
	}
}

func (pc *podCluster) corefile(t *testing.T) string {
	t.Helper()
	cm, err := pc.api.CoreV1().ConfigMaps("kube-system").Get(t.Context(), "coredns", metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	return cm.Data["Corefile"]
}

func (pc *podCluster) setCorefile(t *testing.T, text string) {
	t.Helper()
	configMaps := pc.api.CoreV1().ConfigMaps("kube-system")
	cm, err := configMaps.Get(t.Context(), "coredns", metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	cm.Data["Corefile"] = text
	if _, err := configMaps.Update(t.Context(), cm, metav1.UpdateOptions{FieldManager: "kubectl-edit"}); err != nil {
		t.Fatal(err)
	}
}

// startLookups queries cluster names continuously from the node.
func (pc *podCluster) startLookups(t *testing.T, options ...string) (stop func() cluster.Tally) {
	t.Helper()
	lookups, err := pc.AskNames(t.Context(), pc.lookups, options...)
	if err != nil {
		t.Fatal(err)
	}
	return func() cluster.Tally {
		t.Helper()
		tally, err := lookups.Stop()
		if err != nil {
			t.Fatal(err)
		}
		return tally
	}
}

// resolve queries the cluster DNS from the node.
func (pc *podCluster) resolve(ctx context.Context, name string) (string, error) {
	return pc.Exec(ctx, "dig", "+short", "+time=2", "+tries=1", "@"+pc.DNSIP.String(), name)
}

// upstream is a DNS server with a few addresses, and a SOA for the base domain.
type upstream struct {
	addr netip.AddrPort
	stop func()
}

func startUpstream(t *testing.T, addr netip.AddrPort, addresses map[string]string) *upstream {
	t.Helper()
	handler := dns.HandlerFunc(func(w dns.ResponseWriter, req *dns.Msg) { _ = w.WriteMsg(upstreamReply(req, addresses)) })
	stop := stack.ServeDNS(t, addr.String(), handler)
	return &upstream{addr: addr, stop: stop}
}

// upstreamReply answers a query from the addresses, which are keyed by name. Apart from those, only the apexes of two zones exist.
func upstreamReply(req *dns.Msg, addresses map[string]string) *dns.Msg {
	reply := new(dns.Msg).SetReply(req)
	question := req.Question[0]
	name := strings.TrimSuffix(question.Name, ".")
	ip, hasAddress := addresses[name]
	soa := mustParseRR(baseDomain + ". 30 IN SOA ns. host. 1 7200 1800 86400 30")
	switch {
	case hasAddress && question.Qtype == dns.TypeA:
		reply.Answer = []dns.RR{mustParseRR(question.Name + " 30 IN A " + ip)}
	case name == baseDomain:
		reply.Answer = []dns.RR{soa}
	case name == secondZone:
		// This zone exists, but has no records.
	default:
		reply.Rcode = dns.RcodeNameError
		reply.Ns = []dns.RR{soa}
	}
	return reply
}

func mustParseRR(text string) dns.RR {
	rr, err := dns.NewRR(text)
	if err != nil {
		panic(err)
	}
	return rr
}

// newEngine logs to the test.
func newEngine(t *testing.T, opts rollout.Options) *rollout.Engine {
	t.Helper()
	opts.Log = slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: slog.LevelDebug}))
	e, err := rollout.New(opts)
	if err != nil {
		t.Fatal(err)
	}
	return e
}

func show(r rollout.Report) string {
	text := fmt.Sprintf("dialect %s, hash %.16s…, %d of %d replicas, RTT %s, "+
		"changed %t, drifted %t, rolled back %q, converged %s, restored %s",
		r.Dialect, r.Hash, r.LoadedReplicas, r.Replicas, r.RTT, r.Changed, r.Drifted, r.RolledBack, r.Converged, r.Restored)
	for _, c := range r.Conditions {
		text += fmt.Sprintf("\n  %-9s %-7s %-18s %s", c.Type, c.Status, c.Reason, c.Message)
	}
	return text
}

// checkConditions fails the test unless the conditions have the given status, or status and reason ("False/RolledBack").
func checkConditions(t *testing.T, r rollout.Report, conditions map[string]string) {
	t.Helper()
	for kind, expected := range conditions {
		c := r.Condition(kind)
		if got := string(c.Status); got != expected && got+"/"+c.Reason != expected {
			t.Errorf("%s: got %s/%s (%s), want %s", kind, got, c.Reason, c.Message, expected)
		}
	}
	if t.Failed() {
		t.Log(show(r))
	}
}

// TestCluster rolls out to a cluster with two replicas of CoreDNS and the stock reload interval.
func TestCluster(t *testing.T) {
	pc := newPodCluster(t)
	t.Run("no lookup fails during a valid edit and its removal", pc.goodEdit)
	t.Run("the load gate refuses", pc.loadGateRefuses)
	t.Run("rolls back", pc.rollsBack)
	t.Run("a broken Service is reported", pc.clientsFail)
	t.Run("an imported ConfigMap is edited instead of the Corefile", pc.customKey)
}

func (pc *podCluster) goodEdit(t *testing.T) {
	original := pc.corefile(t)
	e := newEngine(t, rollout.Options{})
	p, err := e.Plan(t.Context(), pc.cluster(), pc.desired())
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("plan: %s\n%s", show(p.Report), p.Diff)

	stop := pc.startLookups(t, "-least=2000")
	start := time.Now()
	r, err := e.Apply(t.Context(), pc.cluster(), pc.desired())
	if err != nil {
		t.Fatalf("%v\n%s", err, show(r))
	}
	t.Logf("Apply took %s: %s", time.Since(start).Round(time.Millisecond), show(r))
	checkConditions(t, r, map[string]string{
		rollout.Detected: "True", rollout.Supported: "True", rollout.Validated: "True/LoadGate", rollout.Applied: "True",
		rollout.Loaded: "True", rollout.Resolving: "True", rollout.Conflict: "False", rollout.Degraded: "False",
	})
	if got, err := pc.resolve(t.Context(), "app.w1."+baseDomain); err != nil || got != "172.18.201.1\n" {
		t.Errorf("app.w1.%s: %q, %v", baseDomain, got, err)
	}

	r, err = e.Check(t.Context(), pc.cluster(), pc.desired())
	if err != nil {
		t.Fatal(err)
	}
	checkConditions(t, r, map[string]string{
		rollout.Applied: "True", rollout.Loaded: "True", rollout.Resolving: "True", rollout.Degraded: "False",
	})

	start = time.Now()
	r, err = e.Remove(t.Context(), pc.cluster())
	if err != nil {
		t.Fatalf("%v\n%s", err, show(r))
	}
	t.Logf("Remove took %s: %s", time.Since(start).Round(time.Millisecond), show(r))
	checkConditions(t, r, map[string]string{rollout.Applied: "False/Removed", rollout.Loaded: "True", rollout.Degraded: "False"})

	tally := stop()
	t.Logf("%d lookups of cluster names during Apply and Remove, %d failed, slowest %s", tally.Asked, len(tally.Failed), tally.Worst)
	if len(tally.Failed) > 0 {
		t.Errorf("lookups failed: %v", tally.Failed)
	}
	if got := pc.corefile(t); got != original {
		t.Errorf("the original was not restored:\n%s", got)
	}
}

// clientsFail breaks the Service kube-dns, so that the replicas respond but pods cannot reach them.
func (pc *podCluster) clientsFail(t *testing.T) {
	setTargetPort := func(target string) {
		t.Helper()
		patch := `[{"op":"replace","path":"/spec/ports/0/targetPort","value":` + target + `}]`
		_, err := pc.Kubectl(t.Context(), "", "--namespace", "kube-system", "patch", "service", "kube-dns", "--type=json", "--patch", patch)
		if err != nil {
			t.Fatal(err)
		}
	}

	e := newEngine(t, rollout.Options{Notify: onWritten(pc.refreshMounts)})
	setTargetPort("5399") // nothing listens there
	defer setTargetPort("53")
	r, err := e.Apply(t.Context(), pc.cluster(), pc.desired())
	if err != nil {
		t.Fatalf("%v\n%s", err, show(r))
	}
	t.Log(show(r))
	checkConditions(t, r, map[string]string{
		rollout.Applied:   "True",
		rollout.Loaded:    "True",
		rollout.Resolving: "False/ClientsFailing",
		rollout.Degraded:  "False",
	})

	r, err = e.Check(t.Context(), pc.cluster(), pc.desired())
	if err != nil {
		t.Fatal(err)
	}
	checkConditions(t, r, map[string]string{rollout.Resolving: "False/ClientsFailing"})

	// The Service is repaired, but the pods now get their answers from another server.
	setTargetPort("53")
	pc.checkRedirectedQueriesAreReported(t, e)

	// Without either fault, the cluster recovers.
	err = stack.Eventually(t.Context(), time.Minute, func(context.Context) error {
		r, err = e.Apply(t.Context(), pc.cluster(), pc.desired())
		if err == nil && !r.Is(rollout.Resolving) {
			err = errors.New(r.Condition(rollout.Resolving).Message)
		}
		return err
	})
	if err != nil {
		t.Error(err)
	}

	r, err = e.Remove(t.Context(), pc.cluster())
	if err != nil {
		t.Fatalf("%v\n%s", err, show(r))
	}
}

// checkRedirectedQueriesAreReported temporarily sends the queries of pods to a server with the public zone, like an unknown cache on the
// node. The engine must notice that the pods get another address than the upstream has.
func (pc *podCluster) checkRedirectedQueriesAreReported(t *testing.T, e *rollout.Engine) {
	t.Helper()
	public := startUpstream(t, netip.AddrPortFrom(pc.HostIP, 10054), map[string]string{
		"kubernetes.default.svc.cluster.local": "10.96.0.1", "app.w1." + baseDomain: "203.0.113.1",
	})
	nft := func(command string) {
		if _, err := pc.Exec(t.Context(), "nft", command); err != nil {
			t.Fatal(err)
		}
	}
	nft("add table ip elsewhere")
	defer nft("delete table ip elsewhere")
	// With priority -110, this chain runs before kube-proxy's, which has -100.
	nft("add chain ip elsewhere queries { type nat hook prerouting priority -110; }")
	nft(fmt.Sprintf("add rule ip elsewhere queries ip daddr %s udp dport 53 dnat to %s", pc.DNSIP, public.addr))

	r, err := e.Apply(t.Context(), pc.cluster(), pc.desired())
	if err != nil {
		t.Fatalf("%v\n%s", err, show(r))
	}
	t.Log(show(r))
	checkConditions(t, r, map[string]string{rollout.Loaded: "True", rollout.Resolving: "False/OtherAnswer"})
}

// customKey uses a Corefile that imports coredns-custom. The Corefile itself must not change.
func (pc *podCluster) customKey(t *testing.T) {
	withFastReload := strings.Replace(pc.corefile(t), "    reload\n", "    reload 5s 1s\n", 1)
	pc.setCorefile(t, withFastReload+"import /etc/coredns/custom/*.server\n")
	original := pc.corefile(t)
	const patch = `
spec:
  template:
    spec:
      volumes:
        - name: custom
          configMap: {name: coredns-custom, optional: true}
      containers:
        - name: coredns
          volumeMounts:
            - {name: custom, mountPath: /etc/coredns/custom, readOnly: true}
`
	if _, err := pc.Kubectl(t.Context(), "", "--namespace", "kube-system", "patch", "deployment", "coredns", "--patch", patch); err != nil {
		t.Fatal(err)
	}
	if err := pc.awaitCoreDNS(t); err != nil {
		t.Fatal(err)
	}

	e := newEngine(t, rollout.Options{Notify: onWritten(pc.refreshMounts)})
	stop := pc.startLookups(t)
	r, err := e.Apply(t.Context(), pc.cluster(), pc.desired())
	if err != nil {
		t.Fatalf("%v\n%s", err, show(r))
	}
	t.Log(show(r))
	checkConditions(t, r, map[string]string{
		rollout.Supported: "True/custom-configmap", rollout.Validated: "True/LoadGate", rollout.Applied: "True",
		rollout.Loaded: "True", rollout.Resolving: "True", rollout.Conflict: "False", rollout.Degraded: "False",
	})
	if pc.corefile(t) != original {
		t.Error("the owner's Corefile was touched")
	}

	r, err = e.Remove(t.Context(), pc.cluster())
	if err != nil {
		t.Fatalf("%v\n%s", err, show(r))
	}
	checkConditions(t, r, map[string]string{rollout.Applied: "False/Removed", rollout.Loaded: "True", rollout.Degraded: "False"})
	tally := stop()
	t.Logf("%d lookups, %d failed, slowest %s", tally.Asked, len(tally.Failed), tally.Worst)
	if len(tally.Failed) > 0 {
		t.Errorf("lookups failed: %v", tally.Failed)
	}

	cm, err := pc.api.CoreV1().ConfigMaps("kube-system").Get(t.Context(), "coredns-custom", metav1.GetOptions{})
	hasLeftovers := err == nil && len(cm.Data) > 0
	isUnreadable := err != nil && !apierrors.IsNotFound(err)
	if hasLeftovers || isUnreadable {
		t.Errorf("left behind: %v, %v", cm.Data, err)
	}
}
