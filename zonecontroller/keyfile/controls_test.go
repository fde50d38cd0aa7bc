package keyfile_test

import (
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/zonecontroller/keyfile"
)

const controlsFile = `key "rndc" {
	algorithm hmac-sha256;
	secret "c2Vj//cmV0";
};
key "probe" { algorithm hmac-sha256; secret "cHJvYmU="; };
# reached by the controller
controls {
	inet 127.0.0.1 port 9953 allow { 127.0.0.1; } keys { "probe"; };
	inet * port 953 allow { 10.0.0.0/8; !10.1.0.0/16; } keys { "rndc"; "probe"; };
};
`

func TestKeysAreAddedAndRemoved(t *testing.T) {
	next := keyfile.Key{Name: "next", Algorithm: "hmac-sha512", Secret: "bmV4dA=="}
	both, err := keyfile.Controls(controlsFile).With(next, "RNDC.") // beside the key rndc; case and a trailing dot are ignored
	want := next.Statement() + strings.Replace(controlsFile, `{ "rndc";`, `{ "next"; "rndc";`, 1)
	if err != nil || string(both) != want {
		t.Fatalf("%v\n%s\nwant\n%s", err, both, want)
	}
	if again, err := both.With(next, "rndc"); err != nil || again != both {
		t.Errorf("added again: %v\n%s", err, again)
	}

	alone, err := both.Without("rndc")
	// The key statement of rndc is removed together with the line break before it.
	_, afterRNDCStatement, _ := strings.Cut(controlsFile, "};")
	want = strings.TrimSuffix(next.Statement(), "\n") + strings.Replace(afterRNDCStatement, `{ "rndc";`, `{ "next";`, 1)
	if err != nil || string(alone) != want {
		t.Errorf("%v\n%s\nwant\n%s", err, alone, want)
	}
	if _, err := alone.With(next, "rndc"); err == nil || !strings.Contains(err.Error(), `no controls statement has the key "rndc"`) {
		t.Errorf("beside a key that is not accepted: %v", err)
	}

	// Files with a syntax error are rejected.
	for _, text := range []string{"controls {", "controls { }; }", "controls { inet * keys { a; }; }", `key "a`} {
		if _, err := keyfile.Controls(text).With(next, "a"); err == nil {
			t.Errorf("%s is accepted", text)
		}
	}
}

// TestControlsKeepTheRest checks that adding and removing a key restores the file.
func TestControlsKeepTheRest(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		blank := rapid.SampledFrom([]string{" ", "\n", " /* x; */ ", "\t# };\n"})
		var b strings.Builder
		pieces := strings.Fields(
			`key rndc { algorithm hmac-sha256 ; secret "c2Vj" ; } ;
controls { inet * allow { any ; } keys { a ; rndc ; } ; unix "/x" perm 0600 keys { "rndc" ; } ; } ;`,
		)
		for _, piece := range pieces {
			b.WriteString(piece + blank.Draw(t, "blank"))
		}
		c := keyfile.Controls(b.String())
		next := keyfile.Key{Name: rapid.StringMatching(`[b-q][a-z0-9-]{0,9}`).Draw(t, "name"), Algorithm: "hmac-sha256", Secret: "bmV4dA=="}
		with, err := c.With(next, "rndc")
		const mentions = 3 // in its key statement and in both lists
		if err != nil || strings.Count(string(with), next.Name) < mentions {
			t.Fatalf("%v\n%s", err, with)
		}
		words := func(text keyfile.Controls) string { return strings.Join(strings.Fields(string(text)), " ") }
		without, err := with.Without(next.Name)
		if err != nil || words(without) != words(c) {
			t.Fatalf("%v\n%s\nafter\n%s", err, without, c)
		}
	})
}

func FuzzControls(f *testing.F) {
	f.Add(controlsFile)
	f.Add("{ { keys")
	f.Fuzz(func(t *testing.T, text string) {
		with, err := keyfile.Controls(text).With(keyfile.Key{Name: "next", Algorithm: "hmac-sha256", Secret: "bmV4dA=="}, "rndc")
		if err != nil {
			return
		}
		if _, err := with.Without("rndc"); err != nil {
			t.Errorf("%q became %q: %v", text, with, err)
		}
	})
}
