package policy

import (
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/backend"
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
		c.Targets[name].validate("targets", name, c.Targets, &errs)
	}
	return errors.Join(errs...)
}

func (t Target) validate(path, name string, targets map[string]Target, errs *setting.Errors) {
	if !isWord(name) || name == string(Keep) {
		errs.Add(path, name, `must be a name of lower-case letters, digits, "-" and "_" that is not "keep"`)
	}
	path += "." + name

	kind, object := t.Follows() // the Service or Gateway whose addresses the target has, if any
	hasServiceAndGateway := t.Service != nil && t.Gateway != nil
	hasFurtherSource := t.WANIP != nil || len(t.Static) > 0 || hasServiceAndGateway
	switch {
	case t.IsCombined():
		t.validateCombined(path, name, targets, errs)
	case t.NAT != nil:
		t.validateNAT(path, errs)
	case object != nil && hasFurtherSource:
		errs.Add(path+"."+kind, "", "set only one of static, wanIP, service and gateway")
	case object != nil:
		object.validate(path+"."+kind, errs)
		if t.Check != nil {
			t.Check.validate(path+".check", nil, errs)
		}
	case t.WANIP != nil && len(t.Static) > 0:
		errs.Add(path+".wanIP", "", "set either static or wanIP, not both")
	case t.WANIP != nil:
		t.WANIP.validate(path+".wanIP", errs)
		if t.Check != nil && isMember(targets, name) {
			t.Check.validate(path+".check", nil, errs)
		} else if t.Check != nil {
			errs.Add(path+".check", "", "has no effect with wanIP, unless the target is in first or all, because a site has only one address")
		}
	case len(t.Static) == 0:
		errs.Add(path+".static", "",
			"must be IPv4 and IPv6 addresses, or one host name; or use wanIP, service, gateway, nat, first, all, resolve or hostPart instead")
	default:
		t.validateStatic(path, isMember(targets, name), errs)
	}
}

func (t Target) validateStatic(path string, isMember bool, errs *setting.Errors) {
	if _, invalidIndex, err := parseAnswer(t.Static); err != nil {
		isTolerated := len(t.Static) == 1 && looksLikeHost(t.Static[invalidIndex]) // Config.Doubts warns about this value
		if !isTolerated {
			errs.Add(fmt.Sprintf("%s.static[%d]", path, invalidIndex), t.Static[invalidIndex], err.Error())
		}
	}
	switch {
	case t.Check != nil && isMember && !t.isHostName():
		t.Check.validate(path+".check", nil, errs)
	case t.Check != nil:
		t.Check.validate(path+".check", t.Static, errs)
	}
}

// validate validates a target's health check. static are the target's fixed values, or nil if one address is enough.
func (c Check) validate(path string, static []string, errs *setting.Errors) {
	a, _, err := parseAnswer(static)
	hasValidStatic := err == nil && static != nil
	if hasValidStatic && len(a.v4) < 2 && len(a.v6) < 2 {
		errs.Add(path, strings.Join(static, ", "),
			"requires several static addresses of one family, or a place in first or all, because a name's last address is never removed")
	}
	switch {
	case c.TCP != 0 && c.HTTPS != "":
		errs.Add(path+".https", c.HTTPS, "set either tcp or https, not both")
	case c.HTTPS != "":
		if u, err := c.URL(); err != nil || u.Host == "" || u.User != nil {
			errs.Add(path+".https", c.HTTPS, "must be a host name and a path, such as www.example.org/healthz")
		}
	case c.TCP == 0:
		errs.Add(path, "", "must have tcp with a port, such as 443, or https with a host name and a path")
	case c.TCP < 1 || c.TCP > 65535:
		errs.Add(path+".tcp", c.TCP, "must be a port from 1 to 65535")
	}

	if c.Every < time.Second {
		errs.Add(path+".every", c.Every, "must be 1s or more")
	}
	if c.Failures < 1 {
		errs.Add(path+".failures", c.Failures, "must be 1 or more")
	}
}

// URL returns the URL that an https check requests.
func (c Check) URL() (*url.URL, error) {
	return url.Parse("https://" + strings.TrimPrefix(c.HTTPS, "https://"))
}

func (w WANIP) validate(path string, errs *setting.Errors) {
	for _, f := range []struct{ field, value string }{{"namespace", w.Namespace}, {"name", w.Name}} {
		name, err := backend.Name(f.value)
		isValid := err == nil && name == f.value
		if f.value != "" && !isValid {
			errs.Add(path+"."+f.field, f.value, "must be a Kubernetes object name: lower-case letters, digits, \"-\" and \".\"")
		}
	}
	for i, f := range w.Families {
		if f != familyIPv4 && f != familyIPv6 {
			errs.Add(fmt.Sprintf("%s.families[%d]", path, i), f, "must be ipv4 or ipv6")
		}
	}
}

func (v View) validate(path string, targets map[string]Target, errs *setting.Errors) {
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

func (r Rule) validate(path string, targets map[string]Target, errs *setting.Errors) {
	switch r.Action {
	case Rewrite:
		if r.Target == "" {
			errs.Add(path+".target", "", "a rewrite needs a target; "+adviceOnTargets(targets))
		} else if _, ok := targets[r.Target]; !ok {
			errs.Add(path+".target", r.Target, "no such target; "+adviceOnTargets(targets))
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
	if r.Action == Rewrite && (targets[r.Target].NAT != nil || Combined(targets).UsesOwn(r.Target)) {
		r.validateWithNAT(path, errs)
	}

	rewritesToAddresses := r.Action == Rewrite && !targets[r.Target].isHostName()
	if r.KeepIPv6 && !rewritesToAddresses {
		errs.Add(path+".keepIPv6", "true", "requires action rewrite, and a target with addresses: a CNAME cannot have others beside it")
	}
	if r.KeepAliases && r.Action != Rewrite {
		errs.Add(path+".keepAliases", "true", "requires action rewrite, because no other action replaces a CNAME")
	}
	validateTTL(path+".ttl", r.TTL, errs)
	r.Match.validate(path+".match", errs)
}

// isHostName reports whether the target is a valid static host name.
func (t Target) isHostName() bool {
	a, _, err := parseAnswer(t.Static)
	return err == nil && len(a.host) > 0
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
		if _, err := parsePrefix(s); err != nil {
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
	byName := !hasAllHosts || m.Wildcard != nil
	byObject := len(m.Kinds) > 0 || len(m.Namespaces) > 0 || len(m.ServiceTypes) > 0 || m.Internal != nil
	byController := len(m.IngressClasses) > 0 || len(m.GatewayClasses) > 0 || m.Gateways != nil
	byMetadata := len(m.Labels) > 0 || len(m.Annotations) > 0
	bySelector := strings.TrimSpace(m.LabelFilter+m.AnnotationFilter+m.GatewayLabelFilter) != ""
	byAddress := len(m.TargetCIDRs) > 0
	return !byName && !byObject && !byController && !byMetadata && !bySelector && !byAddress
}

// parsePrefix parses an address range, or a single address as a range of one.
func parsePrefix(s string) (netip.Prefix, error) {
	if a, err := netip.ParseAddr(s); err == nil && a.Zone() == "" {
		a = a.Unmap()
		return netip.PrefixFrom(a, a.BitLen()), nil
	}
	p, err := netip.ParsePrefix(s)
	switch {
	case err != nil || p.Addr().Is4In6():
		return p, errors.New("must be an address range like 10.0.0.0/8 or fd00::/8")
	case p != p.Masked():
		return p, fmt.Errorf("has bits set after its length; must be %s", p.Masked())
	}
	return p, nil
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
	return s != "" && len(s) <= maxLabelLength && consistsOf(s, hostBytes)
}

func adviceOnTargets(targets map[string]Target) string {
	if len(targets) == 0 {
		return "define it under targets"
	}
	return "must be one of: " + strings.Join(slices.Sorted(maps.Keys(targets)), ", ")
}
