package rollout

import (
	"slices"
	"strings"
	"testing"
)

// After a rollback, every replica that may have the bad file is restarted, but only one healthy replica at a time.
func TestNextToRestart(t *testing.T) {
	for name, c := range map[string]struct {
		answers string // "a+" answers, "b-" does not, "c?" is starting
		stale   string // the pods that may have the bad file; n and m are new pods
		want    string // the pods to restart
	}{
		"the failing replica":               {"a- b+ c+", "a b c", "a"},
		"all failing replicas at once":      {"a- b- c+", "a b c", "a b"},
		"none while a new one starts":       {"n? b+ c+", "b c", ""},
		"one of the others when all answer": {"n+ b+ c+", "b c", "b"},
		"a newly failing replica first":     {"n+ b+ c-", "b c", "c"},
		"never a new replica":               {"n- m+", "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			var seen round
			var failing []string
			for _, pod := range strings.Fields(c.answers) {
				name, how := pod[:1], pod[1:]
				r := replica{pod: podNamed(name), server: &server{domain: "cluster.local"}}
				switch how {
				case "+":
					r.clusterNameProbe.OK = true
				case "-":
					r.clusterNameProbe.Why = "REFUSED"
					failing = append(failing, name)
				}
				seen.Replicas = append(seen.Replicas, r)
			}
			if got := nextToRestart(seen, strings.Fields(c.stale), failing); !slices.Equal(got, strings.Fields(c.want)) {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}
