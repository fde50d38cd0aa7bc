package controller

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/internal/checkpoint"
)

// If a DNSServer gets another address, it may be another machine. A primary then gets the RRsets of other programs from its former
// address. Nothing is deleted there, so that the edit can be reverted.
//
// object.Spec.Address is the new address of a server. location keeps the former one until the zone is complete at the new address.

const (
	// formerTimeout is short, because the former machine is often switched off, and the zone's records wait in the meantime.
	formerTimeout = 2 * time.Second
	formerRetry   = time.Minute
)

func locationOf(s *v1alpha1.DNSServer) checkpoint.Location {
	l := checkpoint.Location{Address: s.Spec.Address, Identity: serverIdentityOf(s)}
	if s.Spec.TSIG != nil {
		l.TSIG = s.Spec.TSIG.Name
	}
	return l
}

// hasNewAddress reports whether the zone was last served at another address of the DNSServer.
func (s *zoneServer) hasNewAddress() bool {
	return s.location.Address != "" && canonicalAddress(s.location.Address, "53") != canonicalAddress(s.object.Spec.Address, "53")
}

// checkNewAddress returns an error if the server at a new address must not be used, because it may have another zone with this name.
func (r *reconciliation) checkNewAddress(ctx context.Context, s *zoneServer) error {
	address := s.object.Spec.Address
	sameServer := aliasesOf(s.object, r.servers) // several DNSServers can describe one server
	parentsAndNamesakes := r.above
	for _, other := range claimsOn(sameServer, parentsAndNamesakes) {
		isOnServer := other.There
		if isOnServer && other.Spec.ZoneName == r.state.name && other.UID != r.zone.UID {
			return fmt.Errorf("the server at spec.address %s has the zone of DNSZone %s: delete that, or set the address to %s again",
				address, keyOf(other), s.location.Address)
		}
	}
	// Test whether the control channel and the DNS address of s lead to one server.
	if isSame, err := s.controls(ctx, s); err == nil && !isSame {
		return fmt.Errorf("spec.address %s belongs to another server than spec.control: change both, or set the address to %s again",
			address, s.location.Address)
	}
	return nil
}

// readFormerMachines reads the zone at the former addresses of the primaries, and returns the problems for its status.
func (f *foreignRecords) readFormerMachines(ctx context.Context, primaries []*primary) (problems []readiness) {
	for _, p := range primaries {
		if p.err != nil || !p.hasNewAddress() {
			continue
		}
		// If the server at the new address lacks the zone, or has an older version, it is not the same machine.
		lacksCurrentZone := p.live == nil || p.rolledBack
		if lacksCurrentZone && !p.hasChangedMachine() {
			p.location.LeftAt = f.now // only when the change is first noticed
		}
		f.inheritFromFormer(ctx, p)

		// For the same machine, LeftAt is zero. Then the deadline has passed, and the primary does not wait.
		until := p.location.LeftAt.Add(orphanAfterOf(f.zone))
		p.awaitsFormer = p.formerErr != nil && f.now.Before(until) && !f.state.hasUnmovedPeer(p.serverState)
		if p.awaitsFormer {
			problems = append(problems, readiness{reason: ReasonServersFailing, message: fmt.Sprintf(
				"%s may lack records of other programs, because its former spec.address %s cannot be read: %v; the controller gives up at %s "+
					"(spec.orphanAfter)", p.name, p.location.Address, p.formerErr, until.UTC().Format(deadlineLayout))})
		}
	}
	return problems
}

// inheritFromFormer stores the zone at a primary's former address in p.inherited. After a failure, it does nothing for formerRetry.
func (f *foreignRecords) inheritFromFormer(ctx context.Context, p *primary) {
	if p.formerErr != nil && f.now.Sub(p.formerReadAt) < formerRetry {
		return
	}
	former := f.readFormer(ctx, p)
	p.inherited = former.live
	p.formerErr = former.err
	p.formerReadAt = f.now
}

// hasChangedMachine reports whether the DNSServer's new address is known to be another machine. location.LeftAt is since when.
func (s *serverState) hasChangedMachine() bool { return !s.location.LeftAt.IsZero() }

// hasUnmovedPeer reports whether another server has served the zone since before s changed its machine. That server has all records, so
// s does not need its former machine.
func (z *zoneState) hasUnmovedPeer(s *serverState) bool {
	return slices.ContainsFunc(z.sortedServers(), func(peer *serverState) bool {
		servedBeforeChange := peer.serves() && peer.since.Before(s.location.LeftAt)
		return peer != s && servedBeforeChange && !peer.hasChangedMachine()
	})
}

// readFormer transfers the zone from the former address of a primary, with its former key.
func (f *foreignRecords) readFormer(ctx context.Context, p *primary) peerCopy {
	object := &v1alpha1.DNSServer{ObjectMeta: p.object.ObjectMeta, Spec: v1alpha1.DNSServerSpec{Address: p.location.Address, Role: p.role}}
	if p.location.TSIG != "" {
		object.Spec.TSIG = &v1alpha1.SecretReference{Name: p.location.TSIG}
	}
	conn := newConnections(f.Secrets, f.Dial).get(ctx, object)
	if conn.err != nil {
		return peerCopy{err: conn.err}
	}
	defer conn.close()

	former := zoneServer{task: f.task, conn: conn}
	brief, cancel := context.WithTimeout(ctx, formerTimeout)
	defer cancel()
	// A quick query comes first. If it fails, readZone returns its error without waiting for a transfer.
	_, former.err = former.soa(brief)
	live, soa, err := former.readZone(ctx)
	if err != nil {
		return peerCopy{err: err}
	}
	f.state.noteSerial(soa.Serial)
	return former.verbatim(ctx, live)
}

// noteLocations stores the addresses of the servers that have the zone with all records.
func (f *foreignRecords) noteLocations(primaries []*primary, secondaries []*zoneServer) {
	for _, p := range primaries {
		if !p.isRestored() || p.awaitsFormer {
			continue
		}
		if p.hasNewAddress() && p.hasChangedMachine() {
			f.Events.zone(f.zone, EventOrphaned, "%s is another machine now; the server at %s keeps the zone", p.name, p.location.Address)
		}
		p.noteLocation(f.zone)
		p.formerErr = nil
	}
	for _, s := range secondaries {
		if s.serves() {
			s.noteLocation(f.zone)
		}
	}
}

// noteLocation stores where the server has a zone, and the selector that has last selected the server.
func (s *zoneServer) noteLocation(z *v1alpha1.DNSZone) {
	former := s.location.Selector
	s.location = locationOf(s.object)
	s.location.Selector = former
	if selector, err := metav1.LabelSelectorAsSelector(&z.Spec.ServerSelector); err == nil && selector.Matches(labels.Set(s.object.Labels)) {
		s.location.Selector = cmp.Or(selector.String(), former)
	}
}
