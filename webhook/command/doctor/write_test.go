package doctor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/memory"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/dryrun"
	"github.com/spokedns/spokedns/webhook/server/backendkind"
	"github.com/spokedns/spokedns/webhook/server/commandline"
)

// checkedZone returns the zone example.org before its checks. It has these records, and the view has these further settings.
func checkedZone(t *testing.T, viewSettings, otherSettings string, records ...backend.RRset) *zone {
	t.Helper()
	text := "views: [{name: v, zones: [example.org], addresses: private, " + viewSettings + "}]\n" + otherSettings
	f, err := config.Decode("config", []byte(text), backendkind.All())
	if err != nil {
		t.Fatal(err)
	}
	zones, err := memory.New(memory.Config{Zones: f.Views[0].Zones, Limits: memory.Everything()})
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range records {
		if err := zones.Apply(t.Context(), "example.org", []backend.Change{{New: &r}}); err != nil {
			t.Fatal(err)
		}
	}
	settings := &dryrun.Settings{Invocation: &commandline.Invocation{}}
	d := &doctor{flags: &flags{Like: dryrun.Like{Timeout: time.Minute}}, file: f, settings: settings}
	return &zone{
		doctor: d, report: &report{view: "v", zone: "example.org"},
		Opened: backendkind.Opened{View: f.Views[0], Backend: zones},
	}
}

func record(name, typ, value string) backend.RRset {
	return backend.RRset{Key: backend.Key{Name: name, Type: typ}, TTL: time.Minute, Values: []string{value}}
}

// linesOf returns the results of one check as text.
func linesOf(r *report, check string) (text string) {
	for _, c := range r.Checks {
		if c.Check == check {
			text += fmt.Sprintf("%s: %s. Fix: %s\n", c.Status, c.Message, c.Fix)
		}
	}
	return text
}

// limited is a backend whose credentials may only change a domain. Without one, it refuses all updates of the zone.
type limited struct {
	backend.Backend
	domain string
}

func (l limited) Apply(ctx context.Context, zone string, changes []backend.Change) error {
	refused := &backend.Error{Kind: backend.Denied, Op: "update", Zone: zone, Err: errors.New("refused")}
	switch {
	case l.domain == "":
		return refused
	case !backend.InZone(changes[0].Key().Name, l.domain):
		refused.Key = changes[0].Key()
		return refused
	}
	return l.Backend.Apply(ctx, zone, changes)
}

func TestTryWrite(t *testing.T) {
	const nameServer = `backend: {rfc2136: {servers: ["ns:53"], tsig: {name: k, secret: c2VjcmV0}}}`
	published := []backend.RRset{
		record("shop.apps.example.org", "A", "10.0.0.1"),
		record("a-shop.apps.example.org", "TXT", "heritage=external-dns,external-dns/owner=default"),
	}
	for name, c := range map[string]struct {
		view, settings, policy, allowed string
		records                         []backend.RRset
		status                          status
		want                            string
	}{
		"all permissions":         {allowed: "example.org", status: passed},
		"no updates, and no name": {status: failed, want: "allow key k updates"},
		"no updates any more":     {records: published, status: failed, want: "allow key k updates"},
		"a dry run":               {settings: "dryRun: true", status: skipped},
		"an unknown subdomain":    {allowed: "apps.example.org", status: failed, want: "set domainFilter"},
		"a subdomain with a name": {allowed: "apps.example.org", records: published, status: passed, want: ".shop.apps.example.org"},
		"other single names":      {allowed: "www.example.org", records: published, status: warning, want: "single names"},
		"upsert-only in a cloud":  {view: "backend: {route53: {}}", policy: "upsert-only", status: skipped},
		"upsert-only at a server": {policy: "upsert-only", status: failed},
		"the view's subdomain": {
			view: nameServer + ", domainFilter: {include: [apps.example.org]}", allowed: "apps.example.org", status: passed,
		},
	} {
		z := checkedZone(t, cmp.Or(c.view, nameServer), c.settings, c.records...)
		z.Backend, z.TryWrite = limited{z.Backend, c.allowed}, true
		z.settings.Flags = []string{"--policy=" + cmp.Or(c.policy, "sync")}
		z.check(t.Context())
		got := linesOf(z.report, "write") + linesOf(z.report, "answers")
		if !strings.HasPrefix(got, string(c.status)) || !strings.Contains(got, c.want) || strings.Count(got, "\n") != 1 {
			t.Errorf("%s: got %q, want only %s with %q", name, got, c.status, c.want)
		}
		if after, err := z.List(t.Context(), z.zone); err != nil || len(after) != len(c.records) {
			t.Errorf("%s: the zone has %v afterwards: %v", name, after, err)
		}
	}
}
