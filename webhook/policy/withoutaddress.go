package policy

import (
	"slices"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/claim"
)

// IncludesWithoutAddress reports whether a rule publishes objects that have no address.
func (c Config) IncludesWithoutAddress() bool {
	return slices.ContainsFunc(c.Views, func(v View) bool {
		return slices.ContainsFunc(v.Rules, func(r Rule) bool { return r.EvenWithoutAddress })
	})
}

// included reports whether request i has no address, but is published because its rule has evenWithoutAddress.
func (r *run) included(i int) bool {
	outcomes := r.outcomesOf(i)
	return r.requests[i].unreported && len(outcomes) == 1 && outcomes[0].evenWithoutAddress
}

// withoutAddress returns recs with a placeholder record for each object that external-dns omits because the object has no address. A
// placeholder has no targets, so it is only added if the verdict rewrites it, or holds or drops the existing records.
func (r *run) withoutAddress(v *view, host string, recs []rec, d *verdict) []rec {
	added := false
	for i := range r.requests {
		req := &r.requests[i]
		certain := len(r.outcomesOf(i)) == 1
		// lost means that the name is published, but the object now waits for an address.
		rewritten := r.included(i) || req.lost && certain && r.outcomesOf(i)[0].action == Rewrite
		switch d.action {
		case Rewrite:
			req.placeholder = rewritten
		case Hold:
			req.placeholder = rewritten || !certain && (req.unreported || req.lost)
		default:
			req.placeholder = (req.unreported || req.lost) && d.action == Drop
		}
		if !req.placeholder {
			continue
		}
		own := r.unreportedRec(req.claim, host)
		if own.view != "" && own.view != v.name || slices.ContainsFunc(recs, func(rc rec) bool { return rc.address() && rc.id == own.id }) {
			continue
		}
		if recs, added = append(slices.Clip(recs), own), true; d.action == Rewrite && r.included(i) {
			d.note = refText(req.claim) + " has no address, so externalDNSFilters applies instead of external-dns's own filters"
		}
	}
	if added {
		slices.SortFunc(recs, func(a, b rec) int { return a.compare(&b) })
	}
	return recs
}

// unreportedRec returns the record that external-dns would report for a claim, without targets.
func (r *run) unreportedRec(c *claim.Claim, host string) rec {
	out := r.newRec(host, &endpoint.Endpoint{
		RecordType:    endpoint.RecordTypeA,
		SetIdentifier: c.SetIDsOf(host)[0],
		Labels:        endpoint.Labels{endpoint.ResourceLabelKey: c.Ref.String()}, ProviderSpecific: fromAnnotations(c.Annotations),
	})
	out.bad = errNoTargets
	return out
}

// mayDropLater reports whether the rule drops by address, and may do so when the object of the request gets its address.
func (r *rule) mayDropLater(req *request, host string) bool {
	return r.action == Drop && len(r.cidrs) > 0 && req.unreported && req.claim.Pending && r.matchObject(req, host) != no
}

// unreadableKinds returns why objects cannot be read, by kind. It returns nil unless a rule publishes objects without an address.
func (p *Policy) unreadableKinds(facts claim.Facts) map[string]string {
	if !p.includesWithoutAddress || facts == nil {
		return nil
	}
	reasons := map[string]string{}
	for _, kind := range slices.Concat(claim.Kinds(), claim.OptionalKinds()) {
		if watched, why := facts.Watched(kind); !watched && why != "" && why != claim.NotWanted {
			reasons[kind] = why
		}
	}
	return reasons
}

// unreadablePublisher returns why the host must be held, if its address is published for an object that neither the webhook can read nor
// external-dns reports. The object may still exist without an address, and other objects must not get its name.
func (r *run) unreadablePublisher(host string) (why string) {
	if len(r.unreadable) == 0 || r.facts.Object == nil {
		return ""
	}
	for i := range r.policy.views {
		for _, typ := range [...]string{endpoint.RecordTypeA, endpoint.RecordTypeAAAA, endpoint.RecordTypeCNAME} {
			object, _ := r.facts.Object(r.policy.views[i].name, host, typ)
			kind := kindOf(object)
			if r.unreadable[kind] != "" && !slices.ContainsFunc(r.requests, func(req request) bool { return req.claim.Kind == kind }) {
				return "cannot check whether " + object + " still requests it: " + r.unreadable[kind]
			}
		}
	}
	return ""
}
