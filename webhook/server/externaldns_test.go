package server

import (
	"context"
	"strings"
	"sync"

	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/plan"

	"github.com/spokedns/spokedns/webhook/view"
)

// externalDNS is an external-dns without a registry. It owns all names that begin with h.
type externalDNS struct {
	mu        sync.Mutex
	addresses map[string]string // of the host names that its sources have
}

func (e *externalDNS) set(host, address string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.addresses[host] = address
}

func (e *externalDNS) remove(host string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	delete(e.addresses, host)
}

// endpoints returns what the sources have.
func (e *externalDNS) endpoints() (all []*endpoint.Endpoint) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for host, address := range e.addresses {
		all = append(all, endpoint.NewEndpoint(host, "A", address).WithLabel(endpoint.ResourceLabelKey, "ingress/a/"+host))
	}
	return all
}

// synchronize makes a single synchronization.
func (e *externalDNS) synchronize(ctx context.Context, webhook view.InParts) error {
	p := view.Whole{InParts: webhook}
	records, err := p.Records(ctx)
	if err != nil {
		return err
	}
	existing := map[string]*endpoint.Endpoint{}
	for _, record := range records {
		existing[record.DNSName] = record
	}
	desired, err := p.Adjust(ctx, e.endpoints())
	if err != nil {
		return err
	}

	changes := &plan.Changes{}
	for _, record := range desired {
		old := existing[record.DNSName]
		delete(existing, record.DNSName)
		switch {
		case old == nil:
			changes.Create = append(changes.Create, record)
		case !old.Targets.Same(record.Targets):
			changes.UpdateOld = append(changes.UpdateOld, old)
			changes.UpdateNew = append(changes.UpdateNew, record)
		}
	}
	for name, record := range existing {
		if strings.HasPrefix(name, "h") {
			changes.Delete = append(changes.Delete, record)
		}
	}
	if !changes.HasChanges() {
		return nil
	}
	return p.Apply(ctx, changes)
}
