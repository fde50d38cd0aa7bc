package policy_test

import (
	"testing"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
)

func makeIngressesUnreadable(index *claim.Index, reason string) {
	const isComplete = false
	index.Watch("ingress", isComplete, reason)
}

// loseAccessToIngresses makes the Ingresses unreadable, and removes them from the index. The index still remembers them as they were at
// the first failure. A second failure, when they are gone already, must not replace that memory.
func loseAccessToIngresses(index *claim.Index) {
	makeIngressesUnreadable(index, "forbidden")
	for _, ref := range index.Kind("ingress") {
		index.Delete(ref)
	}
	makeIngressesUnreadable(index, "still forbidden")
}

// While the webhook cannot read Ingresses, external-dns reports a new address for a/www, and passes on only the override webhook-ttl.
// The new address is published, unless the Ingresses that were read last suggest further overrides. Then the existing address is held.
func TestAnUnreadableObjectIsHeldIfItsOverridesAreUnknown(t *testing.T) {
	const (
		prefix   = "external-dns.kubernetes.io/"
		existing = "198.51.100.9"
		reported = "10.0.0.1"
	)
	annotatedIngress := func(name, annotation, value string) *claim.Claim {
		c := ingress(name, "nginx", shop, reported)
		c.Annotations = map[string]string{annotation: value}
		return c
	}

	plain := ingress("a/www", "nginx", shop, reported)
	for name, test := range map[string]struct {
		index *claim.Index // the Ingresses before they become unreadable
		want  string       // the published address
	}{
		"the kind was never readable":            {claim.NewIndex(), reported},
		"the object had no annotations":          {indexOf(plain), reported},
		"external-dns applies its annotation":    {indexOf(annotatedIngress("a/www", prefix+"ttl", "60")), reported},
		"external-dns passes on its override":    {indexOf(annotatedIngress("a/www", prefix+"webhook-ttl", "60")), reported},
		"external-dns omits its override":        {indexOf(annotatedIngress("a/www", prefix+"webhook-target", existing)), existing},
		"its annotation is for the hub operator": {indexOf(annotatedIngress("a/www", hubTargetKey, existing)), existing},
		"a second object had an override":        {indexOf(plain, annotatedIngress("a/next", prefix+"webhook-target", existing)), existing},
		"the object is new":                      {indexOf(ingress("a/api", "nginx", "api.example.org", reported)), existing},
	} {
		loseAccessToIngresses(test.index)
		facts := policy.Facts{Claims: test.index.Snapshot(), Published: records(ep(shop + " A " + existing))}
		in := ep(shop+" A "+reported, from("ingress/a/www")).WithProviderSpecific("webhook/ttl", "60")
		if got := adjust(t, oneView(), facts, in).Endpoints[0].Targets.String(); got != test.want {
			t.Errorf("%s: %s is published, want %s", name, got, test.want)
		}
	}
}
