package policy

import (
	"slices"
	"time"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy/retention"
)

// A restore creates the webhook's pod long before the last object. So until Facts.RestoreEnds, an absent object is not a deleted one, and
// its names keep their records and their namespace.

// awaitedUntil returns until when a record waits for its object, or the zero time if this process has seen that object.
func (r *run) awaitedUntil(record *retention.Record) time.Time {
	if r.facts.RestoreEnds.IsZero() {
		return time.Time{}
	}
	wasSeen := record.WasRequested()
	if r.facts.Claims != nil && record.Object != (claim.Ref{}) {
		if isWatched, _ := r.facts.Claims.Watched(record.Object.Kind); isWatched { // a hold also counts as a request
			wasSeen = r.facts.Claims.ByRef(record.Object) != nil || !r.gaveUpAt(record.Object.Kind, record).IsZero()
		}
	}
	if wasSeen {
		return time.Time{}
	}
	return r.facts.RestoreEnds
}

// reserveForAwaitedOwner holds the requests of other namespaces while the owner of the name may still be restored.
func (a *access) reserveForAwaitedOwner() {
	if a.run.facts.RestoreEnds.IsZero() {
		return
	}
	for _, namespace := range a.awaitedNamespaces() {
		isOfOwner := func(req request) bool { return req.mayOwnName() && req.claim.Namespace == namespace }
		if slices.ContainsFunc(a.requests, isOfOwner) {
			continue
		}
		owner := &request{claim: &claim.Claim{Ref: claim.Ref{Namespace: namespace}}}
		for i := range a.requests {
			if req := &a.requests[i]; a.competesWith(req, owner) {
				req.whyUncertain = "the name belongs to namespace " + namespace + ", whose objects may be restored until " +
					a.run.facts.RestoreEnds.UTC().Format(time.RFC3339)
			}
		}
	}
}

// awaitedNamespaces returns the namespaces that have the name for an object that may still be restored.
func (a *access) awaitedNamespaces() (namespaces []string) {
	for record := range a.publishedRecords() {
		if !a.run.awaitedUntil(record).IsZero() {
			namespaces = append(namespaces, record.Object.Namespace)
		}
	}
	if a.run.awaitsHolderOf(a.name) {
		namespaces = append(namespaces, a.run.facts.Holders[a.name])
	}
	return namespaces
}

// awaitsHolderOf reports whether a name has a holder from a restored Lease, and no object has given the name up since.
func (r *run) awaitsHolderOf(host string) bool {
	return !r.facts.RestoreEnds.IsZero() && r.facts.Holders[host] != "" && !claim.WasServed(r.facts.Claims, host)
}
