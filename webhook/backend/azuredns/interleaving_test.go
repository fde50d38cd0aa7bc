package azuredns_test

import (
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/internal/sampletest"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/azuredns"
	"github.com/spokedns/spokedns/webhook/backend/azuredns/azurednstest"
	"github.com/spokedns/spokedns/webhook/view/share"
)

// Azure changes one record set in each request, so the writes of clusters that share a name can interleave. These tests choose the order.

const sharedZone, sharedHost = "zone.example", "www.zone.example"

// sharer is a cluster that shares a name, and the transport of its backend.
type sharer struct {
	*azuredns.Backend
	server   *azure
	registry ownership.Registry
	records  []backend.RRset // what its external-dns requests

	waits    chan bool     // true before each request, and false after the last one; nil while requests are not scheduled
	proceeds chan struct{} // allows one request
	requests *[]string     // of all clusters, for messages
}

func newSharer(t *testing.T, a *azure, number int) *sharer {
	registry := ownership.New(ownership.Config{Registry: "txt", TXTOwnerID: fmt.Sprint("cluster-", number)})
	s := &sharer{server: a, registry: registry, proceeds: make(chan struct{}), records: []backend.RRset{
		rrset(sharedHost, "A", fmt.Sprint("192.0.2.", number)), rrset(registry.TextName(sharedHost, "A"), "TXT", registry.Text()),
	}}
	config := a.config()
	config.Concurrency = 1
	var err error
	if s.Backend, err = azuredns.NewWithTransport(config, s, a.observe, nil); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	return s
}

// RoundTrip implements http.RoundTripper.
func (s *sharer) RoundTrip(r *http.Request) (*http.Response, error) {
	if s.waits != nil {
		s.waits <- true
		<-s.proceeds
	}
	recorder := httptest.NewRecorder()
	s.server.ServeHTTP(recorder, r)
	if s.waits != nil {
		*s.requests = append(*s.requests, fmt.Sprint(s.registry.Owner(), " ", r.Method, " ", path.Base(r.URL.Path), " ", recorder.Code))
	}
	response := recorder.Result()
	response.Request = r
	return response, nil
}

func sharingPolicies() map[string]share.Policy {
	return map[string]share.Policy{sharedHost: {Share: true}}
}

func (s *sharer) read(t *testing.T) *share.Zone {
	listed, err := s.List(t.Context(), sharedZone)
	if err != nil {
		t.Error(err)
	}
	return share.ReadZone(sharedZone, listed, s.registry, nil)
}

// request creates or deletes the cluster's records. After a conflict, it plans again from a new listing, as external-dns does.
func (s *sharer) request(t *testing.T, exists bool) {
	const attempts = 5
	for range attempts {
		if s.synchronize(t, exists) {
			return
		}
	}
	t.Errorf("%s still has conflicts", s.registry.Owner())
}

// synchronize is one attempt of request.
func (s *sharer) synchronize(t *testing.T, exists bool) (wasUpToDate bool) {
	zone := s.read(t)
	isOwn := func(r backend.RRset) bool { return s.registry.OwnerOf(r.Type, r.Values) == s.registry.Owner() }
	if slices.ContainsFunc(zone.Own, isOwn) == exists {
		return true
	}
	var changes []backend.Change
	for i := range s.records {
		if exists {
			changes = append(changes, backend.Change{New: &s.records[i], Unit: sharedHost})
		} else {
			changes = append(changes, backend.Change{Old: &s.records[i], Unit: sharedHost})
		}
	}
	err := zone.Apply(t.Context(), slog.New(slog.DiscardHandler), s, changes, sharingPolicies())
	if err != nil && backend.KindOf(err) != backend.Conflict {
		t.Error(err)
	}
	return false
}

// repair makes the changes that the webhook makes between two synchronizations.
func (s *sharer) repair(t *testing.T) {
	zone, monitor := s.read(t), &share.HeartbeatMonitor{Timeout: share.DefaultTimeout}
	if _, err := zone.Write(t.Context(), slog.New(slog.DiscardHandler), s, monitor.Due(zone, sharingPolicies(), time.Now())); err != nil {
		t.Error(err)
	}
}

// interleave lets all clusters do something at once, and returns their requests. order has the cluster that makes each request. After
// it, the clusters take turns.
func interleave(clusters []*sharer, order []int, do func(*sharer)) (requests []string) {
	waiting := map[*sharer]bool{}
	for _, s := range clusters {
		s.waits, s.requests = make(chan bool), &requests
		go func() {
			do(s)
			s.waits <- false
		}()
		waiting[s] = <-s.waits
	}
	for turn := 0; len(waiting) > 0; turn++ {
		s := clusters[turn%len(clusters)]
		if turn < len(order) {
			s = clusters[order[turn]]
		}
		if !waiting[s] {
			continue
		}
		s.proceeds <- struct{}{}
		if hasMoreRequests := <-s.waits; !hasMoreRequests {
			s.waits = nil
			delete(waiting, s)
		}
	}
	return requests
}

// randomOrder returns an order in which each cluster makes a few requests in a row.
func randomOrder(r *rand.Rand, clusters int) (order []int) {
	for range 20 {
		order = append(order, slices.Repeat([]int{r.IntN(clusters)}, 1+r.IntN(5))...)
	}
	return order
}

func TestClustersThatLeaveTogetherLeaveNoRecords(t *testing.T) {
	t.Parallel()
	// In these orders, the first cluster retries while the last one has deleted the address, but not yet the TXT record.
	for count, knownOrder := range map[int][]int{
		2: {0, 0, 1, 1, 1, 0, 0, 0, 0, 0, 0, 1, 1, 1, 1},
		3: {0, 0, 1, 1, 1, 0, 2, 2, 0, 0, 2, 0, 0, 0, 0, 2, 2},
	} {
		t.Run(fmt.Sprint(count, " clusters"), func(t *testing.T) {
			a := startWithoutQuota(t, azurednstest.Options{}) // all interleavings run in one zone, without a pause
			id := a.AddZone(sub, group, sharedZone, azurednstest.Private)
			var clusters []*sharer
			for number := range count {
				clusters = append(clusters, newSharer(t, a, number))
			}
			orders := [][]int{knownOrder}
			for seed := range sampletest.Size(uint64(100)) {
				orders = append(orders, randomOrder(rand.New(rand.NewPCG(seed, 0)), count))
			}

			for _, order := range orders {
				for _, s := range clusters {
					s.request(t, true)
				}
				requests := interleave(clusters, order, func(s *sharer) { s.request(t, false) })
				if left := a.Records(id); len(left) > 0 {
					t.Fatalf("%v is left after\n%s", left, strings.Join(requests, "\n"))
				}
			}
		})
	}
}

// A cluster that undoes its writes after a conflict can delete an ownership record on which another cluster has relied.
func TestClustersThatJoinTogetherAreAllPublished(t *testing.T) {
	t.Parallel()
	seeds := []uint64{194, 785, 570, 5533} // the ownership record is deleted once with the first two, and twice with the others
	for seed := range sampletest.Size(uint64(100)) {
		seeds = append(seeds, seed)
	}
	for _, seed := range seeds {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Parallel()
			a := startWithoutQuota(t, azurednstest.Options{})
			a.AddZone(sub, group, sharedZone, azurednstest.Private)
			clusters := []*sharer{newSharer(t, a, 0), newSharer(t, a, 1), newSharer(t, a, 2)}
			order := randomOrder(rand.New(rand.NewPCG(seed, 0)), len(clusters))
			requests := interleave(clusters, order, func(s *sharer) { s.synchronize(t, true) })
			if newSharer(t, a, len(clusters)).read(t).Names[sharedHost] == nil { // external-dns requests no change of such a name
				t.Fatalf("the name has no ownership record after\n%s", strings.Join(requests, "\n"))
			}
			for _, s := range slices.Repeat(clusters, 2) {
				s.repair(t)
				s.synchronize(t, true)
			}

			listed, err := clusters[0].List(t.Context(), sharedZone)
			hasAllAddresses := func(r backend.RRset) bool { return r.Name == sharedHost && len(r.Values) == len(clusters) }
			if err != nil || !slices.ContainsFunc(listed, hasAllAddresses) {
				t.Errorf("the zone has %v (error %v) after\n%s", listed, err, strings.Join(requests, "\n"))
			}
		})
	}
}
