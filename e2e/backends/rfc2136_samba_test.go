package backends_test

import (
	"testing"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/backendtest"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136"
)

func TestActiveDirectoryOnSamba(t *testing.T) {
	t.Parallel()
	zones := zoneNames(conformanceZones)
	d, err := stack.ForTest(t).Samba(t.Context(), append(zones, faultZone))
	if err != nil {
		t.Fatal(err)
	}
	as := func(user string) rfc2136.Config {
		return rfc2136.Config{Servers: []string{d.Addr}, ActiveDirectory: "samba", GSSTSIG: rfc2136.GSSTSIG{
			Enabled: true, Username: user, Password: d.Password, ConfigFile: d.Conf, ServerName: d.Server,
		}}
	}
	s := &dnsServer{addr: d.Addr, zones: zones}

	t.Run("records of another user", func(t *testing.T) {
		ours, theirs := addressOf(1, "192.0.2.1"), addressOf(2, "192.0.2.2")
		other := s.open(t, as(d.Other))
		mustApply(t, s.open(t, as(d.User)), backend.Change{New: &ours})
		mustApply(t, other, backend.Change{New: &theirs})
		requireFailure(t, other.Apply(t.Context(), faultZone, []backend.Change{{Old: &ours}, {Old: &theirs}}),
			backend.Denied, ours.String(), "REFUSED")
		s.verify(t, []backend.RRset{ours, {Key: theirs.Key}})
	})
	// Samba's internal server treats AXFR like a query for a type without records.
	t.Run("its own DNS server", func(t *testing.T) {
		b := s.open(t, rfc2136.Config{Servers: []string{d.Internal}})
		_, err := b.List(t.Context(), faultZone)
		requireFailure(t, err, backend.Rejected, d.Internal, "does not support zone transfers", "BIND9_DLZ")
	})
	t.Run("conformance", func(t *testing.T) {
		h := s.harness(as(d.User))
		h.Names = 100 // each takes milliseconds in a directory
		backendtest.Run(t, h)
	})
}
