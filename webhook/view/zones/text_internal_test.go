package zones

import (
	"maps"
	"testing"
	"unicode/utf8"

	"pgregory.net/rapid"
	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/ownership"
)

// FuzzText checks that each TXT value has one target, which is valid in JSON and is converted back to the same value.
func FuzzText(f *testing.F) {
	for _, s := range []string{"", `"`, `""`, "a", "\xff", `\`, `"a" "b"`, "\"\\\x00é"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if ownership.Of(text) != "" {
			return // TestOwnerIDsAreReadAsWritten covers ownership records
		}
		target := targetOf(text)
		if got := textOf(target); got != text {
			t.Fatalf("textOf(targetOf(%q)) = %q by way of %q", text, got, target)
		}
		if !utf8.ValidString(target) {
			t.Fatalf("target %q of %q is not UTF-8", target, text)
		}
		if once := targetOf(textOf(text)); targetOf(textOf(once)) != once {
			t.Fatalf("%q is not canonical after one round: %q", text, once)
		}
	})
}

// TestOwnerIDsAreReadAsWritten checks that external-dns reads the owner ID that it has written, whatever quotes it contains.
func TestOwnerIDsAreReadAsWritten(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		labels := endpoint.Labels{endpoint.OwnerLabelKey: rapid.StringMatching(`["']{0,2}[a-z0-9 =\\-]{1,8}["']{0,2}`).Draw(t, "owner")}
		if rapid.Bool().Draw(t, "with an object") {
			labels[endpoint.ResourceLabelKey] = "ingress/a/www"
		}
		const withQuotes = true
		text := textOf(labels.SerializePlain(withQuotes))
		if owner := ownership.Of(text); owner != labels[endpoint.OwnerLabelKey] {
			t.Errorf("the owner of %s is %s", text, owner)
		}
		if got, err := endpoint.NewLabelsFromStringPlain(targetOf(text)); err != nil || !maps.Equal(got, labels) {
			t.Errorf("external-dns reads %v from %s, %v", got, text, err)
		}
	})
}
