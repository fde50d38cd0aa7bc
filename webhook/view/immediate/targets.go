package immediate

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strconv"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/policy/tree"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// partSize is the number of names that the rules decide at a time.
const partSize = 1024

// FollowTargets gives names the new addresses of their targets. It also makes the changes that earlier calls have postponed, or that have
// failed. Without any, it is fast.
func (u *Updater) FollowTargets(ctx context.Context, p *Provider) (Moved, error) {
	targets := p.Targets()
	ahead, isAhead := u.Shortcut.followers(p)
	due, jobs, isNews := u.dueTargets(targets, p.Followers(), ahead)
	if len(jobs) == 0 {
		return Moved{}, nil
	}
	snapshot, listErr := snapshotWithZonesOf(ctx, p, due) // if only some zones cannot be read, the records in the others are still changed
	for i := 0; i < len(due) && snapshot != nil; i++ {
		if len(isAhead) > 0 && !due[i].isAhead { // the last synchronization had a former version of their objects
			due[i].names = slices.DeleteFunc(slices.Clone(due[i].names), func(n Name) bool { return isAhead[n.Host] })
		}
		for _, part := range due[i].parts(p, targets) {
			part.addChanges(jobs[part.target], p, targets, snapshot)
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
func (u *Updater) dueTargets(
	targets *tree.Tree, followers *Followers, ahead []group,
) (due []group, jobs map[string]*job, isNews map[string]bool) {
	u.mu.Lock()
	defer u.mu.Unlock()
	jobs, isNews = map[string]*job{}, map[string]bool{}
	isFollowed, groups := map[string]bool{}, slices.Concat(followers.all(), ahead)
	for _, g := range groups {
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

	for _, g := range groups {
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

// parts divides a group. The names whose objects have got new addresses since the synchronization get these, if the target needs them.
func (g group) parts(p *Provider, targets *tree.Tree) (parts []group) {
	if objects := p.Objects(); objects != nil && g.Facts.Claims != nil && targets.Node(g.target).NeedsOwn() {
		var endpoints []*endpoint.Endpoint
		moved := group{Input: &Input{p.Rules, p.Facts(objects), func([]string) []*endpoint.Endpoint { return endpoints }}, target: g.target}
		g.names = slices.DeleteFunc(slices.Clone(g.names), func(n Name) bool {
			for _, old := range g.Facts.Claims.ByHost(n.Host) {
				if hasOnlyNewAddress(n.Host, old, old, objects) {
					moved.names, endpoints = append(moved.names, n), append(endpoints, endpointsOf(objects.ByRef(old.Ref), n.Host)...)
					return true
				}
			}
			return false
		})
		parts = append(parts, moved)
	}
	if g.isCompact || g.isPlain {
		return append(parts, g)
	}
	for names := range slices.Chunk(g.names, partSize) {
		parts = append(parts, group{Input: g.Input, target: g.target, names: names})
	}
	return parts
}

// addChanges lets the rules decide the names of a group again, with the present state of the targets.
func (g group) addChanges(j *job, p *Provider, targets *tree.Tree, snapshot *zones.Snapshot) {
	examples, like := g.examples(p, snapshot)
	facts, hosts := g.Facts, hostsOf(examples)
	facts.Targets, facts.AcceptsEditedTargets = targets, true
	result := p.decide(g.Rules, p.withZones(g.Rules, facts, snapshot), g.Endpoints(hosts), hosts)
	for i, n := range g.names {
		if d := result.decisions[like[i]]; d != nil && d.Follows == g.target {
			j.add(p, n, result.valuesOf(like[i]), snapshot, func(r *backend.RRset) bool { return targets.HasHad(g.target, d.Own, r.Values) })
		}
	}
}

// examples returns the names that the rules must decide, and for each name of the group, the one with its result. Plain names with the
// same addresses share one, because the rules would take longer for all of them than a DNS server does.
func (g group) examples(p *Provider, snapshot *zones.Snapshot) (examples, like []Name) {
	if !g.isPlain {
		return g.names, g.names
	}
	first, like := map[string]Name{}, make([]Name, len(g.names))
	var key []byte
	for i, n := range g.names {
		key = append(key[:0], n.View...)
		for content, r := range snapshot.RRsets(p.Zones.Views.ByName[n.View], n.Host) {
			for k := 0; zones.IsAddressOrCNAME(r.Type) && k < len(r.Values); k++ {
				key = strconv.AppendInt(append(append(append(key, content.Zone...), r.SetID...), r.Values[k]...), int64(-r.TTL-1), 10)
			}
		}
		example, exists := first[string(key)]
		if !exists {
			example, first[string(key)], examples = n, n, append(examples, n)
		}
		like[i] = example
	}
	return examples, like
}

// snapshotWithZonesOf returns the current records, and takes at most half of the remaining time. It also tries to read the zones of
// these names that are hidden from external-dns because they were unreadable.
func snapshotWithZonesOf(ctx context.Context, p *Provider, groups []group) (*zones.Snapshot, error) {
	ctx, cancel := zones.WithHalfTime(ctx)
	defer cancel()
	snapshot, listErr := p.Zones.Current(ctx)
	if snapshot == nil || !snapshot.Zoning.HasUnused() {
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
