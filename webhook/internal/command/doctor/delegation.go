package doctor

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/internal/delegation"
)

// isPublic reports whether clients on the Internet are meant to query the zone.
func (z *zone) isPublic() bool {
	return !z.hosting.Private && (z.View.Addresses.Public() || z.View.Addresses == nil && (z.hosting.Public || z.view == "public"))
}

// checkDelegation checks whether clients find the zone, and sets the servers that they query.
func (z *zone) checkDelegation(ctx context.Context) {
	const check = "delegation"
	for _, name := range z.hosting.NameServers {
		z.servers = append(z.servers, z.resolver.Server(ctx, name, z.records))
	}
	if !z.isPublic() {
		z.add(skipped, check, "an internal zone needs none. For a public one, set addresses: public", "")
		return
	}
	apex, own := cmp.Or(z.hosting.Apex, z.zone), delegation.Names(z.servers)
	found, err := z.resolver.Find(ctx, apex)
	if err != nil {
		z.add(skipped, check, "it cannot be checked from here: "+err.Error(), "")
		return
	}
	delegated := delegation.Names(found.Servers)
	message := "zone " + found.Parent + " delegates to " + strings.Join(delegated, ", ")
	fix := "check the zone's own NS records. If they are right, set the NS records to " + cmp.Or(strings.Join(own, ", "), "the same") +
		" at the registrar or in zone " + found.Parent
	switch {
	case len(delegated) == 0 && len(own) == 0 && strings.Contains(strings.Trim(found.Parent, "."), "."):
		z.add(skipped, check, "it is a part of zone "+found.Parent+". --write tests whether the backend changes that zone", "")
		z.servers = found.ParentServers
		return
	case len(delegated) == 0:
		z.add(failed, check, "zone "+found.Parent+" does not delegate it, so no client finds its records", fix)
		return
	case len(own) > 0 && !slices.ContainsFunc(z.servers, func(s delegation.Server) bool { return slices.ContainsFunc(found.Servers, s.Is) }):
		z.add(failed, check, message+", but this copy of the zone names none of them", fix+", or configure the right zone")
		return
	case len(own) > 0 && !slices.Equal(own, delegated):
		z.add(warning, check, message+", but the zone has other NS records", fix)
	case found.Hidden:
		z.add(skipped, check, "the NS records in zone "+found.Parent+" cannot be queried, because one server has both zones", "")
	default:
		z.add(passed, check, message, "")
	}
	z.servers = nil
	z.checkKeys(ctx, apex, found)
}

// checkKeys checks whether each name server serves the zone, and has a key that matches the parent's DS records. It adds the servers that
// respond to z.servers.
func (z *zone) checkKeys(ctx context.Context, apex string, found *delegation.Delegation) {
	var matching, other []string
	for _, s := range found.Servers {
		switch matches, err := s.HasKeyFor(ctx, apex, found.DS); {
		case s.Invalid != "":
			z.add(failed, "delegation", s.Name+": "+s.Invalid, "give the name server an address record")
		case errors.Is(err, delegation.ErrNotServed):
			z.add(failed, "delegation", s.Name+": "+err.Error(), "add the zone to that server, correct its address or glue, or remove its NS record")
		case err != nil: // many firewalls do not forward internal queries for their public address
			z.add(warning, "delegation", s.Name+" cannot be queried from here: "+err.Error(), "check its name, and query it from outside")
		case matches:
			matching, z.servers = append(matching, s.Name), append(z.servers, s)
		default:
			other, z.servers = append(other, s.Name), append(z.servers, s)
		}
	}
	switch {
	case len(found.DS) == 0:
	case len(other) > 0:
		z.add(failed, "dnssec", "no DS record in zone "+found.Parent+" matches a key on "+strings.Join(other, ", ")+
			", so validating resolvers reject all answers", "replace the DS records with those of the zone's key, or delete them")
	case len(matching) > 0:
		z.add(passed, "dnssec", "a DS record matches a key on "+strings.Join(matching, ", "), "")
	}
}
