package policy_test

import (
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/tree"
	"github.com/spokedns/spokedns/webhook/policy/tree/treetest"
)

// A name is rewritten to the last known addresses of the target's Service. If none is known, it is held at its published address, 10.9.0.7.
func TestTargetThatFollowsAnObject(t *testing.T) {
	config := oneView(policy.Rule{Action: policy.Rewrite, Target: "edge"})
	config.Targets = tree.Targets{"edge": {Service: &tree.Object{Namespace: "infra", Name: "edge"}}}
	for _, c := range []struct {
		current tree.Value
		want    []string
		why     string
	}{
		{
			current: tree.ValueOf([]string{"10.9.0.1", "fd00::1"}),
			want:    []string{"A 10.9.0.1", "AAAA fd00::1"},
			why:     "rewrite to edge",
		},
		{
			current: tree.ValueOf([]string{"lb.example.net"}),
			want:    []string{"CNAME lb.example.net"},
			why:     "rewrite to edge",
		},
		{
			current: tree.Value{Families: [2]tree.Family{{Addresses: []string{"10.9.0.1"}}}, Why: "deleted"},
			want:    []string{"A 10.9.0.1"},
			why:     "keeps its last address: deleted",
		},
		{
			current: tree.Unknown("deleted"),
			want:    []string{"A 10.9.0.7"},
			why:     "held: the address of target edge is unknown: deleted",
		},
	} {
		r := adjust(t, config, policy.Facts{
			Claims: objects(www()), Published: records(ep("www.example.org A 10.9.0.7")),
			Targets: treetest.Reading(config.Targets, tree.Reading{Value: c.current}, nil),
		}, ep("www.example.org A 10.0.0.1", from("ingress/a/www")))
		same(t, r.Endpoints, wants(c.want...))
		if d := r.Decisions[0]; !strings.Contains(d.String(), c.why) || d.Follows != "edge" {
			t.Errorf("%+v: the decision is %q for target %q", c.current, d, d.Follows)
		}
	}
}
