package controller

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/internal/archive"
	"github.com/spokedns/spokedns/zonecontroller/internal/checkpoint"
)

// primaryAt returns the DNSServer for a view at an address.
func primaryAt(name, address, view string) v1alpha1.DNSServer {
	s := serverNamed(name)
	s.Labels = map[string]string{"name": name}
	s.Spec = v1alpha1.DNSServerSpec{
		Address: address, Role: v1alpha1.Primary, Control: &v1alpha1.Control{RNDC: &v1alpha1.RNDC{Address: address, View: view}},
	}
	return *s
}

func savedAs(s v1alpha1.DNSServer) checkpoint.Server {
	return checkpoint.Server{Name: keyOf(&s).String(), Role: s.Spec.Role, Serial: 1, Location: locationOf(&s)}
}

func zoneOn(name string, servers ...string) *v1alpha1.DNSZone {
	z := zoneObject(name, example)
	z.Spec.ServerSelector = selecting(servers...)
	return z
}

func TestACheckpointBelongsToTheZoneOnItsServers(t *testing.T) {
	type servers = []v1alpha1.DNSServer
	a, renamed := primaryAt("a", "192.0.2.1", "inside"), primaryAt("b", "192.0.2.1", "inside")
	other, readdressed := primaryAt("b", "192.0.2.2", ""), primaryAt("a", "192.0.2.2", "")
	otherView := primaryAt("b", "192.0.2.1", "outside")
	otherKey := otherView
	otherKey.Spec.TSIG = &v1alpha1.SecretReference{Name: "outside"}
	on := func(s checkpoint.Server) checkpoint.Zone { return checkpoint.Zone{Servers: []checkpoint.Server{s}} }
	current := on(savedAs(a))
	// Earlier releases have saved less about a server.
	onlyName := on(checkpoint.Server{Name: "dns/a", Role: v1alpha1.Primary})
	withAddress := on(checkpoint.Server{Name: "dns/a", Role: v1alpha1.Primary, Location: checkpoint.Location{Address: "192.0.2.1:53"}})
	for name, c := range map[string]struct {
		saved    checkpoint.Zone
		all      servers
		selected string
		want     bool
	}{
		"the same server":          {current, servers{a, other}, "a", true},
		"another server":           {current, servers{a, other}, "b", false},
		"no server":                {current, nil, "a", false},
		"another view":             {current, servers{otherView}, "b", false},
		"a renamed server":         {current, servers{renamed}, "b", true},
		"an alias":                 {current, servers{a, renamed}, "b", true},
		"a new address":            {current, servers{readdressed}, "a", true},
		"a reused server name":     {current, servers{readdressed, renamed}, "a", false},
		"its own checkpoint":       {checkpoint.Zone{UID: "uid-zone", Servers: current.Servers}, servers{a, other}, "b", true},
		"a deleted DNSServer":      {checkpoint.Zone{LastPrimaries: current.Servers}, servers{other}, "b", false},
		"no saved server":          {checkpoint.Zone{}, servers{a}, "a", true},
		"by name, the same":        {onlyName, servers{other, a}, "a", true},
		"by name, another":         {onlyName, servers{other, a}, "b", false},
		"by address, renamed":      {withAddress, servers{renamed}, "b", true},
		"by address, another key":  {withAddress, servers{otherKey}, "b", false},
		"by address, another view": {withAddress, servers{otherView, a}, "b", false},
	} {
		if got := ownsCheckpoint(zoneOn("zone", c.selected), c.saved, c.all); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}

func TestAnotherViewGetsNothingByReusingAllNames(t *testing.T) {
	withKey := func(address, view string) v1alpha1.DNSServer {
		s := primaryAt("a", address, view)
		s.Spec.TSIG = &v1alpha1.SecretReference{Name: view}
		return s
	}
	current := savedAs(withKey("192.0.2.1", "inside"))
	earlier := current
	earlier.Identity = ""
	earlierCopy := archive.Origin{ZoneName: example, Namespace: "dns", DNSZone: "zone", Server: current.Identity}
	currentCopy := earlierCopy
	currentCopy.DNSServer, currentCopy.Ledger = "dns/a", "former"
	for _, c := range []struct {
		address, view string
		want          bool
	}{
		{"192.0.2.1", "inside", true},
		{"192.0.2.2", "inside", true},
		{"192.0.2.1", "", true},
		{"192.0.2.1", "outside", false},
	} {
		z, all := zoneOn("zone", "a"), []v1alpha1.DNSServer{withKey(c.address, c.view)}
		for _, saved := range []checkpoint.Server{current, earlier} {
			if got := ownsCheckpoint(z, checkpoint.Zone{Servers: []checkpoint.Server{saved}}, all); got != c.want {
				t.Errorf("%+v: got %t for the checkpoint with %+v", c, got, saved)
			}
		}
		selected, _ := chooseServers(z, all)
		for _, from := range []archive.Origin{currentCopy, earlierCopy} {
			if got := ownsArchived(z, z.UID, selected, from); got != c.want {
				t.Errorf("%+v: got %t for the copy from %+v", c, got, from)
			}
		}
	}
}

func TestAServerIsLocatedHoweverTheNamesAreExchanged(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		draw := func() (all []v1alpha1.DNSServer) {
			for i, name := range rapid.Permutation([]string{"a", "b", "c", "d"}).Draw(t, "names") {
				all = append(all, primaryAt(name, fmt.Sprint("192.0.2.", i/2), fmt.Sprint("view", i%2)))
			}
			return all
		}
		before, after := draw(), draw()
		for i := range before {
			if got := locate(savedAs(before[i]), after); len(got) != 1 || got[0].Name != after[i].Name {
				t.Fatalf("%s is located at %v, want %s", before[i].Name, got, after[i].Name)
			}
		}
	})
}

func TestArchivedRecordsBelongToTheZoneOnTheirServer(t *testing.T) {
	a, b := primaryAt("a", "192.0.2.1", ""), primaryAt("b", "192.0.2.2", "")
	both, onlyB := []v1alpha1.DNSServer{a, b}, []v1alpha1.DNSServer{b}
	readdressed := []v1alpha1.DNSServer{primaryAt("a", "192.0.2.3", "")}
	earlier := archive.Origin{ZoneName: example, Namespace: "dns", DNSZone: "internal", Server: serverIdentityOf(&a)}
	current := earlier
	current.DNSServer, current.Ledger = "dns/a", "uid-internal"
	otherName := zoneOn("internal", "a")
	otherName.Spec.ZoneName = "example.net"
	for name, c := range map[string]struct {
		zone *v1alpha1.DNSZone
		all  []v1alpha1.DNSServer
		gets []archive.Origin
	}{
		"renamed":                {zoneOn("renamed", "a"), both, []archive.Origin{earlier, current}},
		"the server is replaced": {zoneOn("internal", "b"), onlyB, []archive.Origin{earlier, current}},
		"a new address":          {restored(zoneOn("internal", "a")), readdressed, []archive.Origin{earlier, current}},
		"only the name is left":  {restored(zoneOn("internal", "b")), onlyB, []archive.Origin{earlier}},
		"the name is reused":     {restored(zoneOn("internal", "b")), both, nil},
		"another zone":           {zoneOn("public", "b"), onlyB, nil},
		"another namespace":      {tenant(zoneOn("internal", "a")), both, nil},
		"another name in DNS":    {otherName, both, nil},
	} {
		selected, _ := chooseServers(c.zone, c.all)
		for _, from := range []archive.Origin{earlier, current} {
			if got := ownsArchived(c.zone, c.zone.UID, selected, from); got != slices.Contains(c.gets, from) {
				t.Errorf("%s: got %t for %+v", name, got, from)
			}
		}
	}
}
