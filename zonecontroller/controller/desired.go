package controller

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/types"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/content"
)

// desired contains the RRsets that objects specify for a zone. It is immutable.
type desired struct {
	zone       types.NamespacedName
	soa        backend.RRset
	sets       []backend.RRset                        // without the SOA
	index      map[backend.Key]int                    // position of each RRset in sets
	inZoneSpec []backend.Key                          // specified by the DNSZone: SOA, NS and glue
	records    map[backend.Key][]types.NamespacedName // the DNSRecords of an RRset
	referrals  map[backend.Key]bool                   // only part of referrals, so never authoritative
	parts      map[types.NamespacedName]backend.RRset // what each DNSRecord contributes
	repeats    map[types.NamespacedName]backend.Key   // DNSRecords that only request what another namespace publishes
	faults     map[types.NamespacedName]content.Fault // rejected DNSRecords; parts has their last published version, if any
	children   content.Below                          // child zones that share a server with this zone
	hidden     map[backend.Key]*v1alpha1.DNSZone      // RRsets that are answered from a child zone instead
	tenures    content.Tenures

	unspecified []backend.RRset // the address of the name server, if no object specifies it
}

// newDesired combines the RRsets of a zone and of its records.
func newDesired(z *v1alpha1.DNSZone, records []v1alpha1.DNSRecord, history content.History, children content.Below) *desired {
	own, _ := content.Zone(z) // an accepted zone has no faults
	wanted, faults := history.Records(z, records)
	d := &desired{
		zone:  keyOf(z),
		index: make(map[backend.Key]int, len(own)+len(wanted.Sets)), sets: make([]backend.RRset, 0, len(own)+len(wanted.Sets)),
		records: wanted.Of, parts: wanted.Parts, repeats: wanted.Repeats, referrals: wanted.Delegated, faults: faults, children: children,
		tenures: wanted.Tenures,
	}
	for _, set := range own {
		d.inZoneSpec = append(d.inZoneSpec, set.Key)
		if set.Type == "SOA" {
			d.soa = set
		} else {
			d.sets = append(d.sets, set)
		}
	}
	d.sets = append(d.sets, wanted.Sets...)
	for i := range d.sets {
		d.index[d.sets[i].Key] = i
	}
	// Hidden records are published nevertheless, because they are needed after the zone below is deleted.
	d.hidden = children.Hide(z.Spec.ZoneName, d.sets)
	return d
}

// withPrimaryAddress returns a copy that also has the result of content.PrimaryAddress.
func (d *desired) withPrimaryAddress(address []backend.RRset) *desired {
	if len(address) == 0 {
		return d
	}
	with := *d
	with.sets, with.index, with.inZoneSpec = slices.Concat(d.sets, address), maps.Clone(d.index), slices.Clone(d.inZoneSpec)
	for i, set := range address {
		with.index[set.Key] = len(d.sets) + i
		with.inZoneSpec = append(with.inZoneSpec, set.Key)
	}
	with.unspecified = address
	return &with
}

// replacedPlaceholders returns the RRsets that lose the placeholder on a server, and keep the addresses that another program has added.
func (d *desired) replacedPlaceholders(live []backend.RRset) (keys []backend.Key) {
	for _, next := range d.unspecified {
		hasPlaceholder := func(set backend.RRset) bool {
			return set.Key == next.Key && slices.Contains(set.Values, content.Placeholder)
		}
		if !hasPlaceholder(next) && slices.ContainsFunc(live, hasPlaceholder) {
			keys = append(keys, next.Key)
		}
	}
	return keys
}

// unspecifiedAddress describes the address of a name server that no object specifies, or returns "".
func (d *desired) unspecifiedAddress() string {
	if len(d.unspecified) == 0 {
		return ""
	}
	set := d.unspecified[0]
	return fmt.Sprintf("; specify the address of the name server %s in a DNSRecord, so that resolvers find it: until then it has %s",
		set.Name, strings.Join(set.Values, ", "))
}

func (d *desired) has(key backend.Key) bool {
	_, has := d.index[key]
	return has
}
