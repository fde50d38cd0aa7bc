package takeover

import (
	"bytes"
	"log/slog"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/command/internal/adoption"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/dryrun"
	"github.com/spokedns/spokedns/webhook/dryrun/manifest"
	"github.com/spokedns/spokedns/webhook/server/backendkind"
	"github.com/spokedns/spokedns/webhook/server/commandline"
)

// skipUnowned is the value of --skip-unowned in these tests.
const skipUnowned = false

// A takeover adds ownership records for existing names, and keeps all other records.
func TestTakeoverWritesOnlyOwnershipRecords(t *testing.T) {
	const ownerText = `"heritage=external-dns,external-dns/owner=default,external-dns/resource=ingress/shop/shop,external-dns/taken-over=true"`
	for _, c := range []struct {
		name, records string
		flags         []string // of external-dns
		taken         string   // names of the new ownership records
		refused       string   // a part of the message about a refused name
	}{
		{name: "created by hand", records: "www A 192.0.2.1\n", taken: "a-www"},
		{
			name:    "already owned",
			records: "www A 203.0.113.10\n_owner-a.www TXT " + ownerText + "\n",
			flags:   []string{"--txt-prefix=_owner-%{record_type}."},
		},
		{name: "a record of another type", records: "www TXT \"by hand\"\n"},
		{name: "beside another TXT record", records: "www A 192.0.2.1\na-www TXT \"v=spf1 -all\"\n", refused: "a-www.example.org"},
		{name: "the apex cannot be taken over", records: "www A 192.0.2.1\n@ A 192.0.2.1\n", taken: "a-www", refused: "outside the zone"},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := t.TempDir()
			path := filepath.Join(dir, "db.example.org")
			before := "$ORIGIN example.org.\n$TTL 300\n@ SOA ns host 1 2 3 4 5\n@ NS ns\n" + c.records
			if err := os.WriteFile(path, []byte(before), 0o600); err != nil {
				t.Fatal(err)
			}

			const noOtherOwner = ""
			requestsWWWAndApex := strings.Replace(shop, "www.example.net", "example.org", 1)
			command := start(t, toFile(dir), requestsWWWAndApex, noOtherOwner, c.flags...)
			names, changes, err := adoption.Find(t.Context(), command.Session, command.fromOwner, skipUnowned)
			if err != nil {
				t.Fatal(err)
			}

			var output bytes.Buffer
			if err := command.tryInCopies(t.Context(), names, changes, &output); err != nil || !strings.Contains(output.String(), c.refused) {
				t.Errorf("got %v, and want %q in\n%s", err, c.refused, &output)
			}
			err = command.write(t.Context(), names, changes)
			wantError := c.refused != ""
			if gotError := err != nil; gotError != wantError {
				t.Errorf("got %v, want an error with %q", err, c.refused)
			}

			after, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			want := c.records
			for name := range strings.FieldsSeq(c.taken) {
				want += name + ".example.org. 300 IN TXT " + ownerText + "\n"
			}
			if _, records, _ := strings.Cut(string(after), "@ NS ns\n"); records != want {
				t.Errorf("the zone has\n%swant\n%s", records, want)
			}
		})
	}
}

// A leftover ownership record would keep external-dns from creating the name again after its deletion.
func TestTakeoverDeletesOwnershipRecordsWithAFormerPrefix(t *testing.T) {
	const (
		zone  = "$ORIGIN example.org.\n$TTL 300\n@ SOA ns host 1 2 3 4 5\n@ NS ns\nwww A 10.0.0.1\n"
		ofOwn = " TXT heritage=external-dns,external-dns/owner=default,external-dns/resource=ingress/shop/"
		www   = "old.a-www" + ofOwn + "shop\n"
	)
	for _, c := range []struct{ name, records, args, changed string }{
		{"without --from-owner", www, "", "a-www old.a-www"},
		{"from the own ID", www, "--from-owner=default", "a-www old.a-www"},
		{
			"beside another owner", www + "blue.a-www TXT heritage=external-dns,external-dns/owner=blue\n", "--from-owner=blue",
			"a-www blue.a-www old.a-www",
		},
		{"from no prefix", "a-www" + ofOwn + "shop\n", "-- --txt-prefix=new.", "a-www new.a-www"},
		{"not of another name", www + "api A 10.0.0.2\nold.a-api" + ofOwn + "api\n", "--from-owner=default", "a-www old.a-www"},
		{"beside a manual record", www + "www MX 1 mail\n", "", "a-www old.a-www"},
		{"not with the current prefix", www + "cname-www" + ofOwn + "shop\n", "", "a-www old.a-www"},
		{"not of another instance's object", "old.a-www" + ofOwn + "other\n", "", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			changed, output, err := runOn(t, zone+c.records, shop, strings.Fields(c.args)...)
			if got := strings.Join(changed, " "); err != nil || got != c.changed {
				t.Errorf("it changes %q, want %q:\n%s", got, c.changed, output)
			}
		})
	}
}

// Another owner may publish the name while the command waits for the confirmation.
func TestTakeoverRechecksOwnersBeforeWriting(t *testing.T) {
	const (
		gone = `a-www TXT "heritage=external-dns,external-dns/owner=gone"`
		blue = `a-www TXT "heritage=external-dns,external-dns/owner=blue"`
	)
	dir := t.TempDir()
	path := filepath.Join(dir, "db.example.org")
	write := func(text string) {
		t.Helper()
		if err := os.WriteFile(path, []byte("@ 60 SOA ns host 1 2 3 4 5\nwww 60 A 192.0.2.1\n"+text+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	write(gone)
	command := start(t, toFile(dir), shop, "gone")
	names, changes, err := adoption.Find(t.Context(), command.Session, command.fromOwner, skipUnowned)
	if err != nil || len(changes.UpdateNew) != 1 {
		t.Fatalf("%v: %+v", err, changes)
	}

	write(blue)
	if err := command.write(t.Context(), names, changes); err == nil ||
		!strings.Contains(err.Error(), "external-dns does not own it: its owner ID is blue") {
		t.Errorf("got %v", err)
	}
	if zone, err := os.ReadFile(path); err != nil || !strings.Contains(string(zone), blue) {
		t.Errorf("%v: %s", err, zone)
	}
}

// hub is a configuration that publishes the address of a hub for all names.
const hub = `
views:
  - name: public
    zones: [example.org]
    backend: {memory: {}}
    rules: [{action: rewrite, target: hub}]
targets: {hub: {static: [203.0.113.10]}}
`

// toFile returns the configuration hub with a zone file in a directory.
func toFile(directory string) string {
	return strings.Replace(hub, "memory: {}", "file: {directory: \""+directory+"\"}", 1)
}

// shop is an Ingress with a name in the zone and another one outside.
const shop = `
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: shop, namespace: shop}
spec: {rules: [{host: www.example.org}, {host: www.example.net}]}
`

// start returns the command with a dry run of a configuration and manifests. from is another owner ID.
func start(t *testing.T, content, manifests, from string, flags ...string) *takeover {
	t.Helper()
	f, err := config.Decode("config.yaml", []byte(content), backendkind.All())
	if err != nil {
		t.Fatal(err)
	}
	objects, problems := manifest.Read(manifest.Input{
		Paths:   []string{"-"},
		Stdin:   strings.NewReader(manifests),
		Address: netip.MustParseAddr("10.0.0.1"),
	})
	if len(problems) > 0 {
		t.Fatal(problems)
	}

	log := slog.New(slog.DiscardHandler)
	settings := dryrun.Settings{Invocation: &commandline.Invocation{}, Cluster: objects.Config(), Flags: flags, Log: log}
	started, err := settings.Start(t.Context(), f)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(started.Stop)
	return &takeover{Session: started, fromOwner: from, log: log}
}
