package content

import (
	"cmp"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// Foreign is an RRset that another program has created.
type Foreign struct {
	backend.RRset
	// Namespace is that of the object for which external-dns has published the RRset, or empty.
	Namespace string
}

// ForeignIn returns the RRsets of a server that are not ours, sorted. live must contain all RRsets of the zone.
func ForeignIn(live []backend.RRset, ours func(backend.Key) bool) []Foreign {
	sets, owners := byKey(live), readOwners(live, nil, ours)
	var all []Foreign
	for _, set := range live {
		if ours(set.Key) {
			continue
		}
		foreign := Foreign{RRset: set}
		if owned := owners.find(set.Key); owned != nil {
			foreign.Namespace = namespaceIn(sets[backend.Key{Name: owned.Text, Type: "TXT"}])
		}
		all = append(all, foreign)
	}
	slices.SortFunc(all, func(a, b Foreign) int { return CompareKeys(a.Key, b.Key) })
	return all
}

// namespaceIn returns the namespace of the object in an ownership record, or "". set may be nil.
func namespaceIn(set *backend.RRset) string {
	if set == nil {
		return ""
	}
	_, resource, _ := strings.Cut(strings.Join(set.Values, ","), "external-dns/resource=")
	resource, _, _ = strings.Cut(resource, ",")
	const kindNamespaceAndName = 3
	if parts := strings.Split(resource, "/"); len(parts) == kindNamespaceAndName {
		return parts[1]
	}
	return ""
}

// foreignHolders returns the hosts that other programs have published. They belong to the zone's namespace, unless theirs is known.
func foreignHolders(z *v1alpha1.DNSZone, sets []Foreign) []holder {
	var known, unknown []holder
	for _, set := range sets {
		host := hostIn(z.Spec.ZoneName, set.Key)
		if set.Name != host && set.Name != "*."+host {
			continue // a team may get its certificate before it publishes the host
		}
		h := holder{host: host, namespace: cmp.Or(set.Namespace, z.Namespace), origin: byProgram, foreign: set.Key}
		if set.Namespace != "" {
			known = append(known, h)
		} else {
			unknown = append(unknown, h)
		}
	}
	return append(known, unknown...)
}

// foreignValues returns the values of an RRset in the result of ForeignIn, or nil.
func foreignValues(sets []Foreign, key backend.Key) []string {
	if i, found := slices.BinarySearchFunc(sets, key, func(set Foreign, key backend.Key) int { return CompareKeys(set.Key, key) }); found {
		return sets[i].Values
	}
	return nil
}
