package controller

import (
	"context"
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/content"
)

// readiness is the content of a condition, or a problem of a zone. A problem with ready set does not affect the condition Ready.
type readiness struct {
	ready           bool
	reason, message string
}

// statusOf returns the status of a record as a RecordZone: the result for a record in one zone. The name of the DNSZone stays empty.
func statusOf(r *v1alpha1.DNSRecord) v1alpha1.RecordZone {
	s := v1alpha1.RecordZone{ObservedGeneration: r.Status.ObservedGeneration, FQDN: r.Status.FQDN}
	if c := meta.FindStatusCondition(r.Status.Conditions, v1alpha1.Ready); c != nil {
		s.Ready = c.Status == metav1.ConditionTrue
		s.Reason = c.Reason
		s.Message = c.Message
	}
	return s
}

// reportRecord updates the status of a record if it has changed. selectedBy are the zones that select it.
func (c *Controller) reportRecord(
	r *v1alpha1.DNSRecord, before, next v1alpha1.RecordZone, zone string, now time.Time, selectedBy ...v1alpha1.RecordZone,
) {
	if next == before && slices.Equal(selectedBy, r.Status.Zones) {
		return
	}
	status := v1alpha1.DNSRecordStatus{
		ObservedGeneration: r.Generation, Conditions: slices.Clone(r.Status.Conditions), FQDN: next.FQDN, Zone: zone, Zones: selectedBy,
	}
	setCondition(&status.Conditions, r.Generation, now, v1alpha1.Ready, readiness{next.Ready, next.Reason, next.Message})
	c.statuses.write(recordKind, r, status)
	if !next.Ready && next.Reason != before.Reason && isRecordError(next.Reason) {
		c.opts.Events.record(r, next.Message)
	}
}

// isRecordError reports whether the record itself must be changed, and not its zone or a server.
func isRecordError(reason string) bool {
	switch reason {
	case ReasonZoneNotFound, ReasonZoneNotReady, ReasonServerUnreachable, ReasonNotAnswered:
		return false
	}
	return true
}

// reportNoZone updates the statuses of records whose zone does not exist.
func (c *Controller) reportNoZone(ctx context.Context, zone types.NamespacedName) error {
	records, err := c.listRecords(ctx, zone)
	if err != nil {
		return err
	}
	zones, err := c.listZones(ctx)
	if err != nil {
		return err
	}

	hints := map[string]string{} // by namespace
	message := fmt.Sprintf("there is no DNSZone %s: create it, or specify another one in spec.zone; a record that this DNSRecord has "+
		"in another zone stays until then, unless you delete the DNSRecord", zone)
	for i := range records {
		if r := &records[i]; r.DeletionTimestamp == nil {
			if _, known := hints[r.Namespace]; !known {
				hints[r.Namespace] = suggestZone(zone, r.Namespace, zones)
			}
			next := v1alpha1.RecordZone{ObservedGeneration: r.Generation, Reason: ReasonZoneNotFound, Message: message + hints[r.Namespace]}
			const noZoneName = ""
			c.reportRecord(r, statusOf(r), next, noZoneName, time.Now())
		}
	}
	return nil
}

// reportRecords updates the statuses of all records.
func (r *reconciliation) reportRecords(plan *plan, primaries []*primary) {
	r.state.published = len(plan.sets) - len(plan.withheld)
	r.reportWith(func(record *v1alpha1.DNSRecord, before v1alpha1.RecordZone) (readiness, string) {
		rrset, hasPublishedVersion := plan.parts[keyOf(record)] // for a refused record, this is its last published version
		f, refused := plan.faults[keyOf(record)]
		repeated, isRepeat := plan.repeats[keyOf(record)]
		switch {
		case !refused && isRepeat:
			outcome := plan.readiness(repeated, primaries)
			if outcome.ready {
				outcome.message = fmt.Sprintf("every primary answers it, because the namespace that has %s publishes the same values", repeated)
			}
			return outcome, "" // with a name, recoverPublishedVersions would take that RRset for its own
		case !refused:
			return plan.readiness(rrset.Key, primaries), rrset.Name
		case hasPublishedVersion:
			return readiness{reason: f.Reason, message: fmt.Sprintf("%v; its earlier version (%s) stays in DNS", f, rrset.Key)}, rrset.Name
		case plan.compared: // the servers were read, and no published version was found
			return readiness{reason: f.Reason, message: f.Error()}, ""
		}
		return readiness{reason: f.Reason, message: f.Error()}, before.FQDN
	})
}

// reportAllRecords sets the same status for all records. If the zone is still answered, records that are ready keep their status.
func (r *reconciliation) reportAllRecords(answered bool, outcome readiness) {
	r.reportWith(func(record *v1alpha1.DNSRecord, before v1alpha1.RecordZone) (readiness, string) {
		if before.Ready && before.ObservedGeneration == record.Generation && answered {
			return readiness{before.Ready, before.Reason, before.Message}, before.FQDN
		}
		return outcome, before.FQDN
	})
}

// reportWith updates the statuses of all records with the readiness and name that evaluate returns. Results that the
// objects do not show yet are kept in r.state.reported, where lastStatus finds them.
func (r *reconciliation) reportWith(
	evaluate func(record *v1alpha1.DNSRecord, before v1alpha1.RecordZone) (outcome readiness, fqdn string),
) {
	unwritten := map[types.UID]v1alpha1.RecordZone{}
	r.state.records = 0
	r.state.ready = 0
	r.state.hasSelectedResults = false
	for i := range r.records {
		record := &r.records[i]
		if record.DeletionTimestamp != nil {
			continue
		}
		before := r.state.lastStatus(record)
		outcome, fqdn := evaluate(record, before)
		next := v1alpha1.RecordZone{
			ObservedGeneration: record.Generation, FQDN: fqdn, Ready: outcome.ready, Reason: outcome.reason, Message: clip(outcome.message),
		}
		r.state.records++
		if outcome.ready {
			r.state.ready++
		}

		// A record that is selected by labels can be in several zones. reportSelectedRecords combines their stored results.
		isSelectedByLabels := content.ZoneOf(record) == noZone
		if !isSelectedByLabels {
			r.reportRecord(record, before, next, r.state.name, r.now)
		}
		if next != statusIn(r.state.key, record) {
			unwritten[record.UID] = next
			r.state.hasSelectedResults = r.state.hasSelectedResults || isSelectedByLabels
		}
	}
	r.state.reported = unwritten
}

// readiness returns the result for an RRset on all primaries.
func (p *plan) readiness(key backend.Key, primaries []*primary) readiness {
	if outcome := p.obstacle(key); outcome != nil {
		return *outcome
	}
	if len(primaries) == 0 {
		return readiness{
			reason: ReasonZoneNotReady,
			message: fmt.Sprintf(
				"DNSZone %s has no primary server: its serverSelector must match a DNSServer with role Primary that allows its namespace",
				p.zone,
			),
		}
	}
	for _, s := range primaries {
		if outcome := s.readiness(key); !outcome.ready {
			return outcome
		}
	}
	return readiness{ready: true, reason: ReasonAnswered, message: "every primary answers it authoritatively"}
}

// readiness returns the result for an RRset on one primary.
func (p *primary) readiness(key backend.Key) readiness {
	if err := p.failed[key]; err != nil {
		return readiness{reason: reasonOfFailedChange(err), message: fmt.Sprintf("%s: %v", p.name, err)}
	}

	wrongAnswer := p.wrongAnswers[key]
	// An error of the server does not affect an RRset that it already had, or that it has just accepted and answered.
	alreadyHadIt := !p.toVerify[key] && p.hasServed() && !p.lost
	isVerified := p.updated && p.toVerify[key] && wrongAnswer == nil
	switch {
	case isFrozen(p.err) && !alreadyHadIt:
		return readiness{reason: ReasonRefused, message: fmt.Sprintf("%s: %v", p.name, p.err)}
	case p.err != nil && !alreadyHadIt && !isVerified:
		return readiness{reason: ReasonServerUnreachable, message: fmt.Sprintf("%s: %v", p.name, p.err)}
	case wrongAnswer != nil:
		return readiness{reason: ReasonNotAnswered, message: fmt.Sprintf("%s accepted it, but does not answer it: %v", p.name, wrongAnswer)}
	}
	return readiness{ready: true}
}

func reasonOfFailedChange(err error) string {
	switch backend.KindOf(err) {
	case backend.Conflict:
		return v1alpha1.ReasonConflict
	case backend.Temporary:
		return ReasonServerUnreachable
	}
	return ReasonRefused
}

// lastStatus returns the last result for a record, even if its status is not written yet.
func (z *zoneState) lastStatus(record *v1alpha1.DNSRecord) v1alpha1.RecordZone {
	if s, reported := z.reported[record.UID]; reported {
		return s
	}
	return statusIn(z.key, record)
}

// unready returns the RRsets of records whose current version is not ready.
func (z *zoneState) unready(records []v1alpha1.DNSRecord, want *desired) map[backend.Key]bool {
	keys := map[backend.Key]bool{}
	for i := range records {
		id := keyOf(&records[i])
		rrset, wanted := want.parts[id]
		if _, refused := want.faults[id]; refused || !wanted {
			continue
		}
		if s := z.lastStatus(&records[i]); !s.Ready || s.ObservedGeneration != records[i].Generation {
			keys[rrset.Key] = true
		}
	}
	return keys
}
