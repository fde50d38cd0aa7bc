package view

import (
	"testing"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
)

// The rules only report a conflict between published objects, so a further object that is dropped must not hide it.
func TestAConflictCountsBesideADroppedObject(t *testing.T) {
	hasConflict := func(dropped ...claim.Ref) bool {
		const expectedNames, anyHash = 0, 0
		d := &policy.Decision{Detail: &policy.Detail{Conflict: "they differ", Dropped: dropped}}
		round := new(decisionLog).newRound(expectedNames)
		return round.sharedRuling(anyHash, d).Conflict != ""
	}
	if !hasConflict() {
		t.Error("published objects that differ are no conflict")
	}
	if !hasConflict(claim.Ref{Kind: "ingress", Namespace: "a", Name: "internal"}) {
		t.Error("a dropped object hides the conflict")
	}
}
