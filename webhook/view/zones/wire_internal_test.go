package zones

import (
	"encoding/json"
	"math"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"
	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/extdns"
)

// limited is a backend that has only limits.
type limited struct {
	backend.Backend
	limits backend.Limits
}

func (l limited) Limits() backend.Limits { return l.limits }

// TestWireKeepsRRsets checks that an RRset is unchanged after conversion to JSON and back, whatever bytes its values contain.
func TestWireKeepsRRsets(t *testing.T) {
	v := &View{Name: "public", Zones: []string{"example.org"}, Backend: limited{limits: backend.Limits{
		Types: []string{"A", "TXT"}, SetIDs: true, Attrs: []string{"region", "weight"}}}}
	values := map[string]*rapid.Generator[string]{
		"A":     rapid.SampledFrom([]string{"192.0.2.1", "192.0.2.2"}),
		"AAAA":  rapid.Just("2001:db8::1"),
		"CNAME": rapid.Just("lb.example.net"),
		"MX":    rapid.SampledFrom([]string{"10 mx.example.org", "0 ."}),
		"NAPTR": rapid.Just(`10 20 "S" "SIP+D2U" "" _sip._udp.example.org`),
		"SRV":   rapid.Just("0 5 443 www.example.org"),
		"TXT": rapid.OneOf(rapid.String(), rapid.SampledFrom([]string{"", `"`, `"a" "b"`, `\065`}),
			rapid.Map(rapid.SliceOfN(rapid.Byte(), 0, 300), func(b []byte) string { return string(b) })),
	}
	rapid.Check(t, func(t *rapid.T) {
		typ := rapid.SampledFrom([]string{"A", "AAAA", "CNAME", "MX", "NAPTR", "SRV", "TXT"}).Draw(t, "type")
		want, err := backend.Canonical(backend.RRset{
			Key: backend.Key{
				Name: rapid.SampledFrom([]string{
					"example.org", "www.example.org", "*.example.org", "_x._tcp.example.org", "xn--mnchen-3ya.example.org",
				}).Draw(t, "name"),
				Type:  typ,
				SetID: rapid.SampledFrom([]string{"", "blue"}).Draw(t, "set"),
			},
			TTL:    time.Duration(rapid.Int64Range(0, math.MaxInt32).Draw(t, "ttl")) * time.Second,
			Values: rapid.SliceOfN(values[typ], 1, 4).Draw(t, "values"),
			Attrs:  rapid.SampledFrom([]map[string]string{nil, {"weight": "5"}, {"weight": "5", "region": "eu"}}).Draw(t, "attrs"),
		})
		if err != nil {
			t.Fatal(err)
		}

		var e endpoint.Endpoint
		Fill(&e, &want, want.SetID)
		var received []*endpoint.Endpoint
		err = json.Unmarshal(extdns.Encode(slices.Values([]*endpoint.Endpoint{&e}), 0), &received)
		if err != nil {
			t.Fatal(err)
		}
		got, err := v.RRsetOf(received[0], received[0].SetIdentifier)
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Fatal(diff)
		}
	})
}

func TestEndpointsAreConvertedToCanonicalValues(t *testing.T) {
	v := &View{Backend: limited{limits: backend.Limits{Attrs: []string{"weight", ForceUpdate}}}}
	for _, c := range []struct{ typ, target, want string }{
		{"MX", "10 münchen.example", "[10 xn--mnchen-3ya.example] true"},
		{"CNAME", "münchen.example", "[xn--mnchen-3ya.example] true"},
		{"CNAME", "ü..example", "[] false"},
		{"A", "10.0.0", "[] false"},
	} {
		e := &endpoint.Endpoint{DNSName: "www.example.org", RecordType: c.typ, Targets: []string{c.target}}
		e.WithProviderSpecific("weight", "1").WithProviderSpecific("region", "eu").WithProviderSpecific(ForceUpdate, "true")
		got, err := v.RRsetOf(e, "")
		expect(t, c, c.want+" map[weight:1]", got.Values, err == nil, got.Attrs)
	}
}

func TestWhichTypesAreAddressesOrOwnershipRecords(t *testing.T) {
	for typ, want := range map[string]string{"A": "true false", "AAAA": "true false", "CNAME": "true false", "TXT": "false true"} {
		expect(t, typ, want, IsAddressOrCNAME(typ), IsOwnershipText(&endpoint.Endpoint{RecordType: typ, Targets: []string{ownedBy("me")}}))
	}
}

func TestAnOwnershipValueBecomesTheFirstTarget(t *testing.T) {
	got := targetsOf(&backend.RRset{Key: backend.Key{Type: "TXT"}, Values: []string{"a", ownedBy("me"), `z"`}})
	expect(t, "three values", ownedBy("me")+`;a;z"`, got)
}
