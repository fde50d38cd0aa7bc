package clouddns_test

import (
	"testing"

	"github.com/spokedns/spokedns/webhook/backend"
)

// external-dns updates an ownership record with its record, even if it does not change.
func TestUnchangedOwnershipRecordNeedsNoRequest(t *testing.T) {
	t.Parallel()
	s, c := startFake(t)
	b := openBackend(t, c)
	all := createHosts(2_000, "192.0.2.1")
	mustList(t, b)
	mustApply(t, b, all)
	mustList(t, b)
	updates := updatesTo(all, "192.0.2.2")
	for _, c := range all {
		if c.New.Type == "TXT" {
			updates = append(updates, backend.Change{Old: c.New, New: c.New, Unit: c.Unit})
		}
	}
	s.ResetCalls()
	mustApply(t, b, updates)
	// The 2,000 addresses fill two requests. With their ownership records, more would be needed.
	if calls := s.Calls(); calls["changes.create"] != 2 || len(calls) != 1 {
		t.Errorf("got the requests %v, want 2 changes and nothing else", calls)
	}
}
