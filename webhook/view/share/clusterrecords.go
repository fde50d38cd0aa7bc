// Package share implements names that several clusters publish. The records of each cluster are stored in a TXT record of the zone, and the
// answer (the records published at the name) is computed from them, so no cluster has to know the other clusters.
package share

import (
	"cmp"
	"math"
	"slices"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/policy/retention"
)

// ClusterRecords are the records that one cluster contributes to a shared name.
type ClusterRecords struct {
	Cluster  string          // the owner ID of its external-dns
	Priority int             // the answer has only the records with the lowest priority
	Excluded bool            // the cluster is lost or cannot serve the name; its records are only used if all clusters are excluded
	Records  []backend.RRset // the records that its external-dns requests, with ownership records; sorted by key

	txt string // the TXT value from which these fields were decoded, or ""
}

// The priorities of excluded records that no object requests. Every release prefers all other records to them, and the stored format has no
// room for another field.
const (
	lastResortPriority = 1_000_000_000 // the records keep the name if all other clusters leave it
	leavingPriority    = 2_000_000_000 // the records are deleted with those of the last other cluster
)

// HasLastPriority reports whether the records have given up the priority of their rule, because their object was gone.
func (p ClusterRecords) HasLastPriority() bool {
	return p.isLeaving() || p.Excluded && p.Priority == lastResortPriority
}

func (p ClusterRecords) isLeaving() bool { return p.Excluded && p.Priority == leavingPriority }

// isInUse reports whether the cluster is neither excluded nor lost.
func (p ClusterRecords) isInUse(lost []string) bool {
	return !p.Excluded && !slices.Contains(lost, p.Cluster)
}

// Owner is the owner in the ownership records of shared names. No external-dns has this owner ID, so none changes them.
const Owner = "shared-by-clusters"

// computeAnswer returns the records to publish for a host. Of the clusters that are not excluded, it merges the clusters with the lowest
// priority. If all clusters are excluded, they are all considered. Other clusters add what these lack: see supplementsOf.
func computeAnswer(host string, clusters []ClusterRecords) []backend.RRset {
	answer, _ := answerAndSources(host, clusters)
	return answer
}

// uses reports whether the answer is made from the records of a cluster. Unlike InAnswer, it is false if another cluster merely has the
// same records.
func (n *Name) uses(cluster string) bool {
	_, sources := answerAndSources(n.Host, n.Clusters)
	return slices.Contains(sources, cluster)
}

// answerAndSources is computeAnswer, and also returns the clusters whose records it has merged.
func answerAndSources(host string, clusters []ClusterRecords) (answer []backend.RRset, sources []string) {
	chosen := slices.Clone(clusters)
	if slices.ContainsFunc(chosen, func(p ClusterRecords) bool { return !p.Excluded }) {
		chosen = slices.DeleteFunc(chosen, func(p ClusterRecords) bool { return p.Excluded })
	}
	lowest := math.MaxInt
	for _, p := range chosen {
		lowest = min(lowest, p.Priority)
	}
	for _, p := range chosen {
		if p.Priority == lowest {
			if merged, ok := merge(host, answer, p.Records); ok {
				answer = merged
				sources = append(sources, p.Cluster)
			}
		}
	}
	if len(sources) == len(clusters) {
		return answer, sources
	}
	for _, p := range slices.SortedStableFunc(slices.Values(clusters), byPreference) {
		added := p.supplementsOf(host, answer)
		if merged, ok := merge(host, answer, added); ok {
			answer = merged
			if slices.ContainsFunc(added, isAddress) {
				sources = append(sources, p.Cluster)
			}
		}
	}
	return answer, sources
}

func byPreference(a, b ClusterRecords) int {
	switch {
	case a.Excluded == b.Excluded:
		return cmp.Compare(a.Priority, b.Priority)
	case a.Excluded:
		return 1
	}
	return -1
}

func isAddress(r backend.RRset) bool { return retention.TypeGroup(r.Type) == "" }

// supplementsOf returns the records of a cluster that an answer needs, with their ownership records. A standby has the addresses if the
// preferred clusters only have records such as MX. An excluded cluster keeps such records in the answer, because they do not lead to it.
func (p ClusterRecords) supplementsOf(host string, answer []backend.RRset) (added []backend.RRset) {
	for _, r := range p.Records {
		isOfSameKind := func(other backend.RRset) bool {
			return other.Name == host && retention.TypeGroup(other.Type) == retention.TypeGroup(r.Type)
		}
		if r.Name != host || isAddress(r) == p.Excluded || slices.ContainsFunc(answer, isOfSameKind) {
			continue
		}
		added = append(added, r)
		for _, text := range p.Records {
			if text.Name != host && ownership.MayNoteType(text.Name, r.Type) {
				added = append(added, text)
			}
		}
	}
	return added
}

// merge adds the records of a cluster to an answer. ok is false if DNS does not allow them together: a CNAME or an alias must be alone.
func merge(host string, answer, records []backend.RRset) (merged []backend.RRset, ok bool) {
	merged = slices.Clone(answer)
	for _, r := range records {
		if r.Type == "TXT" && r.Name != host { // an ownership record
			r.Values = []string{"heritage=external-dns,external-dns/owner=" + Owner}
		}
		if i := find(merged, r.Key); i >= 0 {
			if merged[i], ok = joinRecords(merged[i], r); !ok {
				return nil, false
			}
			continue
		}
		if hasCNAMEConflict(merged, r.Key) {
			return nil, false
		}
		merged = append(merged, r)
	}
	return merged, true
}

// hasCNAMEConflict reports whether adding a record would put a CNAME and another type at one name.
func hasCNAMEConflict(records []backend.RRset, added backend.Key) bool {
	return slices.ContainsFunc(records, func(r backend.RRset) bool {
		involvesCNAME := r.Type == "CNAME" || added.Type == "CNAME"
		return r.Name == added.Name && r.Type != added.Type && involvesCNAME
	})
}

// joinRecords returns one record for two with the same key. It has the values of both, and the shortest TTL that is set.
func joinRecords(a, b backend.RRset) (joined backend.RRset, ok bool) {
	joined = a
	if !a.Same(&b) { // Same ignores the TTL
		if !canJoinValues(&a, &b) {
			return backend.RRset{}, false
		}
		values := slices.Concat(a.Values, b.Values)
		slices.Sort(values)
		joined.Values = slices.Compact(values)
	}
	if a.TTL == 0 {
		joined.TTL = b.TTL
	} else if b.TTL != 0 {
		joined.TTL = min(a.TTL, b.TTL)
	}
	return joined, true
}

// canJoinValues reports whether two records with the same key can become one. A CNAME has only one value, and a provider's attributes,
// such as those of an alias, would apply to the other record's values, too.
func canJoinValues(a, b *backend.RRset) bool {
	return a.Type != "CNAME" && a.Attrs == nil && b.Attrs == nil
}

// InAnswer reports whether the answer has all records of a cluster.
func (n *Name) InAnswer(cluster string) bool {
	for _, r := range n.recordsOf(cluster).Records {
		i := find(n.Answer, r.Key)
		if i < 0 {
			return false
		}
		if r.Name != n.Host {
			continue // an ownership record only has to exist, because merge replaces its value
		}
		missing := func(value string) bool { return !slices.Contains(n.Answer[i].Values, value) }
		if slices.ContainsFunc(r.Values, missing) {
			return false
		}
	}
	return true
}
