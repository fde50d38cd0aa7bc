package extdns_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp/cmpopts"
	"pgregory.net/rapid"
	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/extdns"
)

// text generates strings with all characters that are special in JSON.
func text() *rapid.Generator[string] {
	return rapid.OneOf(
		rapid.StringMatching(`[a-z0-9.-]{0,20}`),
		rapid.String(),
		rapid.Map(rapid.SliceOfN(rapid.Byte(), 0, 12), func(b []byte) string { return string(b) }),
		rapid.SampledFrom([]string{"", `"heritage=external-dns,external-dns/owner=me"`, "<&>",
			"\u2028", "\u2029", "\x7f", "é", "\\", "\b\f\n\r\t\x01"}),
	)
}

func endpoints() *rapid.Generator[[]*endpoint.Endpoint] {
	one := rapid.Custom(func(t *rapid.T) *endpoint.Endpoint {
		if rapid.IntRange(0, 50).Draw(t, "nil") == 50 { // rarely
			return nil
		}
		e := &endpoint.Endpoint{
			DNSName:       text().Draw(t, "name"),
			RecordType:    text().Draw(t, "type"),
			SetIdentifier: text().Draw(t, "set"),
			RecordTTL:     endpoint.TTL(rapid.OneOf(rapid.Int64(), rapid.Int64Range(0, 300)).Draw(t, "ttl")),
			Targets:       rapid.SliceOfN(text(), 0, 5).Draw(t, "targets"),
			Labels:        rapid.MapOfN(text(), text(), 0, 12).Draw(t, "labels"),
		}
		for range rapid.IntRange(0, 3).Draw(t, "properties") {
			e.ProviderSpecific = append(e.ProviderSpecific, endpoint.ProviderSpecificProperty{
				Name: text().Draw(t, "property"), Value: text().Draw(t, "value")})
		}
		return e
	})
	return rapid.SliceOfN(one, 0, 8)
}

// The response is the same as that of encoding/json for the whole list.
func TestEncodeEqualsStandardLibrary(t *testing.T) {
	// Go's versions differ in how they spell the replacement for invalid UTF-8.
	spelled := strings.NewReplacer(`\\`, `\\`, `\ufffd`, "\ufffd").Replace
	rapid.Check(t, func(t *rapid.T) {
		eps := endpoints().Draw(t, "endpoints")
		want, err := json.Marshal(append([]*endpoint.Endpoint{}, eps...))
		if got := extdns.Encode(slices.Values(eps), 0); err != nil || spelled(string(got)) != spelled(string(want))+"\n" {
			t.Fatalf("got  %q\nwant %q, %v", got, want, err)
		}
	})
}

var sameEndpoints = cmpopts.IgnoreUnexported(endpoint.Endpoint{})

// checkDecoding compares the response of a provider that changes nothing with what encoding/json makes of the whole body.
func checkDecoding(t interface{ Fatalf(string, ...any) }, body []byte) {
	var want []*endpoint.Endpoint
	wantErr := json.Unmarshal(body, &want)
	got := do(handler(&fake{}, extdns.Options{}), request("POST", "/adjustendpoints", string(body)))
	isRefused := wantErr != nil && got.Code == http.StatusBadRequest
	if isEqual := wantErr == nil && bytes.Equal(got.Body.Bytes(), extdns.Encode(slices.Values(want), 0)); !isEqual && !isRefused {
		t.Fatalf("%.200q: got %d %.200q, but encoding/json returns %.200v, %v", body, got.Code, got.Body, want, wantErr)
	}
}

func TestDecodeEqualsStandardLibrary(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		body := extdns.Encode(slices.Values(endpoints().Draw(t, "endpoints")), 0)
		checkDecoding(t, body)
		i := rapid.IntRange(0, len(body)-1).Draw(t, "at")
		checkDecoding(t, body[:i])
		body[i] = rapid.Byte().Draw(t, "byte")
		checkDecoding(t, body)
	})
}

func TestAdjustingInPartsGivesTheSameResponse(t *testing.T) {
	body := sample(10_000)
	checkDecoding(t, body)
	checkDecoding(t, body[:len(body)-len("]\n")]) // many parts were already added to the response
}

// unusualBodies contains unusual bodies, for which a decoder could be stricter or less strict than encoding/json.
var unusualBodies = []string{
	``, ` `, `null`, `[]`, `{}`, `[] x`, `[]]`, `[,]`, `[{}]`, `[{},]`, `[null]`, `[[]]`, `["x"]`, `[1]`, `true`,
	`[{"dnsName":"a"}]`, ` [ { "dnsName" : "a" } ] `, `[{"dnsName":null}]`, `[{"DNSNAME":"a"}]`, `[{"dnſName":"a"}]`,
	`[{"dnsName":"a","dnsName":"b"}]`, `[{"dnsName":"a","unknown":{"x":[1,2,{"y":null}]}}]`, `[{"dnsName":1}]`,
	`[{"targets":["a","b"],"targets":["c"]}]`, `[{"targets":[]}]`, `[{"targets":null}]`, `[{"targets":[null]}]`, `[{"targets":"a"}]`,
	`[{"labels":{}}]`, `[{"labels":null}]`, `[{"labels":{"a":"b","a":"c"}}]`, `[{"labels":{"a":null}}]`, `[{"labels":{"a":1}}]`,
	`[{"recordTTL":0}]`, `[{"recordTTL":-1}]`, `[{"recordTTL":1.0}]`, `[{"recordTTL":1e2}]`, `[{"recordTTL":01}]`, `[{"recordTTL":+1}]`,
	`[{"recordTTL":9223372036854775807}]`, `[{"recordTTL":9223372036854775808}]`, `[{"recordTTL":"1"}]`, `[{"recordTTL":}]`,
	`[{"providerSpecific":[{"name":"a","value":"b"},{}]}]`, `[{"providerSpecific":[{"Name":"a"}]}]`,
	`[{"providerSpecific":[{"name":"a","x":1}]}]`,
	`[{"dnsName":"\u0041\ud83d\ude00\ud800\/\b"}]`, `[{"dnsName":"\u00g1"}]`, `[{"dnsName":"\u+041"}]`, `[{"dnsName":"\x"}]`,
	"[{\"dnsName\":\"\xff\"}]",
	"[{\"dnsName\":\"a\nb\"}]", `[{"dnsName":"a}]`, `[{"dnsName":"\`, "\ufeff[]", "[\v]", "[\u00a0]",
	`{"create":[{"dnsName":"a"}],"Create":[]}`, `{"create":null,"updateOld":[],"x":1}`, `{"create":[],"create":[]}`, `{"create":{}}`,
}

func TestUnusualBodiesAreDecodedAsByStandardLibrary(t *testing.T) {
	for _, body := range unusualBodies {
		t.Run(body, func(t *testing.T) { checkDecoding(t, []byte(body)) })
	}
}

func FuzzDecode(f *testing.F) {
	for _, body := range unusualBodies {
		f.Add([]byte(body))
	}
	f.Add(sample(2))
	f.Fuzz(func(t *testing.T, body []byte) { checkDecoding(t, body) })
}

// sample returns the endpoints that external-dns sends for n names: an address and, for half of them, an ownership record.
func sample(n int) []byte {
	eps := make([]*endpoint.Endpoint, 0, n)
	for i := range n {
		resource := fmt.Sprintf("ingress/default/host-%06d", i/2)
		if i%2 == 0 {
			eps = append(eps, endpoint.NewEndpointWithTTL(fmt.Sprintf("host-%06d.bench.test", i/2), "A", 300,
				fmt.Sprintf("192.0.%d.%d", i/256%256, i%256)).WithLabel("resource", resource))
			continue
		}
		eps = append(eps, endpoint.NewEndpoint(fmt.Sprintf("a-host-%06d.bench.test", i/2), "TXT",
			`"heritage=external-dns,external-dns/owner=bench,external-dns/resource=`+resource+`"`))
	}
	return extdns.Encode(slices.Values(eps), 0)
}

func BenchmarkAdjust(b *testing.B) {
	body, h := string(sample(10_000)), handler(&fake{}, extdns.Options{})
	b.ReportAllocs()
	for b.Loop() {
		if w := do(h, request("POST", "/adjustendpoints", body)); w.Code != http.StatusOK {
			b.Fatal(w.Body)
		}
	}
}
