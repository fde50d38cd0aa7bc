package view_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"

	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/pkg/apis/externaldns"
	"sigs.k8s.io/external-dns/plan"

	"github.com/spokedns/spokedns/webhook/backend"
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

// fullVolume is a backend whose writes fail with err, unless that is nil.
type fullVolume struct {
	backend.Backend
	err error
}

func (b *fullVolume) Apply(ctx context.Context, zone string, changes []backend.Change) error {
	if b.err != nil {
		return &backend.Error{Kind: backend.Temporary, Zone: zone, Err: b.err}
	}
	return b.Backend.Apply(ctx, zone, changes)
}

func TestLocalViewIsNotPublishedWhileItsZoneCannotBeWritten(t *testing.T) {
	s, volume := one(), &fullVolume{}
	s.change = func(c *view.Config) {
		volume.Backend, c.Views[0].Backend, c.Views[0].Local = c.Views[0].Backend, volume, true
	}
	p := newExternalDNS(t, s, externaldns.Config{TXTOwnerID: "me", ManagedDNSRecordTypes: []string{"A"}}).rig
	for _, volume.err = range []error{syscall.ENOSPC, syscall.ENOSPC, nil} {
		desired, err := p.Adjust(t.Context(), []*endpoint.Endpoint{endpoint.NewEndpoint("www.example.org", "A", "10.0.0.1")})
		if err != nil || p.Published() == nil {
			t.Fatalf("got %v, %v; want the view to be unpublished before its write", err, p.Published())
		}
		_ = p.Apply(t.Context(), &plan.Changes{Create: desired})
		if err := p.Published(); !errors.Is(err, volume.err) {
			t.Errorf("got %v, want %v", err, volume.err)
		}
	}
}

func TestAReplicaWithoutARequestedZoneDoesNotReplaceTheLeader(t *testing.T) {
	s := one()
	s.change = func(c *view.Config) { c.Views[0].Local = true }
	dns := newExternalDNS(t, s, externaldns.Config{TXTOwnerID: "me", ManagedDNSRecordTypes: []string{"A"}})
	dns.setObjects([]object{ingressFor("nginx", "wiki.example.org"), ingressFor("nginx", "wiki.example.net")})
	for zone, lacksNames := range map[string]bool{"example.org": false, "unused.example": false, "example.net": true} {
		if err := dns.rig.LacksHeldNames([]string{zone}); (err != nil) != lacksNames {
			t.Errorf("if the leader has the zone %s, the error is %v", zone, err)
		}
	}
}

func TestTheReportOfAMistypedFilterPromisesNoRecordsInALocalView(t *testing.T) {
	for _, isLocal := range []bool{false, true} {
		s := one()
		s.change = func(c *view.Config) { c.Views[0].Local = isLocal }
		dns := newExternalDNS(t, s, externaldns.Config{TXTOwnerID: "me", ManagedDNSRecordTypes: []string{"A"}})
		dns.setObjects([]object{ingressFor("nginx", "wiki.example.org")})
		for _, class := range []string{"nginx", "ngnix"} {
			s.filters.IngressClasses = []string{class}
			dns.configure(t, s)
			dns.synchronize(t)
		}
		got := fmt.Sprint(dns.rig.Problems())
		if !strings.Contains(got, "keep their records") || strings.Contains(got, "except in the own name server") != isLocal {
			t.Errorf("local: %t: got %s", isLocal, got)
		}
	}
}
