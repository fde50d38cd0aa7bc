package policy

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/internal/pattern"
	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/internal/source"
	"github.com/spokedns/spokedns/internal/spelling"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy/recordvalue"
)

// Doubts returns warnings, as setting.Error values: settings that are probably mistakes, but that earlier releases accepted. The rest of
// the configuration works. A rule for an unknown kind matches nothing, and names that are rewritten to an invalid address are kept
// unchanged.
func (c Config) Doubts() []error {
	var errs setting.Errors
	for i, v := range c.Views {
		path := fmt.Sprintf("views[%d]", i)
		for j, z := range v.Zones {
			if name, err := backend.Name(z); err == nil && !recordvalue.IsHost(name) {
				errs.Add(fmt.Sprintf("%s.zones[%d]", path, j), z, "must be the name of a zone, for example example.org")
			}
		}
		allowed := v.Addresses.compile()
		for j, r := range v.Rules {
			field := fmt.Sprintf("%s.rules[%d]", path, j)
			r.Match.warnings(field+".match", &errs)
			if static := c.Targets[r.Target].Static; len(static) > 0 && !allowed.allowsAny(static) {
				errs.Add(field+".target", r.Target, "has no address that addresses: "+allowed.text+" allows, so the rule publishes none")
			}
		}
		v.warnOfOpenKinds(path, c.Filters.Sources, &errs)
		v.warnOfUnreadSources(path, c.Filters.Sources, &errs)
	}

	for _, name := range slices.Sorted(maps.Keys(c.Targets)) {
		c.Targets.Doubts(name, &errs)
	}
	return errs
}

func (m Match) warnings(path string, errs *setting.Errors) {
	for i, k := range m.Kinds {
		if problem := unknownKind(k); problem != "" {
			errs.Add(fmt.Sprintf("%s.kinds[%d]", path, i), k, problem)
		}
	}
	for _, list := range []struct {
		field  string
		values []string
	}{{"namespaces", m.Namespaces}, {"ingressClasses", m.IngressClasses}, {"gatewayClasses", m.GatewayClasses}} {
		for i, name := range list.values {
			field := fmt.Sprintf("%s.%s[%d]", path, list.field, i)
			switch {
			case strings.HasPrefix(name, "!"):
				errs.Add(field, name, `never matches, because "!" does not negate; add a rule for `+name[1:]+", and then one for all others")
			case strings.Contains(name, ","):
				errs.Add(field, name, "never matches, because no name has a comma; must be a list: ["+strings.ReplaceAll(name, ",", ", ")+"]")
			}
		}
	}

	for i, h := range m.Hosts {
		if !matchesHosts(h) {
			errs.Add(fmt.Sprintf("%s.hosts[%d]", path, i), h, errHostGlob.Error())
		}
	}
}

// kinds returns the kinds of external-dns's sources, and "dnsendpoint", which is another name for "crd".
func kinds() []string {
	return append(source.Kinds(source.Required, source.Optional, source.Unread), "dnsendpoint")
}

// maxTypos is the number of edits up to which a word counts as a misspelling of another word.
const maxTypos = 2

// unknownKind returns what is wrong with a kind that no source has; "" if the kind is valid.
func unknownKind(kind string) string {
	known := kinds()
	bare := strings.ToLower(kind)
	if slices.Contains(known, bare) || strings.Contains(bare, "*") {
		return ""
	}
	problem := "no source of external-dns has this kind, except unstructured"
	// The name of a source, such as gateway-httproute, may have been used instead of its kind, httproute.
	for _, prefix := range []string{"gateway-", "istio-", "openshift-", "contour-", "kong-", "skipper-", "ambassador-", "gloo-"} {
		bare = strings.TrimPrefix(bare, prefix)
	}
	if slices.Contains(known, "f5-"+bare) {
		return problem + "; did you mean f5-" + bare + "?"
	}
	if meant := spelling.Nearest(bare, known); meant != "" && spelling.Edits(bare, meant) <= maxTypos {
		problem += "; did you mean " + meant + "?"
	}
	return problem
}

// warnOfUnreadSources warns of the first rule that needs the labels or annotations of objects that the webhook cannot read.
func (v View) warnOfUnreadSources(path string, sources []string, errs *setting.Errors) {
	for _, name := range sources {
		s := source.Named(name)
		if s.Support != source.Unread || s.Kinds == nil {
			continue
		}
		object, host := v.exampleObject(s.Kinds[0])
		for i := range v.Rules {
			r := compileRule(i, v.Rules[i], nil)
			match := r.matchObject(&request{claim: object, missing: kindUnwatched}, host)
			if match == maybe {
				errs.Add(fmt.Sprintf("%s.rules[%d].match", path, i), "", "has labels or annotations, but the webhook does not read "+
					"the objects of source "+name+", so their names can be held; list the other kinds in match.kinds")
			}
			if match >= maybe {
				break
			}
		}
	}
}

// warnOfOpenKinds warns if a view drops Ingresses by their class, but publishes all objects of kinds that have no such class. sources are
// those of external-dns; the list is empty if they are unknown.
func (v View) warnOfOpenKinds(path string, sources []string, errs *setting.Errors) {
	firstByClass := slices.IndexFunc(v.Rules, func(r Rule) bool { return len(r.Match.IngressClasses) > 0 })
	dropsIngresses := func(r Rule) bool {
		selectsIngresses := len(r.Match.IngressClasses) > 0 || slices.EqualFunc(r.Match.Kinds, []string{"ingress"}, strings.EqualFold)
		return r.Action == Drop && selectsIngresses && r.Origin == "" // the advice is about written rules
	}
	if firstByClass < 0 || !slices.ContainsFunc(v.Rules[firstByClass:], dropsIngresses) {
		return
	}

	unrestricted := v.unrestrictedObjects(sources)
	if len(unrestricted) > 0 {
		field := fmt.Sprintf("%s.rules[%d].match.ingressClasses", path, firstByClass)
		errs.Add(field, strings.Join(v.Rules[firstByClass].Match.IngressClasses, ","),
			"view "+v.Name+" drops Ingresses by class, but publishes "+strings.Join(sortedSet(unrestricted), " and ")+", also internal ones; "+
				"match what it should publish by ingressClasses and gateways, and end with {action: drop}")
	}
}

// unrestrictedObjects returns "all Services" or "all routes" for each such kind that external-dns reads and the view publishes entirely.
func (v View) unrestrictedObjects(sources []string) []string {
	var unrestricted []string
	for _, kind := range claim.Kinds() {
		source := claim.Source(kind)
		isRead := len(sources) == 0 || slices.Contains(sources, source)
		if !isRead || !v.publishesAll(kind) {
			continue
		}
		switch {
		case kind == "service":
			unrestricted = append(unrestricted, "all Services")
		case kind == "virtualservice" || strings.HasPrefix(source, "gateway-"):
			unrestricted = append(unrestricted, "all routes")
		}
	}
	return unrestricted
}

// publishesAll reports whether the view publishes all objects of a kind that has no ingress class: no rule can drop such an object,
// and it is published even if no rule names it and its address is internal.
func (v View) publishesAll(kind string) bool {
	object, host := v.exampleObject(kind)
	allowsAllAddresses := v.Addresses == nil
	for i, config := range v.Rules {
		r := compileRule(i, config, nil) // without targets, which do not affect what a rule matches
		if !r.canMatchClassless(kind) {
			continue
		}
		if r.action == Drop {
			return false
		}
		// A rule that keeps only some address ranges is assumed to select public ones, so later rules decide about internal objects.
		mayPublishInternal := r.action == Rewrite || len(r.cidrs) == 0
		matchesEveryObject := r.matchObject(&request{claim: object}, host) == yes
		if matchesEveryObject && mayPublishInternal {
			return r.action == Rewrite || allowsAllAddresses // after a rewrite, the object's own address does not matter
		}
	}
	return allowsAllAddresses // without a matching rule, the object keeps its own address
}

// exampleObject returns an object and its host, on which rules can be tried. Only a wildcard matches their names.
func (v View) exampleObject(kind string) (*claim.Claim, string) {
	const unnamed = "x--any--x"
	object := &claim.Claim{Ref: claim.Ref{Kind: kind, Namespace: unnamed}}
	host := unnamed
	if kind != "service" {
		object.Gateways = []claim.Gateway{{Namespace: unnamed, Name: unnamed, Class: unnamed}}
	}
	if len(v.Zones) > 0 {
		zone, _ := backend.Name(v.Zones[0])
		host += "." + zone
	}
	return object, host
}

// canMatchClassless reports whether the rule can match any object of a kind that has no ingress class.
func (r *rule) canMatchClassless(kind string) bool {
	isForOtherKinds := len(r.kinds) > 0 && !pattern.Any(r.kinds, kind)
	if isForOtherKinds || len(r.ingressClasses) > 0 {
		return false
	}
	if kind == "service" {
		return !r.selectsGateways()
	}
	return len(r.serviceTypes) == 0 && (r.internal == nil || !*r.internal)
}
