package policy_test

import (
	"path"
	"strings"
	"testing"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/policy"
)

// A pattern for hosts matches the same names as path.Match, in which * has the same meaning if there is no slash.
func FuzzGlob(f *testing.F) {
	f.Add("*.example.org", "a.b.example.org")
	f.Add("a*b*c.example.org", "a1b2b3c.example.org")
	f.Add("*.*.example.org", "a.example.org")
	f.Fuzz(func(t *testing.T, glob, host string) {
		config := oneView(policy.Rule{Match: policy.Match{Hosts: []string{glob}}, Action: policy.Drop})
		p, err := policy.New(config)
		if err != nil {
			return // the pattern is invalid
		}
		r, err := p.Adjust(eps(&endpoint.Endpoint{DNSName: host, RecordType: "TXT", Targets: []string{"x"}}), policy.Facts{})
		if err != nil || len(r.Decisions) == 0 || r.Decisions[0].Action == policy.Hold {
			return // the name is invalid, or outside the zone
		}
		name := r.Decisions[0].Host
		if strings.Contains(name, "/") {
			return // for path.Match, * does not match a slash
		}

		canonicalGlob := strings.TrimSuffix(strings.ToLower(glob), ".")
		want, err := path.Match(canonicalGlob, name)
		if err != nil {
			t.Fatal(err)
		}
		matches := len(r.Endpoints) == 0 // the only rule drops what it matches
		if matches != want {
			t.Errorf("%q matches %q: %v, want %v", glob, name, matches, want)
		}
	})
}

// Whatever values the override annotations of an Ingress have, its name stays published, with valid targets.
func FuzzOverride(f *testing.F) {
	for _, s := range []string{"keep", "hub", "192.0.2.1,2001:db8::1", "lb.example.net", "0x7f.1", "public", "5m", "99999999999", " , "} {
		f.Add(s, s, s, s, s) // the same value for all five annotations
	}
	f.Fuzz(func(t *testing.T, targetValue, view, ttl, hubTarget, hubType string) {
		annotatedIngress := www(
			"external-dns.kubernetes.io/webhook-target", targetValue,
			"external-dns.kubernetes.io/webhook-view", view,
			"external-dns.kubernetes.io/webhook-ttl", ttl,
			"hub-dns-operator.io/target-hostname", hubTarget,
			"hub-dns-operator.io/record-type", hubType,
		)
		reported := ep("www.example.org A 10.0.0.1", from("ingress/a/www"))
		facts := policy.Facts{Claims: objects(annotatedIngress), Published: records(ep("www.example.org A 203.0.113.10"))}
		r := adjust(t, hubAndSpoke(), facts, reported)
		if len(r.Endpoints) == 0 {
			t.Fatalf("nothing is published: %v", r.Decisions)
		}
		for _, e := range r.Endpoints {
			if e.RecordTTL < 0 || len(e.Targets) == 0 {
				t.Errorf("%v cannot be published", e)
			}
			for _, target := range e.Targets {
				if want := endpoint.SuitableType(target); want != e.RecordType {
					t.Errorf("%v holds %s, which belongs to a %s record", e, target, want)
				}
			}
		}

		// Adjusting the result again changes nothing.
		again := adjust(t, hubAndSpoke(), facts, r.Endpoints...)
		same(t, again.Endpoints, r.Endpoints)
	})
}

// An arbitrary endpoint never keeps a valid one from being published, and no record is published twice.
func FuzzEndpoint(f *testing.F) {
	f.Add("www.example.org", "A", "10.0.0.1", "10.0.0.300", "blue", "ingress/a/b")
	f.Add("\\052.EXAMPLE.org.", "CNAME", "lb.", "..", "public/", "//")
	f.Fuzz(func(t *testing.T, name, typ, target1, target2, setID, resource string) {
		fuzzed := &endpoint.Endpoint{DNSName: name, RecordType: typ, Targets: []string{target1, target2}, SetIdentifier: setID,
			Labels: map[string]string{"resource": resource}}
		good := ep("good.corp.example A 10.0.0.9", from("service/a/good"))
		facts := policy.Facts{Published: records()}
		r := adjust(t, splitHorizon(), facts, fuzzed, good)
		isGoodPublished := false
		seen := map[endpoint.EndpointKey]bool{}
		for _, e := range r.Endpoints {
			if e.DNSName == good.DNSName && e.SetIdentifier == "internal" { // the name of the only view with corp.example
				isGoodPublished = true
			}
			if seen[e.Key()] {
				t.Errorf("%v is there twice", e)
			}
			seen[e.Key()] = true
		}
		if !isGoodPublished {
			t.Errorf("the good endpoint is lost: %v", r.Endpoints)
		}

		// Adjusting the result again changes nothing.
		again := adjust(t, splitHorizon(), facts, r.Endpoints...)
		same(t, again.Endpoints, r.Endpoints)
	})
}
