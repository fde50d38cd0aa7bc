package immediate

import (
	"context"
	"errors"
	"maps"
	"slices"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/tree"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// partSize is the number of names that the rules decide at a time.
const partSize = 512

// FollowTargets gives names the new addresses of their targets. It also makes the changes that earlier calls have postponed, or that have
// failed. Without any, it is fast.
func (u *Updater) FollowTargets(ctx context.Context, p *Provider) (Moved, error) {
	targets := p.Targets()
	due, jobs, isNews := u.dueTargets(targets, p.Followers())
	if len(jobs) == 0 {
		return Moved{}, nil
	}
	snapshot, listErr := snapshotWithZonesOf(ctx, p, due) // if only some zones cannot be read, the records in the others are still changed
	for _, g := range due {
		for _, part := range g.withNewAddresses(p, targets) {
			if snapshot != nil {
				part.addChanges(jobs[g.target], p, targets, snapshot)
			}
		}
	}
	moved, err := u.carryOut(ctx, p, slices.Collect(maps.Values(jobs)), snapshot, listErr)
	for target := range isNews {
		moved.Left += len(jobs[target].left)
	}
	return moved, err
}

// dueTargets returns the names that the rules must decide again, and an empty job for each of their targets. isNews has the targets that
// have changed. After a synchronization, the others are due with the names that were left, whose report must end with its cause.
func (u *Updater) dueTargets(targets *tree.Tree, followers *Followers) (due []group, jobs map[string]*job, isNews map[string]bool) {
	u.mu.Lock()
	defer u.mu.Unlock()
	jobs, isNews = map[string]*job{}, map[string]bool{}
	isFollowed := map[string]bool{}
	for _, g := range followers.all() {
		now, decided, handled := targets.Node(g.target), g.Facts.Targets.Node(g.target), u.handled[g.target]
		if now == nil || now.IsFixed() {
			continue
		}
		if !handled.HasSettingsOf(now) {
			handled = decided
		}
		differsFrom := func(n *tree.Node) bool { return n.HasSettingsOf(now) && !n.Equals(now) } // an edit has protections of its own
		if isFollowed[g.target] = true; differsFrom(handled) || u.hasApplied && differsFrom(decided) {
			isNews[g.target], u.targets.of(g.target).hasPaid = true, false
		}
	}
	maps.DeleteFunc(u.targets, func(target string, _ *cause) bool { return !isFollowed[target] })

	for _, g := range followers.all() {
		if !isFollowed[g.target] {
			continue
		}
		switch c := u.targets.of(g.target); {
		case isNews[g.target] || c.isOpen() && !c.mustWait():
		case len(c.left) > 0 && followers != u.followers && !c.isOpen():
			g.names = slices.DeleteFunc(slices.Clone(g.names), isNotIn(c.left))
		default:
			continue
		}
		due, jobs[g.target] = append(due, g), &job{cause: u.targets[g.target], why: "the address of its target has changed"}
	}
	u.handled, u.followers, u.hasApplied = map[string]*tree.Node{}, followers, false
	for _, n := range targets.Nodes() {
		u.handled[n.Name()] = n
	}
	return due, jobs, isNews
}

func isNotIn(names []Name) func(Name) bool {
	set := make(map[Name]bool, len(names))
	for _, n := range names {
		set[n] = true
	}
	return func(n Name) bool { return !set[n] }
}

// withNewAddresses splits off the names whose objects have got new addresses since the synchronization, if the target needs these.
func (g group) withNewAddresses(p *Provider, targets *tree.Tree) []group {
	objects, moved := p.Objects(), g
	if objects == nil || g.Facts.Claims == nil || !targets.Node(g.target).NeedsOwn() {
		return []group{g}
	}
	var endpoints []*endpoint.Endpoint
	moved.names, g.names = nil, slices.Clone(g.names)
	g.names = slices.DeleteFunc(g.names, func(n Name) bool {
		for _, old := range g.Facts.Claims.ByHost(n.Host) {
			if hasOnlyNewAddress(n.Host, old, old, objects) {
				moved.names, endpoints = append(moved.names, n), append(endpoints, endpointsOf(objects.ByRef(old.Ref), n.Host)...)
				return true
			}
		}
		return false
	})
	moved.Input, moved.isCompact = &Input{p.Rules, p.Facts(objects), func([]string) []*endpoint.Endpoint { return endpoints }}, true
	return []group{g, moved}
}

// addChanges lets the rules decide the names of a group again, with the present state of the targets.
func (g group) addChanges(j *job, p *Provider, targets *tree.Tree, snapshot *zones.Snapshot) {
	facts := g.Facts
	facts.Targets, facts.AcceptsEditedTargets = targets, true
	rules := p.withZones(g.Rules, facts, snapshot)
	size := partSize
	if g.isCompact {
		size = max(1, len(g.names))
	}
	for names := range slices.Chunk(g.names, size) {
		hosts, isOther := hostsOf(names), isNotIn(names)
		j.add(p, p.decide(g.Rules, rules, g.Endpoints(hosts), hosts), snapshot, func(d *policy.Decision, r *backend.RRset) bool {
			return d.Follows == g.target && !isOther(Name{d.View, d.Host}) && targets.HasHad(g.target, d.Own, r.Values)
		})
	}
}

// snapshotWithZonesOf returns the current records, and takes at most half of the remaining time. It also tries to read the zones of
// these names that are hidden from external-dns because they were unreadable.
func snapshotWithZonesOf(ctx context.Context, p *Provider, groups []group) (*zones.Snapshot, error) {
	ctx, cancel := zones.WithHalfTime(ctx)
	defer cancel()
	snapshot, listErr := p.Zones.Current(ctx)
	if snapshot == nil || !snapshot.Zoning.HasUnused() || len(groups) == 0 {
		return snapshot, listErr
	}
	zonesOfNames := map[zones.ViewZone]bool{}
	for _, g := range groups {
		for _, n := range g.names {
			if v := p.Zones.Views.ByName[n.View]; v != nil {
				zone, _ := snapshot.Zoning.ZoneOf(v, n.Host)
				zonesOfNames[v.In(zone)] = true
			}
		}
	}
	snapshot, hiddenErr := p.Zones.Whole(ctx, snapshot, func(at zones.ViewZone) bool { return zonesOfNames[at] })
	return snapshot, errors.Join(listErr, hiddenErr)
}
