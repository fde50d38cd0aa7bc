package content

import (
	"slices"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// The apex of a zone is its SOA and its own NS records. Zone fills in defaults for what a DNSZone does not state about them. These
// defaults are only for an apex that the controller has created.

// HasApex reports whether a server's RRsets contain exactly the SOA and the NS records of Zone, except for the serial.
func HasApex(z *v1alpha1.DNSZone, live []backend.RRset) bool {
	own, _ := Zone(z)
	soa, ns := apexSets(z, own)
	liveSOA, liveNS := apexSets(z, live)
	if soa == nil || liveSOA == nil || liveNS == nil || soa.TTL != liveSOA.TTL || ns.TTL != liveNS.TTL || !ns.Same(liveNS) {
		return false
	}
	want, wantErr := rfc2136.ParseSOA(soa.Values[0])
	has, err := rfc2136.ParseSOA(liveSOA.Values[0])
	return wantErr == nil && err == nil && has.Same(want)
}

// KeepsNameServers reports whether a server has NS records that the DNSZone says nothing about.
func KeepsNameServers(z *v1alpha1.DNSZone, live []backend.RRset) bool {
	soa, ns := apexSets(z, live)
	return len(z.Spec.NameServers) == 0 && soa != nil && ns != nil // without an SOA, the NS records are a parent zone's delegation
}

// StatedSOA returns soa, the SOA from Zone, with the values of a server instead of the defaults.
func StatedSOA(z *v1alpha1.DNSZone, soa backend.RRset, live []backend.RRset) backend.RRset {
	existing, _ := apexSets(z, live)
	if existing == nil {
		return soa
	}
	next, nextErr := rfc2136.ParseSOA(soa.Values[0])
	has, err := rfc2136.ParseSOA(existing.Values[0])
	if nextErr != nil || err != nil {
		return soa // the function SOA reports the error
	}
	spec := z.Spec.SOA
	if spec.Refresh == 0 {
		next.Refresh = has.Refresh
	}
	if spec.Retry == 0 {
		next.Retry = has.Retry
	}
	if spec.Expire == 0 {
		next.Expire = has.Expire
	}
	if !spec.StatesNegativeTTL() {
		next.Minimum = has.Minimum
	}
	if spec.TTL == nil {
		soa.TTL = existing.TTL
	}
	soa.Values = []string{next.Value()}
	return soa
}

// apexSets returns the SOA and the NS records of the zone itself. Each can be nil.
func apexSets(z *v1alpha1.DNSZone, sets []backend.RRset) (soa, ns *backend.RRset) {
	find := func(typ string) *backend.RRset {
		key := backend.Key{Name: z.Spec.ZoneName, Type: typ}
		if i := slices.IndexFunc(sets, func(set backend.RRset) bool { return set.Key == key && len(set.Values) > 0 }); i >= 0 {
			return &sets[i]
		}
		return nil
	}
	return find("SOA"), find("NS")
}
