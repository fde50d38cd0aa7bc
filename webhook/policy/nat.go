package policy

import (
	"errors"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/claim/privateip"
	"github.com/spokedns/spokedns/webhook/policy/nat"
)

// A target with nat has no values of its own. A rewrite to it selects the objects' own addresses as Keep does, and translates them when
// they are emitted. So it takes precedence like any rewrite, but needs the same information as Keep: see outcome.usesOwnAddresses.

// parseNAT compiles Target.NAT, and adds its mistakes to errs.
func parseNAT(mappings map[string]string, path string, errs *setting.Errors) *answer {
	mappings = maps.Clone(mappings)
	maps.DeleteFunc(mappings, func(_, to string) bool { return to == "" }) // Helm passes on the null with which a values file removes a key
	if len(mappings) == 0 {
		errs.Add(path, "{}", "must have at least one mapping, such as 10.20.0.0/29: 203.0.113.0/29")
	}
	a := &answer{nat: &nat.Table{}}
	spellings := map[netip.Prefix]string{}
	for _, from := range slices.Sorted(maps.Keys(mappings)) {
		field, to := path+"."+from, mappings[from]
		source, err := parseAddressOrPrefix(from)
		if err != nil {
			errs.Add(field, from, "the source "+err.Error())
			continue
		}
		if other, isDuplicate := spellings[source]; isDuplicate {
			errs.Add(field, from, "is the same source as "+other+"; remove one")
			continue
		}
		spellings[source] = from

		destination, err := parseAddressOrPrefix(to)
		if err == nil {
			err = a.nat.Add(source, destination)
		}
		if err != nil {
			errs.Add(field, to, err.Error())
		}
		a.private = a.private || privateip.Is(destination.Addr())
	}
	return a
}

func parseAddressOrPrefix(text string) (netip.Prefix, error) {
	p, err := parsePrefix(text)
	if err != nil && !p.IsValid() { // for a range with a mistake, the error of parsePrefix is more specific
		return p, errors.New("must be an address like 10.20.1.7, or a range like 10.20.0.0/29 or fd00:20::/64")
	}
	return p, err
}

func (t Target) validateNAT(path string, errs *setting.Errors) {
	if _, object := t.Follows(); object != nil || t.WANIP != nil || len(t.Static) > 0 {
		errs.Add(path+".nat", "", "set only one of static, wanIP, service, gateway and nat")
	}
	if t.Check != nil {
		errs.Add(path+".check", "", "has no effect with nat, because the addresses are those of the objects; use ready in the rule")
	}
	parseNAT(t.NAT, path+".nat", errs)
}

// validateWithNAT validates a rule whose target derives its addresses from those of the objects, as with nat.
func (r Rule) validateWithNAT(path string, errs *setting.Errors) {
	problem := "must be removed: target " + r.Target + " needs the address of an object"
	if r.EvenWithoutAddress {
		errs.Add(path+".evenWithoutAddress", "true", problem)
	}
	if r.EvenWithoutObject {
		errs.Add(path+".evenWithoutObject", "true", problem)
	}
}

// hasNAT reports whether a target needs the addresses of the objects, as with nat. Annotations can name it even if no rule does.
func (c Config) hasNAT() bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(c.Targets)), func(t Target) bool {
		return t.NAT != nil || t.HostPart != nil && t.HostPart.Address == "" || t.Resolve != nil && t.Resolve.Target == ""
	})
}

// translates reports whether the outcome is a rewrite to a target that needs the addresses of the objects.
func (o *outcome) translates() bool { return o.action == Rewrite && o.answer.usesOwn }

// usesOwnAddresses reports whether all addresses that the outcome publishes derive from those of the objects.
func (o *outcome) usesOwnAddresses() bool { return o.action == Keep || o.translates() }

// translates reports whether the host is rewritten to such a target.
func (v *verdict) translates() bool { return v.action == Rewrite && v.winner.translates() }

// usesOwnAddresses reports whether the host gets the addresses of its objects, unchanged or translated.
func (v *verdict) usesOwnAddresses() bool { return v.action == Keep || v.translates() }

// translate returns what the verdict's target maps the values of one record to, and stores the values without a mapping.
func (p *publisher) translate(values []string) (mapped []string) {
	if kept := p.keptIPv6(values); len(kept) > 0 {
		return kept
	}
	for _, value := range values {
		if address, ok := p.verdict.winner.answer.nat.Map(value); ok {
			mapped = append(mapped, address)
		} else {
			p.unmapped = append(p.unmapped, value)
		}
	}
	return sortedSet(mapped)
}

// noteUnmapped adds a message about the values that translate has left out.
func (p *publisher) noteUnmapped() {
	if len(p.unmapped) > 0 {
		p.verdict.addNote("target " + p.verdict.winner.answer.name + " has no mapping for " + strings.Join(sortedSet(p.unmapped), ", "))
	}
}

// withTranslations returns an object's addresses, and those to which any target maps them: the values by which its records are recognized.
func (p *Policy) withTranslations(own []string) []string {
	all := slices.Clip(own)
	for _, target := range p.targets {
		if target.nat == nil {
			continue
		}
		for _, value := range own {
			if address, ok := target.nat.Map(value); ok {
				all = append(all, address)
			}
		}
	}
	return all
}
