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

// allResolve is the message of the condition Ready when the DNSForwarding works.
const allResolve = "1 of 1 clusters resolve the zones"

// A working DNSForwarding is misspelled or renamed, and the edit is then reverted. The cluster must resolve the zones all the time. A
// sample of the generated edits runs concurrently against the compiled program, each with its own DNSForwarding and fake cluster.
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
	for i, sample := range []struct {
		edit    string // a part of the description of a generated edit
		message string // expected in the condition Ready after the edit
	}{
		{"misspell spec.clusterSelector.matchLabels", "did you mean dns.spokedns.io/cluster=c000?"},
		{"misspell spec.rules[0].upstreams[1]", "not at every upstream: upstream 10.0.1."},
		{"misspell spec.rules[1].upstreams[0]", "the upstreams do not answer the forwarded zones: shop.example."},
		{"rename in one step", allResolve},
	} {
		const noReloadDelay = 0
		token := fmt.Sprintf("of-%d", i)
		c := newFakeCluster(t, token, noReloadDelay)
		c.mu.Lock()
		c.upstreams = []string{firstUpstream, secondUpstream} // any other address does not answer
		c.mu.Unlock()
		registerCluster(t, platform, i, c.url, c.caCert)

		setup := workingSetup(fmt.Sprintf("c%03d", i))
		edit := generatedEdit(setup, sample.edit)
		all.Go(func() {
			t.Run(edit.String(), func(t *testing.T) {
				// The setup has one object, and the edit has one step.
				original, edited := setup[0], edit.Steps[0][0]
				testEditAndRevert(t, platform, c, original, edited, sample.message)
			})
		})
	}
}

// generatedEdit returns the first edit of the setup whose description contains the text.
func generatedEdit(setup edittest.Setup, text string) edittest.Edit {
	const seed = 1
	edits := edittest.Generate(setup, seed)
	i := slices.IndexFunc(edits, func(e edittest.Edit) bool { return strings.Contains(e.String(), text) })
	return edits[i]
}

func testEditAndRevert(t *testing.T, platform *stack.APIServer, c *fakeCluster, original, edited edittest.Object, wantMessage string) {
	createForwarding(t, platform, original)
	before := c.corefile()

	checkZones := func() { c.mustResolveZones(t) }
	replaceForwarding(t, platform, original, edited, wantMessage, checkZones)
	replaceForwarding(t, platform, edited, original, allResolve, checkZones)
	if c.corefile() != before {
		t.Errorf("after the revert, the Corefile is\n%s\nwant\n%s", c.corefile(), before)
	}
}

// workingSetup returns a valid DNSForwarding that selects only this cluster.
func workingSetup(cluster string) edittest.Setup {
	type fields = map[string]any
	return edittest.Setup{{Kind: "DNSForwarding", Name: cluster, Fields: fields{"spec": fields{
		"mode": "Apply",
		"rules": []any{
			fields{"zones": []any{"fleet.example"}, "upstreams": []any{firstUpstream, secondUpstream}},
			fields{"zones": []any{"shop.example"}, "upstreams": []any{firstUpstream}},
		},
		"probes":          []any{"ns.fleet.example"},
		"clusterSelector": fields{"matchLabels": fields{"dns.spokedns.io/cluster": cluster}},
	}}}}
}

// createForwarding applies a new DNSForwarding, and waits until its cluster resolves the zones.
func createForwarding(t *testing.T, platform *stack.APIServer, object edittest.Object) {
	t.Helper()
	checkNothing := func() {}
	replaceForwarding(t, platform, object, object, allResolve, checkNothing)
}

// replaceForwarding applies next, and deletes old if that has another name. It waits until the deletion is complete and the condition Ready
// of next has the message. While it waits, it calls check repeatedly.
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
