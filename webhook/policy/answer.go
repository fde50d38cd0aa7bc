package policy

import (
	"slices"
	"strings"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/claim/privateip"
	"github.com/spokedns/spokedns/webhook/policy/recordvalue"
	"github.com/spokedns/spokedns/webhook/policy/tree"
)

// answer contains the values of a name: IPv4 and IPv6 addresses, or one host name. Lists are canonical, sorted and without duplicates.
type answer struct {
	name    string // in decisions: the target's name, or the values
	v4, v6  []string
	host    []string // the host name, if there is one; a slice, like the targets of a record
	private bool     // at least one address may be private
	// target is set for a target of the configuration, of which it knows nothing but the settings. The lists only have the values in these.
	target *tree.Node
}

// parseAnswer parses addresses or one host name. On error, bad is the index of the invalid value.
func parseAnswer(texts []string) (a *answer, bad int, err error) {
	values, bad, err := recordvalue.ParseTargets(texts)
	if err != nil {
		return nil, bad, err
	}
	a = answerOf(values)
	a.name, a.private = strings.Join(values, ","), slices.ContainsFunc(values, isPrivate)
	return a, 0, nil
}

func (a *answer) isEmpty() bool { return len(a.v4)+len(a.v6)+len(a.host) == 0 }

// canChange reports whether the values can change without a change of the configuration or the objects.
func (a *answer) canChange() bool { return a.target != nil && !a.target.IsFixed() }

// usesOwn reports whether the values depend on those of the objects.
func (a *answer) usesOwn() bool { return a.target != nil && a.target.NeedsOwn() }

// equal reports whether both have the same values.
func (a *answer) equal(b *answer) bool {
	switch {
	case a == b || a == nil || b == nil:
		return a == b
	case a.isEmpty() && b.isEmpty():
		return a.name == b.name && a.target.HasSettingsOf(b.target)
	}
	return slices.Equal(a.v4, b.v4) && slices.Equal(a.v6, b.v6) && slices.Equal(a.host, b.host)
}

// values returns the values for one record type.
func (a *answer) values(typ string) []string {
	switch typ {
	case endpoint.RecordTypeA:
		return a.v4
	case endpoint.RecordTypeAAAA:
		return a.v6
	}
	return a.host
}

// isPrivate reports whether a target is a private address.
func isPrivate(target string) bool { return privateip.IsText(target) }

// sortedSet returns the values sorted and without duplicates, in place.
func sortedSet(values []string) []string {
	slices.Sort(values)
	return slices.Compact(values)
}
