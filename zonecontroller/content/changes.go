package content

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/backend"
)

// ErrNotOurs is the reason of a conflict with an existing record that does not belong to any object.
var ErrNotOurs = errors.New("it was not created by zonecontroller and is not changed")

// Owned is a conflict with external-dns, which owns the record according to its ownership record.
type Owned struct {
	Key   backend.Key // the record
	Text  string      // name of the TXT record
	Owner string      // the --txt-owner-id
}

// Error contains the owner, and how to solve the conflict.
func (o *Owned) Error() string {
	return fmt.Sprintf(
		"%s belongs to external-dns %q by the TXT record at %s and is not changed: remove the name from the object that "+
			"external-dns publishes, or delete the DNSRecord",
		o.Key, o.Owner, o.Text,
	)
}

// Changes returns the changes that turn a server's RRsets (live) into the desired RRsets (wanted, the results of Zone and Records). Both
// lists must have canonical values. ours reports which RRsets the controller has published; the NS records at the apex always count as
// ours. For the SOA, see the function SOA.
//
//   - Missing RRsets are created. Existing ones with other values are changed if they are ours, and otherwise are a conflict. RRsets
//     that already have the specified values are kept unchanged, and are no conflict.
//   - RRsets that are ours and not wanted are deleted, except for the NS records of the zone itself.
//   - New NS records that would delegate names of foreign RRsets are a conflict.
//   - RRsets that external-dns owns are always a conflict. Ownership records that are ours, or wanted, are ignored.
//   - Other RRsets are kept unchanged.
//
// A conflict for an RRset that is not in wanted means that external-dns has taken ownership of the RRset.
//
// The order of the changes is valid for servers that check each name: addresses come before the records that point to them, and
// deletions come last. Changes that must be made together have the same unit, see Units.
func Changes(wanted []backend.RRset, ours func(backend.Key) bool, live []backend.RRset) ([]backend.Change, map[backend.Key]error) {
	d := &difference{
		wanted: byKey(wanted), live: byKey(live), conflicts: map[backend.Key]error{}, kept: map[string][]backend.Key{},
	}
	d.apex = apexOf(wanted, live)
	d.ours = func(k backend.Key) bool { return d.isApex(k) || ours(k) }
	d.owners = readOwners(live, d.wanted, d.ours)

	for i := range live {
		d.keepOrDelete(&live[i])
	}
	for i := range wanted {
		if conflict := d.planWanted(&wanted[i]); conflict != nil {
			d.conflicts[wanted[i].Key] = conflict
		}
	}
	slices.SortStableFunc(d.changes, func(a, b backend.Change) int {
		return cmp.Or(rank(a)-rank(b), CompareKeys(a.Key(), b.Key()))
	})
	return Units(d.changes), d.conflicts
}

// difference is the state of Changes.
type difference struct {
	apex         string
	wanted, live map[backend.Key]*backend.RRset
	ours         func(backend.Key) bool
	owners       *owners                  // the RRsets that external-dns owns
	kept         map[string][]backend.Key // by name: existing RRsets that are kept although they are not wanted
	below        map[string][]backend.Key // the RRsets in kept, by their name and each parent name; computed when needed

	changes   []backend.Change
	conflicts map[backend.Key]error
}

// isApex reports whether a key identifies the SOA or the NS records at the apex.
func (d *difference) isApex(k backend.Key) bool {
	isApexNS := k.Type == "NS" && k.Name == d.apex
	return k.Type == "SOA" || isApexNS
}

// ownerOf returns the external-dns that an RRset must be left to, or nil.
func (d *difference) ownerOf(k backend.Key) *Owned {
	isForeign := d.live[k] != nil && !d.ours(k)
	return d.owners.conflict(k, isForeign)
}

// keepOrDelete handles an existing RRset that is not wanted.
func (d *difference) keepOrDelete(set *backend.RRset) {
	if d.wanted[set.Key] != nil || d.isApex(set.Key) {
		return
	}
	if !d.ours(set.Key) {
		d.kept[set.Name] = append(d.kept[set.Name], set.Key)
		return
	}
	if owned := d.ownerOf(set.Key); owned != nil {
		d.conflicts[set.Key] = owned
		d.kept[set.Name] = append(d.kept[set.Name], set.Key)
		return
	}
	d.changes = append(d.changes, backend.Change{Old: set})
}

// planWanted adds the change that a wanted RRset needs, or returns the conflict that prevents it.
func (d *difference) planWanted(set *backend.RRset) error {
	if set.Type == "SOA" {
		return nil
	}
	if err := d.checkNameIsFree(set.Key); err != nil {
		return err
	}
	if existing := d.live[set.Key]; existing != nil {
		return d.planUpdate(existing, set)
	}
	return d.planCreation(set)
}

// checkNameIsFree returns a conflict if external-dns owns an RRset, or if the RRset cannot exist beside one that is kept.
func (d *difference) checkNameIsFree(key backend.Key) error {
	if d.isApex(key) { // always ours
		return nil
	}
	if owned := d.ownerOf(key); owned != nil {
		return owned
	}
	for _, other := range d.kept[key.Name] {
		if other.Type == "CNAME" || key.Type == "CNAME" {
			return fmt.Errorf(
				"%s exists at this name, and a CNAME cannot have other records beside it (RFC 1034 §3.6.2): %w; delete it in "+
					"DNS, or delete the DNSRecord",
				other, ErrNotOurs,
			)
		}
	}
	return nil
}

func (d *difference) planUpdate(existing, set *backend.RRset) error {
	hasSameValues := existing.Same(set)
	if hasSameValues && existing.TTL == set.TTL {
		return nil
	}
	if !hasSameValues && !d.ours(set.Key) {
		return fmt.Errorf(
			"%s exists in DNS with %s: %w; delete it in DNS, or specify exactly these values in the DNSRecord to take it over",
			set.Key, someOf(existing.Values), ErrNotOurs,
		)
	}
	d.changes = append(d.changes, backend.Change{Old: existing, New: set})
	return nil
}

func (d *difference) planCreation(set *backend.RRset) error {
	if hidden := d.hiddenByDelegation(set); hidden != nil {
		return fmt.Errorf(
			"NS records at %s would delegate %s, which exists in DNS (RFC 1034 §4.2.1): %w; delete it in DNS, or delete the DNSRecord",
			set.Name, hidden, ErrNotOurs,
		)
	}
	d.changes = append(d.changes, backend.Change{New: set})
	return nil
}

// hiddenByDelegation returns the first foreign RRset that new NS records would hide, or nil. Addresses of the new name servers
// and DS records are part of the delegation.
func (d *difference) hiddenByDelegation(set *backend.RRset) *backend.Key {
	if set.Type != "NS" || d.ours(set.Key) {
		return nil
	}
	var first *backend.Key
	for _, k := range d.keptAtOrBelow(set.Name) {
		glue := isAddressType(k.Type) && slices.Contains(set.Values, k.Name)
		isDelegationDS := k.Type == "DS" && k.Name == set.Name
		if glue || isDelegationDS {
			continue
		}
		if first == nil || CompareKeys(k, *first) <= 0 {
			first = &k
		}
	}
	return first
}

// keptAtOrBelow returns the kept RRsets at and below a domain. The first call builds the index.
func (d *difference) keptAtOrBelow(domain string) []backend.Key {
	if d.below == nil {
		d.below = map[string][]backend.Key{}
		for name, keys := range d.kept {
			for above := range nameAndParents(name, d.apex) {
				d.below[above] = append(d.below[above], keys...)
			}
		}
	}
	return d.below[domain]
}

// rank is the position of a change in the order.
func rank(c backend.Change) int {
	const (
		addresses = iota
		otherRecords
		deletions
	)
	switch {
	case c.New == nil:
		return deletions
	case isAddressType(c.Key().Type):
		return addresses
	}
	return otherRecords
}

func byKey(sets []backend.RRset) map[backend.Key]*backend.RRset {
	m := make(map[backend.Key]*backend.RRset, len(sets))
	for i := range sets {
		m[sets[i].Key] = &sets[i]
	}
	return m
}

// apexOf returns the zone's apex: the name of the SOA record or, without an SOA, the shortest name with NS records.
func apexOf(lists ...[]backend.RRset) string {
	apex := ""
	for _, sets := range lists {
		for i := range sets {
			set := &sets[i]
			isShortest := apex == "" || len(set.Name) < len(apex)
			switch {
			case set.Type == "SOA":
				return set.Name
			case set.Type == "NS" && isShortest:
				apex = set.Name
			}
		}
	}
	return apex
}

// someOf returns the first values as text.
func someOf(values []string) string {
	const few = 3
	if len(values) > few {
		return fmt.Sprintf("%q and %d more", values[:few], len(values)-few)
	}
	quoted := fmt.Sprintf("%q", values)
	return strings.Join(strings.Fields(quoted), " ") // collapses repeated spaces
}
