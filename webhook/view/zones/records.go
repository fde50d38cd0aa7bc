package zones

import (
	"cmp"
	"iter"
	"slices"
	"sync"
	"sync/atomic"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
)

// Records are the records of all zones, as external-dns receives them. While no record changes, they are the same object. Endpoints are
// created only when they are needed, because those of a large zone take more memory than everything else about it.
type Records struct {
	IsKnownToExternalDNS atomic.Bool // external-dns has received them

	contents []Content
	views    *Views
	registry ownership.Registry
	identity *Identity
	byName   atomic.Pointer[map[*View]*nameIndex] // nil: not built yet, see index
	build    sync.Once                            // of byName

	// These are only set by withChanges.
	unchanged *Records
	changed   map[ViewRecord][]listedRRset // the keys only have a name

	// These functions compute their results at the first call, see recordsOf.
	withOtherPrefix func() map[viewKey]otherName       // ownership records with another prefix, by the records that they describe
	owners          func() ([]*backend.RRset, bool)    // the ownership record of every record; false: external-dns must find them
	types           func() typeFilter                  // which types a name may have
	otherOwners     func() []string                    // the owner IDs in ownership records, except the configured one
	ownedNames      func() map[ViewZone]map[string]int // the number of names, by zone and owner ID
}

func recordsOf(contents []Content, views *Views, registry ownership.Registry, identity *Identity) *Records {
	r := &Records{contents: contents, views: views, registry: registry, identity: identity}
	r.withOtherPrefix = sync.OnceValue(r.findOwnershipWithOtherPrefix)
	r.owners = sync.OnceValues(r.findOwners)
	r.types = sync.OnceValue(r.newTypeFilter)
	r.otherOwners = sync.OnceValue(r.scanForOtherOwners)
	r.ownedNames = sync.OnceValue(r.countOwnedNames)
	return r
}

// index returns the index of each view. It is built at the first call.
func (r *Records) index() map[*View]*nameIndex {
	if r.unchanged != nil {
		return r.unchanged.index()
	}
	r.build.Do(func() {
		if r.byName.Load() == nil { // otherwise reuseIndex has set it
			r.byName.Store(new(indexByName(r.contents)))
		}
	})
	return *r.byName.Load()
}

// BuildIndexes does the passes over all records that the first lookup of a new name would otherwise have to wait for.
func (r *Records) BuildIndexes() {
	r.index()
	r.withOtherPrefix()
	r.types()
	r.otherOwners()
}

// reuseIndex takes over the index of the last records if all names have the same positions, as they do when only an address has changed.
// Without rebuilding the index, the next change is published sooner.
func (r *Records) reuseIndex(last *Records) {
	built := last.byName.Load()
	if built == nil || !slices.EqualFunc(r.contents, last.contents, sameNames) {
		return
	}
	index := map[*View]*nameIndex{}
	for v, x := range *built {
		index[v] = &nameIndex{contents: r.contents, seed: x.seed, slots: x.slots, records: x.records}
	}
	r.byName.Store(&index)
}

// Len returns an upper limit of the number of records: it also counts those that a zone lists for a zone below it.
func (r *Records) Len() (n int) {
	for i := range r.contents {
		n += len(r.contents[i].RRsets)
	}
	return n
}

// Endpoints returns all records. It allocates them as one block, because a hundred thousand allocations cost more than filling them.
func (r *Records) Endpoints() []*endpoint.Endpoint {
	block := make([]endpoint.Endpoint, r.Len())
	all := make([]*endpoint.Endpoint, 0, r.Len())
	for content, set := range r.each() {
		e := &block[len(all)]
		r.fill(e, content, set)
		all = append(all, e)
	}
	return all
}

// All yields all records. An endpoint is valid only until the next one is yielded.
func (r *Records) All() iter.Seq[*endpoint.Endpoint] { return r.withLabelsOf(nil) }

// each yields all records, each with its zone.
func (r *Records) each() iter.Seq2[*Content, *backend.RRset] {
	return func(yield func(*Content, *backend.RRset) bool) {
		for i := range r.contents {
			content := &r.contents[i]
			for j := range content.RRsets {
				set := &content.RRsets[j]
				belongsToZone := content.Holds(set.Name) // a zone can also list records of a zone below it
				if belongsToZone && !yield(content, set) {
					return
				}
			}
		}
	}
}

// fill makes e the endpoint of a record. external-dns normally reads a record's labels from the ownership record itself. fill adds them
// where external-dns cannot: if the ownership record was deleted, or if external-dns does not recognize its name.
func (r *Records) fill(e *endpoint.Endpoint, content *Content, set *backend.RRset) {
	Fill(e, set, r.views.SetID(content.View, set.SetID))
	e.Labels = content.LostLabels[set.Key]
	if typeInOwnershipName(set.Type) || isOwnershipRecord(set) {
		return
	}
	// For other types, such as TXT, external-dns writes an ownership record, but does not recognize the type in its name afterwards.
	if record := r.configuredOwnershipRecord(content.View, set.Key); record != nil {
		e.Labels = LabelsIn(record)
	}
}

// RRsets yields the records with a name, each with its zone.
func (r *Records) RRsets(v *View, name string) iter.Seq2[*Content, *backend.RRset] {
	return func(yield func(*Content, *backend.RRset) bool) {
		sets, hasChanged := r.changed[v.Record(backend.Key{Name: name})]
		if index := r.index()[v]; index != nil && !hasChanged {
			index.each(name, yield)
		}
		for _, listed := range sets {
			if !yield(listed.content, listed.set) {
				return
			}
		}
	}
}

// Published implements policy.Facts. The caller may modify the endpoints.
func (r *Records) Published(view, host string) (found []*endpoint.Endpoint) {
	for content, set := range r.RRsets(r.views.ByName[view], host) {
		e := &endpoint.Endpoint{}
		r.fill(e, content, set)
		found = append(found, e)
	}
	slices.SortFunc(found, func(a, b *endpoint.Endpoint) int { // a backend can list them in another order each time
		return cmp.Or(cmp.Compare(a.RecordType, b.RecordType), cmp.Compare(a.SetIdentifier, b.SetIdentifier))
	})
	return found
}

// Has reports whether a name has a record of a type, not counting ownership records.
func (r *Records) Has(v *View, name, typ string) bool {
	for _, set := range r.RRsets(v, name) {
		if set.Type == typ && !isOwnershipRecord(set) {
			return true
		}
	}
	return false
}

// HasValues reports whether an RRset exists with exactly these values.
func (r *Records) HasValues(v *View, key backend.Key, values []string) bool {
	set := r.RRset(v, key)
	return set != nil && slices.Equal(targetsOf(set), values)
}

// RRset returns the RRset with a key, or nil.
func (r *Records) RRset(v *View, key backend.Key) *backend.RRset {
	for _, set := range r.RRsets(v, key.Name) {
		if set.Key == key {
			return set
		}
	}
	return nil
}

// ownershipRecordAt returns the ownership record at a name, for records with the set identifier, or nil if there is none.
func (r *Records) ownershipRecordAt(v *View, name, setID string) *backend.RRset {
	for _, set := range r.RRsets(v, name) {
		if set.SetID == setID && isOwnershipRecord(set) {
			return set
		}
	}
	return nil
}
