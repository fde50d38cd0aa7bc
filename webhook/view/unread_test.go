package view_test

import (
	"fmt"
	"testing"
	"testing/synctest"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/policy"
)

func TestAHeldNameOfAnUnreadKindIsListed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startSpokes(t, "spoke-1")[0]
		s.edit = func(c *setup) {
			drop := []policy.Rule{{Match: policy.Match{Labels: map[string]string{"dns": "none"}}, Action: policy.Drop}}
			c.views[0].Rules, c.views[1].Rules = drop, drop
		}
		s.reload()
		if _, err := s.rig.Adjust(t.Context(), eps{a("n1.example.org", "10.0.0.1").WithLabel(endpoint.ResourceLabelKey, "node/n1")}); err != nil {
			t.Fatal(err)
		}
		check(t, "hosts", fmt.Sprint(s.rig.Hosts()), "[n1.example.org]")
		check(t, "state", string(s.rig.Explain("n1.example.org")[0].State), "held")
	})
}
