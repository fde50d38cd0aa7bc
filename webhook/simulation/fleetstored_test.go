package simulation

import (
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/view/share"
)

// storedName is what a zone has for a host.
type storedName struct {
	answer []string // what clients get, sorted
	shared bool
	parts  map[string]part // by owner ID; a name that is not shared has one
}

// part is what one cluster has stored for a name.
type part struct {
	Values   []string // sorted
	Priority int
	Away     bool // the values are stored, but left out of the answer
}

func (n storedName) equal(other storedName) bool { return reflect.DeepEqual(n, other) }
func (n storedName) has(owner string) bool       { return n.parts[owner].Values != nil }
func (n storedName) hasOwner() bool              { return n.parts != nil }
func (n storedName) owners() []string            { return slices.Sorted(maps.Keys(n.parts)) }

func (n storedName) String() string {
	if n.shared {
		return fmt.Sprintf("%v shared by %s", n.answer, compact(n.parts))
	}
	return fmt.Sprintf("%v of %v", n.answer, n.owners())
}

func (all records) valuesOf(name, typ string) []string {
	if i := slices.IndexFunc(all, func(r backend.RRset) bool { return r.Name == name && r.Type == typ }); i >= 0 {
		return all[i].Values
	}
	return nil
}

// readAndCheck returns what a zone has for a name, and checks that its ownership is complete. The caller must hold mu.
func (f *fleet) readAndCheck(at name, zone records) storedName {
	answer, owners := f.readAnswer(at, zone)
	n := storedName{answer: answer}

	// A shared name has a TXT record with one entry for each cluster, and its ownership records name share.Owner instead of a cluster.
	entriesName := strings.Replace("_shared."+at.host, ".*", "-any", 1) // a wildcard has _shared-any
	entries := zone.valuesOf(entriesName, "TXT")
	n.shared = entries != nil
	hasSharedOwner := slices.Contains(owners, share.Owner)
	lacksSharedOwner := n.shared && !hasSharedOwner
	lacksEntries := hasSharedOwner && !n.shared
	switch {
	case len(owners) > 1 || lacksSharedOwner || lacksEntries:
		f.violated(ownershipIntact, at, "has the owners %v, and the records of clusters %v", owners, entries)
	case n.shared:
		n.parts = f.readParts(at, entries)
	case len(owners) == 1:
		n.parts = map[string]part{owners[0]: {Values: n.answer}}
	}
	return n
}

// readAnswer returns the values of a name and their owner IDs, and checks that each RRset has exactly one ownership value.
func (f *fleet) readAnswer(at name, zone records) (answer, owners []string) {
	for _, typ := range []string{"A", "AAAA", "CNAME"} {
		values := zone.valuesOf(at.host, typ)
		ownershipValues := zone.valuesOf(f.spokes[0].registry.TextName(at.host, typ), "TXT")
		wantOwnershipValues := 0
		if len(values) > 0 {
			wantOwnershipValues = 1
		}
		if len(ownershipValues) != wantOwnershipValues {
			f.violated(ownershipIntact, at, "has the %s records %v with the ownership records %v", typ, values, ownershipValues)
		}
		for _, text := range ownershipValues {
			key := []byte(f.spokes[0].Installation.EncryptionKey)
			labels := must(endpoint.NewLabelsFromString(text, key))
			owners = append(owners, labels[endpoint.OwnerLabelKey])
		}
		answer = append(answer, values...)
	}
	slices.Sort(answer)
	return answer, slices.Compact(owners)
}

// readParts decodes the TXT values of a shared name. Like every release, it rejects fields that the first format did not have.
func (f *fleet) readParts(at name, entries []string) map[string]part {
	parts := map[string]part{}
	for _, text := range entries {
		var entry struct {
			Cluster  string
			Priority int
			Away     bool
			Records  []struct {
				Name, Type string
				TTL        int
				Values     []string
			}
		}
		decoder := json.NewDecoder(strings.NewReader(strings.TrimPrefix(text, "spokedns-share/1 ")))
		decoder.DisallowUnknownFields()
		err := decoder.Decode(&entry)

		p := part{Priority: entry.Priority, Away: entry.Away}
		var addressRecords, ownershipRecords int
		for _, r := range entry.Records {
			if r.Name == "" { // the record is at the shared name itself
				p.Values = append(p.Values, r.Values...)
				addressRecords++
			} else {
				ownershipRecords++
			}
		}
		if err != nil || addressRecords != ownershipRecords {
			f.violated(ownershipIntact, at, "has the invalid entry %s (error: %v)", text, err)
		}
		slices.Sort(p.Values)
		parts[entry.Cluster] = p
	}
	return parts
}
