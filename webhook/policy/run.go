package policy

import (
	"cmp"
	"slices"
	"strings"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/internal/decision/retention"
)

// run is the state of one call of Adjust, or of a Parts, which gets the endpoints in several batches (parts). It decides about one host
// after the other, and about each host view by view. Its slices are reused for each host or part.
type run struct {
	policy        *Policy
	facts         Facts
	danglingEdits []danglingEdit // edits after which a rule selects no object; the names that they would change are held
	out           Result

	entries       []entry               // the endpoints to decide about, with their canonical names
	blocks        [][]endpoint.Endpoint // memory for the endpoints of the result
	usedEndpoints int                   // number of endpoints in blocks that are in use

	// These lookups are kept for all hosts.
	permissions map[string][]permission    // by namespace
	suggestions map[string]string          // similar classes, by the unknown class
	sites       map[string]Site            // by target, so that all names get the same addresses
	objects     map[string]ObjectAddresses // by target, for the same reason
	unreadable  map[string]string          // why objects cannot be read, by kind; only if rules include objects without an address

	// These fields belong to the current host.
	name       string
	reported   []rec             // one record for each endpoint that external-dns reports for the host
	recs       []rec             // the reported records, sorted and merged
	viewRecs   []rec             // memory for recsInView, if a view does not get all of recs
	requests   []request         // what each object requests for the host
	claims     []*claim.Claim    // the claim of each request
	holdReason string            // why the host must be held in all views that do not exclude it
	reviewed   *retention.Record // the argument of Review; nil in Adjust
	ignored    []string          // messages about ignored annotations and classes
	refused    []Refusal         // the claims that may not use the host; a new slice for each host

	// A host is pending if its objects have no address at the moment, so that its endpoints come from its existing records.
	pendingReason string // why the current host is pending; "" if it is not
	onlyRewritten bool   // only the rewritten addresses of the pending host are published

	// These fields belong to the current view.
	recsInView   []rec // the records that the view can publish
	wasPublished bool  // the host has an address, and one of its objects awaits an address
	outcomes     []outcome
	spans        []int // outcomes[spans[i]:spans[i+1]] belong to requests[i]
}

func newRun(p *Policy, f Facts) *run {
	return &run{
		policy:        p,
		facts:         f,
		permissions:   map[string][]permission{},
		suggestions:   map[string]string{},
		sites:         map[string]Site{},
		objects:       map[string]ObjectAddresses{},
		unreadable:    p.unreadableKinds(f.Claims),
		danglingEdits: compileEdits(f.Dangling),
	}
}

// reset empties the result for a part with this number of endpoints.
func (r *run) reset(endpoints int) {
	size := endpoints * len(r.policy.views)
	r.usedEndpoints = 0
	r.out = Result{Endpoints: emptied(r.out.Endpoints, size), Decisions: emptied(r.out.Decisions, size)}
}

// emptied returns an empty slice with room for n elements, which is never nil. It uses the memory of s if that is sufficient.
func emptied[T any](s []T, n int) []T {
	if s == nil || cap(s) < n {
		reserve := n / 16 // the next part may be a little larger
		return make([]T, 0, n+reserve)
	}
	return s[:0]
}

// decideHost decides about one name in all views.
func (r *run) decideHost(name string, hostEntries []entry) error {
	start := len(r.out.Endpoints)
	gathered, covered := false, false
	for i := range r.policy.views {
		v := &r.policy.views[i]
		if !r.covers(v, name) {
			continue
		}
		covered = true
		if r.isUnreadable(v, name) {
			continue
		}
		if !gathered { // once for all views, and only if a view needs it
			r.gather(name, hostEntries)
			gathered = true
		}
		pub := publisher{run: r, view: v, name: name}
		hasVerdict, err := pub.publish()
		if err != nil {
			return err
		}
		if hasVerdict {
			r.report(&pub)
		}
	}

	if !covered && len(hostEntries) > 0 {
		r.passOnOutside(name, hostEntries)
	}
	sortEndpoints(r.out.Endpoints[start:])
	return nil
}

// passOnOutside adds the endpoints of a name outside all zones to the result, unchanged except for their overrides.
func (r *run) passOnOutside(name string, hostEntries []entry) {
	r.out.Outside = append(r.out.Outside, Outside{Host: name, Object: hostEntries[0].ep.Labels[endpoint.ResourceLabelKey]})
	const isRewritten = false // no rule applies outside the zones
	for _, e := range hostEntries {
		ep := r.newEndpoint(e.ep)
		ep.ProviderSpecific = withoutOverrides(ep.ProviderSpecific, isRewritten)
		r.out.Endpoints = append(r.out.Endpoints, ep)
	}
}

// covers reports whether the canonical name is in one of the view's zones.
func (r *run) covers(v *view, name string) bool {
	if r.facts.Covers != nil {
		return r.facts.Covers(v.name, name)
	}
	return slices.ContainsFunc(v.zones, func(zone string) bool { return backend.InZone(name, zone) })
}

// isUnreadable reports whether the view's zone for the canonical name cannot be read now.
func (r *run) isUnreadable(v *view, name string) bool {
	return r.facts.Unreadable != nil && r.facts.Unreadable(v.name, name)
}

// gather makes a name the current host, with the endpoints that external-dns reports for it.
func (r *run) gather(name string, hostEntries []entry) {
	r.name = name
	r.pendingReason = ""
	r.onlyRewritten = false
	if r.facts.Pending != nil {
		r.pendingReason, r.onlyRewritten = r.facts.Pending(name)
	}
	r.gatherRecs(hostEntries)
	r.gatherRequests(name, hostEntries)
}

// enterView makes v the current view, and returns the records that it can publish.
func (r *run) enterView(v *view) []rec {
	r.recsInView = r.recsOf(v.name)
	r.wasPublished = false
	for i := range r.requests {
		r.requests[i].role = regular
		r.requests[i].danglingEdit = nil
		r.setPublishedValues(v, &r.requests[i])
	}
	return r.recsInView
}

// report adds the Decision about the current host in the publisher's view to the result.
func (r *run) report(pub *publisher) {
	decided := &pub.verdict
	out := Decision{
		View:       pub.view.name,
		Host:       r.name,
		Action:     decided.action,
		Rule:       NoRule,
		Claims:     r.claims,
		Share:      decided.winner.share,
		Behind:     decided.needReady, // the objects of which one must have ready endpoints
		Unreported: r.hasUnreportedTarget(),
	}
	isHeld := pub.holds != holdsNothing
	switch {
	case isHeld:
		out.Action = Hold
	case decided.winner.rank == Refused, decided.winner.rank == Override, decided.winner.rank == NoAddress:
		out.Rule = decided.winner.rank // no rule has decided, so Rule gets this negative constant instead of an index
	case decided.winner.rule != nil:
		out.Rule, out.Name = decided.winner.rule.index, decided.winner.rule.name
	}

	if decided.action == Rewrite {
		out.Site = decided.winner.answer.dynamicTarget() // the target's name, if its addresses can change at any time
		if !isHeld {
			out.Target = decided.winner.answer.name
		}
	}
	if out.Action == Drop && out.Rule == Override {
		r.noteDropBySetID(decided)
	}
	hasOnlyExistingRecords := r.pendingReason != ""
	if hasOnlyExistingRecords && out.Action == Keep { // the objects have no address to keep, so the existing records stay
		out.Action = Hold
		decided.reason = r.pendingReason
	}
	out.Detail = r.detailOf(decided)
	r.out.Decisions = append(r.out.Decisions, out)
}

// hasUnreportedTarget reports whether external-dns omits an address that an object of the current host has in its status or spec.
func (r *run) hasUnreportedTarget() bool {
	isUnreported := func(target string) bool { return !hasTarget(r.recs, target) }
	return slices.ContainsFunc(r.requests, func(req request) bool {
		return !req.overrides.replacesStatus && slices.ContainsFunc(req.targets, isUnreported)
	})
}

// noteDropBySetID sets the verdict's note if the set identifier of an object limits its views.
func (r *run) noteDropBySetID(decided *verdict) {
	switch i := slices.IndexFunc(r.requests, func(req request) bool { return req.overrides.bySetID }); {
	case i < 0:
	case r.requests[i].isOfConfiguration():
		decided.note = "only another view has a rule with evenWithoutObject for it"
	default:
		decided.note = "the set identifier of " + refText(r.requests[i].claim) + " names the only view that may publish it"
	}
}

// detailOf returns the Detail for the current host, or nil if there is nothing to add to its Decision.
func (r *run) detailOf(decided *verdict) *Detail {
	hasMessage := decided.reason != "" || decided.conflict != "" || decided.chosen != "" || decided.failing != "" || decided.note != ""
	listsObjects := len(r.ignored) > 0 || len(r.refused) > 0 || len(decided.dropped) > 0
	if !hasMessage && !listsObjects {
		return nil
	}
	return &Detail{
		Reason:   decided.reason,
		Conflict: decided.conflict,
		Chosen:   decided.chosen,
		Failing:  decided.failing,
		Note:     decided.note,
		Ignored:  r.ignored,
		Refused:  r.refused,
		Dropped:  decided.dropped,
		Paused:   decided.isPaused,
	}
}

// newEndpoint returns a copy, which shares the slices and maps of the original.
func (r *run) newEndpoint(ep *endpoint.Endpoint) *endpoint.Endpoint {
	const blockSize = 16
	if r.usedEndpoints == blockSize*len(r.blocks) {
		r.blocks = append(r.blocks, make([]endpoint.Endpoint, blockSize))
	}
	out := &r.blocks[r.usedEndpoints/blockSize][r.usedEndpoints%blockSize]
	r.usedEndpoints++
	*out = *ep
	return out
}

func sortEndpoints(eps []*endpoint.Endpoint) {
	if len(eps) < 2 {
		return
	}
	slices.SortStableFunc(eps, func(a, b *endpoint.Endpoint) int {
		return cmp.Or(strings.Compare(a.RecordType, b.RecordType), strings.Compare(a.SetIdentifier, b.SetIdentifier))
	})
}
