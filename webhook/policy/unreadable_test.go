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
		index *claim.Index
		want  string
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
		makeIngressesUnreadable(test.index, "forbidden")
		for _, ref := range test.index.Kind("ingress") {
			test.index.Delete(ref)
		}
		makeIngressesUnreadable(test.index, "still forbidden")
		facts := policy.Facts{Claims: test.index.Snapshot(), Published: records(ep(shop + " A " + existing))}
		in := ep(shop+" A "+reported, from("ingress/a/www")).WithProviderSpecific("webhook/ttl", "60")
		if got := adjust(t, oneView(), facts, in).Endpoints[0].Targets.String(); got != test.want {
			t.Errorf("%s: %s is published, want %s", name, got, test.want)
		}
	}
}
