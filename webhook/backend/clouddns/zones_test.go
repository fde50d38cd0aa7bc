package clouddns_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/clouddns"
	"github.com/spokedns/spokedns/webhook/backend/clouddns/clouddnstest"
)

func TestTwoManagedZonesOfOneName(t *testing.T) {
	t.Parallel()
	s, c := startFake(t)
	inside := s.AddZone(clouddnstest.Zone{Project: project, Name: "inside", DNSName: zone, Visibility: "private"})
	s.Put(project, "inside", record(set("inside", "A", "10.0.0.1")))
	s.Put(project, "main", record(set("outside", "A", "192.0.2.1")))

	b := openBackend(t, c)
	_, err := b.List(t.Context(), zone)
	requireZoneError(t, err, backend.Rejected, "platform/main (public, id ", fmt.Sprintf("platform/inside (private, id %d)", inside),
		"visibility: public or private", "managedZones: [")
	requireZoneError(t, b.Apply(t.Context(), zone, create(set("www", "A", "192.0.2.1"))), backend.Rejected, "2 managed zones")

	const insideRecord, outsideRecord = "inside.zone.example A", "outside.zone.example A"
	for name, tt := range map[string]struct {
		want   string
		choose func(*clouddns.Config)
	}{
		"inside by visibility": {insideRecord, func(c *clouddns.Config) { c.Visibility = "private" }},
		"inside by id":         {insideRecord, func(c *clouddns.Config) { c.ManagedZones = []string{fmt.Sprint(inside)} }},
		"inside by name":       {insideRecord, func(c *clouddns.Config) { c.ManagedZones = []string{"other", "inside"} }},
		"inside by project and name": {insideRecord, func(c *clouddns.Config) {
			c.ManagedZones = []string{project + "/inside", "elsewhere/main"}
		}},
		"outside by visibility": {outsideRecord, func(c *clouddns.Config) { c.Visibility = "public" }},
	} {
		config := c
		tt.choose(&config)
		listed := mustList(t, openBackend(t, config))
		if got := keys(listed); !slices.Equal(got, []string{tt.want}) {
			t.Errorf("%s: listed %q, want %q", name, got, tt.want)
		}
	}

	c.Visibility = "private"
	if err := openBackend(t, c).Apply(t.Context(), zone, create(set("www", "A", "10.0.0.2"))); err != nil {
		t.Fatal(err)
	}
	// Both zones have SOA, NS and one record from above.
	if inside, outside := len(s.Records(project, "inside")), len(s.Records(project, "main")); inside != 4 || outside != 3 {
		t.Errorf("%d RRsets inside and %d outside, want 4 and 3", inside, outside)
	}
}

func TestSeveralProjects(t *testing.T) {
	t.Parallel()
	s, c := startFake(t)
	s.AddZone(clouddnstest.Zone{Project: "another-project", Name: "main", DNSName: "another.example"})
	c.Projects = []string{project, "another-project"}
	b := openBackend(t, c)
	for _, name := range []string{zone, "another.example"} {
		www := set("www", "A", "192.0.2.1")
		www.Name = "www." + name
		if err := b.Apply(t.Context(), name, create(www)); err != nil {
			t.Error(err)
		}
		sets, err := b.List(t.Context(), name)
		hasOneRRset := err == nil && len(sets) == 1
		if !hasOneRRset || sets[0].Name != www.Name {
			t.Errorf("%s holds %v (%v)", name, sets, err)
		}
	}
	s.AddZone(clouddnstest.Zone{Project: "another-project", Name: "twin", DNSName: zone})
	_, err := openBackend(t, c).List(t.Context(), zone)
	requireZoneError(t, err, backend.Rejected, "platform/main", "another-project/twin")
}

func TestZonesThatHoldNoRecords(t *testing.T) {
	t.Parallel()
	for config, message := range map[string]string{
		"forwardingConfig": "forwarding", "peeringConfig": "peering", "serviceDirectoryConfig": "service directory",
		"reverseLookupConfig": "managed reverse lookup",
	} {
		s, c := startFake(t)
		s.AddZone(clouddnstest.Zone{Project: project, Name: "special", DNSName: zone, Visibility: "private", Config: config})
		if got := mustList(t, openBackend(t, c)); len(got) != 0 {
			t.Errorf("%s: listed %v", config, got)
		}
		s.DeleteZone(project, "main")
		_, err := openBackend(t, c).List(t.Context(), zone)
		requireZoneError(t, err, backend.Rejected, "platform/special ("+message, "holding records")
	}
}

func TestZoneNotFound(t *testing.T) {
	t.Parallel()
	s, c := startFake(t)
	c.ManagedZones = []string{"another"}
	_, err := openBackend(t, c).List(t.Context(), zone)
	requireZoneError(t, err, backend.Rejected, "platform/main (public", "another")
	s.DeleteZone(project, "main")
	_, err = openBackend(t, c).List(t.Context(), zone)
	requireZoneError(t, err, backend.Rejected, "no managed zone of this name in project platform")
	s.Fail(clouddnstest.Fault{Status: 404, Reason: "notFound", Message: "The 'parameters.project' resource named 'platform' does not exist."})
	_, err = openBackend(t, c).List(t.Context(), zone)
	requireZoneError(t, err, backend.Rejected, "'parameters.project'")
}

func TestANewZoneIsFoundAtOnce(t *testing.T) {
	t.Parallel()
	s, c := startFake(t)
	b := openBackend(t, c)
	mustList(t, b)
	s.AddZone(clouddnstest.Zone{Project: project, Name: "new", DNSName: "new.example"})
	if _, err := b.List(t.Context(), "new.example"); err != nil {
		t.Error(err)
	}
	s.ResetCalls()
	mustList(t, b)
	if n := s.Calls()["managedZones.list"]; n != 0 {
		t.Errorf("zones were looked up %d times, want them kept", n)
	}
}

// The new zone has the same name and another ID. The first List or Apply still uses the old ID and fails; the second finds the new one.
func TestRecreatedZone(t *testing.T) {
	t.Parallel()
	s, c := startFake(t)
	b := openBackend(t, c)
	mustList(t, b)
	s.DeleteZone(project, "main")
	s.AddZone(clouddnstest.Zone{Project: project, Name: "main", DNSName: zone})
	_, err := b.List(t.Context(), zone)
	requireZoneError(t, err, backend.Temporary, "does not exist")
	if got := mustList(t, b); len(got) != 0 {
		t.Errorf("listed %v", got)
	}
	s.DeleteZone(project, "main")
	s.AddZone(clouddnstest.Zone{Project: project, Name: "main", DNSName: zone})
	requireZoneError(t, b.Apply(t.Context(), zone, create(set("www", "A", "192.0.2.1"))), backend.Temporary, "does not exist")
	if err := b.Apply(t.Context(), zone, create(set("www", "A", "192.0.2.1"))); err != nil {
		t.Error(err)
	}
}

// Cloud DNS has no NS records in private zones or at wildcards. A zone is known to be private from the settings, or after it was found.
func TestUnsupportedDelegations(t *testing.T) {
	t.Parallel()
	s, c := startFake(t)
	s.AddZone(clouddnstest.Zone{Project: project, Name: "inside", DNSName: "inside.example", Visibility: "private"})
	privateOnly := c
	privateOnly.Visibility = "private"
	for _, tt := range []struct {
		why, name, zone string
		config          clouddns.Config
		message         string // part of the expected error; empty if the delegation is accepted
	}{
		{"public", "sub." + zone, zone, c, ""},
		{"a wildcard", "*.sub." + zone, zone, c, "a wildcard cannot be of type NS"},
		{"private", "sub.inside.example", "inside.example", c, "a private zone has no delegations in Cloud DNS"},
		{"private by the settings", "sub.inside.example", "inside.example", privateOnly, "a private zone has no delegations in Cloud DNS"},
	} {
		b := openBackend(t, tt.config)
		ns := backend.RRset{Key: backend.Key{Name: tt.name, Type: "NS"}, Values: []string{"ns.example.net"}}
		if tt.config.Visibility == "" { // the visibility is only known after a listing
			if _, err := b.List(t.Context(), tt.zone); err != nil {
				t.Fatal(err)
			}
		}
		for _, err := range []error{b.Limits().Check(tt.zone, ns), b.Apply(t.Context(), tt.zone, create(ns))} {
			isAsWanted := err == nil
			if tt.message != "" {
				isAsWanted = err != nil && strings.Contains(err.Error(), tt.message)
			}
			if !isAsWanted {
				t.Errorf("%s: got %v, want %q", tt.why, err, tt.message)
			}
		}
	}
}

func TestReverseZones(t *testing.T) {
	t.Parallel()
	s, c := startFake(t)
	s.AddZone(clouddnstest.Zone{Project: project, Name: "reverse", DNSName: "2.0.192.in-addr.arpa", Visibility: "private"})
	ptr := backend.RRset{Key: backend.Key{Name: "10.2.0.192.in-addr.arpa", Type: "PTR"}, Values: []string{"www.zone.example"}}
	b := openBackend(t, c)
	if err := b.Apply(t.Context(), "2.0.192.in-addr.arpa", create(ptr)); err != nil {
		t.Fatal(err)
	}
	sets, err := b.List(t.Context(), "2.0.192.in-addr.arpa")
	hasOneRRset := err == nil && len(sets) == 1
	if !hasOneRRset || !sets[0].Same(&ptr) {
		t.Errorf("listed %v (%v)", sets, err)
	}
}
