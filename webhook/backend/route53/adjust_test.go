package route53_test

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/route53"
	"github.com/spokedns/spokedns/webhook/backend/route53/route53test"
)

func set(name, typ, id string, a map[string]string, values ...string) backend.RRset {
	return backend.RRset{Key: backend.Key{Name: name, Type: typ, SetID: id}, Values: values, Attrs: a}
}

const (
	elb        = "lb-1.eu-west-1.elb.amazonaws.com"
	cloudfront = "d1.cloudfront.net"
	website    = "www.zone.example.s3-website-eu-west-1.amazonaws.com"
)

func TestAdjust(t *testing.T) {
	t.Parallel()
	alias := func(typ, target string, more ...string) backend.RRset {
		pairs := append([]string{"alias", "true", "evaluate-target-health", "true"}, more...)
		r := set("www.zone.example", typ, "", attrs(pairs...), target)
		r.TTL = 5 * time.Minute
		return r
	}
	weightedAliases := []backend.RRset{alias("A", elb, "weight", "1"), alias("AAAA", elb, "weight", "1")}
	for i := range weightedAliases {
		weightedAliases[i].SetID = "blue"
	}
	single := func(r backend.RRset) []backend.RRset { return []backend.RRset{r} }

	for _, c := range []struct {
		name string
		in   backend.RRset
		want []backend.RRset
	}{
		{
			name: "address",
			in:   set("www.zone.example", "A", "", nil, "192.0.2.1"),
			want: single(set("www.zone.example", "A", "", nil, "192.0.2.1")),
		},
		{
			name: "CNAME",
			in:   set("www.zone.example", "CNAME", "", nil, "lb.example.net"),
			want: single(set("www.zone.example", "CNAME", "", nil, "lb.example.net")),
		},
		{
			name: "CNAME with alias=false",
			in:   set("www.zone.example", "CNAME", "", attrs("alias", "false"), "lb.example.net"),
			want: single(set("www.zone.example", "CNAME", "", nil, "lb.example.net")),
		},
		{
			name: "CNAME of a load balancer",
			in:   set("www.zone.example", "CNAME", "", nil, elb),
			want: []backend.RRset{alias("A", elb), alias("AAAA", elb)},
		},
		{
			name: "CNAME of a distribution",
			in:   set("www.zone.example", "CNAME", "", nil, cloudfront),
			want: []backend.RRset{
				alias("A", cloudfront, "evaluate-target-health", "false"), alias("AAAA", cloudfront, "evaluate-target-health", "false")},
		},
		{
			name: "alias of a distribution with target health",
			in:   set("www.zone.example", "A", "", attrs("alias", "true", "evaluate-target-health", "true"), cloudfront),
			want: single(alias("A", cloudfront, "evaluate-target-health", "false")),
		},
		{
			name: "CNAME of a load balancer with alias=false",
			in:   set("www.zone.example", "CNAME", "", attrs("alias", "false"), elb),
			want: single(set("www.zone.example", "CNAME", "", attrs("alias", "false"), elb)),
		},
		{
			name: "CNAME of a website",
			in:   set("www.zone.example", "CNAME", "", nil, website),
			want: single(alias("A", "s3-website-eu-west-1.amazonaws.com")),
		},
		{
			name: "CNAME of another bucket's website",
			in:   set("other.zone.example", "CNAME", "", nil, website),
			want: single(set("other.zone.example", "CNAME", "", nil, website)),
		},
		{
			name: "CNAME of the zone as an alias",
			in:   set("www.zone.example", "CNAME", "", attrs("alias", "true"), "web.zone.example"),
			want: []backend.RRset{alias("A", "web.zone.example"), alias("AAAA", "web.zone.example")},
		},
		{
			name: "alias with zone ID",
			in: set("www.zone.example", "A", "", attrs("alias", "true", "target-hosted-zone", "/hostedzone/z0privatelinkexample0"),
				"x.vpce.example-service.com"),
			want: single(alias("A", "x.vpce.example-service.com", "target-hosted-zone", "Z0PRIVATELINKEXAMPLE0")),
		},
		{
			name: "alias with the zone that is known",
			in:   set("www.zone.example", "A", "", attrs("alias", "true", "target-hosted-zone", "Z32O12XQLNTSW2"), elb),
			want: single(alias("A", elb)),
		},
		{
			name: "alias in the zone with its id",
			in:   set("www.zone.example", "A", "", attrs("alias", "true", "target-hosted-zone", "Z0000000000001TEST"), "web.zone.example"),
			want: single(alias("A", "web.zone.example")),
		},
		{
			name: "address that cannot be an alias",
			in:   set("www.zone.example", "A", "", attrs("alias", "true", "evaluate-target-health", "false"), "192.0.2.1"),
			want: single(set("www.zone.example", "A", "", nil, "192.0.2.1")),
		},
		{
			name: "text beside an alias",
			in: set("a-www.zone.example", "TXT", "",
				attrs("alias", "true", "evaluate-target-health", "false", "target-hosted-zone", "Z1"), "owner"),
			want: single(set("a-www.zone.example", "TXT", "", nil, "owner")),
		},
		{
			name: "no target health",
			in:   set("www.zone.example", "A", "", attrs("alias", "true", "evaluate-target-health", "0"), elb),
			want: single(alias("A", elb, "evaluate-target-health", "false")),
		},
		{
			name: "canonical numbers",
			in:   set("www.zone.example", "A", "blue", attrs("weight", "010"), "192.0.2.1"),
			want: single(set("www.zone.example", "A", "blue", attrs("weight", "10"), "192.0.2.1")),
		},
		{
			name: "canonical codes",
			in:   set("www.zone.example", "A", "blue", attrs("geolocation-country-code", "us", "geolocation-subdivision-code", "wa"), "192.0.2.1"),
			want: single(set("www.zone.example", "A", "blue",
				attrs("geolocation-country-code", "US", "geolocation-subdivision-code", "WA"), "192.0.2.1")),
		},
		{
			name: "numeric subdivision",
			in:   set("www.zone.example", "A", "blue", attrs("geolocation-country-code", "ua", "geolocation-subdivision-code", "30"), "192.0.2.1"),
			want: single(set("www.zone.example", "A", "blue",
				attrs("geolocation-country-code", "UA", "geolocation-subdivision-code", "30"), "192.0.2.1")),
		},
		{
			name: "default bias",
			in:   set("www.zone.example", "A", "blue", attrs("geoproximity-coordinates", "49.220,-74.10"), "192.0.2.1"),
			want: single(set("www.zone.example", "A", "blue",
				attrs("geoproximity-coordinates", "49.22,-74.1", "geoproximity-bias", "0"), "192.0.2.1")),
		},
		{
			name: "no multivalue answer",
			in:   set("www.zone.example", "A", "", attrs("multi-value-answer", "false"), "192.0.2.1"),
			want: single(set("www.zone.example", "A", "", nil, "192.0.2.1")),
		},
		{
			name: "weighted CNAME of a load balancer",
			in:   set("www.zone.example", "CNAME", "blue", attrs("weight", "1"), elb),
			want: weightedAliases,
		},
	} {
		t.Run(strings.ReplaceAll(c.name, " ", "-"), func(t *testing.T) {
			t.Parallel()
			b := open(t, route53.Config{Endpoint: "http://127.0.0.1:1"})
			got, err := b.Adjust(t.Context(), "zone.example", []backend.RRset{c.in})
			if err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(c.want, got); diff != "" {
				t.Errorf("-want +got:\n%s", diff)
			}

			again, err := b.Adjust(t.Context(), "zone.example", got)
			if diff := cmp.Diff(got, again); diff != "" || err != nil {
				t.Errorf("adjusted twice (%v):\n%s", err, diff)
			}
		})
	}
}

func TestAdjustRefuses(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name string
		in   backend.RRset
		want string
	}{
		{
			name: "weight",
			in:   set("www.zone.example", "A", "blue", attrs("weight", "256"), "192.0.2.1"),
			want: `property webhook/aws-weight is "256": must be a number from 0 to 255`,
		},
		{
			name: "no weight",
			in:   set("www.zone.example", "A", "blue", attrs("weight", "heavy"), "192.0.2.1"),
			want: `property webhook/aws-weight is "heavy"`,
		},
		{
			name: "region",
			in:   set("www.zone.example", "A", "blue", attrs("region", "Europe"), "192.0.2.1"),
			want: `property webhook/aws-region is "Europe": must be a region, for example eu-west-1`,
		},
		{
			name: "failover",
			in:   set("www.zone.example", "A", "blue", attrs("failover", "third"), "192.0.2.1"),
			want: "must be PRIMARY or SECONDARY",
		},
		{
			name: "continent",
			in:   set("www.zone.example", "A", "blue", attrs("geolocation-continent-code", "XX"), "192.0.2.1"),
			want: "must be one of AF, AN",
		},
		{
			name: "country",
			in:   set("www.zone.example", "A", "blue", attrs("geolocation-country-code", "Germany"), "192.0.2.1"),
			want: "must be two letters of ISO 3166-1",
		},
		{
			name: "subdivision alone",
			in:   set("www.zone.example", "A", "blue", attrs("geolocation-subdivision-code", "WA"), "192.0.2.1"),
			want: "must be used with webhook/aws-geolocation-country-code=US",
		},
		{
			name: "continent and country",
			in:   set("www.zone.example", "A", "blue", attrs("geolocation-continent-code", "EU", "geolocation-country-code", "DE"), "192.0.2.1"),
			want: "either a continent or a country",
		},
		{
			name: "bias",
			in:   set("www.zone.example", "A", "blue", attrs("geoproximity-region", "eu-west-1", "geoproximity-bias", "100"), "192.0.2.1"),
			want: "must be a number from -99 to 99",
		},
		{
			name: "bias without location",
			in:   set("www.zone.example", "A", "blue", attrs("geoproximity-bias", "1"), "192.0.2.1"),
			want: "must have exactly one of webhook/aws-geoproximity-region",
		},
		{
			name: "two places",
			in: set("www.zone.example", "A", "blue", attrs("geoproximity-region", "eu-west-1", "geoproximity-local-zone-group", "x"),
				"192.0.2.1"),
			want: "geoproximity with 2 properties",
		},
		{
			name: "coordinates",
			in:   set("www.zone.example", "A", "blue", attrs("geoproximity-coordinates", "91,0"), "192.0.2.1"),
			want: `"latitude,longitude" in degrees`,
		},
		{
			name: "coordinates too exact",
			in:   set("www.zone.example", "A", "blue", attrs("geoproximity-coordinates", "1.234,0"), "192.0.2.1"),
			want: "at most two digits",
		},
		{
			name: "multivalue",
			in:   set("www.zone.example", "A", "blue", attrs("multi-value-answer", "maybe"), "192.0.2.1"),
			want: `is "maybe": must be true or false`,
		},
		{
			name: "two policies",
			in:   set("www.zone.example", "A", "blue", attrs("weight", "1", "region", "eu-west-1"), "192.0.2.1"),
			want: "must be the only routing policy, but the properties also specify weighted",
		},
		{
			name: "policy without identifier",
			in:   set("www.zone.example", "A", "", attrs("weight", "1"), "192.0.2.1"),
			want: "routing policy weighted without a set identifier",
		},
		{
			name: "identifier without policy",
			in:   set("www.zone.example", "A", "blue", nil, "192.0.2.1"),
			want: `set identifier "blue" without a routing policy: set one, for example webhook/aws-weight`,
		},
		{
			name: "policy of NS",
			in:   set("sub.zone.example", "NS", "blue", attrs("weight", "1"), "ns.example.net"),
			want: "NS records cannot have routing policy weighted",
		},
		{
			name: "multivalue CNAME",
			in:   set("www.zone.example", "CNAME", "blue", attrs("multi-value-answer", "true"), "x.example.net"),
			want: "must be unset for a CNAME",
		},
		{
			name: "multivalue alias",
			in:   set("www.zone.example", "CNAME", "blue", attrs("multi-value-answer", "true", "alias", "true"), elb),
			want: "must be unset ",
		},
		{
			name: "alias that is not boolean",
			in:   set("www.zone.example", "CNAME", "", attrs("alias", "perhaps"), elb),
			want: `property alias is "perhaps": must be true or false`,
		},
		{
			name: "alias of an unknown target",
			in:   set("www.zone.example", "CNAME", "", attrs("alias", "true"), "lb.example.net"),
			want: "set property webhook/aws-target-hosted-zone",
		},
		{
			name: "alias in the wrong zone",
			in:   set("www.zone.example", "A", "", attrs("alias", "true", "target-hosted-zone", "Z1"), elb),
			want: "must be Z32O12XQLNTSW2, the hosted zone that holds",
		},
		{
			name: "zone id",
			in:   set("www.zone.example", "A", "", attrs("alias", "true", "target-hosted-zone", "not an id"), "x.example.net"),
			want: "must be the ID of the hosted zone",
		},
		{name: "alias of itself", in: set("www.zone.example", "A", "", attrs("alias", "true"), "www.zone.example"), want: "an alias of itself"},
		{
			name: "target health",
			in:   set("www.zone.example", "A", "", attrs("alias", "true", "evaluate-target-health", "often"), elb),
			want: `is "often": must be true or false`,
		},
		{
			name: "addresses and names",
			in:   set("www.zone.example", "A", "", attrs("alias", "true"), "192.0.2.1", "lb.example.net"),
			want: "or an alias of one name",
		},
		{
			name: "health check",
			in:   set("www.zone.example", "A", "blue", attrs("weight", "1", "health-check-id", strings.Repeat("x", 65)), "192.0.2.1"),
			want: "must be the ID of a health check",
		},
	} {
		t.Run(strings.ReplaceAll(c.name, " ", "-"), func(t *testing.T) {
			t.Parallel()
			b := open(t, route53.Config{Endpoint: "http://127.0.0.1:1"})
			good := set("good.zone.example", "A", "", nil, "192.0.2.9")
			got, err := b.Adjust(t.Context(), "zone.example", []backend.RRset{c.in, good})
			if diff := cmp.Diff([]backend.RRset{good}, got); diff != "" {
				t.Errorf("the rest: -want +got:\n%s", diff)
			}

			errs := backend.Errors(err)
			isInputRejected := len(errs) == 1 && errs[0].Kind == backend.Rejected && errs[0].Key == c.in.Key
			if !isInputRejected || !strings.Contains(errs[0].Error(), c.want) {
				t.Errorf("got %v, want a refusal of %s with %q", err, c.in.Key, c.want)
			}
		})
	}
}

func TestSettingsOfAliases(t *testing.T) {
	t.Parallel()
	b := open(t, route53.Config{PreferCNAME: true, IgnoreTargetHealth: true, DefaultTTL: time.Minute})
	got, err := b.Adjust(t.Context(), "zone.example", []backend.RRset{
		set("a.zone.example", "CNAME", "", nil, elb),
		set("b.zone.example", "CNAME", "", attrs("alias", "true"), elb),
	})
	if err != nil {
		t.Fatal(err)
	}
	stays := set("a.zone.example", "CNAME", "", attrs("alias", "false"), elb)
	becomes := set("b.zone.example", "A", "", attrs("alias", "true", "evaluate-target-health", "false"), elb)
	becomes.TTL = time.Minute
	if diff := cmp.Diff([]backend.RRset{stays, becomes}, got[:2]); diff != "" || len(got) != 3 { // the third is the alias of type AAAA
		t.Errorf("-want +got (%d):\n%s", len(got), diff)
	}
}

// Private zones have no aliases of CloudFront distributions. A zone is known to be private from the settings, or after it was found.
func TestDistributionsInAPrivateZone(t *testing.T) {
	t.Parallel()
	s := route53test.New(route53test.Options{}.WithQuota())
	t.Cleanup(s.Close)
	s.AddZone(route53test.Zone{Name: "zone.example", Private: true, VPCs: []route53test.VPC{{Region: "eu-west-1", ID: "vpc-1"}}})
	with := func(change func(*route53.Config)) route53.Config {
		c := settings(s)
		change(&c)
		return c
	}
	for name, c := range map[string]route53.Config{
		"found":    with(func(*route53.Config) {}),
		"by type":  with(func(c *route53.Config) { c.ZoneType = "private" }),
		"by a VPC": with(func(c *route53.Config) { c.VPC = "eu-west-1/vpc-1" }),
	} {
		b := open(t, c)
		if name == "found" {
			list(t, b)
		}
		want := []backend.RRset{set("www.zone.example", "CNAME", "", attrs("alias", "false"), cloudfront),
			set("web.zone.example", "CNAME", "", attrs("alias", "false"), cloudfront)}
		got, err := b.Adjust(t.Context(), "zone.example", []backend.RRset{
			set("www.zone.example", "CNAME", "", nil, cloudfront), set("web.zone.example", "CNAME", "", attrs("alias", "true"), cloudfront)})
		if diff := cmp.Diff(want, got); diff != "" || err != nil {
			t.Errorf("%s: %v, -want +got:\n%s", name, err, diff)
		}

		_, err = b.Adjust(t.Context(), "zone.example", []backend.RRset{set("www.zone.example", "A", "", attrs("alias", "true"), cloudfront)})
		errs := backend.Errors(err)
		isRejected := len(errs) == 1 && errs[0].Kind == backend.Rejected
		if !isRejected || !strings.Contains(errs[0].Error(), "use a CNAME") {
			t.Errorf("%s: an alias is answered with %v", name, err)
		}
		if err := b.Apply(t.Context(), "zone.example", []backend.Change{{New: &want[0]}}); err != nil {
			t.Error(err)
		}
		if listed := list(t, b)[want[0].Key]; !listed.Same(&want[0]) {
			t.Errorf("%s: listed %v, adjusted %v", name, listed, want[0])
		}
		if err := b.Apply(t.Context(), "zone.example", []backend.Change{{Old: &want[0]}}); err != nil {
			t.Error(err)
		}
	}
}

func TestAliasIsRejectedBesideAnAddress(t *testing.T) {
	t.Parallel()
	b := open(t, route53.Config{})
	address := set("www.zone.example", "A", "", nil, "192.0.2.1")
	got, err := b.Adjust(t.Context(), "zone.example", []backend.RRset{address, set("www.zone.example", "CNAME", "", nil, elb)})
	if diff := cmp.Diff([]backend.RRset{address}, got); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
	errs := backend.Errors(err)
	isAboutCNAME := len(errs) == 1 && errs[0].Key.Type == "CNAME"
	if !isAboutCNAME || errs[0].Kind != backend.Rejected {
		t.Errorf("got %v, want the CNAME refused", err)
	}
}

// Aliases have the types of their targets.
func TestAliasesInTheZone(t *testing.T) {
	t.Parallel()
	s, b, id, _ := start(t, route53test.Options{})
	s.Put(id, recordSet(set("six.zone.example", "AAAA", "", nil, "2001:db8::1")))
	list(t, b)
	got, err := b.Adjust(t.Context(), "zone.example", []backend.RRset{
		set("four.zone.example", "A", "blue", attrs("weight", "1"), "192.0.2.1"),
		set("lb.zone.example", "CNAME", "", nil, elb),
		set("a.zone.example", "CNAME", "", attrs("alias", "true"), "four.zone.example"),
		set("b.zone.example", "CNAME", "", attrs("alias", "true"), "six.zone.example"),
		set("c.zone.example", "CNAME", "", attrs("alias", "true"), "lb.zone.example"),
		set("d.zone.example", "CNAME", "", attrs("alias", "true"), "nothing.zone.example"),
	})
	if err != nil {
		t.Fatal(err)
	}
	types := map[string]string{}
	for _, r := range got {
		types[r.Name] += " " + r.Type
	}
	want := map[string]string{
		"four.zone.example": " A", "lb.zone.example": " A AAAA", "a.zone.example": " A", "b.zone.example": " AAAA", "c.zone.example": " A AAAA",
		"d.zone.example": " A AAAA",
	}
	if diff := cmp.Diff(want, types); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
}
