package status

import (
	"iter"
	"maps"
	"slices"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// allNames yields each name once for every view in which it has a record, or in which it is requested and has a zone. Without objects,
// only the requests of the configuration and of external-dns count.
func (k *knowledge) allNames(objects claim.Facts) iter.Seq2[string, *zones.ViewZone] {
	return func(yield func(string, *zones.ViewZone) bool) {
		if k.Snapshot != nil {
			for content, r := range k.Snapshot.Listed() {
				if k.firstRecord(content.View, r.Name) == r && !yield(r.Name, &content.ViewZone) {
					return
				}
			}
		}
		hosts := slices.DeleteFunc(slices.Collect(k.Rules.RequestedHosts(objects)), func(host string) bool { return k.Unpublished[host] })
		for _, host := range slices.AppendSeq(hosts, maps.Keys(k.Unpublished)) {
			for at := range k.zonesOf(host) {
				if k.firstRecord(at.View, host) == nil && !yield(host, new(at)) {
					return
				}
			}
		}
	}
}

// zonesOf yields the zone of a host in each view that has one.
func (k *knowledge) zonesOf(host string) iter.Seq[zones.ViewZone] {
	return func(yield func(zones.ViewZone) bool) {
		for _, v := range k.Views.All {
			if zone, _ := k.Zoning.ZoneOf(v, host); zone != "" && !yield(v.In(zone)) {
				return
			}
		}
	}
}

// isInZone reports whether a view has a zone for a host.
func (k *knowledge) isInZone(host string) bool {
	for range k.zonesOf(host) {
		return true
	}
	return false
}

// firstRecord returns the first existing record of a name that is not an ownership record, or nil.
func (k *knowledge) firstRecord(v *zones.View, host string) *backend.RRset {
	if k.Snapshot != nil {
		for _, r := range k.Snapshot.RRsets(v, host) {
			if zones.OwnerIDIn(r) == "" {
				return r
			}
		}
	}
	return nil
}

// Hosts returns every host name that has a record in a zone of the views, or that an object requests there, sorted.
func (j *Judge) Hosts() (hosts []string) {
	k := j.knowledge()
	for host := range k.allNames(k.Facts) {
		hosts = append(hosts, host)
	}
	slices.Sort(hosts)
	return slices.Compact(hosts)
}
