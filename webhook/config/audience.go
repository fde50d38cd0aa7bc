package config

import (
	"net/netip"
	"slices"

	"github.com/spokedns/spokedns/webhook/internal/base/privateip"
	"github.com/spokedns/spokedns/webhook/policy"
)

// publicZones is implemented by the settings of a backend that can tell whether all its zones are on the Internet.
type publicZones interface{ HasOnlyPublicZones() bool }

// privateZones is implemented by the settings of a service that has both public and private zones.
type privateZones interface{ HasOnlyPrivateZones() bool }

// PrivateAddressAdvice returns what users can do about private addresses in a view whose zones are probably public. It returns "" for other
// views, and for those that say which addresses they may have.
func (f *File) PrivateAddressAdvice(v View) string {
	public, canBePublic := v.Backend.Settings.(publicZones)
	private, hasBothKinds := v.Backend.Settings.(privateZones)
	advice := "To keep them out, set addresses: public " + v.Where() + ". If they are intended, set addresses: [public, private]"
	switch {
	case v.Addresses != nil:
		return ""
	case v.Name == "public", canBePublic && public.HasOnlyPublicZones():
		return "Its zones are public. " + advice
	case v.HasInternalName(), hasBothKinds && private.HasOnlyPrivateZones():
		return ""
	case hasBothKinds, slices.ContainsFunc(v.Rules, f.rewritesToPublicAddress):
		return "Its zones may be public. " + advice
	}
	return ""
}

func (f *File) rewritesToPublicAddress(r policy.Rule) bool {
	target := f.Targets[r.Target]
	return target.WANIP != nil || slices.ContainsFunc(target.Static, func(value string) bool {
		address, err := netip.ParseAddr(value)
		return err == nil && !privateip.Is(address)
	})
}

// HasInternalName reports whether the name of the view says that it is for internal clients.
func (v View) HasInternalName() bool { return v.Name == "internal" || v.Name == "private" }
