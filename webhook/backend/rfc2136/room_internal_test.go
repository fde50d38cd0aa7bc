package rfc2136

import (
	"slices"
	"testing"

	"github.com/spokedns/spokedns/webhook/backend"
)

func TestNewNamesGetTheRoomThatOthersLeave(t *testing.T) {
	t.Parallel()
	address, alias := rrset("a.example.org", "A", "192.0.2.1"), rrset("a.example.org", "CNAME", "b.example.org")
	of := func(changes ...backend.Change) *unit { return &unit{changes: changes} }
	first, second := of(backend.Change{New: address}), of(backend.Change{New: alias})
	replaced := of(backend.Change{Old: address}, backend.Change{New: alias})
	deleted := of(backend.Change{Old: address})

	units := []*unit{first, replaced, second, deleted}
	sortForRoom(units)
	if want := []*unit{deleted, replaced, first, second}; !slices.Equal(units, want) {
		t.Errorf("the order is %v, want %v", units, want)
	}
}
