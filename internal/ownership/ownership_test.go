package ownership_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/internal/setting"
)

// zone contains the values of TXT records, by name.
type zone map[string][]string

// isOwned combines the answers of a registry as its callers do.
func (z zone) isOwned(r ownership.Registry, name, typ string) bool {
	namesOwner := func(text string) bool { return ownership.Of(text) == r.Owner() }
	return r.OwnsAllRecords() || r.UsesTXTRecords() && slices.ContainsFunc(z[r.TextName(name, typ)], namesOwner)
}

const (
	ours   = "heritage=external-dns,external-dns/owner=hub,external-dns/resource=ingress/shop/www"
	theirs = "heritage=external-dns,external-dns/owner=spoke,external-dns/resource=ingress/shop/www"
)

func TestOwnershipRecordDeterminesTheOwner(t *testing.T) {
	const owned, notOwned = true, false
	txt := ownership.Config{Registry: "txt", TXTOwnerID: "hub"}
	with := func(change func(*ownership.Config)) ownership.Config {
		c := txt
		change(&c)
		return c
	}

	for _, c := range []struct {
		name   string
		config ownership.Config
		record string // name and type
		zone   zone
		want   bool
	}{
		{"ours", txt, "www.example.org A", zone{"a-www.example.org": {ours}}, owned},
		{"another owner", txt, "www.example.org A", zone{"a-www.example.org": {theirs}}, notOwned},
		{"of another type", txt, "www.example.org AAAA", zone{"a-www.example.org": {ours}}, notOwned},
		{"IPv6", txt, "www.example.org AAAA", zone{"aaaa-www.example.org": {ours}}, owned},
		{"no owner", txt, "www.example.org A", zone{}, notOwned},
		{"some text", txt, "www.example.org A", zone{"a-www.example.org": {"v=spf1 -all"}}, notOwned},
		{"encrypted", txt, "www.example.org A", zone{"a-www.example.org": {"dGhlIHF1aWNrIGJyb3duIGZveA=="}}, notOwned},
		{"without a type, as before v0.12", txt, "www.example.org A", zone{"www.example.org": {ours}}, notOwned},
		{"a longer, similar owner ID", txt, "www.example.org A", zone{"a-www.example.org": {strings.Replace(ours, "hub", "hub2", 1)}}, notOwned},
		{"among other texts", txt, "www.example.org A", zone{"a-www.example.org": {"v=spf1 -all", ours}}, owned},
		{
			"a prefix", with(func(c *ownership.Config) { c.TXTPrefix = "edns." }), "www.example.org A",
			zone{"edns.a-www.example.org": {ours}}, owned,
		},
		{"a prefix that was not given", txt, "www.example.org A", zone{"edns.a-www.example.org": {ours}}, notOwned},
		{
			"a prefix with the type", with(func(c *ownership.Config) { c.TXTPrefix = "edns-%{record_type}." }), "example.org A",
			zone{"edns-a.example.org": {ours}}, owned,
		},
		{"a suffix", with(func(c *ownership.Config) { c.TXTSuffix = "-txt" }), "www.example.org A", zone{"a-www-txt.example.org": {ours}}, owned},
		{"a wildcard", txt, "*.example.org A", zone{"a-*.example.org": {ours}}, owned},
		{
			"a wildcard replaced", with(func(c *ownership.Config) { c.TXTWildcardReplacement = "any" }), "*.example.org A",
			zone{"a-any.example.org": {ours}}, owned,
		},
		{"no registry", ownership.Config{Registry: "noop"}, "www.example.org A", zone{}, owned},
		{
			"a registry in DynamoDB", ownership.Config{Registry: "dynamodb", TXTOwnerID: "hub"}, "www.example.org A",
			zone{"a-www.example.org": {ours}}, notOwned,
		},
		{
			"a registry of objects", ownership.Config{Registry: "crd", TXTOwnerID: "hub"}, "www.example.org A",
			zone{"a-www.example.org": {ours}}, notOwned,
		},
		{
			"not configured", ownership.Config{}, "www.example.org A",
			zone{"a-www.example.org": {"heritage=external-dns,external-dns/owner="}}, notOwned,
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			name, typ, _ := strings.Cut(c.record, " ")
			if got := c.zone.isOwned(ownership.New(c.config), name, typ); got != c.want {
				t.Errorf("owned: %t, want %t", got, c.want)
			}
		})
	}
}

func TestObjectsOfOtherNamespacesAreRecognized(t *testing.T) {
	for _, c := range []struct {
		namespace, object string
		want              bool
	}{
		{namespace: "shop", object: "ingress/shop/www", want: false},
		{namespace: "shop", object: "ingress/shop-2/www", want: true},
		{namespace: "shop", object: "node/shop-2", want: false}, // a cluster-scoped object
		{namespace: "shop", object: "", want: false},
		{namespace: "", object: "ingress/shop-2/www", want: false},
	} {
		if got := ownership.New(ownership.Config{Registry: "txt", Namespace: c.namespace}).Elsewhere(c.object); got != c.want {
			t.Errorf("%q is elsewhere than in namespace %q: %t, want %t", c.object, c.namespace, got, c.want)
		}
	}
}

// Of returns the same owner as external-dns's own code.
func TestTheOwnerIsReadAsExternalDNSDoes(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		labels := endpoint.Labels{}
		word := rapid.StringMatching(`[a-zA-Z0-9 ./_-]{0,8}`)
		for _, key := range []string{"aardvark", endpoint.OwnerLabelKey, endpoint.ResourceLabelKey} { // one key sorts before the owner
			if rapid.Bool().Draw(t, "has "+key) {
				labels[key] = word.Draw(t, key)
			}
		}
		const withQuotes = false
		text := labels.SerializePlain(withQuotes)
		read, err := endpoint.NewLabelsFromStringPlain(text)
		if err != nil {
			t.Fatal(err)
		}
		if got, want := ownership.Of(text), read[endpoint.OwnerLabelKey]; got != want {
			t.Errorf("%q is owned by %q, want %q", text, got, want)
		}
	})
}

func TestDifferentOwnerIDIsDetected(t *testing.T) {
	r := ownership.New(ownership.Config{Registry: "txt", TXTOwnerID: "hub"})
	if r.IsOtherOwner("hub") || !r.IsOtherOwner("spoke") {
		t.Error("Doubts must be true only for another owner ID")
	}
	if ownership.New(ownership.Config{Registry: "noop"}).IsOtherOwner("spoke") {
		t.Error("Doubts is true without a registry")
	}
}

func TestValidate(t *testing.T) {
	for _, c := range []struct {
		name   string
		config ownership.Config
		field  string // empty if the settings are valid
	}{
		{"defaults", ownership.Config{Registry: "txt", TXTOwnerID: "default"}, ""},
		{"noop", ownership.Config{Registry: "noop"}, ""},
		{"unknown", ownership.Config{Registry: "text", TXTOwnerID: "a"}, "registry"},
		{"no owner", ownership.Config{Registry: "txt"}, "txtOwnerID"},
		{"both affixes", ownership.Config{Registry: "txt", TXTOwnerID: "a", TXTPrefix: "x", TXTSuffix: "y"}, "txtSuffix"},
		{"a namespace", ownership.Config{Registry: "txt", TXTOwnerID: "a", Namespace: "team-a"}, ""},
		{"several namespaces", ownership.Config{Registry: "txt", TXTOwnerID: "a", Namespace: "team-a,team-b"}, "namespace"},
	} {
		t.Run(c.name, func(t *testing.T) {
			err := c.config.Validate()
			var mistake *setting.Error
			namesTheField := errors.As(err, &mistake) && mistake.Field == c.field
			switch {
			case c.field == "" && err != nil:
				t.Error(err)
			case c.field != "" && !namesTheField:
				t.Errorf("got %v, want a mistake in %s", err, c.field)
			}
		})
	}
}
