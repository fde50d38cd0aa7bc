package view

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"
	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/internal/base/parallel"
	"github.com/spokedns/spokedns/webhook/internal/publishing/deletion"
	"github.com/spokedns/spokedns/webhook/internal/publishing/insync"
	"github.com/spokedns/spokedns/webhook/internal/publishing/synchronization"
	"github.com/spokedns/spokedns/webhook/internal/publishing/zones"
	"github.com/spokedns/spokedns/webhook/policy"
)

// Adjust applies the rules to the endpoints that external-dns found, and returns what each view publishes, in the form in which the views'
// backends will list it: otherwise external-dns would plan the same changes again and again.
func (p *Provider) Adjust(ctx context.Context, in []*endpoint.Endpoint) ([]*endpoint.Endpoint, error) {
	out := make([]*endpoint.Endpoint, 0, len(in))
	onePart := func(yield func([]*endpoint.Endpoint, error) bool) { yield(in, nil) }
	err := p.AdjustParts(ctx, onePart, func(part []*endpoint.Endpoint) {
		for _, e := range part {
			out = append(out, e.DeepCopy())
		}
	})
	if err != nil {
		return nil, err
	}
	return out, nil
}

// AdjustParts is Adjust for endpoints that arrive in parts. It passes the result to respond, also in parts. Each part is only valid until
// the next one. After an error, the result is incomplete and must not be used.
func (p *Provider) AdjustParts(
	ctx context.Context, parts iter.Seq2[[]*endpoint.Endpoint, error], respond func([]*endpoint.Endpoint),
) error {
	p.synchronization.Adjusting()
	in := &request{registry: p.config.Registry}
	for part, err := range parts {
		if err != nil {
			return err
		}
		in.add(part)
	}
	err := p.adjust(ctx, in, respond)
	p.config.Metrics.ended("adjust", err)
	return err
}

// adjusting is the state of one Adjust, which handles the endpoints in parts. It collects what is still needed after a part is done.
type adjusting struct {
	*Provider
	in              *request
	known           policy.Facts // the same for all decisions of this Adjust
	snapshot        *zones.Snapshot
	others          *otherClusters // nil if there are none
	round           *decisionRound // logs the decisions
	comparesRecords bool           // whether the existing records are compared with the requested ones

	special     []policy.Decision // the decisions that later steps need; see isSpecial
	outside     []policy.Outside
	policies    policiesByView
	requested   []deletion.Key // the keys of the endpoints in the response
	refused     []refusal
	differences []difference
}

// adjust responds with the endpoints that the rules publish, and then with the existing records that must not be deleted yet:
// external-dns deletes those of its records that the response lacks.
func (p *Provider) adjust(ctx context.Context, in *request, respond func([]*endpoint.Endpoint)) error {
	began := time.Now()
	snapshot, err := p.reader.currentRecords(ctx)
	if err != nil {
		return err
	}
	claims, err := p.claims(ctx, in)
	if err != nil {
		return err
	}
	p.edits.accept(ctx, claims)                                 // edits of the configuration
	outdatedHosts := p.noteInSync(in.all(), claims, time.Now()) // external-dns has not read their last change yet
	p.addresses.noteSynchronization(claims)

	known := p.facts.of(claims, snapshot)
	in.add(p.config.Policy.ListedEndpoints(known.Covers))
	withoutAddress := p.hostsWithoutAddress(claims, snapshot)
	nameCount := in.len + len(withoutAddress)
	alwaysCompares := p.config.Thorough // otherwise, many records are only compared from time to time
	a := &adjusting{
		Provider: p, snapshot: snapshot, round: p.decisionLog.newRound(nameCount), requested: make([]deletion.Key, 0, nameCount),
		in: in, known: known, others: p.otherClustersIn(snapshot),
		policies:        p.lastSharePolicies(snapshot),
		comparesRecords: alwaysCompares || p.ownershipMismatches.comparisonDue(nameCount, time.Now()),
	}
	if err := a.decide(ctx, in.parts(p.partSize, withoutAddress), respond); err != nil {
		return err
	}
	kept, err := p.retainer.recordsToKeep(ctx, &adjusted{
		began: began, in: in, known: known, snapshot: snapshot, requested: a.requested, refused: a.refused,
	})
	if err != nil {
		return err
	}
	kept.endpoints, _ = a.withoutRefused(kept.endpoints, snapshot)
	respond(kept.endpoints)
	notices := a.conclude(ctx)

	if p.config.Registry.UsesTXTRecords() && p.externalDNS.updateMigrationLabels(snapshot, p.deletions.IsRequested, time.Now()) {
		p.synchronization.Invalidate() // the next synchronization has work: it may have to migrate records to a new owner ID
	}
	if notifyUsers := p.config.Tell; notifyUsers != nil {
		notifyUsers(ctx, append(notices, kept.notices...))
	}
	if ctx.Err() == nil { // otherwise external-dns does not get the response
		p.synchronization.Adjusted(synchronization.Adjustment{
			Objects: claims, Requested: nameCount, OutdatedHosts: outdatedHosts, IsStable: a.stability(claims, kept),
		}, time.Now())
	}
	return nil
}

// stability returns synchronization.Adjustment.IsStable. kept are the records whose deletion is pending.
func (a *adjusting) stability(claims claim.Facts, kept retained) func() bool {
	p := a.Provider // the stored function must not keep a, and with it the request, in memory
	stable := !p.config.OtherSources && !kept.isPending && !slices.ContainsFunc(a.special, dependsOnMoreThanObjects)
	// Predictable and allDecided read all objects, so they run on demand, and external-dns does not have to wait for them.
	return func() bool { return stable && insync.Predictable(claims) && p.allDecided(claims) }
}

// decide applies the rules to all parts, and responds with what the views can publish. If a DNS service fails, the decisions are still made
// and stored, so that users can query them.
func (a *adjusting) decide(ctx context.Context, parts iter.Seq[requestPart], respond func([]*endpoint.Endpoint)) error {
	rules := a.config.Policy.InParts(a.known)
	var publishErr error
	for part := range parts {
		result, err := rules.Adjust(part.endpoints, part.withoutAddress)
		if err != nil {
			return err
		}
		a.noteDecisions(result)
		var logging errgroup.Group // logs the decisions while publish runs
		logging.Go(parallel.Caught(func() error {
			a.round.add(ctx, a.log, result.Decisions)
			return nil
		}))
		if publishErr == nil {
			publishErr = a.publish(ctx, result.Endpoints, part.last, respond)
		}
		if err := logging.Wait(); err != nil {
			return errors.Join(publishErr, err)
		}
	}
	a.storeDecisions(ctx)
	return publishErr
}

// storeDecisions makes the decisions of all parts available until the next Adjust, and reports the objects that the rules have refused.
func (a *adjusting) storeDecisions(ctx context.Context) {
	decided := &result{
		siteTargets: a.siteTargetsOf(a.special, a.snapshot), shares: a.policies, unpublished: a.unpublishedOf(a.special, a.refused),
	}
	a.others.addTo(ctx, decided)
	a.results.set(decided)
	a.round.end(ctx, a.log, a.config.Metrics)
	if reportRefusals := a.config.Refused; reportRefusals != nil {
		reportRefusals(ctx, refusalsOf(a.special))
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
	a.addSharePolicies(a.policies, a.special[first:], a.snapshot)
	a.outside = append(a.outside, result.Outside...)
}

// isSpecial reports whether a name is dropped, has a remark, depends on more than its objects, or is shared with other clusters.
func (a *adjusting) isSpecial(d *policy.Decision) bool {
	return d.Action == policy.Drop || d.Detail != nil || dependsOnMoreThanObjects(*d) ||
		a.snapshot.SharedAt(a.views.ByName[d.View], d.Host) != nil
}

// publish converts the endpoints that the rules returned for a part to the form in which the views store them, and responds with them.
func (a *adjusting) publish(ctx context.Context, decided []*endpoint.Endpoint, last bool, respond func([]*endpoint.Endpoint)) error {
	converted, rejected, err := a.inServiceForm(ctx, decided, a.snapshot)
	if err != nil {
		return err
	}
	var acceptedEarlier []deletion.Key
	var refusedEarlier []refusal
	if last { // the last part has the names that may conflict with ownership records of all other parts
		acceptedEarlier, refusedEarlier = a.requested, a.refused
	}
	requested := a.requestedIn(converted, acceptedEarlier, refusedEarlier)
	out, notStorable, err := a.fitAll(converted, requested)
	if err != nil {
		return err
	}
	out, notOwned := a.withoutRefused(out, a.snapshot)
	a.refused = append(a.refused, rejected...)
	a.refused = append(a.refused, notStorable...)
	a.refused = append(a.refused, notOwned...)

	if a.comparesRecords {
		differences, err := a.findDifferences(out)
		if err != nil {
			return err
		}
		a.differences = append(a.differences, differences...)
	}
	for _, e := range out {
		v, setID, _ := a.views.ViewOf(e.SetIdentifier)
		a.requested = append(a.requested, deletion.Key{View: v.Name, Name: e.DNSName, Type: e.RecordType, SetID: setID})
	}

	if err := a.handOver(out); err != nil {
		return err
	}
	if err := a.separateFromForeign(out); err != nil { // this is the last step, because it changes set identifiers
		return err
	}
	respond(out)
	return nil
}

// conclude logs the result of all parts, and returns the notices for the users of objects.
func (a *adjusting) conclude(ctx context.Context) []Notice {
	a.decisionLog.logRefusals(ctx, a.log, a.config.Metrics, a.refused)
	notices := append(noticesOf(a.special, a.outside, a.round.dropped), noticesOfRefusals(a.refused)...)
	if a.others != nil {
		notices = append(notices, a.others.sortedNotices()...)
	}
	if a.comparesRecords {
		notices = append(notices, a.ownershipMismatches.report(ctx, a.log, a.config.Metrics, a.differences, a.snapshot)...)
	}
	return notices
}

// refusalsOf returns the objects that are not allowed to use their names, once for each name, even if the name is in several views.
func refusalsOf(decisions []policy.Decision) []policy.Refusal {
	var all []policy.Refusal
	lastHost := ""
	for i := range decisions {
		d := &decisions[i]
		if d.Detail != nil && len(d.Detail.Refused) > 0 && d.Host != lastHost {
			all = append(all, d.Detail.Refused...)
			lastHost = d.Host
		}
	}
	return all
}

// claims returns the objects that request names. It first fetches the objects that external-dns reports and the index does not have yet.
func (p *Provider) claims(ctx context.Context, in *request) (claim.Facts, error) {
	index := p.config.Claims
	if index == nil {
		return nil, nil
	}
	if err := index.Synced(); err != nil {
		return nil, fmt.Errorf("the webhook has not read all Kubernetes objects yet: %w", err)
	}
	facts := index.Snapshot()
	refs := missingClaims(in, facts)
	if len(refs) == 0 {
		return facts, nil
	}
	if err := cmp.Or(index.Resolve(ctx, refs), index.Synced()); err != nil {
		return nil, fmt.Errorf("look up claims: %w", err)
	}
	return index.Snapshot(), nil
}

// missingClaims returns the objects that the endpoints refer to, and that are missing or incomplete in facts.
func missingClaims(in *request, facts claim.Facts) []claim.Ref {
	var missing []claim.Ref
	for e := range in.all() {
		ref, ok := claim.ParseRef(e.Object)
		if !ok {
			continue
		}
		if c := facts.ByRef(ref); c != nil && c.Unknown == "" {
			continue
		}
		// The CRD of an unwatched kind may just have been installed. If the kind is unwatched for another reason, reading would fail.
		isWatched, whyUnwatched := facts.Watched(ref.Kind)
		lacksCRD := whyUnwatched == ""
		if isWatched || lacksCRD {
			// The index may store ref, whose strings share the memory of the request.
			ref.Kind, ref.Namespace, ref.Name = strings.Clone(ref.Kind), strings.Clone(ref.Namespace), strings.Clone(ref.Name)
			missing = append(missing, ref)
		}
	}
	return missing
}
