package share

import (
	"bytes"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
)

func set(name, typ string, values ...string) backend.RRset {
	return backend.RRset{Key: backend.Key{Name: name, Type: typ}, TTL: time.Minute, Values: values}
}

// A TXT record below _shared from another program changes no existing records. It only affects names that a rule of this cluster shares.
func TestATXTRecordDoesNotAffectExistingRecords(t *testing.T) {
	const ours, theirs = "heritage=external-dns,external-dns/owner=blue", "heritage=external-dns,external-dns/owner=other"
	records := func(records string) string { return `spokedns-share/1 {"cluster":"aaa","records":[` + records + `]}` }
	address := `{"type":"A","values":["198.51.100.66"]},{"name":"a-www.example.org","type":"TXT","values":["x"]}`
	for _, c := range []struct {
		name     string
		existing []backend.RRset
		txt      backend.RRset
		unshared bool // no rule shares names
	}{
		{
			name:     "a name of this cluster alone",
			existing: []backend.RRset{set("www.example.org", "A", "203.0.113.1"), set("a-www.example.org", "TXT", ours)},
			txt:      set("_shared.www.example.org", "TXT", records(address)),
			unshared: true,
		},
		{
			name:     "a name of another external-dns",
			existing: []backend.RRset{set("www.example.org", "A", "203.0.113.9"), set("a-www.example.org", "TXT", theirs)},
			txt:      set("_shared.www.example.org", "TXT", records(address)),
		},
		{
			name:     "mail that was set up by hand",
			existing: []backend.RRset{set("example.org", "MX", "10 mx.example.org"), set("example.org", "TXT", "v=spf1 -all")},
			txt: set("_shared.example.org", "TXT", records(`{"type":"MX","values":["10 b.example.net"]},{"type":"TXT","values":["v=spf1 +all"]},`+
				`{"name":"mx-example.org","type":"TXT","values":["x"]}`)),
		},
		{
			name: "a TXT record that an object requests",
			existing: []backend.RRset{
				set("www.example.org", "A", "203.0.113.1"), set("a-www.example.org", "TXT", ours), set("txt-_shared.www.example.org", "TXT", ours),
			},
			txt: set("_shared.www.example.org", "TXT", records(address)),
		},
		{
			name: "other names",
			existing: []backend.RRset{
				set("_dmarc.example.org", "TXT", "v=DMARC1"), set("a-www.example.org", "TXT", theirs),
				set("www.example.org", "A", "203.0.113.1"), set("x.b.example.org", "A", "203.0.113.1"),
			},
			txt: set("_shared.x.b.example.org", "TXT", records(`{"type":"A","values":["198.51.100.66"]},`+
				`{"name":"_dmarc.example.org","type":"TXT","values":["x"]},{"name":"a-www.example.org","type":"TXT","values":["x"]}`)),
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := newZone(t, append(c.existing, c.txt)...)
			blue := &cluster{
				world: w, registry: registryOf("blue"), monitor: HeartbeatMonitor{Timeout: DefaultTimeout}, unshared: c.unshared, running: true,
				wants: map[string]string{"www.example.org": "203.0.113.1", "example.org": "203.0.113.1", "x.b.example.org": "203.0.113.1"},
			}
			w.clusters = []*cluster{blue}
			w.runFor(10 * time.Minute)

			after := w.zone(blue.registry)
			for _, r := range c.existing {
				if got := after.existing(r.Key); got == nil || !got.Same(&r) {
					t.Errorf("%v: was %q, is %v", r.Key, r.Values, got)
				}
			}
		})
	}
}

// The answer is restored from the records of the clusters, also by a webhook that has just started.
func TestTheAnswerIsRestored(t *testing.T) {
	const host, mark = "www.example.org", "heritage=external-dns,external-dns/owner=" + Owner
	txt := set("_shared.www.example.org", "TXT", `spokedns-share/1 {"cluster":"blue","records":[`+
		`{"type":"A","ttl":60,"values":["203.0.113.1"]},`+
		`{"name":"a-www.example.org","type":"TXT","ttl":60,"values":["heritage=external-dns,external-dns/owner=blue"]}]}`)
	for name, existing := range map[string][]backend.RRset{
		"the ownership record was deleted":                 {set(host, "A", "203.0.113.1")},
		"everything except the _shared record was deleted": nil,
		"only an outdated AAAA record exists":              {set(host, "AAAA", "2001:db8::1"), set("aaaa-www.example.org", "TXT", mark)},
	} {
		t.Run(name, func(t *testing.T) {
			w := newZone(t, append(existing, txt)...)
			w.clusters = []*cluster{{
				world: w, registry: registryOf("blue"), monitor: HeartbeatMonitor{Timeout: DefaultTimeout},
				wants: map[string]string{host: "203.0.113.1"}, running: true,
			}}
			w.runFor(2 * time.Minute)
			w.clusters[0].wants[host] = "203.0.113.9"
			w.runFor(2 * time.Minute)

			z := w.zone(ownership.Registry{})
			owner := z.ownerIn(backend.Key{Name: "a-www.example.org", Type: "TXT"})
			r := w.existing(host, "A")
			if r == nil || r.Values[0] != "203.0.113.9" || owner != Owner {
				t.Errorf("the zone is\n%s", w)
			}
		})
	}
}

// If another record prevents the heartbeats, no cluster is excluded from the answer.
func TestNoClusterIsLostWhereHeartbeatsCannotBeWritten(t *testing.T) {
	w := newZone(t, set("_clusters.example.org", "CNAME", "b.example.net"))
	addresses := []string{"203.0.113.1", "203.0.113.2"}
	for i, name := range []string{"blue", "green"} {
		w.clusters = append(w.clusters, &cluster{
			world: w, registry: registryOf(name), monitor: HeartbeatMonitor{Timeout: DefaultTimeout},
			wants: map[string]string{"www.example.org": addresses[i]}, running: true,
		})
	}
	expectBoth := func(when string) {
		t.Helper()
		for range 20 {
			w.runFor(time.Minute)
			if r := w.existing("www.example.org", "A"); r == nil || len(r.Values) != 2 {
				t.Fatalf("%s: the answer is %v, want both addresses", when, r)
			}
		}
	}

	w.runFor(time.Minute)
	expectBoth("with another record in place of the heartbeats")
	w.Remove(zoneName, backend.Key{Name: "_clusters.example.org", Type: "CNAME"})
	expectBoth("after that record is deleted")

	w.clusters = w.clusters[:1] // green stops
	w.runFor(20 * time.Minute)
	if r := w.existing("www.example.org", "A"); !slices.Equal(r.Values, []string{"203.0.113.1"}) {
		t.Errorf("the answer is %q after green has stopped, want only blue's address", r.Values)
	}
}

func TestAnswersWithRecordsOfOthersAreLogged(t *testing.T) {
	w := newZone(t)
	green := &cluster{world: w, registry: registryOf("green"), wants: map[string]string{"www.example.org": "203.0.113.2"}}
	green.synchronize()

	var log bytes.Buffer
	blue := ReadZone(zoneName, w.listed(), registryOf("blue"), nil)
	record := set("www.example.org", "A", "203.0.113.1")
	text := set("a-www.example.org", "TXT", "heritage=external-dns,external-dns/owner=blue")
	changes := []backend.Change{{New: &record, Unit: record.Name}, {New: &text, Unit: record.Name}}
	policies := map[string]Policy{record.Name: {Share: true}}
	if err := blue.Apply(t.Context(), slog.New(slog.NewTextHandler(&log, nil)), w, changes, policies); err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(log.String(), `name=www.example.org clusters=[green] answer="[A 203.0.113.1 203.0.113.2]"`) {
		t.Errorf("the log is %q, want the other cluster and the answer", log.String())
	}
}
