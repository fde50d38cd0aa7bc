package zones

import (
	"slices"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/internal/publishing/share"
	"github.com/spokedns/spokedns/webhook/ownership"
)

// read sets the records of a zone from a listing. They stay the same slices as long as the listing does.
func (z *Lister) read(content *Content, listed []backend.RRset) {
	if !sameSlice(content.listed, listed) {
		content.selected = Selected(listed, content.View.Names, z.Registry)
		content.listed = listed
	}
	before := content.Shared
	content.Shared = share.ReadZone(content.Zone, content.selected, z.Registry, before, content.below...)
	if before != nil && sameSlice(before.Own, content.Shared.Own) {
		return
	}
	content.RRsets = decrypted(content.Shared.Own, content.RRsets, z.Registry)
	if !content.hasParent && z.Registry.Written() {
		content.RRsets = append(slices.Clip(content.RRsets), impliedOwnership(z.Registry, content.Zone, content.RRsets)...)
	}
}

// Selected returns the records that a view with a domain filter reads. It returns the same slice if that is all of them.
func Selected(listed []backend.RRset, names *endpoint.DomainFilter, registry ownership.Registry) []backend.RRset {
	isHidden := func(r backend.RRset) bool {
		if host, isShared := share.HostOf(r.Name); isShared {
			return !names.Match(host)
		}
		// The ownership record of a selected name can be outside of the filter, like a-dev.example.org for dev.example.org. So can heartbeats.
		mayBeOwnership := OwnerOf(&r) != "" || isEncrypted(&r)
		isNeeded := !registry.OwnsAllRecords() && (mayBeOwnership || backend.Reserved(r.Name))
		return !isNeeded && !names.Match(r.Name)
	}
	if names == nil || !slices.ContainsFunc(listed, isHidden) {
		return listed
	}
	return slices.DeleteFunc(slices.Clone(listed), isHidden)
}
