package policy

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/program/pattern"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/setting"
)

// warnOfOpenKinds warns if a view drops Ingresses by their class, but publishes all objects of kinds that have no such class. sources are
// those of external-dns; none: they are unknown.
func (v View) warnOfOpenKinds(path string, sources []string, errs *setting.Errors) {
	first := slices.IndexFunc(v.Rules, func(r Rule) bool { return len(r.Match.IngressClasses) > 0 })
	dropsIngresses := func(r Rule) bool {
		return r.Action == Drop && (len(r.Match.IngressClasses) > 0 || slices.EqualFunc(r.Match.Kinds, []string{"ingress"}, strings.EqualFold))
	}
	if first < 0 || !slices.ContainsFunc(v.Rules[first:], dropsIngresses) {
		return
	}
	var open []string
	for _, kind := range claim.Kinds() {
		source := claim.Source(kind)
		switch {
		case len(sources) > 0 && !slices.Contains(sources, source) || !v.publishesAll(kind):
		case kind == "service":
			open = append(open, "all Services")
		case kind == "virtualservice" || strings.HasPrefix(source, "gateway-"):
			open = append(open, "all routes")
		}
	}
	if len(open) > 0 {
		errs.Add(fmt.Sprintf("%s.rules[%d].match.ingressClasses", path, first), strings.Join(v.Rules[first].Match.IngressClasses, ","),
			"view "+v.Name+" drops Ingresses by class, but publishes "+strings.Join(sorted(open), " and ")+", also internal ones; "+
				"match what it should publish by ingressClasses and gateways, and end with {action: drop}")
	}
}

// publishesAll reports whether no rule can drop an object of a kind without an ingress class, and the view publishes one that no rule
// names, also with an internal address.
func (v View) publishesAll(kind string) bool {
	const unnamed = "x--any--x"
	object, host := &claim.Claim{Ref: claim.Ref{Kind: kind, Namespace: unnamed}}, unnamed
	if kind != "service" {
		object.Gateways = []claim.Gateway{{Namespace: unnamed, Name: unnamed, Class: unnamed}}
	}
	if len(v.Zones) > 0 {
		zone, _ := backend.Name(v.Zones[0])
		host += "." + zone
	}
	for i, config := range v.Rules {
		r := compileRule(i, config, nil)
		switch {
		case len(r.kinds) > 0 && !pattern.Any(r.kinds, kind), len(r.ingress) > 0, r.selectsGateways() && kind == "service":
		case len(r.serviceTypes) > 0 && kind != "service":
		case r.action == Drop:
			return false
		case r.matchObject(&request{claim: object}, host) == yes && (r.action == Rewrite || len(r.cidrs) == 0):
			return r.action == Rewrite || v.Addresses == nil
		}
	}
	return v.Addresses == nil
}
