package policy

import (
	"cmp"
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

// included reports whether request i has no address, and is published all the same.
func (r *run) included(i int) bool {
	outcomes := r.outcomesOf(i)
	return r.requests[i].unreported && len(outcomes) == 1 && outcomes[0].evenWithoutAddress
}

// withUnreported returns the records with one more for each object that external-dns does not report, because it has no address. Such a
// record has no targets. So it is only added if it is rewritten, or if the decision says what happens to the existing records.
func (r *run) withUnreported(recs []rec, d *verdict) []rec {
	added := false
	for i := range r.requests {
		req := &r.requests[i]
		var needed bool
		switch {
		case !req.unreported:
		case d.action == Rewrite:
			needed = r.included(i)
		case d.action == Hold:
			needed = len(r.outcomesOf(i)) != 1 || r.included(i)
		default:
			needed = d.action == Drop
		}
		if !needed {
			continue
		}
		own := unreportedRec(req.claim)
		if slices.ContainsFunc(recs, func(rc rec) bool { return rc.address() && rc.id == own.id }) {
			continue
		}
		if recs, added = append(slices.Clip(recs), own), true; d.action == Rewrite {
			d.note = refText(req.claim) + " has no address, so the webhook requests the name in place of external-dns. " +
				"Of external-dns's filters for objects, only those in externalDNSFilters apply"
		}
	}
	if added {
		slices.SortFunc(recs, func(a, b rec) int { return a.compare(&b) })
	}
	return recs
}

// unreportedRec returns the record that external-dns would report for a claim, without targets.
func unreportedRec(c *claim.Claim) rec {
	const annotation = "set-identifier"
	return rec{
		typ: endpoint.RecordTypeA, id: cmp.Or(c.Annotations[newerPrefix+annotation], c.Annotations[olderPrefix+annotation]),
		labels: endpoint.Labels{endpoint.ResourceLabelKey: c.Ref.String()}, props: fromAnnotations(c.Annotations),
		bad: errNoTargets, ep: &endpoint.Endpoint{},
	}
}
