package charts_test

import (
	"errors"
	"strconv"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"github.com/spokedns/spokedns/e2e/stack/argohealth"
)

func TestHealthChecksForArgoCD(t *testing.T) {
	// A condition is observedGeneration/type/status/reason. The object has generation 2, so a condition with 1 is outdated.
	for _, c := range []struct{ kind, conditions, want string }{
		{"DNSZone", "", "Progressing"},
		{"DNSZone", "1/Ready/True/Serving", "Progressing"},
		{"DNSZone", "2/Ready/True/Serving 2/Accepted/True/Accepted 2/Degraded/False/AsWished", "Healthy"},
		{"DNSZone", "2/Ready/True/Serving 2/Degraded/True/PrimariesDiffer", "Degraded"},
		{"DNSZone", "2/Ready/False/NotServing 2/Degraded/True/ServersFailing", "Progressing"},
		{"DNSRecord", "2/Ready/False/ZoneNotFound", "Progressing"},
		{"DNSRecord", "2/Ready/False/Conflict", "Degraded"},
		{"DNSServer", "2/Ready/True/Usable 2/Controlled/False/MadeElsewhere", "Healthy"},
		{"DNSServer", "2/Ready/False/Denied", "Degraded"},
		{"DNSForwarding", "2/Ready/False/Progressing", "Progressing"},
		{"DNSForwarding", "2/Ready/True/SomeUnusable", "Healthy"},
		{"DNSForwarding", "2/Ready/False/SourceFailed", "Degraded"}, // it can last, and the sync would keep the correction waiting
		{"DNSForwarding", "2/Ready/False/Failures", "Degraded"},
		{"DNSForwarding", "2/Stalled/True/Halted", "Degraded"},
		{"DNSForwarding", "2/Accepted/False/BadSpec", "Degraded"},
	} {
		var conditions []any
		for condition := range strings.FieldsSeq(c.conditions) {
			fields := strings.Split(condition, "/")
			generation, _ := strconv.ParseInt(fields[0], 10, 64)
			conditions = append(conditions, map[string]any{
				"observedGeneration": generation, "type": fields[1], "status": fields[2], "reason": fields[3],
			})
		}
		object := &unstructured.Unstructured{Object: map[string]any{"apiVersion": "dns.spokedns.io/v1alpha1", "kind": c.kind}}
		object.SetGeneration(2)
		if conditions != nil {
			object.Object["status"] = map[string]any{"conditions": conditions}
		}
		if got, err := argohealth.Of(object); err != nil || string(got) != c.want {
			t.Errorf("%+v: %s, %v", c, got, err)
		}
	}
}

func TestArgoCDWaitsForTheFirstRetriesOfARefusedChange(t *testing.T) {
	for clusters, want := range map[string]argohealth.Health{
		"{state: Refused, unwritten: {failures: 3}}, {state: Ready}":       argohealth.Progressing,
		"{state: Refused, unwritten: {failures: 4}}":                       argohealth.Degraded,
		"{state: Refused, unwritten: {failures: 1}}, {state: Unresolved}":  argohealth.Degraded, // the step has no room for a retry
		"{state: Refused}, {state: Unreachable, unwritten: {failures: 1}}": argohealth.Degraded,
	} {
		text, err := yaml.YAMLToJSON([]byte(`{apiVersion: dns.spokedns.io/v1alpha1, kind: DNSForwarding, metadata: {generation: 1},
  status: {conditions: [{type: Ready, status: "False", reason: Failures, observedGeneration: 1}], clusters: [` + clusters + `]}}`))
		var object unstructured.Unstructured
		if err = errors.Join(err, object.UnmarshalJSON(text)); err != nil {
			t.Fatal(err)
		}
		if got, err := argohealth.Of(&object); err != nil || got != want {
			t.Errorf("%s: got %s, %v; want %s", clusters, got, err, want)
		}
	}
}
