package view_test

import (
	"strings"
	"testing"

	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/pkg/apis/externaldns"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/view"
)

// A name is published when external-dns has published what the objects specify now, not what they specified before.
func TestANameWaitsAfterItsObjectHasChanged(t *testing.T) {
	dns := newExternalDNS(t, one(), externaldns.Config{TXTOwnerID: "me", ManagedDNSRecordTypes: []string{"A"}})
	www := ingressFor("", "www.example.org")
	other := ingressFor("", "other.example.org")
	expect := func(host string, state status.State, why string) {
		t.Helper()
		if n := dns.rig.Explain(host); len(n) != 1 || !hasStateAndReason(n[0], state, why) {
			t.Errorf("%s: %+v, want it %s, because %q", host, n, state, why)
		}
	}

	dns.setObjects([]object{www, other})
	for range 3 {
		dns.synchronize(t)
	}
	expect("www.example.org", status.Published, "")

	moved := ingressFor("", "www.example.org")
	moved.claim.Targets = []string{"10.0.0.2"}
	moved.endpoints = eps{
		endpoint.NewEndpoint("www.example.org", "A", "10.0.0.2").WithLabel(endpoint.ResourceLabelKey, moved.claim.Ref.String()),
	}
	dns.setObjects([]object{moved, other})
	expect("www.example.org", status.Waiting, "an object that requests the name has changed")
	expect("other.example.org", status.Published, "")

	dns.synchronize(t)
	expect("www.example.org", status.Published, "")

	pending := ingressFor("", "www.example.org")
	pending.claim.Targets = nil
	pending.endpoints = nil
	dns.setObjects([]object{moved, other, {claim: pending.claim}})
	dns.setObjects([]object{moved}) // the other object is deleted, and external-dns has not deleted its name yet
	expect("www.example.org", status.Published, "")
}

// Drained returns an error until external-dns requests nothing, finds nothing to delete, and could read all zones.
func TestDrained(t *testing.T) {
	dns := newExternalDNS(t, one(), externaldns.Config{TXTOwnerID: "me", ManagedDNSRecordTypes: []string{"A"}})
	expect := func(want string) {
		t.Helper()
		err := dns.rig.Drained()
		switch {
		case want == "":
			if err != nil {
				t.Errorf("unexpected error: %v", err)
			}
		case err == nil || !strings.Contains(err.Error(), want):
			t.Errorf("got the error %v, want %q", err, want)
		}
	}

	expect("not deleted all its records yet")
	dns.setObjects([]object{ingressFor("", "www.example.org")})
	for range 3 {
		dns.synchronize(t)
	}
	expect("not deleted all its records yet")

	dns.setObjects(nil)
	if changes := dns.synchronize(t); changes == nil || len(changes.Delete) == 0 {
		t.Fatalf("external-dns plans %v", changes)
	}
	expect("not deleted all its records yet")

	dns.synchronize(t)
	dns.synchronize(t) // the next synchronization begins
	expect("")         // no error
}

// While all records are being deleted, the error explains why a deletion fails.
func TestDrainedReportsFailedDeletions(t *testing.T) {
	dns := newExternalDNS(t, one(), externaldns.Config{TXTOwnerID: "me", ManagedDNSRecordTypes: []string{"A"}})
	dns.webhookRegistry = ownership.New(ownership.Config{Registry: "txt", TXTOwnerID: "me"})
	www := ingressFor("", "www.example.org")
	stuck := ingressFor("", "stuck.example.org")
	dns.setObjects([]object{www, stuck})
	for range 3 {
		dns.synchronize(t)
	}
	dns.zones["public"] = rejectingName{dns.zones["public"], "stuck.example.org"}
	drain := one()
	drain.change = func(c *view.Config) { c.MaxDeleteShare = 1 }
	dns.configure(t, drain)
	dns.setObjects([]object{www.filteredOut(), stuck.filteredOut()})
	for range 3 {
		_, _ = dns.trySynchronize(t) // the failure is checked below
	}
	err := dns.rig.Drained()
	if err == nil || !strings.Contains(err.Error(), "not deleted all its records yet") || !strings.Contains(err.Error(), "refused") {
		t.Errorf("%v, want it to say that the server refuses", err)
	}
	if n := dns.rig.Explain("stuck.example.org"); len(n) != 1 || !hasStateAndReason(n[0], status.Failed, "refused") {
		t.Errorf("%+v, want it to have failed, because the server refuses", n)
	}

	n := dns.rig.Explain("www.example.org")
	if len(n) != 1 || !hasStateAndReason(n[0], status.Unasked, "all its records are being deleted") {
		t.Errorf("%+v, want it to say that everything is to be deleted", n)
	}
}
