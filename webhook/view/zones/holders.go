package zones

import (
	"iter"
	"maps"
	"slices"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/policy/exclusive"
	"github.com/spokedns/spokedns/webhook/view/share"
)

// HasOtherOwners reports whether a zone has an ownership record, a heartbeat or a shared name of another cluster.
func (s *Snapshot) HasOtherOwners() bool {
	hasForeignHeartbeatOrSharedName := func(content Content) bool { return content.Shared != nil && content.Shared.HasOtherClusters() }
	isOfOtherCluster := func(owner string) bool { return !slices.Contains(s.Identity().UsedIDs(), owner) }
	return slices.ContainsFunc(s.otherOwners(), isOfOtherCluster) || slices.ContainsFunc(s.Contents, hasForeignHeartbeatOrSharedName)
}

// scanForOtherOwners returns the owner IDs in ownership records, except the configured one. It reads all records, so callers use
// otherOwners, which caches the result.
func (r *Records) scanForOtherOwners() (owners []string) {
	for i := range r.contents {
		for j := range r.contents[i].RRsets {
			set := &r.contents[i].RRsets[j]
			owner := OwnerIDIn(set)
			if owner == "" && !r.isEncryptedWithOtherKey(set) {
				continue // not an ownership record
			}
			if owner != r.registry.Owner() {
				owners = append(owners, owner)
			}
		}
	}
	slices.Sort(owners)
	return slices.Clone(slices.Compact(owners))
}

// isEncryptedWithOtherKey reports whether a record without a readable owner ID is the encrypted ownership record of another cluster. If the
// webhook has no key at all, it reports false, because the record may then be ours.
func (r *Records) isEncryptedWithOtherKey(set *backend.RRset) bool {
	return r.registry.HasKey() && isEncrypted(set)
}

// Holders returns the clusters that have a name in a view. A shared name lists its clusters in one TXT record. For other names, the
// ownership records show them. Holder.Text is the name of the TXT record in both cases.
func (s *Snapshot) Holders(v *View, host string) (holders []exclusive.Holder) {
	zone := s.SharedAt(v, host)
	if isShared := zone != nil; !isShared {
		return s.holdersInOwnershipRecords(v, host)
	}
	sharedName := zone.Names[host]
	record := exclusive.Record{Key: backend.Key{Name: host}, View: v.Name, IsShared: true}
	for _, c := range sharedName.Clusters {
		holders = append(holders, exclusive.Holder{
			Record: record, Owner: c.Cluster, IsOwn: s.StateOfID(c.Cluster).MayBeOurs(), Text: sharedName.TextName(), Exists: true,
		})
	}
	return holders
}

// holdersInOwnershipRecords returns a holder for each type and set identifier for which a name has an ownership record.
func (s *Snapshot) holdersInOwnershipRecords(v *View, host string) (holders []exclusive.Holder) {
	add := func(typ string, ownershipRecord *backend.RRset) {
		owner := OwnerIDIn(ownershipRecord)
		if owner == "" && !s.isEncryptedWithOtherKey(ownershipRecord) {
			return // another kind of record has that name
		}
		key := backend.Key{Name: host, Type: typ, SetID: ownershipRecord.SetID}
		hasSameKey := func(h exclusive.Holder) bool { return h.Key == key }
		if slices.ContainsFunc(holders, hasSameKey) {
			return
		}
		holders = append(holders, exclusive.Holder{
			Record:    exclusive.Record{Key: key, View: v.Name, IsShared: owner == share.Owner},
			Owner:     owner,
			IsOwn:     s.StateOfID(owner).MayBeOurs(),
			Namespace: ownership.Namespace(ObjectIn(ownershipRecord)),
			Text:      ownershipRecord.Name,
			Exists:    s.Has(v, host, typ),
		})
	}
	for _, record := range s.RRsets(v, host) {
		// In the oldest format, the ownership record of www is itself at www. It then occurs in this loop, and must not count as owned.
		if text := s.ownershipRecord(v, record.Key); text != nil && text != record {
			add(record.Type, text)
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

// OwnNames yields the names in a zone that may be this cluster's, once for each record.
func (s *Snapshot) OwnNames(content *Content) iter.Seq[string] {
	return func(yield func(string) bool) {
		for i := range content.RRsets {
			r := &content.RRsets[i]
			if isOwnershipRecord(r) || backend.Reserved(r.Name) || !content.Holds(r.Name) {
				continue
			}
			// Without readable ownership records, each record may be ours.
			state := s.OwnerOf(content.View, r.Key).State
			if (state.MayBeOurs() || state == Unreadable) && !yield(r.Name) {
				return
			}
		}
	}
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
	return OwnerIDIn(r.ownershipRecord(v, record.Key))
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
