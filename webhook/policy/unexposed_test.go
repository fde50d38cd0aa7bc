package policy_test

import (
	"testing"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/retention"
)

func TestASpecWithoutAnExternalAddressCountsAsARemovedHost(t *testing.T) {
	const clusterIP, balancer = "10.96.0.7", "203.0.113.3"
	service := func(change func(*claim.Claim)) *claim.Claim {
		return object("service/a/queue", shop, func(c *claim.Claim) {
			c.ServiceType, c.IsUnexposed, c.ClusterIP = "ClusterIP", true, clusterIP
			change(c)
		})
	}
	route := func(hasParents bool) *claim.Claim {
		return object("httproute/a/www", shop, func(c *claim.Claim) { c.Hosts, c.Unserved, c.IsUnexposed = nil, c.Hosts, !hasParents })
	}
	plain := service(func(*claim.Claim) {})
	headless := service(func(c *claim.Claim) { c.IsUnexposed, c.ClusterIP = false, "" })
	deleted := service(func(c *claim.Claim) { c.IsUnexposed, c.ClusterIP, c.IsTerminating = false, "", true })
	annotated := service(func(c *claim.Claim) { c.Targets = []string{clusterIP} })
	paused := service(func(c *claim.Claim) {
		c.Annotations = map[string]string{"external-dns.kubernetes.io/webhook-pause": "incident"}
	})
	var none policy.Filters

	for name, test := range map[string]struct {
		object    *claim.Claim
		filters   policy.Filters
		published string
		want      retention.Cause
	}{
		"a Service has become a ClusterIP":  {plain, none, balancer, retention.NoObjectLeft},
		"only load balancers are read":      {plain, policy.Filters{ServiceTypes: []string{"LoadBalancer"}}, balancer, retention.NoObjectLeft},
		"another filter excludes it":        {plain, policy.Filters{LabelFilter: "team=a"}, balancer, retention.NotSelected},
		"its cluster IP was published":      {plain, none, clusterIP, retention.ObjectIncomplete},
		"it is headless":                    {headless, none, "10.244.0.1", retention.ObjectIncomplete},
		"it is headless and being deleted":  {deleted, none, "10.244.0.1", retention.NoObjectLeft},
		"the host is its internal-hostname": {annotated, none, balancer, retention.NotSelected},
		"it is paused":                      {paused, none, balancer, retention.Held},
		"a route has no parents":            {route(false), none, balancer, retention.NoObjectLeft},
		"its parents do not accept it":      {route(true), none, balancer, retention.ObjectIncomplete},
	} {
		c := oneView()
		c.Filters = test.filters
		rules, err := policy.New(c)
		if err != nil {
			t.Fatal(err)
		}
		record := retention.NewRecord(c.Views[0].Name, shop, "A", "", []string{test.published}, test.object.String(), true)
		if got := rules.InParts(policy.Facts{Claims: objects(test.object)}).Review(&record, nil); got.Cause != test.want {
			t.Errorf("%s: got %+v, want the cause %d", name, got, test.want)
		}
	}
}

func TestAnObjectThatIsBeingDeletedStaysWhileItIsReported(t *testing.T) {
	checkRecords(t, map[string]situation{
		"with the addresses of nodes": {
			objects: "service/a/x {isTerminating: true}", reported: "service/a/x 10.0.0.1", want: "service/a/x 10.0.0.1",
		},
	})
}
