package main

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"
)

const (
	recordsPerName  = 2   // an address and its ownership record
	recordTTL       = 300 // seconds
	firstGeneration = 0   // of addresses, before any change
)

// hosts returns n names of a zone, each with an address and its ownership record, as external-dns creates them.
func hosts(zone string, n, generation int) []*endpoint.Endpoint {
	out := make([]*endpoint.Endpoint, 0, recordsPerName*n)
	for i := range n {
		out = append(out, host(zone, i, generation)...)
	}
	return out
}

// host returns the endpoints of the i-th name. The address differs in each generation.
func host(zone string, i, generation int) []*endpoint.Endpoint {
	name := fmt.Sprintf("host%06d.%s", i, zone)
	address := endpoint.NewEndpointWithTTL(name, endpoint.RecordTypeA, recordTTL, hostAddress(i, generation))
	address.Labels["resource"] = fmt.Sprintf("ingress/default/host%06d", i)
	owner := endpoint.NewEndpointWithTTL("a-"+name, endpoint.RecordTypeTXT, recordTTL,
		fmt.Sprintf(`"heritage=external-dns,external-dns/owner=bench,external-dns/resource=ingress/default/host%06d"`, i))
	owner.Labels["ownedRecord"] = name
	return []*endpoint.Endpoint{address, owner}
}

// addressRecord returns the endpoint of the i-th name without its ownership record.
func addressRecord(zone string, i, generation int) *endpoint.Endpoint {
	return host(zone, i, generation)[0]
}

// hostAddress returns an address that is made of the bytes of i. The first generation counts from 10.0.0.0, the next from 172.17.0.0,
// the third from 172.18.0.0, and so on.
func hostAddress(i, generation int) string {
	high, middle, low := i>>16, byte(i>>8), byte(i)
	if generation > firstGeneration {
		return fmt.Sprintf("172.%d.%d.%d", 16+generation+high, middle, low)
	}
	return fmt.Sprintf("10.%d.%d.%d", high, middle, low)
}

// changes returns what a view would pass to a backend to replace the old endpoints by the new ones, in the same order. Without old
// endpoints, the new ones are created.
func changes(old, desired []*endpoint.Endpoint) ([]backend.Change, error) {
	out := make([]backend.Change, len(desired))
	for i, e := range desired {
		out[i].Unit = cmp.Or(e.Labels["ownedRecord"], e.DNSName)
		var err error
		if out[i].New, err = rrset(e); err != nil {
			return nil, err
		}
		if old == nil {
			continue
		}
		if out[i].Old, err = rrset(old[i]); err != nil {
			return nil, err
		}
	}
	return out, nil
}

func rrset(e *endpoint.Endpoint) (*backend.RRset, error) {
	values := e.Targets
	if e.RecordType == endpoint.RecordTypeTXT {
		values = []string{e.Targets[0][1 : len(e.Targets[0])-1]} // without its quotes
	}
	set, err := backend.Canonical(backend.RRset{
		Key: backend.Key{Name: e.DNSName, Type: e.RecordType}, TTL: time.Duration(e.RecordTTL) * time.Second, Values: values,
	})
	return &set, err
}

// createFunc creates endpoints in an empty zone.
type createFunc func(ctx context.Context, zone string, eps []*endpoint.Endpoint) error

// apply replaces the old endpoints of a zone by the desired ones. If old is nil, it creates the desired endpoints.
func apply(ctx context.Context, to backend.Backend, zone string, old, desired []*endpoint.Endpoint) error {
	cs, err := changes(old, desired)
	if err != nil {
		return err
	}
	return to.Apply(ctx, zone, cs)
}

// createRecords creates endpoints that do not exist yet.
func createRecords(ctx context.Context, to backend.Backend, zone string, eps []*endpoint.Endpoint) error {
	return apply(ctx, to, zone, nil, eps)
}

// list lists the zone and requires a minimum number of RRsets.
func list(ctx context.Context, from backend.Backend, zone string, atLeast int) error {
	sets, err := from.List(ctx, zone)
	if err == nil && len(sets) < atLeast {
		err = fmt.Errorf("%s has %d RRsets, must have %d", zone, len(sets), atLeast)
	}
	return err
}
