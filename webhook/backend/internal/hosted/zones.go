package hosted

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/webhook/backend/listing"
)

// How long a list of zones is used again without the setting zoneCache. Users wait for a new zone, but a known one is rarely replaced, and
// the next request to that zone shows it.
const (
	discoveryTime = 5 * time.Minute
	knownZoneTime = 20 * time.Minute
)

// DiscoveryTime returns how long a new zone can go unnoticed. cache is the setting zoneCache, or 0.
func DiscoveryTime(cache time.Duration) time.Duration { return cmp.Or(cache, discoveryTime) }

// Zones finds zones of type Z by their names, in cached lists of type L. A service can have several lists, for example one for each
// project.
type Zones[Z, L any] struct {
	choose func(ctx context.Context, name string, list func(id string) (L, error)) (Z, error)
	read   func(ctx context.Context, id string) (L, error)
	lists  *listing.Cache[numbered[L]]

	listTime time.Duration // how long List uses a list after it has arrived

	clock  atomic.Int64 // logical clock, because two events can have the same time
	oldest atomic.Int64 // lists that were requested before this value of clock are not used

	mu    sync.Mutex
	found map[string]Z
}

// numbered is a list with the value of Zones.clock when it was requested.
type numbered[L any] struct {
	list      L
	requested int64
	received  time.Time
}

// NotListed is the error that the choose function of NewZones returns for a missing zone that newer lists could contain.
type NotListed struct{ Err error }

// Error implements error.
func (e *NotListed) Error() string { return e.Err.Error() }

// NewZones returns Zones that choose a zone from lists. A list is read again when it is older than cache, which is the setting zoneCache
// or 0. That happens up to a quarter earlier, so that clusters that start together do not read at the same time.
func NewZones[Z, L any](
	cache time.Duration,
	read func(ctx context.Context, id string) (L, error),
	choose func(ctx context.Context, name string, list func(id string) (L, error)) (Z, error),
) *Zones[Z, L] {
	spread := func(d time.Duration) time.Duration { return d - sleep.Jitter(context.Background(), d)/4 }
	return &Zones[Z, L]{
		choose: choose, read: read, found: map[string]Z{},
		lists: listing.New[numbered[L]](spread(cmp.Or(cache, knownZoneTime))), listTime: spread(DiscoveryTime(cache)),
	}
}

// Find returns the zone of a name. If choose returns a NotListed, it is called again with lists that are requested from now on.
func (z *Zones[Z, L]) Find(ctx context.Context, name string) (Z, error) {
	began := z.clock.Add(1)
	chooseFromListsAfter := func(since int64) (zone Z, usedOldList bool, err error) {
		zone, err = z.choose(ctx, name, func(id string) (L, error) {
			l, err := z.list(ctx, id, since)
			usedOldList = usedOldList || l.requested < began
			return l.list, err
		})
		return zone, usedOldList, err
	}

	zone, usedOldList, err := chooseFromListsAfter(z.oldest.Load())
	for isNotListed(err) && usedOldList { // the zone may have been created after that list was read
		zone, usedOldList, err = chooseFromListsAfter(began)
	}
	if missing, ok := errors.AsType[*NotListed](err); ok {
		return zone, missing.Err
	}
	if err != nil {
		return zone, err
	}

	z.mu.Lock()
	defer z.mu.Unlock()
	z.found[name] = zone
	return zone, nil
}

func isNotListed(err error) bool {
	_, ok := errors.AsType[*NotListed](err)
	return ok
}

// List returns one of the lists to discover its zones, from the cache if possible.
func (z *Zones[Z, L]) List(ctx context.Context, id string) (L, error) {
	l, err := z.list(ctx, id, z.oldest.Load())
	if err == nil && time.Since(l.received) > z.listTime {
		l, err = z.list(ctx, id, l.requested)
	}
	return l.list, err
}

// Found returns the zone that Find last returned for a name, or the zero value.
func (z *Zones[Z, L]) Found(name string) Z {
	z.mu.Lock()
	defer z.mu.Unlock()
	return z.found[name]
}

// Forget is called when a zone is not where it was found. The next Find reads the lists again.
func (z *Zones[Z, L]) Forget() { z.oldest.Store(z.clock.Add(1)) }

// Close ends the requests for lists.
func (z *Zones[Z, L]) Close() error { return z.lists.Close() }

// list returns a list that was requested after z.clock had the value since.
func (z *Zones[Z, L]) list(ctx context.Context, id string, since int64) (numbered[L], error) {
	for {
		l, err := z.lists.Get(ctx, id, func(ctx context.Context, _ numbered[L]) (numbered[L], error) {
			requested := z.clock.Add(1)
			list, err := z.read(ctx, id)
			return numbered[L]{list, requested, time.Now()}, err
		})
		if err != nil || l.requested > since {
			return l, err
		}
		z.lists.Changed(id) // the cached list is too old, so the next Get must read it again
	}
}
