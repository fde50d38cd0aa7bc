package pattern_test

import (
	"testing"

	"github.com/spokedns/spokedns/internal/pattern"
)

func TestMatch(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		pattern, text string
		want          bool
	}{
		{pattern: "a", text: "a", want: true},
		{pattern: "a", text: "ab", want: false},
		{pattern: "", text: "", want: true},
		{pattern: "", text: "a", want: false},
		{pattern: "*", text: "", want: true},
		{pattern: "*", text: "a.b", want: true},
		{pattern: "*.example.org", text: "a.b.example.org", want: true},
		{pattern: "*.example.org", text: "example.org", want: false},
		{pattern: "*.example.org", text: "*.example.org", want: true},
		{pattern: "a*b*c", text: "abc", want: true},
		{pattern: "a*b*c", text: "a-b-b-c", want: true},
		{pattern: "a*b*c", text: "acb", want: false},
		{pattern: "ab*ba", text: "aba", want: false},
	} {
		if got := pattern.Parse(c.pattern).Match(c.text); got != c.want {
			t.Errorf("%q matches %q: %t, want %t", c.pattern, c.text, got, c.want)
		}
	}
	if !pattern.Parse("*").Everything() || pattern.Parse("*a").Everything() || pattern.Parse("").Everything() {
		t.Error("only * must match everything")
	}
	if got := pattern.In("shop", "{{namespace}}.{{ namespace }}.org"); got != "shop.shop.org" {
		t.Errorf("got %s", got)
	}
}
