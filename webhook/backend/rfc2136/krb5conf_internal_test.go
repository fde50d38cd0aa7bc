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

func confWith(realm string, kdcs ...string) krb5Conf {
	k := krb5Conf{realm: realm, kdcs: map[string][]string{}}
	if len(kdcs) > 0 {
		k.kdcs["AD.TEST"] = kdcs
	}
	return k
}

func TestRealmAndKDCsAreReadFromKrb5Conf(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]krb5Conf{
		"": confWith(""),
		"[libdefaults]\n default_realm = AD.TEST # ours\n default_realm = OTHER.TEST\n":                       confWith("AD.TEST"),
		"[libdefaults]\n dns_canonicalize_hostname = fallback\n rdns = perhaps\n ticket_lifetime = forever\n": confWith(""),
		"module /usr/lib/krb5/plugins.so:x\n[libdefaults]\n a line without a meaning\n":                       confWith(""),
		"[realms]\nAD.TEST = {\n" +
			" kdc = dc1.ad.test\n kdc = [2001:db8::1]:750\n}\n": confWith("", "dc1.ad.test:88", "[2001:db8::1]:750"),
		"[realms]\nAD.TEST =\n{\n kdc = \"dc1.ad.test\"\n}\n" +
			"[realms]\nAD.TEST = {\n kdc = dc2.ad.test\n}\n": confWith("", "dc1.ad.test:88", "dc2.ad.test:88"),
		"[realms]\nAD.TEST = {\n v4_name_convert = {\n  kdc = x\n }\n kdc = dc1.ad.test\n}\n": confWith("", "dc1.ad.test:88"),
		"[appdefaults]\npam = {\n default_realm = X\n AD.TEST = {\n  kdc = x\n }\n}\n":        confWith(""),
		"[libdefaults]\n include one\n default_realm = X\n" +
			"[realms]\nincludedir two\n": confWith("AD.TEST", "include-one:88", "includedir-two:88"),
	} {
		got := confWith("")
		err := got.read(text, func(directive, path string) []string {
			return []string{
				"[libdefaults]\ndefault_realm = AD.TEST\ninclude again\n",
				"[realms]\nAD.TEST = {\nkdc = " + directive + "-" + path + "\n}\n",
			}
		})
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%q is parsed as %+v, want %+v: %v", text, got, want, err)
		}
	}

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
		"parts/realm":          "[libdefaults]\n default_realm = AD.TEST\n",
		"parts/kdc.conf":       "[realms]\n AD.TEST = {\n  kdc = dc1.ad.test\n }\n",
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
