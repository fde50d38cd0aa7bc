package view

import (
	"cmp"
	"maps"
	"slices"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/internal/zones"
)

// claimsWithoutAddress returns the claims that wait for an address from their load balancer or Gateway, by the names that they request.
func (p *Provider) claimsWithoutAddress(facts claim.Facts) map[string]*claim.Claim {
	names := map[string]*claim.Claim{}
	for c := range claim.Pending(facts) {
		for _, host := range c.Hosts {
			if other := names[host]; c.Awaits(host) && p.config.Policy.FilteredBy(c, host) == "" && (other == nil || c.Compare(other.Ref) < 0) {
				names[host] = c
			}
		}
	}
	return names
}

// hostsWithoutAddress returns policy.Facts.WithoutAddress.
func (p *Provider) hostsWithoutAddress(facts claim.Facts) (hosts []string) {
	for c := range claim.Pending(facts) {
		for _, host := range c.WithoutAddress {
			if p.config.Policy.FilteredBy(c, host) == "" {
				hosts = append(hosts, host)
			}
		}
	}
	slices.Sort(hosts)
	return slices.Compact(hosts)
}

// addLostAddresses adds the existing records of objects that have no address now, which external-dns does not report. So a name with the
// address of a target is kept while a controller is upgraded or a load balancer is replaced. It returns policy.Facts.Pending.
func (p *Provider) addLostAddresses(in *request, facts claim.Facts, snapshot *zones.Snapshot) func(string) (string, bool) {
	names := p.claimsWithoutAddress(facts)
	if len(names) == 0 || p.config.emptiesZones() {
		return nil
	}
	for e := range in.all() {
		delete(names, e.Host) // another object has an address for it
	}
	var lost []*endpoint.Endpoint
	for _, host := range slices.Sorted(maps.Keys(names)) {
		existing := p.existingTargets(host, names[host], snapshot)
		if len(existing) == 0 {
			delete(names, host)
		}
		lost = append(lost, existing...)
	}
	in.add(lost)
	return func(host string) (why string, late bool) {
		if c := names[host]; c != nil {
			return c.String() + " has no address now", true
		}
		return "", false
	}
}

// existingTargets returns the existing address or CNAME records of a name, as if external-dns had found them for the object.
func (p *Provider) existingTargets(host string, c *claim.Claim, snapshot *zones.Snapshot) (found []*endpoint.Endpoint) {
	for _, v := range p.views.All {
		for _, e := range snapshot.Published(v.Name, host) {
			if typeGroup(e.RecordType) != "" {
				continue
			}
			object := cmp.Or(snapshot.LabelsOf(v.Name, host, e.RecordType)[endpoint.ResourceLabelKey], c.Ref.String())
			e.RecordTTL, e.Labels = 0, endpoint.Labels{endpoint.ResourceLabelKey: object}
			found = append(found, e)
		}
	}
	return found
}
