package claim_test

import (
	"testing"

	"github.com/spokedns/spokedns/webhook/claim"
)

func TestOnlyItsOwnRemovalOfAHostCountsForAnObject(t *testing.T) {
	const host = "www.example.org"
	owner, other := claim.Ref{Kind: "ingress", Namespace: "shop", Name: "www"}, claim.Ref{Kind: "ingress", Namespace: "blog", Name: "www"}
	index := claim.NewIndex()
	index.Put(&claim.Claim{Ref: other, Hosts: []string{host}, Pending: true})
	index.Put(&claim.Claim{Ref: other, Pending: true})
	if facts := index.Snapshot(); !claim.RemovedWhilePending(facts, other, host) || claim.RemovedWhilePending(facts, owner, host) {
		t.Errorf("want a removal by %s, and none by %s", other, owner)
	}
}
