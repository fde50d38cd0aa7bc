package view_test

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend/chain"
	"github.com/spokedns/spokedns/webhook/backend/chain/chaintest"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/view"
)

// cloudflareWith returns a provider that has one name for the proxy's property, and a record of ours for www with some labels.
func cloudflareWith(property, proxied, labels string) *chaintest.Peer {
	setting := func(value string) []chaintest.Property { return []chaintest.Property{{Name: property, Value: value}} }
	peer := chaintest.New()
	peer.Adjust = func(e chaintest.Endpoint) []chaintest.Endpoint {
		if !slices.ContainsFunc(e.ProviderSpecific, func(p chaintest.Property) bool { return p.Name == property }) {
			e.ProviderSpecific = append(e.ProviderSpecific, setting("false")...)
		}
		return []chaintest.Endpoint{e}
	}
	peer.Store = func(e chaintest.Endpoint) chaintest.Endpoint {
		if slices.Contains(e.ProviderSpecific, setting("true")[0]) {
			e.ProviderSpecific = setting("true")
		} else {
			e.ProviderSpecific = setting("false")
		}
		return e
	}
	peer.Put(chaintest.Endpoint{
		DNSName: "www.example.org", RecordType: "A", Targets: []string{"203.0.113.10"}, RecordTTL: 300, ProviderSpecific: setting(proxied),
	})
	peer.Put(chaintest.Endpoint{
		DNSName: "a-.www.example.org", RecordType: "TXT", RecordTTL: 300, ProviderSpecific: setting("false"),
		Targets: []string{`"heritage=external-dns,` + labels + `external-dns/owner=me"`},
	})
	return peer
}

func startAtCloudflare(t *testing.T, peer *chaintest.Peer, only policy.View) *chained {
	registry := ownership.New(ownership.Config{Registry: "txt", TXTOwnerID: "me", TXTPrefix: "%{record_type}-."})
	s := setup{views: []policy.View{only}, change: func(c *view.Config) { c.Registry = registry }}
	return startChainedWith(t, peer, chain.Config{Provider: "cloudflare"}, s)
}

// A step is a request of www, with the value of its annotation if it has one, or something else that happens.
func TestANameReturnsBehindTheProxyWithWhichItWasTakenOver(t *testing.T) {
	const takenOver = "external-dns/keeps-properties=true,"
	cases := []struct{ proxied, labels, steps, want string }{
		{"true", takenOver, "request delete request", "true"},
		{"true", takenOver, "delete request", "true"},
		{"true", takenOver, "request delete request delete request", "true"},
		{"true", takenOver, "request delete alias", "true"},
		{"true", takenOver, "request restart delete request", "true"},
		{"true", takenOver, "request delete restart request", "true"},
		{"true", takenOver, "request delete request restart delete restart request", "true"},
		{"true", takenOver, "request edit delete edit request", "true"},
		{"true", takenOver, "request delete false", "false"},
		{"true", takenOver, "request delete false delete request", "false"},
		{"true", takenOver, "request false delete request", "false"},
		{"true", takenOver, "false restart delete request", "false"},
		{"false", takenOver, "request delete request", "false"},
		{"true", "", "true delete request", "false"}, // the annotation was its only reason
	}
	for _, property := range []string{"cloudflare/proxied", "external-dns.alpha.kubernetes.io/cloudflare-proxied"} {
		for _, tc := range cases {
			t.Run(tc.steps, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					peer := cloudflareWith(property, tc.proxied, tc.labels)
					only := policy.View{Name: "public", Zones: []string{"example.org"}}
					c := startAtCloudflare(t, peer, only)
					for step := range strings.FieldsSeq(tc.steps) {
						wanted := eps{a("www.example.org", "203.0.113.10"), a("new.example.org", "203.0.113.10")}
						switch step {
						case "edit":
							only.Name += "-renamed"
							fallthrough
						case "restart":
							state := stateOf(t, c.Provider)
							c = startAtCloudflare(t, peer, only)
							continueWith(t, state, c.Provider)
							continue
						case "delete":
							wanted = wanted[1:]
						case "alias":
							wanted[0].RecordType, wanted[0].Targets = "CNAME", []string{"lb.example.net"}
						case "true", "false":
							wanted[0].WithProviderSpecific(property, step)
						}
						c.settle(step, wanted)
						if hasWWW := proxyOf(peer, "www.example.org") != ""; hasWWW == (step == "delete") {
							t.Fatalf("after the step %s, the provider has %s", step, c.held())
						}
					}
					check(t, "the proxy of www", proxyOf(peer, "www.example.org"), tc.want)
					check(t, "the proxy of another name", proxyOf(peer, "new.example.org"), "false")
					expectNeverRevealed(t, peer, property, tc.want == "true")
				})
			})
		}
	}
}

func proxyOf(peer *chaintest.Peer, name string) string {
	for _, e := range peer.Held() {
		if e.DNSName == name {
			return e.ProviderSpecific[0].Value
		}
	}
	return ""
}

func expectNeverRevealed(t *testing.T, peer *chaintest.Peer, property string, isSecret bool) {
	t.Helper()
	for _, changes := range peer.Applied() {
		for _, e := range slices.Concat(changes.Create, changes.UpdateNew) {
			isProxied := slices.Contains(e.ProviderSpecific, chaintest.Property{Name: property, Value: "true"})
			if isSecret && e.DNSName == "www.example.org" && !isProxied {
				t.Errorf("www was written without the proxy: %+v", e)
			}
		}
	}
}
