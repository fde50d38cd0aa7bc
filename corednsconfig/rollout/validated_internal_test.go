package rollout

import (
	"strings"
	"testing"
	"testing/synctest"
)

// Invalid blocks of other writers do not prevent the removal of ours, but the result is not reported as valid.
func TestInvalidBlocksOfOthersMakeValidatedUnknown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		spoke := newFakeCluster(t)
		e := spoke.engine(Options{})
		if _, err := e.Apply(t.Context(), spoke.cluster(), spoke.wish()); err != nil {
			t.Fatal(err)
		}
		const block = "a.example {\n    whoami\n}\n"
		spoke.edit(spoke.corefile() + block + block) // the same zone twice is invalid
		p, err := e.Plan(t.Context(), spoke.cluster(), Wish{Gate: GateOff})
		if err != nil {
			t.Fatal(err)
		}
		expectConditions(t, p.Report, map[string]string{Validated: "Unknown/Doubtful"})
		if message := p.Condition(Validated).Message; !strings.Contains(message, "a.example.:53 is already served") {
			t.Errorf("Validated has message %q", message)
		}
	})
}
