package preview

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/claim/privateip"
	"github.com/spokedns/spokedns/webhook/status"
)

// maxDroppedNotes limits the notes of PublishedDespiteDrop for each view.
const maxDroppedNotes = 5

// warnings returns the warnings about names, followed by the warnings about the configuration.
func (p *Plan) warnings() (all []string) {
	for i := range p.Views {
		v := &p.Views[i]
		if hosts := v.hosts(v.makesPublic); len(hosts) > 0 {
			all = append(all, fmt.Sprintf("%s PUBLIC in view %s: %s",
				Counted(len(hosts), "name becomes", "names become"), v.Name, strings.Join(hosts, ", ")))
		}
		if hosts := v.hosts(p.isDroppedForUnknownAddress); v.Public && len(hosts) > 0 {
			all = append(all, fmt.Sprintf("%s PUBLIC in view %s with another address than the assumed %s; plan with the expected --address: %s",
				Counted(len(hosts), "name may be", "names may be"), v.Name, p.Assumed, strings.Join(hosts, ", ")))
		}
		all = slices.Concat(all, v.answeredByWildcard(), v.conflicts())
	}
	return append(all, p.Warnings...)
}

// PrivateAddresses returns a warning if a view publishes private addresses, although its zones are probably public. If these addresses are
// only assumed, it returns a note instead. advice is what users can do about them.
func (p *Plan) PrivateAddresses(v *View, advice string) (warnings, notes []string) {
	var known, assumed []string
	for i := range v.Names {
		n := &v.Names[i]
		address := firstPrivate(n.After)
		switch _, isAssumed := p.Placeholders.Lookup(address); {
		case !n.State.IsWritten() || address == "":
		case isAssumed:
			assumed = append(assumed, n.Host)
		default:
			known = append(known, n.Host+" ("+address+")")
		}
	}
	describe := func(verb string, hosts []string) []string {
		return []string{fmt.Sprintf("view %s %s private addresses for %s, such as %s. %s",
			v.Name, verb, Counted(len(hosts), "name", "names"), hosts[0], advice)}
	}
	switch {
	case len(known) > 0:
		return describe("publishes", known), nil
	case len(assumed) > 0:
		return nil, describe("may publish", assumed)
	}
	return nil, nil
}

// firstPrivate returns the first private address in some records, or "".
func firstPrivate(records []status.Record) string {
	for _, r := range addressRecords(records) {
		for _, value := range r.Values {
			if address, err := netip.ParseAddr(value); err == nil && privateip.Is(address) {
				return value
			}
		}
	}
	return ""
}

// hosts returns the selected host names.
func (v *View) hosts(selected func(*Name) bool) (hosts []string) {
	for i := range v.Names {
		if selected(&v.Names[i]) {
			hosts = append(hosts, v.Names[i].Host)
		}
	}
	return hosts
}

// PublishedDespiteDrop returns a note for each name that the view publishes, although it drops an object with that name. That is no
// warning, because split-horizon DNS often has one object for each view. For a cluster, only names with new values get a note.
func (p *Plan) PublishedDespiteDrop(v *View) (all []string) {
	for i := range v.Names {
		n := &v.Names[i]
		isRelevant := n.Action == Create || n.Action == Change || p.isOfManifests()
		if isRelevant && len(n.Dropped) > 0 && hasAddress(n.After) {
			others := slices.DeleteFunc(slices.Clone(n.Claims), func(object string) bool { return slices.Contains(n.Dropped, object) })
			all = append(all, fmt.Sprintf("view %s drops %s, but publishes its name %s for %s",
				v.Name, strings.Join(n.Dropped, ", "), n.Host, cmp.Or(strings.Join(others, ", "), "another object")))
		}
	}
	if more := len(all) - maxDroppedNotes; more > 1 { // a summary of one note would save no line
		all = append(all[:maxDroppedNotes], fmt.Sprintf("view %s publishes %d more names of objects that it drops", v.Name, more))
	}
	return all
}

// conflicts returns a warning if objects request values for one name that cannot all be published.
func (v *View) conflicts() []string {
	var all []string
	for i := range v.Names {
		if n := &v.Names[i]; n.Conflict != "" && n.Action.followsDecision() {
			all = append(all, n.Host+": "+n.Conflict)
		}
	}
	if all == nil {
		return nil
	}
	return []string{fmt.Sprintf("view %s has conflicting requests for %s, such as %s", v.Name, Counted(len(all), "name", "names"), all[0])}
}

// answeredByWildcard returns a warning for each wildcard in the view that covers dropped names.
func (v *View) answeredByWildcard() (all []string) {
	wildcards := v.hosts(func(n *Name) bool { return strings.HasPrefix(n.Host, "*.") && hasAddress(n.After) })
	for _, wildcard := range wildcards {
		suffix := strings.TrimPrefix(wildcard, "*")
		covered := v.hosts(func(n *Name) bool {
			return n.Action == Drop && len(n.After) == 0 && strings.HasSuffix(n.Host, suffix)
		})
		if len(covered) > 0 {
			all = append(all, fmt.Sprintf("view %s publishes %s, which also answers for %s, such as %s",
				v.Name, wildcard, Counted(len(covered), "dropped name", "dropped names"), covered[0]))
		}
	}
	return all
}

// makesPublic reports whether the view is public, and a name is new in it or gets its first address.
func (v *View) makesPublic(n *Name) bool {
	if !v.Public {
		return false
	}
	getsFirstAddress := n.Action == Change && !hasAddress(n.Before) && hasAddress(n.After)
	return n.Action == Create || getsFirstAddress
}

func hasAddress(records []status.Record) bool { return slices.ContainsFunc(records, isAddress) }

func isAddress(r status.Record) bool { return r.Type == "A" || r.Type == "AAAA" || r.Type == "CNAME" }
