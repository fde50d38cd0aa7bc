package immediate

import (
	"context"
	"slices"
	"time"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/view/write"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// NewNames is the part of a Provider that only the Shortcut needs.
type NewNames struct {
	// WhyUnready returns why no name can be created now, or "".
	WhyUnready func() string
	// AreCurrent reports whether the other objects on which some objects depend have been read up to now.
	AreCurrent func(context.Context, []*claim.Claim) bool
	// Creations returns the changes with which external-dns would create a result of the rules. Those that it could not make are Refused.
	Creations func([]*endpoint.Endpoint, *zones.Snapshot) []*write.Entry
	// Create makes such changes, unless other clusters have their names.
	Create func(context.Context, []*write.Entry, *zones.Snapshot) error
	// DeleteAfter is how long the records of a deleted object stay.
	DeleteAfter time.Duration
}

// knowsRecordsOf reports whether all zones of a host can be read, and no other cluster shares it.
func (p *Provider) knowsRecordsOf(host string, snapshot *zones.Snapshot) bool {
	return !slices.ContainsFunc(p.Zones.Views.All, func(v *zones.View) bool {
		zone, isInUse := snapshot.Zoning.ZoneOf(v, host)
		trouble, _ := p.Zones.Trouble(v.In(zone))
		return zone != "" && (!isInUse || trouble != "" || snapshot.SharedAt(v, host) != nil)
	})
}

// deletionsOf returns the changes that delete the addresses which the Shortcut has created for a host, with their ownership records.
func (p *Provider) deletionsOf(host string, created *ahead, snapshot *zones.Snapshot) (all []*write.Entry) {
	const why = "external-dns omits the name, which the webhook had created ahead of it"
	for _, v := range p.Zones.Views.All {
		for content, set := range snapshot.RRsets(v, host) {
			owner := snapshot.OwnerOf(v, set.Key)
			if !zones.IsAddressOrCNAME(set.Type) || !isOfObject(owner, created.object) || !slices.Contains(created.createdIn, v.Name) {
				continue
			}
			all = append(all, &write.Entry{View: v, Zone: content.Zone, Key: set.Key, Old: set, Unit: host, Removed: true, Why: why})
			if text := owner.Record; text != nil {
				zone, _ := snapshot.Zoning.ZoneAround(v, text.Name)
				all = append(all, &write.Entry{View: v, Zone: zone, Key: text.Key, Old: text, Unit: host, Removed: true, IsOwnership: true})
			}
		}
	}
	return all
}

// isOfObject reports whether external-dns owns a record, and has it for an object as far as its registry shows.
func isOfObject(owner zones.Owner, object *claim.Claim) bool {
	return owner.IsCertainlyOurs() && (owner.Record == nil || owner.Object() == object.String())
}

// examination finds out which changed hosts need no synchronization, and which of those must be created.
type examination struct {
	*Provider
	objects  claim.Facts
	snapshot *zones.Snapshot
	facts    policy.Facts
	// wasCreated reports whether the Shortcut has created a host. mayRequest is false while a service with a rate limit must be spared.
	wasCreated func(host string) bool
	mayRequest bool

	ahead     map[string]*ahead // the hosts that need no synchronization
	creations []*write.Entry
}

// examine examines sorted hosts.
func (e *examination) examine(ctx context.Context, hosts []string) {
	e.ahead = map[string]*ahead{}
	requesters := map[string]*claim.Claim{}
	var ofNewNames []*claim.Claim
	hosts = slices.DeleteFunc(slices.Clone(hosts), func(host string) bool {
		c, isAlone := requesterOf(e.objects, host)
		switch {
		case !isAlone || !e.knowsRecordsOf(host, e.snapshot):
		case c == nil:
			if e.mayDeleteLater(host) {
				e.ahead[host] = &ahead{at: time.Now()}
			}
		case !isPredictable(c, host):
		case e.Rules.FilteredBy(c, host) != "" || c.Awaits(host) && !c.LacksAddress(host):
			if e.isNew(host) {
				e.ahead[host] = &ahead{object: c}
			}
		default:
			if requesters[host] = c; slices.ContainsFunc(e.Zones.Views.All, func(v *zones.View) bool { return e.isNewIn(v, host) }) {
				ofNewNames = append(ofNewNames, c)
			}
			return false
		}
		return true
	})
	if len(hosts) == 0 || len(ofNewNames) > 0 && !e.AreCurrent(ctx, ofNewNames) {
		return
	}
	if e.facts = e.Facts(e.objects); len(e.facts.Dangling) == 0 { // a new object can end the suspicion of an edit, for other names, too
		e.decide(hosts, requesters)
	}
}

// requesterOf returns the object that requests a host, or nil. isAlone is false if there are several.
func requesterOf(objects claim.Facts, host string) (requester *claim.Claim, isAlone bool) {
	for _, c := range objects.ByHost(host) {
		if c.Requests(host) && requester != nil {
			return nil, false
		} else if c.Requests(host) {
			requester = c
		}
	}
	return requester, true
}

// isNew reports whether a host is new in all views.
func (e *examination) isNew(host string) bool {
	return !slices.ContainsFunc(e.Zones.Views.All, func(v *zones.View) bool { return !e.isNewIn(v, host) })
}

// isNewIn reports whether a host has no record in a view, and none that external-dns is about to create.
func (e *examination) isNewIn(v *zones.View, host string) bool {
	return !e.hasRecords(v, host) && !e.IsRequested(v, backend.Key{Name: host, Type: endpoint.RecordTypeA})
}

func (e *examination) hasRecords(v *zones.View, name string) bool {
	for range e.snapshot.RRsets(v, name) {
		return true
	}
	return false
}

// mayDeleteLater reports whether the next synchronization comes before the end of the delay for a host that has lost its object.
func (e *examination) mayDeleteLater(host string) bool {
	isDeletedAtOnce := func(v *zones.View) bool { return (v.Local || e.DeleteAfter < MaxPostponement) && e.hasRecords(v, host) }
	return isPlainHost(host) && !slices.ContainsFunc(e.Zones.Views.All, isDeletedAtOnce)
}

// decide applies the rules to sorted hosts, and compares the result with the zones.
func (e *examination) decide(hosts []string, requesters map[string]*claim.Claim) {
	var endpoints []*endpoint.Endpoint
	var withoutAddress []string
	for _, host := range hosts {
		if endpoints = append(endpoints, endpointsOf(requesters[host], host)...); requesters[host].LacksAddress(host) {
			withoutAddress = append(withoutAddress, host)
		}
	}
	result, _ := e.withZones(e.Rules, e.facts, e.snapshot).Adjust(endpoints, withoutAddress) // the only error is that records are unknown
	decisions, wanted := map[string][]policy.Decision{}, map[string][]*write.Entry{}
	for _, d := range result.Decisions {
		decisions[d.Host] = append(decisions[d.Host], d)
	}
	for _, x := range e.Creations(result.Endpoints, e.snapshot) {
		isOfView := func(d policy.Decision) bool { return x.View != nil && d.View == x.View.Name }
		if i := slices.IndexFunc(decisions[x.Unit], isOfView); i >= 0 {
			x.Why = decisions[x.Unit][i].Outcome()
		}
		wanted[x.Unit] = append(wanted[x.Unit], x)
	}

	for _, host := range hosts {
		decided := &ahead{object: requesters[host], decisions: decisions[host], rules: e.Rules, targets: e.facts.Targets, at: time.Now()}
		// A host can be published in some views already, as with evenWithoutAddress before its object has an address.
		var missing, existing []*write.Entry
		for _, x := range wanted[host] {
			if x.Refused != nil || e.isNewIn(x.View, host) {
				missing = append(missing, x)
			} else {
				existing = append(existing, x)
			}
		}
		mustWait := slices.ContainsFunc(decisions[host], needsSynchronization) || slices.ContainsFunc(missing, e.mustWait)
		if !mustWait && (e.isNew(host) || e.isPublished(host, decided.object, existing)) {
			e.ahead[host], e.creations = decided, append(e.creations, missing...)
		}
	}
}

// needsSynchronization reports whether a decision depends on more than one object, or must be reported.
func needsSynchronization(d policy.Decision) bool {
	isContested := d.Detail != nil && (d.Detail.Reason+d.Detail.Conflict+d.Detail.InNoView != "" || len(d.Detail.Refused) > 0)
	return isContested || d.Action == policy.Hold || d.Rule == policy.Refused || d.Share != nil || d.Behind != nil
}

// mustWait reports whether a creation is left to external-dns. A write to another webhook can restart its DNS service, as with a CNAME in
// Pi-hole, and only a synchronization asks it for the form of a record.
func (e *examination) mustWait(x *write.Entry) bool {
	if x.Refused != nil {
		return true
	}
	_, hasRateLimit := x.View.Backend.(backend.Refresher)
	isManaged := x.IsOwnership || e.Manages(x.Key.Name, x.Key.Type)
	return !isManaged || x.View.HasAdjuster() || hasRateLimit && !e.mayRequest || e.hasRecords(x.View, x.Key.Name)
}

// isPublished reports whether the addresses of a host are the wanted ones in all views, and external-dns has them for this object.
func (e *examination) isPublished(host string, object *claim.Claim, wanted []*write.Entry) bool {
	missing := slices.DeleteFunc(slices.Clone(wanted), func(x *write.Entry) bool { return x.IsOwnership })
	for _, v := range e.Zones.Views.All {
		for _, set := range e.snapshot.RRsets(v, host) {
			if !zones.IsAddressOrCNAME(set.Type) {
				continue
			}
			i := slices.IndexFunc(missing, func(x *write.Entry) bool { return x.View == v && set.Same(x.New) && set.TTL == x.New.TTL })
			if i < 0 || !isOfObject(e.snapshot.OwnerOf(v, set.Key), object) || !e.IsRequested(v, set.Key) && !e.wasCreated(host) {
				return false
			}
			missing = slices.Delete(missing, i, i+1)
		}
	}
	return len(missing) == 0 && len(wanted) > 0
}
