package view_test

import (
	"testing"
	"testing/synctest"

	"sigs.k8s.io/external-dns/pkg/apis/externaldns"

	"github.com/spokedns/spokedns/webhook/view"
)

func TestLocalViewIsPublishedAfterItsFirstSynchronization(t *testing.T) {
	for _, dryRun := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			s := one()
			s.change = func(c *view.Config) { c.Views[0].Local, c.DryRun = true, dryRun }
			dns := newExternalDNS(t, s, externaldns.Config{TXTOwnerID: "me", ManagedDNSRecordTypes: []string{"A"}})
			if dns.rig.Published() == nil {
				t.Error("the view is published before the first synchronization")
			}
			dns.settle(t)
			dns.rig.EndSynchronization()
			if err := dns.rig.Published(); (err != nil) != dryRun {
				t.Errorf("dryRun %t: got %v", dryRun, err)
			}
		})
	}
}
