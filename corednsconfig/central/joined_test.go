package central_test

import (
	"strings"
	"testing"

	"github.com/spokedns/spokedns/corednsconfig/central"
)

func TestSubdomainsOfJoiningClusters(t *testing.T) {
	config := central.Config{
		Landscape: central.Landscape{
			Path: "/skydns", Zones: []string{"openmcp.cluster", "18.172.in-addr.arpa"}, SharedZones: []string{"all.openmcp.cluster"},
			Clusters: []central.Cluster{{Name: "listed"}, {Name: "w2", Zones: []string{"w2.eu.openmcp.cluster"}}},
		},
		Server: central.Server{ZoneFiles: []central.ZoneFile{{Zone: "static.openmcp.cluster"}, {Zone: "cluster"}}},
	}
	for subdomain, want := range map[string]string{
		"workload01": "", "listed2": "", "18": "", strings.Repeat("a", 63): "",
		"": "a DNS label", "a.b": "a DNS label", "A": "a DNS label", "a_b": "a DNS label", "a/b": "a DNS label",
		strings.Repeat("a", 64): "a DNS label",
		"dns":                   "neither dns nor any", "any": "neither dns nor any",
		"listed": "overlap listed.openmcp.cluster", "eu": "overlap w2.eu.openmcp.cluster", "all": "overlap all.openmcp.cluster",
		"static": "overlap static.openmcp.cluster",
	} {
		err := config.CheckSubdomain(subdomain)
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", subdomain, err, want)
		}
	}
}
