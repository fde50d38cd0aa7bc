package immediate

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"maps"
	"slices"
	"time"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// move is a change of the object of a host.
type move struct {
	object claim.Ref
	before []claim.Facts // all objects before it, and before the latest change if an attempt has only reached some views
}

// FollowObjects publishes the changes of objects that need no external-dns: new addresses, and new names.
func (u *Updater) FollowObjects(ctx context.Context, p *Provider, changes claim.Changes) (Moved, error) {
	objects := p.Objects()
	moved, moveErr := u.readdress(ctx, p, changes, objects)
	created, createErr := u.Shortcut.publish(ctx, p, changes.Version, objects)
	if moved.Records += created; created > 0 {
		u.noteWritten()
	}
	return moved, errors.Join(moveErr, createErr, u.Shortcut.Withdraw(ctx, p))
}

// readdress gives names the new addresses of their objects. A record is changed only if the rules, applied to the former address, result in
// the existing record: then external-dns will request the new address, too.
func (u *Updater) readdress(ctx context.Context, p *Provider, changes claim.Changes, objects claim.Facts) (Moved, error) {
	due, jobs := u.dueHosts(changes, objects)
	if len(jobs) == 0 {
		return Moved{}, nil
	}
	snapshot, listErr := p.recentZones(ctx)
	if snapshot == nil {
		return u.carryOut(ctx, p, slices.Collect(maps.Values(jobs)), nil, listErr)
	}
	rules := map[claim.Facts]policy.Parts{}
	decide := func(objects claim.Facts, ref claim.Ref, host string) decided {
		if _, isKnown := rules[objects]; !isKnown {
			rules[objects] = p.withZones(p.Rules, p.Facts(objects), snapshot)
		}
		return p.decide(p.Rules, rules[objects], endpointsOf(objects.ByRef(ref), host), nil)
	}
	for host, m := range due {
		var former []decided
		for _, before := range m.before {
			former = append(former, decide(before, m.object, host))
		}
		current := decide(objects, m.object, host)
		for n := range current.decisions {
			jobs[host].add(p, n, current.valuesOf(n), snapshot, func(r *backend.RRset) bool {
				v := p.Zones.Views.ByName[n.View]
				_, isInUse := snapshot.Zoning.ZoneOf(v, n.Host)
				isResult := func(f decided) bool { return slices.Equal(f.valuesOf(n)(r.Key), r.Values) }
				isRequested := p.IsRequested(v, r.Key) || u.Shortcut.createdFor(host) != nil
				return isInUse && slices.ContainsFunc(former, isResult) && isRequested && p.Manages(host, r.Type) && !v.HasAdjuster()
			})
		}
	}
	return u.carryOut(ctx, p, slices.Collect(maps.Values(jobs)), snapshot, nil)
}

// recentZones returns the records, and takes at most half of the remaining time.
func (p *Provider) recentZones(ctx context.Context) (*zones.Snapshot, error) {
	ctx, cancel := zones.WithHalfTime(ctx)
	defer cancel()
	return p.Zones.Recent(ctx)
}

// dueHosts returns the hosts whose object only has a new address, and an empty job for each.
func (u *Updater) dueHosts(changes claim.Changes, objects claim.Facts) (due map[string]move, jobs map[string]*job) {
	u.mu.Lock()
	defer u.mu.Unlock()
	open := u.moves
	maps.DeleteFunc(open, func(host string, _ move) bool { return !u.hosts[host].isOpen() })
	maps.DeleteFunc(u.hosts, func(_ string, c *cause) bool { return !c.isOpen() && c.limit.Tokens() >= changeBurst })
	if open == nil {
		open = map[string]move{}
	}
	for current := range u.changedSinceLastCall(changes, objects) {
		if old := u.objects.ByRef(current.Ref); old != nil && old != current { // a changed object gets a new Claim
			for _, host := range current.Hosts {
				if m, isOpen := open[host]; !isOpen || m.object != current.Ref {
					open[host] = move{current.Ref, []claim.Facts{u.objects}}
				} else if c := u.hosts[host]; c != nil && c.hasPaid {
					open[host], c.hasPaid = move{m.object, []claim.Facts{m.before[0], u.objects}}, false
				}
			}
		}
	}
	u.moves, u.objects, u.version = open, objects, changes.Version

	due, jobs = map[string]move{}, map[string]*job{}
	for host, m := range open {
		m.before = slices.DeleteFunc(slices.Clone(m.before), func(before claim.Facts) bool {
			return u.synchronized == nil ||
				!hasOnlyNewAddress(host, before.ByRef(m.object), cmp.Or(u.Shortcut.createdFor(host), u.synchronized.ByRef(m.object)), objects)
		})
		if len(m.before) == 0 {
			if delete(open, host); u.hosts[host] != nil {
				*u.hosts[host] = cause{limit: u.hosts[host].limit}
			}
		} else if c := u.hosts.of(host); !c.mustWait() {
			due[host], jobs[host] = m, &job{cause: c, why: "the address of " + m.object.String() + " has changed"}
		}
	}
	return due, jobs
}

// changedSinceLastCall yields the objects that may have changed. The caller must hold mu.
func (u *Updater) changedSinceLastCall(changes claim.Changes, objects claim.Facts) iter.Seq[*claim.Claim] {
	count := changes.Version - u.version // each change raises the version by one
	if u.objects != nil && count > uint64(len(changes.Recent)) {
		return claim.All(objects)
	}
	return func(yield func(*claim.Claim) bool) {
		for i := len(changes.Recent) - int(count); u.objects != nil && i < len(changes.Recent); i++ {
			if current := objects.ByRef(changes.Recent[i].Ref); current != nil && !yield(current) {
				return
			}
		}
	}
}

// patience is how long external-dns may take to report a change of the objects, before Ahead reads it from the webhook's own watch.
const patience = 15 * time.Second

// Forecast is what the rules would probably decide about a host if external-dns synchronized.
type Forecast struct {
	policy.Result
	HasLostAddress bool // an object has lost its address, and no other one may have one
}

// Ahead returns a function that decides about the hosts whose objects have changed since the last synchronization, and otherwise returns
// nil. Ahead itself returns nil unless external-dns has stopped to synchronize, for example because it crashes.
func (u *Updater) Ahead(p *Provider, view string, snapshot *zones.Snapshot) func(host string) *Forecast {
	objects := p.Objects()
	u.mu.Lock()
	synchronized := u.synchronized
	if objects == synchronized || u.caughtUpAt.IsZero() {
		u.caughtUpAt = time.Now()
	}
	isBehind := time.Since(u.caughtUpAt) >= patience
	u.mu.Unlock()
	if !isBehind {
		return nil
	}
	rules := p.withZones(p.Rules, p.Facts(objects), snapshot)
	return func(host string) *Forecast {
		if synchronized != nil && slices.Equal(synchronized.ByHost(host), objects.ByHost(host)) {
			return nil
		}
		var endpoints []*endpoint.Endpoint
		hasLostAddress, mayHaveAddress := false, false
		for _, c := range objects.ByHost(host) {
			if c.Requests(host) && rules.Excludes(view, c, host) != policy.ExcludedByFilter {
				endpoints = append(endpoints, endpointsOf(c, host)...)
				isLost := (c.Awaits(host) || !c.Names(host)) && !policy.IsPaused(c)
				hasLostAddress, mayHaveAddress = hasLostAddress || isLost, mayHaveAddress || !isLost && !c.OnlyBeside(host)
			}
		}
		result, _ := rules.Adjust(endpoints, []string{host}) // the only error is that the existing records are unknown
		return &Forecast{result, hasLostAddress && !mayHaveAddress}
	}
}
