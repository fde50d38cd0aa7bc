package controller

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/content"
)

// problems returns the problems of a zone besides the states of its servers. The first one becomes the reason of Degraded.
// Each problem is a readiness, the type that has the reason and the message of a condition.
func (p *plan) problems(selected selection, primaries []*primary) []readiness {
	var all []readiness
	add := func(reason, text string) { all = append(all, readiness{reason: reason, message: text}) }
	for _, s := range primaries {
		all = append(all, p.problemsOn(s)...)
		all = append(all, warnings(&s.zoneServer)...)
	}
	for _, key := range p.inZoneSpec {
		if err := p.withheld[key]; err != nil { // another program has created an RRset that the DNSZone itself specifies
			add(ReasonZoneRefused, err.Error())
		}
	}
	if text := p.hiddenText(); text != "" {
		add(v1alpha1.ReasonHidden, text)
	}

	if differ := p.foreignDifferences(primaries); len(differ) > 0 {
		add(
			ReasonPrimariesDiffer,
			fmt.Sprintf("the primaries have different records of other programs: %s; change them so that they are the same: "+
				"a move deletes what was deleted on one of them", listKeys(differ)),
		)
	}

	for _, text := range selected.taken { // servers on which another DNSZone has the zone's name
		add(v1alpha1.ReasonDuplicateZone, text)
	}
	if text := p.hiddenForeignText(primaries); text != "" {
		add(v1alpha1.ReasonHidden, text)
	}
	for _, s := range primaries {
		all = append(all, s.keyProblems()...)
	}
	return all
}

// problemsOn returns the failed changes on a primary that concern the zone, and not a single DNSRecord.
func (p *plan) problemsOn(s *primary) (all []readiness) {
	add := func(reason, text string) { all = append(all, readiness{reason: reason, message: text}) }
	if isFrozen(s.err) {
		add(ReasonFrozen, fmt.Sprintf("%s: %v", s.name, s.err))
	}
	for _, key := range p.inZoneSpec {
		if err := s.failed[key]; err != nil {
			add(ReasonZoneRefused, fmt.Sprintf("%s: %v", s.name, err))
		}
	}
	// Report rejected deletions, and rejected restores of other programs' RRsets, here: they have no DNSRecord with a status.
	if keys := p.rejectedWithoutObject(s); len(keys) > 0 {
		add(ReasonServersFailing, fmt.Sprintf("%s does not delete or restore %s: %v", s.name, listKeys(keys), s.failed[keys[0]]))
	}
	return all
}

// foreignDifferences returns the RRsets of other programs that differ between the primaries.
func (p *plan) foreignDifferences(primaries []*primary) []backend.Key {
	var foreign []map[backend.Key]*backend.RRset
	for _, s := range completePrimaries(primaries) {
		foreign = append(foreign, s.foreign(p))
	}
	return differences(foreign)
}

// rejectedWithoutObject returns the sorted RRsets that no object specifies, and whose changes a primary has rejected.
func (p *plan) rejectedWithoutObject(s *primary) []backend.Key {
	failed := slices.SortedFunc(maps.Keys(s.failed), content.CompareKeys)
	return slices.DeleteFunc(failed, func(key backend.Key) bool {
		return p.has(key) || key.Type == "SOA" || backend.KindOf(s.failed[key]) != backend.Rejected
	})
}

// reportProblems logs new problems, and creates the Events for those that need a person.
func (r *reconciliation) reportProblems(problems []readiness) {
	known := meta.FindStatusCondition(r.state.status.Conditions, v1alpha1.Degraded)
	isReported := known != nil && known.Status == metav1.ConditionTrue && known.ObservedGeneration == r.zone.Generation
	if len(problems) > 0 && !isReported {
		r.Log.Warn("zone is not served as specified", "zone", r.state.key, "reason", problems[0].reason, "problem", problems[0].message)
	}
	for _, p := range problems {
		switch p.reason {
		case ReasonPrimariesDiffer:
			r.Events.zone(r.zone, EventDiffer, "%s", p.message)
		case ReasonServersFailing:
			r.Events.zone(r.zone, EventRefused, "%s", p.message)
		}
	}
}

// reportUnread reports that the stored state of the zone cannot be read. Nothing is changed without it.
func (r *reconciliation) reportUnread(err error) {
	status := r.state.status.DeepCopy()
	r.setFalse(status, v1alpha1.Ready, ReasonLedger, err.Error())
	r.setTrue(status, v1alpha1.Degraded, ReasonLedger, err.Error())
	r.writeStatus(status)
}

// status returns the status of an accepted zone. advice describes records that are missing, such as the NS records for child zones.
// It is only added to the message of a zone that is ready.
func (r *reconciliation) status(selected selection, problems []readiness, advice string) *v1alpha1.DNSZoneStatus {
	status := r.state.status.DeepCopy()
	r.setTrue(status, v1alpha1.Accepted, ReasonAccepted, "no problems were found")
	serving, wanted := r.state.countServers()
	servers := r.summarizeServers()
	problemReason := ReasonServersFailing
	if len(problems) > 0 {
		problemReason = problems[0].reason
	}
	var problemMessages []string
	for _, p := range problems {
		problemMessages = append(problemMessages, p.message)
	}

	switch {
	case !servers.hasPrimary:
		outcome := selected.withoutPrimary(r.zone.Namespace)
		r.setFalse(status, v1alpha1.Ready, outcome.reason, servers.text(outcome.message))
		problemMessages = slices.Insert(problemMessages, 0, outcome.message)
	case serving < wanted:
		r.setFalse(status, v1alpha1.Ready, ReasonNotServing, servers.text(r.state.servingText()))
	case len(problems) > 0 && makesZoneUnready(problems[0]):
		r.setFalse(status, v1alpha1.Ready, problemReason, strings.Join(problemMessages, "; "))
	default:
		r.setTrue(status, v1alpha1.Ready, ReasonServing, fmt.Sprintf("all %d servers serve it", wanted)+advice)
	}

	// Degraded means that the zone is served, but not as specified. If no server serves it, Ready already says so.
	all := slices.Concat(servers.failing, problemMessages, servers.underway)
	isServed := serving > 0 || servers.kept || len(r.unconfirmed) > 0
	if len(all) > 0 && isServed {
		r.setTrue(status, v1alpha1.Degraded, problemReason, strings.Join(all, "; "))
	} else {
		r.setFalse(status, v1alpha1.Degraded, ReasonAsWished, "the served zones have no problems")
	}
	status.Ready = fmt.Sprintf("%d/%d", serving, wanted)
	return status
}

// makesZoneUnready reports whether a problem sets Ready to False, although all servers serve the zone.
func makesZoneUnready(problem readiness) bool {
	blocksPublishing := problem.reason == ReasonZoneRefused || problem.reason == ReasonLedger
	isOnlyWarning := problem.ready
	return blocksPublishing && !isOnlyWarning
}

// serverSummary is what the states of a zone's servers mean for its conditions.
type serverSummary struct {
	hasPrimary bool     // a primary is selected
	kept       bool     // a leaving server has to keep the zone
	failing    []string // messages about failed servers
	underway   []string // messages about servers that are getting the zone, or leaving it
}

// text appends the messages about the servers to a first one.
func (s serverSummary) text(first string) string {
	return strings.Join(slices.Concat([]string{first}, s.failing, s.underway), "; ")
}

func (r *reconciliation) summarizeServers() (sum serverSummary) {
	for _, s := range r.state.sortedServers() {
		if s.state == v1alpha1.Leaving {
			isKeptByThisReconciliation := s.keptAt.Equal(r.now)
			sum.kept = sum.kept || isKeptByThisReconciliation
			if s.message != "" {
				sum.underway = append(sum.underway, fmt.Sprintf("%s still has the zone: %s", s.name, s.message))
			}
			continue
		}
		sum.hasPrimary = sum.hasPrimary || s.role == v1alpha1.Primary
		text := fmt.Sprintf("%s is %s: %s", s.name, s.state, s.message)
		if s.state == v1alpha1.Failed {
			sum.failing = append(sum.failing, text)
		} else if s.state != v1alpha1.Serving {
			sum.underway = append(sum.underway, text)
		}
	}
	return sum
}

// servingText says how many servers serve the zone. That is unknown for a server that has served it, and now denies the controller access.
func (z *zoneState) servingText() string {
	serving, wanted := z.countServers()
	unknown := 0
	for _, s := range z.servers {
		if s.state == v1alpha1.Failed && s.answer == denied && s.hasServed() {
			unknown++
		}
	}
	if unknown == 0 {
		return fmt.Sprintf("%d of %d servers serve it", serving, wanted)
	}
	return fmt.Sprintf("%d of %d servers refuse the controller's requests, but may still answer clients", unknown, wanted)
}

// withoutPrimary returns the condition Ready of a zone whose servers include no primary.
func (c *selection) withoutPrimary(namespace string) readiness {
	outcome := readiness{reason: v1alpha1.ReasonNoServers, message: "serverSelector matches no DNSServer: a primary must have its labels"}
	if len(c.servers) > 0 {
		outcome.reason = ReasonNoPrimary
		outcome.message = "serverSelector matches only secondaries, whose copies expire: it must match a primary"
	}
	if len(c.forbidden) > 0 {
		outcome.message = fmt.Sprintf("serverSelector matches %s, which do not allow namespace %s: add it to their spec.allowedNamespaces",
			strings.Join(c.forbidden, ", "), namespace)
	}
	return outcome
}

// removalStatus returns the status of a zone that is being deleted.
func (r *reconciliation) removalStatus() *v1alpha1.DNSZoneStatus {
	status := r.state.status.DeepCopy()
	var waits []string
	for _, s := range r.state.sortedServers() {
		waits = append(waits, fmt.Sprintf("%s: %s", s.name, s.message))
	}
	const patch = `{"spec":{"orphanAfter":"0s"}}`
	remedy := fmt.Sprintf(". A deletion cannot be reverted. To end it at once, so that you can create the DNSZone again, run "+
		"`kubectl -n %s patch dnszone %s --type=merge --patch='%s'`", r.zone.Namespace, r.zone.Name, patch)
	r.setFalse(status, v1alpha1.Ready, ReasonDeleting, "it must still be removed from "+strings.Join(waits, "; ")+remedy)
	meta.RemoveStatusCondition(&status.Conditions, v1alpha1.Degraded)
	return status
}

// writeStatus writes the status if it has changed.
func (r *reconciliation) writeStatus(status *v1alpha1.DNSZoneStatus) {
	status.ObservedGeneration = r.zone.Generation
	status.Servers = r.state.serverStatuses()
	status.Serial = int64(r.state.serial)
	status.Records = int32(r.state.records)
	slices.SortFunc(status.Conditions, func(a, b metav1.Condition) int {
		return cmp.Or(urgency(a)-urgency(b), strings.Compare(a.Type, b.Type))
	})
	if equality.Semantic.DeepEqual(*status, r.state.status) {
		return
	}
	r.logIfUnready(status)
	r.state.status = *status
	r.zoneStatuses.write(zoneKind, r.zone, status.DeepCopy())
}

// logIfUnready logs a new reason why the zone is not ready, because a rollback of its release deletes the DNSZone with its status. It is
// no warning, because each new zone can wait for its servers.
func (r *reconciliation) logIfUnready(next *v1alpha1.DNSZoneStatus) {
	before := meta.FindStatusCondition(r.state.status.Conditions, v1alpha1.Ready)
	now := meta.FindStatusCondition(next.Conditions, v1alpha1.Ready)
	if now != nil && now.Status == metav1.ConditionFalse && (before == nil || before.Reason != now.Reason) {
		r.Log.Info("zone is not ready", "zone", r.state.key, "reason", now.Reason, "problem", now.Message)
	}
}

// urgency is the sort key of a condition. kubectl shows the message of the first condition.
func urgency(c metav1.Condition) int {
	switch {
	case c.Type == v1alpha1.Accepted && c.Status == metav1.ConditionFalse:
		return 0
	case c.Type == v1alpha1.Degraded && c.Status == metav1.ConditionTrue:
		return 1
	case c.Type == v1alpha1.Ready:
		return 2
	}
	return 3
}

// setTrue sets a condition of the zone to True.
func (r *reconciliation) setTrue(status *v1alpha1.DNSZoneStatus, kind, reason, message string) {
	setCondition(&status.Conditions, r.zone.Generation, r.now, kind, readiness{ready: true, reason: reason, message: message})
}

// setFalse sets a condition of the zone to False.
func (r *reconciliation) setFalse(status *v1alpha1.DNSZoneStatus, kind, reason, message string) {
	setCondition(&status.Conditions, r.zone.Generation, r.now, kind, readiness{ready: false, reason: reason, message: message})
}

// setCondition sets a condition of any kind of object. Stalled follows from Ready, and from Accepted, which must be set before.
func setCondition(conditions *[]metav1.Condition, generation int64, now time.Time, kind string, outcome readiness) {
	c := metav1.Condition{
		Type: kind, Status: metav1.ConditionFalse, ObservedGeneration: generation,
		LastTransitionTime: metav1.NewTime(now), Reason: outcome.reason, Message: clip(outcome.message),
	}
	if outcome.ready {
		c.Status = metav1.ConditionTrue
	}
	meta.SetStatusCondition(conditions, c)
	if kind != v1alpha1.Ready {
		return
	}

	if c.Reason == ReasonNotAccepted {
		c.Reason = meta.FindStatusCondition(*conditions, v1alpha1.Accepted).Reason
	}
	if isFinal(c.Reason) {
		c.Type, c.Status = v1alpha1.Stalled, metav1.ConditionTrue
		meta.SetStatusCondition(conditions, c)
	} else {
		meta.RemoveStatusCondition(conditions, v1alpha1.Stalled)
	}
}

// isFinal reports whether an object must be edited. With other reasons, a further object of the same release may be about to arrive.
func isFinal(reason string) bool {
	return slices.Contains([]string{
		v1alpha1.ReasonInvalid, v1alpha1.ReasonOutsideZone, v1alpha1.ReasonZonesOwn, ReasonInvalidSelector, ReasonInvalidServer,
	}, reason)
}

// incomplete reports whether there are problems that another attempt may solve.
func (z *zoneState) incomplete(primaries []*primary, problems []readiness) bool {
	isNotServing := func(s *serverState) bool { return s.state != v1alpha1.Serving }
	hasFailedRecords := func(p *primary) bool { return len(p.failed)+len(p.wrongAnswers) > 0 }
	isRetried := func(p readiness) bool {
		return slices.Contains([]string{ReasonZoneRefused, ReasonServersFailing, ReasonLedger, ReasonFrozen, ReasonUnknownKey}, p.reason)
	}
	return slices.ContainsFunc(z.sortedServers(), isNotServing) ||
		slices.ContainsFunc(primaries, hasFailedRecords) ||
		slices.ContainsFunc(primaries, (*primary).awaitsEvidence) ||
		slices.ContainsFunc(problems, isRetried)
}
