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
	if len(primaries) != 1 || primaries[0].live == nil {
		return nil
	}
	restart := primaries[0].conn.recoveredAt()
	return slices.DeleteFunc(slices.Clone(secondaries), func(s *zoneServer) bool {
		return s.err != nil || s.serial == 0 || !s.diverged && s.comparedAt.After(restart)
	})
}

// awaitsComparison reports whether a secondary could not be compared yet.
func awaitsComparison(primaries []*primary, secondaries []*zoneServer) bool {
	return len(toCompare(primaries, secondaries)) > 0
}

// compareCopies finds the secondaries that have the primary's serial, but other records.
func compareCopies(ctx context.Context, primaries []*primary, secondaries []*zoneServer) {
	for _, s := range secondaries {
		if s.serial == 0 { // it has not transferred the zone yet
			s.comparedAt = time.Now()
		}
	}
	due := toCompare(primaries, secondaries)
	if len(due) == 0 || primaries[0].rolledBack {
		return
	}
	p := primaries[0]
	for _, s := range due {
		if s.readSerial(ctx); s.serial != p.serial {
			continue
		}
		live, soa, err := s.copyOf(ctx)
		s.conn.DNS.Forget(s.zone.Spec.ZoneName)
		if !refuses(err) && (err != nil || soa.Serial != p.serial) {
			continue
		}
		var differ []backend.Key
		if err == nil {
			differ = differences([]map[backend.Key]*backend.RRset{allSets(p.live), allSets(live)})
		}
		switch {
		case len(differ) == 0:
		case s.diverged:
			s.warning = fmt.Errorf("it has the serial of the primary, but other records: %s; let it transfer the whole zone, "+
				"with `rndc retransfer` or `knotc zone-retransfer`", listKeys(differ))
		default:
			p.rolledBack, p.settings = true, nil
		}
		s.comparedAt, s.diverged = time.Now(), len(differ) > 0
	}
}
