package share

import (
	"slices"
	"strings"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/ownership"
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
	own := z.registry.Owner()
	for _, host := range z.hosts() {
		n := z.Names[host]
		gone := n.recordsOf(cluster)
		if len(gone.Records) == 0 {
			continue
		}
		r := Removal{Host: host}
		for _, record := range gone.Records {
			if record.Name == host {
				r.Records = append(r.Records, record)
			}
		}

		rest := Name{Clusters: n.without(cluster)}
		if requested(host) && len(n.recordsOf(own).Records) == 0 {
			r.Taken = true
			gone.Records = z.ownRecords(host, gone)
			gone.Cluster = own
			rest.Clusters = rest.replacing(gone)
		}
		if !requested(host) && !n.uses(own) { // this cluster's webhook has not withdrawn its unused records yet
			rest.Clusters = rest.without(own)
		}
		rest.Clusters = n.keepingOut(rest.Clusters, func(other string) bool {
			isWantedHere := other == own && requested(host)
			last := z.Heartbeat(other)
			return !isWantedHere && !last.IsZero() && last.Before(z.Heartbeat(cluster))
		})

		for _, p := range rest.Clusters {
			isNewOwner := r.Taken && p.Cluster == own
			if !isNewOwner {
				r.Others = append(r.Others, p.Cluster)
			}
		}
		var err error
		if r.changes, err = z.replaceClusters(n, rest.Clusters); err != nil {
			return nil, err
		}
		all = append(all, r)
	}
	return all, nil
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

// ownRecords returns the records of another cluster with ownership records of this cluster's external-dns.
func (z *Zone) ownRecords(host string, former ClusterRecords) (records []backend.RRset) {
	for _, r := range former.Records {
		if r.Name != host {
			continue
		}
		text := backend.RRset{TTL: r.TTL, Values: []string{z.registry.Text()}}
		text.Key = backend.Key{Name: z.registry.TextName(host, r.Type), Type: "TXT", SetID: r.SetID}
		for _, t := range former.Records {
			describesRecord := t.Name != host && t.SetID == r.SetID && z.registry.Notes(t.Name, host, r.Type)
			if describesRecord && ownership.OwnerOf(t.Type, t.Values) == former.Cluster {
				text.Values = slices.Clone(t.Values)
				for i, value := range text.Values { // keep the object in the ownership record: it is the same if only the owner ID has changed
					text.Values[i] = strings.Replace(value, "/owner="+former.Cluster, "/owner="+z.registry.Owner(), 1)
				}
			}
		}
		for i, value := range text.Values {
			withoutLabel := strings.Replace(value, takenOverLabel, "", 1) // an earlier takeover may have added it
			text.Values[i] = withoutLabel + takenOverLabel
		}
		records = append(records, r, text)
	}
	return sortedByKey(records)
}
