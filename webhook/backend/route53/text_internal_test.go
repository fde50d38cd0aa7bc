package route53

import (
	"slices"
	"testing"

	"pgregory.net/rapid"
)

func TestTextsAndNamesAreReadAsWritten(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		text := string(rapid.SliceOfN(rapid.Byte(), 0, 1000).Draw(t, "text"))
		wire := wireText(text)
		for _, c := range []byte(wire) {
			if c < ' ' || c > '~' {
				t.Fatalf("byte %q in %q", c, wire)
			}
		}
		if back, ok := plainText(wire); !ok || back != text {
			t.Fatalf("%q is written %q and read %q", text, wire, back)
		}
		name := rapid.StringMatching(`(\*\.)?[a-z0-9_/*:-]{1,20}(\.[a-z0-9-]{1,20}){1,3}`).Draw(t, "name")
		if back, ok := plainName(wireName(name)); !ok || back != name {
			t.Fatalf("%q is written %q and read %q", name, wireName(name), back)
		}
	})
}

func TestReadingTextsOfOthers(t *testing.T) {
	t.Parallel()
	for in, want := range map[string]string{
		`"a"`:        "a",
		`""`:         "",
		``:           "",
		`"a" "b"`:    "ab",
		`"a""b"`:     "ab",
		` "a"	"b" `:  "ab",
		`a b`:        "ab",
		`"\"\\\101"`: `"\A`, // \101 is octal
		`"\9"`:       "9",
		`"a b"`:      "a b",
	} {
		if got, ok := plainText(in); !ok || got != want {
			t.Errorf("%s is read as %q %v, want %q", in, got, ok, want)
		}
	}
	// A quote or an escape sequence is incomplete.
	for _, in := range []string{`"`, `"a`, `"a\`, `a\`} {
		if got, ok := plainText(in); ok {
			t.Errorf("%s is read as %q, want a refusal", in, got)
		}
	}
	// A label contains a dot, a zero byte or a space, is empty, or has an invalid escape sequence.
	for _, in := range []string{`a\056b.example.`, `a\000.example.`, `a\040b.example.`, `..`, `a\9.example.`} {
		if got, ok := plainName(in); ok {
			t.Errorf("name %s is read as %q, want a refusal", in, got)
		}
	}
}

func TestAttributesAreSorted(t *testing.T) {
	t.Parallel()
	if !slices.IsSorted(attributes()) {
		t.Errorf("%q", attributes())
	}
}
