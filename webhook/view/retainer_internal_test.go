package view

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"testing"
	"time"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/view/deletion"
	"github.com/spokedns/spokedns/webhook/view/limit"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// retainerWith returns a retainer for a zone with these records, and the input of an Adjust in which external-dns reports nothing.
func retainerWith(t *testing.T, records ...string) (*retainer, adjustInput) {
	t.Helper()
	lister, rules, tracker := listerWith(t, records...), publicRules(t), deletion.NewTracker()
	lister.Last().IsKnownToExternalDNS.Store(true)
	tracker.NoteExisting(lister.Last())
	edits := &editMonitor{rules: rules, earlier: &ruleEdits{}, deletions: tracker}
	r := &retainer{
		rules: rules, zones: lister, confirmed: &confirmations{}, deletions: tracker, log: slog.New(slog.DiscardHandler),
		rails: deletion.Settings{Limit: limit.Limit{Share: 1}, DeleteAfter: time.Minute},
		facts: &factSource{
			config: &Config{Registry: lister.Registry}, views: &lister.Views, edits: edits, confirmed: &confirmations{}, deletions: tracker,
			tenures: &tenures{},
		},

		whyOwnerIDIsInUse: func(context.Context, *zones.Content, string) string { return "" },
		whyCopyMayRun:     func(context.Context, *zones.Snapshot) string { return "" },
	}
	return r, adjustInput{in: &request{registry: lister.Registry}, known: r.facts.of(nil, lister.Last()), snapshot: lister.Last()}
}

func checkEndpoints(t *testing.T, endpoints []*endpoint.Endpoint, want ...string) {
	t.Helper()
	var got []string
	for _, e := range endpoints {
		got = append(got, fmt.Sprint(e.DNSName, " ", e.RecordType, " ", e.Targets))
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestRetainerKeepsOnlyOurUnrequestedRecords(t *testing.T) {
	r, input := retainerWith(t, "ours A 192.0.2.1", "a-ours"+ownedBy+"me", "theirs A 192.0.2.2", "a-theirs"+ownedBy+"other",
		"manual A 192.0.2.3", "requested A 192.0.2.4", "a-requested"+ownedBy+"me")
	requested := []deletion.Key{{View: "public", Name: "requested.example.org", Type: "A"}}
	kept, err := r.recordsToKeep(t.Context(), &adjusted{adjustInput: input, began: time.Now(), requested: requested})
	if err != nil || !kept.isPending {
		t.Errorf("got the error %v; a deletion is pending: %t", err, kept.isPending)
	}
	checkEndpoints(t, kept.endpoints, "ours.example.org A 192.0.2.1")
}

// Two objects share an RRset, because the view stores no set identifiers. If one of them is refused, its address stays.
func TestARefusedRecordKeepsItsValuesBesideAnAcceptedOne(t *testing.T) {
	r, input := retainerWith(t, "www A 192.0.2.1 192.0.2.2", "a-www"+ownedBy+"me")
	accepted := endpoint.NewEndpoint("www.example.org", "A", "192.0.2.1")
	refused := []refusal{{view: r.zones.Views.All[0], key: rrsetOf("www A").Key, err: errors.New("the weight is invalid")}}
	requested := requestedIn(&r.zones.Views, []*endpoint.Endpoint{accepted}, nil, refused)

	kept := r.keepInPlaceOf(t.Context(), refused, requested, &input)
	combined, _ := (&fitter{views: &r.zones.Views, snapshot: input.snapshot}).combine(append(kept, accepted))
	checkEndpoints(t, combined, "www.example.org A 192.0.2.1;192.0.2.2")
	if !refused[0].keepsPublished {
		t.Error("the refusal does not say that a record is kept")
	}
}
