package view

import (
	"context"
	"fmt"
	"hash/maphash"
	"log/slog"
	"math"
	"sync"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/view/deletion"
	"github.com/spokedns/spokedns/webhook/view/problem"
	"github.com/spokedns/spokedns/webhook/view/write"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// repeats finds changes that external-dns requests again although they were made: another program reverts them, or the backend lists other
// values than it was given.
type repeats struct {
	seed maphash.Seed

	mu   sync.Mutex
	last map[uint32]repeat // by a hash of the record. The hashes are short to save memory: collisions only affect a warning

	// reverted has the ownership records that are written again and again, each with the object that is written to it.
	reverted map[deletion.Key]string
	latest   map[zones.ViewZone]lastRepeat
}

// lastRepeat is the last repeated change in a zone.
type lastRepeat struct {
	record backend.Key
	at     time.Time
}

// repeat is the last change of a record.
type repeat struct {
	hash  uint32 // of the change; see write.Entry.Hash
	times uint16 // how many times in a row the change was made
}

const (
	// suspiciousRepeats is how many times in a row a change of a record is made before a warning.
	suspiciousRepeats = 3
	// maxOtherRecords limits the size of repeats.last, not counting the records of the current Apply.
	maxOtherRecords = 200_000
	// repeatLifetime is how long a repeated change counts as a problem. It is longer than the default interval of external-dns.
	repeatLifetime = 65 * time.Second
)

// note counts the changes that were made, and warns of repeated ones.
func (r *repeats) note(ctx context.Context, log *slog.Logger, m *Metrics, entries []*write.Entry, out *write.Outcome) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.last == nil || len(r.last) > maxOtherRecords+len(entries) {
		r.last = make(map[uint32]repeat, len(entries))
		r.reverted, r.latest = map[deletion.Key]string{}, map[zones.ViewZone]lastRepeat{}
	}

	repeated := 0
	for _, x := range entries {
		if out.Failed(x) {
			continue
		}
		times := r.count(x)
		if times < suspiciousRepeats {
			delete(r.reverted, deletion.KeyOf(x.View, x.Key))
			continue
		}
		if x.IsOwnership && x.New != nil {
			r.reverted[deletion.KeyOf(x.View, x.Key)] = zones.ObjectIn(x.New)
		}
		m.repeated.WithLabelValues(x.View.Name, x.Zone).Inc()
		r.latest[x.View.In(x.Zone)] = lastRepeat{x.Key, time.Now()}
		repeated++
		if repeated <= maxLogLines {
			log.LogAttrs(ctx, slog.LevelWarn, "external-dns requests the same change again and again: "+
				"another program reverts it, or two sources request different values", append(x.AppendLogAttributes(nil), slog.Any("times", times))...)
		}
	}
}

// problems returns a problem for each zone in which a change has just been repeated.
func (r *repeats) problems() (all []problem.Problem) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for at, last := range r.latest {
		if time.Since(last.at) < repeatLifetime {
			all = append(all, at.Problem(problem.ChangesRepeat, fmt.Sprintf("view %s: external-dns requests the same change of %s again and "+
				"again: another program reverts it, or two sources request different values", at.View.Name, last.record)))
		}
	}
	return all
}

// isReverted reports whether an object has been written to an ownership record again and again. Another cluster with the same owner ID
// may publish the name for another object.
func (r *repeats) isReverted(ownershipRecord deletion.Key, object string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.reverted[ownershipRecord] == object
}

// count stores a change, and returns how many times in a row it was made to its record.
func (r *repeats) count(x *write.Entry) uint16 {
	record := uint32(maphash.Comparable(r.seed, deletion.KeyOf(x.View, x.Key)))
	current := repeat{hash: uint32(x.Hash(r.seed)), times: 1}
	if last := r.last[record]; last.hash == current.hash {
		current.times = last.times
		if current.times < math.MaxUint16 {
			current.times++
		}
	}
	r.last[record] = current
	return current.times
}
