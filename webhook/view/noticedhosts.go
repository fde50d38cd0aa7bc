package view

import (
	"slices"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
)

// NoticedHosts are the hosts that need a report, although only the request of external-dns shows that.
type NoticedHosts struct {
	Outside  map[string]bool        // they are in no zone. Other such hosts may be meant for another installation
	Unlisted map[claim.Ref][]string // their objects do not have them, because a template of external-dns has added them
}

// hostsToReport returns the NoticedHosts of an Adjust. unusual are its names that are obstructed or kept.
func (a *adjusting) hostsToReport(unusual []requestedName) *NoticedHosts {
	hosts, objects := &NoticedHosts{Outside: map[string]bool{}, Unlisted: map[claim.Ref][]string{}}, a.known.Claims
	if objects == nil {
		return hosts
	}
	add := func(object claim.Ref, host string) {
		isWatched, _ := objects.Watched(object.Kind)
		if c := objects.ByRef(object); isWatched && (c == nil || !c.Requests(host)) && !slices.Contains(hosts.Unlisted[object], host) {
			hosts.Unlisted[object] = append(hosts.Unlisted[object], host)
		}
	}
	for _, o := range a.outside {
		hosts.Outside[o.Host] = true
		unusual = append(unusual, requestedName{hostKey{name: o.Host}, o.Object})
	}
	for _, n := range unusual {
		if object, ok := claim.ParseRef(n.object); ok {
			add(object, n.name)
		}
	}
	unpublished := a.results.current().unpublished
	for i := range a.special {
		d := &a.special[i]
		hasWarning := d.Detail != nil && (d.Action == policy.Hold || d.Detail.InNoView != "" || len(d.Detail.Ignored) > 0)
		if unpublished[d.Host] || hasWarning && !a.round.isUsualLag(d) {
			for _, c := range d.Claims {
				add(c.Ref, d.Host)
			}
		}
	}
	return hosts
}
