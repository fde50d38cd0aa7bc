package controller

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
	"github.com/spokedns/spokedns/corednsconfig/fleet"
	"github.com/spokedns/spokedns/corednsconfig/rollout"
)

// maxStatusSize is etcd's size limit for an object, minus room for the spec and metadata.
const maxStatusSize = 1280 << 10 // 1.25 MiB

// Truncation shortens texts, but drops no cluster.
func TestTruncatedStatusFitsIntoAnObject(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		n := rapid.SampledFrom([]int{1, 10, 200, 500, 700}).Draw(t, "clusters")
		message := strings.Repeat("ä", rapid.IntRange(0, maxMessage/len("ä")).Draw(t, "message"))
		diff := strings.Repeat("+x\n", rapid.IntRange(0, maxDiff/len("+x\n")).Draw(t, "diff"))
		s := v1alpha1.DNSForwardingStatus{}
		for i := range n {
			c := v1alpha1.ClusterStatus{
				Name:  fmt.Sprintf("kubeconfig/some-namespace/some-cluster-%d", i),
				State: v1alpha1.StateRefused,
				Diff:  diff,
				Hash:  strings.Repeat("h", 128),
			}
			for k, name := range []string{
				"Reachable", "Detected", "Supported", "Validated", "Applied", "Loaded", "Resolving", "Conflict", "Degraded",
			} {
				status := metav1.ConditionTrue
				if k%2 == 0 {
					status = metav1.ConditionFalse
				}
				c.Conditions = append(c.Conditions, metav1.Condition{Type: name, Status: status, Reason: "AReason", Message: message})
			}
			s.Clusters = append(s.Clusters, c)
		}
		truncate(&s)
		text, err := json.Marshal(s)
		if err != nil {
			t.Fatal(err)
		}
		if len(text) > maxStatusSize {
			t.Fatalf("%d clusters with messages of %d bytes: %d bytes, want at most %d", n, len(message), len(text), maxStatusSize)
		}
		if len(s.Clusters) != n || !utf8.Valid(text) {
			t.Fatalf("%d of %d clusters are left", len(s.Clusters), n)
		}
		if n <= 10 && s.Clusters[0].Conditions[0].Message != message {
			t.Fatalf("of %d clusters the messages are cut", n)
		}
	})
}

// The status of 1,000 clusters fits twice over, and says why each one fails. It keeps what the controller needs after a restart.
func TestStatusOfTwoThousandFailingClustersFits(t *testing.T) {
	fwd := &forwarding{object: &v1alpha1.DNSForwarding{ObjectMeta: metav1.ObjectMeta{Generation: 12}}}
	revision := revisionOf(fwd.object).Name
	failing := v1alpha1.ClusterStatus{
		State: v1alpha1.StateUnreachable, Revision: revision, Baseline: v1alpha1.BaselineFailing, Hash: strings.Repeat("h", 135),
		Unwritten: &v1alpha1.Unwritten{Revision: revision, Previous: revision, Failures: 1},
		ExternalDNS: &v1alpha1.InstallStatus{
			Namespace: "external-dns", Release: "external-dns", Digest: "0123456789abcdef", NamespaceReady: true, Baseline: v1alpha1.BaselineNew,
		},
	}
	for name := range strings.FieldsSeq("Reachable Detected Supported Validated Applied Loaded Resolving Conflict Degraded ExternalDNS") {
		fwd.setCondition(&failing, name, metav1.ConditionFalse, "NoConnection", strings.Repeat("x", maxMessage))
	}
	var s v1alpha1.DNSForwardingStatus
	for i := range 2000 {
		failing.Name = fmt.Sprintf("kubeconfig/some-namespace/some-cluster-%d", i)
		s.Clusters = append(s.Clusters, *failing.DeepCopy())
	}
	truncate(&s)
	if text, err := json.Marshal(s); err != nil || len(text) > maxStatusSize {
		t.Errorf("got %d bytes, %v; want at most %d", len(text), err, maxStatusSize)
	}

	last := s.Clusters[len(s.Clusters)-1]
	if c := last.Conditions; len(c) != 2 || c[0].Type != v1alpha1.Reachable || c[0].Reason != "NoConnection" || c[1].Type != "ExternalDNS" {
		t.Errorf("got the conditions %v, want Reachable and ExternalDNS with their reasons", c)
	}
	failing.Hash, failing.Conditions = "", last.Conditions
	if diff := cmp.Diff(failing, last); diff != "" {
		t.Errorf("-want +got\n%s", diff)
	}
}

func revision(attempt string, rules ...v1alpha1.RevisionRule) v1alpha1.Revision {
	return v1alpha1.Revision{Rules: rules, Attempt: attempt}
}

func rule(upstream string, zones ...string) v1alpha1.RevisionRule {
	return v1alpha1.RevisionRule{Zones: zones, Upstreams: []string{upstream}}
}

// If several contributions have the same zone, the oldest one wins.
func TestContributionsAreMergedWithEachZoneOnce(t *testing.T) {
	got := mergedWish([]contribution{
		{
			revision: revision("", rule("10.0.0.1", "a.example", "b.example"), rule("[2001:db8::1]:5353", "c.example")),
			probes:   []v1alpha1.Domain{"www.a.example"},
			gate:     "Off",
		},
		{
			revision: revision("again", rule("10.0.0.2", "b.example"), rule("10.0.0.3", "a.example", "d.example")),
			probes:   []v1alpha1.Domain{"d.example", "www.a.example", "elsewhere.example"},
		},
	})
	var forwards []string
	for _, f := range got.Forwards {
		forwards = append(forwards, fmt.Sprint(f.Zones, f.Upstreams))
	}
	want := []string{"[a.example b.example] [10.0.0.1:53]", "[c.example] [[2001:db8::1]:5353]", "[d.example] [10.0.0.3:53]"}
	if diff := cmp.Diff(want, forwards); diff != "" {
		t.Errorf("-want +got\n%s", diff)
	}
	if diff := cmp.Diff([]string{"www.a.example", "d.example"}, got.Probe); diff != "" {
		t.Errorf("-want +got\n%s", diff)
	}
	if got.Attempt != "again" || got.Gate != rollout.GateAuto {
		t.Errorf("attempt %q, gate %q", got.Attempt, got.Gate)
	}

	logged := rule("10.0.0.1", "a.example")
	logged.Log = true
	if got := mergedWish([]contribution{{revision: revision("", logged)}}); !got.Forwards[0].Log {
		t.Errorf("%+v: want it logged", got.Forwards)
	}
	if empty := mergedWish(nil); len(empty.Forwards) > 0 {
		t.Errorf("%+v", empty)
	}
}

func TestStrictestLoadGateWins(t *testing.T) {
	for _, c := range []struct {
		gates []string
		want  rollout.GateMode
	}{
		{nil, rollout.GateAuto},
		{[]string{"Off"}, rollout.GateOff},
		{[]string{"Off", "Auto"}, rollout.GateAuto},
		{[]string{""}, rollout.GateAuto},
		{[]string{"Off", "Require", "Auto"}, rollout.GateRequire},
		{[]string{"Off", "Off"}, rollout.GateOff},
	} {
		var parts []contribution
		for _, g := range c.gates {
			parts = append(parts, contribution{gate: g})
		}
		if got := mergedWish(parts).Gate; got != c.want {
			t.Errorf("%v: %q, want %q", c.gates, got, c.want)
		}
	}
}

func TestBaseDomain(t *testing.T) {
	c := fleet.Cluster{Name: "w1", Namespace: "live"}
	for _, x := range []struct{ template, want string }{
		{"", "openmcp.cluster"}, {"<cluster.name>.<cluster.namespace>.x.example", "w1.live.x.example"}, {"fixed.example", "fixed.example"},
	} {
		f := &v1alpha1.DNSForwarding{Spec: v1alpha1.DNSForwardingSpec{BaseDomain: x.template}}
		if got := baseDomain(f, revision("", rule("10.0.0.1", "18.172.in-addr.arpa", "openmcp.cluster")), c); got != x.want {
			t.Errorf("%q: %q, want %q", x.template, got, x.want)
		}
	}
}

func TestOnlyRulesAndRetryChangeTheRevision(t *testing.T) {
	revisionAfter := func(change func(*v1alpha1.DNSForwarding)) string {
		f := &v1alpha1.DNSForwarding{Spec: v1alpha1.DNSForwardingSpec{
			Rules: []v1alpha1.Rule{{Zones: []v1alpha1.Zone{"a.example"}, Upstreams: []v1alpha1.Upstream{"10.0.0.1"}}},
		}}
		change(f)
		return revisionOf(f).Name
	}

	base := revisionAfter(func(*v1alpha1.DNSForwarding) {})
	for name, change := range map[string]func(*v1alpha1.DNSForwarding){
		"mode":   func(f *v1alpha1.DNSForwarding) { f.Spec.Mode = v1alpha1.Apply },
		"label":  func(f *v1alpha1.DNSForwarding) { f.Labels = map[string]string{"a": "b"} },
		"probes": func(f *v1alpha1.DNSForwarding) { f.Spec.Probes = []v1alpha1.Domain{"a.example"} },
	} {
		if revisionAfter(change) != base {
			t.Errorf("%s makes another revision", name)
		}
	}
	for name, change := range map[string]func(*v1alpha1.DNSForwarding){
		"zone":     func(f *v1alpha1.DNSForwarding) { f.Spec.Rules[0].Zones[0] = "b.example" },
		"upstream": func(f *v1alpha1.DNSForwarding) { f.Spec.Rules[0].Upstreams[0] = "10.0.0.2" },
		"retry":    func(f *v1alpha1.DNSForwarding) { f.Annotations = map[string]string{v1alpha1.RetryAnnotation: "x"} },
	} {
		if revisionAfter(change) == base {
			t.Errorf("%s makes no other revision", name)
		}
	}
}
