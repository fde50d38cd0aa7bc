package status

import (
	"maps"
	"slices"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/view/parallel"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// listed is a name and its state.
type listed struct {
	*zones.ViewZone
	host  string
	state uint8 // index in States()

	hostIndex int32 // the same in all views; numberHosts sets it
}

// allNames returns every name that has a record in a zone of the views, or that an object requests there, and its state.
// The names stay in the chunks in which they were collected in parallel.
func (k *knowledge) allNames() [][]listed {
	return append(k.namesWithRecords(), k.namesWithoutRecords()...)
}

// namesWithRecords returns the names that exist in the zones.
func (k *knowledge) namesWithRecords() [][]listed {
	chunks := [][]listed{}
	if k.Snapshot == nil {
		return chunks
	}
	for i := range k.Snapshot.Contents {
		content := &k.Snapshot.Contents[i]
		ofZone := k.collectNames(len(content.RRsets), func(j int, add addName) {
			if r := &content.RRsets[j]; k.firstRecord(content.View, r.Name) == r { // once for each name
				add(&content.ViewZone, r.Name, r)
			}
		})
		chunks = append(chunks, ofZone...)
	}
	return chunks
}

// namesWithoutRecords returns each requested host once for every view that has a zone for it, but no record.
func (k *knowledge) namesWithoutRecords() [][]listed {
	hosts := slices.DeleteFunc(slices.Collect(k.Rules.RequestedHosts(k.Facts)), func(host string) bool { return k.Unpublished[host] })
	hosts = slices.AppendSeq(hosts, maps.Keys(k.Unpublished))
	return k.collectNames(len(hosts), func(i int, add addName) {
		for _, v := range k.Views.All {
			if zone, _ := k.Zoning.ZoneOf(v, hosts[i]); zone != "" && k.firstRecord(v, hosts[i]) == nil {
				at := v.In(zone)
				add(&at, hosts[i], nil)
			}
		}
	})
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

// addName adds a host name in a zone to a list. first is its firstRecord, or nil.
type addName func(at *zones.ViewZone, host string, first *backend.RRset)

// collectNames calls visit for each index below n, in parallel, and returns the names that visit adds, with their states.
func (k *knowledge) collectNames(n int, visit func(i int, add addName)) [][]listed {
	chunks := make([][]listed, parallel.Chunks(n))
	states := States()
	// InChunks only fails after a panic.
	_ = parallel.InChunks(n, func(chunk, from, to int) {
		names := make([]listed, 0, (to-from)/2) // about half of the items are ownership records, or already listed
		for i := from; i < to; i++ {
			visit(i, func(at *zones.ViewZone, host string, first *backend.RRset) {
				state, _ := k.state(*at, host, first != nil)
				names = append(names, listed{ViewZone: at, host: host, state: uint8(slices.Index(states, state))})
			})
		}
		chunks[chunk] = names
	})
	return chunks
}

// Hosts returns every host name that has a record in a zone of the views, or that an object requests there, sorted.
func (j *Judge) Hosts() []string {
	var hosts []string
	for _, names := range j.knowledge().allNames() {
		for _, n := range names {
			hosts = append(hosts, n.host)
		}
	}
	slices.Sort(hosts)
	return slices.Compact(hosts)
}
