package deletion

import (
	"iter"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/policy/retention"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// Key identifies the records of a view with one name, type and set identifier. Type can also be a retention.TypeGroup.
type Key struct {
	View  string `json:"view"`
	Name  string `json:"name"`
	Type  string `json:"type"`
	SetID string `json:"setID,omitempty"`
}

// KeyOf returns the key of one RRset.
func KeyOf(v *zones.View, k backend.Key) Key { return Key{v.Name, k.Name, k.Type, k.SetID} }

// GroupOf returns the key that an RRset shares with the RRsets that can replace it: A, AAAA and CNAME have one key.
func GroupOf(v *zones.View, k backend.Key) Key { return KeyOf(v, k).group() }

func (k Key) group() Key { return Key{k.View, k.Name, retention.TypeGroup(k.Type), k.SetID} }

func (k Key) withoutName() Key { return Key{k.View, "", k.Type, k.SetID} }

// maxTypesInGroup is the size of the largest retention.TypeGroup: A, AAAA and CNAME.
const maxTypesInGroup = 3

// recordState is what the webhook remembers about the records of a Key, whose Type is a retention.TypeGroup.
type recordState struct {
	origins    [maxTypesInGroup]origin // how each RRset of the group was created; see the method origin
	types      uint8                   // the RRsets of the group that the last Adjust requested; see typeBit
	created    uint8                   // the RRsets of the group that this cluster is known to have created; see typeBit
	hasExisted bool                    // the record was found or written, and this process has not deleted it
	ground     retention.Ground        // the last one that a complete review has found; Undecided while the record is requested
	written    [maxTypesInGroup]uint16 // the valuesHash of what this process has last written to each RRset; 0 if it has written nothing
	adjust     uint32                  // the number of the last Adjust in which external-dns requested the record; 0 if it never did
	wanted     uint32                  // like adjust, but a hold does not count
	began      int64                   // when that Adjust began, in Unix nanoseconds
	changed    int64                   // when the record was last requested or changed its ground, in Unix nanoseconds; 0: not in this process
}

// origin returns the origin of the RRset with a type.
func (s *recordState) origin(typ string) origin { return s.origins[indexInGroup(typ)] }

func (s *recordState) setOrigin(typ string, o origin) { s.origins[indexInGroup(typ)] = o }

// indexInGroup distinguishes the types of a retention.TypeGroup.
func indexInGroup(typ string) int {
	switch typ {
	case endpoint.RecordTypeAAAA:
		return 1
	case endpoint.RecordTypeCNAME:
		return 2
	}
	return 0
}

// typeBit returns the bit of a type in recordState.types.
func typeBit(typ string) uint8 { return 1 << indexInGroup(typ) }

// recordStates has the states of all records, by their keys without the name, and then by name: there can be 100,000 names, but few views,
// types and set identifiers. Keys are not replaced by hashes, because a collision could delete a record by mistake.
type recordStates map[Key]map[string]*recordState

// get returns the state of a record. For an unknown record, it returns an empty state without storing it.
func (all recordStates) get(k Key) *recordState {
	if state := all[k.withoutName()][k.Name]; state != nil {
		return state
	}
	return &recordState{}
}

// add returns the state of a record, and creates it if necessary.
func (all recordStates) add(k Key) *recordState {
	withoutName := k.withoutName()
	state := all[withoutName][k.Name]
	if state != nil {
		return state
	}
	state = &recordState{}
	if all[withoutName] == nil {
		all[withoutName] = map[string]*recordState{}
	}
	all[withoutName][k.Name] = state
	return state
}

func (all recordStates) remove(k Key) {
	delete(all[k.withoutName()], k.Name)
}

// keys returns the keys of all states.
func (all recordStates) keys() iter.Seq[Key] {
	return func(yield func(Key) bool) {
		for key, byName := range all {
			for key.Name = range byName {
				if !yield(key) {
					return
				}
			}
		}
	}
}
