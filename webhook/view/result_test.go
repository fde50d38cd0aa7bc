package view_test

import (
	"sync"
	"testing"
	"testing/synctest"

	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/pkg/apis/externaldns"

	"github.com/spokedns/spokedns/webhook/policy/tree"
	"github.com/spokedns/spokedns/webhook/view"
)

// The configuration is reloaded up to twice in the middle of an Adjust. A later failover must still update the name of that Adjust.
func TestFailoverIncludesTheNamesOfAnAdjustDuringAReload(t *testing.T) {
	for reloads := range 3 {
		w := &wan{v4: []string{"203.0.113.1"}}
		dns := newExternalDNS(t, atSite(w), externaldns.Config{TXTOwnerID: "hub", ManagedDNSRecordTypes: []string{"A"}})
		reload := sync.OnceFunc(func() {
			for range reloads {
				dns.configure(t, atSite(w))
			}
		})
		reloadsDuringAdjust := atSite(w)
		reloadsDuringAdjust.change = func(c *view.Config) {
			atSite(w).change(c)
			c.Targets = func() *tree.Tree { // each Adjust calls it, so it serves as a hook
				reload()
				return w.targets()
			}
		}
		dns.configure(t, reloadsDuringAdjust)
		dns.rig.synchronizeAs(t, "hub", endpoint.NewEndpoint("www.example.org", "A", "10.0.0.1"))
		w.v4 = append(w.v4, "203.0.113.2") // the site gets a new address
		if moved := dns.rig.failOver(t); moved.Records != 1 {
			t.Errorf("after %d reloads, the failover changed %d records, want 1", reloads, moved.Records)
		}
	}
}

// Readdressing publishes the new address of an object without a synchronization. It must not need one after a reload either.
func TestANewAddressOfAnObjectIsPublishedDirectlyAfterAReload(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		in := withReaddressing(t)
		in.setObjects([]object{in.ingress("www", "www.example.org", "203.0.113.1")})
		in.synchronize(t)

		// Reload with the same settings as those of withReaddressing.
		s := one()
		s.change = in.enableReaddressing
		in.configure(t, s)

		in.updateObjects([]object{in.ingress("www", "www.example.org", "203.0.113.2")})
		in.readdress(t)
		if got := in.answers(t, "www.example.org"); got != "203.0.113.2" {
			t.Errorf("the answer is %q, want 203.0.113.2", got)
		}
	})
}
