package view_test

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend/chain"
	"github.com/spokedns/spokedns/webhook/backend/chain/chaintest"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/view"
)

// allowing returns a setup in which a namespace may take over shopHost.
func allowing(namespace string) setup {
	s := one()
	s.names.TakeOver = []policy.Takeover{{Host: "Shop.Example.org.", Namespace: namespace}}
	return s
}

// shopRecords returns the records of shopHost as "TYPE=VALUE …".
func (dns *externalDNS) shopRecords(t *testing.T) string {
	var all []string
	for _, e := range dns.rig.records(t) {
		if e.DNSName == shopHost {
			all = append(all, e.RecordType+"="+strings.Join(e.Targets, ","))
		}
	}
	return strings.Join(slices.Sorted(slices.Values(all)), " ")
}

func TestTakeoverByConfiguration(t *testing.T) {
	const (
		moved   = "A=203.0.113.1"
		manual  = "A=198.51.100.7"
		ofOther = "heritage=external-dns,external-dns/owner=other"
	)
	for name, c := range map[string]struct {
		existing, namespace string
		ownershipAt         string // the name of another owner's ownership record
		drops, dryRun       bool
		want, afterDeletion string
	}{
		"an address":       {existing: manual, namespace: "shop", want: moved},
		"the same address": {existing: moved, namespace: "shop", want: moved},
		"a CNAME":          {existing: "CNAME=old.example.net", namespace: "shop", want: moved},
		"another owner of another type": {
			existing: manual + " AAAA=2001:db8::7", namespace: "shop", ownershipAt: "aaaa-shop",
			want: manual + " AAAA=2001:db8::7", afterDeletion: manual + " AAAA=2001:db8::7",
		},
		"both families":          {existing: manual + " AAAA=2001:db8::7", namespace: "shop", want: moved},
		"another namespace":      {existing: manual, namespace: "blog", want: manual, afterDeletion: manual},
		"only the configuration": {existing: manual, want: manual, afterDeletion: manual},
		"a dropped name":         {existing: manual, namespace: "shop", drops: true, want: manual, afterDeletion: manual},
		"a dry run":              {existing: manual, namespace: "shop", dryRun: true, want: manual, afterDeletion: manual},
		"another owner":          {existing: manual, namespace: "shop", ownershipAt: "a-shop", want: manual, afterDeletion: manual},
		"another prefix":         {existing: manual, namespace: "shop", ownershipAt: "k8s.a-shop", want: manual, afterDeletion: manual},
		"another replaced type":  {existing: manual, namespace: "shop", ownershipAt: "cname-shop", want: manual, afterDeletion: manual},
		"beside other records": {
			existing: manual + " TXT=spf", namespace: "shop", want: moved + " TXT=spf", afterDeletion: "TXT=spf",
		},
		"the other family of a name that stays": {
			existing: moved + " AAAA=2001:db8::7", namespace: "shop", want: moved + " AAAA=2001:db8::7", afterDeletion: "AAAA=2001:db8::7",
		},
	} {
		onBothPaths(t, name, func(t *testing.T, readsOwnership bool) {
			dns, s := withOwnershipNames(t, ownership.Config{}), allowing(c.namespace)
			dns.readsOwnership, s.change = readsOwnership, func(v *view.Config) { v.DryRun = c.dryRun }
			if c.drops {
				s.views[0].Rules = []policy.Rule{{Action: policy.Drop}}
			}
			for record := range strings.FieldsSeq(c.existing) {
				typ, value, _ := strings.Cut(record, "=")
				dns.putManually(shopHost, typ, value)
			}
			if c.ownershipAt != "" {
				dns.putManually(c.ownershipAt+".example.org", "TXT", ofOther)
			}
			dns.configure(t, s)
			dns.setObjects([]object{shopOf("shop", "A", "203.0.113.1")})
			dns.synchronizeFor(t, 5*time.Second, time.Second)
			if got := dns.shopRecords(t); got != c.want || strings.HasPrefix(c.want, moved) && strings.Contains(dns.rig.log.String(), "WARN") {
				t.Fatalf("got %q, want %q, and no warning\n%s", got, c.want, dns.rig.log)
			}
			dns.setObjects(nil)
			dns.synchronizeFor(t, time.Minute, 10*time.Second)
			if got := dns.shopRecords(t); got != c.afterDeletion {
				t.Errorf("without the object: got %q, want %q\n%s", got, c.afterDeletion, dns.rig.log)
			}
		})
	}
}

// Whatever happens in between, an entry takes one record, and takes it as soon as its namespace requests the name.
func TestAnEntryTakesOverOnce(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		choices := []string{"request", "request", "delete", "by hand", "by hand", "restart", "add entry", "remove entry"}
		steps := rapid.SliceOfN(rapid.SampledFrom(choices), 1, 10).Draw(rt, "steps")
		var got, want string
		synctest.Test(t, func(t *testing.T) { got, want = playTakeover(t, steps) })
		if got != want {
			rt.Fatalf("got %q, want %q", got, want)
		}
	})
}

// playTakeover returns the records after the first step that leaves them wrong, or else after the last one.
func playTakeover(t *testing.T, steps []string) (got, want string) {
	const ours, manual = "A=203.0.113.1", "A=198.51.100.7"
	dns, s := withOwnershipNames(t, ownership.Config{}), allowing("shop")
	dns.configure(t, s)
	isUsed := false
	for _, step := range steps {
		switch step {
		case "request":
			dns.setObjects([]object{shopOf("shop", "A", "203.0.113.1")})
		case "delete":
			dns.setObjects(nil)
		case "by hand":
			if want == "" {
				dns.putManually(shopHost, "A", "198.51.100.7")
				want = manual
			}
		case "restart":
			state := stateOf(t, dns.rig.Provider)
			dns.webhook = view.Switch{}
			dns.configure(t, s)
			continueWith(t, state, dns.rig.Provider)
		case "add entry":
			s = allowing("shop")
			dns.configure(t, s)
		case "remove entry":
			s, isUsed = one(), false
			dns.configure(t, s)
		}
		isListed, isRequested := s.names.TakeOver != nil, len(dns.objects) > 0
		if isRequested && (want == "" || isListed && !isUsed) {
			want = ours
		} else if !isRequested && want == ours {
			want = ""
		}
		isUsed = isUsed || isListed && want == ours
		dns.synchronizeFor(t, time.Minute, 10*time.Second)
		if got = dns.shopRecords(t); got != want {
			break
		}
	}
	return got, want
}

func TestATakeoverByConfigurationKeepsTheProxy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const property = "cloudflare/proxied"
		peer := cloudflareWith(property, "false", "")
		peer.Put(chaintest.Endpoint{
			DNSName: shopHost, RecordType: "A", Targets: []string{"198.51.100.7"}, RecordTTL: 300,
			ProviderSpecific: []chaintest.Property{{Name: property, Value: "true"}},
		})
		s := allowing("shop")
		s.change = func(c *view.Config) {
			c.Registry = ownership.New(ownership.Config{Registry: "txt", TXTOwnerID: "me", TXTPrefix: "%{record_type}-."})
		}
		c := startChainedWith(t, peer, chain.Config{Provider: "cloudflare"}, s)
		c.settle("takeover", eps{a("www.example.org", "203.0.113.10"), a(shopHost, "203.0.113.1").WithLabel("resource", "ingress/shop/front")})
		if held := c.held(); proxyOf(peer, shopHost) != "true" || strings.Contains(held, "198.51.100.7") {
			t.Errorf("want the new address behind the proxy:\n%s", held)
		}
	})
}
