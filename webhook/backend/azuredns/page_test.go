package azuredns_test

import (
	"errors"
	"net/http"
	"testing"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/azuredns/azurednstest"
)

// A web page of a proxy means neither that a record set does not exist nor that it was deleted.
func TestWebPageIsNoResponseToADelete(t *testing.T) {
	t.Parallel()
	a, b, id := startWithZone(t, azurednstest.Public)
	www := rrset("www.zone.example", "A", "192.0.2.1")
	a.Put(id, www)                 // after we listed, so that the delete begins with a read
	a.Page(1, http.StatusNotFound) // the next response is a web page
	err := b.Apply(t.Context(), "zone.example", []backend.Change{{Old: &www}})
	if err == nil || errors.Is(err, backend.ErrConflict) {
		t.Errorf("got %v, want the error of the read", err)
	}

	// After a listing, the first request is the delete itself. It gets a web page with the status 200, and must be repeated.
	list(t, b, "zone.example")
	a.Page(1, http.StatusOK)
	apply(t.Context(), t, b, backend.Change{Old: &www})
	a.requireRecords(t, id) // no record is left
}

// If a proxy's 404 counted as an empty list, the private zone would be used instead of the public one.
func TestWebPageIsNoListOfZones(t *testing.T) {
	t.Parallel()
	a := start(t, azurednstest.Options{})
	a.AddZone(sub, group, "first.example", azurednstest.Public)
	a.AddZone(sub, "other-rg", "other.example", azurednstest.Private)
	c := a.config()
	c.ResourceGroups = []string{group, "other-rg"}
	b := a.open(t, c)
	list(t, b, "first.example") // the backend has now read the lists of zones, without zone.example
	a.AddZone(sub, group, "zone.example", azurednstest.Public)
	a.AddZone(sub, "other-rg", "zone.example", azurednstest.Private)
	a.Page(1, http.StatusNotFound)
	if sets, err := b.List(t.Context(), "zone.example"); err == nil {
		t.Errorf("listed %v, of the private zone", sets)
	}
	list(t, b, "zone.example") // succeeds without the web page
}

// A zone without its SOA record was not listed completely.
func TestAnIncompleteListIsAnError(t *testing.T) {
	t.Parallel()
	for _, kind := range []azurednstest.Kind{azurednstest.Public, azurednstest.Private} {
		a, b, id := startWithZone(t, kind)
		a.Remove(id, backend.Key{Name: "zone.example", Type: "SOA"})
		_, err := b.List(t.Context(), "zone.example")
		requireZoneError(t, err, backend.Temporary, "the list has no SOA record, so it is incomplete")
	}
}
