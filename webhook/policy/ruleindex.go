package policy

import (
	"slices"
	"strings"

	"github.com/spokedns/spokedns/internal/pattern"
)

// ruleIndex finds the rules of a view that can match a request. A cluster with a rule for each team or domain would otherwise compare each
// name with each rule. All lists have the indexes of rules, in ascending order.
type ruleIndex struct {
	all         []int
	byNamespace map[string][]int // the rules that list their namespaces
	byDomain    map[string][]int // of the others, those that only match hosts in some domains
	general     []int            // the rest
}

func indexRules(rules []rule) ruleIndex {
	x := ruleIndex{byNamespace: map[string][]int{}, byDomain: map[string][]int{}}
	for i := range rules {
		x.all = append(x.all, i)
		if !addByKeys(x.byNamespace, i, rules[i].namespaces, pattern.Pattern.End) && !addByKeys(x.byDomain, i, rules[i].hosts, domainOf) {
			x.general = append(x.general, i)
		}
	}
	return x
}

// addByKeys adds a rule under the key of each pattern, and reports whether all patterns have one.
func addByKeys(index map[string][]int, rule int, patterns []pattern.Pattern, keyOf func(pattern.Pattern) (string, bool)) bool {
	var keys []string
	for _, p := range patterns {
		key, hasKey := keyOf(p)
		if !hasKey {
			return false
		}
		keys = append(keys, key)
	}
	for _, key := range keys {
		index[key] = append(index[key], rule)
	}
	return len(keys) > 0
}

// domainOf returns a domain that contains all hosts that a pattern matches.
func domainOf(hosts pattern.Pattern) (domain string, found bool) {
	end, isWhole := hosts.End()
	if isWhole {
		return end, true
	}
	_, domain, found = strings.Cut(end, ".")
	return domain, found
}

// candidates returns the rules that may match an object in a namespace that requests a host.
func (x *ruleIndex) candidates(namespace, host string) []int {
	specific := slices.Clip(x.byNamespace[namespace])
	for rest, hasMore := host, len(x.byDomain) > 0; hasMore; _, rest, hasMore = strings.Cut(rest, ".") {
		specific = append(specific, x.byDomain[rest]...)
	}
	if len(specific) == 0 {
		return x.general
	}
	found := slices.Concat(specific, x.general)
	slices.Sort(found)
	return slices.Compact(found)
}

// candidateRules returns the indexes of the rules that may match the request, now or before an edit.
func (req *requestInView) candidateRules() []int {
	if req.missing == namespaceMissing || len(req.host.run.danglingEdits) > 0 {
		return req.view.index.all
	}
	return req.view.index.candidates(req.claim.Namespace, req.host.name)
}
