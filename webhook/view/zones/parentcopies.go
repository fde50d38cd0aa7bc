package zones

import (
	"slices"
	"strings"
	"sync"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
)

// A copy is one of our records that a zone still has for a name of its child zone, because it was published before the child joined the
// view. The parent answers from it until the child is delegated, so it stays for as long as the record is requested.

// copies has the copies in a parent zone, and those of their ownership records that are also below the child's apex.
type copies map[backend.Key]parentCopy

// parentCopy is a copy with its ownership record. That is nil if the copy is an ownership record itself.
type parentCopy struct{ record, ownership *backend.RRset }

// findCopies returns the copies in a zone. Only a TXT ownership record shows that a record is ours and not part of the delegation.
func (content *Content) findCopies(registry ownership.Registry) copies {
	found := copies{}
	if !registry.UsesTXTRecords() {
		return found
	}
	sets, nameServers := sync.OnceValue(content.byKey), sync.OnceValue(content.nameServers)
	for i := range content.RRsets {
		set := &content.RRsets[i]
		if content.Holds(set.Name) || isOwnershipRecord(set) || backend.Reserved(set.Name) {
			continue
		}
		isGlue := IsAddressOrCNAME(set.Type) && nameServers()[set.Name]
		if set.Type == endpoint.RecordTypeNS || set.Type == "DS" || isGlue {
			continue
		}
		text := sets()[backend.Key{Name: registry.TextName(set.Name, set.Type), Type: endpoint.RecordTypeTXT, SetID: set.SetID}]
		if text == nil || len(text.Values) > 1 || OwnerIDIn(text) != registry.Owner() {
			continue
		}
		found[set.Key] = parentCopy{set, text}
		if !content.Holds(text.Name) {
			found[text.Key] = parentCopy{record: text}
		}
	}
	return found
}

// nameServers returns the hosts in the NS records of a zone, including those that the domain filter excludes.
func (content *Content) nameServers() map[string]bool {
	hosts := map[string]bool{}
	for i := range content.listed {
		if set := &content.listed[i]; set.Type == endpoint.RecordTypeNS {
			for _, host := range set.Values {
				hosts[strings.TrimSuffix(host, ".")] = true
			}
		}
	}
	return hosts
}

// HasCopies reports whether the zone has our records for names of its child zones.
func (content *Content) HasCopies() bool { return len(content.copies) > 0 }

// CopyOf returns the zone's copy of a record of a child zone, or nil. inChild is that record, or nil if the child lacks it.
func (content *Content) CopyOf(key backend.Key, inChild *backend.RRset) *backend.RRset {
	c := content.copies[key]
	// Both zones share the ownership record of the child's apex, so it may only describe the record in the child.
	sharesOwnership := c.ownership != nil && content.Holds(c.ownership.Name)
	if sharesOwnership && inChild != nil && !slices.Equal(c.record.Values, inChild.Values) {
		return nil
	}
	return c.record
}

// IsOnlyInParent reports whether one of the zone's RRsets is a copy that the zone itself lacks; see listUnrequestedCopies.
func (content *Content) IsOnlyInParent(key backend.Key) bool { return content.onlyInParent[key] }

// listUnrequestedCopies adds copies to the RRsets of their child zones, if external-dns does not request them and the child lacks them. So
// external-dns deletes them like any other record: by its policy, after the delays, and within the deletion limit. It does not get a
// requested copy, because it has to create that record in the child.
func (z *Lister) listUnrequestedCopies(next, last *Snapshot) {
	if z.Unrequested == nil || !z.activated {
		return
	}
	active := z.zoning.Load() // the last Adjust knows nothing about the names of a zone that joins only now
	byChild := map[ViewZone][]parentCopy{}
	for i := range next.Contents {
		parent := &next.Contents[i]
		for key, c := range parent.copies {
			zone, isUpdated := active.ZoneOf(parent.View, key.Name)
			child := parent.View.In(zone)
			if c.ownership != nil && isUpdated && len(zone) > len(parent.Zone) && z.Unrequested(parent.View, key, active.Of[child].Since) {
				byChild[child] = append(byChild[child], c)
			}
		}
	}
	for zone, unrequested := range byChild {
		if child := next.ContentOf(zone); child != nil {
			child.addCopies(unrequested, last.ContentOf(zone))
		}
	}
}

// addCopies adds the copies that fit beside the zone's own records. before is the last listing of the zone, or nil.
func (content *Content) addCopies(unrequested []parentCopy, before *Content) {
	byName := map[string][]*backend.RRset{}
	for i := range content.stored {
		set := &content.stored[i]
		byName[set.Name] = append(byName[set.Name], set)
	}
	isTaken := func(set *backend.RRset) bool {
		return slices.ContainsFunc(byName[set.Name], func(other *backend.RRset) bool {
			return other.Key == set.Key || other.SetID == set.SetID && slices.Contains([]string{set.Type, other.Type}, endpoint.RecordTypeCNAME)
		})
	}
	slices.SortStableFunc(unrequested, func(a, b parentCopy) int { return strings.Compare(a.record.String(), b.record.String()) })
	var added []backend.RRset
	content.onlyInParent = map[backend.Key]bool{}
	for _, c := range unrequested {
		if isTaken(c.record) || isTaken(c.ownership) {
			continue
		}
		for _, set := range []*backend.RRset{c.record, c.ownership} {
			if backend.InZone(set.Name, content.Zone) {
				added = append(added, *set)
				byName[set.Name] = append(byName[set.Name], set)
				content.onlyInParent[set.Key] = true
			}
		}
	}

	isSame := func(a, b backend.RRset) bool { return a.TTL == b.TTL && a.Same(&b) }
	switch {
	case len(added) == 0:
	case before != nil && sameSlice(before.stored, content.stored) && slices.EqualFunc(before.RRsets[len(before.stored):], added, isSame):
		content.RRsets = before.RRsets // the same slice shows that nothing has changed
	default:
		content.RRsets = slices.Concat(content.stored, added)
	}
}
