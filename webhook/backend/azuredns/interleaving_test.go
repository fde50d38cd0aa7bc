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

	"github.com/spokedns/spokedns/internal/sampletest"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/azuredns"
	"github.com/spokedns/spokedns/webhook/backend/azuredns/azurednstest"
	"github.com/spokedns/spokedns/webhook/internal/publishing/share"
	"github.com/spokedns/spokedns/webhook/ownership"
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

// request creates or deletes the cluster's records. After a conflict, it plans again from a new listing, as external-dns does.
func (s *sharer) request(t *testing.T, exists bool) {
	var changes []backend.Change
	for i := range s.records {
		if exists {
			changes = append(changes, backend.Change{New: &s.records[i], Unit: sharedHost})
		} else {
			changes = append(changes, backend.Change{Old: &s.records[i], Unit: sharedHost})
		}
	}
	policies := map[string]share.Policy{sharedHost: {Share: true}}
	isOwn := func(r backend.RRset) bool { return s.registry.OwnerOf(r.Type, r.Values) == s.registry.Owner() }
	const attempts = 5
	for range attempts {
		listed, err := s.List(t.Context(), sharedZone)
		if err != nil {
			t.Error(err)
			return
		}
		zone := share.ReadZone(sharedZone, listed, s.registry, nil)
		if slices.ContainsFunc(zone.Own, isOwn) == exists {
			return
		}
		err = zone.Apply(t.Context(), slog.New(slog.DiscardHandler), s, changes, policies)
		if err != nil && backend.KindOf(err) != backend.Conflict {
			t.Error(err)
		}
	}
	t.Errorf("%s still has conflicts", s.registry.Owner())
}

// leaveTogether lets all clusters delete their records, and returns their requests. order has the cluster that makes each request. After
// it, the clusters take turns.
func leaveTogether(t *testing.T, clusters []*sharer, order []int) (requests []string) {
	waiting := map[*sharer]bool{}
	for _, s := range clusters {
		s.waits, s.requests = make(chan bool), &requests
		go func() {
			s.request(t, false)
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
				requests := leaveTogether(t, clusters, order)
				if left := a.Records(id); len(left) > 0 {
					t.Fatalf("%v is left after\n%s", left, strings.Join(requests, "\n"))
				}
			}
		})
	}
}
