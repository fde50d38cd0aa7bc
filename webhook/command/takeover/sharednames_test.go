package takeover

import (
	"bytes"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/memory"
	"github.com/spokedns/spokedns/webhook/command/internal/adoption"
)

func TestTakeoverRemovesAClusterFromSharedNames(t *testing.T) {
	const fromOwner = "blue"
	sharingConfig := strings.Replace(hub, "target: hub}", "target: hub, share: true}", 1)
	command := start(t, sharingConfig, shop, fromOwner)
	zone := command.Backend(0).(*memory.Backend)
	put := func(name, typ string, values ...string) {
		zone.Put("example.org", backend.RRset{Key: backend.Key{Name: name, Type: typ}, TTL: time.Minute, Values: values})
	}
	// recordsOf returns the TXT value in which a cluster stores its address and its ownership record for a shared name.
	recordsOf := func(cluster, host, address string) string {
		return `spokedns-share/1 {"cluster":"` + cluster + `","records":[{"type":"A","ttl":60,"values":["` + address + `"]},` +
			`{"name":"a-` + host + `","type":"TXT","ttl":60,"values":["heritage=external-dns,external-dns/owner=` + cluster + `"]}]}`
	}

	// blue shares three names: www, which the Ingress shop requests here; api, which red shares, too; and old, which only blue has.
	const shared = "heritage=external-dns,external-dns/owner=shared-by-clusters"
	for _, host := range []string{"www.example.org", "old.example.org", "api.example.org"} {
		put(host, "A", "203.0.113.1")
		put("a-"+host, "TXT", shared)
		put("_shared."+host, "TXT", recordsOf("blue", host, "203.0.113.1"))
	}
	put("api.example.org", "A", "203.0.113.1", "203.0.113.2")
	put("_shared.api.example.org", "TXT",
		recordsOf("blue", "api.example.org", "203.0.113.1"), recordsOf("red", "api.example.org", "203.0.113.2"))
	heartbeatAt := time.Now().Truncate(time.Second)
	put("_clusters.example.org", "TXT", `spokedns-cluster/1 {"cluster":"blue","at":"`+heartbeatAt.UTC().Format(time.RFC3339)+`"}`)

	// Find synchronizes, so that the webhook knows which names are requested.
	if _, _, err := adoption.Find(t.Context(), command.Session, command.fromOwner, skipUnowned); err != nil {
		t.Fatal(err)
	}
	if _, err := command.findShared(t.Context(), heartbeatAt.Add(time.Minute)); err == nil || !strings.Contains(err.Error(), "still running") {
		t.Errorf("a minute after its last heartbeat: %v", err)
	}
	found, err := command.findShared(t.Context(), heartbeatAt.Add(time.Hour))
	if err != nil || len(found) != 1 {
		t.Fatalf("%v: %v", err, found)
	}

	var shown bytes.Buffer
	found[0].show(&shown, "public", "blue", "default")
	for _, want := range []string{
		"www.example.org, shared by blue with A 203.0.113.1: they become the records of default",
		"old.example.org, shared by blue with A 203.0.113.1: deleted completely",
		"api.example.org, shared by blue with A 203.0.113.1: they are removed, and those of red are kept",
	} {
		if !strings.Contains(shown.String(), want) {
			t.Errorf("%q is missing in\n%s", want, &shown)
		}
	}

	if err := command.removeShared(t.Context(), found[0]); err != nil {
		t.Fatal(err)
	}
	left, err := zone.List(t.Context(), "example.org")
	if err != nil {
		t.Fatal(err)
	}
	got := map[string]string{}
	for _, r := range left {
		if r.Type == "A" {
			got[r.Name] = strings.Join(r.Values, " ")
		}
	}
	want := map[string]string{"www.example.org": "203.0.113.1", "api.example.org": "203.0.113.2"}
	if !maps.Equal(got, want) {
		t.Errorf("the zone has %v", got)
	}
}
