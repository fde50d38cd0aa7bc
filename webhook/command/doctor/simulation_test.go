package doctor

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/dryrun/manifest"
)

// simulated returns the report for a configuration whose zone has some records.
func simulated(t *testing.T, view, settings string, records ...backend.RRset) *report {
	t.Helper()
	d := checkedZone(t, view, settings).doctor
	d.given, d.settings.Log = d.file, slog.New(slog.DiscardHandler)
	withRecords := *d.settings
	withRecords.UseManifests(manifest.None())
	earlier, err := withRecords.Start(t.Context(), d.file)
	if err != nil {
		t.Fatal(err)
	}
	defer earlier.Stop()
	if err := earlier.ZoneCopy(0).Put(t.Context(), "example.org", records); err != nil {
		t.Fatal(err)
	}
	d.settings.Earlier = earlier
	const canSynchronize = true
	return &report{Checks: d.simulate(t.Context(), canSynchronize)}
}

func TestTheApexNeedsAPrefixBeforeItsTakeover(t *testing.T) {
	const view = "backend: {memory: {}}, " +
		"rules: [{match: {hosts: [example.org, www.example.org]}, action: rewrite, target: a, evenWithoutObject: true}]"
	for prefix, want := range map[string][]string{
		"":                       {"warn: example.org: ", "--txt-prefix", "warn: www.example.org: "},
		"k8s.":                   {"warn: example.org: ", "--txt-prefix", "warn: www.example.org: "},
		"_owner-%{record_type}.": {"2 names, such as example.org"},
	} {
		settings := fmt.Sprintf("targets: {a: {static: [10.0.0.1]}}\nexternalDNS: {txtOwnerID: a, txtPrefix: %q}", prefix)
		found := simulated(t, view, settings, record("example.org", "A", "10.0.0.2"), record("www.example.org", "A", "10.0.0.2"))
		for _, text := range want {
			if got := linesOf(found, "owners"); !strings.Contains(got, text) {
				t.Errorf("prefix %q: got %q, want %q", prefix, got, text)
			}
		}
	}
}

// A simulated external-dns reads other objects than the real one may, so its deletions say nothing about the installation.
func TestTheRecordsAreJudgedAsTheyAre(t *testing.T) {
	var records []backend.RRset
	for i := range 40 {
		host := fmt.Sprintf("n%d.example.org", i)
		records = append(records, record(host, "A", "10.0.0.2"), record("a-"+host, "TXT", "heritage=external-dns,external-dns/owner=default"))
	}
	found := simulated(t, "backend: {memory: {}}, rules: [{action: keep}]", "", records...)
	if got := linesOf(found, "owners") + linesOf(found, "names"); got != "ok: this cluster (\"default\") has 40 names. Fix: \n" {
		t.Errorf("got %q", got)
	}
}

func TestAWebhookThatCannotStartIsAFailure(t *testing.T) {
	d := checkedZone(t, "backend: {rfc2136: {servers: ['127.0.0.1:1'], tsig: {name: k, secretFile: /missing/key}}}", "").doctor
	d.given, d.settings.Log = d.file, slog.New(slog.DiscardHandler)
	const canSynchronize = true
	found := &report{Checks: d.simulate(t.Context(), canSynchronize)}
	if got := linesOf(found, "zone"); !strings.HasPrefix(got, "fail: ") || !strings.Contains(got, "/missing/key") {
		t.Errorf("got %q", got)
	}
	found.Checks = withOwnChecks(found.Checks, []result{{Status: failed, View: "v", Check: "access"}})
	if linesOf(found, "zone") != "" {
		t.Errorf("the check of the access does not take its place: %+v", found.Checks)
	}
}
