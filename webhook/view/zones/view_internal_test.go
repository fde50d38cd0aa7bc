package zones

import (
	"testing"
	"time"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"
)

func TestTheTTLOfAViewIsADefault(t *testing.T) {
	type adjusting struct {
		limited
		backend.Adjuster
	}
	for name, c := range map[string]struct {
		service backend.Backend
		want    string
	}{
		"a plain service":  {limited{}, "30s 5s"},
		"it stores no TTL": {adjusting{}, "0s 5s"},
		"it has a default": {adjusting{limited: limited{limits: backend.Limits{DefaultTTL: time.Hour}}}, "30s 5s"},
	} {
		v := &View{TTL: 30 * time.Second, Backend: c.service}
		expect(t, name, c.want, v.ClampAdjusted(0), v.ClampAdjusted(5*time.Second))
	}
}

func TestViewsByName(t *testing.T) {
	views := Views{Names: []string{"lan", "wan"}, ByName: map[string]*View{"lan": {Name: "lan", Local: true}, "wan": {Name: "wan"}}}
	expect(t, "local", "true false false", views.IsLocal("lan"), views.IsLocal("wan"), views.IsLocal("other"))
	expect(t, "set identifier", "lan/blue", views.SetID(views.ByName["lan"], "blue"))
}

func TestEndpointsAreStoredInASCIIAndWithoutUnknownProperties(t *testing.T) {
	v := &View{Backend: limited{}}
	for _, c := range []struct{ typ, target, want string }{
		{"CNAME", "münchen.example", "[xn--mnchen-3ya.example]"},
		{"MX", "10 münchen.example", "[10 xn--mnchen-3ya.example]"},
		{"TXT", `"münchen"`, "[münchen]"},
	} {
		r, err := v.RRsetOf(endpoint.NewEndpoint("www.example.org", c.typ, c.target).WithProviderSpecific("weight", "1"), "")
		expect(t, c, c.want+" map[] <nil>", r.Values, r.Attrs, err)
	}
}

func TestExternalDNSGetsTheOwnershipValueFirst(t *testing.T) {
	var e endpoint.Endpoint
	Fill(&e, &backend.RRset{Key: backend.Key{Type: "TXT"}, Values: []string{"a", ownedBy("me"), "z"}}, "")
	expect(t, "targets", "true a;z", IsOwnershipText(&e), e.Targets[1:])
	for _, targets := range []endpoint.Targets{nil, {"a", ownedBy("me")}} {
		expect(t, targets, "false", IsOwnershipText(&endpoint.Endpoint{RecordType: "TXT", Targets: targets}))
	}
}
