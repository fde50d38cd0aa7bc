package controller

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/content"
	"github.com/spokedns/spokedns/zonecontroller/nameserver"
)

// orphanAfter is the default of spec.orphanAfter: how long a removal waits for a server.
const orphanAfter = time.Hour

// deadlineLayout is the format of times in messages.
const deadlineLayout = "15:04 UTC on 2 January"

func orphanAfterOf(z *v1alpha1.DNSZone) time.Duration {
	if z.Spec.OrphanAfter != nil {
		return z.Spec.OrphanAfter.Duration
	}
	return orphanAfter
}

// leavingServer is a server from which the zone is being removed.
type leavingServer struct {
	zoneServer
	owners        *ownership
	successor     *successor // the DNSZone that takes over the zone on this server, or nil
	keptByCatalog string     // catalog zone because of which the server keeps the zone
	returnedTo    types.UID  // the DNSZone of the parent zone that has got the RRsets of other programs

	beforeFill []backend.RRset // the content of a primary before the zone was created on other primaries in this reconciliation
}

// remove removes a zone that is being deleted from all servers, and then its finalizer.
func (r *reconciliation) remove(ctx context.Context) (result, error) {
	if r.zone.Spec.DeletionPolicy == v1alpha1.Retain {
		if mustWait, err := r.returnRecalled(ctx); mustWait || err != nil {
			return result{incomplete: true}, err
		}
		if err := r.retain(ctx); err != nil {
			return result{}, err
		}
		err := r.removeFinalizer(ctx, r.zone)
		return result{gone: err == nil}, err
	}
	for _, s := range r.state.servers {
		s.startLeaving(r.now)
	}
	const stillAnswered = false // so no DNSRecord stays ready
	r.reportAllRecords(stillAnswered, readiness{reason: ReasonZoneNotReady, message: fmt.Sprintf("DNSZone %s is being deleted", r.state.key)})
	var noRemainingSecondaries []*zoneServer
	r.release(ctx, r.openLeaving(ctx), noRemainingSecondaries)
	r.notifyAgain(ctx)
	if len(r.state.servers) > 0 {
		r.writeStatus(r.removalStatus())
		return result{incomplete: true}, ctx.Err()
	}

	if err := r.state.owners.drop(ctx); err != nil {
		return result{}, err
	}
	err := r.removeFinalizer(ctx, r.zone)
	return result{gone: err == nil}, err
}

// openLeaving returns the servers from which the zone is being removed.
func (r *reconciliation) openLeaving(ctx context.Context) (leaving []*leavingServer) {
	for _, s := range r.state.sortedServers() {
		if s.state != v1alpha1.Leaving {
			continue
		}
		if l := r.newLeavingServer(ctx, s); l != nil {
			leaving = append(leaving, l)
		}
	}
	return leaving
}

// release removes the zone from servers that are no longer selected. A zone that we did not create remains, without our records. It
// reports whether the remaining servers must raise their serial above that of a removed primary. secondaries are those that stay.
func (r *reconciliation) release(ctx context.Context, leaving []*leavingServer, secondaries []*zoneServer) (mustRaiseSerial bool) {
	if content.HasEnded(r.zone) {
		r.foreign.returnToParent(ctx, leaving)
	}
	r.foreign.archiveLastCopies(ctx, leaving)
	hasParent := func(l *leavingServer) bool { return r.foreign.parentOn(l.name) != nil }
	if content.HasEnded(r.zone) && !slices.ContainsFunc(leaving, hasParent) {
		// Our records are deleted first, so that servers that still transfer the zone do not keep them.
		withdrawRecords(ctx, leaving)
		r.removeFromServers(ctx, leaving, secondaries)
	} else {
		// The names continue on other servers, or in the parent zone. Our records are deleted last, because secondaries may still transfer
		// from a leaving primary, and because an empty zone would hide the parent's records.
		r.removeFromServers(ctx, leaving, secondaries)
		withdrawRecords(ctx, leaving)
		mustRaiseSerial = r.state.overtakeLeaving(leaving)
	}
	for _, l := range leaving {
		if l.finishLeaving() {
			delete(r.state.servers, l.name)
		}
	}
	return mustRaiseSerial
}

// workingServers returns the servers with a role on which no step of the removal has failed so far.
func workingServers(leaving []*leavingServer, role v1alpha1.Role) []*leavingServer {
	return slices.DeleteFunc(slices.Clone(leaving), func(l *leavingServer) bool { return l.role != role || l.err != nil })
}

// withdrawRecords deletes our records from the leaving primaries.
func withdrawRecords(ctx context.Context, leaving []*leavingServer) {
	forEach(workingServers(leaving, v1alpha1.Primary), func(l *leavingServer) {
		if l.err = l.deleteOwnRecords(ctx); l.err == nil {
			l.err = l.leaveToSuccessor(ctx)
		}
		isUpdateRejected := isRejectedByServer(l.err)
		if !isUpdateRejected || l.successor != nil { // a successor still needs the zone
			return
		}
		// A server that rejects the update may still delete the whole zone, for example one that has no content yet.
		if l.removeZone(ctx) == nil && l.ensureUnserved(ctx) == nil {
			l.err = nil
		}
	})
}

// removeFromServers removes the zone from catalog zones, then from the leaving secondaries, and last from the leaving primaries.
func (r *reconciliation) removeFromServers(ctx context.Context, leaving []*leavingServer, secondaries []*zoneServer) {
	removeUnlessKept := func(l *leavingServer) {
		if l.successor == nil && l.keptByCatalog == "" {
			l.err = l.removeZone(ctx)
		}
	}
	r.removeFromCatalogs(ctx, leaving, secondaries)
	forEach(workingServers(leaving, v1alpha1.Secondary), removeUnlessKept)
	forEach(workingServers(leaving, v1alpha1.Primary), removeUnlessKept)
}

// overtakeLeaving raises the zone's serial above any leaving primary that is ahead. Otherwise the secondaries of that primary would ignore
// the changes of the remaining primaries.
func (z *zoneState) overtakeLeaving(leaving []*leavingServer) (raised bool) {
	for _, l := range workingServers(leaving, v1alpha1.Primary) {
		if rfc2136.Newer(l.serial, z.serial) {
			z.serial = nextSerial(l.serial)
			raised = true
		}
	}
	return raised
}

// releaseDeleted is for a DNSZone that is not accepted. It removes the DNSServers that are being deleted from the zone's state, and reports
// whether any of them remain. It deletes no records: a server that still has the zone is given up like one that cannot be reached.
func (r *reconciliation) releaseDeleted(ctx context.Context) (remain bool) {
	for _, s := range r.state.sortedServers() {
		isBeingDeleted := func(o v1alpha1.DNSServer) bool { return keyOf(&o) == s.name && o.DeletionTimestamp != nil }
		if !slices.ContainsFunc(r.servers, isBeingDeleted) {
			continue
		}
		s.startLeaving(r.now)
		l := r.newLeavingServer(ctx, s)
		if l.err == nil {
			l.err = l.ensureUnserved(ctx)
		}
		if l.finishLeaving() {
			delete(r.state.servers, s.name)
		} else {
			remain = true
		}
	}
	return remain
}

// ensureUnserved returns nil if the server does not serve the zone. It deletes a zone that was created there but never served.
func (l *leavingServer) ensureUnserved(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, l.Call)
	defer cancel()
	_, err := l.conn.DNS.SOA(ctx, l.zone.Spec.ZoneName)
	switch classify(err) {
	case served:
		return errors.New("it serves the zone, which stays as long as the DNSZone is not accepted")
	case notServed:
		if l.hasServed() { // the server may still store records of the zone, so the zone is not deleted
			return nil
		}
		return l.removeZone(ctx)
	}
	return err
}

// removeZone deletes the zone from a server if we created it there.
func (l *leavingServer) removeZone(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, l.Call)
	defer cancel()
	err := l.conn.Remove(ctx, l.zone.Spec.ZoneName)
	if errors.As(err, new(*nameserver.Unsupported)) {
		return nil
	}
	return err
}

// newLeavingServer returns a server from which the zone is being removed, or nil if its DNSServer no longer exists.
func (r *reconciliation) newLeavingServer(ctx context.Context, s *serverState) *leavingServer {
	i := slices.IndexFunc(r.servers, func(o v1alpha1.DNSServer) bool { return keyOf(&o) == s.name })
	if i < 0 {
		r.Events.zone(r.zone, EventOrphaned, "DNSServer %s no longer exists; if its server still has the zone, it keeps it", s.name)
		delete(r.state.servers, s.name)
		return nil
	}
	l := &leavingServer{zoneServer: r.server(ctx, s, &r.servers[i]), owners: r.state.owners}
	if l.err == nil {
		l.successor, l.err = r.successor(ctx, l.object)
	}
	if l.err == nil && l.successor != nil {
		l.err = l.successor.checkSigning(r.state.signing)
	}
	return l
}

// deleteOwnRecords deletes the records that we have published from a primary.
func (l *leavingServer) deleteOwnRecords(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, l.Call)
	defer cancel()
	live, _, err := transfer(ctx, l.conn.DNS, l.zone.Spec.ZoneName)
	if classify(err) == notServed {
		return nil
	}
	if err != nil {
		l.noteError(err)
		return err
	}

	needed := glue(l.zone.Spec.ZoneName, live)
	isDeletable := func(key backend.Key) bool { return !needed[key] && l.owners.has(key) }
	var nothingWanted []backend.RRset
	changes, _ := content.Changes(nothingWanted, isDeletable, live)
	if l.successor != nil {
		changes = l.changesForSuccessor(changes)
	}
	if len(changes) == 0 {
		return nil
	}

	err = l.conn.DNS.Apply(ctx, l.zone.Spec.ZoneName, changes)
	l.failedChanges = l.Metrics.changed(changes, nil, err)
	if soa, err := l.conn.DNS.SOA(ctx, l.zone.Spec.ZoneName); err == nil {
		l.serial = soa.Serial // overtakeLeaving needs the serial after the deletions
	}
	if err != nil && backend.KindOf(err) == backend.Rejected { // another attempt would also fail
		l.Log.Warn("a server does not delete a record", "zone", l.zone.Spec.ZoneName, "server", l.name, "error", err)
		return nil
	}
	return err
}

// glue returns the keys of the address records of the zone's name servers. Servers do not delete these records while the NS records at the
// apex exist, which are never deleted.
func glue(zone string, live []backend.RRset) map[backend.Key]bool {
	keys := map[backend.Key]bool{}
	for i := range live {
		if live[i].Type != "NS" || live[i].Name != zone {
			continue
		}
		for _, host := range live[i].Values {
			keys[backend.Key{Name: host, Type: "A"}] = true
			keys[backend.Key{Name: host, Type: "AAAA"}] = true
		}
	}
	return keys
}

// finishLeaving announces the result of the removal in an Event or in the server's state. It returns true if the removal is complete, or
// was given up after a timeout.
func (l *leavingServer) finishLeaving() bool {
	wait := orphanAfterOf(l.zone)
	until := l.since.Add(wait)
	if l.keptAt.After(l.since) { // the time during which the server had to keep the zone does not count
		until = l.keptAt.Add(wait)
	}
	switch {
	case l.err == nil && l.keptByCatalog != "":
		l.Events.zone(
			l.zone, EventOrphaned,
			"%s keeps the zone: it uses catalog zone %s, as another server does that keeps the zone; specify another catalog zone for it",
			l.name, l.keptByCatalog,
		)
	case l.err == nil:
		l.Events.zone(l.zone, EventLeft, "the zone has left %s", l.name)
	case l.now.Before(until):
		l.set(v1alpha1.Leaving, fmt.Sprintf("%v; the controller gives up at %s", l.err, until.UTC().Format(deadlineLayout)), l.now)
		return false
	default:
		l.Events.zone(l.zone, EventOrphaned, "gave up on %s after %s; if it comes back, it still has the zone: %v", l.name, wait, l.err)
		l.Log.Warn("gave up on a server, which may still have the zone", "zone", l.zone.Spec.ZoneName, "server", l.name, "error", l.err)
		l.Metrics.orphans.Inc()
	}
	if l.keptByCatalog == "" && l.conn.DNS != nil {
		l.conn.DNS.Forget(l.zone.Spec.ZoneName)
	}
	return true
}
