package zones

import (
	"cmp"
	"sync"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/ownership"
)

// viewKey is an RRset of a view.
type viewKey struct {
	*View
	backend.Key
}

// anyType is the type in the key for an ownership record from before external-dns v0.12, which describes all records of its name.
const anyType = ""

// described returns the records that an ownership record may describe, such as the A record of www.example.org for a-www.example.org.
func (r *Records) described(v *View, record *backend.RRset) (keys []backend.Key) {
	for name, typ := range r.registry.NotedAt(record.Name) { // what the name means with the configured prefix or suffix
		keys = append(keys, backend.Key{Name: name, Type: typ, SetID: record.SetID})
	}
	if keys != nil {
		return keys
	}
	if keys = r.describedWithAnyPrefix(v, record); keys != nil {
		return keys
	}
	// The name contains no type, so the ownership record has the old format.
	return []backend.Key{{Name: record.Name, Type: anyType, SetID: record.SetID}}
}

// describedWithAnyPrefix is for an ownership record that another cluster has created, or external-dns when it had another prefix. Its name
// can have several meanings: a-ns-1.example.org may describe the A record of ns-1.example.org, or the NS record of 1.example.org.
// The first record that exists is returned, or all of them if none exists.
func (r *Records) describedWithAnyPrefix(v *View, record *backend.RRset) (keys []backend.Key) {
	for name, typ := range ownership.Records(record.Name) {
		if typ == anyType {
			continue
		}
		k := backend.Key{Name: name, Type: typ, SetID: record.SetID}
		for _, set := range r.RRsets(v, name) {
			if set.Key == k && !isOwnershipRecord(set) {
				return []backend.Key{k}
			}
		}
		keys = append(keys, k)
	}
	return keys
}

// findOwnershipWithOtherPrefix maps records to their ownership records, where these do not have the configured prefix or suffix.
func (r *Records) findOwnershipWithOtherPrefix() map[viewKey]*backend.RRset {
	byDescribedKey := map[viewKey]*backend.RRset{}
	for content, record := range r.each() {
		if !isOwnershipRecord(record) || r.hasConfiguredAffix(record.Name) {
			continue
		}
		for _, k := range r.described(content.View, record) {
			if _, known := byDescribedKey[viewKey{content.View, k}]; !known {
				byDescribedKey[viewKey{content.View, k}] = record
			}
		}
	}
	return byDescribedKey
}

// hasConfiguredAffix reports whether the name of an ownership record matches the configured prefix or suffix of external-dns.
func (r *Records) hasConfiguredAffix(name string) bool {
	for range r.registry.NotedAt(name) {
		return true // one record that it can describe is enough
	}
	return false
}

// ownershipRecord returns the ownership record for a key, or nil. It can be in another zone of the view: for a zone's apex, it is in the
// parent zone, unless the prefix of external-dns ends with a dot.
func (r *Records) ownershipRecord(v *View, k backend.Key) *backend.RRset {
	if record := r.configuredOwnershipRecord(v, k); record != nil {
		return record
	}
	return r.ownershipRecordWithOtherName(v, k)
}

func (r *Records) configuredOwnershipRecord(v *View, k backend.Key) *backend.RRset {
	return r.ownershipRecordAt(v, r.registry.TextName(k.Name, k.Type), k.SetID)
}

// ownershipRecordWithOtherName finds an ownership record with another prefix or suffix, or in an older format.
func (r *Records) ownershipRecordWithOtherName(v *View, k backend.Key) *backend.RRset {
	byDescribedKey := r.withOtherPrefix() // the cached result of findOwnershipWithOtherPrefix
	record := cmp.Or(byDescribedKey[viewKey{v, k}], byDescribedKey[viewKey{v, backend.Key{Name: k.Name, Type: anyType, SetID: k.SetID}}])
	if record == nil && r.isAlias(v, k) {
		// Older releases of external-dns name the ownership record of an alias as if it were a CNAME, and later ones still accept that.
		k.Type = endpoint.RecordTypeCNAME
		return r.ownershipRecord(v, k)
	}
	return record
}

// lostLabels returns the labels of a record whose ownership record another program has deleted, or nil.
func (r *Records) lostLabels(v *View, k backend.Key) endpoint.Labels {
	for content := range r.RRsets(v, k.Name) {
		if labels := content.LostLabels[k]; labels != nil {
			return labels
		}
	}
	return nil
}

// isAlias reports whether an existing A record is an alias of Route 53.
func (r *Records) isAlias(v *View, k backend.Key) bool {
	set := r.RRset(v, k)
	return set != nil && k.Type == endpoint.RecordTypeA && set.Attrs["alias"] == "true"
}

// OwnedBy counts the records of an owner in a zone by the namespaces of their objects. If the zone has no ownership records of that owner,
// because external-dns uses another registry or encryption, it counts the requested records instead, and byNamespace is nil.
func (r *Records) OwnedBy(content *Content, owner string, requested func(*backend.RRset) bool) (byNamespace map[string]int, total int) {
	byNamespace = map[string]int{}
	requestedCount := 0
	for i := range content.RRsets {
		set := &content.RRsets[i]
		if isOwnershipRecord(set) {
			continue
		}
		record := r.ownershipRecord(content.View, set.Key)
		if owner != "" && OwnerIDIn(record) == owner {
			byNamespace[ownership.Namespace(ObjectIn(record))]++
			total++
		}
		if requested(set) {
			requestedCount++
		}
	}
	if total == 0 {
		return nil, requestedCount
	}
	return byNamespace, total
}

// restoreLostLabels sets content.LostLabels for the records whose ownership records another program has deleted. external-dns could not
// change or delete these records any more. With the labels, it creates the ownership records again. before is the zone's last listing.
func (r *Records) restoreLostLabels(content, before *Content) {
	content.LostLabels = map[backend.Key]endpoint.Labels{}
	formerSets := sync.OnceValue(before.byKey)
	hasFormerValues := func(set *backend.RRset) bool { // otherwise another program has replaced our record
		former := formerSets()[set.Key]
		return former != nil && former.Same(set)
	}
	// restore gives the labels to the unchanged records of this zone that k covers, and that have no ownership record now.
	restore := func(k backend.Key, labels endpoint.Labels) {
		for listedIn, set := range r.RRsets(content.View, k.Name) {
			if listedIn != content || !keyCovers(k, set) {
				continue
			}
			if r.ownershipRecord(content.View, set.Key) == nil && hasFormerValues(set) {
				content.LostLabels[set.Key] = labels
			}
		}
	}

	for k, labels := range before.LostLabels { // ownership records that were already missing
		restore(k, labels)
	}
	for i := range before.RRsets { // ownership records that were deleted since
		former := &before.RRsets[i]
		if content.isUnchangedAt(i, former) || !isOwnershipRecord(former) {
			continue
		}
		if r.isAmbiguous(former.Name) {
			continue // it may have described another record, and external-dns would then delete a record that it does not own
		}
		if stillExists := r.ownershipRecordAt(content.View, former.Name, former.SetID) != nil; stillExists {
			continue
		}
		for _, k := range r.described(content.View, former) {
			restore(k, LabelsIn(former))
		}
	}
}

// keyCovers reports whether a key that an ownership record describes applies to a record with the same name.
func keyCovers(k backend.Key, set *backend.RRset) bool {
	coversType := set.Type == k.Type || k.Type == anyType
	return set.SetID == k.SetID && coversType && !isOwnershipRecord(set)
}

// isUnchangedAt reports whether a record of the last listing is still unchanged at index i. It is only a shortcut that saves a lookup:
// it passes for nearly all records if the backend reuses the memory of unchanged records.
func (content *Content) isUnchangedAt(i int, former *backend.RRset) bool {
	return i < len(content.RRsets) && content.RRsets[i].Key == former.Key && sameSlice(content.RRsets[i].Values, former.Values)
}

func (content *Content) byKey() map[backend.Key]*backend.RRset {
	sets := make(map[backend.Key]*backend.RRset, len(content.RRsets))
	for i := range content.RRsets {
		sets[content.RRsets[i].Key] = &content.RRsets[i]
	}
	return sets
}

// isAmbiguous reports whether an ownership record can describe several records, because its name does not follow from the settings.
func (r *Records) isAmbiguous(name string) bool {
	if r.hasConfiguredAffix(name) {
		return false
	}
	meanings := 0
	for _, typ := range ownership.Records(name) {
		if typ != anyType {
			meanings++
		}
	}
	return meanings > 1
}

// typeInOwnershipName reports whether external-dns recognizes the record type in the name of an ownership record.
func typeInOwnershipName(typ string) bool {
	switch typ {
	case endpoint.RecordTypeA, endpoint.RecordTypeAAAA, endpoint.RecordTypeCNAME, endpoint.RecordTypeNS,
		endpoint.RecordTypeMX, endpoint.RecordTypePTR, endpoint.RecordTypeSRV, endpoint.RecordTypeNAPTR:
		return true
	}
	return false
}

// isOwnershipRecord reports whether r is an ownership record that the webhook can read.
func isOwnershipRecord(r *backend.RRset) bool { return OwnerIDIn(r) != "" }

// IsOwnershipText reports whether an endpoint is an ownership record. Like external-dns, it checks only the first value.
func IsOwnershipText(e *endpoint.Endpoint) bool {
	return e.RecordType == endpoint.RecordTypeTXT && len(e.Targets) > 0 && ownership.Of(e.Targets[0]) != ""
}
