package zones

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim/zonesource"
	"github.com/spokedns/spokedns/webhook/view/problem"
)

// Problem returns a problem of the zone.
func (zone ViewZone) Problem(kind problem.Kind, message string) problem.Problem {
	return problem.Problem{Kind: kind, View: zone.View.Name, Zone: zone.Zone, Message: message}
}

// FailedRequest returns the problem for a failed operation. If kind stops changes, and the service denies access, it is AccessDenied.
func (zone ViewZone) FailedRequest(kind problem.Kind, operation string, failure backend.Kind, message string) problem.Problem {
	if failure == backend.Denied && kind.StopsChanges() {
		kind = problem.AccessDenied
	}
	p := zone.Problem(kind, message)
	p.Operation, p.Failure = operation, failure.String()
	return p
}

// Problems returns what is wrong with the zones now.
func (z *Lister) Problems() (all []problem.Problem) {
	z.listFailure.mu.Lock()
	paused := ""
	if f := &z.listFailure; f.why != nil {
		paused = fmt.Sprintf("changes have been paused since %s, because a zone cannot be read: %v", Stamp(f.since), f.why)
	}
	z.listFailure.mu.Unlock()

	for zone, m := range z.Zoning().Of {
		all = append(all, z.readProblems(zone, m, paused)...)
		if !m.isUpdated() && !m.IsPending() {
			all = append(all, zone.Problem(problem.ZoneWaits, fmt.Sprintf("view %s, zone %s waits: %s", zone.View.Name, zone.Zone, m.Waits)))
		}
	}
	if paused != "" && !slices.ContainsFunc(all, func(p problem.Problem) bool { return p.Message == paused }) {
		all = append(all, problem.Problem{Kind: problem.SynchronizationFails, Message: paused})
	}
	if last := z.last.Load(); last != nil {
		for i := range last.Contents {
			if content := &last.Contents[i]; content.misnamed.records > 0 {
				message := fmt.Sprintf("view %s, zone %s: %s", content.View.Name, content.Zone, content.misnamed)
				found := content.Problem(problem.PrefixDiffers, message)
				found.Fix, found.Cause = "set that flag, or run `spokedns takeover`", fmt.Sprintf("names owner %q", z.Registry.Owner())
				all = append(all, found)
			}
		}
	}
	for key, server := range z.allExcludedServers() {
		all = append(all, problem.Problem{Kind: problem.Degraded, View: key.view, Message: fmt.Sprintf("view %s is %s", key.view, server)})
	}
	return problem.Sorted(all)
}

// readProblems returns why a zone cannot be read. paused is the message if that stops all zones, or "".
func (z *Lister) readProblems(zone ViewZone, m Membership, paused string) (all []problem.Problem) {
	unread, unreachable := z.outages.of(zone)
	for _, message := range unreachable {
		all = append(all, zone.FailedRequest(problem.ZoneUnreadable, problem.List, backend.Temporary, message))
	}
	if unread.why == nil {
		return all
	}
	message := cmp.Or(paused, fmt.Sprintf("view %s, zone %s cannot be read since %s, so its records stay as they are: %v",
		zone.View.Name, zone.Zone, Stamp(unread.since), unread.why))
	kind := problem.ZoneUnreadable
	if m.hasObject() && m.Found.State == zonesource.Unready { // its servers are not expected to have it yet
		kind = problem.RequestsFail
	}
	return append(all, zone.FailedRequest(kind, problem.List, backend.KindOf(unread.why), message))
}
