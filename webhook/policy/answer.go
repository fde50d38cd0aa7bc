package policy

import (
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/claim/privateip"
	"github.com/spokedns/spokedns/webhook/policy/recordvalue"
	"github.com/spokedns/spokedns/webhook/policy/tree"
)

// answer is what a rule or an annotation rewrites a name to.
type answer struct {
	tree.Value            // as far as the settings have it
	name       string     // in decisions: the target's name, or the values
	private    bool       // at least one address may be private
	target     *tree.Node // set for a target of the configuration; it knows nothing but the settings
}

// parseAnswer parses addresses or one host name. On error, bad is the index of the invalid value.
func parseAnswer(texts []string) (a *answer, bad int, err error) {
	values, bad, err := recordvalue.ParseTargets(texts)
	return &answer{Value: tree.ValueOf(values), name: strings.Join(values, ","), private: slices.ContainsFunc(values, isPrivate)}, bad, err
}

// canChange reports whether the values can change without a change of the configuration or the objects.
func (a *answer) canChange() bool { return a.target != nil && !a.target.IsFixed() }

// usesOwn reports whether the values depend on those of the objects.
func (a *answer) usesOwn() bool { return a.target != nil && a.target.NeedsOwn() }

// equal reports whether both have the same values.
func (a *answer) equal(b *answer) bool {
	switch {
	case a == b || a == nil || b == nil:
		return a == b
	case a.IsEmpty() && b.IsEmpty():
		return a.name == b.name && a.target.HasSettingsOf(b.target)
	}
	return a.Equals(&b.Value)
}

// isPrivate reports whether a target is a private address.
func isPrivate(target string) bool { return privateip.IsText(target) }

// sortedSet returns the values sorted and without duplicates, in place.
func sortedSet(values []string) []string {
	slices.Sort(values)
	return slices.Compact(values)
}
