package controller_test

import (
	"cmp"
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
	"github.com/spokedns/spokedns/corednsconfig/fleet"
	"github.com/spokedns/spokedns/internal/edittest"
)

const workingObjects = `
- name: landscape
  kind: DNSForwarding
  fields:
    spec:
      mode: Apply
      rules:
        - {zones: [fleet.example, corp.example], upstreams: [10.0.0.53, 10.0.1.53], log: true}
        - {zones: [lab.example], upstreams: ["2001:db8::53"]}
      probes: [ns.fleet.example]
      clusterSelector:
        sources: [Kubeconfig]
        matchLabels: {stage: production}
        matchExpressions: [{key: region, operator: In, values: [europe, america, unused]}]
      rollout: {canary: 1, percent: 10, loadGate: Auto}
      baseDomain: fleet.example
      orphanAfter: 1h
      externalDNS:
        environment: live
        drainTimeout: 10m
        installs:
          - clusterSelector: {sources: [Kubeconfig], matchLabels: {region: europe}}
            namespace: publisher
            releaseName: names
            secrets: [{source: etcd-of-spokes, target: etcd}]
            values: {a: first}
          - clusterSelector: {matchLabels: {region: unused}}
          - clusterSelector: {matchExpressions: [{key: region, operator: In, values: [europe, america]}]}
            join: true
            values: {a: second}
- name: shop
  kind: DNSForwarding
  fields:
    spec:
      mode: Apply
      rules: [{zones: [shop.example, cart.example], upstreams: ["10.8.0.53:53"]}]
      clusterSelector: {matchLabels: {region: europe}}
`

func workingSetup(t *testing.T) (setup edittest.Setup) {
	t.Helper()
	if err := yaml.Unmarshal([]byte(workingObjects), &setup); err != nil {
		t.Fatal(err)
	}
	return setup
}

// labelsOfClusters returns the labels of the clusters of the working setup.
func labelsOfClusters() []map[string]string {
	return []map[string]string{
		{"stage": "production", "region": "europe"}, {"stage": "production", "region": "america"},
		{"stage": "production", "region": "europe"}, {"stage": "production", "region": "america"},
		{"stage": "testing", "region": "europe"},
	}
}

// servedZones returns which upstreams answer which zones.
func servedZones() []string {
	return []string{
		"fleet.example>10.0.0.53", "fleet.example>10.0.1.53", "corp.example>10.0.0.53", "corp.example>10.0.1.53",
		"lab.example>2001:db8::53", "shop.example>10.8.0.53", "cart.example>10.8.0.53",
	}
}

func TestEveryFieldIsEdited(t *testing.T) {
	// Values are free-form, and have no fields in the schema. No other field is exempt.
	if missing := edittest.Unedited(workingSetup(t), "DNSForwarding", "spec", reflect.TypeFor[v1alpha1.DNSForwardingSpec]()); missing != nil {
		t.Errorf("add these fields to workingObjects: %v", missing)
	}
}

// admitted returns the specs with their defaults, or false if the API server would reject one. The function checks those rules of the
// CRD that generated edits can break.
func admitted(setup edittest.Setup) (map[string]v1alpha1.DNSForwardingSpec, bool) {
	specs := map[string]v1alpha1.DNSForwardingSpec{}
	for _, o := range setup {
		spec := v1alpha1.DNSForwardingSpec{Mode: v1alpha1.Plan, Rollout: v1alpha1.Rollout{Canary: 1, Percent: 10, LoadGate: "Auto"}}
		text, _ := json.Marshal(o.Fields["spec"])
		if json.Unmarshal(text, &spec) != nil || slices.Contains(validations(spec), false) {
			return nil, false
		}
		specs[o.Name] = spec
	}
	return specs, true
}

// validations returns the result of each rule.
func validations(spec v1alpha1.DNSForwardingSpec) []bool {
	valid := []bool{
		len(spec.Rules) > 0,
		spec.Mode == v1alpha1.Plan || spec.Mode == v1alpha1.Apply,
		spec.Rollout.Percent <= 100,
		spec.Rollout.LoadGate == "Auto",
		spec.BaseDomain == strings.ToLower(spec.BaseDomain),
	}
	var zones []string
	for _, rule := range spec.Rules {
		hasNoRepeats := len(slices.Compact(slices.Clone(rule.Upstreams))) == len(rule.Upstreams)
		valid = append(valid, len(rule.Zones) > 0, len(rule.Upstreams) > 0, hasNoRepeats)
		for _, z := range rule.Zones {
			name := string(z)
			valid = append(valid, name == strings.ToLower(name), !strings.HasSuffix(name, "."), !slices.Contains(zones, name))
			zones = append(zones, name)
		}
	}
	for _, probe := range spec.Probes {
		valid = append(valid, slices.ContainsFunc(zones, func(z string) bool { return strings.HasSuffix(string(probe), "."+z) }))
	}
	valid = append(valid, selectorValidations(spec.ClusterSelector)...)
	if spec.ExternalDNS == nil {
		return valid
	}
	for _, install := range spec.ExternalDNS.Installs {
		valid = append(valid, selectorValidations(install.ClusterSelector)...)
		for _, s := range install.Secrets {
			valid = append(valid, s.Source != "", s.Target != "")
		}
	}
	return append(valid, len(spec.ExternalDNS.Installs) > 0)
}

func selectorValidations(s *v1alpha1.ClusterSelector) (valid []bool) {
	s = cmp.Or(s, &v1alpha1.ClusterSelector{})
	for _, source := range s.Sources {
		valid = append(valid, slices.Contains(fleet.AllSources(), source))
	}
	for _, e := range s.MatchExpressions {
		valid = append(valid, e.Key != "", e.Operator != "")
	}
	return valid
}
