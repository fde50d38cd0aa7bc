package view

import (
	"slices"
	"sync"
	"sync/atomic"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/view/immediate"
	"github.com/spokedns/spokedns/webhook/view/share"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// result contains the decisions of the last synchronization that are needed between synchronizations. It is never modified.
type result struct {
	followers *immediate.Followers // nil if failover is turned off
	shares    policiesByView       // how each name is shared with other clusters
	// unpublished are the host names that external-dns requests and that are not published, if no watched object names them.
	unpublished map[string]bool
	contested   map[hostKey]contest
	zoning      *zones.Zoning // the zones whose deletions were reviewed; nil if that has failed
	inherited   bool          // the result was decided with an earlier configuration
}

// results stores the last result of one configuration, and passes it on after a reload.
type results struct {
	config *Config
	last   atomic.Pointer[result]

	mu        *sync.Mutex             // for writers; the results of all configurations have the same one
	successor atomic.Pointer[results] // those of the next configuration
}

func newResults(c *Config) *results {
	s := &results{config: c, mu: &sync.Mutex{}}
	s.last.Store(&result{})
	return s
}

// current returns the last result, which is empty before the first Adjust.
func (s *results) current() *result { return s.last.Load() }

// SharePolicies returns how the names of a view are shared, as decided in the last Adjust; nil before the first Adjust.
func (s *results) SharePolicies(v *zones.View) map[string]share.Policy {
	return s.current().shares[v.Name]
}

// haveSuccessor reports whether a reload has replaced the configuration.
func (s *results) haveSuccessor() bool { return s.successor.Load() != nil }

// set stores the result of an Adjust. After a reload during that Adjust, external-dns sends its changes to the next Provider, which
// therefore needs the result, too.
func (s *results) set(r *result) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.last.Store(r)
	for {
		next := s.successor.Load()
		if next == nil || !next.current().inherited {
			return // there was no further reload, or the next configuration has a result of its own
		}
		r = r.afterReload(s.config, next.config)
		next.last.Store(r)
		s = next
	}
}

// passTo gives the next configuration the last result, and registers it for the result of an Adjust that is still running.
func (s *results) passTo(next *results) {
	s.mu.Lock()
	defer s.mu.Unlock()
	next.mu = s.mu
	next.last.Store(s.current().afterReload(s.config, next.config))
	s.successor.Store(next)
}

// afterReload returns the part of a result that applies until the first synchronization with a new configuration. Until then, the existing
// records still come from this result, so they must continue to follow their targets and the health of their clusters.
func (r *result) afterReload(before, after *Config) *result {
	next := &result{shares: policiesByView{}, inherited: true}
	isKept := map[string]bool{}
	for _, v := range after.Views {
		hasOtherService := before.Places[v.Name] != after.Places[v.Name]
		if hasOtherService || before.Registry.Owner() != after.Registry.Owner() {
			continue // the result is about records that the view no longer manages
		}
		isKept[v.Name] = after.Failover
		// The former policies may require ready endpoints, so they only remain while the webhook can still check that.
		stopsCheckingReadiness := before.Ready != nil && after.Ready == nil
		if after.Policy.Shares() && !stopsCheckingReadiness {
			next.shares[v.Name] = r.shares[v.Name]
		}
	}
	next.followers = r.followers.Where(func(n immediate.Name) bool { return isKept[n.View] })
	return next
}

// unpublishedOf returns the host names that an Adjust does not publish, unless the watched objects show them. objects may be nil.
func unpublishedOf(decisions []policy.Decision, refused []refusal, objects claim.Facts) map[string]bool {
	hosts := map[string]bool{}
	add := func(host string) {
		if objects == nil || !slices.ContainsFunc(objects.ByHost(host), func(c *claim.Claim) bool { return c.Names(host) }) {
			hosts[host] = true
		}
	}
	for i := range decisions {
		d := &decisions[i]
		lacksObject := objects != nil && len(d.Claims) == 0 // it was just deleted, or will be read in a moment
		if (d.Action == policy.Drop || d.Action == policy.Hold) && !lacksObject {
			add(d.Host)
		}
	}
	for i := range refused {
		add(refused[i].key.Name)
	}
	return hosts
}
