package namedconf_test

import (
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/internal/namedconf"
)

func TestOneKey(t *testing.T) {
	want := namedconf.Key{Name: "k.example.", Algorithm: "hmac-sha512", Secret: "c2Vj//cmV0"}
	const printed = "key \"k.example.\" {\n\talgorithm hmac-sha512;\n\tsecret \"c2Vj//cmV0\";\n};\n"
	for name, text := range map[string]string{
		"as tsig-keygen prints it":    printed,
		"Windows line ends":           strings.ReplaceAll(printed, "\n", "\r\n"),
		"on one line, without quotes": `key k.example. { algorithm hmac-sha512; secret c2Vj//cmV0; };`,
		"the algorithm in quotes":     `KEY "k.example." { Algorithm "hmac-sha512" ; Secret "c2Vj//cmV0" ; };`,
		"no semicolon at the end":     strings.TrimSuffix(printed, ";\n"),
		"comments": "// of the site\n/* key \"x\" { }; */" +
			strings.Replace(printed, "secret", "# how it is signed\nsecret", 1) + "# key",
		"beside other statements": "options { default-key \"k.example.\"; };\n" + printed +
			"controls { inet * port 953 allow { any; } keys { \"k.example.\"; }; };\nserver 192.0.2.1 { key other; };",
	} {
		if got, err := namedconf.OneKey(text); err != nil || got != want {
			t.Errorf("%s: %+v, %v; want %+v", name, got, err, want)
		}
	}

	for name, c := range map[string]struct{ text, want string }{
		"nothing":                  {"", "0 keys"},
		"two":                      {printed + printed, "2 keys"},
		"without a name":           {`key { secret "c2Vj//cmV0"; };`, "names no key"},
		"Knot's format":            {"key:\n  - id: k\n    secret: c2Vj//cmV0\n", "0 keys"},
		"cut off":                  {strings.TrimSuffix(printed, "\n};\n"), "braces"},
		"a brace too many":         {printed + "}", "braces"},
		"a secret over two lines":  {strings.Replace(printed, "//", "\n", 1), "quote"},
		"no semicolon in the key":  {strings.Replace(printed, "\";\n}", "\"\n}", 1), "semicolon"},
		"half of a next statement": {printed + "options", "semicolon"},
	} {
		_, err := namedconf.OneKey(c.text)
		if err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "c2Vj") {
			t.Errorf("%s: %v; want %q and no secret", name, err, c.want)
		}
	}
}

// TestParseWrittenKeys checks that random keys are parsed as they were written.
func TestParseWrittenKeys(t *testing.T) {
	startsNoComment := func(s string) bool { return !strings.HasPrefix(s, "//") }
	rapid.Check(t, func(t *rapid.T) {
		k := namedconf.Key{
			Name:      rapid.StringMatching(`[a-z0-9._-]{1,20}`).Draw(t, "name"),
			Algorithm: rapid.StringMatching(`hmac-sha[0-9]{1,3}`).Draw(t, "algorithm"),
			Secret:    rapid.StringMatching(`[A-Za-z0-9+/]{4,40}={0,2}`).Filter(startsNoComment).Draw(t, "secret"),
		}
		quote := rapid.SampledFrom([]string{"", `"`}).Draw(t, "quote")
		text := "key " + quote + k.Name + quote + " { algorithm " + k.Algorithm + "; secret " + quote + k.Secret + quote + "; };"
		if got, err := namedconf.OneKey(text); err != nil || got != k {
			t.Fatalf("%s is read as %+v, %v", text, got, err)
		}
	})
}

func FuzzOneKey(f *testing.F) {
	f.Add(`key "k" { algorithm hmac-sha256; secret "c2VjcmV0"; };`)
	f.Add("options { a; }; key k { } /* x */ # y")
	f.Fuzz(func(t *testing.T, text string) {
		if k, err := namedconf.OneKey(text); err != nil && k != (namedconf.Key{}) {
			t.Errorf("%q: a key %+v with an error: %v", text, k, err)
		}
	})
}
