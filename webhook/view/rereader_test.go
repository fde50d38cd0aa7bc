package view_test

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/view"
)

// lastingCache lists a zone once. Later, it only reads the names that are written or refreshed.
type lastingCache struct {
	backend.Backend
	listed    []backend.RRset
	isListed  bool
	refreshes int
}

func (*lastingCache) UsesCache() bool { return true }

func (c *lastingCache) List(ctx context.Context, zone string) (_ []backend.RRset, err error) {
	if !c.isListed {
		c.listed, err = c.Backend.List(ctx, zone)
		c.isListed = true
	}
	return c.listed, err
}

func (c *lastingCache) Apply(ctx context.Context, zone string, changes []backend.Change) error {
	for _, change := range changes {
		defer c.read(ctx, zone, change.Key())
	}
	return c.Backend.Apply(ctx, zone, changes)
}

func (c *lastingCache) Refresh(ctx context.Context, zone string, keys []backend.Key) error {
	c.refreshes++
	c.read(ctx, zone, keys...)
	return nil
}

func (c *lastingCache) read(ctx context.Context, zone string, keys ...backend.Key) {
	current, _ := c.Backend.List(ctx, zone) // the zone exists
	isRead := func(r backend.RRset) bool { return slices.Contains(keys, r.Key) }
	read := slices.DeleteFunc(slices.Clone(current), func(r backend.RRset) bool { return !isRead(r) })
	c.listed = append(slices.DeleteFunc(slices.Clone(c.listed), isRead), read...)
}

func (s *spoke) cachePublicView() *lastingCache {
	cache := &lastingCache{Backend: s.zones["public"]}
	s.wrap = func(v *view.View) {
		if v.Name == "public" {
			v.Backend = cache
		}
	}
	s.reload()
	return cache
}

// changeByHand replaces the public address of a name. An address can be noAddress.
func (s *spoke) changeByHand(label, from, to string) {
	s.t.Helper()
	record := func(address string) *backend.RRset {
		if address == noAddress {
			return nil
		}
		return &backend.RRset{Key: backend.Key{Name: label + ".example.org", Type: "A"}, TTL: time.Minute, Values: []string{address}}
	}
	if err := s.zones["public"].Apply(s.t.Context(), "example.org", []backend.Change{{Old: record(from), New: record(to)}}); err != nil {
		s.t.Fatal(err)
	}
}

// runSeconds lets a spoke work as often as the server does.
func (s *spoke) runSeconds(seconds int) {
	for range seconds / 15 {
		runSpokes(15*time.Second, s)
	}
}

func TestARecordThatIsInTheWayIsReadAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startSpokes(t, "spoke-1")[0]
		s.changeByHand("crm", noAddress, "198.51.100.9")
		cache := s.cachePublicView()
		s.request("a public crm 10.1.0.1")
		s.runSeconds(600)
		if cache.refreshes > 20 {
			t.Errorf("%d reads in ten minutes", cache.refreshes)
		}

		s.changeByHand("crm", "198.51.100.9", noAddress)
		s.runSeconds(60)
		s.expect("crm", hubAddress, "10.1.0.1")
		cache.refreshes = 0
		if s.runSeconds(600); cache.refreshes > 0 {
			t.Errorf("%d reads without an obstacle", cache.refreshes)
		}
	})
}

func TestAnOwnershipRecordWithoutItsRecordIsReadAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startSpokes(t, "spoke-1")[0]
		s.names.Exclusive = new(false)
		leftover := &backend.RRset{
			Key: backend.Key{Name: "_owner-a.crm.example.org", Type: "TXT"}, TTL: time.Minute,
			Values: []string{"heritage=external-dns,external-dns/owner=spoke-2"},
		}
		byHand := func(c backend.Change) {
			if err := s.zones["public"].Apply(t.Context(), "example.org", []backend.Change{c}); err != nil {
				t.Fatal(err)
			}
		}
		byHand(backend.Change{New: leftover})
		s.cachePublicView()
		s.request("a public crm 10.1.0.1")
		s.expect("crm", noAddress, "10.1.0.1")

		byHand(backend.Change{Old: leftover})
		s.runSeconds(60)
		s.expect("crm", hubAddress, "10.1.0.1")
	})
}

func TestAQuestionReadsItsName(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startSpokes(t, "spoke-1")[0]
		cache := s.cachePublicView()
		s.request("a public www 10.1.0.1")
		s.changeByHand("www", hubAddress, "198.51.100.7")
		cache.refreshes = 0
		for range 100 {
			if err := s.rig.Reread(t.Context(), "www.example.org"); err != nil {
				t.Fatal(err)
			}
		}
		n := s.rig.Explain("www.example.org")[0]
		if n.State != status.Waiting || n.Records[0].Values[0] != "198.51.100.7" || cache.refreshes != 1 {
			t.Errorf("got %+v after %d reads, want a pending name with its current address after one", n, cache.refreshes)
		}
		s.runSeconds(15)
		s.expect("www", hubAddress, "10.1.0.1")
		check(t, "state", string(s.rig.Explain("www.example.org")[0].State), string(status.Published))
	})
}

// listsLater is a backend with many zones, which lists example.org after a minute.
type listsLater struct {
	backend.Backend
	listedAt time.Time
}

func (b listsLater) Prefetch([]string) []string {
	if time.Now().Before(b.listedAt) {
		return []string{"example.org"}
	}
	return nil
}

// A command such as takeover has only one synchronization.
func TestACommandWaitsForTheZonesOfItsNames(t *testing.T) {
	for once, want := range map[bool]string{true: hubAddress, false: noAddress} {
		synctest.Test(t, func(t *testing.T) {
			s := startSpokes(t, "spoke-1")[0]
			s.edit = func(c *setup) { c.views[0].Zones = []string{"example.org", "sub.example.org"} }
			s.change = func(c *view.Config) { c.SynchronizesOnce = once }
			s.wrap = func(v *view.View) {
				if v.Name == "public" {
					v.Backend = listsLater{v.Backend, time.Now().Add(time.Minute)}
				}
			}
			s.names.Exclusive = new(false)
			s.reload()
			s.requestFor(time.Second, "a public shop 10.1.0.1")
			s.expect("shop", want, "10.1.0.1")
		})
	}
}
