package controller

import (
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
)

// A zone can move between two DNSForwardings, whose rollouts reach a cluster in any order. Until the new one has written the zone, the
// cluster keeps the rule of the former one. Neither rollout waits for the other, because two zones can move in opposite directions.

// awaitsHandover reports whether the rollout must wait, because the spec has just dropped a zone that a cluster has. The edit that adds the
// zone to another DNSForwarding can still follow.
func (fwd *forwarding) awaitsHandover(now time.Time) bool {
	if now.Sub(fwd.newestSeen) >= handoverGrace {
		return false
	}
	specified := sets.New(zonesOf(fwd.newest)...)
	for _, status := range fwd.clusters {
		if !specified.HasAll(zonesOf(fwd.revisions[status.Revision])...) {
			return true
		}
	}
	return false
}

// noteMovingZones updates the rules that each cluster keeps for zones that have moved to other DNSForwardings.
func (fwd *forwarding) noteMovingZones(all []*forwarding) {
	for id, status := range fwd.clusters {
		former := status.MovingRules
		if isAttempted(status) {
			former = slices.Concat(former, fwd.revisions[status.Unwritten.Previous].Rules)
		}
		if len(former) == 0 {
			continue
		}

		status.MovingRules = nil
		covered := zonesOf(fwd.revisions[status.Revision])
		for _, rule := range former {
			rule.Zones = slices.DeleteFunc(slices.Clone(rule.Zones), func(zone string) bool {
				isAwaited := slices.ContainsFunc(all, func(other *forwarding) bool { return other != fwd && other.willWrite(id, zone) })
				return !isAwaited || slices.Contains(covered, zone)
			})
			if len(rule.Zones) > 0 {
				status.MovingRules = append(status.MovingRules, rule)
				covered = append(covered, rule.Zones...)
			}
		}
	}
}

// willWrite reports whether fwd specifies a zone for a cluster, and has not written it yet.
func (fwd *forwarding) willWrite(id, zone string) bool {
	status := fwd.clusters[id]
	if status == nil || !fwd.applies() || !isMember(status) || !slices.Contains(zonesOf(fwd.newest), zone) {
		return false
	}
	written := status.Revision
	if isAttempted(status) {
		written = status.Unwritten.Previous
	}
	return !slices.Contains(zonesOf(fwd.revisions[written]), zone)
}

// withMovingRules adds the moving rules of the contributions. They are used like leaving ones: only if no other contribution has the zone.
func withMovingRules(contributions []contribution) []contribution {
	all := slices.Clone(contributions)
	for _, c := range contributions {
		if len(c.moving) > 0 {
			all = append(all, contribution{revision: v1alpha1.Revision{Rules: c.moving}, isLeaving: true})
		}
	}
	return all
}
