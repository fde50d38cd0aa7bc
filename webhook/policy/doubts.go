package policy

import (
	"fmt"
	"maps"
	"slices"
	"strings"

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
		allowed := v.Addresses.compile()
		for j, r := range v.Rules {
			field := fmt.Sprintf("%s.rules[%d]", path, j)
			r.Match.warnings(field+".match", &errs)
			if static := c.Targets[r.Target].Static; len(static) > 0 && !allowed.allowsAny(static) {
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
