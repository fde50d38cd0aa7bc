package zones

import (
	"maps"
	"slices"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/internal/decision/exclusive"
	"github.com/spokedns/spokedns/webhook/internal/publishing/share"
)

// HasOtherOwners reports whether a zone has an ownership record or a heartbeat of another cluster.
func (s *Snapshot) HasOtherOwners() bool {
	hasOtherCluster := func(content Content) bool { return content.Shared != nil && content.Shared.HasOtherClusters() }
	return s.hasOtherOwner() || slices.ContainsFunc(s.Contents, hasOtherCluster)
}

// findOtherOwner reports whether an ownership record has another owner ID than ours. hasOtherOwner caches the result.
func (r *Records) findOtherOwner() bool {
	for i := range r.contents {
		for j := range r.contents[i].RRsets {
			if owner, found := r.ownerIn(&r.contents[i].RRsets[j]); found && owner != r.registry.Owner() {
				return true
			}
		}
	}
	return false
}

// ownerIn returns the owner ID in an ownership record. It is "" if the record is encrypted with another key. Without any key, an encrypted
// record is not found, because it may be ours.
func (r *Records) ownerIn(text *backend.RRset) (owner string, found bool) {
	owner = OwnerOf(text)
	if owner != "" {
		return owner, true
	}
	return "", r.registry.HasKey() && isEncrypted(text)
}

// Holders returns the clusters that have a name in a view. The caller sets IsOwn.
func (s *Snapshot) Holders(v *View, host string) (holders []exclusive.Holder) {
	zone := s.SharedAt(v, host)
	if zone == nil {
		return s.holdersInOwnershipRecords(v, host)
	}
	sharedName := zone.Names[host]
	record := exclusive.Record{Key: backend.Key{Name: host}, View: v.Name, IsShared: true}
	for _, c := range sharedName.Clusters {
		holders = append(holders, exclusive.Holder{Record: record, Owner: c.Cluster, Text: sharedName.TextName(), Exists: true})
	}
	return holders
}

// holdersInOwnershipRecords returns a holder for each type and set identifier for which a name has an ownership record.
func (s *Snapshot) holdersInOwnershipRecords(v *View, host string) (holders []exclusive.Holder) {
	add := func(typ string, ownershipRecord *backend.RRset) {
		owner, found := s.ownerIn(ownershipRecord)
		key := backend.Key{Name: host, Type: typ, SetID: ownershipRecord.SetID}
		hasSameKey := func(h exclusive.Holder) bool { return h.Key == key }
		if !found || slices.ContainsFunc(holders, hasSameKey) {
			return
		}
		holders = append(holders, exclusive.Holder{
			Record:    exclusive.Record{Key: key, View: v.Name, IsShared: owner == share.Owner},
			Owner:     owner,
			Namespace: NamespaceOf(ownershipRecord),
			Text:      ownershipRecord.Name,
			Exists:    s.Has(v, host, typ),
		})
	}
	for _, record := range s.RRsets(v, host) {
		// An ownership record in the oldest format has the name of its host, so it is also found for itself.
		if ownershipRecord := s.OwnershipRecord(v, record.Key); ownershipRecord != nil && ownershipRecord != record {
			add(record.Type, ownershipRecord)
		}
	}
	// The loop above misses ownership records without their record. They are written first, and a cached listing can lack the record.
	for _, typ := range exclusive.AddressTypes() {
		for _, candidate := range s.RRsets(v, s.registry.TextName(host, typ)) {
			add(typ, candidate)
		}
	}
	return holders
}

// NamesByOwner returns how many names each owner ID has in a zone. A shared name counts for each of its clusters.
func (s *Snapshot) NamesByOwner(content *Content) map[string]int {
	counts := map[string]int{}
	maps.Copy(counts, s.ownedNames()[content.ViewZone])
	for _, name := range content.Shared.Names {
		for _, c := range name.Clusters {
			if c.Cluster != s.registry.Owner() { // ownedNames has already counted the name for this cluster
				counts[c.Cluster]++
			}
		}
	}
	return counts
}

// countOwnedNames counts the names of each zone by their owner IDs. A name with several records of one owner counts once.
// ownedNames caches the result.
func (r *Records) countOwnedNames() map[ViewZone]map[string]int {
	counts := map[ViewZone]map[string]int{}
	for i := range r.contents {
		counts[r.contents[i].ViewZone] = map[string]int{}
	}
	for content, record := range r.each() {
		if owner := r.ownerOfRecord(content.View, record); owner != "" && r.isFirstOfOwner(content.View, record, owner) {
			counts[content.ViewZone][owner]++
		}
	}
	return counts
}

// ownerOfRecord returns the ID of a record's owner, or "" if it has none. Ownership records themselves have none.
func (r *Records) ownerOfRecord(v *View, record *backend.RRset) string {
	if isOwnershipRecord(record) {
		return ""
	}
	return OwnerOf(r.OwnershipRecord(v, record.Key))
}

// isFirstOfOwner reports whether no earlier record of the same name has that owner.
func (r *Records) isFirstOfOwner(v *View, record *backend.RRset, owner string) bool {
	for _, other := range r.RRsets(v, record.Name) {
		if other == record {
			return true
		}
		if r.ownerOfRecord(v, other) == owner {
			return false
		}
	}
	return false
}
