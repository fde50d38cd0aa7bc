package view

import (
	"errors"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/view/write"
)

// With --registry=crd, external-dns does not read the zones, so it may request to create a record that exists. That becomes an update if
// it owns the record, and is an error otherwise. Updates and deletions keep the old state that external-dns has sent.
func TestOldStateWithCRDRegistry(t *testing.T) {
	set := func(address string) *backend.RRset {
		return &backend.RRset{Key: backend.Key{Name: "www.example.org", Type: "A"}, Values: []string{address}}
	}
	one, two := set("192.0.2.1"), set("192.0.2.2")

	for _, c := range []struct {
		name     string
		old, new *backend.RRset // the change that external-dns requests
		existing *backend.RRset
		ours     bool           // external-dns owns the existing record
		refused  bool           // an earlier creation of the record was refused
		want     *backend.RRset // the old state
		err      string         // the beginning of the expected error
	}{
		{name: "create without an existing record", new: one},
		{name: "repeated create after a lost response", new: one, existing: one, ours: true, want: one},
		{name: "a create for an update that failed", new: two, existing: one, ours: true, want: one},
		{name: "create over an equal manual record", new: one, existing: one, err: "192.0.2.1 already exists"},
		{name: "create over a different manual record", new: one, existing: two, err: "192.0.2.2 already exists"},
		{name: "refused create whose conflict is gone", new: one, refused: true},
		{name: "an update", old: one, new: two, existing: one, want: one},
		{name: "update of a manually changed record", old: one, new: two, existing: two, want: one},
		{name: "a delete", old: one, existing: one, want: one},
		{name: "delete of an unpublished record", old: one, existing: one, refused: true, err: errExistsNow.Error()},
	} {
		t.Run(c.name, func(t *testing.T) {
			old, err := oldState(&write.Entry{Old: c.old, New: c.new}, c.existing, c.ours, c.refused)
			if old != c.want {
				t.Errorf("old state %v, want %v", old, c.want)
			}
			switch {
			case c.err == "":
				if err != nil {
					t.Errorf("unexpected error: %v", err)
				}
			case err == nil || !strings.HasPrefix(err.Error(), c.err):
				t.Errorf("got the error %v, want %q", err, c.err)
			}
			if c.refused && c.new == nil && !errors.Is(err, errExistsNow) {
				t.Errorf("error %v", err)
			}
		})
	}
}
