package policy

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
)

// run is the state of one call of Adjust, or of Parts. Its slices are reused for each host or part.
type run struct {
	policy *Policy
	facts  Facts
	out    Result

	entries []entry
	blocks  [][]endpoint.Endpoint // memory for the endpoints of the result
	used    int                   // number of endpoints in blocks that are in use

	name        string // of the current host
	found       []rec  // one for each endpoint of the host
	recs        []rec
	viewRecs    []rec // the records of one view, if they differ from recs
	requests    []request
	ignored     []string
	refused     []Refusal                  // of the current host; a new slice for each one
	permissions map[string][]permission    // by namespace
	suggestions map[string]string          // similar classes, by the unknown class
	sites       map[string]Site            // by target, so that all names get the same addresses
	objects     map[string]ObjectAddresses // likewise
	unreadable  map[string]string          // why objects cannot be read, by kind; only if rules include objects without an address
	pending     string                     // see Facts.Pending
	late        bool

	outcomes []outcome
	spans    []int // outcomes[spans[i]:spans[i+1]] belong to requests[i]
}

func newRun(p *Policy, f Facts) *run {
	return &run{
		policy: p, facts: f, suggestions: map[string]string{}, sites: map[string]Site{}, objects: map[string]ObjectAddresses{},
		unreadable: p.unreadableKinds(f.Claims),
	}
}

// reset empties the result for a part with this number of endpoints.
func (r *run) reset(size int) {
	size *= len(r.policy.views)
	r.used = 0
	r.out = Result{Endpoints: emptied(r.out.Endpoints, size), Decisions: emptied(r.out.Decisions, size)}
}

// emptied returns an empty slice with room for n elements, which is never nil. It uses the memory of s if that is sufficient.
func emptied[T any](s []T, n int) []T {
	if s == nil || cap(s) < n {
		return make([]T, 0, n+n/16) // the next part may be a little larger
	}
	return s[:0]
}

// host decides about one name in all views.
func (r *run) host(name string, group []entry) error {
	start := len(r.out.Endpoints)
	r.name, r.pending, r.late = name, "", false
	if r.facts.Pending != nil {
		r.pending, r.late = r.facts.Pending(name)
	}
	var claims []*claim.Claim
	var missing string
	gathered, covered := false, false
	for i := range r.policy.views {
		v := &r.policy.views[i]
		if !r.covers(v, name) {
			continue
		}
		if covered = true; r.isUnreadable(v, name) {
			continue
		}
		if !gathered {
			r.gatherRecs(group)
			claims, missing = r.gatherRequests(name, group)
			gathered = true
		}
		if err := r.hostIn(v, name, claims, missing); err != nil {
			return err
		}
	}
	if !covered && len(group) > 0 {
		r.out.Outside = append(r.out.Outside, Outside{name, group[0].ep.Labels[endpoint.ResourceLabelKey]})
		for _, e := range group {
			ep := r.newEndpoint(e.ep)
			ep.ProviderSpecific = withoutOverrides(ep.ProviderSpecific, false)
			r.out.Endpoints = append(r.out.Endpoints, ep)
		}
	}
	sortEndpoints(r.out.Endpoints[start:])
	return nil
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

// hostIn decides about one name in one view.
func (r *run) hostIn(v *view, name string, claims []*claim.Claim, missing string) error {
	recs := r.recsOf(v.name)
	r.markLost(v, name)
	// An object without an address has no records. It still needs a decision if a rule may publish it anyway (unreported), or if its name
	// is still published (lost).
	requested := len(r.recs) > 0 || slices.ContainsFunc(r.requests, func(req request) bool { return req.unreported || req.lost })
	var d verdict
	switch {
	case !requested:
		return nil
	case missing != "":
		d = verdict{action: Hold, reason: missing}
	case !canHaveAddress(name) && slices.ContainsFunc(recs, func(rc rec) bool { return isAddressType(rc.typ) }):
		d = verdict{action: Hold, reason: strconv.Quote(name) + ": must be a host name, without scheme, port or path"}
	default:
		d = r.decide(v, name, recs)
		recs = r.withoutAddress(v, name, recs, &d)
	}
	if len(recs) == 0 && d.action != Drop {
		if d.action != Keep {
			return nil
		}
		why := r.awaitedAddress(v)
		if why == "" {
			return nil
		}
		d.action, d.reason = Hold, why // the caller decides how long the records stay
	}
	pub, first := publisher{run: r, view: v, name: name, verdict: d}, len(r.out.Endpoints)
	if err := pub.all(recs); err != nil {
		return err
	}
	pub.restrict(first)
	r.report(v, name, claims, &pub)
	return nil
}

// report adds the Decision.
func (r *run) report(v *view, name string, claims []*claim.Claim, pub *publisher) {
	d := &pub.verdict
	out := Decision{View: v.name, Host: name, Action: d.action, Rule: NoRule, Claims: claims, Share: d.by.share, Behind: d.needReady}
	switch {
	case d.by.rank == Refused && !pub.held:
		out.Rule = Refused
	case pub.held:
		out.Action = Hold
	case d.by.rank == Override, d.by.rank == NoAddress:
		out.Rule = d.by.rank
	case d.by.rule != nil:
		out.Rule, out.Name = d.by.rule.index, d.by.rule.name
	}
	out.Unreported = slices.ContainsFunc(r.requests, func(req request) bool {
		return !req.annotated && slices.ContainsFunc(req.targets, func(t string) bool { return !hasTarget(r.recs, t) })
	})
	if out.Action == Rewrite {
		out.Target = d.by.answer.name
	}
	if d.action == Rewrite {
		out.Site = d.by.answer.dynamicTarget()
	}
	if i := slices.IndexFunc(r.requests, func(req request) bool { return req.bySetID }); i >= 0 && out.Action == Drop && out.Rule == Override {
		d.note = "the set identifier of " + refText(r.requests[i].claim) + " names the only view that may publish it"
	}
	if r.pending != "" && out.Action == Keep {
		out.Action, d.reason = Hold, r.pending
	}
	if cmp.Or(d.reason, d.conflict, d.chosen, d.failing, d.note) != "" || len(r.ignored)+len(r.refused)+len(d.dropped) > 0 {
		out.Detail = &Detail{
			Reason: d.reason, Conflict: d.conflict, Chosen: d.chosen, Failing: d.failing, Note: d.note, Ignored: r.ignored, Refused: r.refused,
			Dropped: d.dropped,
		}
	}
	r.out.Decisions = append(r.out.Decisions, out)
}

// newEndpoint returns a copy, which shares the slices and maps of the original.
func (r *run) newEndpoint(ep *endpoint.Endpoint) *endpoint.Endpoint {
	const bulk = 256
	if r.used == bulk*len(r.blocks) {
		r.blocks = append(r.blocks, make([]endpoint.Endpoint, bulk))
	}
	out := &r.blocks[r.used/bulk][r.used%bulk]
	r.used++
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
