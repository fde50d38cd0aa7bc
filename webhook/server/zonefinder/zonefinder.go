// Package zonefinder finds the zones of views at their DNS services.
package zonefinder

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim/zonesource"
)

const (
	// refreshInterval is the shortest time between two requests to a backend, which has a cache of its own.
	refreshInterval = 5 * time.Second
	// refreshTimeout is enough for thousands of zones at five requests per second.
	refreshTimeout = 2 * time.Minute
	// maxAge is how long the backend's cache may hide a new zone, which takes existing names from its parent.
	maxAge = 15 * time.Minute
)

// View is a view that finds its zones, or that has fixed zones which others must not take. Earlier views take precedence.
type View struct {
	Name    string
	Service backend.ZoneFinder
	Selects func(zone string) bool
	Kind    string // of the backend
	IsFixed bool   // Selects has the zones in its configuration
}

// Finder keeps the last list of zones of each view. A slow or failing service neither delays its callers, nor removes a zone.
type Finder struct {
	mu    sync.Mutex
	views []*search
}

// search is the state of one view.
type search struct {
	View
	zones      []backend.HostedZone
	whyUnknown error         // why no list has been read yet
	running    chan struct{} // is closed when the current request ends; nil if there is none
	endedAt    time.Time
	expiredAt  time.Time // when the cache of the backend was last expired
}

var errNoResponse = errors.New("the service has not responded yet")

// New returns a Finder. It does no network I/O.
func New(views []View) *Finder {
	f := &Finder{}
	for _, v := range views {
		f.views = append(f.views, &search{View: v, whyUnknown: errNoResponse, expiredAt: time.Now()})
	}
	return f
}

// Await returns when each service has responded once or has failed, or when ctx ends.
func (f *Finder) Await(ctx context.Context) { f.await(ctx, maxAge) }

// Renew returns when the lists of zones are from after the call, or when ctx ends.
func (f *Finder) Renew(ctx context.Context) {
	f.await(ctx, maxAge) // a running request may have begun too early
	f.await(ctx, 0)
}

func (f *Finder) await(ctx context.Context, age time.Duration) {
	for _, running := range f.refresh(context.WithoutCancel(ctx), age) {
		select {
		case <-running:
		case <-ctx.Done():
		}
	}
}

// refresh starts the requests that are due, and returns all that are running. A list that is older than age is read again.
func (f *Finder) refresh(ctx context.Context, age time.Duration) (running []chan struct{}) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, s := range f.views {
		cache, hasCache := s.Service.(backend.ZoneExpirer)
		expires := s.running == nil && hasCache && !s.IsFixed && time.Since(s.expiredAt) >= age
		if expires {
			cache.ExpireZones()
			s.expiredAt = time.Now()
		}
		if expires || s.running == nil && time.Since(s.endedAt) >= refreshInterval {
			s.running = make(chan struct{})
			go f.request(ctx, s)
		}
		if s.running != nil {
			running = append(running, s.running)
		}
	}
	return running
}

func (f *Finder) request(ctx context.Context, s *search) {
	ctx, cancel := context.WithTimeout(ctx, refreshTimeout)
	defer cancel()
	zones, err := s.Service.FindZones(ctx, s.Selects)
	f.mu.Lock()
	defer f.mu.Unlock()
	if err == nil {
		s.zones = zones
		s.whyUnknown = nil
	} else if s.whyUnknown != nil { // later failures also affect the listings of the zones, which report them
		s.whyUnknown = err
	}
	close(s.running)
	s.running = nil
	s.endedAt = time.Now()
}

// Zones returns the zones by view, and updates them in the background. The error names the views whose zones are still unknown. Each of
// them has one refused zone "*" instead, so that the page, the log and the alerts show the problem.
func (f *Finder) Zones(ctx context.Context) (map[string][]zonesource.Zone, error) {
	f.refresh(ctx, maxAge)
	f.mu.Lock()
	defer f.mu.Unlock()
	var errs []error
	found := map[string][]zonesource.Zone{}
	for i, s := range f.views {
		switch {
		case s.IsFixed:
			continue
		case s.whyUnknown == nil:
			found[s.Name] = s.assign(f.views[:i])
		default:
			errs = append(errs, fmt.Errorf("view %s: its zones cannot be found: %w", s.Name, s.whyUnknown))
			found[s.Name] = []zonesource.Zone{{Name: "*", State: zonesource.Refused, Why: "the zones cannot be found: " + s.whyUnknown.Error()}}
		}
	}
	return found, errors.Join(errs...)
}

// conflict returns why a later view cannot have a zone, or "". Each of the two would delete the records of the other.
func (s *search) conflict(kind string, zone backend.HostedZone) string {
	switch {
	case kind != s.Kind:
		return ""
	case s.whyUnknown != nil && s.Selects(zone.Name):
		return "view " + s.Name + " may have the same zone, but its zones cannot be found: " + s.whyUnknown.Error()
	case slices.Contains(s.zones, zone):
		return "view " + s.Name + " has the same zone; exclude it in domainFilter, or use one view for both"
	}
	return ""
}

// assign returns the zones of a view. It refuses those that an earlier view has, or may have.
func (s *search) assign(earlier []*search) (zones []zonesource.Zone) {
	for _, hosted := range s.zones {
		z := zonesource.Zone{Name: hosted.Name, State: zonesource.Ready}
		for _, other := range earlier {
			if why := other.conflict(s.Kind, hosted); why != "" {
				z.State = zonesource.Refused
				z.Why = why
			}
		}
		zones = append(zones, z)
	}
	slices.SortStableFunc(zones, func(a, b zonesource.Zone) int { return cmp.Compare(a.Name, b.Name) })
	return slices.CompactFunc(zones, func(a, b zonesource.Zone) bool { return a.Name == b.Name }) // List reports that the name is ambiguous
}
