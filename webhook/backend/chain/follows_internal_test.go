package chain

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/backend"
)

func TestPiHoleOnlyFollowsACNAMEToItsOwnRecords(t *testing.T) {
	for provider, deadEnds := range map[string]string{"pihole": "tunnel.example.net", "cloudflare": ""} {
		b, err := New(Config{Provider: provider}, nil, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = b.Close() })
		listed := &records{sets: []backend.RRset{{Key: backend.Key{Name: "proxy.example.net", Type: "A"}}}}
		b.lastListing.Store(&listResult{content: content{records: listed}})
		for _, target := range []string{"proxy.example.net", "tunnel.example.net", "nas.lan", "nas.home.arpa", "nas"} {
			if b.Follows(target) == (target == deadEnds) {
				t.Errorf("%s follows %s: %t", provider, target, b.Follows(target))
			}
		}
	}
}

func TestMessagesNameTheProvider(t *testing.T) {
	mail := backend.RRset{Key: backend.Key{Name: "example.org", Type: "MX"}, Values: []string{"10 mail.example.net"}}
	if err := (Config{Provider: "pihole"}).Limits().Check("example.org", mail); err == nil ||
		!strings.HasSuffix(err.Error(), "Pi-hole only stores A, AAAA, CNAME") {
		t.Errorf("got %v", err)
	}
}
