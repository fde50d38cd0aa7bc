package view

import (
	"errors"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/backend"
)

func TestOldStateWithCRDRegistry(t *testing.T) {
	set := func(address string) *backend.RRset {
		return &backend.RRset{Key: backend.Key{Name: "www.example.org", Type: "A"}, Values: []string{address}}
	}
	one, two := set("192.0.2.1"), set("192.0.2.2")
	for _, c := range []struct {
		name          string
		old, new      *backend.RRset
		standing      *backend.RRset
		ours, refused bool
		want          *backend.RRset // the old state
		err           string
	}{
		{name: "create without an existing record", new: one},
		{name: "repeated create after a lost response", new: one, standing: one, ours: true, want: one},
		{name: "a create for an update that failed", new: two, standing: one, ours: true, want: one},
		{name: "create over an equal manual record", new: one, standing: one, err: "192.0.2.1 already exists"},
		{name: "create over a different manual record", new: one, standing: two, err: "192.0.2.2 already exists"},
		{name: "refused create whose conflict is gone", new: one, refused: true},
		{name: "an update", old: one, new: two, standing: one, want: one},
		{name: "update of a manually changed record", old: one, new: two, standing: two, want: one},
		{name: "a delete", old: one, standing: one, want: one},
		{name: "delete of an unpublished record", old: one, standing: one, refused: true, err: errAfterAll.Error()},
	} {
		t.Run(c.name, func(t *testing.T) {
			old, err := (&entry{old: c.old, new: c.new}).oldState(c.standing, c.ours, c.refused)
			if old != c.want || (err == nil) != (c.err == "") || err != nil && !strings.HasPrefix(err.Error(), c.err) {
				t.Errorf("old state %v, error %v; want %v, %q", old, err, c.want, c.err)
			}
			if c.refused && c.new == nil && !errors.Is(err, errAfterAll) {
				t.Errorf("error %v", err)
			}
		})
	}
}
