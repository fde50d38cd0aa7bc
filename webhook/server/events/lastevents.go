package events

import (
	"cmp"
	"encoding/binary"
	"hash/fnv"
	"maps"
	"slices"
	"time"

	"github.com/spokedns/spokedns/webhook/claim"
)

const (
	// eventLifetime is the default time after which the API server deletes an Event.
	eventLifetime = time.Hour
	// maxOpen limits Open, because the election writes the Lease every second.
	maxOpen  = 500
	keyBytes = 8
)

// Open identifies the objects and views whose last Event is about a lasting state. It is stored, so that the next leader can report the end
// of these states. It consists of viewKeys in little-endian order.
type Open []byte

// viewKey is a hash of an object and a view. It is the same in all processes.
type viewKey uint64

func keyOf(object claim.Ref, view string) viewKey {
	h := fnv.New64a()
	_, _ = h.Write([]byte(object.String() + " " + view))
	return viewKey(h.Sum64())
}

// lastEvent is what the last Event of an object says about a view.
type lastEvent struct {
	at      time.Time
	created time.Time // of the object, which may have been deleted and created again
	isOpen  bool      // it is about a lasting state
	// For a published name, these are its host and its records.
	host, records string
}

// lastEvents has the last Events that the API server has not deleted yet.
type lastEvents map[viewKey]lastEvent

func lastEventsOf(open Open, now time.Time) lastEvents {
	last := lastEvents{}
	for rest := open; len(rest) >= keyBytes; rest = rest[keyBytes:] {
		last[viewKey(binary.LittleEndian.Uint64(rest))] = lastEvent{at: now, isOpen: true}
	}
	return last
}

// of returns the last Event about a view, or else that about all views.
func (l lastEvents) of(object claim.Ref, view string) lastEvent {
	if len(l) == 0 { // a shortcut, because this is called for each name
		return lastEvent{}
	}
	if ofAll := l[keyOf(object, "")]; ofAll.isOpen {
		return ofAll
	}
	return l[keyOf(object, view)]
}

// set stores the last Event about a view, which also replaces the one about all views.
func (l lastEvents) set(object claim.Ref, view string, e lastEvent) {
	delete(l, keyOf(object, ""))
	l[keyOf(object, view)] = e
}

func (l lastEvents) expire(now time.Time) {
	maps.DeleteFunc(l, func(_ viewKey, e lastEvent) bool { return now.Sub(e.at) > eventLifetime })
}

// open returns the latest open Events, in an order that does not change with their repetition.
func (l lastEvents) open() (open Open) {
	keys := slices.DeleteFunc(slices.Collect(maps.Keys(l)), func(key viewKey) bool { return !l[key].isOpen })
	slices.SortFunc(keys, func(a, b viewKey) int { return cmp.Or(l[b].at.Compare(l[a].at), cmp.Compare(a, b)) })
	for _, key := range slices.Sorted(slices.Values(keys[:min(len(keys), maxOpen)])) {
		open = binary.LittleEndian.AppendUint64(open, uint64(key))
	}
	return open
}
