package rollout

import (
	"testing"

	"github.com/spokedns/spokedns/corednsconfig/dialect"
)

// The state remembers rules that are not tried again: Rejected after a rollback, and GivenWay after another program has reverted them too
// often. Both only count for the same Attempt.
//
// OwnerOnly takes precedence over an earlier rollback, because another attempt would not help.
func TestAppliedReportsWhyAChangeIsNotWritten(t *testing.T) {
	w := Wish{Forwards: forwardTo("192.0.2.1:53", "a.example")}
	current := &rejectedWish{Wish: w.Forwards, Why: "it broke"}
	earlier := &rejectedWish{Wish: w.Forwards, Attempt: "1", Why: "it broke"}
	ours, ownerOnly := editOf([]byte("x"), []byte("y")), editOf([]byte("x"), []byte("y"))
	ownerOnly.How = dialect.Report // the edit is only reported to users, and never written
	for name, c := range map[string]struct {
		edits             []dialect.Edit
		state             state
		applied, conflict string // the expected conditions, as "status/reason"
	}{
		"written":                     {nil, state{}, "True/Written", "False/None"},
		"pending":                     {[]dialect.Edit{ours}, state{}, "False/Differs", "False/None"},
		"rolled back":                 {[]dialect.Edit{ours}, state{Rejected: current}, "False/RolledBack", "False/None"},
		"earlier attempt rolled back": {[]dialect.Edit{ours}, state{Rejected: earlier, GivenWay: earlier}, "False/Differs", "False/None"},
		"stopped after a conflict":    {[]dialect.Edit{ours}, state{GivenWay: current}, "False/GivenWay", "True/GivenWay"},
		"only its owner can write":    {[]dialect.Edit{ownerOnly}, state{Rejected: current}, "False/OwnerOnly", "False/None"},
		"written despite a conflict":  {nil, state{GivenWay: current}, "True/Written", "True/GivenWay"},
	} {
		t.Run(name, func(t *testing.T) {
			r := newReport()
			r.setApplied(dialect.Change{Edits: c.edits}, &c.state, w)
			expectConditions(t, r, map[string]string{Applied: c.applied, Conflict: c.conflict})
			if wantDrifted := len(c.edits) > 0; r.Drifted != wantDrifted {
				t.Errorf("drifted %t with %d edits", r.Drifted, len(c.edits))
			}
		})
	}
}
