package rfc2136

import (
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"
)

// confWith returns the settings with a default realm ("": none) and the KDCs of the realm AD.TEST.
func confWith(realm string, kdcs ...string) krb5Conf {
	k := krb5Conf{realm: realm, kdcs: map[string][]string{}}
	if len(kdcs) > 0 {
		k.kdcs["AD.TEST"] = kdcs
	}
	return k
}

func TestRealmAndKDCsAreReadFromKrb5Conf(t *testing.T) {
	t.Parallel()
	// Each directive includes two files. One sets the realm and has a nested include, which is ignored. The other adds a KDC that is named
	// after the directive: "include one" adds include-one.
	include := func(directive, path string) []string {
		return []string{
			"[libdefaults]\ndefault_realm = AD.TEST\ninclude again\n",
			"[realms]\nAD.TEST = {\nkdc = " + directive + "-" + path + "\n}\n",
		}
	}
	for text, want := range map[string]krb5Conf{
		// An empty file.
		``: confWith(""),

		// The first value of a setting is used.
		`[libdefaults]
 default_realm = AD.TEST # ours
 default_realm = OTHER.TEST
`: confWith("AD.TEST"),

		// Other settings may have any value.
		`[libdefaults]
 dns_canonicalize_hostname = fallback
 rdns = perhaps
 ticket_lifetime = forever
`: confWith(""),

		// Unknown lines are ignored.
		`module /usr/lib/krb5/plugins.so:x
[libdefaults]
 a line without a meaning
`: confWith(""),

		// The default port is 88.
		`[realms]
AD.TEST = {
 kdc = dc1.ad.test
 kdc = [2001:db8::1]:750
}
`: confWith("", "dc1.ad.test:88", "[2001:db8::1]:750"),

		// A brace may be on its own line, and a realm may occur twice.
		`[realms]
AD.TEST =
{
 kdc = "dc1.ad.test"
}
[realms]
AD.TEST = {
 kdc = dc2.ad.test
}
`: confWith("", "dc1.ad.test:88", "dc2.ad.test:88"),

		// A nested block does not define the KDCs of the realm.
		`[realms]
AD.TEST = {
 v4_name_convert = {
  kdc = x
 }
 kdc = dc1.ad.test
}
`: confWith("", "dc1.ad.test:88"),

		// Other sections are ignored.
		`[appdefaults]
pam = {
 default_realm = X
 AD.TEST = {
  kdc = x
 }
}
`: confWith(""),

		// Included files are read in place.
		`[libdefaults]
 include one
 default_realm = X
[realms]
includedir two
`: confWith("AD.TEST", "include-one:88", "includedir-two:88"),
	} {
		got := confWith("")
		err := got.read(text, include)
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%q is parsed as %+v, want %+v: %v", text, got, want, err)
		}
	}

	// Unmatched braces are errors.
	for _, text := range []string{
		"}", "[realms]\n}\n", "[realms]\nAD.TEST = {\n kdc = dc1.ad.test\n",
		"[realms]\nAD.TEST = {\n[libdefaults]\n",
	} {
		if got := confWith(""); got.read(text, nil) == nil {
			t.Errorf("%q is read as %+v", text, got)
		}
	}
}

// The krb5.conf of Red Hat and Fedora has settings that other implementations do not support, and includes a directory.
func TestKrb5ConfOfRedHatIsAccepted(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	parts := filepath.Join(dir, "parts")
	if err := os.Mkdir(parts, 0o700); err != nil {
		t.Fatal(err)
	}
	for path, text := range map[string]string{
		"krb5.conf": "includedir " + parts + "/\nincludedir " + dir + "/nowhere\n" +
			"[libdefaults]\n dns_canonicalize_hostname = fallback\n clockskew = 60\n" +
			" default_tkt_enctypes = aes +camellia\n default_ccache_name = KEYRING:persistent:%{uid}\n",
		"parts/realm":    "[libdefaults]\n default_realm = AD.TEST\n",
		"parts/kdc.conf": "[realms]\n AD.TEST = {\n  kdc = dc1.ad.test\n }\n",
		// Backups and hidden files must be skipped. Reading one would be an error.
		"parts/realm~":         "}",
		"parts/.hidden.conf":   "}",
		"parts/kdc.conf.saved": "}",
	} {
		if err := os.WriteFile(filepath.Join(dir, path), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	conf, err := GSSTSIG{ConfigFile: filepath.Join(dir, "krb5.conf")}.conf()
	if err != nil {
		t.Fatal(err)
	}
	const overTCP = true
	_, kdcs, err := conf.GetKDCs("AD.TEST", overTCP) // numbered from 1
	d := conf.LibDefaults
	hasKDC := err == nil && kdcs[1] == "dc1.ad.test:88"
	hasDefaults := d.DefaultRealm == "AD.TEST" && d.Clockskew == time.Minute && len(d.DefaultTktEnctypeIDs) > 0
	if !hasKDC || !hasDefaults {
		t.Errorf("realm %s with KDCs %v, %+v: %v", d.DefaultRealm, kdcs, d, err)
	}
}

// Other settings do not change the realms.
func TestOtherSettingsOfKrb5ConfDoNotMatter(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		lines := []string{"[libdefaults]", "default_realm = AD.TEST", "[realms]", "AD.TEST = {", "kdc = dc1.ad.test", "}"}
		for range rapid.IntRange(1, 5).Draw(t, "more") {
			other := rapid.StringMatching(`[a-z_]{1,10}_x( = [ -:<-z|~]{0,20})?`).Draw(t, "line") // a value without ; and braces
			lines = slices.Insert(lines, rapid.IntRange(0, len(lines)).Draw(t, "place"), other)
		}
		got, want := confWith(""), confWith("AD.TEST", "dc1.ad.test:88")
		if err := got.read(strings.Join(lines, "\n"), nil); err != nil || !reflect.DeepEqual(got, want) {
			t.Fatalf("%q is parsed as %+v: %v", lines, got, err)
		}
	})
}

func FuzzKrb5Conf(f *testing.F) {
	f.Add("[libdefaults]\ndefault_realm = X\n[realms]\nX = {\nkdc = x\n}\n")
	f.Add("include x\n} = {\n{\n}")
	f.Fuzz(func(_ *testing.T, text string) {
		k := confWith("")
		_ = k.read(text, func(string, string) []string { return []string{text} }) // only a panic fails the test
	})
}
