package policy

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/program/pattern"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/internal/spelling"
	"github.com/spokedns/spokedns/webhook/setting"
)

// Doubts returns warnings, as setting.Error values: settings that are probably mistakes, but that earlier releases accepted. The rest of
// the configuration works. A rule for an unknown kind matches nothing, and names that are rewritten to an invalid address are kept
// unchanged.
func (c Config) Doubts() []error {
	var errs setting.Errors
	for i, v := range c.Views {
		path := fmt.Sprintf("views[%d]", i)
		for j, z := range v.Zones {
			if name, err := backend.Name(z); err == nil && !isHost(name) {
				errs.Add(fmt.Sprintf("%s.zones[%d]", path, j), z, "must be the name of a zone, for example example.org")
			}
		}
		for j, r := range v.Rules {
			field := fmt.Sprintf("%s.rules[%d]", path, j)
			r.Match.warnings(field+".match", &errs)
			static, allowed := c.Targets[r.Target].Static, v.Addresses.compile()
			if len(static) > 0 && !allowed.allowsAny(static) {
				errs.Add(field+".target", r.Target, "has no address that addresses: "+allowed.text+" allows, so the rule publishes none")
			}
		}
		v.warnOfOpenKinds(path, c.Filters.Sources, &errs)
	}
	for _, name := range slices.Sorted(maps.Keys(c.Targets)) {
		static := c.Targets[name].Static
		if _, bad, err := parseAnswer(static); err != nil {
			errs.Add(fmt.Sprintf("targets.%s.static[%d]", name, bad), static[bad], err.Error())
		}
	}
	return errs
}

func (t Match) warnings(path string, errs *setting.Errors) {
	for i, k := range t.Kinds {
		if want := unknownKind(k); want != "" {
			errs.Add(fmt.Sprintf("%s.kinds[%d]", path, i), k, want)
		}
	}
	for _, list := range []struct {
		field  string
		values []string
	}{{"namespaces", t.Namespaces}, {"ingressClasses", t.IngressClasses}, {"gatewayClasses", t.GatewayClasses}} {
		for i, name := range list.values {
			switch field := fmt.Sprintf("%s.%s[%d]", path, list.field, i); {
			case strings.HasPrefix(name, "!"):
				errs.Add(field, name, `never matches, because "!" does not negate; add a rule for `+name[1:]+", and then one for all others")
			case strings.Contains(name, ","):
				errs.Add(field, name, "never matches, because no name has a comma; must be a list: ["+strings.ReplaceAll(name, ",", ", ")+"]")
			}
		}
	}
	for i, h := range t.Hosts {
		if !matchesHosts(h) {
			errs.Add(fmt.Sprintf("%s.hosts[%d]", path, i), h, errHostGlob.Error())
		}
	}
}

// warnOfOpenKinds warns if a view drops an ingress class, but publishes all objects of kinds that have no such class. sources are those of
// external-dns; none: they are unknown.
func (v View) warnOfOpenKinds(path string, sources []string, errs *setting.Errors) {
	drop := slices.IndexFunc(v.Rules, func(r Rule) bool { return r.Action == Drop && len(r.Match.IngressClasses) > 0 })
	if drop < 0 {
		return
	}
	var open []string
	for _, kind := range claim.Kinds() {
		source := claim.Source(kind)
		what := "all routes"
		if kind == "service" {
			what = "all Services"
		}
		classless := kind == "service" || kind == "virtualservice" || strings.HasPrefix(source, "gateway-")
		if classless && (len(sources) == 0 || slices.Contains(sources, source)) && v.publishesAll(kind) {
			open = append(open, what)
		}
	}
	if len(open) > 0 {
		errs.Add(fmt.Sprintf("%s.rules[%d].match.ingressClasses", path, drop), strings.Join(v.Rules[drop].Match.IngressClasses, ","),
			fmt.Sprintf("view %s drops this class, but publishes %s, also internal ones; "+
				"match what it should publish by ingressClasses and gateways, and end with {action: drop}",
				v.Name, strings.Join(sorted(open), " and ")))
	}
}

// publishesAll reports whether the view publishes all objects of a kind without an ingress class, whatever their addresses are.
func (v View) publishesAll(kind string) bool {
	for _, r := range v.Rules {
		m := r.Match
		otherKind := len(m.Kinds) > 0 && !slices.ContainsFunc(m.Kinds, func(k string) bool { return pattern.Parse(claim.KindOf(k)).Match(kind) })
		if otherKind || len(m.IngressClasses) > 0 || kind == "service" && len(m.Gateways)+len(m.GatewayClasses) > 0 {
			continue
		}
		if m.Kinds = nil; r.Action == Drop || m.empty() {
			return r.Action == Rewrite || r.Action == Keep && v.Addresses == nil
		}
	}
	return v.Addresses == nil
}

// kinds returns the values that external-dns's sources write into the label "resource", and the name "crd" for one of them.
func kinds() []string {
	return append(claim.Kinds(), "dnsendpoint", "node", "pod", "host", "httpproxy", "proxy", "route", "routegroup", "tcpingress",
		"f5-virtualserver", "f5-transportserver")
}

// unknownKind returns what is wrong with a kind that no source has; "" if the kind is valid.
func unknownKind(kind string) string {
	known, bare := kinds(), strings.ToLower(kind)
	if slices.Contains(known, bare) || strings.Contains(bare, "*") {
		return ""
	}
	want := "no source of external-dns has this kind, except unstructured"
	for _, source := range []string{"gateway-", "istio-", "openshift-", "contour-", "kong-", "skipper-", "ambassador-", "gloo-"} {
		bare = strings.TrimPrefix(bare, source)
	}
	if slices.Contains(known, "f5-"+bare) {
		return want + "; did you mean f5-" + bare + "?"
	}
	if meant := spelling.Nearest(bare, known); meant != "" && spelling.Edits(bare, meant) <= 2 {
		want += "; did you mean " + meant + "?"
	}
	return want
}
