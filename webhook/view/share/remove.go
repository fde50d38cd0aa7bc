package share

import (
	"slices"
	"strings"
	"time"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
)

// Removal is what happens to a shared name when the records of a cluster are removed.
type Removal struct {
	Host    string
	Records []backend.RRset // the records of the removed cluster, without ownership records
	Taken   bool            // this cluster becomes the owner of Records
	Others  []string        // clusters that keep their records. If Others is empty and Taken is false, the name is deleted

	changes []backend.Change
}

// Heartbeat returns when a cluster wrote its last heartbeat, by its own clock; the zero time if there is none.
func (z *Zone) Heartbeat(cluster string) time.Time { return z.heartbeats.lastOf(cluster) }

// Remove returns what happens to all names that a cluster shares. requested reports whether an object of this cluster requests a host: then
// this cluster takes the records, unless it already has records for that host. The records of all other clusters are kept, unless they
// are all excluded, and have been silent for even longer.
func (z *Zone) Remove(cluster string, requested func(host string) bool) ([]Removal, error) {
	var all []Removal
	for _, host := range z.hosts() {
		n := z.Names[host]
		if !n.hasRecordsOf(cluster) {
			continue
		}
		removal, err := z.removalOf(n, n.recordsOf(cluster), requested(host))
		if err != nil {
			return nil, err
		}
		all = append(all, removal)
	}
	return all, nil
}

// removalOf is Remove for one name.
func (z *Zone) removalOf(n *Name, removed ClusterRecords, isRequested bool) (Removal, error) {
	own := z.registry.Owner()
	r := Removal{Host: n.Host, Records: removed.withoutOwnership(n.Host), Taken: isRequested && !n.hasRecordsOf(own)}

	after := Name{Clusters: n.without(removed.Cluster)}
	if r.Taken {
		after.Clusters = after.replacing(z.takenOver(n.Host, removed))
	}
	// This cluster may have leftover records that are neither requested nor used in the answer, because its webhook has not
	// withdrawn them yet. They must not take the place of the removed ones.
	if !isRequested && !n.uses(own) {
		after.Clusters = after.without(own)
	}

	// If all remaining clusters are excluded from the answer, it falls back to their records. A cluster whose last heartbeat is even
	// older than that of the removed one must not return in this way.
	isSilentForLonger := func(cluster string) bool {
		if cluster == own && isRequested {
			return false
		}
		last := z.Heartbeat(cluster)
		return !last.IsZero() && last.Before(z.Heartbeat(removed.Cluster))
	}
	after.Clusters = n.keepingOut(after.Clusters, isSilentForLonger)

	for _, p := range after.Clusters {
		isNewOwner := r.Taken && p.Cluster == own
		if !isNewOwner {
			r.Others = append(r.Others, p.Cluster)
		}
	}
	var err error
	r.changes, err = z.replaceClusters(n, after.Clusters)
	return r, err
}

// withoutOwnership returns the records at the host itself. All others are ownership records.
func (p ClusterRecords) withoutOwnership(host string) (records []backend.RRset) {
	for _, r := range p.Records {
		if r.Name == host {
			records = append(records, r)
		}
	}
	return records
}

// Changes returns the changes that make these removals.
func Changes(removals []Removal) (changes []backend.Change) {
	for _, r := range removals {
		changes = append(changes, r.changes...)
	}
	return changes
}

// takenOverLabel lets a running webhook delete a record, although its external-dns has never requested it.
const takenOverLabel = ",external-dns/" + ownership.TakenOver + "=true"

// takenOver returns the records of another cluster as those of this cluster, with ownership records of its external-dns.
func (z *Zone) takenOver(host string, former ClusterRecords) ClusterRecords {
	var records []backend.RRset
	for _, r := range former.withoutOwnership(host) {
		ownershipRecord := backend.RRset{
			Key: backend.Key{Name: z.registry.TextName(host, r.Type), Type: "TXT", SetID: r.SetID},
			TTL: r.TTL,
		}
		for _, value := range z.ownershipValuesFor(r, former) {
			withoutLabel := strings.Replace(value, takenOverLabel, "", 1) // an earlier takeover may have added it
			ownershipRecord.Values = append(ownershipRecord.Values, withoutLabel+takenOverLabel)
		}
		records = append(records, r, ownershipRecord)
	}
	own := former
	own.Cluster = z.registry.Owner()
	own.Records = sortedByKey(records)
	return own
}

// ownershipValuesFor returns the values of this cluster's ownership record for a record of another cluster. They keep the object from
// the former ownership record, if there is one: the object is the same if only the owner ID has changed.
func (z *Zone) ownershipValuesFor(r backend.RRset, former ClusterRecords) []string {
	for _, txt := range slices.Backward(former.Records) {
		isItsOwnershipRecord := txt.Name != r.Name && txt.SetID == r.SetID && z.registry.Notes(txt.Name, r.Name, r.Type)
		if !isItsOwnershipRecord || ownership.OwnerOf(txt.Type, txt.Values) != former.Cluster {
			continue
		}
		var values []string
		for _, value := range txt.Values {
			values = append(values, strings.Replace(value, "/owner="+former.Cluster, "/owner="+z.registry.Owner(), 1))
		}
		return values
	}
	return []string{z.registry.Text()} // only the owner ID, without an object
}
