package chain

import (
	"maps"
	"slices"
	"testing"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/intree"
)

func TestPropertiesThatAProviderDoesNotReadAreRemoved(t *testing.T) {
	const older = "external-dns.alpha.kubernetes.io/cloudflare-proxied"
	for _, c := range []struct {
		provider string
		listed   string   // the property of an existing record, which shows how the provider spells it
		want     []string // the requested properties that are kept
	}{
		{provider: "cloudflare", listed: intree.CloudflareProxied, want: []string{intree.CloudflareProxied}},
		{provider: "cloudflare", listed: older, want: []string{older}},
		{provider: "pdns", want: nil},
		{provider: "", want: []string{"aws/weight", intree.CloudflareProxied, older}},
	} {
		requested := backend.RRset{Attrs: map[string]string{"aws/weight": "1", intree.CloudflareProxied: "true", older: "true"}}
		existing := []backend.RRset{{Attrs: map[string]string{c.listed: "false"}}}
		got := Config{Provider: c.provider}.withoutIgnoredProperties(requested, existing)
		if !slices.Equal(slices.Sorted(maps.Keys(got.Attrs)), c.want) {
			t.Errorf("provider %q, which lists %q: got %v, want %v", c.provider, c.listed, got.Attrs, c.want)
		}
	}
}

func TestAFlattenedCNAMEOnlyExcludesAddresses(t *testing.T) {
	cname := backend.RRset{Key: backend.Key{Name: "example.org", Type: "CNAME"}, Values: []string{"example.net"}}
	limits := Config{Provider: "cloudflare"}.Limits()
	if err := limits.Check("example.org", cname); err != nil {
		t.Error(err)
	}
	for typ, want := range map[string]bool{"MX": true, "TXT": true, "A": false} {
		existing := []backend.RRset{cname, {Key: backend.Key{Name: cname.Name, Type: typ}}}
		noWrites := &unit{}
		if got := obeysCNAMERule(noWrites, existing, cname.Name, limits.Flattens()); got != want {
			t.Errorf("a CNAME beside %s is valid: %t, want %t", typ, got, want)
		}
	}
}
