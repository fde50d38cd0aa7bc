package zones

import (
	"slices"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/internal/publishing/share"
	"github.com/spokedns/spokedns/webhook/ownership"
)

// read sets the records of a zone from a listing. They stay the same slices as long as the listing does.
func (z *Lister) read(l *Content, listed []backend.RRset) {
	if !sameSlice(l.listed, listed) {
		l.listed, l.selected = listed, Selected(listed, l.View.Names, z.Registry)
	}
	before := l.Shared
	l.Shared = share.ReadZone(l.Zone, l.selected, z.Registry, before, l.below...)
	if before != nil && sameSlice(before.Own, l.Shared.Own) {
		return
	}
	if l.RRsets = decrypted(l.Shared.Own, l.RRsets, z.Registry); !l.hasParent && z.Registry.Written() {
		l.RRsets = append(slices.Clip(l.RRsets), impliedOwnership(z.Registry, l.Zone, l.RRsets)...)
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
