package claim_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/webhook/claim"
)

func ingress(name string, hosts ...string) *claim.Claim {
	return &claim.Claim{Ref: claim.Ref{Kind: "ingress", Namespace: "a", Name: name}, Hosts: hosts}
}

func names(claims []*claim.Claim) string {
	var all []string
	for _, c := range claims {
		all = append(all, c.Name)
	}
	return strings.Join(all, " ")
}

func TestByHostFindsExactNamesAndCoveringWildcards(t *testing.T) {
	x := claim.NewIndex()
	x.Put(ingress("exact", "www.example.org"))
	x.Put(ingress("both", "www.example.org", "*.example.org"))
	x.Put(ingress("deep", "*.apps.example.org"))
	facts := x.Snapshot()
	for host, want := range map[string]string{
		"www.example.org":      "both exact",
		"other.example.org":    "both",
		"a.b.example.org":      "both",
		"x.apps.example.org":   "both deep",
		"*.apps.example.org":   "both deep",
		"*.example.org":        "both",
		"example.org":          "",
		"apps.example.org":     "both",
		"www.example.com":      "",
		"badexample.org":       "",
		"www.example.org.evil": "",
	} {
		if got := names(facts.ByHost(host)); got != want {
			t.Errorf("ByHost(%q) = %q, want %q", host, got, want)
		}
	}
}

func TestSnapshotNeverChanges(t *testing.T) {
	x := claim.NewIndex()
	x.Put(ingress("one", "a.example.org", "*.example.org"))
	before := x.Snapshot()
	x.Put(ingress("one", "b.example.org"))
	x.Put(ingress("two", "a.example.org"))
	const isComplete = true
	x.Watch("ingress", isComplete, "")
	if got := names(before.ByHost("a.example.org")); got != "one" {
		t.Errorf("the old snapshot finds %q, want one", got)
	}
	if complete, _ := before.Watched("ingress"); complete {
		t.Error("the old snapshot reports ingress as watched")
	}

	x.Delete(claim.Ref{Kind: "ingress", Namespace: "a", Name: "one"})
	after := x.Snapshot()
	if got := names(after.ByHost("a.example.org")); got != "two" {
		t.Errorf("the new snapshot finds %q, want two", got)
	}
	if complete, _ := after.Watched("ingress"); !complete {
		t.Error("the new snapshot does not report ingress as watched")
	}
}

func TestWatchedReturnsTheReason(t *testing.T) {
	x := claim.NewIndex()
	const isComplete = false
	x.Watch("service", isComplete, "forbidden")
	if complete, reason := x.Snapshot().Watched("service"); complete || reason != "forbidden" {
		t.Errorf("Watched(service) = %v, %q; want false, forbidden", complete, reason)
	}
	if complete, reason := x.Snapshot().Watched("node"); complete || reason != "" {
		t.Errorf("Watched(node) = %v, %q; want false and no reason", complete, reason)
	}
}

// objectCount is the number of different objects that are drawn.
const objectCount = 6

// TestIndexEqualsItsRebuild checks that the index equals a new one with the remaining claims, whatever the order of writes, and that an
// earlier snapshot is unchanged.
func TestIndexEqualsItsRebuild(t *testing.T) {
	hosts := []string{"a.example.org", "b.example.org", "x.a.example.org", "*.example.org", "*.a.example.org"}
	rapid.Check(t, func(t *rapid.T) {
		x := claim.NewIndex()
		remaining := map[claim.Ref]*claim.Claim{}
		var past claim.Facts
		var recorded string
		for range rapid.IntRange(0, 40).Draw(t, "writes") {
			name := fmt.Sprintf("i%d", rapid.IntRange(0, objectCount-1).Draw(t, "object"))
			drawn := rapid.SliceOfN(rapid.SampledFrom(hosts), 0, 3).Draw(t, "hosts")
			sorted := slices.Sorted(slices.Values(drawn))
			c := ingress(name, slices.Compact(sorted)...)
			c.Unserved = rapid.SliceOfN(rapid.SampledFrom(append(hosts, "")), 0, 1).Draw(t, "unserved")
			switch rapid.IntRange(0, 3).Draw(t, "what") {
			case 0:
				x.Delete(c.Ref)
				delete(remaining, c.Ref)
			case 1:
				past = x.Snapshot()
				recorded = answers(past, hosts)
			default:
				x.Put(c)
				remaining[c.Ref] = c
			}
		}

		rebuilt := claim.NewIndex()
		for _, c := range remaining {
			rebuilt.Put(c)
		}
		if diff := cmp.Diff(answers(rebuilt.Snapshot(), hosts), answers(x.Snapshot(), hosts)); diff != "" {
			t.Errorf("the index differs from its rebuild (-want +got):\n%s", diff)
		}
		if past != nil && answers(past, hosts) != recorded {
			t.Errorf("a snapshot returned\n%s\nand now returns\n%s", recorded, answers(past, hosts))
		}
	})
}

// answers returns the results of all lookups as text, so that snapshots can be compared.
func answers(f claim.Facts, hosts []string) string {
	var b strings.Builder
	for _, host := range append(hosts, "other.example.org", "deep.down.a.example.org", "example.org") {
		fmt.Fprintf(&b, "%s: %s\n", host, names(f.ByHost(host)))
	}
	for i := range objectCount {
		if c := f.ByRef(claim.Ref{Kind: "ingress", Namespace: "a", Name: fmt.Sprintf("i%d", i)}); c != nil {
			fmt.Fprintf(&b, "%s: %v\n", c.Ref, c.Hosts)
		}
	}
	return b.String()
}

func BenchmarkByHost(b *testing.B) {
	x := claim.NewIndex()
	hosts := make([]string, 100_000)
	for i := range hosts {
		hosts[i] = fmt.Sprintf("host-%d.apps.example.org", i)
		x.Put(ingress(fmt.Sprintf("ingress-%d", i), hosts[i]))
	}
	x.Put(ingress("wild", "*.other.example.org"))
	facts := x.Snapshot()
	b.ReportAllocs()
	for i := 0; b.Loop(); i++ {
		if len(facts.ByHost(hosts[i%len(hosts)])) != 1 {
			b.Fatal("a host is lost")
		}
	}
}

// Unserved hosts are those that a route requests while no Gateway accepts it. "" stands for the host names of its listeners.
func TestWantsMatchesUnservedHosts(t *testing.T) {
	c := ingress("a")
	c.Unserved = []string{"", "*.example.org", "www.example.net"}
	for host, want := range map[string]bool{
		"www.example.net": true, "a.www.example.net": false, "a.example.org": true, "a.b.example.org": true,
		"*.example.org": true, "example.org": false, "": true,
	} {
		if got := c.Wants(host); got != want {
			t.Errorf("%q: %t, want %t", host, got, want)
		}
	}
	x := claim.NewIndex()
	x.Put(c)
	if got := names(x.Snapshot().ByHost("a.example.org")); got != "a" {
		t.Errorf("ByHost finds %q, want a", got)
	}
}

// Names searches Hosts, and OnlyBeside searches Beside, the hosts for which no address is requested. In both, a wildcard only matches
// itself.
func TestNamesAndOnlyBesideMatchExactly(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		hosts := rapid.SliceOfDistinct(rapid.SampledFrom([]string{"*.example.org", "a.example.org", "b.example.org", "c.example.org"}), rapid.ID)
		c := ingress("a", slices.Sorted(slices.Values(hosts.Draw(t, "hosts")))...)
		c.Beside = slices.Sorted(slices.Values(hosts.Draw(t, "beside")))
		for _, h := range []string{"*.example.org", "a.example.org", "b.example.org", "x.example.org"} {
			wantNames := slices.Contains(c.Hosts, h)
			wantBeside := slices.Contains(c.Beside, h)
			if c.Names(h) != wantNames || c.OnlyBeside(h) != wantBeside {
				t.Errorf("%s: %v %v", h, c.Names(h), c.OnlyBeside(h))
			}
		}
	})
}

// TestChanges checks that callers are only woken by changes that can affect what external-dns publishes.
func TestChanges(t *testing.T) {
	const wakes, wakesNobody = true, false
	ref := claim.Ref{Kind: "ingress", Namespace: "shop", Name: "front"}
	hosts := []string{"www.example.org"}
	x := claim.NewIndex()
	for _, step := range []struct {
		what  string
		do    func()
		wakes bool
	}{
		{"a new object waits for an address", func() { x.Put(&claim.Claim{Ref: ref, Hosts: hosts, Pending: true}) }, wakesNobody},
		{"it gets an address", func() { x.Put(&claim.Claim{Ref: ref, Hosts: hosts, Targets: []string{"192.0.2.1"}}) }, wakes},
		{"nothing is new", func() { x.Put(&claim.Claim{Ref: ref, Hosts: hosts, Targets: []string{"192.0.2.1"}}) }, wakesNobody},
		{"the address is gone", func() { x.Put(&claim.Claim{Ref: ref, Hosts: hosts, Pending: true}) }, wakes},
		{"the object is gone", func() { x.Delete(ref) }, wakes},
		{"a new object without hosts", func() { x.Put(&claim.Claim{Ref: ref}) }, wakesNobody},
		{"the object without hosts is deleted", func() { x.Delete(ref) }, wakesNobody},
	} {
		before := x.Changes()
		step.do()
		woken := false
		select {
		case <-before.Next:
			woken = true
		default:
		}
		now := x.Changes()
		hasNewVersion := now.Version != before.Version
		if woken != step.wakes || hasNewVersion != step.wakes {
			t.Errorf("%s: woken %v, version %d after %d; want %v", step.what, woken, now.Version, before.Version, step.wakes)
		}
	}
}
