package view

import (
	"log/slog"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/memory"
	"github.com/spokedns/spokedns/webhook/policy"
)

// An ownership record for a CNAME also describes an A record of that name, but only if the A record is an alias of Route 53.
func TestOwnershipRecordOfAnAlias(t *testing.T) {
	service, err := memory.New(memory.Config{Zones: []string{"example.org"}})
	if err != nil {
		t.Fatal(err)
	}
	service.Put("example.org", backend.RRset{
		Key:    backend.Key{Name: "cname-www.example.org", Type: "TXT"},
		Values: []string{"heritage=external-dns,external-dns/owner=me"},
	})
	rules, err := policy.New(policy.Config{Views: []policy.View{{Name: "public", Zones: []string{"example.org"}}}})
	if err != nil {
		t.Fatal(err)
	}

	p, err := New(Config{
		Policy:  rules,
		Log:     slog.New(slog.DiscardHandler),
		Metrics: NewMetrics(prometheus.NewRegistry()),
		Views:   []View{{Name: "public", Zones: []string{"example.org"}, Backend: service}},
	})
	if err != nil {
		t.Fatal(err)
	}

	for target, alias := range map[string]string{"lb.example.net": "true", "192.0.2.1": "false"} {
		service.Put("example.org", backend.RRset{
			Key: backend.Key{Name: "www.example.org", Type: "A"}, Values: []string{target}, Attrs: map[string]string{"alias": alias},
		})
		snapshot, err := p.zones.Renew(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		existing := endpoint.NewEndpoint("www.example.org", "A", target).WithProviderSpecific("alias", alias)
		d := difference{view: p.zones.Views.All[0], existing: existing}
		text, describesRecord, _ := d.ownershipRecord(snapshot)
		want := alias == "true"
		if text == nil || describesRecord != want {
			t.Errorf("alias %s: the ownership record is %v, and describes the existing record: %t", alias, text, describesRecord)
		}
	}
}
