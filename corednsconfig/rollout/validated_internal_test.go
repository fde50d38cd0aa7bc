package rollout

import (
	"strings"
	"testing"
	"testing/synctest"
)

// Invalid blocks of other writers do not prevent the removal of ours, but the result is not reported as valid.
func TestInvalidBlocksOfOthersMakeValidatedUnknown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFakeCluster(t)
		e := w.engine(Options{})
		if _, err := e.Apply(t.Context(), w.cluster(), w.wish()); err != nil {
			t.Fatal(err)
		}
		const twice = "a.example {\n    whoami\n}\n"
		w.edit(w.text() + twice + twice)
		p, err := e.Plan(t.Context(), w.cluster(), Wish{Gate: GateOff})
		if err != nil {
			t.Fatal(err)
		}
		expectConditions(t, p.Report, map[string]string{Validated: "Unknown/Doubtful"})
		if m := p.Condition(Validated).Message; !strings.Contains(m, "a.example.:53 is already served") {
			t.Errorf("Validated has message %q", m)
		}
	})
}
