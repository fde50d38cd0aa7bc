package dryrun

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/dryrun/externaldns"
	"github.com/spokedns/spokedns/webhook/dryrun/preview"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/status/finding"
)

// OtherOwner describes the owner ID that has the most names, if the simulated external-dns owns no name and the user has not set an owner
// ID. Otherwise it returns "".
func (s *Session) OtherOwner(zones map[string]Zones) string {
	count, example := map[string]int{}, map[string]string{} // by owner ID
	for _, z := range zones {
		for _, r := range z.Before {
			if owner := ownership.OwnerOf(r.Type, r.Values); owner != "" {
				count[owner]++
				example[owner] = max(example[owner], r.Name) // max makes the choice independent of the order
			}
		}
	}
	if s.ownerKnown || len(count) == 0 || count[s.ExternalDNS.OwnerID()] > 0 {
		return ""
	}

	byCount := func(a, b string) int { return cmp.Compare(count[a], count[b]) }
	mainOwner := slices.MaxFunc(slices.Sorted(maps.Keys(count)), byCount)
	return fmt.Sprintf("%s owned by %q (see %s), none by %q. Select your external-dns with --like=deployment/NAME, or pass its flags after --",
		preview.Counted(count[mainOwner], "name is", "names are"), mainOwner, example[mainOwner], s.ExternalDNS.OwnerID())
}

// OutsideZones describes the requested names that are in no zone. It is "" if there are none.
func (s *Session) OutsideZones() string { return s.outsideZones(nil) }

// outsideZones implements OutsideZones. byView may have names that are already known to be in a zone, which saves looking them up.
func (s *Session) outsideZones(byView map[string][]status.Name) string {
	isInside := map[string]bool{}
	for _, names := range byView {
		for i := range names {
			isInside[names[i].Host] = true
		}
	}
	count, example := 0, ""
	for host := range s.rules.RequestedHosts(s.Watcher().Snapshot()) {
		if !isInside[host] && !s.isInZoneOfAView(host) {
			count++
			example = max(example, host) // max makes the choice independent of the order
		}
	}
	if count == 0 {
		return ""
	}
	return preview.Counted(count, "name is", "names are") + " in none of the zones, such as " + example
}

func (s *Session) isInZoneOfAView(host string) bool {
	return s.Judge().Explain(host) != nil
}

// ignoredKinds describes the kinds with host names in the manifests that neither external-dns nor the webhook reads. Gateways do not count,
// because their routes request the names.
func (s *Session) ignoredKinds() (notes []string) {
	if s.settings.Manifests == nil {
		return nil
	}
	seen := map[string]bool{"gateway": true}
	for _, object := range s.settings.Manifests().WithHosts() {
		kind := claim.KindOf(object.Kind)
		if seen[kind] {
			continue
		}
		seen[kind] = true
		_, whyUnwatched := s.Watcher().Snapshot().Watched(kind)
		source := claim.Source(kind)
		if whyUnwatched == claim.NotWanted && !slices.Contains(externaldns.FlagValues(s.flags, "source"), source) {
			notes = append(notes, fmt.Sprintf("objects of kind %s are ignored: add %s to kubernetes.kinds, or %s to the chart's externalDNS.sources",
				object.Kind, kind, source))
		}
	}
	return notes
}

// gatewayAnnotations returns a warning for each name that is only in the annotation of a Gateway.
func (s *Session) gatewayAnnotations() (warnings []string) {
	if s.settings.Manifests == nil {
		return nil
	}
	hosts := s.settings.Manifests().GatewayHostnames()
	for _, host := range slices.Sorted(maps.Keys(hosts)) {
		if len(finding.Requesters(s.Watcher().Snapshot(), host)) == 0 && s.isInZoneOfAView(host) {
			warnings = append(warnings, fmt.Sprintf("%s is not published, because external-dns does not read the hostname annotation of %s: "+
				"put it on a route, or into spec.infrastructure.annotations for the Gateway's Service", host, hosts[host]))
		}
	}
	return warnings
}

// missingZones returns a warning if the views have searched their services, and none has found a zone.
func (s *Session) missingZones() (warnings []string) {
	for i, v := range s.Configuration().Views {
		if len(s.ZoneCopy(i).Names()) > 0 {
			return nil
		}
		if v.FindsZonesAtService() && !s.settings.EmptyZones {
			warnings = []string{"no view has found a zone, so nothing is published: correct the domainFilter or the backend"}
		}
	}
	return warnings
}
