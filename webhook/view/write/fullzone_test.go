package write_test

import (
	"context"
	"testing"

	"github.com/spokedns/spokedns/webhook/backend"
)

// fullZone refuses all changes of a call if they add records.
type fullZone struct{ backend.Backend }

func (z fullZone) Apply(ctx context.Context, zone string, changes []backend.Change) error {
	if backend.Growth(changes...) > 0 {
		return backend.Unreached("apply", zone, changes, backend.ErrFull)
	}
	return z.Backend.Apply(ctx, zone, changes)
}

func TestAPublishedNameFollowsItsAddressInAFullZone(t *testing.T) {
	with := func(typ string, values ...string) backend.RRset {
		r := address("www", "")
		r.Type, r.Values = typ, values
		return r
	}
	for name, c := range map[string]struct{ old, wanted, want backend.RRset }{
		"another address":   {with("A", "192.0.2.1"), with("A", "192.0.2.2"), with("A", "192.0.2.2")},
		"more addresses":    {with("A", "192.0.2.1"), with("A", "192.0.2.2", "192.0.2.3"), with("A", "192.0.2.2")},
		"one address stays": {with("A", "192.0.2.9"), with("A", "192.0.2.2", "192.0.2.9"), with("A", "192.0.2.9")},
		"more texts":        {with("TXT", "a"), with("TXT", "b", "c"), with("TXT", "a")},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWriter(t, c.old)
			view := w.Zones.Views.All[0]
			view.Backend = fullZone{view.Backend}
			update, further := creation(w, c.wanted), creation(w, with("AAAA", "2001:db8::1"))
			update.Old = &c.old

			out, err := apply(t, w, update, further)
			if err == nil || !out.Failed(further) || exists(t, w, *further.New) {
				t.Errorf("got %v, want the new record to wait", err)
			}
			if changes := w.History.Of("public", c.old.Name); !exists(t, w, c.want) || (len(changes) == 0) != c.old.Same(&c.want) {
				t.Errorf("want the values %q, and each change in the history, which has %v", c.want.Values, changes)
			}
		})
	}
}

func TestACNAMEBecomesOneOfItsAddressesInAFullZone(t *testing.T) {
	alias, addresses := address("www", "lb.example.net"), address("www", "192.0.2.1")
	alias.Type, addresses.Values = "CNAME", []string{"192.0.2.1", "192.0.2.2"}
	w := newWriter(t, alias)
	view := w.Zones.Views.All[0]
	view.Backend = fullZone{view.Backend}
	deletion := creation(w, alias)
	deletion.Old, deletion.New = &alias, nil

	if _, err := apply(t, w, deletion, creation(w, addresses)); err == nil || !exists(t, w, address("www", "192.0.2.1")) {
		t.Errorf("got %v, want the first address to be published, and the second to wait", err)
	}
}
