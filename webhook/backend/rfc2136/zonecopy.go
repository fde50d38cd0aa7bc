package rfc2136

import (
	"errors"
	"slices"
	"time"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136/internal/record"
)

// zoneCopy contains the records of a zone, limited to the scope, as one server had them at one version.
type zoneCopy struct {
	zone    string
	scope   *scope
	version SOA
	sets    []backend.RRset // returned to callers: never modified, only replaced
	index   map[key]int32   // index of each RRset in sets
	// verbatimData contains the wire data of RRsets that cannot be derived from their values, such as TXT records that are split into strings
	// in an unusual way. A prerequisite must repeat the data exactly.
	verbatimData map[key][][]byte

	multiValue []int32 // while loading: indexes of the sets with more than one value
	memory     int     // estimated size of the loaded records, see recordMemory
}

type key struct {
	name string
	typ  uint16
}

func newZoneCopy(zone string, sc *scope, size int) *zoneCopy {
	return &zoneCopy{
		zone: zone, scope: sc, sets: make([]backend.RRset, 0, size),
		index: make(map[key]int32, size), verbatimData: map[key][][]byte{},
	}
}

// find returns the RRset of a name and type, or nil.
func (c *zoneCopy) find(name string, t uint16) *backend.RRset {
	if i, ok := c.index[key{name, t}]; ok {
		return &c.sets[i]
	}
	return nil
}

// get returns the RRset with the key, or nil.
func (c *zoneCopy) get(k backend.Key) *backend.RRset {
	t, _ := record.TypeOf(k.Type)
	return c.find(k.Name, t)
}

// load adds a record of a full transfer. Call finish after the last one.
func (c *zoneCopy) load(r *record.Record) error {
	if !c.scope.wants(c.zone, r) {
		return nil
	}
	value, err := r.Value()
	if err != nil {
		return err
	}
	c.memory += recordMemory(r.Name, value)
	k := key{r.Name, r.Type}
	if err := c.keepUnusual(k, r, value); err != nil {
		return err
	}

	i, ok := c.index[k]
	if !ok {
		if len(c.sets) == cap(c.sets) {
			c.sets = slices.Grow(c.sets, len(c.sets)) // doubling the capacity copies a large zone less often
		}
		c.index[k] = int32(len(c.sets))
		c.sets = append(c.sets, backend.RRset{
			Key: backend.Key{Name: r.Name, Type: record.TypeName(r.Type)}, TTL: seconds(r.TTL), Values: []string{value},
		})
		return nil
	}
	set := &c.sets[i]
	if len(set.Values) == 1 {
		c.multiValue = append(c.multiValue, i)
	}
	set.Values = append(set.Values, value)
	return nil
}

// keepUnusual maintains c.unusual for a loaded record. As soon as one record of an RRset is unusual, the data of all its records is stored.
func (c *zoneCopy) keepUnusual(k key, r *record.Record, value string) (err error) {
	data, stored := r.Unusual(), c.verbatimData[k]
	isUnusual, followsUnusual := data != nil, stored != nil
	if !isUnusual && !followsUnusual {
		return nil
	}
	if !followsUnusual {
		if stored, err = c.encodeLoaded(k); err != nil {
			return err
		}
	}
	if !isUnusual {
		if data, err = record.Data(r.Type, value); err != nil {
			return err
		}
	}
	c.verbatimData[k] = append(stored, data)
	return nil
}

// encodeLoaded returns the wire data of the values that an RRset has so far.
func (c *zoneCopy) encodeLoaded(k key) ([][]byte, error) {
	loaded := c.find(k.name, k.typ)
	if loaded == nil {
		return nil, nil
	}
	var records [][]byte
	for _, v := range loaded.Values {
		data, err := record.Data(k.typ, v)
		if err != nil {
			return nil, err
		}
		records = append(records, data)
	}
	return records, nil
}

// finish sorts the values after loading and adds the SOA record, unless soa is empty.
func (c *zoneCopy) finish(v SOA, soa backend.RRset) *zoneCopy {
	for _, i := range c.multiValue {
		set := &c.sets[i]
		slices.Sort(set.Values)
		set.Values = slices.Compact(set.Values)
	}
	if soa.Values != nil {
		c.index[key{soa.Name, dns.TypeSOA}] = int32(len(c.sets))
		c.sets = append(c.sets, soa)
	}
	c.sets = slices.Clone(c.sets) // releases unused capacity, up to half of the memory
	c.version = v
	c.multiValue = nil
	return c
}

// reuse takes over the slice of an earlier copy if both copies have equal RRsets, so that callers recognize an unchanged zone.
func (c *zoneCopy) reuse(earlier *zoneCopy) {
	if earlier == nil || len(earlier.sets) != len(c.sets) {
		return
	}
	for i := range earlier.sets {
		old := &earlier.sets[i]
		if current := c.get(old.Key); current == nil || current.TTL != old.TTL || !slices.Equal(current.Values, old.Values) {
			return
		}
	}
	c.sets, c.index = earlier.sets, earlier.index
}

func seconds(ttl uint32) time.Duration { return time.Duration(ttl) * time.Second }

// patch is the difference between a copy and a later version of the zone. The copy is not changed before commit.
type patch struct {
	base   *zoneCopy
	edits  map[key]*backend.RRset
	sets   chan []backend.RRset // receives the copy of the base's RRsets that is edited
	memory int                  // estimated size of the edits, see recordMemory
}

// errDiverged reports that a difference does not match the copy. A full transfer is required.
var errDiverged = errors.New("the difference does not fit the copy of the zone")

// newPatch returns an empty patch. It copies the base's RRsets in the background while the server computes the difference: for a large
// zone, both take about the same time.
func newPatch(base *zoneCopy) *patch {
	p := &patch{base: base, edits: map[key]*backend.RRset{}, sets: make(chan []backend.RRset, 1)}
	go func() {
		roomForNew := len(base.sets)/32 + 64 // about 3%, and a minimum for small zones
		p.sets <- append(make([]backend.RRset, 0, len(base.sets)+roomForNew), base.sets...)
	}()
	return p
}

// edit returns the patch's own copy of the record's RRset, and the record's value.
func (p *patch) edit(r *record.Record) (*backend.RRset, string, error) {
	value, err := r.Value()
	if err != nil {
		return nil, "", err
	}
	p.memory += recordMemory(r.Name, value)
	k := key{r.Name, r.Type}
	if p.base.verbatimData[k] != nil || r.Unusual() != nil {
		return nil, "", errDiverged // only a full transfer stores unusual data
	}

	e := p.edits[k]
	if e == nil {
		e = &backend.RRset{Key: backend.Key{Name: r.Name, Type: record.TypeName(r.Type)}}
		if old := p.base.find(r.Name, r.Type); old != nil {
			e.TTL = old.TTL
			e.Values = slices.Clone(old.Values)
		}
		p.edits[k] = e
	}
	return e, value, nil
}

func (p *patch) remove(r *record.Record) error {
	if !p.base.scope.wants(p.base.zone, r) {
		return nil
	}
	e, value, err := p.edit(r)
	if err != nil {
		return err
	}
	i := slices.Index(e.Values, value)
	if i < 0 {
		return errDiverged
	}
	e.Values = slices.Delete(e.Values, i, i+1)
	return nil
}

func (p *patch) add(r *record.Record) error {
	if !p.base.scope.wants(p.base.zone, r) {
		return nil
	}
	e, value, err := p.edit(r)
	if err != nil {
		return err
	}
	if slices.Contains(e.Values, value) {
		return errDiverged
	}
	e.TTL = seconds(r.TTL)
	e.Values = append(e.Values, value)
	return nil
}

// put replaces a whole RRset. The zero RRset is ignored.
func (p *patch) put(set backend.RRset) {
	if t, ok := record.TypeOf(set.Type); ok {
		p.edits[key{set.Name, t}] = &set
	}
}

// commit returns the later version of the zone. RRsets that were returned to callers do not change. The base must not be used
// afterwards.
func (p *patch) commit(v SOA) *zoneCopy {
	next := &zoneCopy{
		zone: p.base.zone, scope: p.base.scope, version: v, sets: <-p.sets, index: p.base.index, verbatimData: p.base.verbatimData,
	}
	for k, edited := range p.edits {
		if len(edited.Values) == 0 {
			next.deleteSet(k)
			continue
		}
		slices.Sort(edited.Values)
		next.storeSet(k, *edited)
	}
	return next
}

// storeSet replaces or adds an RRset, in a copy that callers have not seen yet.
func (c *zoneCopy) storeSet(k key, set backend.RRset) {
	if i, exists := c.index[k]; exists {
		c.sets[i] = set
		return
	}
	c.index[k] = int32(len(c.sets))
	c.sets = append(c.sets, set)
}

// deleteSet deletes an RRset from a copy that callers have not seen yet. The last RRset moves to the free index.
func (c *zoneCopy) deleteSet(k key) {
	i, exists := c.index[k]
	if !exists {
		return
	}
	last := len(c.sets) - 1
	if int(i) != last {
		moved := c.sets[last]
		t, _ := record.TypeOf(moved.Type)
		c.sets[i] = moved
		c.index[key{moved.Name, t}] = i
	}
	delete(c.index, k)
	c.sets = c.sets[:last]
}
