package corefile

import (
	"bytes"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/coredns/caddy/caddyfile"
)

// TestEditsWithSideEffectsAreRejected checks that edits are rejected if they change other parts of the file,
// or if our blocks are not parsed as written.
func TestEditsWithSideEffectsAreRejected(t *testing.T) {
	const src = `(s) {
    errors
}
.:53 { # the default
    import s
    cache 30 {
        success 1000
    }
    forward . 9.9.9.9
}
import custom/*.server
`
	site := Site{Port: 53, Version: Version{1, 15, 0}}
	blocksFor := func(zone string) []rendered {
		rule := Forward{Zones: []string{zone}, Upstreams: []netip.AddrPort{netip.MustParseAddrPort("10.0.0.1:53")}}
		return []rendered{render(rule, site)}
	}
	blocks := blocksFor("openmcp.test")
	before, err := read([]byte(src), site)
	if err != nil {
		t.Fatal(err)
	}
	correct := src + lines(blocks, "\n") + "\n"
	if err := before.prove([]byte(correct), blocks, site); err != nil {
		t.Fatalf("the correct edit is rejected: %v", err)
	}

	for name, after := range map[string]string{
		"nothing written":           src,
		"a word changed":            strings.Replace(correct, "9.9.9.9", "9.9.9.8", 1),
		"a word gone":               strings.Replace(correct, "success 1000", "success", 1),
		"two lines joined":          strings.Replace(correct, "import s\n", "import s ", 1),
		"two directives joined":     strings.Replace(correct, "    }\n    forward", "    } forward", 1),
		"a line cut in two":         strings.Replace(correct, "cache 30", "cache\n30", 1),
		"an import gone":            strings.Replace(correct, "import custom/*.server\n", "", 1),
		"a snippet changed":         strings.Replace(correct, "    errors\n}\n.:53", "    log\n}\n.:53", 1),
		"a quote opened":            strings.Replace(correct, "# the default", `"`, 1),
		"a comment swallows a line": strings.Replace(correct, "# the default\n", "# the default ", 1),
		"our block is swallowed": strings.Replace(
			correct, "9.9.9.9\n}\nimport custom/*.server\n", "9.9.9.9\nimport custom/*.server\n", 1,
		) + "}\n",
		"our block changed":     strings.Replace(correct, "max_fails 2", "max_fails 3", 1),
		"our block twice":       correct + lines(blocks, "\n") + "\n",
		"another block of ours": correct + lines(blocksFor("x.test"), "\n"),
		"a user's block added":  correct + "x.test {\n    whoami\n}\n",
	} {
		t.Run(name, func(t *testing.T) {
			if err := before.prove([]byte(after), blocks, site); err == nil {
				t.Errorf("accepted:\n%s", after)
			}
		})
	}
}

// FuzzLex compares lex with CoreDNS's lexer.
func FuzzLex(f *testing.F) {
	f.Add([]byte(oddWords))
	f.Fuzz(func(t *testing.T, src []byte) {
		d := caddyfile.NewDispenser("", bytes.NewReader(src))
		for _, tok := range lex("", src) {
			if !d.Next() || d.Val() != tok.text || d.Line() != tok.line {
				t.Fatalf("line %d: lex returns %q, CoreDNS line %d %q", tok.line, tok.text, d.Line(), d.Val())
			}
		}
		if d.Next() {
			t.Fatalf("line %d: lex is at the end, CoreDNS returns %q", d.Line(), d.Val())
		}
	})
}

const oddWords = "\uFEFFa \"b c\" d#e f\r\n# g\n\"h\\\"i\\j\" k\rl \"m\nn\" o \"\" \xff \"open"

func TestLexPositions(t *testing.T) {
	type word struct{ text, source string }
	var got []word
	for _, tok := range lex("", []byte(oddWords)) {
		got = append(got, word{text: tok.text, source: oddWords[tok.start:tok.end]})
	}
	want := []word{
		{"a", "a"}, // after a byte order mark
		{"b c", `"b c"`},
		{"d", "d"}, // # removes the rest of the word
		{"f", "f"},
		{`h"i\j`, `"h\"i\j"`}, // only quotes are unescaped
		{"kl", "k\rl"},
		{"m\nn", "\"m\nn\""},
		{"o", "o"},
		{"", `""`},
		{"\uFFFD", "\xff"}, // invalid UTF-8
		{"open", `"open`},
	}
	if !slices.Equal(got, want) {
		t.Errorf("tokens are %q, want %q", got, want)
	}
}
