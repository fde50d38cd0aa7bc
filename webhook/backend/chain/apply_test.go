package chain_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/chain"
	"github.com/spokedns/spokedns/webhook/backend/chain/chaintest"
)

const (
	recordsPerHost  = 2  // an address and its ownership record
	maxSearchWrites = 64 // the requests in which one call may search for invalid records
	maxRetryWrites  = 8  // the requests in which one call may retry records that are known to be invalid
)

// hosts returns the creation of n hosts, each with its ownership record in one unit.
func hosts(n int) []backend.Change {
	var out []backend.Change
	for i := range n {
		name := fmt.Sprintf("h%04d.zone.example", i)
		address := rrset(name, "A", time.Minute, "192.0.2.1")
		text := rrset("a-"+name, "TXT", time.Minute, "owner")
		out = append(out, backend.Change{New: &address, Unit: name}, backend.Change{New: &text, Unit: name})
	}
	return out
}

// refusing returns a peer that rejects all requests with these names.
func refusing(status int, bad ...string) *chaintest.Peer {
	p := chaintest.New()
	p.Refuse = func(e chaintest.Endpoint) int {
		if slices.Contains(bad, e.DNSName) {
			return status
		}
		return 0
	}
	return p
}

// failed returns the names in err, sorted and without duplicates, with the kind of the first error.
func failed(err error) (names []string, kind backend.Kind) {
	for _, e := range backend.Errors(err) {
		names = append(names, e.Key.Name)
	}
	slices.Sort(names)
	return slices.Compact(names), backend.KindOf(err)
}

func TestARefusedRecordIsIsolated(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		status       int
		kind         backend.Kind
		allOrNothing bool
	}{
		{status: 400, kind: backend.Rejected, allOrNothing: true},
		{status: 400, kind: backend.Rejected, allOrNothing: false},
		{status: 422, kind: backend.Rejected, allOrNothing: true},
		{status: 409, kind: backend.Rejected, allOrNothing: true},
		{status: 413, kind: backend.Rejected, allOrNothing: true},
		{status: 500, kind: backend.Temporary, allOrNothing: true},
		{status: 500, kind: backend.Temporary, allOrNothing: false},
		{status: 503, kind: backend.Temporary, allOrNothing: true},
	} {
		t.Run(fmt.Sprint(c), func(t *testing.T) {
			t.Parallel()
			bad := []string{"h0007.zone.example", "h0100.zone.example", "h0101.zone.example"}
			p := refusing(c.status, bad...)
			p.AllOrNothing = c.allOrNothing
			b := open(t, chain.Config{URL: serve(t, p)})
			err := b.Apply(t.Context(), zone, hosts(500))
			names, kind := failed(err)
			want := slices.Clone(bad) // each fails together with its ownership record
			for _, n := range bad {
				want = append(want, "a-"+n)
			}
			slices.Sort(want)
			if !slices.Equal(names, want) || kind != c.kind {
				t.Errorf("the failed names are %q as %s, want %q as %s", names, kind, want, c.kind)
			}
			wantRecords := recordsPerHost * (500 - len(bad))
			if n := len(p.Held()); n != wantRecords {
				t.Errorf("%d records were made, want %d", n, wantRecords)
			}
			const maxExtraListings = 6 // in addition to one after each write
			if got := p.Requests(); got["POST /records"] > maxSearchWrites || got["GET /records"] > got["POST /records"]+maxExtraListings {
				t.Errorf("the requests were %v", got)
			}

			// The next call needs no search: it sends ten new hosts in one request, and each invalid host alone.
			if names, _ := failed(b.Apply(t.Context(), zone, hosts(510))); !slices.Equal(names, want) {
				t.Errorf("in the second call, the failed names are %q", names)
			}
			if got := p.Requests(); got["POST /records"] > 1+len(bad) || len(p.Held()) != recordsPerHost*(510-len(bad)) {
				t.Errorf("the second time the requests were %v, and there are %d records", got, len(p.Held()))
			}

			p.Do(func() { p.Refuse = nil })
			for slices.ContainsFunc(hosts(510), func(c backend.Change) bool { return b.Postponed(zone, c) != nil }) {
				time.Sleep(50 * time.Millisecond)
			}
			if err := b.Apply(t.Context(), zone, hosts(510)); err != nil || len(p.Held()) != recordsPerHost*510 {
				t.Errorf("once all are accepted: %v, and there are %d records", err, len(p.Held()))
			}
		})
	}
}

// If a peer accepts nothing, the records are not all sent individually.
func TestAPeerThatRejectsEverythingGetsFewRequests(t *testing.T) {
	t.Parallel()
	for _, status := range []int{400, 401, 403, 404, 405, 415, 422, 429, 500, 501, 502, 503} {
		p := chaintest.New()
		p.Refuse = func(chaintest.Endpoint) int { return status }
		b := open(t, chain.Config{URL: serve(t, p)})
		for range 3 {
			if err := b.Apply(t.Context(), zone, hosts(200)); err == nil {
				t.Errorf("status %d: no error", status)
			}
			const maxWrites = 4 // one with all records, and three with one sample each
			const maxListings = maxWrites + 1
			if got := p.Requests(); got["POST /records"] > maxWrites || got["GET /records"] > maxListings {
				t.Errorf("status %d: the requests were %v", status, got)
			}
		}
	}
}

// Many invalid records do not prevent the valid ones forever, and the number of requests is limited.
func TestManyRejectedRecordsDoNotBlockValidRecords(t *testing.T) {
	t.Parallel()
	p := chaintest.New()
	p.AllOrNothing = true
	p.Refuse = func(e chaintest.Endpoint) int {
		if strings.HasSuffix(e.DNSName, "0.zone.example") {
			return 400
		}
		return 0
	}
	b := open(t, chain.Config{URL: serve(t, p)})
	// Each call continues the search of the last one. Requests returns only the requests since its last call.
	for i := range 40 {
		err := b.Apply(t.Context(), zone, hosts(300))
		if err == nil {
			t.Fatal("no error")
		}
		if got := p.Requests(); got["POST /records"] > maxSearchWrites+maxRetryWrites {
			t.Fatalf("call %d took %v", i, got)
		}
	}
	const validHosts = 270 // every tenth host is rejected
	if n := len(p.Held()); n != recordsPerHost*validHosts {
		t.Errorf("%d records were made, want %d", n, recordsPerHost*validHosts)
	}
	if err := b.Apply(t.Context(), zone, hosts(300)); err == nil {
		t.Error("no error")
	}
	if got := p.Requests(); got["POST /records"] > 1+maxRetryWrites {
		t.Errorf("when the bad ones are known, the requests are %v", got)
	}
}

func TestAChangeAppliedDespiteAnErrorResponseSucceeds(t *testing.T) {
	t.Parallel()
	p := chaintest.New()
	p.ForgetsReply = true
	b := open(t, chain.Config{URL: serve(t, p)})
	if err := b.Apply(t.Context(), zone, hosts(5)); err != nil {
		t.Errorf("everything was made, and the answer was 500: %v", err)
	}
	if got := p.Requests(); got["POST /records"] != 1 {
		t.Errorf("the requests were %v", got)
	}
}

// Another client changes a record between our listing and our request. The peer detects this and rejects the request.
func TestAConcurrentChangeIsReportedAsAConflict(t *testing.T) {
	t.Parallel()
	p := chaintest.New()
	foreign := wire(rrset("h0000.zone.example", "A", 0, "198.51.100.1"))
	p.Replace = func(w http.ResponseWriter, r *http.Request) bool {
		if r.Method != http.MethodPost {
			return false
		}
		p.Put(foreign)
		w.WriteHeader(http.StatusInternalServerError)
		return true
	}
	b := open(t, chain.Config{URL: serve(t, p)})
	err := b.Apply(t.Context(), zone, hosts(1))
	if names, kind := failed(err); kind != backend.Conflict || len(names) != 2 {
		t.Errorf("got %v, want a conflict", err)
	}
}

// In a request, existing records are unchanged, TXT values are quoted, updates correspond by index, and ownership records have the name
// of their record.
func TestRequestsHaveTheFormatOfExternalDNS(t *testing.T) {
	t.Parallel()
	p := chaintest.New()
	existing := wire(rrset("up.zone.example", "A", time.Hour, "192.0.2.1"))
	existing.ProviderSpecific = []chaintest.Property{{Name: "id", Value: "7"}}
	p.Put(existing)
	gone := wire(rrset("gone.zone.example", "SRV", time.Minute, "0 5 443 host.example.net."))
	p.Put(gone)

	old := rrset("up.zone.example", "A", time.Minute, "192.0.2.1")
	wanted := rrset("up.zone.example", "A", 0, "192.0.2.2")
	old.Attrs = map[string]string{"id": "7"}
	wanted.Attrs = map[string]string{"webhook/b": "2", "alias": "false"}
	text := rrset("a-up.zone.example", "TXT", 0, `say "hi"`)
	removed := rrset("gone.zone.example", "SRV", 0, "0 5 443 host.example.net")
	b := open(t, chain.Config{URL: serve(t, p)})
	changes := []backend.Change{
		{Old: &old, New: &wanted, Unit: "up.zone.example"},
		{New: &text, Unit: "up.zone.example"},
		{Old: &removed},
	}
	if err := b.Apply(t.Context(), zone, changes); err != nil {
		t.Fatal(err)
	}

	want := []chaintest.Changes{{Delete: []chaintest.Endpoint{gone}}, {
		Create: []chaintest.Endpoint{{
			DNSName:    "a-up.zone.example",
			RecordType: "TXT",
			Targets:    []string{`"say \"hi\""`},
			Labels:     map[string]string{"ownedRecord": "up.zone.example"},
		}},
		UpdateOld: []chaintest.Endpoint{existing},
		UpdateNew: []chaintest.Endpoint{{DNSName: "up.zone.example", RecordType: "A", Targets: []string{"192.0.2.2"},
			ProviderSpecific: []chaintest.Property{{Name: "alias", Value: "false"}, {Name: "webhook/b", Value: "2"}}}},
	}}
	if diff := cmp.Diff(want, p.Applied()); diff != "" {
		t.Errorf("-want +asked:\n%s", diff)
	}
}

// With a TTL of 0, the peer chooses the TTL, and any reported value is accepted.
func TestZeroTTLAcceptsThePeersTTL(t *testing.T) {
	t.Parallel()
	p := chaintest.New()
	p.Put(wire(rrset("www.zone.example", "A", 5*time.Minute, "192.0.2.1")))
	b := open(t, chain.Config{URL: serve(t, p)})
	www := rrset("www.zone.example", "A", 0, "192.0.2.1")
	if err := b.Apply(t.Context(), zone, []backend.Change{{New: &www}}); err != nil {
		t.Error(err)
	}
	if got := p.Requests(); got["POST /records"] != 0 {
		t.Errorf("it was written again: %v", got)
	}
	www.TTL = time.Minute
	if err := b.Apply(t.Context(), zone, []backend.Change{{New: &www}}); err != nil || list(t, b, zone)[0].TTL != time.Minute {
		t.Errorf("a TTL that was asked for: %v, %v", list(t, b, zone), err)
	}
}

func TestNamesOutsideTheFilterAreRejected(t *testing.T) {
	t.Parallel()
	const noHost = ""
	// A host fails together with its ownership record, even if the filter excludes only one of the two.
	for filter, excludedHost := range map[string]string{
		`{"include":["zone.example"],"exclude":["h0001.zone.example"]}`:                       "h0001",
		`{"include":[".zone.example"],"exclude":[".h0001.zone.example"]}`:                     noHost,
		`{"regexInclude":"(a-)?h000[02]"}`:                                                    "h0001",
		`{"regexInclude":"zone\\.example$","regexExclude":"^(a-)?h0001\\."}`:                  "h0001",
		`{"regexExclude":"^(a-)?h0002\\."}`:                                                   "h0002",
		`{"include":["zone.example"],"exclude":["a-h0000.zone.example","0001.zone.example"]}`: "h0000",
	} {
		p := chaintest.New()
		p.Filter = filter
		b := open(t, chain.Config{URL: serve(t, p)})
		err := b.Apply(t.Context(), zone, hosts(3))
		names, kind := failed(err)
		want := []string{"a-" + excludedHost + ".zone.example", excludedHost + ".zone.example"}
		isAsExpected := err == nil
		wantRecords := 3 * recordsPerHost
		if excludedHost != noHost {
			isAsExpected = kind == backend.Rejected && slices.Equal(names, want)
			wantRecords -= recordsPerHost
		}
		if !isAsExpected {
			t.Errorf("filter %s: %v, want %q left out", filter, err, excludedHost)
		}
		if n := len(p.Held()); n != wantRecords {
			t.Errorf("filter %s: %d records were made", filter, n)
		}
	}
}

func TestAcceptedChangesThatAreNotListedAreReported(t *testing.T) {
	t.Parallel()
	p := misbehaving("POST /records", text(http.StatusNoContent, ""))
	b := open(t, chain.Config{URL: serve(t, p), Timeout: 2 * time.Second})
	for range 2 {
		if err := b.Apply(t.Context(), zone, hosts(1)); err == nil || !strings.Contains(err.Error(), "its records do not show it") {
			t.Errorf("got %v", err)
		}
	}
	if got := list(t, b, zone); len(got) != 0 {
		t.Errorf("records that were never created are listed: %v", got)
	}
}

// Between our requests, another client creates a record that was rejected before. It must not be sent again.
func TestARecordCreatedByAnotherClientIsNotSentAgain(t *testing.T) {
	t.Parallel()
	p := refusing(400, "h0000.zone.example")
	b := open(t, chain.Config{URL: serve(t, p)})
	if err := b.Apply(t.Context(), zone, hosts(3)); err == nil {
		t.Fatal("no error")
	}

	// Now only h0004 is invalid, and the other client creates h0000 whenever one of our writes arrives.
	p.Do(func() {
		p.Refuse = refusing(400, "h0004.zone.example").Refuse
		p.Replace = func(_ http.ResponseWriter, r *http.Request) bool {
			if r.Method == http.MethodPost {
				for _, c := range hosts(1) {
					p.Put(wire(*c.New))
				}
			}
			return false // the peer then handles the request as usual
		}
	})
	names, kind := failed(b.Apply(t.Context(), zone, hosts(6)))
	rejectsOnlyBadHost := slices.Equal(names, []string{"a-h0004.zone.example", "h0004.zone.example"}) && kind == backend.Rejected
	if !rejectsOnlyBadHost || len(p.Held()) != 5*recordsPerHost {
		t.Errorf("the failed names are %q as %s; %d records are held", names, kind, len(p.Held()))
	}
}

// A provider deletes everything that it replaces, and then stops at an invalid record. Valid records must get their new values, and
// invalid ones their old values.
func TestRecordsDeletedByAFailedUpdateAreRestored(t *testing.T) {
	t.Parallel()
	p := chaintest.New()
	p.DeletesFirst = true
	var changes []backend.Change
	for i := range 20 {
		old := rrset(fmt.Sprintf("h%04d.zone.example", i), "A", time.Minute, "192.0.2.1")
		wanted := rrset(old.Name, "A", time.Minute, "192.0.2.2")
		p.Put(wire(old))
		changes = append(changes, backend.Change{Old: &old, New: &wanted})
	}
	p.Refuse = func(e chaintest.Endpoint) int {
		if e.DNSName == "h0007.zone.example" && e.Targets[0] == "192.0.2.2" {
			return 500
		}
		return 0
	}
	b := open(t, chain.Config{URL: serve(t, p)})
	for range 2 {
		names, kind := failed(b.Apply(t.Context(), zone, changes))
		if !slices.Equal(names, []string{"h0007.zone.example"}) || kind != backend.Temporary {
			t.Errorf("the failed names are %q as %s", names, kind)
		}

		for _, r := range list(t, b, zone) {
			isUpdated := r.Values[0] == "192.0.2.2"
			wantsUpdate := r.Name != "h0007.zone.example"
			if isUpdated != wantsUpdate {
				t.Errorf("%s is %v", r.Name, r.Values)
			}
		}
		if n := len(p.Held()); n != 20 {
			t.Errorf("%d records are held, want 20", n)
		}
	}
}
