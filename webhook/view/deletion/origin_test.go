package deletion

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

func TestTheOriginDecidesWhetherARecordMayBeDeleted(t *testing.T) {
	for _, c := range []struct {
		name      string
		origin    origin
		elsewhere bool   // the object is outside the namespace that external-dns reads
		remedy    string // empty if the record may be deleted
	}{
		{name: "requested", origin: originRequested},
		{name: "requested, in another namespace", origin: originRequested, elsewhere: true},
		{name: "existed at the start", origin: originInitial},
		{
			name:      "existed at the start, in another namespace",
			origin:    originInitial,
			elsewhere: true,
			remedy:    "start this webhook with --external-dns-namespace= (empty)",
		},
		{name: "created by another program", origin: originOther, remedy: "restart this webhook"},
		{
			name:      "created by another program, in another namespace",
			origin:    originOther,
			elsewhere: true,
			remedy:    "start this webhook with --external-dns-namespace= (empty)",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			err := c.origin.deletionError("spoke-1", "ingress/a/www", c.elsewhere)
			if c.remedy == "" {
				if err != nil {
					t.Errorf("got %v, want no error", err)
				}
				return
			}
			if err == nil || !strings.Contains(err.Error(), "If there is only one instance, "+c.remedy) {
				t.Errorf("got %v, want %q", err, c.remedy)
			}
		})
	}
}

// A record that external-dns has deleted may be deleted again if it comes back, for example from a backup. That ends when the view moves
// to another DNS service, where an equal record is from another program.
func TestADeletionAtAFormerServiceDoesNotAllowOneAtTheNewService(t *testing.T) {
	tracker := NewTracker()
	view := &zones.View{Name: "public"}
	record := &backend.RRset{Key: backend.Key{Name: "www.example.org", Type: "A"}}
	created := Change{ViewZone: view.In("example.org"), Key: record.Key, New: record}
	deleted := Change{ViewZone: created.ViewZone, Key: record.Key, Old: record, Owner: "default", Object: "ingress/shop/www"}
	checkDeletion := func() error {
		var isReplaced func() bool // only called for records that were changed manually
		return tracker.CheckOrigin(deleted, ownership.New(ownership.Config{Registry: "txt"}), isReplaced)
	}

	tracker.NoteChanges(slices.Values([]Change{created, deleted}), time.Now())
	if err := checkDeletion(); err != nil {
		t.Errorf("a record from a backup cannot be deleted: %v", err)
	}
	tracker.Forget("public") // the view moves to another service
	if checkDeletion() == nil {
		t.Error("another program's record at the new service can be deleted")
	}
}

func TestOnlyARecordOfTheSameObjectCountsAsRestored(t *testing.T) {
	for _, c := range []struct {
		deletedFor, returnsFor string
		mayBeDeleted           bool
	}{{"ingress/a/x", "ingress/a/x", true}, {"ingress/a/x", "ingress/b/x", false}, {"", "", false}} {
		tracker, zone := NewTracker(), (&zones.View{Name: "public"}).In("example.org")
		record := &backend.RRset{Key: backend.Key{Name: "www.example.org", Type: "A"}}
		deleted := Change{ViewZone: zone, Key: record.Key, Old: record, Owner: "default", Object: c.deletedFor}
		tracker.NoteChanges(slices.Values([]Change{{ViewZone: zone, Key: record.Key, New: record}, deleted}), time.Now())
		tracker.Forget("another view")
		deleted.Object = c.returnsFor
		if err := tracker.CheckOrigin(deleted, ownership.New(ownership.Config{Registry: "txt"}), nil); (err == nil) != c.mayBeDeleted {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}
