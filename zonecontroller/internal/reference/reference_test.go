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
		"misspelled selector":          {"hub", "hbu", "hub", "edge", true},
		"selector of nothing":          {"hub", "elsewhere", "hub", "edge", true},
		"misspelled label":             {"hub", "hub", "hbu", "hub", true},
		"move to a similar site":       {"fra", "frb", "fra", "frb", false},
		"the last object is relabeled": {"hub", "hub", "retired", "edge", false},
		"short values":                 {"a", "a", "b", "a", false},
		"numbered values":              {"hub-1", "hub-1", "hub-2", "hub-1", false},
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
