package policy

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/policy/recordvalue"
	"github.com/spokedns/spokedns/webhook/policy/tree"
)

// Validate returns all mistakes in the configuration, as joined setting.Error values.
func (c Config) Validate() error {
	var errs setting.Errors
	if len(c.Views) == 0 {
		errs.Add("views", "", "must contain at least one view")
	}
	seen := map[string]int{}
	for i, v := range c.Views {
		path := fmt.Sprintf("views[%d]", i)
		if first, dup := seen[v.Name]; dup && v.Name != "" {
			errs.Add(path+".name", v.Name, fmt.Sprintf("views[%d] has this name already; must be another one", first))
		} else {
			seen[v.Name] = i
		}
		v.validate(path, c.Targets, &errs)
	}

	c.Names.validate("names", &errs)
	c.Filters.validate(&errs)
	for _, name := range slices.Sorted(maps.Keys(c.Targets)) {
		if !isWord(name) || name == string(Keep) {
			errs.Add("targets", name, `must be a name of lower-case letters, digits, "-" and "_" that is not "keep"`)
		}
		c.Targets.Validate(name, &errs)
	}
	return errors.Join(errs...)
}

func (v View) validate(path string, targets tree.Targets, errs *setting.Errors) {
	if !isWord(v.Name) {
		errs.Add(path+".name", v.Name, `must be a name of lower-case letters, digits, "-" and "_"`)
	}
	zones := make([]string, len(v.Zones))
	for i, z := range v.Zones {
		field := fmt.Sprintf("%s.zones[%d]", path, i)
		name, err := backend.Name(z)
		if err != nil || strings.Contains(name, "*") {
			errs.Add(field, z, "must be the name of a zone, for example example.org")
			continue
		}
		zones[i] = name
		for j, other := range zones[:i] {
			if name == other {
				errs.Add(field, z, fmt.Sprintf("zones[%d] is the same zone; remove one", j))
			}
		}
	}

	validateTTL(path+".ttl", v.TTL, errs)
	v.Addresses.validate(path+".addresses", errs)
	if _, wrong, why := parseKindOrder(v.Prefer); why != "" {
		errs.Add(path+".prefer", wrong, why)
	}

	catchAll := v.CatchAll()
	for i, r := range v.Rules {
		field := fmt.Sprintf("%s.rules[%d]", path, i)
		if catchAll >= 0 && i > catchAll {
			errs.Add(field, r.Name, fmt.Sprintf("is never reached, because rules[%d] matches everything; move it up or remove it", catchAll))
		}
		r.validate(field, targets, errs)
	}
}

// CatchAll returns the index of the first rule that matches everything, or -1. Later rules are never reached. That is the only mistake
// that Config.Validate reports for a rule as a whole, and not for one of its fields.
func (v View) CatchAll() int {
	return slices.IndexFunc(v.Rules, func(r Rule) bool { return r.Match.MatchesEverything() })
}

func (r Rule) validate(path string, targets tree.Targets, errs *setting.Errors) {
	switch r.Action {
	case Rewrite:
		if r.Target == "" {
			errs.Add(path+".target", "", "a rewrite needs a target; "+targets.Advice())
		} else if _, ok := targets[r.Target]; !ok {
			errs.Add(path+".target", r.Target, "no such target; "+targets.Advice())
		}
	case Keep, Drop:
		if r.Target != "" {
			errs.Add(path+".target", r.Target, fmt.Sprintf("has no effect with action %s; remove it, or use action rewrite", r.Action))
		}
	default:
		errs.Add(path+".action", string(r.Action), "must be rewrite, keep or drop")
	}

	if r.Action == Drop && r.TTL != 0 {
		errs.Add(path+".ttl", r.TTL, "has no effect with action drop; remove it")
	}
	r.Share.validate(path+".share", r.Action, errs)
	if r.Ready && r.Action == Drop {
		errs.Add(path+".ready", "true", "has no effect with action drop; remove it")
	}
	if r.EvenWithoutAddress && r.Action != Rewrite {
		errs.Add(path+".evenWithoutAddress", "true", "requires action rewrite, because there is no other address to publish")
	}
	if r.EvenWithoutObject {
		r.validateListing(path, errs)
	}
	if r.Action == Rewrite && targets.UsesOwn(r.Target) {
		needsAddress := "must be removed: target " + r.Target + " needs the address of an object"
		if r.EvenWithoutAddress {
			errs.Add(path+".evenWithoutAddress", "true", needsAddress)
		}
		if r.EvenWithoutObject {
			errs.Add(path+".evenWithoutObject", "true", needsAddress)
		}
	}

	rewritesToAddresses := r.Action == Rewrite && !targets[r.Target].IsHostName()
	if r.KeepIPv6 && !rewritesToAddresses {
		errs.Add(path+".keepIPv6", "true", "requires action rewrite, and a target with addresses: a CNAME cannot have others beside it")
	}
	if r.KeepAliases && r.Action != Rewrite {
		errs.Add(path+".keepAliases", "true", "requires action rewrite, because no other action replaces a CNAME")
	}
	validateTTL(path+".ttl", r.TTL, errs)
	r.Match.validate(path+".match", errs)
}

func (s *Share) validate(path string, action Action, errs *setting.Errors) {
	if isOff := s.orNil() == nil; isOff {
		return
	}
	switch {
	case action == Drop:
		errs.Add(path, "", "has no effect with action drop; remove it")
	case s.Mode != ShareAll && s.Mode != ShareFirst:
		errs.Add(path+".mode", s.Mode, "must be all or first")
	case s.Mode == ShareFirst && s.Priority < 1:
		errs.Add(path+".priority", s.Priority, "must be the priority of this cluster, from 1; the lowest is answered")
	case s.Mode == ShareAll && s.Priority != 0:
		errs.Add(path+".priority", s.Priority, "has no effect with mode all; remove it, or use mode first")
	}
}

func (m Match) validate(path string, errs *setting.Errors) {
	for _, list := range []struct {
		field  string
		values []string
	}{
		{"kinds", m.Kinds}, {"namespaces", m.Namespaces},
		{"ingressClasses", m.IngressClasses}, {"gatewayClasses", m.GatewayClasses},
	} {
		for i, s := range list.values {
			if !isNameGlob(s) {
				errs.Add(fmt.Sprintf("%s.%s[%d]", path, list.field, i), s, "must be one name; * matches any characters")
			}
		}
	}

	validateSelectors(path, m.LabelFilter, m.AnnotationFilter, m.GatewayLabelFilter, errs)
	for i, typ := range m.ServiceTypes {
		if !slices.Contains([]string{"ClusterIP", "NodePort", "LoadBalancer", "ExternalName"}, typ) {
			errs.Add(fmt.Sprintf("%s.serviceTypes[%d]", path, i), typ, "must be ClusterIP, NodePort, LoadBalancer or ExternalName")
		}
	}

	m.validateGateways(path, errs)
	for i, h := range m.Hosts {
		if _, err := parseHostGlob(h); err != nil {
			errs.Add(fmt.Sprintf("%s.hosts[%d]", path, i), h, err.Error())
		}
	}
	for i, s := range m.TargetCIDRs {
		if _, err := recordvalue.ParsePrefix(s); err != nil {
			errs.Add(fmt.Sprintf("%s.targetCIDRs[%d]", path, i), s, err.Error())
		}
	}
	if _, ok := m.Labels[""]; ok {
		errs.Add(path+".labels", "", "must have a key before the colon")
	}
	if _, ok := m.Annotations[""]; ok {
		errs.Add(path+".annotations", "", "must have a key before the colon")
	}
}

func (m Match) validateGateways(path string, errs *setting.Errors) {
	const twoRules = "matches nothing together with ingressClasses, because no object has both; make two rules"
	if len(m.IngressClasses) > 0 && len(m.GatewayClasses) > 0 {
		errs.Add(path+".gatewayClasses", strings.Join(m.GatewayClasses, ","), twoRules)
	}
	if len(m.IngressClasses) > 0 && len(m.Gateways) > 0 {
		errs.Add(path+".gateways", strings.Join(m.Gateways, ","), twoRules)
	}
	if m.Gateways != nil && len(m.Gateways) == 0 { // a template that finds no Gateway must not make the rule match everything
		errs.Add(path+".gateways", "[]", "must have at least one Gateway; remove it to match all objects")
	}
	for i, g := range m.Gateways {
		if _, err := parseGatewayPattern(g); err != nil {
			errs.Add(fmt.Sprintf("%s.gateways[%d]", path, i), g, err.Error())
		}
	}
}

// isNameGlob reports whether s can match the name of an object.
func isNameGlob(s string) bool { return s != "" && !strings.ContainsAny(s, " \t/") }

// MatchesEverything reports whether no field restricts the match.
func (m Match) MatchesEverything() bool {
	hasAllHosts := len(m.Hosts) == 0 || slices.Contains(m.Hosts, "*")
	byName := !hasAllHosts || m.Wildcard != nil || m.Generated != nil
	byObject := len(m.Kinds) > 0 || len(m.Namespaces) > 0 || len(m.ServiceTypes) > 0 || m.Internal != nil
	byController := len(m.IngressClasses) > 0 || len(m.GatewayClasses) > 0 || m.Gateways != nil
	byMetadata := len(m.Labels) > 0 || len(m.Annotations) > 0
	bySelector := strings.TrimSpace(m.LabelFilter+m.AnnotationFilter+m.GatewayLabelFilter) != ""
	byAddress := len(m.TargetCIDRs) > 0
	return !byName && !byObject && !byController && !byMetadata && !bySelector && !byAddress
}

func validateTTL(field string, ttl time.Duration, errs *setting.Errors) {
	isValid := ttl >= time.Second && ttl <= backend.MaxTTL && ttl%time.Second == 0
	if ttl != 0 && !isValid {
		errs.Add(field, ttl, "must be whole seconds from 1s to 2147483647s (RFC 2181 §8)")
	}
}

// isWord reports whether s is valid as the name of a view or target. Such a name can be distinguished from set identifiers ("view/own"),
// lists with commas, and host names, which have dots.
func isWord(s string) bool {
	return s != "" && len(s) <= maxLabelLength && recordvalue.ConsistsOf(s, recordvalue.HostBytes)
}
