package preview

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/status"
)

func sameRecord(a, b status.Record) bool {
	return sameValues(a, b) && a.TTL == b.TTL && maps.Equal(a.Properties, b.Properties)
}

func sameValues(a, b status.Record) bool {
	return a.Type == b.Type && a.SetID == b.SetID && slices.Equal(a.Values, b.Values)
}

// change describes the existing and the new records.
func (n *Name) change() string {
	switch {
	case n.Action == Change && slices.EqualFunc(n.Before, n.After, sameValues):
		return changedSettings(n.Before, n.After)
	case n.Action == Change:
		return values(n.Before) + " → " + values(n.After)
	case n.Action == Delete:
		return values(n.Before)
	case len(n.After) == 0:
		return "-"
	}
	return values(n.After)
}

// changedSettings describes records that keep their values, such as "203.0.113.10 (blue), aws/weight 100 → 0". Consecutive records with the
// same differences are listed together.
func changedSettings(before, after []status.Record) string {
	var groups, group []string
	for i, r := range after {
		changes := differences(before[i], r)
		group = append(group, describe(r, nil))
		nextIsAlike := i+1 < len(after) && slices.Equal(changes, differences(before[i+1], after[i+1]))
		if !nextIsAlike {
			groups = append(groups, strings.Join(slices.Concat(group, changes), ", "))
			group = nil
		}
	}
	return strings.Join(groups, "; ")
}

// differences returns the old and the new value of the TTL and of each property, if they differ.
func differences(before, after status.Record) (all []string) {
	if before.TTL != after.TTL {
		all = append(all, "TTL "+ttl(before)+" → "+ttl(after))
	}
	both := map[string]string{}
	maps.Copy(both, before.Properties)
	maps.Copy(both, after.Properties)
	for _, name := range slices.Sorted(maps.Keys(both)) {
		old, planned := property(before, name), property(after, name)
		if old != planned {
			all = append(all, name+" "+old+" → "+planned)
		}
	}
	return all
}

// ttl describes the TTL of a record. With 0, the DNS service chooses it.
func ttl(r status.Record) string {
	if r.TTL == 0 {
		return "not set"
	}
	return strconv.FormatInt(r.TTL, 10)
}

// property describes the value of a property. It quotes values that are empty, or have spaces or control characters.
func property(r status.Record, name string) string {
	value, isSet := r.Properties[name]
	switch {
	case !isSet:
		return "not set"
	case value == "" || strings.ContainsFunc(value, func(c rune) bool { return c <= ' ' }):
		return fmt.Sprintf("%q", value)
	}
	return value
}

// values returns, for example, "203.0.113.10, 2001:db8::10".
func values(records []status.Record) string {
	var parts []string
	for _, r := range records {
		parts = append(parts, describe(r, slices.Sorted(maps.Keys(r.Properties))))
	}
	return strings.Join(parts, ", ")
}

// describe returns, for example, "CNAME lb.example.net (blue, aws/weight=100)" with the named properties. IP addresses have no type.
func describe(r status.Record, properties []string) string {
	text := shorten(strings.Join(r.Values, ", "), maxValues)
	hasIPAddresses := (r.Type == "A" || r.Type == "AAAA") && r.Properties[backend.AttrAlias] != "true"
	if !hasIPAddresses {
		text = r.Type + " " + text
	}
	var settings []string
	if r.SetID != "" {
		settings = append(settings, r.SetID)
	}
	for _, name := range properties {
		settings = append(settings, name+"="+property(r, name))
	}
	if len(settings) == 0 {
		return text
	}
	return text + " (" + strings.Join(settings, ", ") + ")"
}
