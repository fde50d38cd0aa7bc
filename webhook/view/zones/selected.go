package zones

import (
	"slices"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/view/share"
)

// setRecords derives the records that external-dns receives from a listing, in four steps. content has the results for the previous
// listing, and a step keeps its result if its input is the same slice as then.
func (z *Lister) setRecords(content *Content, listed []backend.RRset) {
	// Apply the domain filter of the view.
	if !sameSlice(content.listed, listed) {
		content.selected = Selected(listed, content.View.Names, z.Registry)
		content.listed, content.copies = listed, nil
	}

	// Remove what other clusters contribute to shared names.
	before := content.Shared
	content.Shared = share.ReadZone(content.Zone, content.selected, z.Registry, before, content.below...)
	withoutOtherClusters := content.Shared.Own
	if before == nil || !sameSlice(before.Own, withoutOtherClusters) {
		// Decrypt the ownership records, and add those for the apex that only a parent zone could store.
		content.RRsets = decrypted(withoutOtherClusters, content.RRsets, z.Registry)
		if !content.hasParent && z.Registry.UsesTXTRecords() {
			implied := impliedOwnership(z.Registry, content.Zone, content.RRsets)
			content.RRsets = append(slices.Clip(content.RRsets), implied...)
		}
		content.stored, content.copies = content.RRsets, nil
	}

	// Find our records for names of child zones.
	if content.copies == nil && len(content.below) > 0 {
		content.copies = content.findCopies(z.Registry)
	}
}

// Selected returns the records that a view with a domain filter reads. It returns the same slice if that is all of them.
func Selected(listed []backend.RRset, names *endpoint.DomainFilter, registry ownership.Registry) []backend.RRset {
	isHidden := func(r backend.RRset) bool {
		if host, isShared := share.HostOf(r.Name); isShared {
			return !names.Match(host)
		}
		return !isNeededOutsideFilter(&r, registry) && !names.Match(r.Name)
	}
	if names == nil || !slices.ContainsFunc(listed, isHidden) {
		return listed
	}
	return slices.DeleteFunc(slices.Clone(listed), isHidden)
}

// isNeededOutsideFilter reports whether a record is read whatever its name. The ownership record of a selected name can be outside of the
// filter, like a-dev.example.org for dev.example.org. So can heartbeats, which have reserved names.
func isNeededOutsideFilter(r *backend.RRset, registry ownership.Registry) bool {
	if registry.OwnsAllRecords() {
		return false // external-dns reads no ownership records, and would treat these records as its own
	}
	mayBeOwnership := isOwnershipRecord(r) || isEncrypted(r)
	return mayBeOwnership || backend.Reserved(r.Name)
}
