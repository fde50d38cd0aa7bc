package view_test

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"
	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/pkg/apis/externaldns"
	"sigs.k8s.io/external-dns/plan"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/view"
)

// crd imitates external-dns's CRD registry: it stores the changes of successful requests only, and never reads the zones.
type crd struct {
	*externalDNS
	stored            map[endpoint.EndpointKey]*endpoint.Endpoint
	losesNextResponse bool
}

func (c *crd) OwnerID() string { return c.config.TXTOwnerID }

func (c *crd) Records(context.Context) (all []*endpoint.Endpoint, _ error) {
	for _, e := range c.stored {
		all = append(all, e)
	}
	return clone(all), nil
}

func (c *crd) ApplyChanges(ctx context.Context, changes *plan.Changes) error {
	for _, e := range changes.Create {
		e.WithLabel(endpoint.OwnerLabelKey, c.OwnerID())
	}
	for _, e := range slices.Concat(changes.Create, changes.UpdateNew) {
		delete(c.stored, e.Key()) // it is stored again only if the request succeeds
	}
	err := c.externalDNS.ApplyChanges(ctx, changes)
	if c.losesNextResponse {
		c.losesNextResponse = false
		err = errors.New("the answer was lost")
	}
	if err != nil {
		return err
	}

	for _, e := range slices.Concat(changes.Create, changes.UpdateNew) {
		c.stored[e.Key()] = e
	}
	for _, e := range changes.Delete {
		delete(c.stored, e.Key())
	}
	_, err = c.externalDNS.Records(ctx)
	return err
}

// newCRD starts an external-dns with the CRD registry, and its webhook.
func newCRD(t *testing.T) (instance, *crd) {
	config := externaldns.Config{TXTOwnerID: "spoke-1", ManagedDNSRecordTypes: []string{"A", "AAAA", "CNAME"}}
	dns := newExternalDNS(t, one(), config)
	dns.webhookRegistry = ownership.New(ownership.Config{Registry: "crd", TXTOwnerID: config.TXTOwnerID, TXTPrefix: "_owner-%{record_type}."})
	customRegistry := &crd{externalDNS: dns, stored: map[endpoint.EndpointKey]*endpoint.Endpoint{}}
	dns.customRegistry = customRegistry
	in := instance{dns, "shop"}
	in.restart(t)
	return in, customRegistry
}

// changeManually changes the zone like another client, without the webhook.
func (in *instance) changeManually(t rapid.TB, c backend.Change) {
	if err := in.zones["public"].Apply(context.Background(), "example.org", []backend.Change{c}); err != nil {
		t.Fatal(err)
	}
}

func address(name, address string) *backend.RRset {
	return &backend.RRset{Key: backend.Key{Name: name, Type: "A"}, TTL: 5 * time.Minute, Values: []string{address}}
}

// A manual record is kept if objects request the same name and values, and are deleted later. All other names are created and deleted
// meanwhile, even if responses are lost.
func TestCRDRegistryDoesNotTakeOwnership(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		in, customRegistry := newCRD(t)
		in.changeManually(rt, backend.Change{New: address("x.example.org", "10.0.0.1")})
		steps := []string{"create", "delete", "lose a response", "reload", "restart"}
		for range rapid.IntRange(1, 30).Draw(rt, "steps") {
			name := rapid.SampledFrom([]string{"x", "y", "z"}).Draw(rt, "name")
			rest := slices.DeleteFunc(slices.Clone(in.objects), func(o object) bool { return o.claim.Name == name })
			switch rapid.SampledFrom(steps).Draw(rt, "step") {
			case "create":
				target := rapid.SampledFrom([]string{"10.0.0.1", "10.0.0.2"}).Draw(rt, "address")
				in.setObjects(append(rest, in.ingress(name, name+".example.org", target)))
			case "delete":
				in.setObjects(rest)
			case "lose a response":
				customRegistry.losesNextResponse = true
			case "reload":
				in.configure(t, one())
			case "restart":
				in.restart(t)
			}
			// The registry forgets the records of a failed request if their object is deleted before the next request. So external-dns gets
			// the time to repeat the request before the next step.
			for range 3 {
				in.synchronize(rt)
			}
			if got := in.existingHosts(rt)["x.example.org"]; got != "10.0.0.1" {
				rt.Fatalf("the record written by hand is %q; log:\n%s", got, in.rig.log)
			}
		}

		want := map[string]string{"x.example.org": "10.0.0.1"}
		for _, o := range in.objects {
			if host := o.claim.Hosts[0]; want[host] == "" { // x keeps its manual record
				want[host] = o.claim.Targets[0]
			}
		}

		in.settle(rt)
		if got := in.existingHosts(rt); !maps.Equal(got, want) {
			rt.Errorf("the published records are %v, want %v; log:\n%s", got, want, in.rig.log)
		}
	})
}

// Names in a removed zone or view do not block other changes. external-dns forgets them, as with other registries.
func TestCRDRegistryForgetsRemovedZones(t *testing.T) {
	s := setup{views: []policy.View{{Name: "public", Zones: []string{"example.org"}}, {Name: "internal", Zones: []string{"example.org"}}}}
	s.change = func(c *view.Config) {
		c.Registry = ownership.New(ownership.Config{Registry: "crd", TXTOwnerID: "spoke-1"})
	}
	r := start(t, s)
	inView := func(view, name string) *endpoint.Endpoint { return a(name, "192.0.2.1").WithSetIdentifier(view) }
	r.apply(t, plan.Changes{
		Delete: eps{inView("public", "www.example.net"), inView("gone", "www.example.org")}, // in a removed zone, and in a removed view
		Create: eps{inView("public", "www.example.org")},
	})
	if got := lines(r.records(t)); !strings.Contains(got, "www.example.org A") {
		t.Errorf("the published records are\n%s", got)
	}
}

// The log says once how to delete a manual record or to hand it over to external-dns, and both work.
func TestManualRecordIsHandedOver(t *testing.T) {
	for name, correction := range map[string]backend.Change{
		"deleted": {Old: address("x.example.org", "10.0.0.1")},
		"handed over": {New: &backend.RRset{
			Key:    backend.Key{Name: "_owner-a.x.example.org", Type: "TXT"},
			TTL:    5 * time.Minute,
			Values: []string{"heritage=external-dns,external-dns/owner=spoke-1"},
		}},
	} {
		t.Run(name, func(t *testing.T) {
			in, _ := newCRD(t)
			in.changeManually(t, backend.Change{New: address("x.example.org", "10.0.0.1")})
			in.setObjects([]object{in.ingress("x", "x.example.org", "10.0.0.2")})
			for range 5 {
				in.synchronize(t)
			}
			const message = `10.0.0.1 already exists, and its owner is unknown (--registry=crd). Delete it, or hand it over to external-dns with ` +
				`TXT _owner-a.x.example.org \"heritage=external-dns,external-dns/owner=spoke-1\"`
			if n := strings.Count(in.rig.log.String(), message); n != 1 {
				t.Errorf("the message is logged %d times:\n%s", n, in.rig.log)
			}

			in.changeManually(t, correction)
			in.synchronize(t)
			in.synchronize(t)
			if got := in.existingHosts(t)["x.example.org"]; got != "10.0.0.2" {
				t.Errorf("the published records are %q; log:\n%s", got, in.rig.log)
			}

			in.setObjects(nil)
			in.synchronize(t)
			if got := in.existingHosts(t); len(got) > 0 {
				t.Errorf("the remaining records are %v", got)
			}
		})
	}
}
