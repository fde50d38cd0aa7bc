package share

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
)

// Name is a host name that clusters share. Each cluster stores its own records in the TXT record _shared.HOST, and the records that
// are published at the host, the answer, are computed from those.
type Name struct {
	Host     string
	Clusters []ClusterRecords // sorted by cluster
	Err      error            // why the records of its clusters cannot be read. The name is then not changed

	Answer []backend.RRset // the records to publish, computed from Clusters, with ownership records
	txt    *backend.RRset  // the TXT record with the records of the clusters
}

// TextName returns the name of the TXT record with the records of all clusters.
func (n *Name) TextName() string { return n.txt.Name }

// clusters returns the records of all clusters. n may be nil.
func (n *Name) clusters() []ClusterRecords {
	if n == nil {
		return nil
	}
	return n.Clusters
}

// recordsOf returns the records of a cluster. If it does not share the name, Records is empty.
func (n *Name) recordsOf(cluster string) ClusterRecords {
	if i := slices.IndexFunc(n.Clusters, func(p ClusterRecords) bool { return p.Cluster == cluster }); i >= 0 {
		return n.Clusters[i]
	}
	return ClusterRecords{Cluster: cluster}
}

func (n *Name) hasRecordsOf(cluster string) bool { return len(n.recordsOf(cluster).Records) > 0 }

// Zone is a zone from the point of view of one cluster.
type Zone struct {
	Own   []backend.RRset  // what the cluster's external-dns gets: all records that are not shared, and the cluster's own shared records
	Names map[string]*Name // the shared names, by host

	unanswered    map[string]*Name // hosts with a _shared TXT record whose Answer is not published; only relevant if this cluster shares them
	name          string
	subzones      []string
	registry      ownership.Registry
	listed        []backend.RRset
	heartbeats    heartbeats
	installations map[string]Installation            // those with a TXT record of their own, by owner ID
	copies        []Installation                     // those beside the heartbeat of another cluster with their owner ID
	presence      map[string]Presence                // the state of the other clusters; nil means that all are running
	byName        func() map[string][]*backend.RRset // the existing records
	beforeRetry   *Zone                              // the zone at the start of an Apply, if this one was listed after a conflict
}

// ReadZone reads the listing of a backend. last is the previous result, or nil. If only other clusters have changed something, Own is the
// same slice as before. Names in subzones are skipped, even if the service lists them here.
func ReadZone(name string, listed []backend.RRset, registry ownership.Registry, last *Zone, subzones ...string) *Zone {
	var allHosts map[string]bool
	z := parseZone(name, listed, registry, last, subzones, allHosts)
	hasSharedRecords := z.Shared() || len(z.installations)+len(z.copies) > 0
	isSameListing := z == last
	if isSameListing || !hasSharedRecords {
		return z
	}
	z.Own = z.withoutOthers()
	sameWithTTL := func(a, b backend.RRset) bool { return a.TTL == b.TTL && a.Same(&b) }
	if last != nil && slices.EqualFunc(z.Own, last.Own, sameWithTTL) {
		z.Own = last.Own
	}
	return z
}

// parseZone is like ReadZone, but leaves all records in Own. If onlyHosts is not nil, the result is valid just for the hosts in it.
func parseZone(
	name string, listed []backend.RRset, registry ownership.Registry, last *Zone, subzones []string, onlyHosts map[string]bool,
) *Zone {
	if last != nil && slices.Equal(subzones, last.subzones) && sameSlice(listed, last.listed) {
		return last
	}
	z := &Zone{
		Own: listed, Names: map[string]*Name{}, unanswered: map[string]*Name{}, installations: map[string]Installation{},
		name: name, subzones: subzones, registry: registry, listed: listed,
	}
	z.byName = sync.OnceValue(func() map[string][]*backend.RRset {
		byName := make(map[string][]*backend.RRset, len(listed))
		for i := range listed {
			byName[listed[i].Name] = append(byName[listed[i].Name], &listed[i])
		}
		return byName
	})
	for i := range listed {
		if r := &listed[i]; r.Type == "TXT" && r.Name[0] == '_' && backend.Reserved(r.Name) {
			z.readTXT(r, last, onlyHosts)
		}
	}
	return z
}

// sameSlice reports whether two slices have the same length and share their memory.
func sameSlice(a, b []backend.RRset) bool { return len(a) == len(b) && (len(a) == 0 || &a[0] == &b[0]) }

// readTXT reads a TXT record with heartbeats or with the records of clusters. It ignores a TXT record that has an ownership record, because
// an object has requested that TXT record.
func (z *Zone) readTXT(txt *backend.RRset, last *Zone, onlyHosts map[string]bool) {
	host, isOfHost := HostOf(txt.Name)                    // _shared.HOST
	if isOfHost && onlyHosts != nil && !onlyHosts[host] { // the caller does not need this host
		return
	}

	isOfHeartbeats := txt.Name == z.heartbeatsKey().Name         // _clusters.ZONE
	isOfInstallation := !isOfHeartbeats && IsHeartbeat(txt.Name) // _clusters._HASH.DOMAIN
	if isOfInstallation {
		isInZone := func(zone string) bool { return backend.InZone(txt.Name, zone) }
		if i, isValid := decodeInstallation(txt, z.name); isValid && !slices.ContainsFunc(z.subzones, isInZone) {
			z.addInstallation(i)
		}
		return
	}
	if isRequestedByObject := z.ownerOf(txt.Name, txt.Type) != ""; isRequestedByObject {
		return
	}
	if isOfHeartbeats && hasKind(txt, heartbeatKind) {
		z.heartbeats = decodeHeartbeats(txt)
		return
	}

	containsHost := func(zone string) bool { return backend.InZone(host, zone) }
	if isOfHost && hasKind(txt, recordsKind) && !slices.ContainsFunc(z.subzones, containsHost) {
		n := z.readName(host, txt, last.lookup(host))
		if z.isShared(n) {
			z.Names[host] = n
		} else {
			z.unanswered[host] = n
		}
	}
}

// readName reads the TXT record with the clusters' records of a host. before is the previous result, or nil.
func (z *Zone) readName(host string, txt *backend.RRset, before *Name) *Name {
	n := &Name{Host: host, txt: txt}
	if before != nil && slices.Equal(before.txt.Values, txt.Values) {
		n.Clusters, n.Err, n.Answer = before.Clusters, before.Err, before.Answer
		return n
	}
	n.Clusters, n.Err = decodeClusters(host, txt, z.registry, before.clusters())
	if n.Err == nil {
		n.Answer = computeAnswer(host, n.Clusters)
	}
	return n
}

// isShared reports whether the name has an ownership record with the owner ID of all shared names, the constant Owner. That ownership
// record can be part of the answer, or be left over from an interrupted change of the record type.
func (z *Zone) isShared(n *Name) bool {
	for _, r := range n.Answer {
		isOwnershipRecord := r.Name != n.Host
		if isOwnershipRecord && z.ownerIn(r.Key) == Owner {
			return true
		}
	}
	return slices.ContainsFunc(ownership.Types(), func(typ string) bool { return z.ownerOf(n.Host, typ) == Owner })
}

// lookup returns the clusters' records of a host, whether they are published or not. z may be nil.
func (z *Zone) lookup(host string) *Name {
	if z == nil {
		return nil
	}
	return cmp.Or(z.Names[host], z.unanswered[host])
}

// Shared reports whether the zone has shared names or heartbeats.
func (z *Zone) Shared() bool { return len(z.Names) > 0 || z.heartbeats.txt != nil }

// IsInUse reports whether this cluster shares a name with others, and is not excluded from it.
func (z *Zone) IsInUse() bool {
	for _, n := range z.Names {
		if own := n.recordsOf(z.registry.Owner()); len(n.Clusters) > 1 && len(own.Records) > 0 && !own.Excluded {
			return true
		}
	}
	return false
}

// BeginsSharing reports whether some changes store the records of a name that is not shared yet.
func (z *Zone) BeginsSharing(changes []backend.Change) bool {
	return slices.ContainsFunc(changes, func(c backend.Change) bool {
		host, hasClusterRecords := HostOf(c.Key().Name)
		return hasClusterRecords && c.New != nil && z.Names[host] == nil
	})
}

// withoutOthers returns the listing with only this cluster's records of shared names.
func (z *Zone) withoutOthers() []backend.RRset {
	hidden := map[backend.Key]bool{}
	own := make([]backend.RRset, 0, len(z.listed))
	if z.heartbeats.txt != nil {
		hidden[z.heartbeats.txt.Key] = true
	}
	for _, i := range slices.AppendSeq(slices.Clone(z.copies), maps.Values(z.installations)) {
		hidden[i.txt.Key] = true
	}
	for _, host := range z.hosts() {
		n := z.Names[host]
		hidden[n.txt.Key] = true
		for _, p := range n.Clusters {
			for _, r := range p.Records {
				hidden[r.Key] = true
			}
		}
		own = append(own, n.recordsOf(z.registry.Owner()).Records...)
	}
	for _, r := range z.listed {
		if !hidden[r.Key] {
			own = append(own, r)
		}
	}
	return own
}

func (z *Zone) hosts() []string { return slices.Sorted(maps.Keys(z.Names)) }

// CanPublish returns an error if this cluster cannot publish a host that other clusters share.
func (z *Zone) CanPublish(host string, policy Policy) error {
	n := z.Names[host]
	if policy.Share {
		n = z.lookup(host) // also finds a name whose answer is not published
	}
	switch {
	case n == nil:
		return nil
	case n.Err != nil:
		return fmt.Errorf("clusters share it in a form that this version cannot read: %w", n.Err)
	case policy.Share || n.hasRecordsOf(z.registry.Owner()):
		return nil
	}
	clusters := make([]string, len(n.Clusters))
	for i, p := range n.Clusters {
		clusters[i] = p.Cluster
	}
	return fmt.Errorf("clusters %s already share this name. To publish it from this cluster as well, set share: true in the matching rule",
		strings.Join(clusters, ", "))
}

func (z *Zone) existing(key backend.Key) *backend.RRset {
	for _, r := range z.byName()[key.Name] {
		if r.Key == key {
			return r
		}
	}
	return nil
}

// ownerOf returns the owner of a record without a set identifier, or "" if it has no ownership record.
func (z *Zone) ownerOf(name, typ string) string {
	return z.ownerIn(backend.Key{Name: z.registry.TextName(name, typ), Type: "TXT"})
}

// ownerIn returns the owner in an ownership record, or "" if the record does not exist.
func (z *Zone) ownerIn(ownershipRecord backend.Key) string {
	if r := z.existing(ownershipRecord); r != nil {
		return z.registry.OwnerOf(r.Type, r.Values)
	}
	return ""
}

// unshared returns the existing records of a host that is not shared, if this cluster is their owner, with their ownership records.
func (z *Zone) unshared(host string) []backend.RRset {
	var own []backend.RRset
	for _, r := range z.byName()[host] {
		ownershipRecord := backend.Key{Name: z.registry.TextName(host, r.Type), Type: "TXT", SetID: r.SetID}
		if z.ownerIn(ownershipRecord) == z.registry.Owner() {
			own = append(own, *r, *z.existing(ownershipRecord))
		}
	}
	return sortedByKey(own)
}

// find returns the index of the record with this key, or -1.
func find(records []backend.RRset, key backend.Key) int {
	return slices.IndexFunc(records, func(r backend.RRset) bool { return r.Key == key })
}

func sortedByKey(records []backend.RRset) []backend.RRset {
	slices.SortFunc(records, func(a, b backend.RRset) int { return strings.Compare(a.Key.String(), b.Key.String()) })
	return records
}
