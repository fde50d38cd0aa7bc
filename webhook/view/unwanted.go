package view

import (
	"context"
	"slices"
	"sync"
	"time"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/internal/decision/retention"
	"github.com/spokedns/spokedns/webhook/internal/publishing/deletion"
	"github.com/spokedns/spokedns/webhook/internal/publishing/zones"
	"github.com/spokedns/spokedns/webhook/ownership"
	"github.com/spokedns/spokedns/webhook/policy"
)

// AwaitsObjects reports whether the webhook watches objects, and has not read them yet.
func (r *retainer) AwaitsObjects() bool { return r.facts.awaitsObjects() }

// UnwantedIn returns a function for share.HeartbeatMonitor.IsUnwanted, or nil if no record may count as unwanted. The function gets this
// cluster's records of a host, and their ownership records. It reports whether no object requests them any more, according to either:
//   - the last synchronization, or
//   - the watched objects. They are needed after an outage, when the webhook writes before external-dns has synchronized.
//
// heartbeatHadExpired means that the heartbeat of our owner ID had just expired, so that no other cluster with this ID was running.
func (r *retainer) UnwantedIn(
	ctx context.Context, zone *zones.Content, snapshot *zones.Snapshot, heartbeatHadExpired bool,
) func(host string, records []backend.RRset) bool {
	v := zone.View
	if !heartbeatHadExpired && r.whyOwnerIDIsInUse(ctx, zone) != "" {
		return nil // the records may be those of a running cluster with the same owner ID
	}
	withoutObject := sync.OnceValue(r.recordsWithoutObject)
	lostObjectCheck := sync.OnceValue(func() lostObject { return r.lostObjectIn(v, snapshot) })

	return func(host string, records []backend.RRset) bool {
		isOfOtherProgram := func(set backend.RRset) bool {
			return set.Name == host && r.deletions.IsForeign(deletion.KeyOf(v, set.Key))
		}
		if slices.ContainsFunc(records, isOfOtherProgram) {
			return false
		}

		// What the last synchronization has found.
		mayHaveObject := func(set backend.RRset) bool {
			if set.Name != host {
				return false // an ownership record
			}
			key := deletion.GroupOf(v, set.Key) // the same for A, AAAA and CNAME, which replace each other
			return r.deletions.IsRequested(key) || !withoutObject()[key]
		}
		if !slices.ContainsFunc(records, mayHaveObject) {
			return true
		}

		// What the watched objects show now.
		objects := r.objectsInOwnershipRecords(host, records)
		return len(objects) > 0 && lostObjectCheck().appliesToAll(host, objects)
	}
}

// objectsInOwnershipRecords returns the objects for which a host was published. Its ownership records are the records with other names.
func (r *retainer) objectsInOwnershipRecords(host string, records []backend.RRset) (objects []claim.Ref) {
	for _, set := range records {
		if set.Name != host {
			labels := ownership.Labels(r.zones.Registry.Decrypt(set.Values[0]))
			object, _ := claim.ParseRef(labels[endpoint.ResourceLabelKey]) // an invalid label has no watched kind, so it never counts as lost
			objects = append(objects, object)
		}
	}
	return objects
}

// recordsWithoutObject returns the records for which the last synchronization has found no object.
func (r *retainer) recordsWithoutObject() map[deletion.Key]bool {
	keys := map[deletion.Key]bool{}
	for _, verdict := range r.deletions.Pending(time.Now()) {
		keys[verdict.Key] = verdict.Cause == retention.NoObjectLeft
	}
	return keys
}

// lostObject reports whether the object for which a host was published is certainly deleted or dropped, and no other one replaces it.
type lostObject func(host string, object claim.Ref) bool

func (isLost lostObject) appliesToAll(host string, objects []claim.Ref) bool {
	for _, object := range objects {
		if !isLost(host, object) {
			return false
		}
	}
	return true
}

// lostObjectIn returns the check for a view. While the objects are unknown, none counts as lost.
func (r *retainer) lostObjectIn(v *zones.View, snapshot *zones.Snapshot) lostObject {
	objects := r.facts.objects()
	if objects == nil || r.AwaitsObjects() {
		return func(string, claim.Ref) bool { return false }
	}
	facts := r.facts.of(objects, snapshot)
	rules := r.rules.InParts(facts)
	return func(host string, object claim.Ref) bool {
		isWatched, _ := facts.Claims.Watched(object.Kind)
		if !isWatched || facts.Interrupted != "" || r.zones.Registry.Elsewhere(object.String()) {
			return false // the object may exist unseen: its kind or namespace is not watched, or the watch is interrupted
		}
		if own := facts.Claims.ByRef(object); own != nil && !own.Names(host) {
			return false // the host may come from a template, which only external-dns knows
		}
		isStillWanted := slices.ContainsFunc(facts.Claims.ByHost(host), func(c *claim.Claim) bool {
			requestsHost := c.Names(host) || c.Wants(host) // Wants: as a Route that no Gateway accepts now
			return requestsHost && rules.Excludes(v.Name, c, host) != policy.ExcludedByRule
		})
		return !isStillWanted
	}
}
