package simulation

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/binary"
	"encoding/pem"
	"net"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/apicall"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136"
	"github.com/spokedns/spokedns/webhook/claim/zonesource"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/tree"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/view/problem"
)

// scenario causes a problem in a cluster that publishes www for the Ingress o1, and repairs it.
type scenario struct {
	setup         *history // nil: withoutRules
	prepare       deed     // it causes no problem, and can be nil
	cause, repair deed
	state         status.State // the most urgent one of www during the problem
}

func wwwAt(address string) object { return ingress("o1", www, address) }

func (c scenario) history() *history {
	h := c.setup
	if h == nil {
		h = withoutRules()
	}
	return h.withObjects(append(h.Objects, wwwAt("198.51.100.1"))...)
}

// rewritingTo returns a history that rewrites all names to a target.
func rewritingTo(target tree.Target) *history {
	return withRules(toHub()).where(func(h *history) { h.Config.Targets["hub"] = target })
}

// ofOwner returns the history of another cluster.
func (h *history) ofOwner(owner string, objects ...object) *history {
	h.Installation.Owner = owner
	return h.withObjects(objects...)
}

func problemScenarios(t *testing.T) map[problem.Kind]scenario {
	t.Helper()
	const day = 25 * time.Hour
	original, moved := putting(wwwAt("198.51.100.1")), putting(wwwAt("198.51.100.2"))
	works, reverted := serving(serviceBehavior{}), reloading(nil)
	pause, resume := deed((*stage).pauseExternalDNS), deed((*stage).startExternalDNS)
	atSite := func(fallback *tree.Detect) *history {
		return rewritingTo(tree.Target{WANIP: &tree.WANIP{Namespace: "infra", Name: "site", Families: []string{"ipv4"}, Detect: fallback}})
	}
	checked := func() *history {
		return rewritingTo(tree.Target{Static: checkedAddresses()[:2], Check: &tree.Check{TCP: 443, Every: 4 * time.Second, Failures: 2}})
	}
	sharing := func() *history {
		return withRules(policy.Rule{Action: policy.Keep, Share: &policy.Share{Mode: policy.ShareAll}})
	}
	upsertOnly := func() *history {
		return withoutRules().where(func(h *history) { h.Installation.Policy = "upsert-only" })
	}
	withClass := func(class string, action policy.Action) policy.Rule {
		return policy.Rule{Match: policy.Match{IngressClasses: []string{class}}, Action: action}
	}
	dropAll := reloading(func(f *config.File) { f.Views[0].Rules = []policy.Rule{withClass("nginx", policy.Drop)} })
	addView := func(name, zone string, server int) deed {
		return reloading(func(f *config.File) {
			settings := new(*f.Views[0].Backend.Settings.(*rfc2136.Config))
			settings.Servers = []string{serverAddress(server)}
			f.Views = append(f.Views, config.View{
				View: policy.View{Name: name, Zones: []string{zone}}, Backend: config.Section{Kind: "rfc2136", Settings: settings},
			})
		})
	}
	addByHand := func(s *stage) { s.network.servers[0].add(foreignRecord{Host: www, Type: "A", Value: "198.18.0.1"}) }
	inShop := ingress("o2", shop, "198.51.100.3")

	return map[problem.Kind]scenario{
		problem.AccessDenied: {
			cause: serving(serviceBehavior{read: failedRequest(backend.Denied, "bad key")}), repair: works, state: status.Waiting,
		},
		problem.ZoneUnreadable: {cause: starting(serverDown, "0"), repair: ending(serverDown, "0"), state: status.Published},
		problem.ChangesFail: {
			cause:  inOrder(serving(serviceBehavior{write: failedRequest(backend.Temporary, "disk full")}), moved),
			repair: works, state: status.Failed,
		},
		problem.ObjectsUnreadable: {
			setup: withoutRules().withSources("ingress", "service"),
			cause: starting(forbidden, "service"), repair: ending(forbidden, "service"), state: status.Published,
		},
		problem.SynchronizationFails: {
			setup: withoutRules().where(func(h *history) { h.Config.Views[0].ZonesFrom = &zonesource.From{} }),
			cause: starting(forbidden, "zone"), repair: ending(forbidden, "zone"), state: status.Published,
		},
		problem.ExternalDNSSilent: {cause: inOrder(pause, putting(wwwAt("lb.example.net"))), repair: resume, state: status.Waiting},
		problem.DeletionsRefused: {
			setup: withoutRules().withObjects(inShop).where(deletesSoon).where(func(h *history) {
				h.Config.Rails.MaxDeleteShare, h.Config.Rails.MaxDeleteMin = 0.5, 1
			}),
			cause: dropAll, repair: reverted, state: status.Failed,
		},
		problem.SiteAddressUnknown: {
			setup: atSite(nil), cause: starting(objectMissing, "site"), repair: ending(objectMissing, "site"), state: status.Held,
		},
		problem.TargetAddressUnknown: {
			setup: rewritingTo(tree.Target{Service: &tree.Object{Namespace: "infra", Name: "pair"}}),
			cause: starting(addressLost, "pair"), repair: ending(addressLost, "pair"), state: status.Published,
		},
		problem.RequestsFail: {
			cause: inOrder(starting(updatesRejected, www), moved), repair: ending(updatesRejected, www), state: status.Failed,
		},
		problem.ChangesRefused: {setup: upsertOnly(), cause: putting(wwwAt("lb.example.net")), repair: original, state: status.Failed},
		problem.Throttled: {
			cause: func(s *stage) {
				observe := s.webhook.Observer(s.configuration().Views[0])
				s.service.Store(&serviceBehavior{onRequest: func() { observe("list", apicall.Throttled, 0) }})
			},
			repair: works, state: status.Published,
		},
		problem.Degraded:             {cause: serving(serviceBehavior{away: true}), repair: works, state: status.Published},
		problem.ChangesRepeat:        {cause: inOrder(serving(serviceBehavior{forgets: true}), moved), repair: works, state: status.Published},
		problem.ConfigurationRefused: {cause: savingInvalid("views: [{title: public}]"), repair: reverted, state: status.Published},
		problem.DomainFilterOutdated: {cause: addView("added", "example.net", servers), repair: resume, state: status.Published},
		problem.NoZone: {
			cause: reloading(func(f *config.File) {
				v := &f.Views[0]
				v.Zones, v.ZonesFrom, v.DomainFilter = nil, &zonesource.From{}, &zonesource.DomainFilter{Include: []string{"exmaple.org"}}
			}),
			repair: reverted, state: status.Outside,
		},
		problem.CertificateExpires: {cause: usingCertificate(day), repair: usingCertificate(100 * day), state: status.Published},
		problem.SiteAddressFallback: {
			setup: atSite(&tree.Detect{Sources: []string{"a=" + serveSTUN(t), "b=" + serveSTUN(t), "c=" + serveSTUN(t)}, Need: 3}),
			cause: starting(objectMissing, "site"), repair: ending(objectMissing, "site"), state: status.Published,
		},
		problem.SiteWarning: {setup: atSite(nil), cause: starting(urlFails, "site"), repair: ending(urlFails, "site"), state: status.Published},
		problem.FailoverFailed: {
			setup: atSite(nil), cause: inOrder(pause, starting(updatesRejected, www), movingSite("93.184.216.2")),
			repair: inOrder(ending(updatesRejected, www), resume), state: status.Failed,
		},
		problem.FailoverPutOff: {
			setup: atSite(nil), cause: inOrder(pause, flapping(true)), repair: inOrder(flapping(false), resume), state: status.Published,
		},
		problem.FailoverIncomplete: {
			setup: atSite(nil), state: status.LeftAlone, repair: inOrder(reverted, resume),
			cause: inOrder(reloading(func(f *config.File) { f.ExternalDNS.TXTOwnerID = "sopke" }), resting(time.Minute),
				waiting(time.Minute), pause, movingSite("93.184.216.2")),
		},
		problem.NameOmitted: {
			cause:  inOrder(starting(externalDNSLags, ""), putting(ingress("o2", "shop.example.org", "198.51.100.2"))),
			repair: ending(externalDNSLags, ""), state: status.Published,
		},
		problem.HealthCheckFails: {
			setup: checked(), cause: starting(addressDown, checkedAddresses()[0]), repair: ending(addressDown, checkedAddresses()[0]),
			state: status.Published,
		},
		problem.MemberFails: {
			setup: withReserve(), cause: starting(addressDown, checkedAddresses()[0]), repair: ending(addressDown, checkedAddresses()[0]),
			state: status.Published,
		},
		problem.EndpointsUnknown: {
			setup: withRules(policy.Rule{Action: policy.Keep, Ready: true}),
			cause: starting(forbidden, "endpointslice"), repair: ending(forbidden, "endpointslice"), state: status.Published,
		},
		problem.ClusterLost: {
			setup: sharing(), prepare: adding(sharing().ofOwner("other", wwwAt("198.51.100.9"))),
			cause: inOtherCluster((*stage).stop), repair: inOtherCluster((*stage).start), state: status.Published,
		},
		problem.HeartbeatFailed: {
			cause: inOrder(serving(serviceBehavior{write: failedRequest(backend.Rejected, "refused")}), resting(day)), repair: works,
			state: status.Published,
		},
		problem.OwnerIDInUse: {
			cause:  inOrder(func(s *stage) { s.world.identity = "rebuilt" }, resting(time.Minute)),
			repair: waiting(time.Hour), state: status.Published,
		},
		problem.OwnerIDDoubtful: {
			cause:  inOrder(reinstalling(func(in *installation) { in.Owner = `"spoke"` }), putting(inShop)),
			repair: inOrder(removing("o2"), reinstalling(func(in *installation) { in.Owner = "spoke" })), state: status.LeftAlone,
		},
		problem.PrefixDiffers: {
			cause:  inOrder(reinstalling(func(in *installation) { in.TXTPrefix = "owner-" }), moved),
			repair: reinstalling(func(in *installation) { in.TXTPrefix = "" }), state: status.LeftAlone,
		},
		problem.NamesContested: {
			prepare: adding(withoutRules().ofOwner("other", wwwAt("198.51.100.9")).where(func(h *history) { h.Config.Views[0].Server = 1 })),
			cause:   addView("added", parentZone, 1), repair: reverted, state: status.LeftAlone,
		},
		problem.NamesStillPublished: {setup: upsertOnly(), cause: dropAll, repair: reverted, state: status.Leaving},
		problem.OwnerSilent: {
			prepare: adding(withoutRules().ofOwner("other", inShop)),
			cause:   inOrder(inOtherCluster((*stage).stop), resting(day)), repair: inOtherCluster((*stage).start), state: status.Published,
		},
		problem.EditSelectsNothing: {
			setup: withRules(withClass("nginx", policy.Keep), policy.Rule{Action: policy.Drop}), repair: reverted, state: status.Held,
			cause: reloading(func(f *config.File) {
				f.Views[0].Rules = slices.Concat([]policy.Rule{withClass("ngnix", policy.Keep)}, f.Views[0].Rules[1:])
			}),
		},
		problem.NamesLeftAlone: {
			cause:  inOrder(removing("o1"), waiting(time.Minute), addByHand, original),
			repair: func(s *stage) { s.network.servers[0].Remove(parentZone, backend.Key{Name: www, Type: "A"}) }, state: status.LeftAlone,
		},
		problem.NamesRefused: {
			cause:  inOrder(removing("o1"), waiting(2*time.Minute), reloading(func(f *config.File) { f.Names.Allow = []policy.Grant{} }), original),
			repair: reverted, state: status.Refused,
		},
		problem.NamesHeld: {cause: putting(wwwAt("198.51.100.2").annotated("webhook-pause", "true")), repair: moved, state: status.Held},
		problem.NamesFailing: {
			setup: checked(), cause: starting(addressDown, checkedAddresses()[0]), repair: ending(addressDown, checkedAddresses()[0]),
			state: status.Published,
		},
		problem.RecordsRefused: {
			cause: putting(wwwAt("198.51.100.2").annotated("webhook-weight", refusedWeight)), repair: moved, state: status.Refused,
		},
		problem.ZoneWaits: {
			setup: withoutRules().withView("internal"), cause: starting(serverDown, "0"), repair: ending(serverDown, "0"), state: status.Waiting,
		},
	}
}

// usingCertificate gives the webhook a certificate that is valid for some time.
func usingCertificate(validity time.Duration) deed {
	return func(s *stage) {
		public, private, err := ed25519.GenerateKey(rand.Reader)
		mustSucceed(err)
		template := &x509.Certificate{NotAfter: time.Now().Add(validity)}
		certificate := must(x509.CreateCertificate(rand.Reader, template, template, public, private))
		file := filepath.Join(s.t.TempDir(), "tls.crt")
		mustSucceed(os.WriteFile(file, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate}), 0o600))
		reloading(func(f *config.File) { f.Server.TLS.CertFile = file })(s)
	}
}

// serveSTUN starts a STUN server on loopback that reports the site's first address, and returns its URL. It runs in real time.
func serveSTUN(t *testing.T) string {
	t.Helper()
	const headerSize, magicCookie = 20, 0x2112a442
	reported := net.ParseIP(initialAddresses()["site"][0]).To4()
	conn := must(new(net.ListenConfig).ListenPacket(t.Context(), "udp", "127.0.0.1:0"))
	t.Cleanup(func() { conn.Close() })
	go func() {
		request := make([]byte, 1500)
		for {
			_, client, err := conn.ReadFrom(request)
			if err != nil {
				return
			}
			// A Binding response of 12 bytes, with the attribute XOR-MAPPED-ADDRESS (RFC 8489 §14.2).
			response := slices.Concat([]byte{1, 1, 0, 12}, request[4:headerSize], []byte{0, 0x20, 0, 8, 0, 1, 0, 0})
			_, _ = conn.WriteTo(binary.BigEndian.AppendUint32(response, binary.BigEndian.Uint32(reported)^magicCookie), client)
		}
	}()
	return "stun://" + conn.LocalAddr().String()
}

// withReserve rewrites all names to the first of two lines.
func withReserve() *history {
	h := withRules(policy.Rule{Action: policy.Rewrite, Target: "online"})
	h.Config.Targets = tree.Targets{
		"fiber": {Static: checkedAddresses()[:1], Check: combinedCheck()}, "lte": {Static: checkedAddresses()[1:]},
		"online": {First: []string{"fiber", "lte"}},
	}
	return h
}
