package deletion

import (
	"slices"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/internal/publishing/zones"
	"github.com/spokedns/spokedns/webhook/ownership"
)

func TestTheOriginDecidesWhetherARecordMayBeDeleted(t *testing.T) {
	for _, c := range []struct {
		name      string
		origin    origin
		elsewhere bool
		remedy    string // empty if the record may be deleted
	}{
		{"requested", originRequested, false, ""},
		{"requested, in another namespace", originRequested, true, ""},
		{"existed at the start", originInitial, false, ""},
		{"existed at the start, in another namespace", originInitial, true, "start this webhook with --external-dns-namespace= (empty)"},
		{"created by another program", originOther, false, "restart this webhook"},
		{"created by another program, in another namespace", originOther, true, "start this webhook with --external-dns-namespace= (empty)"},
	} {
		t.Run(c.name, func(t *testing.T) {
			err := c.origin.deletionError("spoke-1", "ingress/a/www", c.elsewhere)
			if (err == nil) != (c.remedy == "") || err != nil && !strings.Contains(err.Error(), "If there is only one instance, "+c.remedy) {
				t.Errorf("got %v, want %q", err, c.remedy)
			}
		})
	}
}

func TestADeletionAtAFormerServiceDoesNotAllowOneAtTheNewService(t *testing.T) {
	tracker, view := NewTracker(), &zones.View{Name: "public"}
	record := &backend.RRset{Key: backend.Key{Name: "www.example.org", Type: "A"}}
	created := Change{ViewZone: view.In("example.org"), Key: record.Key, New: record}
	deleted := Change{ViewZone: created.ViewZone, Key: record.Key, Old: record, Owner: "default", Object: "ingress/shop/www"}
	check := func() error {
		return tracker.CheckOrigin(deleted, ownership.New(ownership.Config{Registry: "txt"}), nil)
	}
	tracker.NoteChanges(slices.Values([]Change{created, deleted}))
	if err := check(); err != nil {
		t.Errorf("a record from a backup cannot be deleted: %v", err)
	}
	if tracker.Forget("public"); check() == nil {
		t.Error("another program's record at the new service can be deleted")
	}
}
