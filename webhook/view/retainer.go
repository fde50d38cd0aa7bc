package view

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/retention"
	"github.com/spokedns/spokedns/webhook/view/clusters"
	"github.com/spokedns/spokedns/webhook/view/deletion"
	"github.com/spokedns/spokedns/webhook/view/limit"
	"github.com/spokedns/spokedns/webhook/view/problem"
	"github.com/spokedns/spokedns/webhook/view/write"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

func (c *Config) rails() deletion.Settings {
	return deletion.Settings{
		Limit: limit.Limit{Share: c.MaxDeleteShare, Always: c.MinDeletes}, DeleteAfter: c.DeleteAfter, KeepAddresses: c.KeepAddresses,
	}
}

// retainer decides whether an existing record that external-dns does not request is kept or deleted. It asks the rules why the record is
// not requested (review), and the deletion.Tracker whether the delay has ended and the limit allows the deletion.
//
// An Adjust calls keepInPlaceOf for refused records, and recordsToKeep for all others. An Apply calls checkOrigin and checkDeletions.
// Between synchronizations, shared names call UnwantedIn.
type retainer struct {
	rules     *policy.Policy
	rails     deletion.Settings
	zones     *zones.Lister
	facts     *factSource
	confirmed *confirmations
	deletions *deletion.Tracker
	// whyOwnerIDIsInUse returns why another running cluster may have written the records of an owner ID in a zone, or "".
	whyOwnerIDIsInUse func(ctx context.Context, zone *zones.Content, owner string) string
	// whyCopyMayRun returns why a cluster that has copied our owner ID may have written records before this process started, or "".
	whyCopyMayRun func(ctx context.Context, snapshot *zones.Snapshot) string

	log     *slog.Logger
	metrics *Metrics
}

func (r *retainer) deletionInput(snapshot *zones.Snapshot) deletion.Input {
	return deletion.Input{
		Settings: r.rails, Registry: r.zones.Registry, Confirmed: r.confirmed.get(),
		Views: &r.zones.Views, Snapshot: snapshot, Zoning: r.zones.Zoning(), Now: time.Now(),
	}
}

// adjustInput is what external-dns has reported, and the state from which the webhook decides. In an Apply, in has no endpoints.
type adjustInput struct {
	in       *request
	known    policy.Facts // the same for all decisions of this Adjust
	snapshot *zones.Snapshot
}

// adjusted is an Adjust whose requested records are decided.
type adjusted struct {
	adjustInput
	began     time.Time
	requested []deletion.Key // the keys of the endpoints in the response
	refused   []refusal
	special   []policy.Decision    // see adjusting
	goneAt    map[string]time.Time // see deletion.Input
}

// heldNames returns deletion.Input.HeldByEdit and Undecided.
func (a *adjusted) heldNames() (byEdit, undecided map[deletion.Key]bool) {
	byEdit, undecided = map[deletion.Key]bool{}, map[deletion.Key]bool{}
	for i := range a.special {
		switch d := &a.special[i]; {
		case d.Detail == nil:
		case d.Detail.Suspicious:
			byEdit[deletion.Key{View: d.View, Name: d.Host}] = true
		case d.Action == policy.Hold:
			undecided[deletion.Key{View: d.View, Name: d.Host}] = true
		}
	}
	return byEdit, undecided
}

// retained is what an Adjust does about the records that it does not request.
type retained struct {
	endpoints []*endpoint.Endpoint // they are added to the response, so that external-dns does not delete them
	reviewed  []deletion.Reviewed
	isPending bool // a later synchronization may keep or delete other records, even if nothing changes

	decidedUpTo        time.Time               // see deletion.Tracker.DecidedUpTo
	besideOtherCluster map[zones.ViewZone]bool // the zones in which the heartbeat of another cluster keeps records
}

// names returns the names of the records that are not requested.
func (r retained) names() (names []string) {
	for i := range r.reviewed {
		names = append(names, r.reviewed[i].Name)
	}
	return names
}

// awaitHeartbeats adds the zones of the yielded names, which change once the other cluster's heartbeat is old or gone.
func (r *retained) awaitHeartbeats(refused []refusal, snapshot *zones.Snapshot) {
	for i := range refused {
		if v := refused[i].view; errors.Is(refused[i].err, clusters.ErrYielded) {
			zone, _ := snapshot.Zoning.ZoneOf(v, refused[i].key.Name)
			r.besideOtherCluster[v.In(zone)], r.isPending = true, true
		}
	}
}

// announced returns the kept names about which the users of their objects should know: all, or those with one of some causes.
func (r retained) announced(causes ...retention.Cause) (names []requestedName) {
	for i := range r.reviewed {
		if v := &r.reviewed[i]; v.Announce && (causes == nil || slices.Contains(causes, v.Cause)) {
			names = append(names, requestedName{hostKey{v.View, v.Name}, v.Object.String()})
		}
	}
	return names
}

// appendKept appends existing RRsets as endpoints for the response to an Adjust. object is their label "resource".
func (r *retainer) appendKept(to []*endpoint.Endpoint, view, object string, rrsets []*backend.RRset) []*endpoint.Endpoint {
	for _, set := range rrsets {
		e := &endpoint.Endpoint{Labels: endpoint.Labels{endpoint.ResourceLabelKey: object}}
		zones.Fill(e, set, r.zones.Views.SetID(r.zones.Views.ByName[view], set.SetID))
		to = append(to, e)
	}
	return to
}

// recordsToKeep returns the records that external-dns does not request and must not delete yet.
func (r *retainer) recordsToKeep(ctx context.Context, a *adjusted) (out retained, _ error) {
	in := r.deletionInput(a.snapshot)
	in.HeldByEdit, in.Undecided = a.heldNames()
	in.GoneAt = a.goneAt
	candidates, err := r.deletions.Unrequested(in, a.requested, a.began)
	if err != nil {
		return retained{}, err
	}
	// These two calls find out why each record is not requested. ReviewUnrequested then applies the delays and the deletion limit.
	a.addEvidence(candidates, r.rails)
	r.review(ctx, candidates, &a.adjustInput)
	reviewed, refusals := r.deletions.ReviewUnrequested(in, candidates)
	r.reportBlocked(ctx, refusals)

	out.reviewed = reviewed
	out.decidedUpTo, out.besideOtherCluster = r.deletions.DecidedUpTo(in), map[zones.ViewZone]bool{}
	for i, record := range reviewed {
		if record.Cause == retention.OtherCluster {
			out.besideOtherCluster[candidates[i].Zone()] = true
		}
		out.endpoints = r.appendKept(out.endpoints, record.View, record.Label, record.Kept)
		awaitsDeletion := record.MustGo() && !record.IsIgnored
		out.isPending = out.isPending || len(record.Kept) > 0 || awaitsDeletion
		if record.First {
			r.logKept(ctx, &record.Verdict)
		}
	}
	return out, nil
}

func (r *retainer) logKept(ctx context.Context, v *deletion.Verdict) {
	message := "record kept, although external-dns no longer requests it"
	if v.IsLeftOver() {
		message = "record is still published, although the rules exclude or replace it"
	}
	record := backend.Key{Name: v.Name, Type: v.Types[0], SetID: v.SetID}
	r.log.WarnContext(ctx, message, "view", v.View, "record", record.String(), "reason", v.Explanation())
}

// leftOverProblems returns a problem for each view with records that are still published against the rules.
func (r *retainer) leftOverProblems() (all []problem.Problem) {
	byView := map[string][]deletion.Verdict{}
	for _, v := range r.deletions.Pending(time.Now()) {
		if v.IsLeftOver() {
			byView[v.View] = append(byView[v.View], v)
		}
	}
	for view, left := range byView {
		first := slices.MinFunc(left, func(a, b deletion.Verdict) int { return cmp.Compare(a.Name, b.Name) })
		all = append(all, problem.Problem{Kind: problem.NamesStillPublished, View: view, Message: fmt.Sprintf(
			"records that the rules exclude or replace are still published (%d), such as %s in view %s: %s",
			len(left), first.Name, view, first.Explanation())})
	}
	return all
}

// checkOrigin returns a check that forbids to delete the records of another external-dns with the same owner ID.
func (r *retainer) checkOrigin(j *write.Job) write.Check {
	unitsWithNewRecord := write.UnitsWith(j.Entries, func(x *write.Entry) bool { return x.New != nil })
	return func(x *write.Entry) error {
		if x.IsOwnership {
			return nil
		}
		isReplaced := func() bool { return unitsWithNewRecord()[x.UnitKey()] }
		return r.deletions.CheckOrigin(x.ForReview(), r.zones.Registry, isReplaced)
	}
}

// checkDeletions returns a check that forbids the deletions of a job that are not due, or are blocked. It also forbids a new record
// that cannot exist beside one that external-dns fails to delete. A unit is a host name with its records and ownership records.
func (r *retainer) checkDeletions(
	ctx context.Context, j *write.Job, hasOwnership func() map[write.UnitKey]bool, snapshot *zones.Snapshot,
) write.Check {
	// The last Adjust has found out why most of the records are deleted. For the undecided ones, review does that now.
	noFailures := &write.Outcome{} // nothing has been written yet
	candidates, undecided := r.deletions.DeletedBy(noFailures.RecordChanges(j.Entries), snapshot)
	noEndpoints := &request{registry: r.zones.Registry} // unlike an Adjust, an Apply does not say what the objects request
	r.review(ctx, undecided, &adjustInput{in: noEndpoints, known: r.facts.of(r.facts.objects(), snapshot), snapshot: snapshot})
	verdicts, refusals := r.deletions.ReviewChanges(r.deletionInput(snapshot), candidates)
	r.reportBlocked(ctx, refusals)

	reported := false // only the first blocked deletion gets the full message
	return func(x *write.Entry) error {
		v, isDeletion := verdicts[deletion.GroupOf(x.View, x.Key)]
		switch {
		case x.IsOwnership:
			return nil
		case !isDeletion || v.Action == deletion.Delete: // nothing is deleted, or the deletion is due
			return r.deletions.CheckCreation(x.ForReview())
		case v.Action == deletion.Wait && hasOwnership()[x.UnitKey()]:
			return write.ErrPostponed // the ownership record is also kept, so external-dns requests the deletion again
		case v.Action == deletion.Keep || v.IsDelayed():
			return errors.New(v.Explanation())
		}

		// The deletion limit blocks the change.
		if reported {
			return write.ErrCompanion // a short error that refers to the first one
		}
		reported = true
		return errors.New(strings.Join(problem.Messages(r.deletions.Problems()), "; "))
	}
}

func (r *retainer) reportBlocked(ctx context.Context, refusals []deletion.Refusal) {
	for _, refusal := range refusals {
		for namespace, n := range refusal.ByNamespace {
			r.metrics.deletesStopped.WithLabelValues(refusal.View, refusal.Zone, namespace).Add(float64(n))
		}
		if !refusal.First {
			continue
		}
		r.log.ErrorContext(ctx, "refused to delete many records at once",
			"view", refusal.View, "zone", refusal.Zone, "deletions", refusal.Records, "reason", refusal.Message)
	}
}
