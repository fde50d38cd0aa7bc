package webhook_test

import (
	"errors"
	"testing"
	"time"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/view"
)

// This module cannot import the webhook's internal packages.
func TestAnotherModuleCanProvideHealthChecks(t *testing.T) {
	config := view.Config{Check: func(_, address string, _ time.Duration) (policy.Health, error) {
		if address == "203.0.113.1" {
			return policy.HealthDown, errors.New("connection refused")
		}
		return policy.HealthUp, nil
	}}
	hub := policy.Target{Static: []string{"203.0.113.1", "203.0.113.2"}, Check: &policy.Check{TCP: 443, Every: time.Second, Failures: 1}}
	rules, err := policy.New(policy.Config{
		Views:   []policy.View{{Name: "public", Zones: []string{"example.org"}, Rules: []policy.Rule{{Action: policy.Rewrite, Target: "hub"}}}},
		Targets: map[string]policy.Target{"hub": hub},
	})
	if err != nil {
		t.Fatal(err)
	}

	facts := policy.Facts{Check: config.Check, Published: func(_, _ string) []*endpoint.Endpoint { return nil }}
	result, err := rules.Adjust([]*endpoint.Endpoint{endpoint.NewEndpoint("www.example.org", "A", "10.0.0.1")}, facts)
	if err != nil || len(result.Endpoints) != 1 || result.Endpoints[0].Targets.String() != "203.0.113.2" {
		t.Errorf("got %v, %v; want only the healthy address", result.Endpoints, err)
	}
}
