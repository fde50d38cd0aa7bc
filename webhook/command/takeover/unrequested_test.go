package takeover

import (
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/dryrun"
)

func TestOnlyUnrequestedRecordsOfTheOwnerAreDeleted(t *testing.T) {
	const ownedBy = " TXT heritage=external-dns,external-dns/owner="
	dir := t.TempDir()
	zone := strings.Join([]string{
		"$ORIGIN example.org.\n$TTL 300\n@ SOA ns host 1 2 3 4 5\n@ NS ns",
		// Deleted, except for the MX record, which has no ownership record.
		"gone A 10.0.0.1", "gone MX 1 mail", "a-gone" + ownedBy + "blue",
		// Deleted, although its ownership record has another prefix.
		"prefix CNAME gone", "_owner-cname.prefix" + ownedBy + "blue",
		// Kept, because the Ingress shop requests it.
		"www A 10.0.0.1", "a-www" + ownedBy + "blue",
		// Kept, because green owns them, alone or together with blue.
		"other A 10.0.0.1", "a-other" + ownedBy + "green",
		"both A 10.0.0.1", "a-both" + ownedBy + "blue", "x-a-both" + ownedBy + "green",
		// Kept, because the ownership record can be a leftover of a host team-a-manual.
		"manual A 10.0.0.1", "a-team-a-manual" + ownedBy + "blue", "",
	}, "\n")
	if err := os.WriteFile(filepath.Join(dir, "db.example.org"), []byte(zone), 0o600); err != nil {
		t.Fatal(err)
	}

	const fromOwner = "blue"
	command := start(t, toFile(dir), shop, fromOwner)
	if err := command.Synchronize(t.Context()); err != nil {
		t.Fatal(err)
	}

	found, err := command.findUnrequested(t.Context(), time.Now(), io.Discard)
	if err != nil || len(found) != 1 {
		t.Fatalf("got %v, %v", found, err)
	}
	var got []string
	for _, c := range found[0].changes {
		got = append(got, strings.Replace(c.Key().String(), ".example.org", "", 1))
	}
	slices.Sort(got)
	if diff := cmp.Diff([]string{"_owner-cname.prefix TXT", "a-gone TXT", "gone A", "prefix CNAME"}, got); diff != "" {
		t.Errorf("the deletions (-want +got):\n%s", diff)
	}

	command.fromOwner = command.ExternalDNS.OwnerID()
	if _, err := command.findUnrequested(t.Context(), time.Now(), io.Discard); err == nil {
		t.Error("the cluster's own names can be deleted")
	}
}

// If --like names an old instance and there are several views, its sources and filters are removed, but not with --delete-unrequested.
func TestDeletionsKeepTheSourcesAndFiltersOfTheInstance(t *testing.T) {
	const all = "--source=pod --domain-filter=a.example.org --txt-owner-id=green"
	const withoutFilters = "--txt-owner-id=green"
	for deletes, want := range map[bool]string{true: all, false: withoutFilters} {
		settings := &dryrun.Settings{OtherProvider: true, Flags: strings.Fields(all)}
		opts := &flags{FromOwner: "blue", Delete: deletes}
		twoViews := &config.File{Views: make([]config.View, 2)}
		var noFlagsOfUser []string
		opts.ignoreFiltersOfOneView(settings, twoViews, noFlagsOfUser, io.Discard)
		if got := strings.Join(settings.Flags, " "); got != want {
			t.Errorf("--delete-unrequested=%t: the flags are %q, want %q", deletes, got, want)
		}
	}
}
