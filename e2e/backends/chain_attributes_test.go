package backends_test

import (
	"slices"
	"testing"
	"time"

	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/pkg/apis/externaldns"
	"sigs.k8s.io/external-dns/plan"
	"sigs.k8s.io/external-dns/registry"
	txtregistry "sigs.k8s.io/external-dns/registry/txt"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/chain"
	"github.com/spokedns/spokedns/webhook/backend/memory"
	webhookview "github.com/spokedns/spokedns/webhook/view"
)

// Properties, set identifiers and TTLs pass through two webhooks to a service and back. external-dns must plan no changes in its second
// synchronization, whether or not the service stores them.
func TestPropertiesGoThroughTheChain(t *testing.T) {
	t.Parallel()
	everything := func(l *backend.Limits) { l.SetIDs, l.Attrs = true, []string{backend.AnyAttr} }
	for name, c := range map[string]struct {
		service func(*backend.Limits)
		views   []string
		setIDs  bool // request several records with one name
		alias   bool // request an A record whose target is a host name
	}{
		"a service that stores everything": {service: everything, views: []string{"near"}, setIDs: true, alias: true},
		"two views of such a service":      {service: everything, views: []string{"near", "other"}, setIDs: true, alias: true},
		"a service that stores one property": {
			service: func(l *backend.Limits) { l.SetIDs, l.Attrs = true, []string{"webhook/weight"} },
			views:   []string{"near"},
			setIDs:  true,
		},
		"a service that stores no property": {
			service: func(l *backend.Limits) { l.SetIDs = true },
			views:   []string{"near"},
			setIDs:  true,
		},
		"a service with one TTL": {
			service: func(l *backend.Limits) { l.MinTTL, l.MaxTTL = l.DefaultTTL, l.DefaultTTL },
			views:   []string{"near"},
		},
		"a service without MX or set identifiers": {service: withoutMX, views: []string{"near"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			near := inMemory(t, func(backend.Backend) backend.Backend { return chainToWebhook(t, c.service) }, c.views...)
			r, err := txtregistry.New(&externaldns.Config{TXTOwnerID: "me", TXTPrefix: "%{record_type}-.", ManagedDNSRecordTypes: managedTypes},
				dialWebhook(t, protocolHandler(near)))
			if err != nil {
				t.Fatal(err)
			}

			synchronize := func(weight string) *plan.Changes {
				blue := endpoint.NewEndpointWithTTL("www.example.org", "A", 60, "192.0.2.1").
					WithProviderSpecific("webhook/weight", weight).WithProviderSpecific("webhook/note", "")
				wanted := []*endpoint.Endpoint{blue, endpoint.NewEndpoint("example.org", "MX", "10 mail.example.org"),
					endpoint.NewEndpoint("_x._tcp.example.org", "SRV", "0 5 443 www.example.org.")}
				if c.setIDs {
					wanted = append(wanted, endpoint.NewEndpoint("www.example.org", "A", "192.0.2.2").WithSetIdentifier("green"))
					blue.WithSetIdentifier("blue")
				}
				if c.alias {
					wanted = append(wanted, endpoint.NewEndpoint("alias.example.org", "A", "lb.example.net").WithProviderSpecific("alias", "true"))
				}
				return syncEndpoints(t, r, wanted)
			}

			if first := synchronize("10"); len(first.Create) == 0 {
				t.Fatal("the first synchronization creates nothing")
			}
			if second := synchronize("10"); second.HasChanges() {
				t.Errorf("the second synchronization plans %s", asJSON(t, second))
			}
			synchronize("20") // changes the weight
			if fourth := synchronize("20"); fourth.HasChanges() {
				t.Errorf("the synchronization after a change plans %s", asJSON(t, fourth))
			}
		})
	}
}

func withoutMX(l *backend.Limits) {
	l.Types = slices.DeleteFunc(l.Types, func(typ string) bool { return typ == "MX" })
	l.Missing = map[string]string{"MX": "no mail here"}
}

// chainToWebhook returns a chain backend whose peer is a spokedns webhook for a service with these limits.
func chainToWebhook(t *testing.T, service func(*backend.Limits)) backend.Backend {
	t.Helper()
	limits := memory.Everything()
	limits.ApexTypes = nil
	service(&limits)
	zones := []string{"example.org"}
	m, err := memory.New(memory.Config{Zones: zones, Limits: limits})
	if err != nil {
		t.Fatal(err)
	}
	far := viewHandler(t, webhookview.View{Name: "far", Zones: zones, Backend: m, BackendName: "memory"})
	return openChain(t, chain.Config{URL: serve(t, far)})
}

// syncEndpoints runs one synchronization of external-dns for the endpoints, and returns the changes.
func syncEndpoints(t *testing.T, r registry.Registry, wanted []*endpoint.Endpoint) *plan.Changes {
	t.Helper()
	current, err := r.Records(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	adjusted, err := r.AdjustEndpoints(wanted)
	if err != nil {
		t.Fatal(err)
	}
	p := plan.Plan{Policies: []plan.Policy{&plan.SyncPolicy{}}, Current: current, Desired: adjusted, OwnerID: "me",
		DomainFilter: endpoint.MatchAllDomainFilters{r.GetDomainFilter()}, ManagedRecords: managedTypes}
	changes := p.Calculate().Changes
	if changes.HasChanges() {
		if err := r.ApplyChanges(t.Context(), changes); err != nil {
			t.Fatal(err)
		}
	}
	return changes
}

// The peer may also raise the view's default TTL, and that must not cause repeated changes.
func TestAViewsTTLGoesThroughTheChain(t *testing.T) {
	t.Parallel()
	far := chainToWebhook(t, func(l *backend.Limits) { l.MinTTL = l.DefaultTTL })
	near := viewHandler(t, webhookview.View{
		Name: "near", Zones: []string{"example.org"}, TTL: time.Minute, Backend: far, BackendName: "chain",
	})
	r, err := txtregistry.New(&externaldns.Config{TXTOwnerID: "me", TXTPrefix: "%{record_type}-.", ManagedDNSRecordTypes: managedTypes},
		dialWebhook(t, near))
	if err != nil {
		t.Fatal(err)
	}
	for i := range 3 {
		changes := syncEndpoints(t, r, []*endpoint.Endpoint{endpoint.NewEndpoint("www.example.org", "A", "192.0.2.1")})
		wantChanges := i == 0 // only the first one creates the record
		if changes.HasChanges() != wantChanges {
			t.Errorf("synchronization %d plans %s", i, asJSON(t, changes))
		}
	}
}
