package share

import (
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
)

// Decoding returns what was encoded, also in a second round, in which decodeClusters reuses its last result for the unchanged cluster.
func TestRecordsOfClustersAreStoredUnchanged(t *testing.T) {
	registry := registryOf("blue")
	for _, host := range []string{"www.example.org", "*.apps.example.org", "example.org"} {
		clusters := []ClusterRecords{
			{Cluster: "blue", Records: []backend.RRset{
				{Key: backend.Key{Name: host, Type: "A"}, TTL: time.Minute, Values: []string{"203.0.113.1"}},
				{Key: backend.Key{Name: "_owner-a." + host, Type: "TXT"}, Values: []string{`heritage=external-dns,external-dns/owner="blue"`}},
			}},
			{Cluster: "green & co", Priority: 20, Excluded: true, Records: []backend.RRset{
				{
					Key: backend.Key{Name: host, Type: "A", SetID: "second"}, Values: []string{"lb.example.net"},
					Attrs: map[string]string{"alias": "true"},
				},
			}},
		}
		text, err := encodeClusters(host, clusters)
		if err != nil {
			t.Fatal(err)
		}
		if back, ok := HostOf(text.Name); !ok || back != host {
			t.Errorf("HostOf(%s) = %q", text.Name, back)
		}

		var read []ClusterRecords
		for _, when := range []string{"at first", "after green has changed its priority"} {
			if read, err = decodeClusters(host, text, registry, read); err != nil {
				t.Fatal(err)
			}
			got := slices.Clone(read)
			for i := range got {
				got[i].txt = "" // only decoded entries remember their TXT value
			}
			if !reflect.DeepEqual(got, clusters) {
				t.Errorf("%s %s: read %v\nwant %v", host, when, got, clusters)
			}
			clusters[1].Priority++
			if text, err = encodeClusters(host, clusters); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// Other programs may write the zone, too. Their TXT records do not affect existing names.
func TestInvalidTXTValuesDoNotChangeTheName(t *testing.T) {
	for name, value := range map[string]string{
		"a later version":   `spokedns-share/2 {"cluster":"blue"}`,
		"no JSON":           `spokedns-share/1 blue`,
		"a later field":     `spokedns-share/1 {"cluster":"blue","weight":3,"records":[{"type":"A","values":["203.0.113.1"]}]}`,
		"no records":        `spokedns-share/1 {"cluster":"blue"}`,
		"no cluster":        `spokedns-share/1 {"records":[{"type":"A","values":["203.0.113.1"]}]}`,
		"another host":      `spokedns-share/1 {"cluster":"blue","records":[{"name":"bank.example.org","type":"A","values":["203.0.113.1"]}]}`,
		"beside other text": "by hand",
	} {
		t.Run(name, func(t *testing.T) {
			values := []string{value}
			if value == "by hand" { // this case has a valid value, too
				values = append(values, `spokedns-share/1 {"cluster":"blue","records":[{"type":"A","values":["203.0.113.1"]}]}`)
			}
			listed := []backend.RRset{
				{Key: backend.Key{Name: "_shared.www.example.org", Type: "TXT"}, Values: values},
				{Key: backend.Key{Name: "www.example.org", Type: "A"}, Values: []string{"203.0.113.1"}},
				{Key: backend.Key{Name: "bank.example.org", Type: "A"}, Values: []string{"203.0.113.2"}},
			}

			z := ReadZone("example.org", listed, registryOf("green"), nil)
			if len(z.Own) != len(listed) {
				t.Errorf("external-dns sees %v, want all records", z.Own)
			}
			policy := Policy{Share: true}
			if err := z.CanPublish("www.example.org", policy); err == nil || !strings.Contains(err.Error(), "cannot read") {
				t.Errorf("CanPublish returns %v, want an error about the unreadable record", err)
			}
			var (
				monitor HeartbeatMonitor
				anyTime time.Time
			)
			policies := map[string]Policy{"www.example.org": policy}
			if changes := monitor.sharedNameChanges(z, policies, anyTime); len(changes) > 0 {
				t.Errorf("got the changes %v, want no changes", changes)
			}
		})
	}
}

// If encodeClusters gets the entries that were read, it reuses the TXT values of unchanged ones. The result must be the same as without.
func TestOnlyUnchangedClustersKeepTheirText(t *testing.T) {
	const host = "www.example.org"
	address := func(value string) []backend.RRset {
		return []backend.RRset{{Key: backend.Key{Name: host, Type: "A"}, Values: []string{value}}}
	}
	txt, _ := encodeClusters(host, []ClusterRecords{
		{Cluster: "blue", Records: address("203.0.113.1")}, {Cluster: "green", Records: address("203.0.113.2")},
	})
	read, err := decodeClusters(host, txt, registryOf("blue"), nil)
	if err != nil {
		t.Fatal(err)
	}

	for name, change := range map[string]func(*ClusterRecords){
		"nothing":  func(*ClusterRecords) {},
		"priority": func(c *ClusterRecords) { c.Priority++ },
		"excluded": func(c *ClusterRecords) { c.Excluded = true },
		"records":  func(c *ClusterRecords) { c.Records = address("203.0.113.3") },
	} {
		changed := slices.Clone(read)
		change(&changed[1])
		want, _ := encodeClusters(host, changed)
		if got, err := encodeClusters(host, changed, read...); err != nil || !got.Same(want) {
			t.Errorf("after a change of %s: %v, %v, want %v", name, got, err, want)
		}
	}
}
