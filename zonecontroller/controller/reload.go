package controller

import (
	"context"
	"slices"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/nameserver"
)

// A running primary can load a backup whose serial was raised. It neither restarts nor lowers its serial, so the server must prove that
// its changes are updates. Without that proof, no copy is deleted.

// cause is why a primary's zone has changed since its last checked version.
type cause int

const (
	causeUnknown    cause = iota // the server does not show it
	causeUnreadable              // the server could not be asked, and is asked again
	causeUpdates
	causeLoad // it may have loaded a file
)

// The zone's own records wait for the evidence. So the timeout is short, and a server that has not responded is not asked for a while.
const (
	evidenceTimeout = 3 * time.Second
	evidencePause   = 30 * time.Second
)

// checkedVersion is a version of the zone on a primary, with the evidence that the server has given for it.
type checkedVersion struct {
	evidence nameserver.LoadEvidence
	serial   uint32
	live     []backend.RRset
}

// causeOf returns why the zone has changed to a later version. journaled are the RRsets that the journal shows as changed in between.
func (v checkedVersion) causeOf(later checkedVersion, journaled map[backend.Key]bool) cause {
	switch {
	case later.evidence == nameserver.LoadEvidence{}:
		return causeUnknown
	case later.evidence != v.evidence:
		return causeLoad
	case later.evidence.JournalsUpdates:
		changed := differences([]map[backend.Key]*backend.RRset{allSets(v.live), allSets(later.live)})
		if slices.ContainsFunc(changed, func(key backend.Key) bool { return !journaled[key] }) {
			return causeLoad
		}
	}
	return causeUpdates
}

// checkLoadsOf enables the check for loads if the zone has several primaries.
func checkLoadsOf(primaries []*primary, leaving []*leavingServer) {
	all := allServers(primaries, nil)
	for _, l := range leaving {
		if l.role == v1alpha1.Primary {
			all = append(all, &l.zoneServer)
		}
	}
	for _, s := range all {
		if s.checksLoads = len(all) > 1; !s.checksLoads {
			s.checked = checkedVersion{}
		}
	}
}

// readChecked transfers the zone, and stores why it has changed. The evidence is read after the transfer, so it covers all of its content.
func (s *zoneServer) readChecked(ctx context.Context) ([]backend.RRset, rfc2136.SOA, error) {
	live, soa, err := s.readZone(ctx)
	if err != nil || !s.checksLoads {
		return live, soa, err
	}
	evidence, journaled, err := s.readEvidence(ctx, soa.Serial)
	if err != nil {
		s.Log.Debug("a primary cannot be asked whether it has loaded a file", "zone", s.zone.Spec.ZoneName, "server", s.name, "error", err)
		s.cause = causeUnreadable
		return live, soa, nil
	}
	s.cause = s.checked.causeOf(checkedVersion{evidence, soa.Serial, live}, journaled)
	if s.cause == causeLoad {
		// The load can be later than the transfer. And if it has kept the serial, the client has returned its cached copy.
		if cache, hasCache := s.conn.DNS.(interface{ Invalidate(zone string) }); hasCache {
			cache.Invalidate(s.zone.Spec.ZoneName)
		}
		if live, soa, err = s.readZone(ctx); err != nil {
			return nil, soa, err
		}
		s.hasLoaded = true
	}
	s.checked = checkedVersion{evidence, soa.Serial, live}
	return live, soa, nil
}

// readEvidence returns the arguments of causeOf for the version with a serial.
func (s *zoneServer) readEvidence(
	ctx context.Context, serial uint32,
) (evidence nameserver.LoadEvidence, journaled map[backend.Key]bool, err error) {
	control, hasEvidence := s.conn.Nameserver.(interface {
		LoadEvidence(ctx context.Context, zone string) (nameserver.LoadEvidence, error)
	})
	if !hasEvidence {
		return evidence, nil, nil
	}
	if s.now.Before(s.evidenceAfter) {
		return evidence, nil, errControlPaused
	}
	ctx, cancel := context.WithTimeout(ctx, evidenceTimeout)
	defer cancel()
	asked := time.Now()
	if evidence, err = control.LoadEvidence(ctx, s.zone.Spec.ZoneName); err != nil {
		if time.Since(asked) > evidenceTimeout/2 {
			s.evidenceAfter = asked.Add(evidencePause)
		}
		return evidence, nil, err
	}
	server, hasJournal := s.conn.DNS.(interface {
		Journaled(ctx context.Context, zone string, since uint32) (map[backend.Key]bool, error)
	})
	if hasJournal && s.checked.evidence.JournalsUpdates && rfc2136.Newer(serial, s.checked.serial) {
		journaled, err = server.Journaled(ctx, s.zone.Spec.ZoneName, s.checked.serial)
	}
	return evidence, journaled, err
}

// noteLoad begins a new epoch if a primary has loaded a file, and has lost or changed foreign RRsets. A load alone is no reason for that,
// because BIND also loads a file that was only frozen to make a backup.
func (s *zoneServer) noteLoad(live []backend.RRset, plan *plan) {
	if !s.hasLoaded || live == nil {
		return
	}
	s.hasLoaded = false
	foreign := foreignSets(live, plan.ours)
	for _, before := range s.shared {
		if !before.isKeptBy(foreign) {
			s.restores++
			return
		}
	}
}

// isKeptBy reports whether the first primary has at most added RRsets that neither primary had.
func (before sharedSets) isKeptBy(foreign map[backend.Key]*backend.RRset) bool {
	for key, set := range before.sets {
		if !sameValues(set, foreign[key]) {
			return false
		}
	}
	for key, seen := range before.unexplained {
		if !isSameVersion(seen[0], foreign[key]) {
			return false
		}
	}
	return len(before.deleted) == 0
}

// awaitsEvidence reports whether RRsets have disappeared from the primary while it could not be asked why.
func (p *primary) awaitsEvidence() bool {
	for _, shared := range p.shared {
		if p.cause == causeUnreadable && len(shared.deleted) > 0 {
			return true
		}
	}
	return false
}
