package view

import (
	"testing"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
)

func TestADroppedObjectBesideAPublishedOneIsNoConflict(t *testing.T) {
	droppedByConflict := map[bool][]claim.Ref{
		true:  nil,
		false: {{Kind: "ingress", Namespace: "a", Name: "internal"}},
	}
	for want, dropped := range droppedByConflict {
		d := &policy.Decision{Detail: &policy.Detail{Conflict: "they differ", Dropped: dropped}}
		ruling := new(decisionLog).newRound(0).sharedRuling(0, d)
		if got := ruling.hasConflict; got != want {
			t.Errorf("dropped %v: got %t, want %t", dropped, got, want)
		}
	}
}
