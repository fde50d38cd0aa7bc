package nameserver

import (
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/keyfile"
	"github.com/spokedns/spokedns/zonecontroller/keyfile/clause"
	"github.com/spokedns/spokedns/zonecontroller/nameserver/rndc"
)

const zone = "example.org"

// noBINDView is the view of a server without views.
const noBINDView = ""

func key() keyfile.Key {
	return keyfile.Key{Name: "k", Algorithm: "hmac-sha256", Secret: "c2VjcmV0"}
}

// parseConf parses a zone's configuration, as named prints it.
func parseConf(t testing.TB, text string) []clause.Statement {
	t.Helper()
	all, err := clause.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return all
}

// plan recognizes our zones by the name of their file, and keeps all others. A new primary zone is first filled, as a secondary of the
// controller, and then promoted. For a damaged zone, discard deletes it, reopen creates it again from its file, restart drops its journal,
// and stuck leaves it as it is.
func TestNextStepDependsOnTheZoneState(t *testing.T) {
	const asPrimary, asSecondary = v1alpha1.Primary, v1alpha1.Secondary
	file := newFile(zone, noBINDView)
	z := ZoneConfig{Zone: zone}
	desired := func(role v1alpha1.Role) func(string) []clause.Statement {
		return func(file string) []clause.Statement { return zoneStatements(file, z, role, key(), peers{}) }
	}
	primary, secondary := desired(asPrimary)(file), desired(asSecondary)(file)
	signed := parseConf(t, `type primary; file "`+file+`"; dnssec-policy default;`)
	other := parseConf(t, `type primary; file "`+file+`"; allow-update { any; };`)
	beingFilled := fetchingZone(file, peer{})
	inNamedConf := parseConf(t, `type primary; file "example.org.db"; allow-update { key "k"; };`)
	anotherZone := parseConf(t, `type primary; file "`+newFile("example.net", noBINDView)+`";`)
	anotherView := parseConf(t, `type primary; file "`+newFile(zone, "inside")+`";`)

	for _, tt := range []struct {
		name  string
		found bindZone
		role  v1alpha1.Role
		want  step
	}{
		{"a primary without the zone", bindZone{}, asPrimary, fill},
		{"a secondary without the zone", bindZone{}, asSecondary, add},
		{"as specified", bindZone{conf: primary, serving: true}, asPrimary, nothing},
		{"another configuration", bindZone{conf: other, serving: true}, asPrimary, modify},
		{"the file is lost", bindZone{conf: primary, loadError: rndc.FileNotFound}, asPrimary, discard},
		{"a damaged signed copy", bindZone{conf: signed, loadError: rndc.Dynamic}, asPrimary, reopen},
		{"a secondary that is about to become a primary", bindZone{conf: primary, serving: true, unapplied: true}, asPrimary, reopen},
		{"a damaged journal", bindZone{conf: primary, loadError: "no more"}, asPrimary, restart},
		{"invalid content", bindZone{conf: primary, loadError: "too many records"}, asPrimary, stuck},
		{"loaded, but not served", bindZone{conf: primary}, asPrimary, stuck},
		{"transferred, not promoted", bindZone{conf: beingFilled, serving: true}, asPrimary, promote},
		{"not transferred", bindZone{conf: beingFilled}, asPrimary, discard},
		{"an expired secondary that is to be a primary", bindZone{conf: secondary, fetched: true}, asPrimary, promote},
		{"a secondary as specified", bindZone{conf: secondary, serving: true}, asSecondary, nothing},
		{"a secondary without data", bindZone{conf: secondary}, asSecondary, fetch},
		{"a secondary that was a primary", bindZone{conf: primary, serving: true}, asSecondary, discard},
		{"a zone in named.conf", bindZone{conf: inNamedConf, serving: true}, asPrimary, keep},
		{"a broken zone in named.conf", bindZone{conf: inNamedConf, loadError: rndc.FileNotFound}, asPrimary, keep},
		{"a zone in named.conf on a secondary", bindZone{conf: inNamedConf, serving: true}, asSecondary, keep},
		{"a file of another zone", bindZone{conf: anotherZone, serving: true}, asPrimary, keep},
		{"a file of another view", bindZone{conf: anotherView, serving: true}, asPrimary, keep},
	} {
		if got := plan(tt.found, z, tt.role, noBINDView, desired(tt.role)); got != tt.want {
			t.Errorf("%s: %s, want %s", tt.name, got, tt.want)
		}
	}
}

// TestPlanChangesOnlyOwnZones checks with random states that zones without our file name are kept, and that a primary zone
// is neither deleted nor created again if it is served, or not loaded for an unknown reason.
func TestPlanChangesOnlyOwnZones(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		file := rapid.OneOf(
			rapid.StringMatching(`[a-z/.]{0,20}`), rapid.Just(newFile(zone, noBINDView)), rapid.Just("/var/lib/"+newFile(zone, noBINDView)),
		).Draw(r, "file")
		typ := rapid.SampledFrom([]string{"primary", "master", "secondary", "slave", "forward", ""}).Draw(r, "type")
		f := bindZone{
			conf:      []clause.Statement{clause.Of("type", typ), clause.Text("file", file)},
			serving:   rapid.Bool().Draw(r, "serving"),
			fetched:   rapid.Bool().Draw(r, "fetched"),
			loadError: rapid.String().Draw(r, "why"),
		}
		got := plan(f, ZoneConfig{Zone: zone}, v1alpha1.Primary, noBINDView, func(string) []clause.Statement { return nil })
		gotKeep, wantKeep := got == keep, !ours(file, zone, noBINDView)
		if gotKeep != wantKeep {
			r.Fatalf("file %q: %s", file, got)
		}
		if (got == discard || got == reopen) && isPrimary(f.conf) {
			r.Fatalf("%+v: %s", f, got)
		}
	})
}

// TestFileNamesAreUniqueAndSafe checks that file names are unique for each zone and view, and safe.
func TestFileNamesAreUniqueAndSafe(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		names := rapid.StringMatching(`[a-z0-9_./-]{1,250}`)
		a, b := names.Draw(r, "a"), names.Draw(r, "b")
		view := rapid.StringMatching(`[a-z]{0,5}`).Draw(r, "view")
		file := newFile(a, view)
		belongsToOtherZone := a != b && ours(file, b, view)
		if !ours(file, a, view) || belongsToOtherZone || ours(file, a, view+"x") {
			r.Fatalf("%q does not belong to %q only", file, a)
		}
		if file == newFile(a, view) { // each name has a random part
			r.Fatal("the same name twice")
		}
		if rest := strings.Trim(file, "abcdefghijklmnopqrstuvwxyz0123456789.-_"); rest != "" || !clause.Plain(file) {
			r.Fatalf("%q has other bytes", file)
		}
		isTooLong, isHidden := len(file) > 150, file[0] == '.'
		if isTooLong || isHidden {
			r.Fatalf("%q", file)
		}
	})
}

// The desired configuration keeps the journal of the existing one, conf. A signed zone that should no longer be signed gets the policy
// insecure.
func TestWithExistingState(t *testing.T) {
	z := ZoneConfig{Zone: zone}
	signed := parseConf(t, `dnssec-policy default;`)
	for name, c := range map[string]struct {
		conf string
		z    ZoneConfig
		want string
	}{
		"a signed zone without a policy": {
			conf: `dnssec-policy default;`,
			z:    z,
			want: `dnssec-policy insecure; inline-signing no;`,
		},
		"a zone that is losing its signatures": {
			conf: `dnssec-policy insecure; inline-signing no;`,
			z:    z,
			want: `dnssec-policy insecure; inline-signing no;`,
		},
		"an unsigned zone": {conf: ``, z: z, want: ``},
		"a signed zone": {
			conf: `dnssec-policy default;`,
			z:    ZoneConfig{Zone: zone, DNSSECPolicy: "default"},
			want: `dnssec-policy default;`,
		},
		"a zone with a journal":    {conf: `journal "new.jnl";`, z: z, want: `journal "new.jnl";`},
		"a zone with two journals": {conf: `journal "new.jnl"; journal "old.jnl";`, z: z, want: `journal "new.jnl";`},
	} {
		desired := []clause.Statement{}
		if c.z.DNSSECPolicy != "" {
			desired = signed
		}
		if got := withExistingState(desired, parseConf(t, c.conf), c.z); !clause.Same(got, parseConf(t, c.want)) {
			t.Errorf("%s: %v; want %s", name, got, c.want)
		}
	}
}

// TestRepairStep has the errors of BIND 9.18 and 9.20 for zones that are damaged, rejected or complete. Content is only
// discarded after errors that mean that the file has no complete zone.
func TestRepairStep(t *testing.T) {
	for result, want := range map[string]step{
		rndc.FileNotFound:               discard,
		"unexpected end of input":       discard,
		"unbalanced parentheses":        discard,
		rndc.Dynamic:                    reopen,
		"no more":                       restart,
		"out of range":                  restart,
		"not found":                     restart,
		"syntax error":                  stuck,
		"unexpected token":              stuck,
		"unbalanced quotes":             stuck,
		"":                              stuck,
		"too many records":              stuck,
		"bad zone":                      stuck,
		"unknown class/type":            stuck,
		"not a file":                    stuck,
		"unexpected error":              stuck,
		"failure":                       stuck,
		rndc.NotPermitted:               stuck,
		"out of memory":                 stuck,
		"too many open files":           stuck,
		"I/O error":                     stuck,
		"disc full":                     stuck,
		"disc quota":                    stuck,
		"ran out of space":              stuck,
		"soft quota reached":            stuck,
		"operation canceled":            stuck,
		"lock busy":                     stuck,
		"not implemented":               stuck,
		"whatever a later version says": stuck,
	} {
		if got := repairStep(result); got != want {
			t.Errorf("%q: %s, want %s", result, got, want)
		}
	}
}
