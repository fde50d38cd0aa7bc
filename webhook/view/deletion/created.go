package deletion

import (
	"cmp"
	"hash/crc32"
	"slices"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"
)

// maxCreated is the largest length of the result of Created, so that it fits into a Lease.
const maxCreated = 1000

// Created returns the RRsets that this cluster has created, as far as it knows, to be stored for the next start. Only this knowledge
// distinguishes them from those of another cluster with the same owner ID.
func (t *Tracker) Created() (all []Key) {
	t.mu.RLock()
	defer t.mu.RUnlock()
	for group, byName := range t.states {
		types := []string{group.Type}
		if group.Type == "" {
			types = []string{endpoint.RecordTypeA, endpoint.RecordTypeAAAA, endpoint.RecordTypeCNAME}
		}
		for name, state := range byName {
			for _, typ := range types {
				if state.created&typeBit(typ) != 0 {
					all = append(all, Key{group.View, name, typ, group.SetID})
				}
			}
		}
	}
	slices.SortFunc(all, func(a, b Key) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.View, b.View), cmp.Compare(a.Type, b.Type), cmp.Compare(a.SetID, b.SetID))
	})
	return all[:min(len(all), maxCreated)]
}

// RestoreCreated continues with the result of Created from before a restart, or of the previous leader.
func (t *Tracker) RestoreCreated(all []Key) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, key := range all {
		t.states.add(key.group()).created |= typeBit(key.Type)
	}
}

// isOnlyOurs reports whether this cluster has created an existing RRset, and has not seen that anybody else has changed it.
func (s *recordState) isOnlyOurs(set *backend.RRset) bool {
	written := s.written[indexInGroup(set.Type)]
	return s.created&typeBit(set.Type) != 0 && (written == 0 || written == valuesHash(set))
}

// noteWrite stores the creation or update of an RRset.
func (s *recordState) noteWrite(c Change) {
	switch {
	case c.Old == nil:
		s.created |= typeBit(c.Key.Type)
	case !s.isOnlyOurs(c.Old):
		s.created &^= typeBit(c.Key.Type)
	}
	s.written[indexInGroup(c.Key.Type)] = valuesHash(c.New)
}

// valuesHash returns a hash of the values in any order. It is short, because there can be 100,000 records.
func valuesHash(set *backend.RRset) (sum uint16) {
	for _, value := range set.Values {
		sum += uint16(crc32.ChecksumIEEE([]byte(value)))
	}
	return sum
}
