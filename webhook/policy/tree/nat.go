package tree

import (
	"errors"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/claim/privateip"
	"github.com/spokedns/spokedns/webhook/policy/nat"
	"github.com/spokedns/spokedns/webhook/policy/recordvalue"
)

// NAT maps the addresses of an object one to one. It has the destination of each source.
type NAT map[string]string

func (m NAT) traits() Traits { return m.parse(validation{Errors: new(setting.Errors)}) }

func (m NAT) validate(v validation) { m.parse(v) }

func (m NAT) parse(v validation) Traits {
	t := Traits{Mapping: &nat.Table{}, UsesOwn: true}
	var texts []string
	spellings := map[netip.Prefix]string{}
	for _, from := range slices.Sorted(maps.Keys(m)) {
		field, to := v.path+"."+from, m[from]
		if to == "" { // Helm passes on the null with which a values file removes a key
			continue
		}
		texts = append(texts, from+" as "+to)
		source, err := parseAddressOrPrefix(from)
		if err != nil {
			v.Add(field, from, "the source "+err.Error())
			continue
		}
		if other, isDuplicate := spellings[source]; isDuplicate {
			v.Add(field, from, "is the same source as "+other+"; remove one")
			continue
		}
		spellings[source] = from

		destination, err := parseAddressOrPrefix(to)
		if err == nil {
			err = t.Mapping.Add(source, destination)
		}
		if err != nil {
			v.Add(field, to, err.Error())
		}
		t.MayBePrivate = t.MayBePrivate || privateip.Is(destination.Addr())
	}
	if t.Text = strings.Join(texts, ", "); t.Text == "" {
		v.Add(v.path, "{}", "must have at least one mapping, such as 10.20.0.0/29: 203.0.113.0/29")
	}
	return t
}

func parseAddressOrPrefix(text string) (netip.Prefix, error) {
	p, err := recordvalue.ParsePrefix(text)
	if err != nil && !p.IsValid() { // for a range with a mistake, the error of ParsePrefix is more specific
		return p, errors.New("must be an address like 10.20.1.7, or a range like 10.20.0.0/29 or fd00:20::/64")
	}
	return p, err
}

func (NAT) derive(n *Node, q query) Value {
	var mapped, unmapped []string
	for _, value := range q.Own {
		if address, ok := n.Mapping.Map(value); ok {
			mapped = append(mapped, address)
		} else if !q.isMember { // otherwise, another member may have an address for it
			unmapped = append(unmapped, value)
		}
	}
	v := ValueOf(mapped)
	v.Unmapped = unmapped
	return v
}
