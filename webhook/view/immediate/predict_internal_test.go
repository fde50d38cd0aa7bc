package immediate

import (
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/claim/annotation"
)

func plainIngress(host string, targets ...string) *claim.Claim {
	return &claim.Claim{Ref: claim.Ref{Kind: "ingress", Namespace: "shop", Name: "web"}, Hosts: []string{host}, Targets: targets}
}

func TestOnlyObjectsWithAKnownResultArePredictable(t *testing.T) {
	type change = func(*claim.Claim)
	kind := func(kind, serviceType string) change {
		return func(c *claim.Claim) { c.Kind, c.ServiceType = kind, serviceType }
	}
	annotated := func(keys ...string) change {
		return func(c *claim.Claim) {
			for _, key := range keys {
				c.Annotations[key] = "x"
			}
		}
	}
	targets := func(all ...string) change { return func(c *claim.Claim) { c.Targets = all } }
	host := func(name string) change { return func(c *claim.Claim) { c.Hosts = []string{name} } }
	const newer, older = annotation.Prefix, annotation.AlphaPrefix

	for name, c := range map[string]struct {
		changes []change
		want    bool
	}{
		"an Ingress":                     {nil, true},
		"a load balancer":                {[]change{kind("service", "LoadBalancer"), annotated(newer + "hostname")}, true},
		"a Route":                        {[]change{kind("httproute", ""), annotated(older + "ttl")}, true},
		"an annotation of others":        {[]change{annotated("cert-manager.io/issuer")}, true},
		"both families":                  {[]change{targets("10.0.0.1", "fd00::1")}, true},
		"a host name as the target":      {[]change{targets("lb.example.net")}, true},
		"a NodePort":                     {[]change{kind("service", "NodePort")}, false},
		"another kind":                   {[]change{kind("crd", "")}, false},
		"a Route with a host annotation": {[]change{kind("httproute", ""), annotated(newer + "hostname")}, false},
		"a set identifier":               {[]change{annotated(newer + "set-identifier")}, false},
		"a provider's setting":           {[]change{annotated(older + "cloudflare-proxied")}, false},
		"both prefixes":                  {[]change{annotated(older+"ttl", newer+"ttl")}, false},
		"an address and a host name":     {[]change{targets("10.0.0.1", "lb.example.net")}, false},
		"no target":                      {[]change{targets()}, false},
		"a wildcard":                     {[]change{host("*.example.org")}, false},
		"an international name":          {[]change{host("xn--bcher-kva.example.org")}, false},
		"a deleted object":               {[]change{func(c *claim.Claim) { c.IsTerminating = true }}, false},
		"an unknown class":               {[]change{func(c *claim.Claim) { c.Unknown = "forbidden" }}, false},
	} {
		object := plainIngress("www.example.org", "10.0.0.1")
		object.Annotations = map[string]string{}
		for _, apply := range c.changes {
			apply(object)
		}
		if got := isPredictable(object, object.Hosts[0]); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

// checkEndpoints checks that a predictable host gets each target once, and no CNAME beside another value.
func checkEndpoints(t rapid.TB, host string, targets []string) {
	object := plainIngress(host, slices.Compact(slices.Sorted(slices.Values(targets)))...)
	if !isPredictable(object, host) {
		return
	}
	var values []string
	for _, e := range endpointsOf(object, host) {
		if values = append(values, e.Targets...); e.RecordType == "CNAME" && len(object.Targets) > 1 {
			t.Errorf("%q gives a CNAME beside other values", targets)
		}
	}
	if len(values) != len(object.Targets) {
		t.Errorf("%q gives %q", targets, values)
	}
}

func TestAPredictableHostGetsAllItsTargets(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		target := rapid.SampledFrom([]string{"10.0.0.1", "10.0.0.2", "fd00::1", "lb.example.net", "lb2.example.net"})
		checkEndpoints(t, "www.example.org", rapid.SliceOfN(target, 0, 4).Draw(t, "targets"))
	})
}

func FuzzAPredictableHostGetsAllItsTargets(f *testing.F) {
	f.Add("10.0.0.1 fd00::1")
	f.Add("lb.example.net 10.0.0.1")
	f.Fuzz(func(t *testing.T, targets string) { checkEndpoints(t, "www.example.org", strings.Fields(targets)) })
}
