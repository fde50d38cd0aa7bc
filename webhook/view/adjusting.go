package view

import (
	"cmp"
	"context"
	"iter"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"
	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/view/deletion"
	"github.com/spokedns/spokedns/webhook/view/immediate"
	"github.com/spokedns/spokedns/webhook/view/insync"
	"github.com/spokedns/spokedns/webhook/view/parallel"
)

// adjusting is the state of one Adjust, which handles the endpoints in parts. It collects what is still needed after a part is done.
type adjusting struct {
	*adjuster
	adjustInput
	input    *immediate.Input
	deciding policy.Parts // the rules with the facts of this Adjust
	fitter   *fitter
	comparer *comparer

	others          *otherClusters // nil if there are none
	round           *decisionRound // logs the decisions
	comparesRecords bool           // whether the existing records are compared with the requested ones

	deletedBehindProxy map[string]bool // see proxiedNames.deletedIn

	special     []policy.Decision // the decisions that later steps need; see isSpecial
	outside     []policy.Outside
	policies    policiesByView
	requested   []deletion.Key // the keys of the endpoints in the response
	refused     []refusal
	unstorable  map[hostKey]string // see fitter.withoutUnstorable
	differences []difference
	takingOver  map[hostKey]bool // see takeOver
}

// decide applies the rules to all parts, and responds with what the views can publish. If a DNS service fails, the decisions are still made
// and stored, so that users can query them.
//
// external-dns waits for the response, so each part is published while the rules decide the next one.
func (a *adjusting) decide(ctx context.Context, parts iter.Seq[requestPart], respond func([]*endpoint.Endpoint)) error {
	var publishErr error
	var publishing errgroup.Group
	defer func() { _ = publishing.Wait() }() // also if the rules panic
	for part := range parts {
		result, err := a.deciding.Adjust(part.endpoints, part.withoutAddress)
		if err := cmp.Or(publishing.Wait(), err); err != nil {
			return err
		}
		publishing.Go(parallel.Caught(func() error {
			a.noteDecisions(result)
			a.round.add(ctx, a.log, result.Decisions)
			if publishErr == nil {
				publishErr = a.publish(ctx, result, part.last, respond)
			}
			return nil
		}))
	}
	if err := publishing.Wait(); err != nil {
		return err
	}
	a.storeDecisions(ctx, publishErr)
	return publishErr
}

// storeDecisions makes the decisions of all parts available until the next Adjust, and reports the objects that the rules have refused.
// The policies of shared names follow later, because they also depend on the records that are kept.
func (a *adjusting) storeDecisions(ctx context.Context, publishErr error) {
	last := a.results.current()
	decided := &result{shares: last.shares}
	if a.failsOver {
		decided.followers = last.followers.After(a.input, a.special, a.isUnread())
	}
	if publishErr == nil && a.snapshot != nil {
		decided.zoning = a.snapshot.Zoning
	}
	decided.unpublished = unpublishedOf(a.special, a.refused, a.known.Claims)
	a.others.addTo(ctx, a.log, decided, last)
	a.results.set(decided)
	a.round.end(ctx, a.log, a.metrics)
}

// isUnread returns a function that reports whether a name is in a zone that cannot be read now, or nil if there is no such zone.
func (a *adjusting) isUnread() func(immediate.Name) bool {
	if !a.snapshot.Zoning.HasUnused() {
		return nil
	}
	return func(n immediate.Name) bool {
		zone, isInUse := a.snapshot.Zoning.ZoneOf(a.views.ByName[n.View], n.Host)
		return zone != "" && !isInUse
	}
}

// noteDecisions keeps what publish and conclude need of the decisions of a part.
func (a *adjusting) noteDecisions(result policy.Result) {
	first := len(a.special)
	for i := range result.Decisions {
		if d := &result.Decisions[i]; a.isSpecial(d) {
			a.special = append(a.special, *d)
		}
	}
	a.sharing.addSharePolicies(a.policies, a.special[first:], a.snapshot)
	a.outside = append(a.outside, result.Outside...)
}

// isSpecial reports whether a name is dropped, has a remark, depends on more than its objects, or is shared with other clusters.
func (a *adjusting) isSpecial(d *policy.Decision) bool {
	return d.Action == policy.Drop || d.Detail != nil || dependsOnMoreThanObjects(*d) ||
		a.snapshot.SharedAt(a.views.ByName[d.View], d.Host) != nil
}

// publish converts the endpoints that the rules returned for a part to the form in which the views store them, and responds with them.
func (a *adjusting) publish(ctx context.Context, decided policy.Result, last bool, respond func([]*endpoint.Endpoint)) error {
	a.keepProperties(decided.Endpoints)
	converted, rejected, err := a.fitter.inServiceForm(ctx, a.fitter.withoutUnstorable(decided.Endpoints, a.unstorable))
	if err != nil {
		return err
	}
	var acceptedEarlier []deletion.Key
	var refusedEarlier []refusal
	if last { // the last part has the names that may conflict with ownership records of all other parts
		acceptedEarlier, refusedEarlier = a.requested, a.refused
	}
	requested := requestedIn(a.views, converted, acceptedEarlier, refusedEarlier)
	out, notStorable := a.fitter.fitAll(converted, requested)
	refused := slices.Concat(rejected, notStorable)
	out, besideAddresses := a.fitter.combine(append(out, a.retainer.keepInPlaceOf(ctx, refused, requested, &a.adjustInput)...))
	out, notOwned := a.crd.withoutRefused(out, a.snapshot)
	refused = slices.Concat(refused, besideAddresses, notOwned)
	a.refused = append(a.refused, refused...)

	var reclaimed, taken []*endpoint.Endpoint
	kept := keptUnchanged(decided.Decisions, refused)
	if len(a.rules.Takeovers()) > 0 {
		taken = a.takeOver(out, decided.Decisions, kept)
	}
	if a.comparesRecords {
		var differences []difference
		differences, reclaimed = a.comparer.findDifferences(out, kept)
		isSolved := func(d difference) bool { return a.takingOver[hostKey{d.view.Name, d.existing.DNSName}] }
		a.differences = append(a.differences, slices.DeleteFunc(differences, isSolved)...)
		a.handOver(out, kept)
	}
	for _, e := range out {
		v, setID, _ := a.views.ViewOf(e.SetIdentifier)
		a.requested = append(a.requested, deletion.Key{View: v.Name, Name: e.DNSName, Type: e.RecordType, SetID: setID})
		a.policies.addAddresses(v.Name, e)
	}
	a.separateFromForeign(out) // these are the last steps, because they change set identifiers
	for _, e := range reclaimed {
		e.SetIdentifier += besideSuffix
	}
	respond(append(out, taken...))
	return nil
}

// conclude logs the result of all parts, and returns the names that their existing records keep from being as requested.
func (a *adjusting) conclude(ctx context.Context) (obstructed []requestedName) {
	a.decisionLog.logRefusals(ctx, a.log, a.metrics, a.refused)
	a.decisionLog.noteUnstorable(a.unstorable)
	a.noteUsedTakeovers(ctx)
	for i := range a.refused {
		r := &a.refused[i]
		obstructed = append(obstructed, requestedName{hostKey{r.view.Name, r.key.Name}, r.object})
	}
	if a.others != nil {
		for name, c := range a.others.contested {
			obstructed = append(obstructed, requestedName{name, c.object})
		}
	}
	if a.comparesRecords {
		obstructed = append(obstructed, a.mismatches.report(ctx, a.log, a.metrics, a.differences, a.snapshot)...)
	}
	return obstructed
}

// decidedUpTo returns synchronization.Adjustment.DecidedUpTo.
func (a *adjusting) decidedUpTo(kept retained) time.Time {
	isLagging := func(d policy.Decision) bool { return a.round.isUsualLag(&d) }
	if a.known.Interrupted != "" || slices.ContainsFunc(a.special, isLagging) {
		return time.Time{}
	}
	return kept.decidedUpTo
}

// stability returns synchronization.Adjustment.IsStable. kept are the records whose deletion is pending.
func (a *adjusting) stability(claims claim.Facts, kept retained) func() bool {
	allDecided := a.adjuster.allDecided // the stored function must not keep a, and with it the request, in memory
	stable := !a.otherSources && !kept.isPending && len(a.takingOver) == 0 && a.facts.tenures.get().Due.IsZero() &&
		!slices.ContainsFunc(a.special, dependsOnMoreThanObjects)
	// Predictable and allDecided read all objects, so they run on demand, and external-dns does not have to wait for them.
	return func() bool { return stable && insync.Predictable(claims) && allDecided(claims) }
}
