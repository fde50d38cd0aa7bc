package controller

import (
	"slices"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/nameserver"
)

// A secondary transfers the zone from any primary with a higher serial. Its answers would then alternate between those of the primaries,
// which can have other DNSSEC keys, and other records of other programs. So the secondaries follow one primary.

// followOne returns the settings for secondaries. Those of a signed zone also follow the other primaries with the same keys.
func (r *reconciliation) followOne(want *desiredZoneSettings, dsRecords []string, primaries []*primary) *desiredZoneSettings {
	followed := *want
	isSigned := nameserver.Signs(r.zone.Spec.DNSSECPolicy)
	if isSigned { // anyKeys are the DS records of all primaries. keys are narrowed below to those of the followed primary.
		followed.anyKeys, followed.keys = dsRecords, dsRecords
	}
	source := r.chooseFollowed(primaries, isSigned)
	if source == nil || want.keepPrimaries {
		return &followed
	}

	r.state.signing.Signer = source.name.String()
	if isSigned && len(source.ds) > 0 {
		followed.keys = source.ds
	}
	followed.Primaries = nil
	for _, p := range primaries {
		if p.conn.err == nil && (p == source || (isSigned && shareKey(p.ds, source.ds))) {
			followed.Primaries = append(followed.Primaries, p.conn.endpoint())
		}
	}
	return &followed
}

// chooseFollowed returns the same primary as before, or else a working one, or nil. A signed zone stays with a failed primary, because
// resolvers reject signatures of keys that they have not cached, or that the parent zone does not know yet.
func (r *reconciliation) chooseFollowed(primaries []*primary, isSigned bool) *primary {
	for _, p := range primaries {
		if p.name.String() == r.state.signing.Signer && (isSigned || p.err == nil) {
			return p
		}
	}
	for _, p := range slices.Concat(completePrimaries(primaries), primaries) {
		if p.err == nil && (!isSigned || (len(p.ds) > 0 && r.trusts(p))) {
			return p
		}
	}
	return nil
}

// chooseSettings returns the settings of a secondary: all lists all primaries, and one is the result of followOne. Without DNSSEC, any
// primary is better than none, and a secondary may only reach the one at its own site.
func (s *zoneServer) chooseSettings(all, one *desiredZoneSettings) *desiredZoneSettings {
	lacksFirstTransfer := !s.hasServed() && s.state != v1alpha1.Pending
	s.needsAllPrimaries = len(all.Primaries) > 1 && (s.needsAllPrimaries || s.refreshDue(s.now) || lacksFirstTransfer)
	if s.needsAllPrimaries && !nameserver.Signs(s.zone.Spec.DNSSECPolicy) {
		return all
	}
	return one
}
