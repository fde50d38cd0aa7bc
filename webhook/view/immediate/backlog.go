package immediate

import (
	"iter"
	"maps"
	"slices"
	"time"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/view/insync"
)

// maxOmissions is in how many synchronizations external-dns must omit a created name to disprove it.
const maxOmissions = 2

// Backlog compares the hosts of a Shortcut with what external-dns reports in one Adjust.
type Backlog struct {
	shortcut *Shortcut
	hosts    map[string]*ahead
}

// BacklogOf must be called after the Adjust has read the zones, and before it reads the objects. Then the Backlog has each created name in
// those zones, and no version of an object that the Adjust lacks.
func BacklogOf(s *Shortcut) Backlog {
	s.mu.Lock()
	defer s.mu.Unlock()
	return Backlog{s, maps.Clone(s.hosts)}
}

// Confirm returns the endpoints of the created names that external-dns is still going to report, and the hosts that it has disproved. It
// has read its objects after a time, which is zero if the API server may have kept changes from it.
func (b Backlog) Confirm(
	reported iter.Seq[*insync.Endpoint], objects claim.Facts, readAfter time.Time,
) (expected []*endpoint.Endpoint, disproved []string) {
	s := b.shortcut
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(b.hosts)+len(s.omitted) == 0 {
		return nil, nil
	}
	wasLate := false
	for e := range reported {
		host, _ := backend.Name(e.Host)
		if a := b.hosts[host]; a != nil {
			a.isConfirmed = true
		}
		if a := s.omitted[host]; a != nil {
			if a.isUnwanted = false; e.Object == a.object.String() {
				wasLate = true
				delete(s.omitted, host)
			}
		}
	}
	// external-dns will never report an object that is gone, so its delay with another one must explain that omission.
	maps.DeleteFunc(s.omitted, func(_ string, a *ahead) bool { return wasLate && !a.isUnwanted && objects.ByRef(a.object.Ref) == nil })
	for host, a := range b.hosts {
		switch {
		case !a.awaitsConfirmation() || s.hosts[host] != a || !a.isCurrent(host, objects):
		case a.object.LacksAddress(host): // the Adjust adds such names itself
			a.isConfirmed = true
		case a.noteOmission(readAfter):
			if s.omitted == nil {
				s.omitted = map[string]*ahead{}
			}
			s.omitted[host], a.isUnwanted, disproved = a, true, append(disproved, host)
			delete(s.hosts, host)
		default:
			expected = append(expected, endpointsOf(a.object, host)...)
		}
	}
	return expected, disproved
}

// noteOmission notes that external-dns has omitted the host, and reports whether that can no longer be a race.
func (a *ahead) noteOmission(readAfter time.Time) (isDisproved bool) {
	since := slices.MaxFunc([]time.Time{a.at, a.creation.endedAt}, time.Time.Compare)
	if a.creation.endedAt.IsZero() || !readAfter.After(since) {
		return false
	}
	a.omissions++
	return a.omissions >= maxOmissions && readAfter.Sub(since) >= insync.MaxInformerLag
}

// NoteLate notes the hosts whose last change external-dns has not read yet, and reports whether all of them are published anyway.
func (b Backlog) NoteLate(hosts []string, objects claim.Facts) (arePublished bool) {
	b.shortcut.mu.Lock()
	defer b.shortcut.mu.Unlock()
	for _, a := range b.hosts {
		a.isLate = false
	}
	arePublished = true
	for _, host := range hosts {
		if a := b.hosts[host]; a != nil && a.isPublished() && a.isCurrent(host, objects) {
			a.isLate = true
		} else {
			arePublished = false
		}
	}
	return arePublished
}

// GoneAt returns when the hosts without an object have lost it.
func (b Backlog) GoneAt() map[string]time.Time {
	times := map[string]time.Time{}
	for host, a := range b.hosts {
		if a.object == nil {
			times[host] = a.at
		}
	}
	return times
}

// End is called when the decisions of the Adjust are stored. They replace those of the Shortcut. A host is kept until the next Adjust,
// because the synchronization is not complete yet.
func (b Backlog) End() {
	s := b.shortcut
	s.mu.Lock()
	defer s.mu.Unlock()
	for host, a := range b.hosts {
		if isHeld := a.isLate && !a.awaitsConfirmation(); !isHeld {
			a.decisions = nil
		}
		if a.isSeen && !a.isLate && !a.awaitsConfirmation() && s.hosts[host] == a {
			delete(s.hosts, host)
		}
		a.isSeen = true
	}
}
