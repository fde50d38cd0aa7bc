package view

import (
	"context"
	"hash/maphash"
	"log/slog"
	"slices"
	"sync"
)

// repeats finds changes that external-dns requests again although they were made: another program reverts them, or the backend lists other
// values than it was given.
type repeats struct {
	seed maphash.Seed

	mu   sync.Mutex
	made []repeat // in the last Apply, sorted
}

// repeat is the hash of a change, whose lowest byte is replaced by how many times in a row the change was made. A map would need three
// times the memory, for as long as nothing changes.
type repeat uint64

const maxRepeats = 0xff

// next returns the repeat of a change that is made now.
func (r *repeats) next(hash uint64) repeat {
	never := repeat(hash) &^ maxRepeats
	if i, _ := slices.BinarySearch(r.made, never); i < len(r.made) && r.made[i]&^maxRepeats == never {
		return never | min(r.made[i]&maxRepeats+1, maxRepeats)
	}
	return never | 1
}

// suspiciousRepeats is how many times in a row a change is made before a warning.
const suspiciousRepeats = 3

// note counts the changes that were made, and forgets those that were not requested again.
func (r *repeats) note(ctx context.Context, log *slog.Logger, m *Metrics, entries []*entry, out *outcome) {
	r.mu.Lock()
	defer r.mu.Unlock()
	made := make([]repeat, 0, len(entries))
	named := 0
	for _, x := range entries {
		if out.failed(x) {
			continue
		}
		change := r.next(x.hash(r.seed))
		made = append(made, change)
		n := int(change & maxRepeats)
		if n < suspiciousRepeats {
			continue
		}
		m.repeated.WithLabelValues(x.view.Name, x.zone).Inc()
		if named++; named <= maxLogLines {
			log.WarnContext(ctx, "external-dns requests the same change in every synchronization: "+
				"another program reverts it, or two sources request different values",
				"view", x.view.Name, "zone", x.zone, "op", x.op(), "record", x.key.String(), "values", x.values(), "times", n)
		}
	}
	slices.Sort(made)
	r.made = made
}

// hash identifies a change with its new values.
func (x *entry) hash(seed maphash.Seed) uint64 {
	h := newHash(seed).add(x.view.Name, x.op(), x.key.Name, x.key.Type, x.key.SetID)
	if x.new != nil {
		maphash.WriteComparable(&h.Hash, x.new.TTL)
		h.add(x.new.Values...)
	}
	return h.Sum64()
}
