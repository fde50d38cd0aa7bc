package view

import (
	"testing"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
)

func TestADroppedObjectBesideAPublishedOneIsNoConflict(t *testing.T) {
	for want, dropped := range map[bool][]claim.Ref{true: nil, false: {{Kind: "ingress", Namespace: "a", Name: "internal"}}} {
		d := &policy.Decision{Detail: &policy.Detail{Conflict: "they differ", Dropped: dropped}}
		if got := new(decisionLog).newRound(0).sharedRuling(0, d).hasConflict; got != want {
			t.Errorf("dropped %v: got %t, want %t", dropped, got, want)
		}
	}
}
