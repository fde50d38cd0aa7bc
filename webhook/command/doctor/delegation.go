package doctor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/server/delegation"
)

// isPublic reports whether clients on the Internet are meant to query the zone.
func (z *zone) isPublic() bool {
	if z.hosting.Private {
		return false
	}
	isPublicByHosting := z.View.Addresses == nil && z.hosting.Public
	return z.IsForInternet() || isPublicByHosting
}

// checkDelegation checks whether clients find the zone, and sets the servers that they query.
func (z *zone) checkDelegation(ctx context.Context) {
	const check = "delegation"
	if !z.isPublic() {
		for _, name := range z.hosting.NameServers {
			z.servers = append(z.servers, z.resolver.Server(ctx, name, z.records))
		}
		return // an internal zone needs no delegation
	}

	internet, err := z.resolver.Internet(ctx)
	if err != nil {
		z.addServersWithoutInternet(err)
		z.add(skipped, check, "it cannot be checked from here: "+err.Error(), "")
		return
	}
	for _, name := range z.hosting.NameServers {
		z.servers = append(z.servers, internet.Server(ctx, name, z.records))
	}
	z.checkParent(ctx, internet)
}

// addServersWithoutInternet adds the name servers with the addresses that the zone itself has for them. If the network redirects DNS
// queries, they get no addresses, so that they are not queried.
func (z *zone) addServersWithoutInternet(cause error) {
	for _, name := range z.hosting.NameServers {
		if errors.Is(cause, delegation.ErrRedirected) {
			z.servers = append(z.servers, delegation.Server{Name: name})
		} else {
			z.servers = append(z.servers, delegation.ServerIn(name, z.records))
		}
	}
}

// checkParent compares the zone's name servers with those in the parent zone. If the parent leads clients to this zone, it also
// checks each server and its DNSSEC keys.
func (z *zone) checkParent(ctx context.Context, internet *delegation.Internet) {
	const check = "delegation"
	apex := cmp.Or(z.hosting.Apex, z.zone)
	own := delegation.Names(z.servers)
	found, err := internet.Find(ctx, apex)
	if err != nil {
		z.add(skipped, check, "it cannot be checked from here: "+err.Error(), "")
		return
	}

	delegated := delegation.Names(found.Servers)
	message := "zone " + found.Parent + " delegates to " + strings.Join(delegated, ", ")
	fix := "check the zone's own NS records. If they are right, set the NS records to " + cmp.Or(strings.Join(own, ", "), "the same") +
		" at the registrar or in zone " + found.Parent
	isParentBelowTLD := strings.Contains(strings.Trim(found.Parent, "."), ".")
	isDelegated := func(s delegation.Server) bool { return slices.ContainsFunc(found.Servers, s.Is) }
	hasDelegation, hasOwnServers := len(delegated) > 0, len(own) > 0
	switch {
	case !hasDelegation && !hasOwnServers && isParentBelowTLD:
		z.add(skipped, check, "it is a part of zone "+found.Parent+". --write tests whether the backend changes that zone", "")
		z.servers = found.ParentServers
		return
	case !hasDelegation:
		z.add(failed, check, "zone "+found.Parent+" does not delegate it, so no client finds its records", fix)
		return
	case hasOwnServers && !slices.ContainsFunc(z.servers, isDelegated):
		z.add(failed, check, message+", but this copy of the zone names none of them", fix+", or configure the right zone")
		return
	case hasOwnServers && !slices.Equal(own, delegated):
		z.add(warning, check, message+", but the zone has other NS records", fix)
	case found.Hidden:
		z.add(skipped, check, "the NS records in zone "+found.Parent+" cannot be queried, because one server has both zones", "")
	default:
		z.add(passed, check, message, "")
	}

	probes := internet.Probe(ctx, apex, found, z.records)
	z.checkNameServers(found, probes)
	z.checkKeys(found, probes)
}

// checkNameServers reports each address that does not serve the zone, and sets z.servers to the others.
func (z *zone) checkNameServers(found *delegation.Delegation, probes []delegation.Probe) {
	const check = "delegation"
	statusIfDead := failed
	if hasWorkingAddress := slices.ContainsFunc(probes, found.LeadsTo); hasWorkingAddress { // resolvers try the next address
		statusIfDead = warning
	}
	z.servers = nil
	for _, p := range probes {
		message := fmt.Sprintf("%s: %v", p.Server, p.Err)
		switch p.State {
		case delegation.Serving:
			z.servers = append(z.servers, p.Server)
		case delegation.Invalid:
			z.add(failed, check, message, "give the name server an address record")
		case delegation.Lame:
			z.add(failed, check, message, "add the zone to that server, correct its address or glue, or remove its NS record")
		case delegation.Dead:
			z.add(statusIfDead, check, message, "correct the name, or set the server's public address in its zone and as glue at the registrar")
		case delegation.Unreachable: // many firewalls do not forward internal queries for their public address
			z.add(warning, check, fmt.Sprintf("%s cannot be queried from here: %v", p.Server, p.Err), "check its name, and query it from outside")
		case delegation.NotTested:
			z.add(skipped, check, message, "")
		}
	}
}

// checkKeys checks whether each name server has a key that matches the parent's DS records.
func (z *zone) checkKeys(found *delegation.Delegation, probes []delegation.Probe) {
	if len(found.DS) == 0 {
		return
	}
	var matching, other []string
	for _, p := range probes {
		if p.HasKey {
			matching = slices.Compact(append(matching, p.Server.Name))
		} else if p.State == delegation.Serving {
			other = append(other, p.Server.String())
		}
	}
	switch {
	case len(other) > 0:
		z.add(failed, "dnssec", "no DS record in zone "+found.Parent+" matches a key on "+strings.Join(other, ", ")+
			", so validating resolvers reject all answers", "replace the DS records with those of the zone's key, or delete them")
	case len(matching) > 0:
		z.add(passed, "dnssec", "a DS record matches a key on "+strings.Join(matching, ", "), "")
	}
}
