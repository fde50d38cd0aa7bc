package backends_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/e2e/stack"
)

// The real external-dns passes Route 53's annotations to the webhook as properties. It must plan no further changes after they are
// published, and after one of them has changed.
func TestRoutingPoliciesAndAliasesConverge(t *testing.T) {
	t.Parallel()
	c := aws(t)
	s := newCloudSite(t, stack.WebhookProgram(t), c)

	awaitRecords := func(records int) {
		t.Helper()
		s.must(stack.Eventually(t.Context(), stack.Patience, func(context.Context) error {
			s.checkRunning()
			got, ownerRecords := 0, 0
			for _, r := range s.records() {
				if strings.Contains(strings.Join(r.Values, ""), "heritage=external-dns") {
					ownerRecords++
				} else {
					got++
				}
			}
			if got != records || ownerRecords != records {
				return fmt.Errorf("%d records and %d ownership records, want %d of each: %v\n%s",
					got, ownerRecords, records, s.records(), s.webhook.LogTail(5))
			}
			return nil
		}))
	}

	for _, weight := range []string{"010", "20"} { // the leading zero must not cause repeated changes
		s.wanted.Serve(routedEndpoints(weight)...)
		awaitRecords(19) // 16 endpoints; each of the three aliases of a load balancer also gets an AAAA record
		s.must(s.awaitIdle(3))
	}

	// A new external-dns must find nothing to change either.
	second := s.config
	second.Name = "external-dns-second"
	var err error
	s.dns, err = s.own.ExternalDNS(t.Context(), second)
	s.must(err)
	s.must(s.awaitIdle(2))
	if l := s.loops(); l.Applies != 0 {
		t.Errorf("the second external-dns requested %g changes:\n%s", l.Applies, s.dns.LogTail(20))
	}

	s.wanted.Serve() // no endpoints
	awaitRecords(0)
}

// routedEndpoints returns aliases, and endpoints with each routing policy. weight is that of the sets named blue.
func routedEndpoints(weight string) []*endpoint.Endpoint {
	const lb = "lb-1.eu-west-1.elb.amazonaws.com"
	name := func(label string) string { return label + "." + cloudZone }
	return []*endpoint.Endpoint{
		wantedRecord(name("lb"), "CNAME", lb),
		wantedRecord(name("stays"), "CNAME", lb).
			WithProviderSpecific("alias", "false"),
		wantedRecord(name("target"), "A", "192.0.2.1"),
		wantedRecord(name("same"), "CNAME", name("target")).
			WithProviderSpecific("alias", "true").
			WithProviderSpecific("webhook/aws-evaluate-target-health", "false"),
		wantedRecord(name("weighted"), "A", "192.0.2.1").WithSetIdentifier("blue").
			WithProviderSpecific("webhook/aws-weight", weight),
		wantedRecord(name("weighted"), "A", "192.0.2.2").WithSetIdentifier("green").
			WithProviderSpecific("webhook/aws-weight", "0"),
		wantedRecord(name("weighted-lb"), "CNAME", lb).WithSetIdentifier("blue").
			WithProviderSpecific("webhook/aws-weight", weight),
		wantedRecord(name("weighted-lb"), "CNAME", "elsewhere.eu-west-1.elb.amazonaws.com").WithSetIdentifier("green").
			WithProviderSpecific("webhook/aws-weight", "7"),
		wantedRecord(name("geo"), "A", "192.0.2.3").WithSetIdentifier("europe").
			WithProviderSpecific("webhook/aws-geolocation-continent-code", "eu"),
		wantedRecord(name("geo"), "A", "192.0.2.4").WithSetIdentifier("rest").
			WithProviderSpecific("webhook/aws-geolocation-country-code", "*"),
		wantedRecord(name("fail"), "CNAME", "one.example.net").WithSetIdentifier("first").
			WithProviderSpecific("webhook/aws-failover", "primary"),
		wantedRecord(name("fail"), "CNAME", "two.example.net").WithSetIdentifier("second").
			WithProviderSpecific("webhook/aws-failover", "secondary"),
		wantedRecord(name("many"), "A", "192.0.2.5").WithSetIdentifier("five").
			WithProviderSpecific("webhook/aws-multi-value-answer", "true"),
		wantedRecord(name("many"), "A", "192.0.2.6").WithSetIdentifier("six").
			WithProviderSpecific("webhook/aws-multi-value-answer", "true"),
		wantedRecord(name("near"), "A", "192.0.2.7").WithSetIdentifier("here").
			WithProviderSpecific("webhook/aws-geoproximity-coordinates", "49.20,-74.00"),
		wantedRecord(name("fast"), "A", "192.0.2.8").WithSetIdentifier("here").
			WithProviderSpecific("webhook/aws-region", "eu-west-1"),
	}
}
