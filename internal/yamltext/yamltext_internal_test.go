package yamltext

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/lexer"
	"github.com/goccy/go-yaml/parser"
	"pgregory.net/rapid"
)

// nestedAliases returns lists with ten aliases of the previous list each.
func nestedAliases(n int) string {
	var b strings.Builder
	b.WriteString("l0: &l0 [x, x, x, x, x, x, x, x, x, x]\n")
	for i := range n {
		fmt.Fprintf(&b, "l%d: &l%d [%s]\n", i+1, i+1, strings.Repeat(fmt.Sprintf("*l%d, ", i), 10))
	}
	return b.String()
}

func keys(n int) string {
	var b strings.Builder
	for i := range n {
		fmt.Fprintf(&b, "k%d: v\n", i)
	}
	return b.String()
}

// longKeys returns n mappings within each other, with keys that are just allowed. Each line begins with prefix.
func longKeys(n int, prefix string) string {
	var b strings.Builder
	for i := range n {
		b.WriteString(strings.Repeat(" ", i) + prefix + strings.Repeat("k", 1000) + ":\n")
	}
	return b.String()
}

func TestTooComplex(t *testing.T) {
	deepList := strings.Repeat(strings.Repeat(" ", 100)+"- a\n", 10_000)
	for name, c := range map[string]struct {
		text string
		line int // where a limit is reached, or the first alias
	}{
		"brackets":                  {"a: 1\nb: " + strings.Repeat("[", 50_000), 2},
		"brackets that are closed":  {strings.Repeat("[", 50_000) + strings.Repeat("]", 50_000), 1},
		"braces":                    {strings.Repeat("{a: ", 50_000), 1},
		"dashes":                    {strings.Repeat("- ", 50_000) + "a", 1},
		"a long key":                {strings.Repeat("k", 100_000) + ":\n" + strings.Repeat("- a\n", 10_000), 1},
		"a long key in brackets":    {"{" + strings.Repeat("k", 100_000) + ": [" + strings.Repeat("a, ", 10_000) + "]}", 1},
		"a long key with an anchor": {"&a " + strings.Repeat("k", 100_000) + ":\n" + strings.Repeat(" - a\n", 10_000), 1},
		"long keys":                 {longKeys(100, "") + deepList, 385},
		"long keys with anchors":    {longKeys(100, "&a ") + deepList, 335},
		"long keys in brackets":     {strings.Repeat("{"+strings.Repeat("k", 1000)+": ", 100) + "[" + strings.Repeat("a, ", 10_000), 1},
		"a hundred thousand keys":   {keys(100_000), 10_001},
		"aliases of aliases":        {nestedAliases(9), 2},
		"aliases after a star":      {"a: *.shop\n" + nestedAliases(9), 3},
		"aliases after a cycle":     {"a: &a [*a]\n" + nestedAliases(9), 3},
		"aliases in a second part":  {"a: 1\n---\n" + nestedAliases(9), 4},
	} {
		minLine, maxLine := c.line*9/10, c.line*11/10 // a tolerance of 10 %
		if c.line < 10 {
			minLine, maxLine = c.line, c.line
		}

		var refusal *TooComplex
		_, err := Parse([]byte(c.text))
		if !errors.As(err, &refusal) || refusal.Line < minLine || refusal.Line > maxLine {
			t.Fatalf("%s: %.300v; want line %d", name, err, c.line)
		}
		if err := Unmarshal([]byte(c.text), new(any)); !errors.As(err, &refusal) {
			t.Errorf("%s: decoded, %v", name, err)
		}
	}
}

// TestRealisticFiles checks that long and deep files are accepted, and brackets in texts and comments.
func TestRealisticFiles(t *testing.T) {
	view := "- name: view%d\n  zones: [a%[1]d.example.org, b%[1]d.example.org]\n  rules:\n" +
		"  - match: {labels: {app.kubernetes.io/name: shop}, namespaces: [shop]}\n    action: rewrite\n    target: hub\n  - *rest\n"
	var views, deep strings.Builder
	views.WriteString("rest: &rest {action: keep}\nviews:\n")
	for i := range 1000 {
		fmt.Fprintf(&views, view, i)
	}
	for i := range 100 {
		fmt.Fprintf(&deep, "%schart%d:\n", strings.Repeat("  ", i), i)
	}
	brackets := strings.Repeat("[{", 50_000)

	for name, text := range map[string]string{
		"a thousand views":  views.String(),
		"values of charts":  deep.String(),
		"a long list":       "a: [" + strings.Repeat("192.0.2.1, ", 10_000) + "]",
		"in double quotes":  `a: "` + brackets + `"`,
		"in single quotes":  "a: '" + brackets + "'",
		"in a comment":      "a: 1 # " + brackets,
		"in a block scalar": "a: |\n  " + brackets + "\nb: >\n  " + brackets,
		"inside a word":     "a: x" + brackets,
		"ten thousand keys": keys(10_000),
		"a URL in braces":   "a: &a {url: https://example.org/?a=b}\nb: *a",
		"nothing":           "",
	} {
		if err := Unmarshal([]byte(text), new(any)); err != nil {
			t.Errorf("%s: %.300v", name, err)
		}
	}
}

// TestOwnFiles checks that the files of our charts need at most a hundredth of the limit.
func TestOwnFiles(t *testing.T) {
	files, _ := filepath.Glob("../../charts/*/*.yaml")
	more, _ := filepath.Glob("../../charts/*/examples/*.yaml")
	if len(files) == 0 || len(more) == 0 {
		t.Fatal("no charts")
	}
	for _, file := range append(files, more...) {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		if err := checkNesting(lexer.Tokenize(string(text)), maxPaths/100); err != nil {
			t.Errorf("%s: %v", file, err)
		}
	}
}

// pathBytes sums the lengths of all paths in the parser's tree.
type pathBytes int

// Visit implements ast.Visitor.
func (w *pathBytes) Visit(n ast.Node) ast.Visitor {
	*w += pathBytes(len(n.GetPath()))
	return w
}

// checkPathLimit reports an error if a text passes a limit that is much lower than what the parser needs for its paths.
func checkPathLimit(t interface{ Errorf(string, ...any) }, text string) {
	if _, err := Parse([]byte(text)); err != nil {
		return
	}
	tree, err := parser.ParseBytes([]byte(text), 0)
	if err != nil {
		return
	}
	var all pathBytes
	for _, doc := range tree.Docs {
		if doc.Body != nil {
			ast.Walk(&all, doc.Body)
		}
	}
	margin := 10*len(text) + 100 // harmless, because it grows only linearly with the text
	if limit := (int(all) - margin) / 2; limit > 0 && checkNesting(lexer.Tokenize(text), limit) == nil {
		t.Errorf("passes a limit of %d bytes, but the parser's paths need %d: %q", limit, all, text)
	}
}

func trees(depth int) *rapid.Generator[any] {
	key := rapid.StringMatching(`[a-z]{1,40}|[a-z: \[{*&'"]{1,9}`)
	const noByteLimit = -1
	leaf := rapid.Custom(func(r *rapid.T) any { return rapid.StringN(0, 9, noByteLimit).Draw(r, "text") })
	if depth == 0 {
		return leaf
	}
	return rapid.OneOf(leaf,
		rapid.Custom(func(r *rapid.T) any { return rapid.SliceOfN(trees(depth-1), 0, 5).Draw(r, "list") }),
		rapid.Custom(func(r *rapid.T) any { return rapid.MapOfN(key, trees(depth-1), 0, 5).Draw(r, "mapping") }),
	)
}

func TestPathLimit(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		tree := trees(5).Draw(r, "tree")
		flow := rapid.Bool().Draw(r, "flow")
		indent := rapid.Bool().Draw(r, "indent")
		text, err := yaml.MarshalWithOptions(tree, yaml.Flow(flow), yaml.IndentSequence(indent))
		if err != nil {
			r.Fatal(err)
		}
		checkPathLimit(r, string(text))
	})
}

func FuzzPathLimit(f *testing.F) {
	for _, text := range []string{
		"a: &x [b, {c: d}]\ne: *x\n", "? a\n: b\n", "- - a: b\n    c: d\n  - e\n", "a:\n- b\nc: |\n  d: [\n", "--- \na\n---\n- b",
		"&a bbbbbbbbbbbbbbbb:\n - c\n - d\n", "{a: b, ? c : d}", "]]}}a: b", strings.Repeat("k", 99) + ":",
	} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) { checkPathLimit(t, text) })
}
