package view_test

import (
	"testing"
	"testing/synctest"

	"sigs.k8s.io/external-dns/pkg/apis/externaldns"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/tree"
	"github.com/spokedns/spokedns/webhook/status"
)

// A listed host is published only in the view of its rule. It does not affect the objects that have the same name in other views, and
// restrictions for namespaces do not apply to it.
func TestListedHostIsPublishedWithoutObject(t *testing.T) {
	for name, names := range map[string]policy.Names{
		"unrestricted": {},
		"restricted":   {Exclusive: new(true), Allow: []policy.Grant{{Namespaces: []string{"*"}, Hosts: []string{"www.example.org"}}}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				dns := newExternalDNS(t, one(), externaldns.Config{TXTOwnerID: "me", ManagedDNSRecordTypes: []string{"A", "AAAA"}})
				dns.webhookRegistry = ownership.New(ownership.Config{Registry: "txt", TXTOwnerID: "me"})
				list := func(hosts ...string) {
					dns.configure(t, setup{
						views: []policy.View{
							{Name: "public", Zones: []string{"example.org"}, Rules: []policy.Rule{
								{Match: policy.Match{Hosts: hosts}, Action: policy.Rewrite, Target: "hub", EvenWithoutObject: true},
								{Action: policy.Drop},
							}},
							{Name: "inside", Zones: []string{"example.org"}},
						},
						targets: tree.Targets{"hub": {Static: []string{"203.0.113.10"}}},
						names:   names,
					})
				}
				expect := func(when string, want ...string) {
					t.Helper()
					dns.settle(t)
					check(t, when, dns.published(t), want...)
				}
				const (
					wildcard = "*.home.example.org A 5m0s 203.0.113.10 (public)"
					vpn      = "vpn.example.org A 5m0s 203.0.113.10 (public)"
					inside   = "www.example.org A 5m0s 10.0.0.1 (inside)"
					www      = "www.example.org A 5m0s 203.0.113.10 (public)"
				)

				list("WWW.example.org.", "*.home.example.org")
				expect("without objects", wildcard, www)
				if n := dns.rig.Explain("www.example.org"); n[0].State != status.Published || n[1].State == status.Held {
					t.Errorf("%+v, want the name to be published in view public, and not held in view inside", n)
				}
				dns.setObjects([]object{ingressFor("", "www.example.org")})
				expect("with an Ingress of the same name", wildcard, inside, www)
				list("vpn.example.org")
				expect("with another list", vpn, inside)
			})
		})
	}
}
