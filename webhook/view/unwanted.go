package view

import (
	"context"
	"slices"
	"sync"
	"time"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/retention"
	"github.com/spokedns/spokedns/webhook/view/deletion"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// AwaitsObjects reports whether the webhook watches objects, and may lack some of them, or their latest changes.
func (r *retainer) AwaitsObjects() bool {
	return r.facts.hasUnreadObjects() || r.facts.interruption() != ""
}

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
	if !heartbeatHadExpired && r.whyOwnerIDIsInUse(ctx, zone, r.zones.Registry.Owner()) != "" {
		return nil // the records may be those of a running cluster with the same owner ID
	}
	withoutObject := sync.OnceValue(r.recordsWithoutObject)
	rules := sync.OnceValue(func() policy.Parts { return r.rules.InParts(r.facts.of(r.facts.objects(), snapshot)) })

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
		if r.facts.objects() == nil || r.facts.hasUnreadObjects() {
			return false
		}
		described := r.describeShared(v, host, records)
		mayBeRequested := func(record *retention.Record) bool {
			cause := rules().Review(record, nil).Cause
			return cause != retention.NoObjectLeft && cause != retention.ExcludedByRule
		}
		return len(described) > 0 && !slices.ContainsFunc(described, mayBeRequested)
	}
}

// describeShared describes the records of a shared host, once for each of its ownership records, which are the records with other names.
func (r *retainer) describeShared(v *zones.View, host string, records []backend.RRset) (described []*retention.Record) {
	for _, text := range records {
		if text.Name == host {
			continue
		}
		object := ownership.Labels(r.zones.Registry.Decrypt(text.Values[0]))[endpoint.ResourceLabelKey]
		for _, set := range records {
			if set.Name != host {
				continue
			}
			record := retention.NewRecord(v.Name, host, set.Type, set.SetID, nil, object, true)
			record.IsUnreported = true
			if r.zones.Registry.Elsewhere(object) {
				record.Author, record.Foreign = retention.BackupOrOther, "external-dns does not read the namespace of "+object
			}
			described = append(described, &record)
		}
	}
	return described
}

// recordsWithoutObject returns the records for which the last synchronization has found no object.
func (r *retainer) recordsWithoutObject() map[deletion.Key]bool {
	keys := map[deletion.Key]bool{}
	for _, verdict := range r.deletions.Pending(time.Now()) {
		keys[verdict.Key] = verdict.Cause == retention.NoObjectLeft
	}
	return keys
}
