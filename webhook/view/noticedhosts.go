package view

import (
	"slices"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
)

// noticedHosts are the hosts that need a report, although only the request of external-dns shows that.
type noticedHosts struct {
	outside  map[string]bool        // they are in no zone. Other such hosts may be meant for another installation
	unlisted map[claim.Ref][]string // their objects do not have them, because a template of external-dns has added them
}

// noticedHostsOf returns the hosts of an Adjust. special and unpublished are those of adjusting and result. objects may be nil.
func noticedHostsOf(notices []Notice, special []policy.Decision, unpublished map[string]bool, objects claim.Facts) *noticedHosts {
	hosts := &noticedHosts{outside: map[string]bool{}, unlisted: map[claim.Ref][]string{}}
	if objects == nil {
		return hosts
	}
	add := func(object claim.Ref, host string) {
		isWatched, _ := objects.Watched(object.Kind)
		if c := objects.ByRef(object); isWatched && (c == nil || !c.Requests(host)) && !slices.Contains(hosts.unlisted[object], host) {
			hosts.unlisted[object] = append(hosts.unlisted[object], host)
		}
	}
	for i := range notices {
		n := &notices[i]
		if n.State == Unasked {
			hosts.outside[n.Host] = true
		}
		add(n.Object, n.Host)
	}
	for i := range special { // a dropped name only has a notice once
		if d := &special[i]; unpublished[d.Host] {
			for _, c := range d.Claims {
				add(c.Ref, d.Host)
			}
		}
	}
	return hosts
}
