package view

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"
	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/idn"
	"github.com/spokedns/spokedns/webhook/internal/work"
	"github.com/spokedns/spokedns/webhook/internal/zones"
	"github.com/spokedns/spokedns/webhook/policy"
)

// Adjust applies the rules to the endpoints that external-dns found, and returns what each view publishes, in the form in which the views'
// backends will list it: otherwise external-dns would plan the same changes again and again.
func (p *Provider) Adjust(ctx context.Context, in []*endpoint.Endpoint) ([]*endpoint.Endpoint, error) {
	out, err := p.adjust(ctx, in)
	p.config.Metrics.ended("adjust", err)
	return out, err
}

func (p *Provider) adjust(ctx context.Context, in []*endpoint.Endpoint) ([]*endpoint.Endpoint, error) {
	in = slices.DeleteFunc(in, func(e *endpoint.Endpoint) bool { return e == nil })
	for _, e := range in {
		if name, err := idn.ASCII(e.DNSName); err == nil { // fit reports the error
			e.DNSName = name
		}
	}
	snapshot, err := p.currentRecords(ctx)
	if err != nil {
		return nil, err
	}
	claims, err := p.claims(ctx, in)
	if err != nil {
		return nil, err
	}
	outdated := p.noteInSync(in, claims, time.Now())
	p.addresses.noteSynchronization(claims)
	found := foundObjectsOf(in)
	endpoints, pending := p.withoutAddress(in, claims, snapshot)
	facts := p.facts(claims, snapshot)
	facts.Pending, facts.WithoutAddress = pending, p.hostsWithoutAddress(claims)
	result, err := p.config.Policy.Adjust(endpoints, facts)
	if err != nil {
		return nil, err
	}
	p.noteSharePolicies(result.Decisions, snapshot)
	result.Outside = slices.DeleteFunc(result.Outside, func(o policy.Outside) bool {
		return slices.ContainsFunc(p.views.All, func(v *zones.View) bool { // in a zone that is unavailable now
			zone, _ := snapshot.Zoning.ZoneOf(v, o.Host)
			return zone != ""
		})
	})
	var logging errgroup.Group
	var notices []Notice
	logging.Go(work.Caught(func() error {
		notices = noticesOf(result, p.decisionLog.logDecisions(ctx, p.log, p.config.Metrics, result.Decisions))
		if p.config.Refused != nil {
			p.config.Refused(ctx, refusalsOf(result.Decisions))
		}
		return nil
	}))
	converted, refused, err := p.inServiceForm(ctx, result.Endpoints, snapshot)
	if err := errors.Join(err, logging.Wait()); err != nil {
		return nil, err
	}
	out, notStorable, err := p.fitAll(converted, refused, snapshot)
	if err != nil {
		return nil, err
	}
	out, notOwned := p.withoutRefused(out, snapshot)
	refused = slices.Concat(refused, notStorable, notOwned)
	p.decisionLog.logRefusals(ctx, p.log, p.config.Metrics, refused)
	p.noteUnpublished(result.Decisions, refused)
	p.noteSiteTargets(result.Decisions, snapshot)
	notices = append(notices, noticesOfRefusals(refused)...)
	if p.config.Thorough || p.ownershipMismatches.comparisonDue(len(out), time.Now()) {
		differences, err := p.differences(out, snapshot)
		if err != nil {
			return nil, err
		}
		notices = append(notices, p.ownershipMismatches.report(ctx, p.log, p.config.Metrics, p.config.Registry, differences, snapshot)...)
	}
	kept, keptNotices, err := p.recordsToKeep(ctx, found, out, result.Decisions, snapshot, time.Now())
	if err != nil {
		return nil, err
	}
	if p.config.Tell != nil {
		p.config.Tell(ctx, append(notices, keptNotices...))
	}
	if ctx.Err() == nil { // otherwise external-dns does not get the response
		p.progress.noteAdjust(claims, len(in)+len(facts.WithoutAddress), outdated, time.Now())
	}
	return append(out, kept...), nil
}

// facts returns the information that the rules need.
func (p *Provider) facts(claims claim.Facts, snapshot *zones.Snapshot) policy.Facts {
	facts := policy.Facts{
		Claims: claims, Site: p.config.Site, Addresses: p.config.Addresses, Check: p.config.Check, Ready: p.config.Ready,
		Published: snapshot.Published, NamespaceLabels: p.config.NamespaceLabels,
		Covers: func(view, name string) bool {
			_, inside := snapshot.Zoning.ZoneOf(p.views.ByName[view], name)
			return inside
		},
		Object: func(view, name, typ string) (string, bool) {
			labels := snapshot.LabelsOf(view, name, typ)
			return labels[endpoint.ResourceLabelKey], labels != nil
		},
	}
	if p.config.ReadyUnknown != nil {
		facts.ReadyUnknown = p.config.ReadyUnknown()
	}
	if p.config.IngressClasses != nil {
		facts.IngressClasses = p.config.IngressClasses()
	}
	return facts
}

// refusalsOf returns the claims that are not allowed to use their names, once for each name, even if several views have it.
func refusalsOf(decisions []policy.Decision) []policy.Refusal {
	var all []policy.Refusal
	last := ""
	for i := range decisions {
		if d := &decisions[i]; d.Detail != nil && len(d.Detail.Refused) > 0 && d.Host != last {
			all, last = append(all, d.Detail.Refused...), d.Host
		}
	}
	return all
}

// claims returns the objects that request names. Objects that external-dns has read before the webhook are read first.
func (p *Provider) claims(ctx context.Context, in []*endpoint.Endpoint) (claim.Facts, error) {
	index := p.config.Claims
	if index == nil {
		return nil, nil
	}
	if err := index.Synced(); err != nil {
		return nil, fmt.Errorf("the webhook has not read all Kubernetes objects yet: %w", err)
	}
	facts := index.Snapshot()
	missing := make([][]claim.Ref, work.Chunks(len(in)))
	err := work.InChunks(len(in), func(chunk, from, to int) {
		missing[chunk] = missingClaims(in[from:to], facts)
	})
	if err != nil {
		return nil, err
	}
	refs := slices.Concat(missing...)
	if len(refs) == 0 {
		return facts, nil
	}
	if err := index.Resolve(ctx, refs); err != nil {
		return nil, fmt.Errorf("look up claims: %w", err)
	}
	return index.Snapshot(), nil
}

// missingClaims returns the objects of the endpoints that facts does not have, or only incompletely.
func missingClaims(in []*endpoint.Endpoint, facts claim.Facts) []claim.Ref {
	var missing []claim.Ref
	for _, e := range in {
		ref, ok := claim.ParseRef(e.Labels[endpoint.ResourceLabelKey])
		if !ok {
			continue
		}
		if c := facts.ByRef(ref); c != nil && c.Unknown == "" {
			continue
		}
		// The CRD of an unknown kind may just have been installed. If there is another reason, reading the object would fail.
		if watched, why := facts.Watched(ref.Kind); watched || why == "" {
			// The index may store it, and the label shares the memory of the request.
			ref.Kind, ref.Namespace, ref.Name = strings.Clone(ref.Kind), strings.Clone(ref.Namespace), strings.Clone(ref.Name)
			missing = append(missing, ref)
		}
	}
	return missing
}

// refusal is an endpoint that its view cannot publish.
type refusal struct {
	view   *zones.View
	key    backend.Key
	label  string // "invalid", "unsupported" or "taken", for metrics
	err    error
	object string               // which requests it, in external-dns's resource label
	kept   []*endpoint.Endpoint // the existing records that it would have replaced
}

// fitAll calls fit for all endpoints. It returns what the views can publish, with the existing records that are kept because of refusals,
// those in before included.
func (p *Provider) fitAll(in []*endpoint.Endpoint, before []refusal, snapshot *zones.Snapshot) ([]*endpoint.Endpoint, []refusal, error) {
	requested := p.requestedIn(in)
	fitted := make([]*endpoint.Endpoint, len(in))
	refusals := make([][]refusal, work.Chunks(len(in)))
	err := work.InChunks(len(in), func(chunk, from, to int) {
		for i := from; i < to; i++ {
			e, r := p.fit(in[i], snapshot, requested)
			if fitted[i] = e; r != nil {
				refusals[chunk] = append(refusals[chunk], *r)
			}
		}
	})
	if err != nil {
		return nil, nil, err
	}
	fitted = slices.DeleteFunc(fitted, func(e *endpoint.Endpoint) bool { return e == nil })
	refused := slices.Concat(refusals...)
	for _, r := range slices.Concat(before, refused) {
		fitted = append(fitted, r.kept...)
	}
	// Kept records, and those whose set identifier the view cannot store, may be out of order.
	if !slices.IsSortedFunc(fitted, byKey) {
		slices.SortStableFunc(fitted, byKey)
	}
	return mergeDuplicates(fitted), refused, nil
}

// fit returns e in the form in which its view stores it, which usually is e itself, or why the view cannot publish it. Both are nil if no
// view is responsible for it.
func (p *Provider) fit(e *endpoint.Endpoint, snapshot *zones.Snapshot, requested func() map[recordKey]bool) (*endpoint.Endpoint, *refusal) {
	v, setID, ok := p.views.ViewOf(e.SetIdentifier)
	if !ok {
		return nil, nil // the configuration does not have this view
	}
	limits := v.Backend.Limits()
	if !limits.SetIDs {
		setID = ""
	}
	r, err := v.RRsetOf(e, setID)
	label := "invalid"
	if err == nil {
		zone, inside := snapshot.Zoning.ZoneOf(v, r.Name)
		if !inside {
			return nil, nil // external-dns sends every name it finds, whatever the zones are
		}
		err, label = limits.Check(zone, r), "unsupported"
	}
	if err == nil {
		if err = p.config.Registry.Room(r.Name, r.Type); err != nil && snapshot.Has(v, r.Name, r.Type) {
			err = nil // the ownership record of an existing record may have another prefix
		}
		label = "invalid"
	}
	if err == nil {
		err, label = p.nameConflict(v, &r, snapshot, requested), "taken"
	}
	if err == nil {
		err = p.sharedByOthers(v, r.Name, snapshot)
	}
	if err == nil {
		r.TTL = v.ClampAdjusted(r.TTL)
		stored := endpoint.Endpoint{Labels: e.Labels}
		if zones.Fill(&stored, &r, p.views.SetID(v, setID)); stored.Key() != e.Key() {
			return new(stored), nil
		}
		e.RecordTTL, e.Targets, e.ProviderSpecific = stored.RecordTTL, stored.Targets, stored.ProviderSpecific // requested may read its key
		return e, nil
	}
	if name, bad := backend.Name(r.Name); bad == nil {
		r.Name = name
		if _, inside := snapshot.Zoning.ZoneOf(v, name); !inside {
			return nil, nil
		}
	}
	refused := p.refuse(v, e, r.Key, label, err, snapshot, requested)
	return nil, &refused
}

// refuse returns the refusal of e by v, with the existing records that are kept instead.
func (p *Provider) refuse(
	v *zones.View, e *endpoint.Endpoint, key backend.Key, label string, err error,
	snapshot *zones.Snapshot, requested func() map[recordKey]bool,
) refusal {
	r := refusal{view: v, key: key, label: label, err: err, object: e.Labels[endpoint.ResourceLabelKey]}
	if errors.Is(err, errReserved) {
		return r
	}
	for _, existing := range snapshot.Published(v.Name, key.Name) {
		inPlace := replaces(existing.RecordType, key.Type) || typeGroup(existing.RecordType) == "" && typeGroup(key.Type) == "" &&
			!requested()[recordKey{view: v.Name, name: key.Name, typ: existing.RecordType}]
		if inPlace && !zones.IsOwnershipText(existing) && existing.SetIdentifier == p.views.SetID(v, key.SetID) {
			existing.Labels = e.Labels
			r.kept = append(r.kept, existing)
		}
	}
	return r
}

// byKey orders endpoints by name, type and set identifier.
func byKey(a, b *endpoint.Endpoint) int {
	return cmp.Or(strings.Compare(a.DNSName, b.DNSName), strings.Compare(a.RecordType, b.RecordType),
		strings.Compare(a.SetIdentifier, b.SetIdentifier))
}

// replaces reports whether a record of type requested replaces an existing one: both have the same type, or a CNAME replaces addresses. An
// existing address can also be the reason why the CNAME is refused, at the zone's own name.
func replaces(existing, requested string) bool {
	return existing == requested || requested == endpoint.RecordTypeCNAME &&
		(existing == endpoint.RecordTypeA || existing == endpoint.RecordTypeAAAA)
}

// mergeDuplicates merges endpoints with the same key, which are adjacent. They have lost set identifiers that the view cannot store. A name
// can only have one CNAME, so the first one is kept.
func mergeDuplicates(eps []*endpoint.Endpoint) []*endpoint.Endpoint {
	out := eps[:0]
	for _, e := range eps {
		if n := len(out); n == 0 || byKey(out[n-1], e) != 0 {
			out = append(out, e)
		} else if e.RecordType != endpoint.RecordTypeCNAME {
			out[n-1].Targets = union(out[n-1].Targets, e.Targets)
		}
	}
	return out
}

// union returns a new sorted list of the strings in a and b.
func union(a, b []string) []string {
	all := slices.Concat(a, b)
	slices.Sort(all)
	return slices.Compact(all)
}
