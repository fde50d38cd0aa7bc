package policy_test

import (
	"testing"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
)

func TestAnUnreadableObjectIsHeldIfItsOverridesAreUnknown(t *testing.T) {
	const (
		prefix   = "external-dns.kubernetes.io/"
		existing = "198.51.100.9"
		reported = "10.0.0.1"
	)
	with := func(name, annotation, value string) *claim.Claim {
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
		"external-dns applies its annotation":    {indexOf(with("a/www", prefix+"ttl", "60")), reported},
		"external-dns passes on its override":    {indexOf(with("a/www", prefix+"webhook-ttl", "60")), reported},
		"external-dns omits its override":        {indexOf(with("a/www", prefix+"webhook-target", existing)), existing},
		"its annotation is for the hub operator": {indexOf(with("a/www", "hub-dns-operator.io/target-hostname", existing)), existing},
		"a second object had an override":        {indexOf(plain, with("a/next", prefix+"webhook-target", existing)), existing},
		"the object is new":                      {indexOf(ingress("a/api", "nginx", "api.example.org", reported)), existing},
	} {
		test.index.Watch("ingress", false, "forbidden")
		for _, ref := range test.index.Kind("ingress") {
			test.index.Delete(ref)
		}
		test.index.Watch("ingress", false, "still forbidden")
		facts := policy.Facts{Claims: test.index.Snapshot(), Published: records(ep(shop + " A " + existing))}
		in := ep(shop+" A "+reported, from("ingress/a/www")).WithProviderSpecific("webhook/ttl", "60")
		if got := adjust(t, oneView(), facts, in).Endpoints[0].Targets.String(); got != test.want {
			t.Errorf("%s: %s is published, want %s", name, got, test.want)
		}
	}
}
