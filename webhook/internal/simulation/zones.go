package simulation

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/internal/externaldns"
	"github.com/spokedns/spokedns/webhook/internal/manifest"
	"github.com/spokedns/spokedns/webhook/internal/preview"
	"github.com/spokedns/spokedns/webhook/ownership"
	"github.com/spokedns/spokedns/webhook/view"
)

// Zones are the RRsets of all zones of a view before and after the simulated changes.
type Zones struct{ Before, After []backend.RRset }

// Zones returns the zones by view.
func (s *Simulation) Zones(ctx context.Context) (map[string]Zones, error) {
	all := map[string]Zones{}
	for i, v := range s.Configuration().Views {
		before, after, err := s.ZoneCopy(i).Zones(ctx)
		if err != nil {
			return nil, err
		}
		all[v.Name] = Zones{before, after}
	}
	return all, nil
}

// Preview returns the changes of each name. They are compared with the result of another simulation, or with the zones if other is nil.
func (s *Simulation) Preview(ctx context.Context, other map[string]Zones) (*preview.Plan, error) {
	zones, err := s.Zones(ctx)
	if err != nil {
		return nil, err
	}
	p := &preview.Plan{}
	for _, note := range []string{s.note, s.OtherOwner(zones), s.OutsideZones(), s.ignoredKind()} {
		if note != "" {
			p.Notes = append(p.Notes, note)
		}
	}
	for _, warning := range s.ExternalDNS.Warnings() {
		p.Notes = append(p.Notes, "external-dns: "+warning)
	}
	for _, doubt := range s.Configuration().Policy().Doubts() {
		p.Warnings = append(p.Warnings, doubt.Error())
	}
	names := s.Names(zones)
	for i, v := range s.Configuration().Views {
		before := zones[v.Name].Before
		if other != nil {
			before = other[v.Name].After
		}
		if v.ZonesFrom != nil && len(s.ZoneCopy(i).Names()) == 0 {
			p.Notes = append(p.Notes, "view "+v.Name+" has its zones from DNSZones, and there are none: with --file, add the manifests with them")
		}
		changed, others := preview.Of(names[v.Name], before, zones[v.Name].After, s.settings.Unfilled)
		p.Views = append(p.Views, preview.View{
			Name:    v.Name,
			Zones:   s.ZoneCopy(i).Names(),
			Backend: v.Backend.Kind,
			Empty:   s.settings.EmptyZones && s.settings.Earlier == nil,
			Public:  v.Addresses.Public(),
			Names:   changed,
			Others:  others,
		})
	}
	return p, nil
}

// OtherOwner describes the owner of most names if external-dns owns none, and the user has not set its owner ID. It is "" otherwise.
func (s *Simulation) OtherOwner(zones map[string]Zones) string {
	count, example := map[string]int{}, map[string]string{} // by owner ID
	for _, z := range zones {
		for _, r := range z.Before {
			if owner := ownership.OwnerOf(r.Type, r.Values); owner != "" {
				count[owner]++
				example[owner] = max(example[owner], r.Name)
			}
		}
	}
	if s.ownerKnown || len(count) == 0 || count[s.ExternalDNS.OwnerID()] > 0 {
		return ""
	}
	most := slices.MaxFunc(slices.Sorted(maps.Keys(count)), func(a, b string) int { return cmp.Compare(count[a], count[b]) })
	return fmt.Sprintf("%s owned by %q (see %s), none by %q. Select your external-dns with --like=deployment/NAME, or pass its flags after --",
		preview.Counted(count[most], "name is", "names are"), most, example[most], s.ExternalDNS.OwnerID())
}

// OutsideZones describes the requested names that are in no zone. It is "" if there are none.
func (s *Simulation) OutsideZones() string {
	count, example := 0, ""
	for host := range claim.Hosts(s.Watcher().Snapshot()) {
		if s.Current().Provider().Explain(host) == nil {
			count++
			example = max(example, host)
		}
	}
	if count == 0 {
		return ""
	}
	return preview.Counted(count, "name is", "names are") + " in none of the zones, such as " + example
}

// ignoredKind describes a kind in the manifests that a rule with evenWithoutAddress would publish if it were watched. It is "" if there is
// none. Services and Gateways do not count, because most of them request no name.
func (s *Simulation) ignoredKind() string {
	if s.settings.Manifests == nil || !s.Configuration().Policy().IncludesWithoutAddress() {
		return ""
	}
	for _, found := range s.settings.Manifests().Kinds() {
		kind := strings.ToLower(found.Kind)
		if _, why := s.Watcher().Snapshot().Watched(kind); why == claim.NotWanted && kind != "service" && kind != "gateway" {
			return fmt.Sprintf("objects of kind %s are ignored: add %s to kubernetes.kinds, or %s to the chart's externalDNS.sources",
				found.Kind, kind, claim.Source(kind))
		}
	}
	return ""
}

// Names returns all names by view: the requested ones, and those that exist in the zones.
func (s *Simulation) Names(zones map[string]Zones) map[string][]view.Name {
	provider, names, added := s.Current().Provider(), map[string][]view.Name{}, map[string]bool{}
	add := func(host string) {
		for _, n := range s.ExplainName(host) {
			names[n.View], added[n.Host] = append(names[n.View], n), true
		}
	}
	for _, host := range provider.Hosts() {
		add(host)
	}
	for host := range s.ExternalDNS.InvalidRecords() {
		if !added[host] {
			add(host)
		}
	}
	for _, z := range zones {
		for _, r := range z.Before {
			if !added[r.Name] && !ownership.Noted(r.Type, r.Values) {
				add(r.Name)
			}
		}
	}
	return names
}

// ExplainName returns the state of a name in each view, including what external-dns skips or ignores without telling the webhook.
func (s *Simulation) ExplainName(host string) []view.Name {
	var ignored []string
	for _, c := range s.Watcher().Snapshot().ByHost(host) {
		if why := externaldns.InvalidTTL(c); why != "" && c.Names(host) {
			ignored = append(ignored, why)
		}
	}
	names, invalid := s.Current().Provider().Explain(host), s.ExternalDNS.InvalidRecords()[host]
	for i := range names {
		n := &names[i]
		n.Doubts = slices.Concat(n.Doubts, ignored)
		switch {
		case invalid == "":
		case n.State == view.Unasked:
			n.State, n.Why = view.Refused, invalid
		case n.State == view.Leaving:
			n.Why = invalid
		default:
			n.Doubts = append(n.Doubts, invalid)
		}
	}
	return names
}

// AssumedAddresses returns a note if objects of manifests have no address and got the given one.
func AssumedAddresses(objects *manifest.Objects, address netip.Addr) []string {
	count := len(objects.WithAssumedAddress)
	if count == 0 {
		return nil
	}
	return []string{fmt.Sprintf("%s no address yet, such as %s: planned with address %s (--address)",
		preview.Counted(count, "object has", "objects have"), objects.WithAssumedAddress[0], address)}
}
