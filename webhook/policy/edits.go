package policy

import (
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/labels"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/internal/ruleedit"
	"github.com/spokedns/spokedns/webhook/setting"
)

// Edits compares the rules with earlier ones, and returns the value for Facts.Dangling. It exists for package view.
func (p *Policy) Edits(earlier ruleedit.Memory, claims claim.Facts) ([]ruleedit.Dangling, ruleedit.Memory) {
	return earlier.Compare(p.selections, &inventory{p, claims})
}

// Misspelled returns the values in rules, filters and grants that are probably typing errors. It exists for doctor.
func (c Config) Misspelled(claims claim.Facts) []ruleedit.Dangling {
	selections := c.selections()
	for i, g := range c.Names.Allow {
		conditions := conditionsOf(Match{Namespaces: g.Namespaces})
		selections = append(selections, ruleedit.Rule{View: "*", Path: fmt.Sprintf("names.allow[%d]", i), Conditions: conditions})
	}
	return ruleedit.Misspelled(selections, &inventory{compile(c), claims})
}

// FormerKeys returns the keys of the labels and annotations that only earlier rules read. Edits needs them.
func (p *Policy) FormerKeys(earlier ruleedit.Memory) (keys []string) {
	for _, selection := range earlier.Accepted {
		r := compileSelection(selection)
		keys = append(keys, slices.DeleteFunc(keysOf(r.labels, r.selectors.labels, r.selectors.gatewayLabels), p.ReadsLabel)...)
		keys = append(keys, slices.DeleteFunc(keysOf(r.annotations, r.selectors.annotations), p.ReadsAnnotation)...)
	}
	return sorted(keys)
}

func keysOf(pairs []pair, selectors ...labels.Selector) (keys []string) {
	for _, p := range pairs {
		keys = append(keys, p.key)
	}
	for _, s := range selectors {
		requirements, _ := s.Requirements()
		for _, r := range requirements {
			keys = append(keys, r.Key())
		}
	}
	return keys
}

// compileSelection compiles a rule. A stored one can be invalid, and then matches nothing.
func compileSelection(r ruleedit.Rule) *rule {
	match := settingsOf[Match](r)
	var errs setting.Errors
	match.validate("", &errs)
	if len(errs) > 0 {
		match = Match{Kinds: []string{"invalid"}}
	}
	return new(compileRule(r.Index, Rule{Match: match, Action: Action(r.Action)}, nil))
}

// danglingEdit is a compiled ruleedit.Dangling.
type danglingEdit struct {
	ruleedit.Dangling
	former *rule
}

func compileEdits(all []ruleedit.Dangling) (edits []danglingEdit) {
	for _, d := range all {
		edits = append(edits, danglingEdit{d, compileSelection(d.Former)})
	}
	return edits
}

// matchFormer returns whether the rule may have been meant for a request, which is at most maybe.
func (e *danglingEdit) matchFormer(req *request, host string, recs []rec) certainty {
	if !canHave(req.claim.Kind, e.Field) {
		return no
	}
	return min(maybe, e.former.match(req, host, recs))
}

// canHave reports whether any value of a field of Match or Filters could select an object of a kind.
func canHave(kind, field string) bool {
	hasClass, hasGateways := classes(kind)
	switch {
	case field == "ingressClasses":
		return hasClass
	case field == "serviceTypes":
		return kind == "service"
	case strings.HasPrefix(field, "gateway"):
		return hasGateways
	}
	return true
}

// matchEdited is rule.match for the current host. A rule with a dangling edit may also match the objects of its former version.
func (r *run) matchEdited(v *view, edited *rule, req *request) certainty {
	result := edited.match(req, r.name, r.recsInView)
	for i := range r.edits {
		e := &r.edits[i]
		if e.Rule.View != v.name || e.Rule.Index != edited.index {
			continue
		}
		if former := e.matchFormer(req, r.name, r.recsInView); former > result {
			result, req.danglingEdit = former, e
		}
	}
	return result
}

// inventory implements ruleedit.Objects.
type inventory struct {
	policy *Policy
	claims claim.Facts
}

// requests yields each object with each of its hosts.
func (in *inventory) requests() iter.Seq2[*request, string] {
	return func(yield func(*request, string) bool) {
		for c := range claim.All(in.claims) {
			for _, host := range slices.Concat(c.Hosts, c.Unserved) {
				req := request{claim: c, targets: c.TargetsOf(host)}
				req.awaited = in.policy.awaitedGateways(&req, host)
				if !yield(&req, host) {
					return
				}
			}
		}
	}
}

func (in *inventory) has(is func(req *request, host string) bool) bool {
	for req, host := range in.requests() {
		if is(req, host) {
			return true
		}
	}
	return false
}

// selector returns whether a rule certainly matches a request, or whether filters select it.
func selector(r ruleedit.Rule) func(req *request, host string) bool {
	if r.View != "" {
		compiled := compileSelection(r)
		return func(req *request, host string) bool { return compiled.match(req, host, nil) == yes }
	}
	settings := settingsOf[Filters](r)
	settings.ListenerSets = true
	filtering := &Policy{filters: settings.compile()}
	return func(req *request, host string) bool {
		isConcerned := len(r.Conditions) != 1 || canHave(req.claim.Kind, r.Conditions[0].Field)
		return isConcerned && filtering.FilteredBy(req.claim, host) == ""
	}
}

// Selects implements ruleedit.Objects.
func (in *inventory) Selects(r ruleedit.Rule) bool {
	return slices.ContainsFunc(r.Values("kinds"), in.isUnwatched) || in.has(selector(r))
}

// isUnwatched reports whether external-dns may have objects of a kind that the webhook never reads, such as pods.
func (in *inventory) isUnwatched(word string) bool {
	kind := claim.KindOf(word)
	if in.claims == nil || !slices.Contains(kinds(), kind) || slices.Contains(claim.Kinds(), kind) {
		return false
	}
	isWatched, _ := in.claims.Watched(kind)
	return !isWatched
}

// Affects implements ruleedit.Objects.
func (in *inventory) Affects(d ruleedit.Dangling) bool {
	isUnreadable := func(kind string) bool { return canHave(kind, d.Field) && claim.LastKnown(in.claims, kind) != nil }
	if slices.ContainsFunc(slices.Concat(claim.Kinds(), claim.OptionalKinds()), isUnreadable) {
		return true
	}
	if d.IsOfFilters() {
		before, now := selector(d.Former), selector(d.Rule)
		return in.has(func(req *request, host string) bool { return before(req, host) && !now(req, host) })
	}
	edit := danglingEdit{d, compileSelection(d.Former)}
	upToEdited := in.policy.view(d.Rule.View).rules[:d.Rule.Index+1]
	return in.has(func(req *request, host string) bool {
		applies := func(r rule) bool { return r.match(req, host, nil) == yes }
		return edit.matchFormer(req, host, nil) > no && !slices.ContainsFunc(upToEdited, applies)
	})
}

// Values implements ruleedit.Objects.
func (in *inventory) Values(field string) []string {
	found := map[string]bool{}
	for c := range claim.All(in.claims) {
		for _, value := range valuesOf(c, field) {
			found[value] = true
		}
	}
	delete(found, "")
	return slices.Sorted(maps.Keys(found))
}

// valuesOf returns values of a field of Match that select an object.
func valuesOf(c *claim.Claim, field string) (values []string) {
	switch field {
	case "namespaces":
		return []string{c.Namespace}
	case "ingressClasses":
		return []string{c.IngressClass}
	case "gatewayClasses":
		return c.GatewayClasses
	case "labels", "labelFilter":
		return textsOf(c.Labels)
	case "annotations", "annotationFilter":
		return textsOf(c.Annotations)
	case "gateways":
		for _, g := range c.Gateways {
			values = append(values, g.Namespace+"/"+g.Name)
			for _, listener := range g.Listeners {
				values = append(values, g.Namespace+"/"+g.Name+"/"+listener)
			}
		}
	}
	return values
}
