package controller

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
)

// A primary that was restored from a backup can reach its former serial before the controller queries it. Then only its secondaries have
// the lost records, and incremental transfers never correct their copies. So the copies are compared with the primary whenever the primary
// may have restarted. If a zone has several primaries, the primaries are compared with each other instead.

// toCompare returns the secondaries whose copies have not been compared since the only primary may have restarted.
func toCompare(primaries []*primary, secondaries []*zoneServer) []*zoneServer {
	if len(primaries) != 1 || primaries[0].live == nil { // without live, the primary's records are unknown
		return nil
	}
	restart := primaries[0].conn.recoveredAt()
	return slices.DeleteFunc(slices.Clone(secondaries), func(s *zoneServer) bool {
		isKnownEqual := !s.diverged && s.comparedAt.After(restart)
		return s.err != nil || !s.hasServed() || isKnownEqual
	})
}

// awaitsComparison reports whether a secondary could not be compared yet.
func awaitsComparison(primaries []*primary, secondaries []*zoneServer) bool {
	return len(toCompare(primaries, secondaries)) > 0
}

// compareCopies finds the secondaries that have the primary's serial, but other records.
func compareCopies(ctx context.Context, primaries []*primary, secondaries []*zoneServer) {
	for _, s := range secondaries {
		if !s.hasServed() { // its first transfer is a complete one, and needs no comparison
			s.comparedAt = time.Now()
		}
	}
	due := toCompare(primaries, secondaries)
	if len(due) == 0 || primaries[0].rolledBack { // a restore that is known already needs no comparison
		return
	}
	for _, s := range due {
		s.compareWith(ctx, primaries[0])
	}
}

// compareWith compares the copy on a secondary with the primary, if both have the same serial.
func (s *zoneServer) compareWith(ctx context.Context, p *primary) {
	s.readSerial(ctx)
	if s.serial != p.serial {
		return
	}
	live, soa, err := s.readZone(ctx)
	s.conn.DNS.Forget(s.zone.Spec.ZoneName) // drops the client's cached copy
	switch {
	case isRejectedByServer(err): // the secondary allows no transfer, so its copy cannot be compared, and counts as equal
		var noDifferences []backend.Key
		s.noteComparison(p, noDifferences)
	case err == nil && soa.Serial == p.serial:
		s.noteComparison(p, differences([]map[backend.Key]*backend.RRset{allSets(p.live), allSets(live)}))
	default: // the transfer has failed, or the serial has changed meanwhile: the comparison stays due
	}
}

// noteComparison stores the result of a comparison. differ are the RRsets that differ between the secondary and the primary.
func (s *zoneServer) noteComparison(p *primary, differ []backend.Key) {
	switch {
	case len(differ) == 0: // the copy is equal
	case s.diverged: // the copy already differed at the last comparison
		s.warning = fmt.Errorf("it has the serial of the primary, but other records: %s; let it transfer the whole zone, "+
			"with `rndc retransfer` or `knotc zone-retransfer`", listKeys(differ))
	default: // a new difference: assume that the primary was restored from a backup
		p.rolledBack = true
		p.writtenSettings = nil // the backup may have old settings, so they are written again
	}
	s.comparedAt = time.Now()
	s.diverged = len(differ) > 0
}
