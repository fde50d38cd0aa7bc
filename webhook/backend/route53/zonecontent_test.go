package route53_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/google/go-cmp/cmp"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/route53"
	"github.com/spokedns/spokedns/webhook/backend/route53/route53test"
)

// In these tests, s is the fake Route 53, b the backend, and id the ID of zone.example. set builds an RRset from its name, type, set
// identifier, attributes and values. elb is the host name of a load balancer.

// raw returns a record set in zone.example. The name and the values are in the format of Route 53, with octal escapes: \052 is *.
func raw(name, typ string, values ...string) route53test.RecordSet {
	return route53test.RecordSet{Name: name + ".zone.example", Type: typ, TTL: aws.Int64(300), Values: values}
}

// Records are read in every valid form, and can be changed and deleted.
func TestRecordsOfOtherClients(t *testing.T) {
	t.Parallel()
	s, b, id, _ := start(t, route53test.Options{})
	withPolicy := func(r route53test.RecordSet, change func(*route53test.RecordSet)) route53test.RecordSet {
		r.SetIdentifier = "blue"
		change(&r)
		return r
	}
	for _, c := range []struct {
		put  route53test.RecordSet
		want backend.RRset
	}{
		{put: raw(`\052.apps`, "A", "192.0.2.1"), want: set("*.apps.zone.example", "A", "", nil, "192.0.2.1")},
		{put: raw(`0\05725`, "PTR", "Host.Example.NET"), want: set("0/25.zone.example", "PTR", "", nil, "host.example.net")},
		{put: raw("cname", "CNAME", "LB.Example.net."), want: set("cname.zone.example", "CNAME", "", nil, "lb.example.net")},
		{put: raw("elb", "CNAME", elb), want: set("elb.zone.example", "CNAME", "", attrs("alias", "false"), elb)},
		{put: raw("v6", "AAAA", "2001:0DB8:0:0:0:0:0:1"), want: set("v6.zone.example", "AAAA", "", nil, "2001:db8::1")},
		{put: raw("mx", "MX", "10 Mail.example.net."), want: set("mx.zone.example", "MX", "", nil, "10 mail.example.net")},
		{
			put:  raw("tel", "NAPTR", `1 1 "u" "E2U+sip" "!^(.*)$!\\1\"\303\274\134!" Sip.example.net`),
			want: set("tel.zone.example", "NAPTR", "", nil, `1 1 "u" "E2U+sip" "!^(.*)$!\\1\"\195\188\\!" sip.example.net`),
		},
		{
			put:  raw("text", "TXT", `"a" "b"`, `"\303\274"`, `"ü2"`, `"say \"hi\""`, `"a\\b"`, "bare"),
			want: set("text.zone.example", "TXT", "", nil, `a\b`, "ab", "bare", `say "hi"`, "ü", "ü2"),
		},
		{
			put:  withPolicy(raw("weighted", "A", "192.0.2.1"), func(r *route53test.RecordSet) { r.Weight = aws.Int64(7) }),
			want: set("weighted.zone.example", "A", "blue", attrs("weight", "7"), "192.0.2.1"),
		},
		{
			put: withPolicy(raw("near", "A", "192.0.2.1"), func(r *route53test.RecordSet) {
				r.GeoProximityLocation = &route53test.GeoProximity{Coordinates: &route53test.Coordinates{Latitude: "+49.20", Longitude: "-074"}}
			}),
			want: set("near.zone.example", "A", "blue", attrs("geoproximity-coordinates", "49.2,-74", "geoproximity-bias", "0"), "192.0.2.1"),
		},
		{
			put: route53test.RecordSet{Name: "alias.zone.example", Type: "AAAA",
				AliasTarget: &route53test.Alias{HostedZoneID: "Z32O12XQLNTSW2", DNSName: "dualstack.lb-1.eu-west-1.elb.amazonaws.com."}},
			want: set("alias.zone.example", "AAAA", "", attrs("alias", "true", "evaluate-target-health", "false"), "dualstack."+elb),
		},
		{
			put: route53test.RecordSet{Name: "odd.zone.example", Type: "A",
				AliasTarget: &route53test.Alias{HostedZoneID: "Z0PRIVATELINKEXAMPLE0", DNSName: "x.vpce.example-service.com.",
					EvaluateTargetHealth: true}},
			want: set("odd.zone.example", "A", "",
				attrs("alias", "true", "evaluate-target-health", "true", "target-hosted-zone", "Z0PRIVATELINKEXAMPLE0"),
				"x.vpce.example-service.com"),
		},
	} {
		s.Put(id, c.put)
		c.want.TTL = 5 * time.Minute
		got := list(t, b)
		if diff := cmp.Diff(map[backend.Key]backend.RRset{c.want.Key: c.want}, got); diff != "" {
			t.Errorf("%s: -want +got:\n%s", c.want.Key, diff)
			s.Remove(id, c.put.Name, c.put.Type, c.put.SetIdentifier) // the next case needs an empty zone
			continue
		}
		again, err := b.Adjust(t.Context(), "zone.example", []backend.RRset{c.want})
		if err != nil || !cmp.Equal(again, []backend.RRset{c.want}) {
			t.Errorf("%s is adjusted to %v (%v)", c.want.Key, again, err)
		}
		if err := b.Apply(t.Context(), "zone.example", []backend.Change{{Old: &c.want}}); err != nil {
			t.Errorf("delete %s: %v", c.want.Key, err)
		}
		if got := list(t, b); len(got) != 0 {
			t.Errorf("%s was not deleted", c.want.Key)
		}
	}
}

// Characters other than ASCII in the regular expression have octal escape sequences.
func TestNAPTRIsWrittenInOctal(t *testing.T) {
	t.Parallel()
	s, b, id, _ := start(t, route53test.Options{})
	tel := set("tel.zone.example", "NAPTR", "", nil, `1 1 "u" "E2U+sip" "!^(.*)$!\\1\"\195\188\\!" sip.example.net`)
	if err := b.Apply(t.Context(), "zone.example", []backend.Change{{New: &tel}}); err != nil {
		t.Fatal(err)
	}
	for _, r := range s.Records(id) {
		if want := `1 1 "u" "E2U+sip" "!^(.*)$!\\1\"\303\274\\!" sip.example.net.`; r.Type == "NAPTR" && r.Values[0] != want {
			t.Errorf("the service holds %s, want %s", r.Values[0], want)
		}
	}
	if got := list(t, b)[tel.Key]; !got.Same(&tel) {
		t.Errorf("listed %v, want %v", got, tel)
	}
}

// The alias of an S3 website is in the hosted zone of its region.
func TestWebsitesOfRegions(t *testing.T) {
	t.Parallel()
	_, b, _, _ := start(t, route53test.Options{})
	for _, endpoint := range []string{
		"s3-website-eu-west-1.amazonaws.com", "s3-website.eu-central-1.amazonaws.com", "s3-website.af-south-1.amazonaws.com",
		"s3-website.eu-south-1.amazonaws.com", "s3-website.ca-west-1.amazonaws.com",
	} {
		adjusted, err := b.Adjust(t.Context(), "zone.example",
			[]backend.RRset{set("www.zone.example", "CNAME", "", nil, "www.zone.example."+endpoint)})
		isOneAlias := err == nil && len(adjusted) == 1 && adjusted[0].Alias()
		if !isOneAlias {
			t.Errorf("%s is adjusted to %v, %v; want an alias", endpoint, adjusted, err)
			continue
		}
		if err := b.Apply(t.Context(), "zone.example", []backend.Change{{New: &adjusted[0]}}); err != nil {
			t.Errorf("%s: %v", endpoint, err)
			continue
		}
		if err := b.Apply(t.Context(), "zone.example", []backend.Change{{Old: &adjusted[0]}}); err != nil {
			t.Errorf("%s: %v", endpoint, err)
		}
	}
}

// Unsupported records are neither listed nor changed.
func TestUnsupportedRecordsAreKept(t *testing.T) {
	t.Parallel()
	s, b, id, _ := start(t, route53test.Options{})
	for _, r := range []route53test.RecordSet{
		raw("caa", "CAA", `0 issue "ca.example.net"`),
		{Name: "policy.zone.example", Type: "A", TrafficPolicyInstanceID: "1", TTL: aws.Int64(60), Values: []string{"192.0.2.1"}},
		{Name: "cidr.zone.example", Type: "A", SetIdentifier: "x", CidrRoutingConfig: &route53test.Cidr{CollectionID: "c", LocationName: "*"},
			TTL: aws.Int64(60), Values: []string{"192.0.2.1"}},
		{Name: "mail.zone.example", Type: "MX", AliasTarget: &route53test.Alias{HostedZoneID: id, DNSName: "other.zone.example."}},
		raw(`b\040ad`, "A", "192.0.2.1"),
		raw("broken", "TXT", `"never closed`),
	} {
		s.Put(id, r)
	}
	before := s.Records(id)
	if got := list(t, b); len(got) != 0 {
		t.Errorf("listed: %v", got)
	}

	// Each of these new RRsets collides with an unsupported record.
	changes := []backend.Change{}
	for _, r := range []backend.RRset{
		set("caa.zone.example", "CNAME", "", nil, "x.example.net"),
		set("policy.zone.example", "A", "", nil, "192.0.2.2"),
		set("cidr.zone.example", "A", "x", attrs("weight", "1"), "192.0.2.2"),
		set("cidr.zone.example", "A", "", nil, "192.0.2.2"),
	} {
		changes = append(changes, backend.Change{New: &r, Unit: r.String()})
	}
	err := b.Apply(t.Context(), "zone.example", changes)
	for _, e := range backend.Errors(err) {
		if e.Kind != backend.Conflict {
			t.Errorf("%v is %s", e, e.Kind)
		}
	}
	if n := len(backend.Errors(err)); n != len(changes) {
		t.Errorf("%d conflicts, want %d: %v", n, len(changes), err)
	}
	if diff := cmp.Diff(before, s.Records(id)); diff != "" {
		t.Errorf("the records were changed:\n%s", diff)
	}
}

// external-dns creates ownership records with the routing policy of their records.
func TestOwnershipOfPoliciesAndAliases(t *testing.T) {
	t.Parallel()
	_, b, _, _ := start(t, route53test.Options{})
	asked := []backend.RRset{set("www.zone.example", "CNAME", "blue", attrs("weight", "01"), elb)}
	adjusted, err := b.Adjust(t.Context(), "zone.example", asked)
	if err != nil {
		t.Fatal(err)
	}
	var changes []backend.Change
	for _, r := range adjusted {
		text := set(strings.ToLower(r.Type)+"-www.zone.example", "TXT", r.SetID, r.Attrs, `"heritage=external-dns"`)
		changes = append(changes, backend.Change{New: &r, Unit: r.Name}, backend.Change{New: &text, Unit: r.Name})
	}
	if err := b.Apply(t.Context(), "zone.example", changes); err != nil {
		t.Fatal(err)
	}
	got := list(t, b)
	for _, r := range adjusted {
		if listed := got[r.Key]; !cmp.Equal(listed, r) {
			t.Errorf("listed %v, adjusted %v", listed, r)
		}
	}

	text := got[backend.Key{Name: "a-www.zone.example", Type: "TXT", SetID: "blue"}]
	if !cmp.Equal(text.Attrs, attrs("weight", "1")) {
		t.Errorf("the ownership text has %v", text.Attrs)
	}
	for i := range changes {
		changes[i] = backend.Change{Old: changes[i].New, Unit: changes[i].Unit}
	}
	if err := b.Apply(t.Context(), "zone.example", changes); err != nil || len(list(t, b)) != 0 {
		t.Errorf("delete: %v, %v", err, list(t, b))
	}
}

func TestAliasesAndTheirTargetsAreInOneBatch(t *testing.T) {
	t.Parallel()
	s, b, id, _ := startWithoutQuota(t, route53test.Options{}) // throttled requests would be counted, too
	list(t, b)
	var changes []backend.Change
	for i := range 1500 {
		alias := set(fmt.Sprintf("a%04d.zone.example", i), "A", "", attrs("alias", "true"), fmt.Sprintf("t%04d.zone.example", i))
		target := set(fmt.Sprintf("t%04d.zone.example", i), "A", "", nil, "192.0.2.1")
		changes = append(changes, backend.Change{New: &alias}, backend.Change{New: &target})
	}
	s.Reset()
	if err := b.Apply(t.Context(), "zone.example", changes); err != nil {
		t.Fatalf("%.300v", err)
	}
	if n := len(s.Records(id)); n != 3002 { // with SOA and NS
		t.Errorf("%d record sets", n)
	}
	if n := s.Counts()["ChangeResourceRecordSets"]; n > 5 {
		t.Errorf("%d batches", n)
	}
}

// A unit is a group of changes that belong together. Units that do not fit into one request are written in parts.
func TestLargeUnits(t *testing.T) {
	t.Parallel()
	s, b, id, _ := start(t, route53test.Options{})
	list(t, b)
	// largeUnit creates t0 to t3, with about 47,000 characters in all. A request can have 32,000.
	largeUnit := func(fill string) []backend.Change {
		var out []backend.Change
		for i := range 4 {
			r := set(fmt.Sprintf("t%d.zone.example", i), "TXT", "", nil, strings.Repeat(fill, 3900), strings.Repeat(fill, 3901),
				strings.Repeat(fill, 3902))
			out = append(out, backend.Change{New: &r, Unit: "www.zone.example"})
		}
		return out
	}
	if err := b.Apply(t.Context(), "zone.example", largeUnit("a")); err != nil {
		t.Fatal(err)
	}
	if err := b.Apply(t.Context(), "zone.example", asUpdates(t, b, largeUnit("b"))); err != nil {
		t.Fatal(err)
	}
	for key, r := range list(t, b) {
		if r.Values[0][0] != 'b' {
			t.Errorf("%s was not changed", key)
		}
	}

	// Another client changes t2. An update of t0 and t1 to "c" is not affected.
	s.Put(id, raw("t2", "TXT", `"somebody else"`))
	updateT0AndT1 := asUpdates(t, b, largeUnit("c"))[:2]
	if err := b.Apply(t.Context(), "zone.example", updateT0AndT1); err != nil {
		t.Error(err)
	}

	// An update of t1 to t3 from "b" to "c" finds t1 already updated, and t2 in conflict.
	fromBToC := largeUnit("c")
	for i, createB := range largeUnit("b") {
		fromBToC[i].Old = createB.New
	}
	err := b.Apply(t.Context(), "zone.example", fromBToC[1:])
	if n := len(backend.Errors(err)); backend.KindOf(err) != backend.Conflict || n == 0 {
		t.Errorf("a part of a large unit is in conflict: %v", err)
	}

	// A single RRset cannot be written in parts.
	tooLarge := set("too.zone.example", "TXT", "", nil, strings.Repeat("a", 3900), strings.Repeat("b", 3900), strings.Repeat("c", 3900),
		strings.Repeat("d", 3900), strings.Repeat("e", 3900))
	err = b.Apply(t.Context(), "zone.example", []backend.Change{{New: &tooLarge}})
	if backend.KindOf(err) != backend.Rejected || !strings.Contains(err.Error(), "at most 16000 can be replaced in one step") {
		t.Errorf("too large: %v", err)
	}
}

// Another client reverts our update, so that the zone equals the last listing again. The backend must not skip the repeated update.
func TestChangeUndoneByOthers(t *testing.T) {
	t.Parallel()
	s, b, id, _ := start(t, route53test.Options{})
	s.Put(id, raw("www", "A", "192.0.2.1"))
	before := list(t, b)
	first, err := b.List(t.Context(), "zone.example")
	if err != nil {
		t.Fatal(err)
	}
	original := before[backend.Key{Name: "www.zone.example", Type: "A"}]
	updated := original
	updated.Values = []string{"192.0.2.2"}
	update := []backend.Change{{Old: &original, New: &updated}}
	if err := b.Apply(t.Context(), "zone.example", update); err != nil {
		t.Fatal(err)
	}

	s.Put(id, raw("www", "A", "192.0.2.1")) // reverts the update
	again, err := b.List(t.Context(), "zone.example")
	if err != nil || &again[0] != &first[0] { // List reports an unchanged zone by returning the same slice
		t.Errorf("the zone is as it was, but another slice is returned (%v)", err)
	}
	if err := b.Apply(t.Context(), "zone.example", update); err != nil {
		t.Fatal(err)
	}
	if got := list(t, b)[original.Key]; got.Values[0] != "192.0.2.2" {
		t.Errorf("www is %v, the second update was not made", got.Values)
	}
}

func TestCacheOfListings(t *testing.T) {
	t.Parallel()
	s, b, id, _ := start(t, route53test.Options{}, func(c *route53.Config) { c.Cache = time.Hour })
	list(t, b)
	s.Put(id, raw("theirs", "A", "192.0.2.1"))
	if got := list(t, b); len(got) != 0 || s.Counts()["ListResourceRecordSets"] != 1 {
		t.Errorf("the cached listing was not used: %v", got)
	}
	if err := b.Apply(t.Context(), "zone.example", hosts(1, "192.0.2.1")); err != nil {
		t.Fatal(err)
	}
	if got := list(t, b); len(got) != 2 || s.Counts()["ListResourceRecordSets"] != 1 {
		t.Errorf("the write has not updated the cached listing: %v", got)
	}
	if err := b.Refresh(t.Context(), "zone.example", nil); err != nil {
		t.Fatal(err)
	}
	if got := list(t, b); len(got) != 3 {
		t.Errorf("after Refresh: %v", got)
	}
}

// Two backends with one account together stay below its rate limit.
func TestBackendsShareTheRateLimitOfAnAccount(t *testing.T) {
	t.Parallel()
	s := route53test.New(route53test.Options{PerSecond: 6, PageSize: 1}.WithQuota())
	defer s.Close()
	s.AddZone(route53test.Zone{Name: "zone.example"})
	s.AddZone(route53test.Zone{Name: "other.example"})
	c := settings(s)
	c.RequestsPerSecond = 0 // the default of 5
	var budgets route53.Budgets
	seen := &observed{}
	done := make(chan error, 2)
	for _, zone := range []string{"zone.example", "other.example"} {
		b, err := budgets.New(c, seen.observe, nil)
		if err != nil {
			t.Fatal(err)
		}
		defer b.Close()
		go func() {
			for range 3 {
				if _, err := b.List(t.Context(), zone); err != nil {
					done <- err
					return
				}
			}
			done <- nil
		}()
	}
	for range 2 {
		if err := <-done; err != nil {
			t.Error(err)
		}
	}
	const zones, listings, pages = 2, 3, 2 // one page for SOA, and one for NS
	if n := seen.count("ListResourceRecordSets throttled"); n > 0 || seen.count("ListResourceRecordSets ok") != zones*listings*pages {
		t.Errorf("%d requests were throttled: %v", n, seen.seen)
	}
}
