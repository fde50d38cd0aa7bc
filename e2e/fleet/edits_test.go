package fleet

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/miekg/dns"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/internal/edittest"
)

const allResolve = "1 of 1 clusters resolve the zones"

// A sample of generated edits runs with the compiled program and a real API server. Each has its own DNSForwarding and cluster.
func TestGeneratedEditsLoseNoAnswer(t *testing.T) {
	s := stack.ForTest(t)
	program := build(t)
	platform, err := s.APIServer(t.Context(), stack.APIServerConfig{})
	if err != nil {
		t.Fatal(err)
	}
	if err := platform.ApplyCRDs(t.Context(), crdPath()); err != nil {
		t.Fatal(err)
	}
	apply(t, platform, "apiVersion: v1\nkind: Namespace\nmetadata: {name: dns}\n")
	start(t, s, "corednsconfig", program, platform.Kubeconfig, "--source=Kubeconfig", "--call=10s")

	var all sync.WaitGroup
	defer all.Wait()
	for i, sample := range []struct{ edit, message string }{
		{"misspell spec.clusterSelector.matchLabels", "did you mean dns.spokedns.io/cluster=c000?"},
		{"misspell spec.rules[0].upstreams[1]", "not at every upstream: upstream 10.0.1."},
		{"misspell spec.rules[1].upstreams[0]", "the upstreams do not answer the forwarded zones: shop.example."},
		{"rename in one step", allResolve},
	} {
		c := newFakeCluster(t, fmt.Sprintf("of-%d", i), 0)
		c.mu.Lock()
		c.upstreams = []string{first, second}
		c.mu.Unlock()
		registerCluster(t, platform, i, c.url, c.caCert)

		setup := workingSetup(fmt.Sprintf("c%03d", i))
		const seed = 1
		edits := edittest.Generate(setup, seed)
		isSample := func(e edittest.Edit) bool { return strings.Contains(e.String(), sample.edit) }
		edit := edits[slices.IndexFunc(edits, isSample)]

		all.Go(func() {
			t.Run(edit.String(), func(t *testing.T) {
				// The setup has one object, and the edit has one step.
				original := setup[0]
				edited := edit.Steps[0][0]
				// This call creates the DNSForwarding, so the zones cannot be checked yet.
				replaceForwarding(t, platform, original, original, allResolve, func() {})
				before := c.corefile()
				replaceForwarding(t, platform, original, edited, sample.message, func() { c.mustResolveZones(t) })
				replaceForwarding(t, platform, edited, original, allResolve, func() { c.mustResolveZones(t) })
				if c.corefile() != before {
					t.Errorf("after the revert, the Corefile is\n%s\nwant\n%s", c.corefile(), before)
				}
			})
		})
	}
}

func workingSetup(cluster string) edittest.Setup {
	type fields = map[string]any
	return edittest.Setup{{Kind: "DNSForwarding", Name: cluster, Fields: fields{"spec": fields{
		"mode": "Apply",
		"rules": []any{
			fields{"zones": []any{"fleet.example"}, "upstreams": []any{first, second}},
			fields{"zones": []any{"shop.example"}, "upstreams": []any{first}},
		},
		"probes":          []any{"ns.fleet.example"},
		"clusterSelector": fields{"matchLabels": fields{"dns.spokedns.io/cluster": cluster}},
	}}}}
}

// replaceForwarding applies next instead of old, and calls check until old is gone and the condition Ready has the message.
func replaceForwarding(t *testing.T, platform *stack.APIServer, old, next edittest.Object, message string, check func()) {
	t.Helper()
	const manifest = "apiVersion: dns.spokedns.io/v1alpha1\nkind: DNSForwarding\nmetadata: {name: %s}\nspec: %s\n"
	apply(t, platform, fmt.Sprintf(manifest, next.Name, toJSON(t, next.Fields["spec"])))
	objects := platform.Dynamic.Resource(forwardings())
	isRenamed := old.Name != next.Name
	if isRenamed {
		if err := objects.Delete(t.Context(), old.Name, metav1.DeleteOptions{}); err != nil {
			t.Fatal(err)
		}
	}

	err := stack.Eventually(t.Context(), 3*time.Minute, func(ctx context.Context) error {
		check()
		if _, err := objects.Get(ctx, old.Name, metav1.GetOptions{}); isRenamed && err == nil {
			return fmt.Errorf("DNSForwarding %s still exists", old.Name)
		}
		f := forwardingOf(t, platform, next.Name)
		ready := meta.FindStatusCondition(f.Status.Conditions, v1alpha1.Ready)
		if ready == nil || ready.ObservedGeneration != f.Generation || !strings.Contains(ready.Message, message) {
			return fmt.Errorf("the condition Ready is %+v, want %q", ready, message)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

func (c *fakeCluster) mustResolveZones(t *testing.T) {
	t.Helper()
	c.mu.Lock()
	defer c.mu.Unlock()
	for name, replica := range c.replicas {
		c.reloadIfDue(replica)
		for _, zone := range []string{"fleet.example.", "shop.example."} {
			if rcode, _ := c.answer(replica.loaded, dns.Question{Name: zone}); rcode != dns.RcodeSuccess {
				t.Fatalf("%s answers %s with %s", name, zone, dns.RcodeToString[rcode])
			}
		}
	}
}
