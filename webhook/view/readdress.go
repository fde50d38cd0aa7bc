package view

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/time/rate"
	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/claim/privateip"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/view/deletion"
	"github.com/spokedns/spokedns/webhook/view/write"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// addressTracker has the objects of the last Readdress and of the last synchronization, to find changed addresses.
type addressTracker struct {
	mu           sync.Mutex
	facts        claim.Facts              // the objects at the last Readdress; nil before the first Readdress or synchronization
	version      uint64                   // the version of facts
	synchronized claim.Facts              // the objects at the last synchronization; nil before the first
	limits       map[string]*rate.Limiter // rate limits of the hosts whose address has recently changed
}

const (
	// The rate limit per host. Above it, two controllers probably overwrite each other's address, and only synchronizations publish it.
	readdressEvery = time.Minute
	readdressBurst = 3
)

// allow reports whether the address of a host may change now, and counts that change against its rate limit.
func (a *addressTracker) allow(host string) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.limits[host] == nil {
		a.limits[host] = rate.NewLimiter(rate.Every(readdressEvery), readdressBurst)
	}
	return a.limits[host].Allow()
}

// pruneLimits removes the limits of hosts whose address has not changed recently.
func (a *addressTracker) pruneLimits() {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.limits == nil {
		a.limits = map[string]*rate.Limiter{}
	}
	maps.DeleteFunc(a.limits, func(_ string, l *rate.Limiter) bool { return l.Tokens() >= readdressBurst })
}

// noteSynchronization stores the objects of a synchronization, so that Readdress can compare their later states with them.
func (a *addressTracker) noteSynchronization(facts claim.Facts) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.synchronized = facts
	if a.facts == nil {
		a.facts = facts
	}
}

// lastSynchronized returns the objects of the last synchronization, or nil.
func (a *addressTracker) lastSynchronized() claim.Facts {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.synchronized
}

// sameClass reports whether an object's IngressClass or GatewayClasses for a host are the same as in the last synchronization. If they have
// changed, another external-dns may publish the host.
func (a *addressTracker) sameClass(current *claim.Claim, host string) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.synchronized == nil {
		return false
	}
	synchronized := a.synchronized.ByRef(current.Ref)
	return synchronized != nil && synchronized.IngressClass == current.IngressClass &&
		slices.Equal(synchronized.ClassesOf(host), current.ClassesOf(host))
}

// claimPair is the former and the current state of an object.
type claimPair struct{ old, current *claim.Claim }

// advanceTo stores the current objects.
// It returns all objects as of the last call, and the former and the current state of each object that has changed since.
func (a *addressTracker) advanceTo(changes claim.Changes, facts claim.Facts) (before claim.Facts, pairs []claimPair) {
	a.mu.Lock()
	defer a.mu.Unlock()
	before = a.facts
	newChanges := changes.Version - a.version // each change raises the version by one
	a.facts, a.version = facts, changes.Version
	add := func(current *claim.Claim) {
		if old := before.ByRef(current.Ref); old != nil && old != current { // a changed object gets a new Claim
			pairs = append(pairs, claimPair{old, current})
		}
	}
	switch {
	case before == nil: // there is nothing to compare with
	case newChanges <= uint64(len(changes.Recent)):
		seen := map[claim.Ref]bool{}
		firstNew := len(changes.Recent) - int(newChanges)
		for _, c := range changes.Recent[firstNew:] {
			if current := facts.ByRef(c.Ref); current != nil && !seen[c.Ref] {
				seen[c.Ref] = true
				add(current)
			}
		}
	default: // Recent does not reach back far enough
		for current := range claim.All(facts) {
			add(current)
		}
	}
	return before, pairs
}

// Readdress publishes the new addresses of objects without waiting for external-dns, whose next synchronization then has nothing to do. It
// returns the number of changes. A record is changed only if external-dns requested it in its last synchronization, and if the rules,
// applied to the former address, result in the existing record: then external-dns will request the new address, too. All other changes wait
// for external-dns.
func (p *Provider) Readdress(ctx context.Context) (int, error) { return p.readdresser.run(ctx) }

// readdresser moves the names of objects to their new addresses.
type readdresser struct {
	zones     *zones.Lister
	gate      carrier
	rules     *policy.Policy
	facts     *factSource
	addresses *addressTracker
	deletions *deletion.Tracker
	claims    Claims               // nil if the webhook does not watch objects
	changes   func() claim.Changes // nil if they are unknown
	failsOver bool                 // that setting also covers Readdress
}

func (r *readdresser) run(ctx context.Context) (int, error) {
	if !r.isReady() {
		return 0, nil
	}
	changes := r.changes()
	facts := r.claims.Snapshot()
	before, pairs := r.addresses.advanceTo(changes, facts)
	formerEndpoints, newEndpoints := r.addresses.changedEndpoints(pairs, facts)
	if len(formerEndpoints) == 0 || r.zones.Registry.IgnoresZones() {
		return 0, nil
	}

	limited, cancel := zones.WithHalfTime(ctx)
	snapshot, err := r.zones.Current(limited)
	cancel()
	if snapshot == nil {
		return 0, err
	}
	entries, err := r.addressChanges(formerEndpoints, newEndpoints, r.facts.of(before, snapshot), r.facts.of(facts, snapshot), snapshot)
	if len(entries) == 0 || err != nil {
		return 0, err
	}
	return len(entries), r.gate.carryOut(ctx, entries, snapshot, write.FromWebhook)
}

// isReady reports whether the configuration allows Readdress, and all objects have been read.
func (r *readdresser) isReady() bool {
	return r.failsOver && r.changes != nil && r.claims != nil && r.claims.Synced() == nil
}

// changedEndpoints returns the endpoints that external-dns creates for names with changed addresses, with the former and with the new
// addresses. Names that several objects request are left to external-dns.
func (a *addressTracker) changedEndpoints(pairs []claimPair, facts claim.Facts) (formerEndpoints, newEndpoints []*endpoint.Endpoint) {
	a.pruneLimits()
	for _, pair := range pairs {
		old, current := pair.old, pair.current
		if hasNewTargetAnnotation(old, current) {
			continue
		}
		for _, host := range current.Hosts {
			if !a.hasOnlyNewAddress(old, current, host) {
				continue
			}
			isOtherRequester := func(c *claim.Claim) bool { return c != current && c.Names(host) }
			if slices.ContainsFunc(facts.ByHost(host), isOtherRequester) || !a.allow(host) {
				continue
			}
			formerEndpoints = append(formerEndpoints, endpointsFor(current.Ref, host, old.TargetsOf(host))...)
			newEndpoints = append(newEndpoints, endpointsFor(current.Ref, host, current.TargetsOf(host))...)
		}
	}
	return formerEndpoints, newEndpoints
}

// hasOnlyNewAddress reports whether an object has another address for a host, and nothing else has changed that affects its records.
func (a *addressTracker) hasOnlyNewAddress(old, current *claim.Claim, host string) bool {
	from, to := old.TargetsOf(host), current.TargetsOf(host)
	wasRequested := old.Names(host)
	if !wasRequested || slices.Equal(from, to) {
		return false
	}
	return sameAddressKind(from, to) && a.sameClass(current, host) && sameRecord(old, current, host)
}

// sameRecord reports whether an object has the same set identifiers and properties for a host as before. They can select other views, and
// the endpoints of Readdress do not have them.
func sameRecord(old, current *claim.Claim, host string) bool {
	return slices.Equal(old.SetIDsOf(host), current.SetIDsOf(host)) && maps.Equal(old.HostProperties[host], current.HostProperties[host]) &&
		slices.Equal(old.ProviderProperties[host], current.ProviderProperties[host])
}

// hasNewTargetAnnotation reports whether a target annotation was added to an object. It is not known yet whether external-dns reads
// annotations with that prefix.
func hasNewTargetAnnotation(old, current *claim.Claim) bool {
	for key := range current.Annotations {
		if _, had := old.Annotations[key]; !had && strings.HasSuffix(key, "/target") {
			return true
		}
	}
	return false
}

// sameAddressKind reports whether both lists have the same kinds of addresses: IPv4 or IPv6, public or private. external-dns may filter out
// one kind.
func sameAddressKind(from, to []string) bool {
	kinds := func(targets []string) (kinds []string) {
		for _, t := range targets {
			addr, err := netip.ParseAddr(t)
			if err != nil {
				return nil
			}
			kinds = append(kinds, fmt.Sprintf("IPv4: %t, private: %t", addr.Is4(), privateip.Is(addr)))
		}
		slices.Sort(kinds)
		return slices.Compact(kinds)
	}
	return len(kinds(from)) > 0 && slices.Equal(kinds(from), kinds(to))
}

// endpointsFor returns the endpoints that external-dns creates for the targets of an object.
func endpointsFor(ref claim.Ref, host string, targets []string) (eps []*endpoint.Endpoint) {
	for _, typ := range []string{endpoint.RecordTypeA, endpoint.RecordTypeAAAA, endpoint.RecordTypeCNAME} {
		var ofType []string
		for _, t := range targets {
			if endpoint.SuitableType(t) == typ {
				ofType = append(ofType, t)
			}
		}
		if len(ofType) > 0 {
			eps = append(eps, endpoint.NewEndpoint(host, typ, ofType...).WithLabel(endpoint.ResourceLabelKey, ref.String()))
		}
	}
	return eps
}

// addressChanges applies the rules to the former and to the new endpoints, and returns the necessary changes.
func (r *readdresser) addressChanges(
	formerEndpoints, newEndpoints []*endpoint.Endpoint, before, facts policy.Facts, snapshot *zones.Snapshot,
) ([]*write.Entry, error) {
	former, err := r.rules.Adjust(formerEndpoints, before)
	if err != nil {
		return nil, err
	}
	current, err := r.rules.Adjust(newEndpoints, facts)
	if err != nil {
		return nil, err
	}

	formerTargets := map[endpoint.EndpointKey]endpoint.Targets{}
	for _, e := range former.Endpoints {
		formerTargets[e.Key()] = e.Targets
	}
	var entries []*write.Entry
	for _, e := range current.Endpoints {
		if x := r.addressChange(e, formerTargets[e.Key()], snapshot); x != nil {
			entries = append(entries, x)
		}
	}
	return entries, nil
}

// addressChange returns the change of an existing record to e, or nil if external-dns has to decide about it. formerTargets are the values
// that the record must have.
func (r *readdresser) addressChange(e *endpoint.Endpoint, formerTargets endpoint.Targets, snapshot *zones.Snapshot) *write.Entry {
	v, setID, ok := r.zones.Views.ViewOf(e.SetIdentifier)
	if !ok || slices.Equal(formerTargets, e.Targets) { // !ok: the name is in no zone of any view
		return nil
	}
	if hasAdjuster(v) {
		return nil // the DNS service decides in which form it stores e, and is only asked in an Adjust
	}
	zone, inside := snapshot.Zoning.ZoneOf(v, e.DNSName)
	requested := r.deletions.IsRequested(deletion.Key{View: v.Name, Name: e.DNSName, Type: e.RecordType, SetID: setID})
	if !inside || !requested {
		return nil
	}

	for _, existing := range snapshot.Published(v.Name, e.DNSName) {
		if existing.RecordType != e.RecordType || existing.SetIdentifier != e.SetIdentifier || !slices.Equal(existing.Targets, formerTargets) {
			continue
		}
		set, err := v.RRsetOf(existing, setID)
		if err != nil || !snapshot.OwnerOf(v, set.Key).IsCertainlyOurs() {
			return nil
		}
		next := set
		next.Values = e.Targets
		if v.Backend.Limits().Check(zone, next) != nil {
			return nil
		}
		return &write.Entry{
			View: v, Zone: zone, Key: set.Key, Old: &set, New: &next, Unit: set.Name,
			Why: "the address of " + e.Labels[endpoint.ResourceLabelKey] + " has changed",
		}
	}
	return nil
}
