// Package ledger stores which RRsets of a zone the controller has published, in ConfigMaps in its namespace.
//
// A small zone has one ConfigMap. Once that is full, further RRsets are distributed to 16 ConfigMaps by the hash of their name. So one
// changed record causes a small write, and a thousand changed records at most 17 writes. An RRset is added before it is published, and
// removed after it was deleted from all servers. So the controller knows all its RRsets, even if it was interrupted in between.
package ledger

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"maps"
	"slices"
	"sync"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/webhook/backend"
)

const (
	// hashedShards is the number of shards that get RRsets by the hash of their name. Stored ledgers depend on it.
	hashedShards = 16
	// firstShard can have any RRset. It gets the first firstShardSize of a zone.
	firstShard, firstShardSize = hashedShards, 256
	// shards is the maximum number of ConfigMaps of a zone.
	shards = hashedShards + 1
	// parallel is the maximum number of simultaneous requests to the API server, for all zones together.
	parallel = 8
)

// Ledger stores the published RRsets of all zones. It is safe for concurrent use.
type Ledger struct {
	client     client.Client
	namespace  string
	compressor compressor
	requests   chan struct{} // has one element for each request in progress

	mu    sync.Mutex
	zones map[types.UID]*zone
}

// zone is the ledger of one zone. Its mutex is locked during a whole operation.
type zone struct {
	mu     sync.RWMutex
	loaded bool
	shards [shards]shard
}

// shard is a part of a zone's RRsets, as it was last read or written.
type shard struct {
	version string // resourceVersion; "" if the ConfigMap does not exist
	keys    map[backend.Key]struct{}

	ignoresFirstShard bool // it was written in format 1, which has only the hashed shards
}

// New returns a ledger in ConfigMaps of a namespace. The client must not have a cache, which could return old versions
// of the ConfigMaps.
func New(c client.Client, namespace string) *Ledger {
	return &Ledger{client: c, namespace: namespace, requests: make(chan struct{}, parallel), zones: map[types.UID]*zone{}}
}

// Changed is the error of Strike if another program, for example another leader, has changed ConfigMaps of the ledger. No RRset was removed
// from these ConfigMaps. The ledger now has their current content, so the caller has to decide again what to remove.
type Changed struct {
	Zone   types.UID
	Shards []string // names of the ConfigMaps
}

func (e *Changed) Error() string {
	return fmt.Sprintf("the ledger of zone %s was changed by another program meanwhile: ConfigMaps %q", e.Zone, e.Shards)
}

// Load reads the ledger of a zone, even if it was read before. If a ConfigMap cannot be read or is invalid, the error
// contains its name, and the previous content is kept.
func (l *Ledger) Load(ctx context.Context, uid types.UID) error {
	z := l.zone(uid)
	z.mu.Lock()
	defer z.mu.Unlock()
	return l.load(ctx, uid, z)
}

// Begin is like Load for a new zone, whose ledger must be empty, but makes no requests. If there is a ledger
// nevertheless, Add finds and keeps its content.
func (l *Ledger) Begin(uid types.UID) {
	z := l.zone(uid)
	z.mu.Lock()
	defer z.mu.Unlock()
	z.loaded = true
}

func (l *Ledger) load(ctx context.Context, uid types.UID, z *zone) error {
	var read [shards]shard
	err := l.inParallel(allShards(), func(i int) (err error) {
		read[i], err = l.read(ctx, uid, i)
		return err
	})
	// After a rollback, format 1 has taken over the records, and has struck none from the first shard. Another program may own them now.
	isFormat1 := func(s shard) bool { return s.ignoresFirstShard }
	if err == nil && read[firstShard].version != "" && slices.ContainsFunc(read[:hashedShards], isFormat1) {
		read[firstShard], err = shard{}, l.remove(ctx, uid, firstShard)
	}
	if err == nil {
		z.shards = read
		z.loaded = true
	}
	return err
}

// Has reports whether an RRset is in the ledger. Before Load, this is always false.
func (l *Ledger) Has(uid types.UID, key backend.Key) bool {
	z := l.readOnly(uid)
	z.mu.RLock()
	defer z.mu.RUnlock()
	return len(z.shardsWith(key)) > 0
}

// shardsWith returns the shards that have an RRset. There are two if two leaders have added it.
func (z *zone) shardsWith(key backend.Key) (numbers []int) {
	for _, i := range [...]int{firstShard, shardOf(key)} {
		if _, has := z.shards[i].keys[key]; has {
			numbers = append(numbers, i)
		}
	}
	return numbers
}

// placesOf returns the RRsets by the shards that have them, and those that no shard has.
func (z *zone) placesOf(keys []backend.Key) (byShard map[int][]backend.Key, unknown []backend.Key) {
	byShard = map[int][]backend.Key{}
	for _, k := range keys {
		numbers := z.shardsWith(k)
		for _, i := range numbers {
			byShard[i] = append(byShard[i], k)
		}
		if len(numbers) == 0 {
			unknown = append(unknown, k)
		}
	}
	return byShard, unknown
}

// hasRoomInFirstShard reports whether the zone is still small with this number of further RRsets.
func (z *zone) hasRoomInFirstShard(count int) bool {
	exists := func(s shard) bool { return s.version != "" }
	return len(z.shards[firstShard].keys)+count <= firstShardSize && !slices.ContainsFunc(z.shards[:hashedShards], exists)
}

// Keys returns the RRsets in the ledger, sorted by name and type. Before Load, there are none.
func (l *Ledger) Keys(uid types.UID) []backend.Key {
	z := l.readOnly(uid)
	z.mu.RLock()
	defer z.mu.RUnlock()
	var keys []backend.Key
	for _, s := range z.shards {
		keys = slices.AppendSeq(keys, maps.Keys(s.keys))
	}
	slices.SortFunc(keys, compare)
	return slices.Compact(keys)
}

func compare(a, b backend.Key) int {
	return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Type, b.Type))
}

// Add adds RRsets to the ledger. Call it before they are published. If it returns nil, all of them are stored. After an
// error, some may be stored, which is harmless.
//
// Concurrent changes of other programs are kept. RRsets that this Ledger has read before are not written again. So a
// former leader that has not noticed the loss of its Lease can remove RRsets that the new leader considers stored.
func (l *Ledger) Add(ctx context.Context, uid types.UID, keys []backend.Key) error {
	for _, k := range keys {
		if err := checkKey(k); err != nil {
			return err
		}
	}
	const placesUnknown = true
	return l.write(ctx, uid, keys, placesUnknown, func(i int, s *shard, keys []backend.Key) error {
		for try := 1; ; try++ {
			wanted := with(s.keys, keys)
			hasAllKeys := len(wanted) == len(s.keys)
			configMapExists := s.version != ""
			if hasAllKeys && configMapExists {
				return nil
			}
			err := l.put(ctx, uid, i, s, wanted) // after a conflict, put updates s for the next try
			if !errors.Is(err, errConflict) || try == maxTries {
				return err
			}
		}
	})
}

// maxTries is the number of attempts of Add if other programs write at the same time.
const maxTries = 10

// Strike removes RRsets that were deleted from all servers. Missing ones are ignored. If another program has changed
// the ledger, the error is a *Changed, because the change may be about the same RRsets.
func (l *Ledger) Strike(ctx context.Context, uid types.UID, keys []backend.Key) error {
	var mu sync.Mutex
	var changed []string
	const placesUnknown = false
	err := l.write(ctx, uid, keys, placesUnknown, func(i int, s *shard, keys []backend.Key) error {
		wanted := without(s.keys, keys)
		if len(wanted) == len(s.keys) {
			return nil
		}
		err := l.put(ctx, uid, i, s, wanted)
		if errors.Is(err, errConflict) {
			mu.Lock()
			defer mu.Unlock()
			changed = append(changed, name(uid, i))
			return nil
		}
		return err
	})
	if len(changed) > 0 {
		slices.Sort(changed)
		err = errors.Join(err, &Changed{uid, changed})
	}
	return err
}

// write calls change for each shard that has one of the keys, with its keys. With placesUnknown, the other keys get a shard, too.
// Calls run in parallel.
func (l *Ledger) write(
	ctx context.Context, uid types.UID, keys []backend.Key, placesUnknown bool, change func(i int, s *shard, keys []backend.Key) error,
) error {
	z := l.zone(uid)
	z.mu.Lock()
	defer z.mu.Unlock()
	if !z.loaded {
		if err := l.load(ctx, uid, z); err != nil {
			return err
		}
	}
	byShard, unknown := z.placesOf(keys)
	switch {
	case !placesUnknown || len(unknown) == 0:
	case z.hasRoomInFirstShard(len(unknown)):
		byShard[firstShard] = append(byShard[firstShard], unknown...)
	default:
		for _, k := range unknown {
			byShard[shardOf(k)] = append(byShard[shardOf(k)], k)
		}
	}
	return l.inParallel(slices.Sorted(maps.Keys(byShard)), func(i int) error { return change(i, &z.shards[i], byShard[i]) })
}

// Drop deletes the ledger of a zone that was deleted from all servers.
func (l *Ledger) Drop(ctx context.Context, uid types.UID) error {
	z := l.zone(uid)
	z.mu.Lock()
	defer z.mu.Unlock()
	err := l.inParallel(allShards(), func(i int) error {
		if z.loaded && z.shards[i].version == "" {
			return nil
		}
		return l.remove(ctx, uid, i)
	})
	if err != nil {
		return err
	}
	z.shards = [shards]shard{}
	z.loaded = false
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.zones, uid)
	return nil
}

// readOnly returns the ledger of a zone, or an empty one.
func (l *Ledger) readOnly(uid types.UID) *zone {
	l.mu.Lock()
	defer l.mu.Unlock()
	if z := l.zones[uid]; z != nil {
		return z
	}
	return &zone{}
}

// zone returns the ledger of a zone, and creates it if necessary.
func (l *Ledger) zone(uid types.UID) *zone {
	l.mu.Lock()
	defer l.mu.Unlock()
	z := l.zones[uid]
	if z == nil {
		z = &zone{}
		l.zones[uid] = z
	}
	return z
}

// inParallel calls do for each number, up to the limit of requests, and joins the errors.
func (l *Ledger) inParallel(numbers []int, do func(i int) error) error {
	errs := make([]error, len(numbers))
	var group sync.WaitGroup
	for n, i := range numbers {
		l.requests <- struct{}{}
		group.Go(func() {
			defer func() { <-l.requests }()
			errs[n] = do(i)
		})
	}
	group.Wait()
	return errors.Join(errs...)
}

func allShards() []int {
	numbers := make([]int, shards)
	for i := range numbers {
		numbers[i] = i
	}
	return numbers
}

// shardOf returns the hashed shard for a key. It is the same for all types of a name.
func shardOf(k backend.Key) int {
	h := fnv.New32a()
	_, _ = h.Write([]byte(k.Name))
	return int(h.Sum32() % hashedShards)
}

func with(keys map[backend.Key]struct{}, more []backend.Key) map[backend.Key]struct{} {
	out := make(map[backend.Key]struct{}, len(keys)+len(more))
	maps.Copy(out, keys)
	for _, k := range more {
		out[k] = struct{}{}
	}
	return out
}

func without(keys map[backend.Key]struct{}, less []backend.Key) map[backend.Key]struct{} {
	out := maps.Clone(keys)
	for _, k := range less {
		delete(out, k)
	}
	return out
}
