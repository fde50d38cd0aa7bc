package chain

import (
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/chain/chaintest"
)

// create applies the creation of an address.
func create(t *testing.T, b *Backend, host, zone string) error {
	set := address(host, "192.0.2.1")
	set.Name = host + "." + zone
	return b.Apply(t.Context(), zone, []backend.Change{{New: set}})
}

// failUntilDelayIsLong requests a failing name until its next attempt is minutes away. It returns directly after an attempt.
func failUntilDelayIsLong(t *testing.T, b *Backend, p *chaintest.Peer, host string) {
	t.Helper()
	const attemptsUntilLongestDelay = 10
	for attempts := 0; attempts < attemptsUntilLongestDelay; attempts += len(p.Applied()) {
		time.Sleep(10 * time.Second)
		if create(t, b, host, testZone) == nil {
			t.Fatalf("%s is created, want an error", host)
		}
	}
}

// A provider responds with 500 to an invalid record, and also to a valid one during an outage or above its rate limit. If it later accepts
// a change that it has rejected, the other rejected changes must not wait for minutes, in any of its zones.
func TestDelaysEndWhenTheProviderRecovers(t *testing.T) {
	for _, otherZone := range []string{testZone, "other.example"} {
		synctest.Test(t, func(t *testing.T) {
			p := chaintest.New()
			p.RefuseWrite = func(chaintest.Endpoint) int { return http.StatusInternalServerError }
			b, _ := openOn(t, Config{}, toPeer(p, immediately))
			failUntilDelayIsLong(t, b, p, "www")
			if create(t, b, "api", otherZone) == nil {
				t.Fatal("api is created during the outage")
			}

			p.Do(func() { p.RefuseWrite = nil })
			if err := create(t, b, "api", otherZone); err != nil {
				t.Fatal(err)
			}
			if err := create(t, b, "www", testZone); err != nil {
				t.Errorf("the provider has recovered in %s, but www still waits: %v", otherZone, err)
			}
		})
	}
}

// An invalid record keeps its delay while other changes succeed at once. After a status that is clearly about the record, it also keeps the
// delay when the provider recovers from an outage.
func TestInvalidRecordsKeepTheirDelay(t *testing.T) {
	for status, hasOutage := range map[int]bool{http.StatusInternalServerError: false, http.StatusBadRequest: true} {
		synctest.Test(t, func(t *testing.T) {
			p := chaintest.New()
			refuseInvalid := func(e chaintest.Endpoint) int {
				if e.DNSName == "invalid."+testZone {
					return status
				}
				return 0 // accepted
			}
			p.RefuseWrite = refuseInvalid
			b, _ := openOn(t, Config{}, toPeer(p, immediately))
			failUntilDelayIsLong(t, b, p, "invalid")
			if hasOutage {
				p.Do(func() { p.RefuseWrite = failFor(time.Hour, everyType) })
				if create(t, b, "api", testZone) == nil {
					t.Fatal("api is created during the outage")
				}
				p.Do(func() { p.RefuseWrite = refuseInvalid })
			}
			if err := create(t, b, "api", testZone); err != nil {
				t.Fatal(err)
			}

			p.Applied() // forgets the requests so far
			if err, requests := create(t, b, "invalid", testZone), p.Applied(); err == nil || len(requests) > 0 {
				t.Errorf("status %d: got %v after the requests %v, want the last error without a request", status, err, requests)
			}
		})
	}
}
