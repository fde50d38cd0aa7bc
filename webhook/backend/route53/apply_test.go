package route53_test

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/google/go-cmp/cmp"

	"github.com/spokedns/spokedns/internal/sampletest"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/apicall"
	"github.com/spokedns/spokedns/webhook/backend/route53"
	"github.com/spokedns/spokedns/webhook/backend/route53/route53test"
)

// observed counts the calls of an apicall.Observer.
type observed struct {
	mu   sync.Mutex
	seen map[string]int // "operation result"
}

func (o *observed) observe(operation string, result apicall.Result, _ time.Duration) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.seen == nil {
		o.seen = map[string]int{}
	}
	o.seen[operation+" "+string(result)]++
}

func (o *observed) count(what string) int {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.seen[what]
}

// start returns a fake with zone.example, a backend for it, the ID of the zone, and the observer of the backend's requests.
func start(t *testing.T, o route53test.Options, change ...func(*route53.Config)) (*route53test.Server, *route53.Backend, string,
	*observed) {
	t.Helper()
	return startWithoutQuota(t, o.WithQuota(), change...)
}

// startWithoutQuota is like start, but the fake only has the limits in the options.
func startWithoutQuota(t *testing.T, o route53test.Options, change ...func(*route53.Config)) (*route53test.Server, *route53.Backend, string,
	*observed) {
	t.Helper()
	s := route53test.New(o)
	t.Cleanup(s.Close)
	id := s.AddZone(route53test.Zone{Name: "zone.example"})
	c := settings(s)
	for _, f := range change {
		f(&c)
	}
	seen := &observed{}
	b, err := route53.New(c, seen.observe, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = b.Close() })
	return s, b, id, seen
}

func list(t *testing.T, b backend.Backend) map[backend.Key]backend.RRset {
	t.Helper()
	sets, err := b.List(t.Context(), "zone.example")
	if err != nil {
		t.Fatal(err)
	}
	out := map[backend.Key]backend.RRset{}
	for _, r := range sets {
		out[r.Key] = r
	}
	return out
}

// host returns changes that create a name with an address and its ownership record.
func host(i int, address string, attributes ...string) []backend.Change {
	name := fmt.Sprintf("host%05d.zone.example", i)
	a := set(name, "A", "", nil, address)
	if len(attributes) > 0 {
		a.SetID = "blue"
		a.Attrs = attrs(attributes...)
	}
	text := set("a-"+name, "TXT", "", nil, `"heritage=external-dns,external-dns/owner=hub,external-dns/resource=ingress/default/`+name+`"`)
	a.TTL, text.TTL = 5*time.Minute, 5*time.Minute
	return []backend.Change{{New: &a, Unit: name}, {New: &text, Unit: name}}
}

func hosts(n int, address string) []backend.Change {
	var out []backend.Change
	for i := range n {
		out = append(out, host(i, address)...)
	}
	return out
}

// asUpdates changes creates into updates of the listed records.
func asUpdates(t *testing.T, b backend.Backend, wanted []backend.Change) []backend.Change {
	t.Helper()
	have := list(t, b)
	out := slices.Clone(wanted)
	for i := range out {
		old := have[out[i].Key()]
		out[i].Old = &old
	}
	return out
}

func divideRoundingUp(n, by int) int { return (n + by - 1) / by }

// fewestRequests returns the smallest number of batches that the limits of Route 53 allow for the changes.
func fewestRequests(changes []backend.Change) int {
	records, characters := 0, 0
	for _, c := range changes {
		for _, r := range []*backend.RRset{c.Old, c.New} {
			if r != nil {
				records += len(r.Values)
				characters += charactersSent(r)
			}
		}
	}
	const maxRecords, maxCharacters = 1000, 32000
	return max(divideRoundingUp(records, maxRecords), divideRoundingUp(characters, maxCharacters))
}

func charactersSent(r *backend.RRset) (n int) {
	for _, v := range r.Values {
		if r.Type == "TXT" {
			v = `"\"` + strings.Trim(v, `"`) + `\""` // the quotes of an ownership record are escaped, and enclosed in new ones
		}
		n += len(v)
	}
	return n
}

func totalRequests(s *route53test.Server) (total int) {
	for _, n := range s.Counts() {
		total += n
	}
	return total
}

// Changes and listings need hardly more requests than the limits of Route 53 require.
func TestRequestsForTenThousandNames(t *testing.T) {
	t.Parallel()
	names := sampletest.Size(10_000)
	// Throttled requests would be counted, too. So many names need a higher quota of records.
	s, b, _, _ := startWithoutQuota(t, route53test.Options{MaxRecordSets: -1})
	applyAndCount := func(what string, changes []backend.Change) {
		t.Helper()
		s.Reset()
		if err := b.Apply(t.Context(), "zone.example", changes); err != nil {
			t.Fatalf("%s: %v", what, err)
		}

		got := s.Counts()
		least := fewestRequests(changes)
		t.Logf("%s %d record sets: %v, at least %d batches", what, len(changes), got, least)
		if n := got["ChangeResourceRecordSets"]; n*100 > least*105 && n > least { // more than 5 % above the minimum
			t.Errorf("%s: %d batches, the smallest possible number is %d", what, n, least)
		}
		if len(got) > 1 {
			t.Errorf("%s: other requests than changes: %v", what, got)
		}
	}
	if got := list(t, b); len(got) != 0 {
		t.Fatalf("a new zone has %d record sets", len(got))
	}

	applyAndCount("create", hosts(names, "192.0.2.1"))
	s.Reset()
	all := list(t, b)
	const soaAndNS, pageSize = 2, 300
	want := map[string]int{"ListResourceRecordSets": divideRoundingUp(2*names+soaAndNS, pageSize)}
	if got := s.Counts(); len(all) != 2*names || !cmp.Equal(got, want) {
		t.Errorf("listing %d record sets took %v, want %v", len(all), got, want)
	}

	applyAndCount("change 1 %", asUpdates(t, b, hosts(names/100, "192.0.2.2")))
	var gone []backend.Change
	for _, c := range asUpdates(t, b, hosts(names, "192.0.2.1")) {
		gone = append(gone, backend.Change{Old: c.Old, Unit: c.Unit})
	}
	applyAndCount("delete", gone)
	if got := list(t, b); len(got) != 0 {
		t.Errorf("%d record sets are left", len(got))
	}
}

// The backend finds the rejected records even if the error does not name them.
func TestRejectedRecordsDoNotAffectOthers(t *testing.T) {
	t.Parallel()
	aliasOfMissingName := func(name string) backend.RRset {
		return set(name, "A", "", attrs("alias", "true"), "nothing.zone.example")
	}
	withUnknownHealthCheck := func(name string) backend.RRset {
		return set(name, "A", "blue", attrs("weight", "1", "health-check-id", "none"), "192.0.2.1")
	}
	for _, c := range []struct {
		name        string
		options     route53test.Options // with Terse, the fake's errors do not name the records
		invalid     func(name string) backend.RRset
		maxRequests int
	}{
		{name: "named", invalid: aliasOfMissingName, maxRequests: 12},
		{name: "not named", options: route53test.Options{Terse: true}, invalid: aliasOfMissingName, maxRequests: 80},
		{name: "by another error", invalid: withUnknownHealthCheck, maxRequests: 80},
	} {
		t.Run(strings.ReplaceAll(c.name, " ", "-"), func(t *testing.T) {
			t.Parallel()
			s, b, _, _ := start(t, c.options)
			list(t, b)
			changes := hosts(300, "192.0.2.1")
			var want []backend.Key
			for _, i := range []int{3, 150, 151} { // these hosts are rejected, each with both of its changes
				address, ownership := &changes[2*i], &changes[2*i+1]
				invalid := c.invalid(address.New.Name)
				address.New = &invalid
				want = append(want, invalid.Key, ownership.Key())
			}

			s.Reset()
			err := b.Apply(t.Context(), "zone.example", changes)
			var got []backend.Key
			for _, e := range backend.Errors(err) {
				if e.Kind != backend.Rejected && e.Kind != backend.Conflict {
					t.Errorf("%s is %s, want a refusal: %v", e.Key, e.Kind, e)
				}
				got = append(got, e.Key)
			}
			byName := func(a, b backend.Key) int { return strings.Compare(a.String(), b.String()) }
			slices.SortFunc(got, byName)
			slices.SortFunc(want, byName)
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("refused: -want +got:\n%s", diff)
			}

			total := totalRequests(s)
			t.Logf("requests: %v", s.Counts())
			if total > c.maxRequests {
				t.Errorf("%d requests, want at most %d", total, c.maxRequests)
			}
			const wantSets = 2 * (300 - 3) // an address and an ownership record for each valid host
			if got := list(t, b); len(got) != wantSets {
				t.Errorf("%d record sets exist, want %d", len(got), wantSets)
			}
		})
	}
}

// If an IAM policy forbids one change, Route 53 rejects the whole batch. The backend still makes the permitted changes.
func TestPermissionsForSomeNames(t *testing.T) {
	t.Parallel()
	s, b, _, _ := start(t, route53test.Options{})
	list(t, b)
	s.Deny("host00037.zone.example")
	err := b.Apply(t.Context(), "zone.example", hosts(100, "192.0.2.1"))
	errs := backend.Errors(err)
	isHostDenied := len(errs) == 2 && errs[0].Kind == backend.Denied && errs[0].Key.Name == "host00037.zone.example"
	if !isHostDenied || !strings.Contains(err.Error(), "AccessDenied") {
		t.Errorf("got %v", err)
	}
	if got := list(t, b); len(got) != 2*99 {
		t.Errorf("%d record sets exist, want %d", len(got), 2*99)
	}

	// If everything is forbidden, the backend soon stops searching for permitted changes.
	s.Deny("ChangeResourceRecordSets")
	s.Reset()
	err = b.Apply(t.Context(), "zone.example", hosts(2000, "192.0.2.1"))
	if n := s.Counts()["ChangeResourceRecordSets"]; backend.KindOf(err) != backend.Denied || n > 40 {
		t.Errorf("without permissions: %d requests, %.200v", n, err)
	}
	if errs := backend.Errors(err); len(errs) != 2*2000-2*99 { // 99 hosts exist already
		t.Errorf("%d record sets are named, want %d", len(errs), 2*2000-2*99)
	}
}

// Changes whose response was lost are no conflict and are not made again.
func TestLostResponses(t *testing.T) {
	t.Parallel()
	for _, terse := range []bool{false, true} {
		for _, attempts := range []int{1, 4} {
			t.Run(fmt.Sprintf("terse=%v,attempts=%d", terse, attempts), func(t *testing.T) {
				t.Parallel()
				s, b, id, _ := start(t, route53test.Options{Terse: terse}, func(c *route53.Config) { c.Attempts = attempts })
				list(t, b)
				changes := hosts(100, "192.0.2.1")
				s.Inject(route53test.Lost("ChangeResourceRecordSets"))
				err := b.Apply(t.Context(), "zone.example", changes)
				if attempts == 1 { // the backend does not retry, so its caller has to
					if errs := backend.Errors(err); len(errs) != len(changes) || errs[0].Kind != backend.Temporary {
						t.Fatalf("got %d errors %.300v, want a temporary one for each change", len(errs), err)
					}
					err = b.Apply(t.Context(), "zone.example", changes)
				}
				if err != nil {
					t.Fatalf("after a lost reply: %v", err)
				}
				if n := len(s.Records(id)); n != 202 { // with SOA and NS
					t.Errorf("%d record sets, want 202", n)
				}
				if n := s.Counts()["ChangeResourceRecordSets"]; n > 20 {
					t.Errorf("%d requests", n)
				}
			})
		}
	}
}

// An account may make 1,500 changes at once, and then 100 a second.
func TestAThrottledBatchIsOnlyRepeatedOnce(t *testing.T) {
	t.Parallel()
	_, b, _, _ := start(t, route53test.Options{}, func(c *route53.Config) { c.Attempts = 2 })
	if err := b.Apply(t.Context(), "zone.example", hosts(1000, "192.0.2.1")); err != nil || len(list(t, b)) != 2000 {
		t.Errorf("%d record sets exist, %.300v; want 2000", len(list(t, b)), err)
	}
}

// A failed request is repeated. If all its attempts fail, only the changes of that batch fail.
func TestFailedRequests(t *testing.T) {
	t.Parallel()
	// With the quota, the fake would add its own failures to those that are counted here.
	s, b, _, seen := startWithoutQuota(t, route53test.Options{}, func(c *route53.Config) { c.Attempts = 3 })
	list(t, b)
	unavailable := route53test.Fault{Operation: "ChangeResourceRecordSets", Status: http.StatusServiceUnavailable, Code: "ServiceUnavailable"}

	// Faults that end before the third attempt are only visible to the observer.
	unavailable.After, unavailable.Times = 2, 2 // two requests pass, and then two fail
	s.Inject(unavailable)
	s.Inject(route53test.Busy(1))
	s.Inject(route53test.Throttled("ListResourceRecordSets", 2))
	if err := b.Apply(t.Context(), "zone.example", hosts(1000, "192.0.2.1")); err != nil {
		t.Fatalf("after temporary faults: %v", err)
	}
	if got := list(t, b); len(got) != 2000 {
		t.Errorf("%d record sets", len(got))
	}

	for what, want := range map[string]int{
		"ChangeResourceRecordSets failed":    2,
		"ChangeResourceRecordSets throttled": 1, // Busy counts as throttling
		"ListResourceRecordSets throttled":   2,
		"ListHostedZones ok":                 1,
	} {
		if got := seen.count(what); got != want {
			t.Errorf("the observer saw %q %d times, want %d", what, got, want)
		}
	}

	// The second batch fails in all three attempts. Only its RRsets are reported.
	unavailable.After, unavailable.Times = 1, 3
	s.Inject(unavailable)
	err := b.Apply(t.Context(), "zone.example", asUpdates(t, b, hosts(1000, "192.0.2.2")))
	failed := backend.Errors(err)
	isOneBatch := len(failed) != 0 && len(failed) <= 1000
	isAboutRRsets := isOneBatch && failed[0].Key != backend.Key{}
	if !isAboutRRsets || failed[0].Kind != backend.Temporary {
		t.Fatalf("one batch failed in all attempts: %d errors, %.300v", len(failed), err)
	}
	if err := b.Apply(t.Context(), "zone.example", asUpdates(t, b, hosts(1000, "192.0.2.2"))); err != nil {
		t.Errorf("the next call: %v", err)
	}
}

// If throttling does not end, Apply gives up before the deadline, with a temporary error that names the cause.
func TestLongThrottlingFailsBeforeTheDeadline(t *testing.T) {
	t.Parallel()
	s, b, _, _ := start(t, route53test.Options{}, func(c *route53.Config) { c.Attempts = 1000 })
	list(t, b)
	s.Inject(route53test.Throttled("ChangeResourceRecordSets", 1000))
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
	defer cancel()
	err := b.Apply(ctx, "zone.example", hosts(2, "192.0.2.1"))
	errs := backend.Errors(err)
	allFailedTemporarily := len(errs) == 4 && errs[0].Kind == backend.Temporary
	if !allFailedTemporarily || !strings.Contains(err.Error(), "throttled: Throttling: injected") {
		t.Errorf("got %v", err)
	}
	if ctx.Err() != nil {
		t.Error("Apply waited until the deadline")
	}
	s.Inject(route53test.Throttled("ListResourceRecordSets", 1000))
	_, err = b.List(ctx, "zone.example")
	if backend.KindOf(err) != backend.Temporary {
		t.Errorf("list: %v", err)
	}
}

// If another client has changed many records since the listing, the conflicts are found with few requests, and all other changes are made.
func TestManyChangesByOthers(t *testing.T) {
	t.Parallel()
	for _, terse := range []bool{false, true} {
		t.Run(fmt.Sprintf("terse=%v", terse), func(t *testing.T) {
			t.Parallel()
			s, b, id, _ := start(t, route53test.Options{Terse: terse})
			list(t, b)
			if err := b.Apply(t.Context(), "zone.example", hosts(200, "192.0.2.1")); err != nil {
				t.Fatal(err)
			}
			update := asUpdates(t, b, hosts(200, "192.0.2.2"))
			// Another client changes every fourth host: 25 to our new address, which is no conflict, and 25 to another one.
			addresses := []string{"192.0.2.2", "192.0.2.3"}
			for i := range 50 {
				name := fmt.Sprintf("host%05d.zone.example", i*4)
				s.Put(id, route53test.RecordSet{Name: name, Type: "A", TTL: aws.Int64(300), Values: []string{addresses[i%2]}})
			}
			err := b.Apply(t.Context(), "zone.example", update)
			conflicts := 0
			for _, e := range backend.Errors(err) {
				if e.Kind != backend.Conflict {
					t.Errorf("%v", e)
				}
				if e.Key.Type == "A" {
					conflicts++
				}
			}
			if conflicts != 25 {
				t.Errorf("%d conflicts, want 25: %.300v", conflicts, err)
			}

			total := totalRequests(s)
			t.Logf("requests: %v", s.Counts())
			if total > 60 {
				t.Errorf("%d requests", total)
			}

			for key, r := range list(t, b) {
				if key.Type == "A" && r.Values[0] == "192.0.2.1" {
					t.Errorf("%s was not changed", key)
				}
			}
		})
	}
}
