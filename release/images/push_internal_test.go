package images

import (
	"testing"

	v1 "github.com/google/go-containerregistry/pkg/v1"
)

func TestTheTagChangesWithEachImage(t *testing.T) {
	tag := func(one, other string) string {
		return tagOf("1.2.3-dirty", []Image{{Digest: v1.Hash{Hex: one}}, {Digest: v1.Hash{Hex: other}}})
	}
	if got := tag("a", "b"); got != "1.2.3-dirty-fb8e20fc" || got == tag("a", "c") || got == tag("c", "b") {
		t.Errorf("the tags are %s, %s and %s", got, tag("a", "c"), tag("c", "b"))
	}
}
