package controller

import (
	"context"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/content"
)

// reject reports why the zone is not accepted. Published records are kept unchanged.
func (r *reconciliation) reject(ctx context.Context, fault *content.Fault) result {
	deletedServersRemain := r.releaseDeleted(ctx)
	stillAnswered := r.observeServersOfRejected(ctx)
	message := fault.Error()
	recordMessage := fmt.Sprintf("DNSZone %s is not accepted: %s", r.state.key, message)
	r.reportAllRecords(stillAnswered, readiness{reason: ReasonZoneNotReady, message: recordMessage})

	status := r.state.status.DeepCopy()
	if status.Ready != "" { // an earlier reconciliation has counted the servers, for example "2/3"
		serving, wanted := r.state.countServers()
		status.Ready = fmt.Sprintf("%d/%d", serving, wanted)
	}
	r.setFalse(status, v1alpha1.Accepted, fault.Reason, message)
	r.setFalse(status, v1alpha1.Ready, ReasonNotAccepted, message)
	if len(r.unconfirmed) > 0 {
		r.setTrue(status, v1alpha1.Degraded, ReasonHeld, r.unconfirmed[0].message)
	} else {
		meta.RemoveStatusCondition(&status.Conditions, v1alpha1.Degraded)
	}
	before := meta.FindStatusCondition(r.state.status.Conditions, v1alpha1.Accepted)
	if isNewReason := before == nil || before.Reason != fault.Reason; isNewReason {
		r.Events.zone(r.zone, EventNotAccepted, "%s", message)
	}
	r.state.refused = true
	r.writeStatus(status)
	return result{incomplete: deletedServersRemain} // without such servers, it waits for an event or the next resync
}

// observeServersOfRejected updates the states of the servers of a zone that is not accepted, without changing them. It
// returns false if a primary responds that it does not serve the zone. A primary that cannot be reached does not count.
func (r *reconciliation) observeServersOfRejected(ctx context.Context) (stillAnswered bool) {
	var servers []*zoneServer
	for i := range r.servers {
		s := r.state.servers[keyOf(&r.servers[i])]
		hasServed := s != nil && s.hasServed()
		if hasServed && s.state != v1alpha1.Leaving && s.state != v1alpha1.Pending {
			servers = append(servers, new(r.server(ctx, s, &r.servers[i])))
		}
	}

	forEach(servers, func(s *zoneServer) {
		if s.err == nil {
			_, s.err = s.soa(ctx)
		}
		if s.err != nil {
			s.setFailed(fmt.Errorf("%w; nothing is restored while the DNSZone is not accepted", s.err))
		} else if !s.serves() {
			const zoneWasJustCreated = false
			s.setServing(zoneWasJustCreated)
		}
	})
	isPrimaryWithoutZone := func(s *zoneServer) bool { return s.role == v1alpha1.Primary && classify(s.err) == notServed }
	return !slices.ContainsFunc(servers, isPrimaryWithoutZone)
}
