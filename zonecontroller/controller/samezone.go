package controller

import (
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/internal/archive"
	"github.com/spokedns/spokedns/zonecontroller/internal/checkpoint"
)

// The functions in this file decide whether stored data is about the zone of a DNSZone. A zone is identified by its name in DNS and its
// servers. The name of the DNSZone proves nothing, because a public zone can get the former object name of an internal one.

// locate returns the DNSServers that now describe a saved server.
func locate(saved checkpoint.Server, all []v1alpha1.DNSServer) aliases {
	hasName := func(s v1alpha1.DNSServer) bool { return keyOf(&s).String() == saved.Name && !isOtherView(saved, &s) }
	hasLocation := func(s v1alpha1.DNSServer) bool {
		if saved.Identity != "" {
			return serverIdentityOf(&s) == saved.Identity
		}
		hasKey := locationOf(&s).TSIG == saved.TSIG // the key can select a view
		return hasKey && s.Spec.Role == saved.Role && canonicalAddress(s.Spec.Address, "53") == canonicalAddress(saved.Address, "53")
	}
	hasBoth := func(s v1alpha1.DNSServer) bool { return hasName(s) && hasLocation(s) }
	succeeds := func(s v1alpha1.DNSServer) bool { return hasName(s) && hasSameAudience(saved, &s) }
	// The name comes last, because another server can get it. It still leads to a server that has got a new address, or replaces a lost one.
	for _, matches := range []func(v1alpha1.DNSServer) bool{hasBoth, hasLocation, succeeds} {
		if i := slices.IndexFunc(all, matches); i >= 0 {
			return aliasesOf(&all[i], all)
		}
	}
	return nil
}

// hasSameAudience reports whether the zone of a saved server would have selected a DNSServer. Without a saved selector, that is assumed.
func hasSameAudience(saved checkpoint.Server, s *v1alpha1.DNSServer) bool {
	selector, err := labels.Parse(saved.Selector)
	return err == nil && selector.Matches(labels.Set(s.Labels))
}

// isOtherView reports whether a DNSServer describes another view at the address of a saved server. Its zones are for another audience.
func isOtherView(saved checkpoint.Server, s *v1alpha1.DNSServer) bool {
	address, view := addressAndView(serverIdentityOf(s))
	if view == "" {
		return false
	}
	if saved.Identity == "" { // earlier releases have saved only the key, which selects the view
		return canonicalAddress(saved.Address, "53") == address && saved.TSIG != locationOf(s).TSIG
	}
	savedAddress, savedView := addressAndView(saved.Identity)
	return savedAddress == address && savedView != "" && savedView != view
}

// addressAndView returns these parts of a result of serverIdentityOf.
func addressAndView(identity string) (address, view string) {
	address, controlAndView, _ := strings.Cut(identity, " ")
	_, view, _ = strings.Cut(controlAndView, " ")
	return address, view
}

// partition divides saved servers into the selected ones and the others, and gives them the current names of their DNSServers.
func (c *selection) partition(saved []checkpoint.Server) (selected, others []checkpoint.Server) {
	for _, server := range saved {
		objects := locate(server, c.all)
		i := slices.IndexFunc(objects, func(s v1alpha1.DNSServer) bool { return c.has(keyOf(&s)) })
		if len(objects) > 0 {
			server.Name = keyOf(&objects[max(i, 0)]).String()
		}
		if i >= 0 {
			selected = append(selected, server)
		} else {
			others = append(others, server)
		}
	}
	return selected, others
}

// hasAny reports whether any of the saved servers is selected.
func (c *selection) hasAny(saved ...checkpoint.Server) bool {
	selected, _ := c.partition(saved)
	return len(selected) > 0
}

// ownsCheckpoint reports whether the checkpoint under the name of a DNSZone is about its zone.
func ownsCheckpoint(z *v1alpha1.DNSZone, saved checkpoint.Zone, servers []v1alpha1.DNSServer) bool {
	hasUsedIt := saved.UID == z.UID || saved.Missing.For == z.UID || len(z.Status.Servers) > 0
	if hasUsedIt || len(saved.Places()) == 0 { // without servers, the name is the only evidence
		return true
	}
	selected, _ := chooseServers(z, servers) // an invalid selector selects nothing
	return selected.hasAny(saved.Places()...)
}

// ownsArchived reports whether a copy in the archive is from the zone of a DNSZone with a ledger.
func ownsArchived(z *v1alpha1.DNSZone, ledger types.UID, selected selection, from archive.Origin) bool {
	// No server answers these records any more, so another namespace must not learn them.
	if from.ZoneName != z.Spec.ZoneName || from.Namespace != z.Namespace {
		return false
	}
	server := checkpoint.Server{Name: from.DNSServer, Location: checkpoint.Location{Identity: from.Server, Selector: from.Selector}}
	if nameIsOnlyEvidence := from.Ledger == "" && locate(server, selected.all) == nil; nameIsOnlyEvidence {
		selectsOtherView := slices.ContainsFunc(selected.servers, func(s *v1alpha1.DNSServer) bool { return isOtherView(server, s) })
		return from.DNSZone == z.Name && !selectsOtherView
	}
	return from.Ledger == ledger || selected.hasAny(server)
}

// servedPrimaries returns the primaries that have served the zone.
func servedPrimaries(servers []checkpoint.Server) (primaries []checkpoint.Server) {
	for _, s := range servers {
		if s.Role == v1alpha1.Primary && s.Serial != 0 {
			primaries = append(primaries, s)
		}
	}
	return primaries
}
