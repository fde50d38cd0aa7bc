package simulation

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
)

const cacheTime = 15 * time.Minute

// cachedServer lists one zone from a cache, like the backends of cloud services. The cache has its own writes at once.
type cachedServer struct {
	server *dnsServer

	mu      sync.Mutex
	listed  []backend.RRset
	expires time.Time
}

// Limits implements backend.Backend.
func (c *cachedServer) Limits() backend.Limits { return c.server.Limits() }

// List implements backend.Backend.
func (c *cachedServer) List(ctx context.Context, zone string) ([]backend.RRset, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if time.Now().After(c.expires) {
		listed, err := c.server.List(ctx, zone)
		if err != nil {
			return nil, err
		}
		c.listed = listed
		c.expires = time.Now().Add(cacheTime)
	}
	return c.listed, nil
}

// Apply implements backend.Backend. It reads the RRsets of the changes again, whether they were written or had a conflict.
func (c *cachedServer) Apply(ctx context.Context, zone string, changes []backend.Change) error {
	err := c.server.Apply(ctx, zone, changes)
	for _, change := range changes {
		_ = c.Refresh(ctx, zone, []backend.Key{change.Key()}) // if this fails, the write has failed, too
	}
	return err
}

// Refresh implements backend.Refresher.
func (c *cachedServer) Refresh(ctx context.Context, zone string, keys []backend.Key) error {
	if len(keys) == 0 {
		c.expire()
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	current, err := c.server.List(ctx, zone)
	if err != nil {
		return err
	}
	c.listed = slices.DeleteFunc(slices.Clone(c.listed), func(r backend.RRset) bool { return slices.Contains(keys, r.Key) })
	for _, r := range current {
		if slices.Contains(keys, r.Key) {
			c.listed = append(c.listed, r)
		}
	}
	return nil
}

func (c *cachedServer) expire() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.expires = time.Time{}
}

var _ backend.Refresher = (*cachedServer)(nil)

func (*cachedServer) UsesCache() bool { return true }
