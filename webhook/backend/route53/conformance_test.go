package route53_test

import (
	"log/slog"
	"testing"

	"github.com/spokedns/spokedns/internal/sampletest"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/backendtest"
	"github.com/spokedns/spokedns/webhook/backend/route53"
	"github.com/spokedns/spokedns/webhook/backend/route53/route53test"
)

func TestConformance(t *testing.T) {
	t.Parallel()
	backendtest.Run(t, harness(route53test.Options{}))
}

// Pages are smaller than requested, and errors do not contain the rejected records.
func TestConformanceWithTinyPagesAndTerseRefusals(t *testing.T) {
	t.Parallel()
	h := harness(route53test.Options{PageSize: 40, Terse: true})
	h.Policies = sampletest.Of(h.Policies) // TestConformance always has all of them.
	backendtest.Run(t, h)
}

// settings returns the settings for a fake, without a rate limit.
func settings(s *route53test.Server) route53.Config {
	return route53.Config{
		Endpoint: s.URL, STSEndpoint: s.URL, AccessKeyID: route53test.AccessKeyID, SecretKey: route53test.SecretAccessKey,
		RequestsPerSecond: 1_000_000,
	}
}

func open(t *testing.T, c route53.Config) *route53.Backend {
	t.Helper()
	b, err := route53.New(c, nil, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := b.Close(); err != nil {
			t.Error(err)
		}
	})
	return b
}

func harness(o route53test.Options) backendtest.Harness {
	return backendtest.Harness{
		Unknown:  "unknown.example",
		Policies: samples(),
		Small: func(t *testing.T) backendtest.Subject {
			return harness(route53test.Options{MaxRecordSets: 41}).Fresh(t)
		},
		Many: func(t *testing.T, zones []string) backend.Backend {
			s := route53test.New(o)
			t.Cleanup(s.Close)
			for _, name := range zones {
				s.AddZone(route53test.Zone{Name: name})
			}
			return open(t, settings(s))
		},
		Fresh: func(t *testing.T) backendtest.Subject {
			// The suite makes thousands of requests in seconds, so the fake has no quota.
			s := route53test.New(o)
			t.Cleanup(s.Close)
			s.AddHealthCheck("11111111-2222-3333-4444-555555555555")
			s.AddHealthCheck("99999999-2222-3333-4444-555555555555")
			ids := map[string]string{}
			for _, name := range []string{"zone.example", "other.example"} {
				ids[name] = s.AddZone(route53test.Zone{Name: name})
			}
			return backendtest.Subject{
				Backend: open(t, settings(s)), Zone: "zone.example", Other: "other.example",
				Put: func(_ *testing.T, zone string, r backend.RRset) { s.Put(ids[zone], recordSet(r)) },
				Remove: func(_ *testing.T, zone string, k backend.Key) {
					s.Remove(ids[zone], k.Name, k.Type, k.SetID)
				},
				Reopen: func(t *testing.T) backend.Backend { return open(t, settings(s)) },
				Verify: func(t *testing.T, zone string, want []backend.RRset) { verify(t, s.Records(ids[zone]), want) },
			}
		},
	}
}

// samples returns every routing policy and every kind of alias.
func samples() []backendtest.Policy {
	withSetIDs := func(name string, one, two map[string]string) backendtest.Policy {
		return backendtest.Policy{Name: name, SetIDs: true, One: one, Two: two}
	}
	return []backendtest.Policy{
		withSetIDs("weighted", attrs("weight", "10"), attrs("weight", "0")),
		withSetIDs("weighted, as people write it", attrs("weight", " 010"), attrs("weight", "255")),
		withSetIDs("latency", attrs("region", "EU-West-1"), attrs("region", "us-east-1")),
		withSetIDs("failover", attrs("failover", "primary", "health-check-id", "11111111-2222-3333-4444-555555555555"),
			attrs("failover", "SECONDARY")),
		withSetIDs("continent", attrs("geolocation-continent-code", "eu"), attrs("geolocation-continent-code", "NA")),
		withSetIDs("country", attrs("geolocation-country-code", "DE"), attrs("geolocation-country-code", "*")),
		withSetIDs("subdivision", attrs("geolocation-country-code", "us", "geolocation-subdivision-code", "wa"),
			attrs("geolocation-country-code", "US")),
		withSetIDs("proximity of a region", attrs("geoproximity-region", "eu-west-1"),
			attrs("geoproximity-region", "eu-west-1", "geoproximity-bias", "-099")),
		withSetIDs("proximity of a point", attrs("geoproximity-coordinates", "49.20, -74.00"),
			attrs("geoproximity-coordinates", "-0,180", "geoproximity-bias", "5")),
		withSetIDs("proximity of a local zone", attrs("geoproximity-local-zone-group", "us-west-2-den-1"),
			attrs("geoproximity-region", "us-west-2")),
		withSetIDs("multivalue answer", attrs("multi-value-answer", ""),
			attrs("multi-value-answer", "TRUE", "health-check-id", "99999999-2222-3333-4444-555555555555")),
		{Name: "alias", Alias: true, One: map[string]string{"alias": "true"}, Two: attrs("alias", "true", "evaluate-target-health", "F")},
		{Name: "weighted alias", Alias: true, SetIDs: true, One: attrs("alias", "true", "weight", "1"),
			Two: attrs("alias", "true", "weight", "2", "evaluate-target-health", "false")},
	}
}

// attrs returns attributes with the names of their annotations; "alias" has no prefix.
func attrs(pairs ...string) map[string]string {
	out := map[string]string{}
	for i := 0; i < len(pairs); i += 2 {
		name := "webhook/aws-" + pairs[i]
		if pairs[i] == "alias" {
			name = pairs[i]
		}
		out[name] = pairs[i+1]
	}
	return out
}
