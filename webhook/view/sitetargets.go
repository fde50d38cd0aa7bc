package view

import (
	"maps"

	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// siteTargets maps each name to which a rule gave a site's address in the last Adjust to the target of that rule, such as "hub". If the
// target needs the values of the name's objects, they follow after a space.
type siteTargets map[hostKey]string

// targetAfter returns the target of a name after a decision, or "".
// A held name keeps its last target, so that a failover still replaces a dead address.
// A paused name does not, because the operator may have chosen that address.
func (t siteTargets) targetAfter(d *policy.Decision) string {
	lacksInformation := d.Action == policy.Hold && d.Detail != nil && d.Detail.Reason != "" && !d.Detail.Paused
	if d.Site == "" && lacksInformation {
		return t[hostKey{d.View, d.Host}]
	}
	if d.Own != "" {
		return d.Site + " " + d.Own
	}
	return d.Site
}

// isUnchangedBy reports whether the decisions give a site's address to exactly the names in t, with the same targets. withTarget is the
// number of names to which they give one.
func (t siteTargets) isUnchangedBy(decisions []policy.Decision) (isUnchanged bool, withTarget int) {
	unchanged := 0
	for i := range decisions {
		d := &decisions[i]
		target := t.targetAfter(d)
		if target == "" {
			continue
		}
		withTarget++
		if t[hostKey{d.View, d.Host}] == target {
			unchanged++
		}
	}
	return withTarget == unchanged && withTarget == len(t), withTarget
}

// nextSiteTargets returns the names with a site's address, or last if nothing has changed.
func nextSiteTargets(decisions []policy.Decision, last siteTargets) siteTargets {
	isUnchanged, withTarget := last.isUnchangedBy(decisions)
	if isUnchanged {
		return last
	}

	names := make(siteTargets, withTarget)
	for i := range decisions {
		d := &decisions[i]
		if target := last.targetAfter(d); target != "" {
			names[hostKey{d.View, d.Host}] = target
		}
	}
	return names
}

// siteTargetsOf returns which names have a site's address. Names in zones that cannot be read now are kept, because they have no decision.
func siteTargetsOf(decisions []policy.Decision, last siteTargets, views *zones.Views, snapshot *zones.Snapshot) siteTargets {
	names := nextSiteTargets(decisions, last)
	if !snapshot.Zoning.HasUnused() {
		return names
	}
	names = maps.Clone(names) // it may be last, which must not be modified
	for at, target := range last {
		v := views.ByName[at.view]
		if v == nil {
			continue
		}
		if zone, isInUse := snapshot.Zoning.ZoneOf(v, at.name); zone != "" && !isInUse {
			names[at] = target
		}
	}
	return names
}
