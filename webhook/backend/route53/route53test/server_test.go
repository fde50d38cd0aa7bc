package route53test_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/route53"
	"github.com/aws/aws-sdk-go-v2/service/route53/types"
	"github.com/google/go-cmp/cmp"

	"github.com/spokedns/spokedns/webhook/backend/route53/route53test"
)

// start returns a fake with a zone, and a client of the SDK that does not repeat requests.
func start(t *testing.T, o route53test.Options) (*route53test.Server, *route53.Client, string) {
	t.Helper()
	s := route53test.New(o.WithQuota())
	t.Cleanup(s.Close)
	api := client(s, credentials.NewStaticCredentialsProvider(route53test.AccessKeyID, route53test.SecretAccessKey, ""))
	zone := s.AddZone(route53test.Zone{Name: "zone.example"})
	return s, api, zone
}

func client(s *route53test.Server, c aws.CredentialsProvider) *route53.Client {
	return route53.New(route53.Options{Region: "us-east-1", BaseEndpoint: &s.URL, Credentials: c, Retryer: aws.NopRetryer{}})
}

func set(name, typ string, values ...string) *types.ResourceRecordSet {
	r := &types.ResourceRecordSet{Name: &name, Type: types.RRType(typ), TTL: aws.Int64(300)}
	for _, v := range values {
		r.ResourceRecords = append(r.ResourceRecords, types.ResourceRecord{Value: &v})
	}
	return r
}

func with(r *types.ResourceRecordSet, change func(*types.ResourceRecordSet)) *types.ResourceRecordSet {
	change(r)
	return r
}

func weighted(r *types.ResourceRecordSet, id string, weight int64) *types.ResourceRecordSet {
	r.SetIdentifier, r.Weight = &id, &weight
	return r
}

func alias(name, typ, zone, target string) *types.ResourceRecordSet {
	return &types.ResourceRecordSet{Name: &name, Type: types.RRType(typ),
		AliasTarget: &types.AliasTarget{HostedZoneId: &zone, DNSName: &target}}
}

func create(r *types.ResourceRecordSet) types.Change {
	return types.Change{Action: types.ChangeActionCreate, ResourceRecordSet: r}
}

func remove(r *types.ResourceRecordSet) types.Change {
	return types.Change{Action: types.ChangeActionDelete, ResourceRecordSet: r}
}

func upsert(r *types.ResourceRecordSet) types.Change {
	return types.Change{Action: types.ChangeActionUpsert, ResourceRecordSet: r}
}

func apply(ctx context.Context, c *route53.Client, zone string, changes ...types.Change) error {
	_, err := c.ChangeResourceRecordSets(ctx,
		&route53.ChangeResourceRecordSetsInput{HostedZoneId: &zone, ChangeBatch: &types.ChangeBatch{Changes: changes}})
	return err
}

// text returns an error with all messages of an InvalidChangeBatch.
func text(err error) string {
	if invalid, ok := errors.AsType[*types.InvalidChangeBatch](err); ok {
		return "InvalidChangeBatch: " + strings.Trim(invalid.ErrorMessage(), "[]")
	}
	return fmt.Sprint(err)
}

func TestRejections(t *testing.T) {
	t.Parallel()
	distinctTexts := func(n, length int) []string {
		out := make([]string, n)
		for i := range out {
			out[i] = fmt.Sprintf(`"%0*d"`, length-2, i) // length includes the two quotes
		}
		return out
	}
	batch := func(n int, change func(i int) types.Change) []types.Change {
		out := make([]types.Change, n)
		for i := range out {
			out[i] = change(i)
		}
		return out
	}
	www := func() *types.ResourceRecordSet { return set("www.zone.example", "A", "192.0.2.1") }

	for _, c := range []struct {
		name     string
		existing []*types.ResourceRecordSet
		changes  []types.Change
		want     string // in the error; empty: the batch is accepted
	}{
		{name: "create", changes: []types.Change{create(www())}},
		{
			name:     "create what exists",
			existing: []*types.ResourceRecordSet{www()},
			changes:  []types.Change{create(www())},
			want:     "[name='www.zone.example.', type='A'] but it already exists",
		},
		{
			name:     "create in another case",
			existing: []*types.ResourceRecordSet{www()},
			changes:  []types.Change{create(set("WWW.Zone.Example.", "A", "192.0.2.2"))},
			want:     "already exists",
		},
		{name: "delete", existing: []*types.ResourceRecordSet{www()}, changes: []types.Change{remove(www())}},
		{name: "delete nothing", changes: []types.Change{remove(www())}, want: "[name='www.zone.example.', type='A'] but it was not found"},
		{
			name:     "delete twice",
			existing: []*types.ResourceRecordSet{www()},
			changes:  []types.Change{remove(www()), remove(www())},
			want:     "was not found",
		},
		{
			name:     "delete other values",
			existing: []*types.ResourceRecordSet{www()},
			changes:  []types.Change{remove(set("www.zone.example", "A", "192.0.2.2"))},
			want:     "values provided do not match",
		},
		{
			name:     "delete another TTL",
			existing: []*types.ResourceRecordSet{www()},
			changes:  []types.Change{remove(with(www(), func(r *types.ResourceRecordSet) { r.TTL = aws.Int64(60) }))},
			want:     "values provided do not match",
		},
		{
			name:     "delete values in another order",
			existing: []*types.ResourceRecordSet{set("www.zone.example", "A", "192.0.2.1", "192.0.2.2")},
			changes:  []types.Change{remove(set("www.zone.example", "A", "192.0.2.2", "192.0.2.1"))},
		},
		{
			name:     "replace",
			existing: []*types.ResourceRecordSet{www()},
			changes:  []types.Change{remove(www()), create(set("www.zone.example", "CNAME", "lb.example.net"))},
		},
		{
			name:    "one invalid change rejects the batch",
			changes: []types.Change{create(www()), create(set("bad.zone.example", "A", "nonsense"))},
			want:    "not a valid IP address",
		},
		{
			name:     "CNAME beside others",
			existing: []*types.ResourceRecordSet{www()},
			changes:  []types.Change{create(set("www.zone.example", "CNAME", "lb.example.net"))},
			want:     "RRSet of type CNAME with DNS name www.zone.example. is not permitted",
		},
		{
			name:     "others beside CNAME",
			existing: []*types.ResourceRecordSet{set("www.zone.example", "CNAME", "lb.example.net")},
			changes:  []types.Change{create(www())},
			want:     "is not permitted",
		},
		{
			name:    "CNAME at the apex",
			changes: []types.Change{create(set("zone.example", "CNAME", "lb.example.net"))},
			want:    "not permitted at apex",
		},
		{
			name:    "NS of the zone",
			changes: []types.Change{remove(set("zone.example", "NS", "ns-1.awsdns-01.org."))},
			want:    "at least one NS record",
		},
		{
			name:    "outside the zone",
			changes: []types.Change{create(set("www.otherzone.example", "A", "192.0.2.1"))},
			want:    "not permitted in zone zone.example.",
		},
		{
			name:    "bad escape in a name",
			changes: []types.Change{create(set(`w\9.zone.example`, "A", "192.0.2.1"))},
			want:    "escape codes have the format",
		},
		{name: "space in a name", changes: []types.Change{create(set("w w.zone.example", "A", "192.0.2.1"))}, want: "InvalidDomainName"},
		{
			name:    "long label",
			changes: []types.Change{create(set(strings.Repeat("l", 64)+".zone.example", "A", "192.0.2.1"))},
			want:    "InvalidDomainName",
		},
		{name: "empty label", changes: []types.Change{create(set("a..zone.example", "A", "192.0.2.1"))}, want: "InvalidDomainName"},
		{name: "wildcard NS", changes: []types.Change{create(set("*.zone.example", "NS", "ns.example.net"))}, want: "InvalidName"},
		{
			name:    "TTL too high",
			changes: []types.Change{create(with(www(), func(r *types.ResourceRecordSet) { r.TTL = aws.Int64(1 << 31) }))},
			want:    "InvalidTTL",
		},
		{name: "no TTL", changes: []types.Change{create(with(www(), func(r *types.ResourceRecordSet) { r.TTL = nil }))}, want: "InvalidTTL"},
		{
			name:    "duplicate values",
			changes: []types.Change{create(set("www.zone.example", "A", "192.0.2.1", "192.0.2.1"))},
			want:    "Duplicate Resource Record",
		},
		{
			name:    "two CNAMEs",
			changes: []types.Change{create(set("www.zone.example", "CNAME", "a.example.net", "b.example.net"))},
			want:    "TooManyValues",
		},
		{name: "401 values", changes: []types.Change{create(set("www.zone.example", "TXT", distinctTexts(401, 10)...))}, want: "TooManyValues"},
		{name: "unknown type", changes: []types.Change{create(set("www.zone.example", "LOC", "x"))}, want: "UnsupportedType"},
		{
			name:    "MX of one field",
			changes: []types.Change{create(set("www.zone.example", "MX", "mail.example.net"))},
			want:    "InvalidResourceRecord",
		},
		{
			name:    "SRV of three fields",
			changes: []types.Change{create(set("www.zone.example", "SRV", "1 2 host.example.net"))},
			want:    "InvalidResourceRecord",
		},
		{name: "NAPTR", changes: []types.Change{create(set("www.zone.example", "NAPTR", `1 1 "u" "E2U+sip" "!^(.*)$!sip:\\1\"\303\274!" .`))}},
		{
			name:    "NAPTR of five fields",
			changes: []types.Change{create(set("www.zone.example", "NAPTR", `1 1 "u" "E2U+sip" "!a!b!"`))},
			want:    "InvalidResourceRecord",
		},
		{
			name:    "NAPTR with a raw umlaut",
			changes: []types.Change{create(set("www.zone.example", "NAPTR", `1 1 "u" "E2U+sip" "!a!ü!" .`))},
			want:    "InvalidResourceRecord",
		},
		{
			name:    "NAPTR with a decimal escape",
			changes: []types.Change{create(set("www.zone.example", "NAPTR", `1 1 "u" "E2U+sip" "!a!\195\188!" .`))},
			want:    "InvalidResourceRecord",
		},
		{
			name:    "text without quotes",
			changes: []types.Change{create(set("www.zone.example", "TXT", "hello"))},
			want:    "enclosed in quotation marks",
		},
		{
			name:    "text with a raw umlaut",
			changes: []types.Change{create(set("www.zone.example", "TXT", `"ü"`))},
			want:    "have to be escape codes",
		},
		{name: "text with escapes", changes: []types.Change{create(set("www.zone.example", "TXT", `"\303\274 \"quoted\" \134"`, `"a" "b"`))}},
		{name: "text with a bad escape", changes: []types.Change{create(set("www.zone.example", "TXT", `"\9"`))}, want: "invalid escape"},
		{
			name:    "text of 256 bytes",
			changes: []types.Change{create(set("www.zone.example", "TXT", `"`+strings.Repeat("x", 256)+`"`))},
			want:    "CharacterString is too long",
		},
		{
			name: "text of 4001 characters",
			changes: []types.Change{create(set("www.zone.example", "TXT",
				strings.TrimRight(strings.Repeat(`"`+strings.Repeat("x", 198)+`" `, 20), " ")+` "`))},
			want: "ValueTooLong",
		},
		{
			name: "1001 records",
			changes: batch(1001, func(i int) types.Change {
				return create(set(fmt.Sprintf("h%d.zone.example", i), "A", "192.0.2.1"))
			}),
			want: "records limit of 1000",
		},
		{
			name: "1000 records",
			changes: batch(1000, func(i int) types.Change {
				return create(set(fmt.Sprintf("h%d.zone.example", i), "A", "192.0.2.1"))
			}),
		},
		{
			name: "501 records twice",
			changes: batch(501, func(i int) types.Change {
				return upsert(set(fmt.Sprintf("h%d.zone.example", i), "A", "192.0.2.1"))
			}),
			want: "records limit of 1000",
		},
		{
			name: "32000 characters",
			changes: batch(320, func(i int) types.Change {
				return create(set(fmt.Sprintf("h%d.zone.example", i), "TXT", distinctTexts(1, 100)...))
			}),
		},
		{
			name: "32100 characters",
			changes: batch(321, func(i int) types.Change {
				return create(set(fmt.Sprintf("h%d.zone.example", i), "TXT", distinctTexts(1, 100)...))
			}),
			want: "characters limit of 32000",
		},

		{name: "weighted", changes: []types.Change{create(weighted(www(), "a", 0)), create(weighted(www(), "b", 255))}},
		{name: "weight too high", changes: []types.Change{create(weighted(www(), "a", 256))}, want: "not within 0 to 255"},
		{
			name:    "policy without identifier",
			changes: []types.Change{create(with(www(), func(r *types.ResourceRecordSet) { r.Weight = aws.Int64(1) }))},
			want:    "Missing field 'SetIdentifier'",
		},
		{
			name:    "identifier without policy",
			changes: []types.Change{create(with(www(), func(r *types.ResourceRecordSet) { r.SetIdentifier = aws.String("a") }))},
			want:    "Missing field 'Weight'",
		},
		{
			name:    "two policies",
			changes: []types.Change{create(with(weighted(www(), "a", 1), func(r *types.ResourceRecordSet) { r.Region = "eu-west-1" }))},
			want:    "but found more than one",
		},
		{
			name:     "simple beside weighted",
			existing: []*types.ResourceRecordSet{weighted(www(), "a", 1)},
			changes:  []types.Change{create(www())},
			want:     "cannot be created because a non-",
		},
		{
			name:     "weighted beside simple",
			existing: []*types.ResourceRecordSet{www()},
			changes:  []types.Change{create(weighted(www(), "a", 1))},
			want:     "cannot be created because a non-",
		},
		{
			name:     "weighted for simple",
			existing: []*types.ResourceRecordSet{www()},
			changes:  []types.Change{remove(www()), create(weighted(www(), "a", 1))},
		},
		{
			name:     "weighted with another TTL",
			existing: []*types.ResourceRecordSet{weighted(www(), "a", 1)},
			changes:  []types.Change{create(with(weighted(www(), "b", 1), func(r *types.ResourceRecordSet) { r.TTL = aws.Int64(60) }))},
			want:     "its TTL is not that of the other",
		},
		{
			name: "one region twice",
			changes: []types.Change{
				create(with(www(), func(r *types.ResourceRecordSet) { r.SetIdentifier, r.Region = aws.String("a"), "eu-west-1" })),
				create(with(www(), func(r *types.ResourceRecordSet) { r.SetIdentifier, r.Region = aws.String("b"), "eu-west-1" })),
			},
			want: "the same latency (eu-west-1) is taken",
		},
		{
			name: "two primaries",
			changes: []types.Change{
				create(with(www(), func(r *types.ResourceRecordSet) { r.SetIdentifier, r.Failover = aws.String("a"), "PRIMARY" })),
				create(with(www(), func(r *types.ResourceRecordSet) { r.SetIdentifier, r.Failover = aws.String("b"), "PRIMARY" })),
			},
			want: "the same failover (PRIMARY) is taken",
		},
		{
			name: "unknown continent",
			changes: []types.Change{create(with(www(), func(r *types.ResourceRecordSet) {
				r.SetIdentifier = aws.String("a")
				r.GeoLocation = &types.GeoLocation{ContinentCode: aws.String("XX")}
			}))},
			want: "ContinentCode XX",
		},
		{
			name: "continent and country",
			changes: []types.Change{create(with(www(), func(r *types.ResourceRecordSet) {
				r.SetIdentifier = aws.String("a")
				r.GeoLocation = &types.GeoLocation{ContinentCode: aws.String("EU"), CountryCode: aws.String("DE")}
			}))},
			want: "ContinentCode with either",
		},
		{
			name: "subdivision of Germany",
			changes: []types.Change{create(with(www(), func(r *types.ResourceRecordSet) {
				r.SetIdentifier = aws.String("a")
				r.GeoLocation = &types.GeoLocation{CountryCode: aws.String("DE"), SubdivisionCode: aws.String("BY")}
			}))},
			want: "SubdivisionCode without US",
		},
		{
			name: "proximity twice",
			changes: []types.Change{create(with(www(), func(r *types.ResourceRecordSet) {
				r.SetIdentifier = aws.String("a")
				r.GeoProximityLocation = &types.GeoProximityLocation{AWSRegion: aws.String("eu-west-1"), LocalZoneGroup: aws.String("x")}
			}))},
			want: "has one of AWSRegion",
		},
		{
			name: "bias of 100",
			changes: []types.Change{create(with(www(), func(r *types.ResourceRecordSet) {
				r.SetIdentifier = aws.String("a")
				r.GeoProximityLocation = &types.GeoProximityLocation{AWSRegion: aws.String("eu-west-1"), Bias: aws.Int32(100)}
			}))},
			want: "Bias 100",
		},
		{
			name: "latitude of 91",
			changes: []types.Change{create(with(www(), func(r *types.ResourceRecordSet) {
				r.SetIdentifier = aws.String("a")
				r.GeoProximityLocation = &types.GeoProximityLocation{
					Coordinates: &types.Coordinates{Latitude: aws.String("91"), Longitude: aws.String("0")},
				}
			}))},
			want: "out of range",
		},
		{
			name: "multivalue CNAME",
			changes: []types.Change{create(with(set("www.zone.example", "CNAME", "a.example.net"), func(r *types.ResourceRecordSet) {
				r.SetIdentifier = aws.String("a")
				r.MultiValueAnswer = aws.Bool(true)
			}))},
			want: "cannot have type CNAME",
		},
		{
			name:    "weighted NS",
			changes: []types.Change{create(weighted(set("sub.zone.example", "NS", "ns.example.net"), "a", 1))},
			want:    "cannot have a weighted routing policy",
		},
		{
			name: "unknown health check",
			changes: []types.Change{create(with(weighted(www(), "a", 1),
				func(r *types.ResourceRecordSet) { r.HealthCheckId = aws.String("none") }))},
			want: "NoSuchHealthCheck",
		},
		{
			name: "known health check",
			changes: []types.Change{create(with(weighted(www(), "a", 1),
				func(r *types.ResourceRecordSet) { r.HealthCheckId = aws.String("check") }))},
		},

		{
			name:    "alias of a load balancer",
			changes: []types.Change{create(alias("www.zone.example", "A", "Z32O12XQLNTSW2", "LB-1.eu-west-1.elb.amazonaws.com"))},
		},
		{
			name:    "alias in the wrong zone",
			changes: []types.Change{create(alias("www.zone.example", "A", "Z2FDTNDATAQYW2", "lb-1.eu-west-1.elb.amazonaws.com"))},
			want:    "does not lie within the target zone",
		},
		{
			name:    "alias in an unknown zone",
			changes: []types.Change{create(alias("www.zone.example", "A", "ZNOWHERE", "lb-1.eu-west-1.elb.amazonaws.com"))},
			want:    "is invalid",
		},
		{
			name:    "alias in another own zone",
			changes: []types.Change{create(alias("www.zone.example", "A", "ZOTHER", "x.other.example"))},
			want:    "in another hosted zone",
		},
		{
			name: "alias with values",
			changes: []types.Change{create(with(alias("www.zone.example", "A", "Z32O12XQLNTSW2",
				"lb-1.eu-west-1.elb.amazonaws.com"), func(r *types.ResourceRecordSet) { r.TTL = aws.Int64(1) }))},
			want: "but found more than one",
		},
		{
			name:    "alias of a missing record",
			changes: []types.Change{create(alias("www.zone.example", "A", "ZONE", "web.zone.example"))},
			want:    "that target was not found",
		},
		{
			name:     "alias of an existing record",
			existing: []*types.ResourceRecordSet{set("web.zone.example", "A", "192.0.2.1")},
			changes:  []types.Change{create(alias("www.zone.example", "A", "ZONE", "web.zone.example"))},
		},
		{
			name:     "alias of another type",
			existing: []*types.ResourceRecordSet{set("web.zone.example", "A", "192.0.2.1")},
			changes:  []types.Change{create(alias("www.zone.example", "AAAA", "ZONE", "web.zone.example"))},
			want:     "that target was not found",
		},
		{
			name:    "alias that is NS",
			changes: []types.Change{create(alias("www.zone.example", "NS", "ZONE", "web.zone.example"))},
			want:    "cannot have type NS",
		},
		{
			name: "multivalue alias",
			changes: []types.Change{create(with(alias("www.zone.example", "A", "Z32O12XQLNTSW2", "lb-1.eu-west-1.elb.amazonaws.com"),
				func(r *types.ResourceRecordSet) {
					r.SetIdentifier = aws.String("a")
					r.MultiValueAnswer = aws.Bool(true)
				}))},
			want: "cannot be alias records",
		},
		{
			name:    "alias of a distribution",
			changes: []types.Change{create(alias("www.zone.example", "A", "Z2FDTNDATAQYW2", "d1.cloudfront.net"))},
		},
		{
			name: "alias that follows a distribution's health",
			changes: []types.Change{create(with(alias("www.zone.example", "A", "Z2FDTNDATAQYW2", "d1.cloudfront.net"),
				func(r *types.ResourceRecordSet) { r.AliasTarget.EvaluateTargetHealth = true }))},
			want: "EvaluateTargetHealth cannot be true",
		},
		{
			name:    "AAAA alias of a bucket",
			changes: []types.Change{create(alias("www.zone.example", "AAAA", "Z1BKCTXD74EZPE", "s3-website-eu-west-1.amazonaws.com"))},
			want:    "has type A",
		},
		{
			name:     "delete an alias",
			existing: []*types.ResourceRecordSet{alias("www.zone.example", "A", "Z32O12XQLNTSW2", "LB-1.eu-west-1.elb.amazonaws.com")},
			changes:  []types.Change{remove(alias("www.zone.example", "A", "Z32O12XQLNTSW2", "lb-1.eu-west-1.elb.amazonaws.com."))},
		},
		{name: "unknown action", changes: []types.Change{{Action: "REPLACE", ResourceRecordSet: www()}}, want: "InvalidInput"},
		{name: "no changes", changes: []types.Change{}, want: "InvalidInput"},
	} {
		t.Run(strings.ReplaceAll(c.name, " ", "-"), func(t *testing.T) {
			t.Parallel()
			s := route53test.New(route53test.Options{}.WithQuota())
			defer s.Close()
			s.AddHealthCheck("check")
			zone := s.AddZone(route53test.Zone{Name: "zone.example", ID: "ZONE"})
			s.AddZone(route53test.Zone{Name: "other.example", ID: "ZOTHER"})
			api := client(s, credentials.NewStaticCredentialsProvider(route53test.AccessKeyID, route53test.SecretAccessKey, ""))
			for _, r := range c.existing {
				if err := apply(t.Context(), api, zone, create(r)); err != nil {
					t.Fatal(text(err))
				}
			}
			before := s.Records(zone)
			err := apply(t.Context(), api, zone, c.changes...)
			isAsExpected := err == nil
			if c.want != "" {
				isAsExpected = strings.Contains(text(err), c.want)
			}
			if !isAsExpected {
				t.Errorf("got %s, want %q", text(err), c.want)
			}
			diff := cmp.Diff(before, s.Records(zone))
			wantChanged := c.want == ""
			if isChanged := diff != ""; isChanged != wantChanged {
				t.Errorf("the zone must change if and only if the batch is accepted:\n%s", diff)
			}
		})
	}
}

func TestCloudFrontIsForPublicZones(t *testing.T) {
	t.Parallel()
	s, api, _ := start(t, route53test.Options{})
	private := s.AddZone(route53test.Zone{Name: "private.example", Private: true})
	err := apply(t.Context(), api, private, create(alias("www.private.example", "A", "Z2FDTNDATAQYW2", "d1.cloudfront.net")))
	if !strings.Contains(text(err), "private zone") {
		t.Errorf("got %s", text(err))
	}
}
