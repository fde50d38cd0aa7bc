package policy

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/internal/pattern"
)

func TestTheIndexOmitsNoMatchingRule(t *testing.T) {
	patterns := rapid.Map(rapid.SliceOfN(rapid.StringMatching(`[ab.*]{0,4}`), 0, 2), pattern.ParseAll)
	rules := rapid.SliceOfN(rapid.Custom(func(t *rapid.T) rule {
		return rule{namespaces: patterns.Draw(t, "namespaces"), hosts: patterns.Draw(t, "hosts")}
	}), 1, 20)
	rapid.Check(t, func(t *rapid.T) {
		all, namespace, host := rules.Draw(t, "rules"), rapid.StringMatching(`[ab]{0,2}`).Draw(t, "namespace"),
			rapid.StringMatching(`[ab.]{1,4}`).Draw(t, "host")
		index := indexRules(all)
		found := index.candidates(namespace, host)
		for i := range all {
			matches := all[i].matchesHost(host) && (len(all[i].namespaces) == 0 || pattern.Any(all[i].namespaces, namespace))
			if matches && !slices.Contains(found, i) || !slices.IsSorted(found) {
				t.Fatalf("rule %d matches: %t, and the candidates are %v", i, matches, found)
			}
		}
	})
}

func TestTheIndexOmitsTheRulesOfOtherTeamsAndDomains(t *testing.T) {
	of := func(texts ...string) []pattern.Pattern { return pattern.ParseAll(texts) }
	index := indexRules([]rule{
		{namespaces: of("blog")}, {hosts: of("*.example.net")}, {hosts: of("*-dev.example.org")}, {namespaces: of("team-*")},
		{namespaces: of("blog", "shop")}, {hosts: of("api.example.org")}, {},
	})
	if got, want := index.candidates("shop", "www.example.org"), []int{2, 3, 4, 6}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
