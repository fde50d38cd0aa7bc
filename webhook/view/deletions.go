package view

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/internal/publishing/deletion"
	"github.com/spokedns/spokedns/webhook/internal/publishing/write"
	"github.com/spokedns/spokedns/webhook/internal/publishing/zones"
)

func (c *Config) rails() deletion.Settings {
	limit := deletion.Limit{Share: c.MaxDeleteShare, Always: c.MinDeletes}
	return deletion.Settings{Limit: limit, DeleteAfter: c.DeleteAfter, KeepAddresses: c.KeepAddresses}
}

func (p *Provider) deletionInput(snapshot *zones.Snapshot) deletion.Input {
	return deletion.Input{
		Settings: p.config.rails(), Registry: p.config.Registry, DanglingFilter: p.danglingFilter(),
		Views: &p.views, Snapshot: snapshot, Zoning: p.zones.Zoning(), Now: time.Now(),
	}
}

// recordsToKeep returns the records that external-dns does not request and must not delete yet, and the notices about them.
func (a *adjusting) recordsToKeep(ctx context.Context, began time.Time) (endpoints []*endpoint.Endpoint, notices []Notice, _ error) {
	in := a.deletionInput(a.snapshot)
	candidates, err := a.deletions.Unrequested(in, a.requested, began)
	if err != nil {
		return nil, nil, err
	}
	// These two calls find out why each candidate is not requested. ReviewUnrequested then applies the delays and the deletion limit.
	a.describe(candidates)
	a.review(ctx, candidates, a.in, a.known, a.snapshot)
	reviewed, refusals := a.deletions.ReviewUnrequested(in, candidates)
	a.reportRefusals(ctx, refusals)

	for _, record := range reviewed {
		for _, set := range record.Kept {
			e := &endpoint.Endpoint{Labels: endpoint.Labels{endpoint.ResourceLabelKey: record.Label}}
			zones.Fill(e, set, a.views.SetID(a.views.ByName[record.View], set.SetID))
			endpoints = append(endpoints, e)
		}
		contradictsRules := record.MustGo()
		externalDNSSkippedDeletion := record.IsIgnored // it could have deleted the record already, and has not tried
		if contradictsRules && !externalDNSSkippedDeletion {
			a.awaitsDeletion = true
		}
		if record.Announce {
			notices = appendNotice(notices, record.Object.String(), record.View, record.Name, noticeStateOf(&record.Verdict), record.Explanation())
		}
		if record.First { // the notice is repeated in every synchronization, the log line is not
			a.logKept(ctx, &record.Verdict)
		}
	}
	return endpoints, notices, nil
}

// noticeStateOf returns Leaving for a record that is still published against the rules, and Held for one that is kept on purpose.
func noticeStateOf(v *deletion.Verdict) State {
	if v.IsLeftOver() {
		return Leaving
	}
	return Held
}

func (p *Provider) logKept(ctx context.Context, v *deletion.Verdict) {
	message := "record kept, although external-dns no longer requests it"
	if v.IsLeftOver() {
		message = "record is still published, although the rules exclude or replace it"
	}
	record := backend.Key{Name: v.Name, Type: v.Types[0], SetID: v.SetID}
	p.log.WarnContext(ctx, message, "view", v.View, "record", record.String(), "reason", v.Explanation())
}

// leftOverNotes returns a message about the records that are still published against the rules, if there are any.
func (p *Provider) leftOverNotes() []string {
	left := slices.DeleteFunc(p.deletions.Pending(time.Now()), func(v deletion.Verdict) bool { return !v.IsLeftOver() })
	if len(left) == 0 {
		return nil
	}
	first := slices.MinFunc(left, func(a, b deletion.Verdict) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.View, b.View))
	})
	return []string{fmt.Sprintf("records that the rules exclude or replace are still published (%d), such as %s in view %s: %s",
		len(left), first.Name, first.View, first.Explanation())}
}

// checkOrigin returns a check that forbids to delete the records of another external-dns with the same owner ID.
func (p *Provider) checkOrigin(j *write.Job) write.Check {
	unitsWithNewRecord := write.UnitsWith(j.Entries, func(x *write.Entry) bool { return x.New != nil })
	return func(x *write.Entry) error {
		if x.IsOwnership {
			return nil
		}
		isReplaced := func() bool { return unitsWithNewRecord()[x.UnitKey()] }
		return p.deletions.CheckOrigin(x.ForReview(), p.config.Registry, isReplaced)
	}
}

// checkDeletions returns a check that forbids the deletions of a job that are not due, or are blocked. It also forbids a new record
// that cannot exist beside one that external-dns fails to delete. A unit is a host name with its records and ownership records.
func (p *Provider) checkDeletions(
	ctx context.Context, j *write.Job, hasOwnership func() map[write.UnitKey]bool, snapshot *zones.Snapshot,
) write.Check {
	// The last Adjust has found out why most of the records are deleted. For the undecided ones, review does that now.
	noFailures := &write.Outcome{} // nothing has been written yet
	candidates, undecided := p.deletions.DeletedBy(noFailures.RecordChanges(j.Entries), snapshot)
	var claims claim.Facts
	if p.config.Claims != nil {
		claims = p.config.Claims.Snapshot()
	}
	noEndpoints := &request{registry: p.config.Registry} // unlike an Adjust, an Apply does not say what the objects request
	p.review(ctx, undecided, noEndpoints, p.facts(claims, snapshot), snapshot)
	verdicts, refusals := p.deletions.ReviewChanges(p.deletionInput(snapshot), candidates)
	p.reportRefusals(ctx, refusals)

	reported := false // only the first blocked deletion gets the full message
	return func(x *write.Entry) error {
		v, isDeletion := verdicts[deletion.GroupOf(x.View, x.Key)]
		switch {
		case x.IsOwnership:
			return nil
		case !isDeletion || v.Action == deletion.Delete: // nothing is deleted, or the deletion is due
			return p.deletions.CheckCreation(x.ForReview())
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
		return errors.New(strings.Join(p.deletions.Refusals(), "; "))
	}
}

func (p *Provider) reportRefusals(ctx context.Context, refusals []deletion.Refusal) {
	for _, r := range refusals {
		for namespace, n := range r.ByNamespace {
			p.config.Metrics.deletesStopped.WithLabelValues(r.View, r.Zone, namespace).Add(float64(n))
		}
		if !r.First {
			continue
		}
		p.log.ErrorContext(ctx, "refused to delete many records at once",
			"view", r.View, "zone", r.Zone, "deletions", r.Records, "reason", r.Message)
		if p.config.Warn != nil {
			p.config.Warn(ctx, "DeletionsRefused", r.Message)
		}
	}
}

// BlockedDeletions are the deletions in a zone that the deletion limit blocks, for the objects of one namespace.
type BlockedDeletions struct {
	View      string    `json:"view"`
	Zone      string    `json:"zone"`
	Owner     string    `json:"owner,omitempty"`     // the owner ID in the ownership records
	Namespace string    `json:"namespace,omitempty"` // the namespace of the objects for which the records were published
	Share     float64   `json:"share"`               // the rails.maxDeleteShare that blocked the deletions
	Since     time.Time `json:"since"`
}

// BlockedDeletions returns the deletions that are blocked now, to be stored for the next start.
func (p *Provider) BlockedDeletions() (all []BlockedDeletions) {
	for _, b := range p.deletions.Blocked() {
		all = append(all, BlockedDeletions(b))
	}
	return all
}

// RestoreBlockedDeletions continues to block what was blocked before a restart, or by the previous leader.
func (p *Provider) RestoreBlockedDeletions(all []BlockedDeletions) {
	var blocked []deletion.Blocked
	for _, b := range all {
		blocked = append(blocked, deletion.Blocked(b))
	}
	p.deletions.Restore(blocked, time.Now())
}
