package policy_test

import (
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/tree"
)

const (
	dkimHost     = "s1._domainkey.example.org"
	foreignAlias = "CNAME pages.example.net"
	hubRecord    = "A 203.0.113.10"
)

func rewritingAll(keepAliases bool) policy.Config {
	config := oneView(policy.Rule{Action: policy.Rewrite, Target: "hub", KeepAliases: keepAliases})
	config.Targets = tree.Targets{"hub": {Static: []string{"203.0.113.10"}}}
	return config
}

func TestAliases(t *testing.T) {
	const never, withKeepAliases, always = 0, 1, 2
	for name, tt := range map[string]struct {
		kind, serviceType, host, record string
		stays                           int
	}{
		"a DKIM key":                        {"crd", "", dkimHost, "CNAME s1._domainkey.example.net", always},
		"a DKIM key in the same zone":       {"crd", "", dkimHost, "CNAME s1._domainkey.mail.example.org", always},
		"a DKIM key of a Service":           {"service", "ExternalName", dkimHost, foreignAlias, always},
		"a DNSEndpoint for another service": {"crd", "", wwwHost, foreignAlias, withKeepAliases},
		"an ExternalName Service":           {"service", "ExternalName", wwwHost, foreignAlias, withKeepAliases},
		"an address with an underscore":     {"crd", "", dkimHost, "A 10.0.0.1", never},
		"an address":                        {"crd", "", wwwHost, "A 10.0.0.1", never},
		"a public address":                  {"crd", "", wwwHost, "A 198.51.100.9", withKeepAliases},
		"the public address of a Service":   {"service", "ExternalName", wwwHost, "A 198.51.100.9", never},
		"a name of the zone":                {"crd", "", wwwHost, "CNAME ingress.example.org", never},
		"a name of the cluster":             {"service", "ExternalName", wwwHost, "CNAME web.shop.svc.cluster.local", never},
		"a name for private use":            {"crd", "", wwwHost, "CNAME ip-10-0-0-1.ec2.internal", never},
		"the load balancer of a Service":    {"service", "LoadBalancer", wwwHost, "CNAME lb.example.net", never},
		"the load balancer of an Ingress":   {"ingress", "", wwwHost, "CNAME lb.example.net", never},
	} {
		t.Run(name, func(t *testing.T) {
			reported := ep(tt.host+" "+tt.record, from(tt.kind+"/a/www"))
			c := object(tt.kind+"/a/www", tt.host, func(c *claim.Claim) { c.ServiceType, c.Targets = tt.serviceType, reported.Targets })
			for keepAliases, stays := range map[bool]bool{false: tt.stays == always, true: tt.stays != never} {
				want := ep(tt.host+" "+hubRecord, from(tt.kind+"/a/www"))
				if stays {
					want = reported
				}
				same(t, adjust(t, rewritingAll(keepAliases), policy.Facts{Claims: objects(c)}, reported).Endpoints, eps(want))
			}
		})
	}
}

func TestKeepAliasesRequiresARewrite(t *testing.T) {
	err := oneView(policy.Rule{Action: policy.Keep, KeepAliases: true}).Validate()
	if err == nil || !strings.Contains(err.Error(), "views[0].rules[0].keepAliases") {
		t.Errorf("got %v, want an error about keepAliases", err)
	}
}

// With --force-default-targets, external-dns reports an address instead of the alias. That address must not be published.
func TestReplacedAliasIsRewritten(t *testing.T) {
	c := object("crd/a/www", wwwHost, func(c *claim.Claim) { c.Targets = []string{"pages.example.net"} })
	r := adjust(t, rewritingAll(true), policy.Facts{Claims: objects(c)}, ep(wwwHost+" A 10.0.0.1", from("crd/a/www")))
	same(t, r.Endpoints, eps(ep(wwwHost+" "+hubRecord, from("crd/a/www"))))
}

// The label shows that a CNAME is the alias of a DNSEndpoint. It does not show the type of a Service, so that name is held.
func TestAliasOfUnreadableObject(t *testing.T) {
	alias := ep(wwwHost+" "+foreignAlias, from("crd/a/www"))
	same(t, adjust(t, rewritingAll(true), policy.Facts{}, alias).Endpoints, eps(alias))

	facts := policy.Facts{Claims: objects().deny("service", "forbidden"), Published: records()}
	r := adjust(t, rewritingAll(true), facts, ep(wwwHost+" "+foreignAlias, from("service/a/www")))
	if len(r.Endpoints) > 0 || r.Decisions[0].Action != policy.Hold {
		t.Errorf("got %v and the endpoints %v, want the name to be held", r.Decisions, r.Endpoints)
	}
}

func TestOnlyItsOwnAddressesShowWhetherAnObjectHasAnAlias(t *testing.T) {
	checkRecords(t, map[string]situation{
		"a dropped object has an address": {
			rules: dropB + ", {action: rewrite, target: hub, keepAliases: true}", objects: "crd/a/x shop.test; ingress/b/x 10.0.0.2",
			reported: "crd/a/x shop.test; ingress/b/x 10.0.0.2", want: "crd/a/x shop.test",
		},
		"it only has a TXT record": {
			rules: "{action: rewrite, target: hub, keepAliases: true}", objects: "crd/a/x {beside: [HOST], others: {HOST: [TXT hello]}}",
			reported: "crd/a/x hello", want: "crd/a/x hello", says: "rewrite to hub",
		},
	})
}
