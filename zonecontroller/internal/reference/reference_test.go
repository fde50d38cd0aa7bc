package reference

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// A zone's selector no longer matches an object, because the selector or the object's label was edited. That is a mistake if the new
// selector matches nothing, or if the new label looks like a typing error. Short and numbered values are often similar on purpose.
func TestOnlyMistakesAreReported(t *testing.T) {
	site := func(value string) map[string]string { return map[string]string{"site": value} }
	for name, c := range map[string]struct {
		before, now  string // the site in the selector
		left, other  string // the sites of the object that has left the zone, and of another object
		wantReported bool
	}{
		"misspelled selector":          {before: "hub", now: "hbu", left: "hub", other: "edge", wantReported: true},
		"selector of nothing":          {before: "hub", now: "elsewhere", left: "hub", other: "edge", wantReported: true},
		"misspelled label":             {before: "hub", now: "hub", left: "hbu", other: "hub", wantReported: true},
		"move to a similar site":       {before: "fra", now: "frb", left: "fra", other: "frb"},
		"the last object is relabeled": {before: "hub", now: "hub", left: "retired", other: "edge"},
		"short values":                 {before: "a", now: "a", left: "b", other: "a"},
		"numbered values":              {before: "hub-1", now: "hub-1", left: "hub-2", other: "hub-1"},
	} {
		applied := InSelector("selector", metav1.LabelSelector{MatchLabels: site(c.before)}).IDs()
		current := InSelector("selector", metav1.LabelSelector{MatchLabels: site(c.now)})
		left, other := &metav1.ObjectMeta{Labels: site(c.left)}, &metav1.ObjectMeta{Labels: site(c.other)}
		selectorMistake := current.Unresolved(applied, []metav1.Object{left, other}).Explain("DNSServer", left)
		labelMistake := current.Misspelled(applied, left)
		got := selectorMistake + labelMistake
		if reported := got != ""; reported != c.wantReported {
			t.Errorf("%s: %q", name, got)
		}
	}
}
