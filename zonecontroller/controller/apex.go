package controller

import (
	"slices"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/content"
)

// What the controller has not created, it does not change. The ledger decides that for records, but every zone has an SOA and NS records:
// its apex. An apex that is not ours only gets the values that the DNSZone states. Its other values are those of another program, and
// are copied and restored like them.

// noteOwnApexes finds the primaries whose apex is ours: the controller can create zones there, and the apex is exactly what it creates.
// This also recognizes a zone whose checkpoint was never written, or lost.
func (r *reconciliation) noteOwnApexes(primaries []*primary) {
	for _, p := range primaries {
		if p.live != nil && (!p.ownsApex || p.hasNewAddress()) {
			p.ownsApex = p.controlled() && content.HasApex(r.zone, p.live)
		}
	}
}

// foreignApex returns the content of a server whose apex is not ours, or nil. source is the copy for primaries that lack the zone.
func (r *reconciliation) foreignApex(readable []*primary, source []backend.RRset) []backend.RRset {
	if i := slices.IndexFunc(readable, func(p *primary) bool { return !p.ownsApex }); i >= 0 {
		return readable[i].live
	}
	ownsApex := func(s *serverState) bool { return s.role == v1alpha1.Primary && s.ownsApex }
	if len(readable) > 0 || slices.ContainsFunc(r.state.sortedServers(), ownsApex) {
		return nil
	}
	return source
}

// soaFor returns the SOA that a primary should have.
func (p *plan) soaFor(s *primary) backend.RRset {
	if s.ownsApex {
		return p.soa
	}
	return content.StatedSOA(s.zone, p.soa, s.live)
}

// withoutNameServers returns a copy without the NS records of the zone itself.
func (d *desired) withoutNameServers() *desired {
	ns := backend.Key{Name: d.soa.Name, Type: "NS"}
	without := *d
	without.sets = slices.DeleteFunc(slices.Clone(d.sets), func(set backend.RRset) bool { return set.Key == ns })
	without.inZoneSpec = slices.DeleteFunc(slices.Clone(d.inZoneSpec), func(key backend.Key) bool { return key == ns })
	without.index = make(map[backend.Key]int, len(without.sets))
	for i := range without.sets {
		without.index[without.sets[i].Key] = i
	}
	return &without
}
