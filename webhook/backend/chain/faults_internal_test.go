package chain

import (
	"context"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/chain/chaintest"
	"github.com/spokedns/spokedns/webhook/backend/leaderterm"
)

// In these tests, the peer is a fake of the provider to which the backend passes its changes. Its method Held returns its records, and
// Applied the writes since the last call. With DeletesFirst, a failed update loses the record, which the backend must repair.

const testZone = "zone.example"

func record(name, typ string, values ...string) *backend.RRset {
	return &backend.RRset{Key: backend.Key{Name: name + "." + testZone, Type: typ}, TTL: time.Minute, Values: values}
}

// everyType makes failFor reject all records.
const everyType = ""

// failFor rejects the records of a type for the duration d.
func failFor(d time.Duration, typ string) func(chaintest.Endpoint) int {
	end := time.Now().Add(d)
	return func(e chaintest.Endpoint) int {
		if time.Now().Before(end) && (typ == everyType || e.RecordType == typ) {
			return http.StatusInternalServerError
		}
		return 0 // accepted
	}
}

// prepareUpdate adds a record to the peer, and returns its change to other values.
func prepareUpdate(p *chaintest.Peer, old *backend.RRset, values ...string) []backend.Change {
	p.Put(endpointForPeer(old))
	wanted := *old
	wanted.Values = values
	return []backend.Change{{Old: old, New: &wanted}}
}

// prepareAliasSwap adds an address with its ownership record to the peer, and returns the changes that replace it by a CNAME.
func prepareAliasSwap(p *chaintest.Peer) []backend.Change {
	www := address("www", "192.0.2.1")
	owner := record("a-www", "TXT", "owner")
	p.Put(endpointForPeer(www))
	p.Put(endpointForPeer(owner))
	return []backend.Change{
		{Old: www}, {Old: owner, Unit: www.Name},
		{New: record("www", "CNAME", "lb.example.net")}, {New: record("cname-www", "TXT", "owner"), Unit: www.Name},
	}
}

// A change of only the TTL that had no effect may have failed silently, or the provider ignores such changes. So the backend repeats
// the write, but at most twice, however often it gets the change.
func TestAWriteWithoutEffectIsRepeatedTwice(t *testing.T) {
	for _, c := range []struct {
		failing     time.Duration
		wantWrites  int
		wantsNewTTL bool
	}{
		{failing: time.Second, wantWrites: 2, wantsNewTTL: true},
		{failing: 100 * time.Hour, wantWrites: 3, wantsNewTTL: false},
	} {
		synctest.Test(t, func(t *testing.T) {
			p := chaintest.New()
			p.HidesErrors = true
			p.RefuseWrite = failFor(c.failing, everyType)
			changes := prepareUpdate(p, address("www", "192.0.2.1"), "192.0.2.1") // the value stays the same
			changes[0].New.TTL = time.Hour
			b, _ := openOn(t, Config{}, toPeer(p, immediately))
			for range 10 {
				if err := b.Apply(t.Context(), testZone, changes); err != nil {
					t.Error(err)
				}
				time.Sleep(2 * time.Hour) // longer than the delay before any repetition
			}
			hasNewTTL := func() bool { return p.Held()[0].RecordTTL == 3600 }
			if got := len(p.Applied()); got != c.wantWrites || hasNewTTL() != c.wantsNewTTL {
				t.Errorf("failing for %s: %d writes, want %d; the peer has %v", c.failing, got, c.wantWrites, p.Held())
			}
		})
	}
}

// An updated record is missing from the listings for 20 seconds. The backend must wait for it, instead of restoring it as lost.
func TestALateListingDoesNotRestoreTheOldValue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := chaintest.New()
		p.ListsAfter = 20 * time.Second
		b, _ := openOn(t, Config{}, toPeer(p, immediately))
		err := b.Apply(t.Context(), testZone, prepareUpdate(p, address("www", "192.0.2.1"), "192.0.2.2"))
		if held := p.Held(); err != nil || held[0].Targets[0] != "192.0.2.2" || p.Faults().Duplicates > 0 {
			t.Errorf("got %v, and the peer has %v", err, held)
		}
	})
}

// Once a service has listed a change late, the backend waits for as long before it trusts a listing: after a rejected request, and when it
// replaces an address by a CNAME. Otherwise it would miss new records, and create them twice.
func TestTheLagOfListingsIsRemembered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := chaintest.New()
		p.ListsAfter = 2 * time.Second
		p.RefuseWrite = failFor(time.Hour, "AAAA")
		b, _ := openOn(t, Config{}, toPeer(p, immediately))
		for i, step := range []struct {
			changes     []backend.Change
			wantFailure bool
		}{
			{changes: []backend.Change{{New: address("first", "192.0.2.1")}}}, // the backend learns the lag
			{changes: prepareAliasSwap(p)},
			{
				changes: []backend.Change{
					{New: address("a", "192.0.2.1")},
					{New: address("b", "192.0.2.1")},
					{New: record("c", "AAAA", "2001:db8::1")}, // is rejected after a and b were created
				},
				wantFailure: true,
			},
		} {
			err := b.Apply(t.Context(), testZone, step.changes)
			failed := err != nil
			if failed != step.wantFailure || p.Faults().Duplicates > 0 {
				t.Errorf("call %d: %v, or a record was created twice", i, err)
			}
		}
	})
}

// A failed update loses the only AAAA record. The listing then looks like that of a provider that never lists this type. The backend must
// restore the record nevertheless.
func TestTheOnlyRecordOfATypeIsRestored(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := chaintest.New()
		p.HidesErrors = true
		p.DeletesFirst = true
		p.RefuseWrite = failFor(time.Minute, everyType)
		b, _ := openOn(t, Config{}, toPeer(p, immediately))
		err := b.Apply(t.Context(), testZone, prepareUpdate(p, record("www", "AAAA", "2001:db8::1"), "2001:db8::2"))
		time.Sleep(repairTime)
		if held := p.Held(); err == nil || len(held) != 1 {
			t.Errorf("got %v, and the peer has %v", err, held)
		}
	})
}

// A failed update loses the address, and starts a repair. Deleting the name must cancel that repair.
func TestADeletedNameIsNotRestored(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := chaintest.New()
		p.DeletesFirst = true
		p.RefuseWrite = failFor(time.Minute, "A")
		b, _ := openOn(t, Config{}, toPeer(p, immediately))
		changes := prepareUpdate(p, address("www", "192.0.2.1"), "192.0.2.2")
		if b.Apply(t.Context(), testZone, changes) == nil {
			t.Error("no error")
		}
		err := b.Apply(t.Context(), testZone, []backend.Change{{Old: changes[0].Old}})
		time.Sleep(repairTime)
		if held := p.Held(); err != nil || len(held) > 0 {
			t.Errorf("got %v, and the peer has %v", err, held)
		}
	})
}

// A failed update starts a repair that never succeeds. It must end finishTime after the leadership.
func TestAFormerLeaderStopsRepairing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := chaintest.New()
		p.DeletesFirst = true
		p.RefuseWrite = failFor(time.Hour, everyType)
		b, _ := openOn(t, Config{}, toPeer(p, immediately))
		leading, loseLeadership := context.WithCancel(t.Context())
		if b.Apply(leaderterm.With(t.Context(), leading), testZone, prepareUpdate(p, address("www", "192.0.2.1"), "192.0.2.2")) == nil {
			t.Error("no error")
		}
		loseLeadership()
		time.Sleep(finishTime + time.Second)
		p.Applied() // discards the requests so far
		time.Sleep(repairTime)
		if late := p.Applied(); len(late) > 0 {
			t.Errorf("it still wrote %v", late)
		}
	})
}

// After a change of the configuration, the old backend is closed, and the new one gets the same changes.
func TestCloseFinishesTheRunningChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, peers := chaintest.New(), new(Peers)
		p.RequestTime = 12 * time.Second            // longer than the timeout, so Apply returns while the request is running
		p.RefuseWrite = failFor(time.Hour, "CNAME") // so the deleted address must be restored before Close returns
		changes := prepareAliasSwap(p)
		for range 2 { // the old backend, then the new one
			b, err := peers.New(Config{URL: "http://peer.invalid"}, nil, slog.New(slog.DiscardHandler))
			if err != nil {
				t.Fatal(err)
			}
			b.client.http.Transport = toPeer(p, immediately)
			if b.Apply(t.Context(), testZone, changes) == nil {
				t.Error("no error")
			}
			_ = b.Close()
			if held, faults := p.Held(), p.Faults(); len(held) != 2 || faults != (chaintest.Faults{}) {
				t.Errorf("the peer has %v, want the address and its ownership record; %+v", held, faults)
			}
		}
	})
}

// listFor lists the zone once a second, with the timeout of external-dns. It returns how often that has failed.
func listFor(t *testing.T, b *Backend, d time.Duration) (failures int) {
	t.Helper()
	for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(time.Second) {
		ctx, cancel := context.WithTimeout(t.Context(), 15*time.Second)
		if _, err := b.List(ctx, testZone); err != nil {
			failures++
		}
		cancel()
	}
	return failures
}

func TestAFailingProviderIsListedOnceAMinute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := chaintest.New()
		p.Replace = func(w http.ResponseWriter, r *http.Request) bool {
			isListing := r.URL.Path == "/records"
			if isListing {
				w.WriteHeader(http.StatusInternalServerError)
			}
			return isListing
		}
		b, _ := openOn(t, Config{Cache: setting.Automatic}, toPeer(p, immediately))
		listFor(t, b, 5*time.Minute)
		p.Requests()
		if failures, listings := listFor(t, b, time.Hour), p.Requests()["GET /records"]; failures != 3600 || listings > 60 {
			t.Errorf("%d failures and %d listings in an hour", failures, listings)
		}
		p.Do(func() { p.Replace = nil })
		if failures := listFor(t, b, 5*time.Minute); failures > 80 {
			t.Errorf("%d failures after the provider has recovered", failures)
		}
	})
}

func TestTheCacheOfASlowProviderIsRenewedWithoutFailures(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := chaintest.New()
		p.ListTime = 20 * time.Second
		b, _ := openOn(t, Config{Cache: setting.Automatic, Timeout: time.Minute}, toPeer(p, immediately))
		listFor(t, b, time.Minute)
		p.Requests()
		if failures, listings := listFor(t, b, time.Hour), p.Requests()["GET /records"]; failures > 0 || listings != 18 {
			t.Errorf("%d failures and %d listings in an hour, want a listing every 200 seconds", failures, listings)
		}
	})
}

func TestAListingThatExceedsTheTimeoutIsNotRepeated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := chaintest.New()
		p.ListTime = 40 * time.Second
		b, _ := openOn(t, Config{Cache: setting.Automatic}, toPeer(p, immediately))
		if _, err := b.List(t.Context(), testZone); !backend.IsOutage(err) {
			t.Errorf("got %v, want an outage, so that other views continue", err)
		}
		listFor(t, b, time.Minute)
		if listings := p.Requests()["GET /records"]; listings != 1 {
			t.Errorf("%d listings in the first minute", listings)
		}
		if failures := listFor(t, b, time.Hour); failures > 0 {
			t.Errorf("%d failures after the first listing", failures)
		}
		time.Sleep(p.ListTime)
	})
}

// Otherwise each listing would end the outage that the write before it has reported.
func TestTheCacheDoesNotHideAnOverdueListing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := chaintest.New()
		b, _ := openOn(t, Config{Cache: time.Hour}, toPeer(p, immediately))
		listFor(t, b, time.Second)
		p.ListTime = time.Minute
		if err := b.Apply(t.Context(), testZone, []backend.Change{{New: address("www", "192.0.2.1")}}); !backend.IsOutage(err) {
			t.Errorf("got %v for the write, want an outage", err)
		}
		if _, err := b.List(t.Context(), testZone); !backend.IsOutage(err) || !strings.Contains(err.Error(), "raise timeout") {
			t.Errorf("got %v for the listing, want an outage with advice", err)
		}
		time.Sleep(p.ListTime)
		if failures := listFor(t, b, time.Minute); failures > 0 || p.Requests()["GET /records"] != 2 {
			t.Errorf("%d failures after the response, and the requests %v", failures, p.Requests())
		}
	})
}

func TestAListingThatWasCutOffIsRepeatedAfterAPause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		listings := 0
		b, _ := openOn(t, Config{}, transport(func(r *http.Request) (*http.Response, error) {
			if r.URL.Path != "/records" {
				return handled(chaintest.New(), r), nil
			}
			listings++
			time.Sleep(5 * time.Second)
			return nil, io.EOF
		}))
		listFor(t, b, 200*time.Second)
		if listings != 10 {
			t.Errorf("%d listings, want the provider to be busy for a quarter of the time", listings)
		}
	})
}

func TestATTLThatIsNotListedIsNotWrittenAtTheStart(t *testing.T) {
	for _, c := range []struct {
		name      string
		otherTTL  int64           // of another record, in seconds
		wanted    []time.Duration // one after the other
		lastAsked time.Duration   // what Adjust returns for the last one
	}{
		{"no record has a TTL", 0, []time.Duration{time.Minute, time.Minute}, 0},
		{"another record has a TTL", 3600, []time.Duration{time.Minute}, time.Minute},
		{"the TTL is changed", 0, []time.Duration{time.Minute, time.Hour}, time.Hour},
		{"a TTL is added", 0, []time.Duration{0, time.Hour}, time.Hour},
	} {
		synctest.Test(t, func(t *testing.T) {
			p := chaintest.New()
			www := address("www", "192.0.2.1")
			p.Put(chaintest.Endpoint{DNSName: www.Name, RecordType: "A", Targets: www.Values})
			p.Put(chaintest.Endpoint{DNSName: "other." + testZone, RecordType: "A", Targets: www.Values, RecordTTL: c.otherTTL})
			b, _ := openOn(t, Config{}, toPeer(p, immediately))
			listFor(t, b, time.Second)
			var got []backend.RRset
			for _, www.TTL = range c.wanted {
				var err error
				if got, err = b.Adjust(t.Context(), testZone, []backend.RRset{*www}); err != nil {
					t.Fatal(err)
				}
			}
			if got[0].TTL != c.lastAsked {
				t.Errorf("%s: got the TTL %s, want %s", c.name, got[0].TTL, c.lastAsked)
			}
		})
	}
}

func TestANewLeaderDoesNotUseTheCache(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := chaintest.New()
		b, _ := openOn(t, Config{Cache: setting.Automatic}, toPeer(p, immediately))
		listFor(t, b, time.Second)
		p.Put(endpointForPeer(address("www", "192.0.2.1")))
		b.Expire()
		if sets, err := b.List(t.Context(), testZone); err != nil || len(sets) != 1 {
			t.Errorf("got %v, %v", sets, err)
		}
	})
}
