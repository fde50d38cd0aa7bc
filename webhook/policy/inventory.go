package policy

import (
	"iter"
	"maps"
	"slices"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy/ruleedit"
)

// inventory implements ruleedit.Objects: it tries rules on the cluster's objects, to find edits after which a value selects nothing.
type inventory struct {
	policy *Policy
	claims claim.Facts
}

// requests yields each object with each of its hosts, including the unserved ones: those of a Route that no Gateway accepts now.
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

// certainlyMatchesRequest reports whether the object alone shows that the rule applies, without any records from external-dns.
func (r *rule) certainlyMatchesRequest(req *request, host string) bool {
	var noRecords []rec
	return r.match(req, host, noRecords) == yes
}

func (in *inventory) anyMatches(matches func(req *request, host string) bool) bool {
	for req, host := range in.requests() {
		if matches(req, host) {
			return true
		}
	}
	return false
}

// matcherOf returns a function that reports whether r selects a request. r stands either for a rule of a view, or for the setting
// externalDNSFilters, whose edits are checked in the same way.
func matcherOf(r ruleedit.Rule) func(req *request, host string) bool {
	if isRuleOfView := r.View != ""; isRuleOfView {
		return compileSelection(r).certainlyMatchesRequest
	}

	settings := settingsOf[Filters](r)
	settings.ListenerSets = true // the conditions do not store this setting, so it must exclude nothing
	filtering := &Policy{filters: settings.compile()}
	return func(req *request, host string) bool {
		// A filter such as ingressClasses lets all Services pass, which does not show that its value selects anything.
		isOnlyForOtherKinds := len(r.Conditions) == 1 && !canHave(req.claim.Kind, r.Conditions[0].Field)
		if isOnlyForOtherKinds {
			return false
		}
		excludingFilter := filtering.FilteredBy(req.claim, host)
		return excludingFilter == ""
	}
}

// Selects reports whether a rule selects any object. That is assumed if it names a kind that the webhook does not read.
func (in *inventory) Selects(r ruleedit.Rule) bool {
	return slices.ContainsFunc(r.Values("kinds"), in.isUnwatched) || in.policy.selectsListedHost(r) || in.anyMatches(matcherOf(r))
}

// isUnwatched reports whether external-dns may have objects of a kind that the webhook never reads, such as pods.
func (in *inventory) isUnwatched(kindInRule string) bool {
	kind := claim.KindOf(kindInRule)
	isKindOfExternalDNS := slices.Contains(kinds(), kind)
	isReadByDefault := slices.Contains(claim.Kinds(), kind)
	if in.claims == nil || !isKindOfExternalDNS || isReadByDefault {
		return false
	}
	isWatched, _ := in.claims.Watched(kind)
	return !isWatched
}

// Affects reports whether an edit may have taken an object out of its rule, or out of the filters.
// The edit has turned d.Former into d.Rule, whose condition on d.Field selects no object.
func (in *inventory) Affects(d ruleedit.Dangling) bool {
	if in.claims == nil {
		return false
	}
	for kind := range whyUnreadable(in.claims) {
		if canHave(kind, d.Field) {
			return true // one of the unreadable objects may be affected
		}
	}
	return in.anyMatches(in.isAffectedBy(d))
}

// isAffectedBy returns a function that reports whether an edit may change what is published for a request.
func (in *inventory) isAffectedBy(d ruleedit.Dangling) func(req *request, host string) bool {
	switch {
	case d.IsOfTarget():
		return func(req *request, host string) bool { return in.isRuleOf(d.Rule, req, host) }
	case d.IsOfFilters():
		before, now := matcherOf(d.Former), matcherOf(d.Rule)
		return func(req *request, host string) bool { return before(req, host) && !now(req, host) }
	}

	// An object has lost its rule if the former version may match it, and neither the edited rule nor one before it does.
	edit := compileEdit(d)
	upToEdited := in.policy.view(d.Rule.View).rules[:d.Rule.Index+1]
	return func(req *request, host string) bool {
		var noRecords []rec
		mayHaveMatched := edit.matchFormer(req, host, noRecords) > no // any certainty but no
		matchesNow := func(r rule) bool { return r.certainlyMatchesRequest(req, host) }
		return mayHaveMatched && !slices.ContainsFunc(upToEdited, matchesNow)
	}
}

// isRuleOf reports whether a rule is the first of its view that certainly matches a request.
func (in *inventory) isRuleOf(r ruleedit.Rule, req *request, host string) bool {
	return slices.IndexFunc(in.policy.view(r.View).rules, func(r rule) bool { return r.certainlyMatchesRequest(req, host) }) == r.Index
}

// Values returns the values that the objects have for a field of Match, sorted.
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
