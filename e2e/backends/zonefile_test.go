package backends_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/pkg/apis/externaldns"
	"sigs.k8s.io/external-dns/plan"
	upstream "sigs.k8s.io/external-dns/provider/webhook"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/webhook/backend"
)

// The webhook edits a hand-written zone file. CoreDNS serves both the new and the existing records.
func TestCoreDNSAnswersFromZoneFiles(t *testing.T) {
	const zoneFile = `$TTL 1h
@	SOA	ns1 hostmaster (
		2024010100 ; serial
		2h 1h 2w 1h )
	NS	ns1
ns1	A	127.0.0.1
www	A	192.0.2.1 ; the shop
	TXT	"theirs"
`
	s := stack.ForTest(t)
	zones := t.TempDir()
	if err := os.WriteFile(filepath.Join(zones, "db.example.org"), []byte(zoneFile), 0o600); err != nil {
		t.Fatal(err)
	}
	coredns, err := s.CoreDNS(t.Context(), stack.CoreDNSConfig{Zones: []string{"example.org"}, Files: zones})
	if err != nil {
		t.Fatal(err)
	}

	config := fmt.Sprintf(`
views:
- name: internal
  zones: [example.org]
  backend:
    file: {directory: %q}
  rules: [{action: keep}]
kubernetes: {enabled: false}
rails: {deleteAfter: 0s}
`, zones)
	webhook, err := s.Webhook(t.Context(), stack.WebhookConfig{Program: stack.WebhookProgram(t), ConfigYAML: config})
	if err != nil {
		t.Fatal(err)
	}
	client, err := upstream.New(t.Context(), &externaldns.Config{
		WebhookProviderURL: webhook.API, WebhookProviderReadTimeout: stack.Patience, WebhookProviderWriteTimeout: stack.Patience,
	}, nil)
	if err != nil {
		t.Fatal(err)
	}

	long := strings.Repeat(`a "long"; text \ `, 40)
	record := func(name, typ string, values ...string) *endpoint.Endpoint {
		return endpoint.NewEndpointWithTTL(name+".example.org", typ, 60, values...)
	}
	server := &dnsServer{addr: coredns.Addr}
	theirs := []backend.RRset{recordSet("www.example.org", "TXT", 3600, "theirs"), recordSet("ns1.example.org", "A", 3600, "127.0.0.1")}

	old := []*endpoint.Endpoint{endpoint.NewEndpointWithTTL("www.example.org", "A", 3600, "192.0.2.1")}
	changes := &plan.Changes{
		UpdateOld: old,
		UpdateNew: []*endpoint.Endpoint{record("www", "A", "192.0.2.8", "192.0.2.9")},
		Create: []*endpoint.Endpoint{
			record("alias", "CNAME", "www.example.org"),
			record("*.apps", "AAAA", "2001:db8::1"),
			record("text", "TXT", long),
			record("mail", "MX", "10 mx.example.net"),
			record("_sip._tcp", "SRV", "1 2 5060 www.example.org."),
		},
	}
	if err := client.ApplyChanges(t.Context(), changes); err != nil {
		t.Fatal(err)
	}
	server.verify(t, append(theirs,
		recordSet("www.example.org", "A", 60, "192.0.2.8", "192.0.2.9"),
		recordSet("alias.example.org", "CNAME", 60, "www.example.org"),
		recordSet("any.apps.example.org", "AAAA", 60, "2001:db8::1"),
		recordSet("text.example.org", "TXT", 60, long),
		recordSet("mail.example.org", "MX", 60, "10 mx.example.net"),
		recordSet("_sip._tcp.example.org", "SRV", 60, "1 2 5060 www.example.org"),
	))

	deletion := &plan.Changes{Delete: []*endpoint.Endpoint{record("alias", "CNAME", "www.example.org")}}
	if err := client.ApplyChanges(t.Context(), deletion); err != nil {
		t.Fatal(err)
	}
	server.verify(t, append(theirs, noRecords("alias.example.org", "CNAME")))
}
