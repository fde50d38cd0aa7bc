package policy_test

import (
	"fmt"
	"strings"
	"testing"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/tree"
	"github.com/spokedns/spokedns/webhook/policy/tree/treetest"
)

func TestWhatADecisionTellsItsCaller(t *testing.T) {
	const front, moved = "ingress/a/x 10.0.0.1", "ingress/a/x 10.0.0.2"
	const site = "targets: {hub: {wanIP: {}}}"
	pending := tree.Reading{Value: tree.Unknown("")}
	pending.IsPending = true
	detecting := policy.Facts{Targets: treetest.Reading(situation{config: site}.configuration(t).Targets, pending, nil)}
	for name, s := range map[string]situation{
		"published":             {objects: front, reported: front},
		"an omitted address":    {objects: front + " 10.0.0.2", reported: front, want: "unreported"},
		"a former address":      {before: front, objects: moved, reported: front, want: "lagging unreported"},
		"an unread object":      {reported: front, want: "lagging"},
		"an interrupted watch":  {reported: front, facts: policy.Facts{Interrupted: "EOF"}},
		"the first detection":   {rules: allToHub, config: site, objects: front, reported: front, facts: detecting, want: "lagging site"},
		"a failed detection":    {rules: allToHub, config: site, objects: front, reported: front, want: "site"},
		"a lost address":        {objects: "ingress/a/x {pending: true}", published: front},
		"a pause":               {objects: front + " {annotations: {DNS/webhook-pause: now}}", reported: front, want: "paused"},
		"a negated pause":       {objects: front + " {annotations: {DNS/webhook-pause: 'false'}}", reported: front},
		"only a dropped object": {rules: dropPrivate, objects: front + "; ingress/b/x 10.0.0.1", reported: front},
		"a dropped object pauses": {
			rules: dropB, objects: front + "; ingress/b/x 10.0.0.1 {annotations: {DNS/webhook-pause: now}}", reported: front, want: "dropped",
		},
		"a pause while external-dns is behind": {
			before: front, objects: moved + " {annotations: {DNS/webhook-pause: now}}", reported: front, want: "paused unreported",
		},
		"an address by annotation": {
			objects: front + " {annotations: {hub-dns-operator.io/target-hostname: 10.0.0.9}}", reported: front,
		},
		"a target that follows an object": {
			rules: allToHub, config: "targets: {hub: {service: {namespace: a, name: x}}}", objects: front, reported: front, want: "site",
		},
	} {
		d := s.adjust(t).Decisions[0]
		if d.Detail == nil {
			d.Detail = &policy.Detail{}
		}
		for flag, got := range map[string]bool{
			"unreported": d.Unreported, "site": d.Follows == "hub", "lagging": d.Detail.IsLagging,
			"paused": d.Detail.Paused, "dropped": len(d.Detail.Dropped) == 1, "conflict": d.Detail.Conflict != "",
		} {
			if got != strings.Contains(s.want, flag) {
				t.Errorf("%s: %s is %t in %v", name, flag, got, d)
			}
		}
	}
}

func TestOnlyValidNamesArePublished(t *testing.T) {
	label, prefix := strings.Repeat("a", 63), strings.Repeat("abcdefghi.", 24)
	for name, want := range map[string]int{
		label + ".example.org": 1, label + "a.example.org": 0, prefix + "a.example.org": 1, prefix + "ab.example.org": 0,
		"a..example.org": 0, "example." + label + "a": 0,
	} {
		r := adjust(t, oneView(), policy.Facts{}, ep(name+" A 10.0.0.1"), ep(name+" A 10.0.0.2"))
		if len(r.Endpoints) != want || len(r.Decisions) != 1 {
			t.Errorf("%s: got %v and %v, want %d endpoints and one decision", name, r.Endpoints, r.Decisions, want)
		}
	}
}

func TestADroppedObjectDoesNotSetTheTTL(t *testing.T) {
	const annotated = " {annotations: {DNS/ttl: '5'}}"
	for _, c := range []struct{ objects, reported, want string }{ // The last reported record has the TTL 5, and the others have 60.
		{"crd/a/x 10.0.0.1; crd/b/x 10.0.0.2", "crd/a/x 10.0.0.1; crd/b/x 10.0.0.2", "60"},
		{"crd/a/x 10.0.0.1; ingress/b/x 10.0.0.1" + annotated, "crd/a/x 10.0.0.1; ingress/b/x 10.0.0.1", "60"},
		{"crd/a/x 10.0.0.1; ingress/b/x 10.0.0.2" + annotated, "crd/a/x 10.0.0.1", "5"},
		{"crd/a/x 10.0.0.1; crd/b/x 10.0.0.2", "crd/a/x 10.0.0.1; crd/a/x hello", "60"},
		{"ingress/a/x 10.0.0.1; ingress/b/x 10.0.0.1" + annotated, "ingress/a/x 10.0.0.1", "0"},
		{"ingress/a/x 10.0.0.1; ingress/b/x 10.0.0.1", "ingress/a/x 10.0.0.1", "5"},
	} {
		in := parseRecords(c.reported)
		for _, e := range in {
			e.RecordTTL = 60
		}
		in[len(in)-1].RecordTTL = 5
		r, err := situation{rules: dropB, objects: c.objects}.parts(t).Adjust(in, nil)
		if err != nil || fmt.Sprint(r.Endpoints[0].RecordTTL) != c.want {
			t.Errorf("%+v: got %v, %v", c, r.Endpoints, err)
		}
	}
}

func TestEachPartHasOnlyItsOwnResult(t *testing.T) {
	parts := situation{}.parts(t)
	for _, size := range []int{1, 40, 40, 2} {
		var in []*endpoint.Endpoint
		for i := range size {
			in = append(in, ep(fmt.Sprintf("host%02d.example.org A 10.0.%d.%d", i, size, i)))
		}
		r, err := parts.Adjust(in, []string{"a.test", "host00.example.org", "z.test"})
		if err != nil || len(r.Decisions) != size || len(r.Outside) != 0 {
			t.Errorf("%d names: got %+v, %v", size, r, err)
		}
		same(t, r.Endpoints, in)
	}
}
