package reference

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func TestOnlyMistakesAreReported(t *testing.T) {
	site := func(value string) map[string]string { return map[string]string{"site": value} }
	for name, c := range map[string]struct {
		before, now, left, other string // the selector, and the labels of two objects
		isMistake                bool
	}{
		"misspelled selector": {before: "hub", now: "hbu", left: "hub", other: "edge", isMistake: true},
		"selector of nothing": {
			before:    "hub",
			now:       "elsewhere",
			left:      "hub",
			other:     "edge",
			isMistake: true,
		},
		"misspelled label":             {before: "hub", now: "hub", left: "hbu", other: "hub", isMistake: true},
		"move to a similar site":       {before: "fra", now: "frb", left: "fra", other: "frb"},
		"the last object is relabeled": {before: "hub", now: "hub", left: "retired", other: "edge"},
		"short values":                 {before: "a", now: "a", left: "b", other: "a"},
		"numbered values":              {before: "hub-1", now: "hub-1", left: "hub-2", other: "hub-1"},
	} {
		applied := InSelector("selector", metav1.LabelSelector{MatchLabels: site(c.before)}).IDs()
		list := InSelector("selector", metav1.LabelSelector{MatchLabels: site(c.now)})
		left, other := &metav1.ObjectMeta{Labels: site(c.left)}, &metav1.ObjectMeta{Labels: site(c.other)}
		got := list.Unresolved(applied, []metav1.Object{left, other}).Explain("DNSServer", left) + list.Misspelled(applied, left)
		if (got != "") != c.isMistake {
			t.Errorf("%s: %q", name, got)
		}
	}
}
