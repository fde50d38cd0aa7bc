package diagnosis

import (
	"slices"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/backend"
)

func TestBrokenRecords(t *testing.T) {
	record := func(name, text string) backend.RRset {
		typ, values, _ := strings.Cut(text, " ")
		return backend.RRset{Key: backend.Key{Name: name + "example.org", Type: typ}, Values: strings.Split(values, ",")}
	}
	// Each key is the record of www.example.org, and each value a part of its problem.
	for text, want := range map[string]string{
		"CNAME lb.example.org":            "",
		"CNAME lb.example.net":            "",
		"CNAME a.b.apps.example.org":      "",
		"CNAME a.dev.example.org.":        "",
		"CNAME missing.example.org":       "does not have",
		"CNAME back.example.org":          "leads back",
		"CNAME www.example.org":           "leads back",
		"CNAME db":                        "outside the cluster",
		"CNAME db.shop.svc.cluster.local": "outside the cluster",
		"MX 0 .":                          "",
		"MX 10 www.example.org":           "",
		"MX 10 back.example.org":          "is a CNAME",
		"SRV 0 0 1 sip.example.org":       "does not have",
		"TXT v=spf1 -all,other":           "",
		"TXT v=spf1 -all,v=spf1 mx":       "merge them",
	} {
		records := []backend.RRset{
			record("", "NS ns"), record("dev.", "NS ns"), record("lb.", "A 10.0.0.1"), record("*.apps.", "A 10.0.0.1"),
			record("back.", "CNAME www.example.org"), record("www.", text),
		}
		got := ""
		for problem, names := range brokenRecords("example.org", records, nil) {
			if slices.Contains(names, "www.example.org") {
				got += problem
			}
		}
		isUnexpected := want == "" && got != ""
		if isUnexpected || !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}
