package doctor

import (
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/backend"
)

func TestBrokenCNAMEs(t *testing.T) {
	record := func(name, typ, value string) backend.RRset {
		return backend.RRset{Key: backend.Key{Name: name + "example.org", Type: typ}, Values: []string{value}}
	}
	for target, want := range map[string]string{
		"lb.example.org": "", "lb.example.net": "", "a.b.apps.example.org": "", "a.dev.example.org.": "",
		"missing.example.org": "does not have", "back.example.org": "leads back", "www.example.org": "leads back",
		"db": "outside the cluster", "db.shop.svc.cluster.local": "outside the cluster",
	} {
		got := brokenCNAMEs("example.org", []backend.RRset{
			record("", "NS", "ns"), record("dev.", "NS", "ns"), record("lb.", "A", "10.0.0.1"), record("*.apps.", "A", "10.0.0.1"),
			record("back.", "CNAME", "www.example.org"), record("www.", "CNAME", target),
		})["www.example.org"]
		if !strings.Contains(got, want) || (got == "") != (want == "") {
			t.Errorf("%s: got %q, want %q", target, got, want)
		}
	}
}
