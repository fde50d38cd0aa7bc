package join

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"
)

// In any history, a subdomain passes to another cluster only after it was freed, and no cluster has two that are not leaving.
func TestNoSubdomainHasTwoClusters(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		all := members{}
		for range rapid.IntRange(1, 40).Draw(t, "steps") {
			subdomain := rapid.SampledFrom([]string{"a", "b", "c"}).Draw(t, "subdomain")
			cluster := rapid.SampledFrom([]string{"openmcp/x/a", "openmcp/y/a", "kubeconfig/dns/a"}).Draw(t, "cluster")
			before := all
			switch rapid.SampledFrom([]string{"join", "leave", "free"}).Draw(t, "action") {
			case "join":
				next, err := all.withMember(subdomain, cluster, "user")
				if _, isTaken := all[subdomain]; err != nil && !isTaken {
					t.Fatalf("a free subdomain is refused: %v", err)
				}
				if err == nil {
					all = next
				}
			case "leave":
				all = all.withLeaving(cluster)
			case "free":
				all = all.withoutLeft(subdomain)
			}
			checkStep(t, before, all, cluster)
		}
		if parsed, err := parseMembers(all.encode()); err != nil || !cmp.Equal(all, parsed) {
			t.Fatalf("%v is read as %v, %v", all, parsed, err)
		}
	})
}

func checkStep(t *rapid.T, before, after members, actor string) {
	for subdomain, was := range before {
		is, exists := after[subdomain]
		switch {
		case exists && is.Cluster != was.Cluster:
			t.Fatalf("%s has passed from %s to %s", subdomain, was.Cluster, is.Cluster)
		case was.State == joined && (!exists || was.Cluster != actor && is != was):
			t.Fatalf("%s has lost %s", was.Cluster, subdomain)
		case was.State == leaving && is.State == joined:
			t.Fatalf("%s is used again before its names are deleted", subdomain)
		}
	}
	seen := map[string]bool{}
	for _, subdomain := range after.in(joined) {
		if seen[after[subdomain].Cluster] {
			t.Fatalf("a cluster has two subdomains: %v", after)
		}
		seen[after[subdomain].Cluster] = true
	}
}

func TestSuccessorGetsTheSubdomainOfALeavingCluster(t *testing.T) {
	both := members{"a": {Cluster: "old", User: "u", State: joined}}.withSuccessor("a", "new")
	for name, c := range map[string]struct {
		got  members
		want member
	}{
		"the holder leaves":    {both.withLeaving("old"), member{Cluster: "new", User: "u", State: joined}},
		"the successor leaves": {both.withLeaving("new"), member{Cluster: "old", User: "u", State: joined}},
		"both leave":           {both.withLeaving("new").withLeaving("old"), member{Cluster: "old", User: "u", State: leaving}},
		"in the other order":   {both.withLeaving("old").withLeaving("new"), member{Cluster: "new", User: "u", State: leaving}},
	} {
		if c.got["a"] != c.want {
			t.Errorf("%s: got %+v, want %+v", name, c.got["a"], c.want)
		}
	}
}

func TestEntriesThatAreNotUnderstoodAreErrors(t *testing.T) {
	for _, entry := range []string{
		"", "{}", "null", `{"cluster": "local", "user": "u"}`, `{"cluster": "local", "user": "u", "state": "Paused"}`,
		`{"user": "u", "state": "Leaving"}`, `{"cluster": "local", "state": "Joined"}`,
	} {
		if all, err := parseMembers(map[string]string{"a": entry}); all != nil || err == nil || !strings.HasPrefix(err.Error(), "data.a is ") {
			t.Errorf("%s: %v, %v", entry, all, err)
		}
	}
}
