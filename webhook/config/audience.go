package config

import (
	"net/netip"
	"slices"

	"github.com/spokedns/spokedns/webhook/claim/privateip"
	"github.com/spokedns/spokedns/webhook/policy"
)

// publicZones is implemented by the settings of a backend that can tell whether all its zones are on the Internet.
type publicZones interface{ HasOnlyPublicZones() bool }

// privateZones is implemented by the settings of a service that has both public and private zones.
type privateZones interface{ HasOnlyPrivateZones() bool }

// isPublic reports whether the settings show that all zones of the view are on the Internet.
func (v View) isPublic() bool {
	public, canBePublic := v.Backend.Settings.(publicZones)
	return canBePublic && public.HasOnlyPublicZones()
}

// IsForPublicClients reports whether everybody can resolve the names of the view, according to its addresses or to its DNS service.
func (v View) IsForPublicClients() bool { return v.Addresses.Public() || v.isPublic() }

func (v View) hasOnlyPrivateZones() bool {
	private, hasBothKinds := v.Backend.Settings.(privateZones)
	return hasBothKinds && private.HasOnlyPrivateZones()
}

// mayBePublic reports whether the service of the view has public and private zones, and the settings allow public ones.
func (v View) mayBePublic() bool {
	_, hasBothKinds := v.Backend.Settings.(privateZones)
	return hasBothKinds && !v.hasOnlyPrivateZones()
}

// restrictPublicViews keeps private addresses out of the views that are known or named to be public, unless the user has asked for them.
func (f *File) restrictPublicViews() {
	for i, v := range f.Views {
		if (v.isPublic() || f.isMeantToBePublic(v)) && f.leavesAddressesOpen(v) {
			f.Views[i].Addresses, f.Views[i].HasDefaultAddresses = policy.OnlyPublic(), true
		}
	}
}

// isMeantToBePublic reports whether the name of a view says that it is public, and nothing contradicts that. A local view is omitted,
// because a new replica could not keep the records that the default excludes.
func (f *File) isMeantToBePublic(v View) bool {
	isPrivate := v.hasOnlyPrivateZones() || slices.ContainsFunc(v.Rules, f.rewritesToPrivateAddress)
	return v.Name == "public" && !isPrivate && !v.isLocal()
}

func (v View) isLocal() bool {
	local, mayBeLocal := v.Backend.Settings.(interface{ IsLocal() bool })
	return mayBeLocal && local.IsLocal()
}

// leavesAddressesOpen reports whether the settings of a view do not say whether it may have private addresses. The top-level view asks for
// them with a fixed address as customIP, whose excluded ingress classes keep their addresses.
func (f *File) leavesAddressesOpen(v View) bool {
	exemptsClass := func(r policy.Rule) bool { return r.Action == policy.Keep && len(r.Match.IngressClasses) > 0 }
	if !slices.ContainsFunc(v.Rules, exemptsClass) {
		return v.Addresses == nil
	}
	last := v.Rules[len(v.Rules)-1]
	rewritesAllOthers := last.Match.MatchesEverything() && last.Target == defaultTarget && f.hasFixedAddress(last.Target)
	return v.Addresses == nil && !rewritesAllOthers
}

// hasFixedAddress reports whether a target is an IP address that never changes. A host name, such as that of a tunnel, is none.
func (f *File) hasFixedAddress(target string) bool {
	return len(f.Targets[target].Traits().Values) > 0 && !f.Targets[target].IsHostName()
}

// DependsOnZoneType reports whether only the DNS service can tell in which zones a view gets private addresses.
func (f *File) DependsOnZoneType(v View) bool { return v.mayBePublic() && f.leavesAddressesOpen(v) }

// PrivateAddressAdvice returns what users can do about private addresses in a view whose zones are probably public, and that may get such
// addresses without its setting addresses. It returns "" for other views.
func (f *File) PrivateAddressAdvice(v View) string {
	advice := "To keep them out, set addresses: public " + v.Where() + ". If they are intended, set addresses: [public, private]"
	switch {
	case v.Addresses != nil, f.DependsOnZoneType(v):
		return ""
	case v.isPublic(), v.Name == "public":
		return "Its zones are public. " + advice
	case v.HasInternalName(), v.hasOnlyPrivateZones():
		return ""
	case slices.ContainsFunc(v.Rules, f.rewritesToPublicAddress):
		return "Its zones may be public. " + advice
	}
	return ""
}

func (f *File) rewritesToPublicAddress(r policy.Rule) bool {
	isPublic := func(value string) bool {
		address, err := netip.ParseAddr(value)
		return err == nil && !privateip.Is(address)
	}
	for name := range f.Targets.Reached(r.Target) {
		if target := f.Targets[name]; target.WANIP != nil || slices.ContainsFunc(target.Static, isPublic) {
			return true
		}
	}
	return false
}

func (f *File) rewritesToPrivateAddress(r policy.Rule) bool {
	return slices.ContainsFunc(f.Targets[r.Target].Traits().Values, privateip.IsText)
}

// HasInternalName reports whether the name of the view says that it is for internal clients.
func (v View) HasInternalName() bool { return policy.IsInternalName(v.Name) }
