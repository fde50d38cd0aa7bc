package zones

import (
	"cmp"
	"slices"
	"sync"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/ownername"
	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
)

// viewKey is an RRset of a view.
type viewKey struct {
	*View
	backend.Key
}

// otherName is an ownership record whose name does not have the configured prefix or suffix, with the flags that result in its name.
type otherName struct {
	record *backend.RRset
	affix  ownername.Affix
}

// findOwnershipWithOtherPrefix maps records to their ownership records, where these do not have the configured prefix or suffix.
func (r *Records) findOwnershipWithOtherPrefix() map[viewKey]otherName {
	var texts []ownername.Text
	var views []*View
	var records []*backend.RRset
	for content, record := range r.each() {
		if id := OwnerIDIn(record); id != "" && !r.registry.Format().Fits(record.Name) {
			texts = append(texts, ownername.Text{Name: record.Name, Owner: id})
			views, records = append(views, content.View), append(records, record)
		}
	}
	exists := func(i int, host, typ string) bool {
		return r.hasCovered(views[i], backend.Key{Name: host, Type: typ, SetID: records[i].SetID})
	}
	byDescribedKey := map[viewKey]otherName{}
	for i, matches := range ownername.Read(texts, ownername.Format{}, exists) {
		for _, m := range matches {
			if k := (viewKey{views[i], records[i].DescribedKey(m.Reading)}); m.IsPlausible() && byDescribedKey[k].record == nil {
				byDescribedKey[k] = otherName{records[i], m.Affix}
			}
		}
	}
	return byDescribedKey
}

// hasCovered reports whether a record exists for a key that an ownership record describes.
func (r *Records) hasCovered(v *View, k backend.Key) bool {
	for _, set := range r.RRsets(v, k.Name) {
		if keyCovers(k, set) {
			return true
		}
	}
	return false
}

// ownershipRecord returns the ownership record for a key, or nil. It can be in another zone of the view: for a zone's apex, it is in the
// parent zone, unless the prefix of external-dns ends with a dot.
func (r *Records) ownershipRecord(v *View, k backend.Key) *backend.RRset {
	if record := r.configuredOwnershipRecord(v, k); record != nil {
		return record
	}
	return r.ownershipRecordWithOtherName(v, k).record
}

func (r *Records) configuredOwnershipRecord(v *View, k backend.Key) *backend.RRset {
	return r.ownershipRecordAt(v, r.registry.TextName(k.Name, k.Type), k.SetID)
}

// ownershipRecordWithOtherName finds an ownership record with another prefix or suffix, or in an older format.
func (r *Records) ownershipRecordWithOtherName(v *View, k backend.Key) otherName {
	byDescribedKey := r.withOtherPrefix() // the cached result of findOwnershipWithOtherPrefix
	allTypes := backend.Key{Name: k.Name, Type: ownername.AnyType, SetID: k.SetID}
	found := cmp.Or(byDescribedKey[viewKey{v, k}], byDescribedKey[viewKey{v, allTypes}])
	if found.record == nil && r.isAlias(v, k) {
		// Older releases of external-dns name the ownership record of an alias as if it were a CNAME, and later ones still accept that.
		k.Type = endpoint.RecordTypeCNAME
		return cmp.Or(otherName{record: r.configuredOwnershipRecord(v, k)}, byDescribedKey[viewKey{v, k}])
	}
	return found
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

// OwnedBy counts some records of an owner in a zone by the namespaces of their objects. If the zone has no ownership records of that owner,
// because external-dns uses another registry or encryption, it counts the requested records instead, and byNamespace is nil.
func (r *Records) OwnedBy(
	content *Content, owner string, requested, counts func(*backend.RRset) bool,
) (byNamespace map[string]int, total int) {
	byNamespace = map[string]int{}
	requestedCount := 0
	for i := range content.RRsets {
		set := &content.RRsets[i]
		if isOwnershipRecord(set) || !counts(set) {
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
		if stillExists := r.ownershipRecordAt(content.View, former.Name, former.SetID) != nil; stillExists {
			continue
		}
		existed := func(_ int, host, typ string) bool {
			k := backend.Key{Name: host, Type: typ, SetID: former.SetID}
			return formerSets()[k] != nil || r.hasCovered(content.View, k)
		}
		for _, reading := range r.certainReadings(former.Name, existed) {
			restore(former.DescribedKey(reading), LabelsIn(former))
		}
	}
}

// certainReadings returns the records that external-dns may delete because of an ownership record.
func (r *Records) certainReadings(txtName string, exists func(text int, host, typ string) bool) []ownername.Reading {
	if configured := slices.Collect(r.registry.Format().Readings(txtName)); configured != nil {
		return configured
	}
	if best := ownername.Read([]ownername.Text{{Name: txtName}}, ownername.Format{}, exists)[0][0]; best.AllowsDeletion() {
		return []ownername.Reading{best.Reading}
	}
	return nil
}

// keyCovers reports whether a key that an ownership record describes applies to a record with the same name.
func keyCovers(k backend.Key, set *backend.RRset) bool {
	coversType := set.Type == k.Type || k.Type == ownername.AnyType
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
