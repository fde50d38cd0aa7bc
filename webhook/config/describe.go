package config

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/policy"
)

// Describe describes in words what each view publishes.
func (f *File) Describe() string {
	var b strings.Builder
	for _, v := range f.Views {
		fmt.Fprintf(&b, "view %s publishes %s to %s\n", v.Name, describeZones(v), v.Backend.Kind)
		if v.DomainFilter != nil {
			fmt.Fprintf(&b, "  it reads and changes %s\n", v.DomainFilter)
		}
		b.WriteString(f.describeRules(v.Rules))
		if len(v.Addresses) > 0 {
			fmt.Fprintf(&b, "  only these addresses are published: %s\n", strings.Join(v.Addresses, ", "))
		}
		if len(v.Prefer) > 0 {
			fmt.Fprintf(&b, "  if several objects have one name, the first ready kind of this list is published: %s\n", strings.Join(v.Prefer, ", "))
		}
		if v.TTL != 0 {
			fmt.Fprintf(&b, "  records that specify no TTL get %s\n", shortDuration(v.TTL))
		}
	}

	b.WriteString(accessRules(f.Names))
	if f.DryRun {
		b.WriteString("dry run: nothing is written\n")
	}
	return b.String()
}

// describeRules returns a line for each rule. Unless the last rule matches everything, another line describes the default.
func (f *File) describeRules(rules []policy.Rule) string {
	var b strings.Builder
	unmatched := "everything" // the objects that no earlier rule has matched
	for i, r := range rules {
		objects := cmp.Or(describeMatch(r.Match), unmatched)
		place := fmt.Sprintf("%d.", i+1)
		if r.Origin != "" {
			place, r.Name = "- ", r.Origin
		}
		fmt.Fprintf(&b, "  %s %s: %s%s\n", place, objects, f.describeOutcome(r), nameSuffix(r))
		unmatched = "everything else"
	}
	endsWithCatchAll := len(rules) > 0 && describeMatch(rules[len(rules)-1].Match) == ""
	if !endsWithCatchAll {
		fmt.Fprintf(&b, "  -  %s: keep the object's own targets\n", unmatched)
	}
	return b.String()
}

func describeZones(v View) string {
	zones := strings.Join(v.Zones, ", ")
	switch {
	case v.ZonesFrom != nil && zones != "":
		zones += " and the zones of " + v.ZonesFrom.String()
	case v.ZonesFrom != nil:
		zones = "the zones of " + v.ZonesFrom.String()
	case zones == "":
		zones = "the zones its backend names"
	}
	return zones
}

// accessRules describes which namespaces are allowed to publish which names.
func accessRules(n policy.Names) string {
	var b strings.Builder
	if !n.AreExclusive() {
		b.WriteString("any namespace can change the names of all others\n")
	}
	for _, g := range n.Allow {
		who := cmp.Or(describeMatch(policy.Match{Namespaces: g.Namespaces, Labels: g.NamespaceLabels}), "every namespace")
		if g.Shared {
			who += ", together,"
		}
		b.WriteString(who + " may publish " + strings.Join(g.Hosts, ", ") + "\n")
	}
	if n.Allow != nil {
		b.WriteString("every other name is not allowed\n")
	}
	return b.String()
}

// describeOutcome describes the effect of a rule.
func (f *File) describeOutcome(r policy.Rule) string {
	var what string
	switch r.Action {
	case policy.Rewrite:
		what = "rewrite to " + r.Target + " (" + f.Targets[r.Target].Describe() + ")"
	case policy.Drop:
		return "drop, it is not published in this view"
	default:
		what = "keep the object's own targets"
	}

	if r.KeepIPv6 {
		what += ", except public IPv6 addresses"
	}
	if r.KeepAliases {
		what += ", except aliases to other services"
	}
	if r.EvenWithoutAddress {
		what += ", even without an address"
	}
	if r.EvenWithoutObject {
		what += ", even without an object"
	}
	if r.TTL != 0 {
		what += ", TTL " + shortDuration(r.TTL)
	}
	switch {
	case r.Shares() && r.Share.Mode == policy.ShareFirst:
		what += fmt.Sprintf(", shared with other clusters, priority %d", r.Share.Priority)
	case r.Shares():
		what += ", shared with other clusters"
	}
	if r.Ready {
		what += ", while it has ready endpoints"
	}
	return what
}

// nameSuffix returns the name of a rule in parentheses, if it has one.
func nameSuffix(r policy.Rule) string {
	if r.Name == "" {
		return ""
	}
	return "  (" + r.Name + ")"
}

// describeMatch describes which objects a rule matches. It returns "" if it matches all.
func describeMatch(m policy.Match) string {
	var parts []string
	addEither := func(is *bool, ifTrue, ifFalse string) {
		if is != nil {
			parts = append(parts, map[bool]string{true: ifTrue, false: ifFalse}[*is])
		}
	}
	addEither(m.Wildcard, "wildcard names", "names without a wildcard")
	addEither(m.Internal, "internal names of Services", "names that are not internal")
	addEither(m.Generated, "generated names", "names that are not generated")

	add := func(what string, list []string) {
		if isAnySet(list) {
			parts = append(parts, what+" "+strings.Join(list, " or "))
		}
	}
	add("kind", m.Kinds)
	add("namespace", m.Namespaces)
	add("ingress class", m.IngressClasses)
	add("gateway class", m.GatewayClasses)
	add("gateway", m.Gateways)
	if !slices.Contains(m.Hosts, "*") {
		add("host", m.Hosts)
	}
	for _, k := range slices.Sorted(maps.Keys(m.Labels)) {
		parts = append(parts, "label "+k+"="+m.Labels[k])
	}
	for _, k := range slices.Sorted(maps.Keys(m.Annotations)) {
		parts = append(parts, "annotation "+k+"="+m.Annotations[k])
	}
	add("labels", []string{m.LabelFilter})
	add("annotations", []string{m.AnnotationFilter})
	add("gateway labels", []string{m.GatewayLabelFilter})
	add("service type", m.ServiceTypes)
	add("address in", m.TargetCIDRs)
	return strings.Join(parts, ", ")
}
