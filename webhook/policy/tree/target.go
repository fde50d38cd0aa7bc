// Package tree has the targets to which rules rewrite: their settings, and the addresses that follow from them. Each target is a node of
// one Tree. The package does no I/O: callers pass what the sources, the health checks and DNS say now.
//
// Each kind of target has one file, and a row in Target.kinds. Checks, unknown addresses, the return delay and reports belong to Node.
package tree

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/policy/nat"
)

// Target contains the addresses to which names are rewritten: any one of its fields, and optionally Check.
type Target struct {
	Static  Static  `yaml:"static" help:"IPv4 and IPv6 addresses, or one host name"`
	WANIP   *WANIP  `yaml:"wanIP" help:"the site's public addresses, from the ConfigMap of ipcontroller; while they are unknown, records are kept unchanged"`
	Service *Object `yaml:"service" help:"the addresses of this Service's load balancer; while it has none, the last ones are kept"`
	Gateway *Object `yaml:"gateway" help:"the addresses of this Gateway of the Gateway API; while it has none, the last ones are kept"`
	Check   *Check  `yaml:"check" help:"health check of several addresses, or of a member of first or all; names have only the addresses that pass"`
	// These are omitted from JSON if they are empty, so that they do not change the stored fingerprints of other configurations.
	NAT      NAT       `yaml:"nat" json:",omitempty" help:"maps the objects' own addresses one to one: from an address or range to another of the same length; the most specific source applies, and addresses without a mapping are not published"`
	First    First     `yaml:"first" json:",omitempty" help:"other targets; the addresses are those of the first one that works"`
	All      All       `yaml:"all" json:",omitempty" help:"other targets; the addresses are those of each one that works"`
	Resolve  *Resolve  `yaml:"resolve" json:",omitempty" help:"the addresses of a host name, instead of a CNAME to it; {} for the host name of each object"`
	HostPart *HostPart `yaml:"hostPart" json:",omitempty" help:"the current IPv6 prefix of another target, with a host part"`
}

// field is a field of a Target that selects its kind.
type field struct {
	name  string
	isSet bool
	kind
}

func (t Target) kinds() []field {
	return []field{
		{"static", len(t.Static) > 0, t.Static},
		{"wanIP", t.WANIP != nil, t.WANIP},
		{"service", t.Service != nil, object{"service", t.Service}},
		{"gateway", t.Gateway != nil, object{"gateway", t.Gateway}},
		{"nat", t.NAT != nil, t.NAT},
		{"all", t.All != nil, t.All},
		{"first", t.First != nil, t.First},
		{"resolve", t.Resolve != nil, t.Resolve},
		{"hostPart", t.HostPart != nil, t.HostPart},
	}
}

// kind is a way to get addresses. It may also be a chooser, an observer or an explainer.
type kind interface {
	traits() Traits
	validate(validation)
	// derive returns the addresses for a name, before the target's own check removes any.
	derive(*Node, query) Value
}

// chooser is a kind whose members are alternatives.
type chooser interface {
	// choose returns the members to use. usable are those that are up, and the former ones unless they are down.
	choose(n *Node, usable, former []*Node) []*Node
	// preferredTo returns the members that would be used beside or instead of these, if they worked.
	preferredTo(n *Node, used []*Node) []*Node
}

// observer is a kind with a state of its own. It is called after its node has got the health of the members.
type observer interface{ observe(*Node) }

// explainer is a kind that adds to the description of a name.
type explainer interface{ explain(*Node, query) string }

// Traits are what follows from the settings of a target alone, without those of its members.
type Traits struct {
	Text    string     // describes the addresses for users
	Members []string   // the targets that it takes
	Values  []string   // its canonical values, if the settings have them
	Mapping *nat.Table // from an object's addresses to the published ones, if the settings have that

	IsRead       bool // Input.Read has its addresses
	UsesOwn      bool // it needs the addresses of the object that requests a name
	LooksUp      bool // it needs Input.Lookups
	MayBePrivate bool

	lacksIPv6 bool   // it can never have an IPv6 address
	whySingle string // why a check has no effect, unless another target can replace this one
}

// IsCombined reports whether the addresses are those that other targets or DNS give it.
func (t Traits) IsCombined() bool { return len(t.Members) > 0 || t.LooksUp }

// kind returns the first kind that is set. A target without one is static.
func (t Target) kind() kind {
	all := t.kinds()
	return all[max(0, slices.IndexFunc(all, func(f field) bool { return f.isSet }))].kind
}

// Traits returns those of the target's kind.
func (t Target) Traits() Traits { return t.kind().traits() }

// Describe describes the addresses for users.
func (t Target) Describe() string {
	if t.Check != nil && t.WANIP == nil {
		return "those that pass their health check of " + t.Traits().Text
	}
	return t.Traits().Text
}

// Targets are the targets of a configuration, by name.
type Targets map[string]Target

// Reached returns these targets and those that they take, also indirectly.
func (all Targets) Reached(names ...string) map[string]bool {
	reached := map[string]bool{}
	for names = slices.Clone(names); len(names) > 0; names = names[1:] {
		if !reached[names[0]] {
			reached[names[0]] = true
			names = append(names, all[names[0]].Traits().Members...)
		}
	}
	return reached
}

// reaches reports whether a target has some traits, or takes one that has.
func (all Targets) reaches(name string, matches func(Traits) bool) bool {
	return slices.ContainsFunc(slices.Collect(maps.Keys(all.Reached(name))), func(r string) bool { return matches(all[r].Traits()) })
}

// UsesOwn reports whether the addresses of a target depend on those of the object that requests a name.
func (all Targets) UsesOwn(name string) bool {
	return all.reaches(name, func(t Traits) bool { return t.UsesOwn })
}

// hasAlternative reports whether a chooser takes a target, also indirectly.
func (all Targets) hasAlternative(name string) bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(all)), func(t Target) bool {
		_, isChoice := t.kind().(chooser)
		return isChoice && all.Reached(t.Traits().Members...)[name]
	})
}

// Advice says which targets a setting can name.
func (all Targets) Advice() string {
	if len(all) == 0 {
		return "define it under targets"
	}
	return "must be one of: " + strings.Join(slices.Sorted(maps.Keys(all)), ", ")
}

// Validate adds the mistakes of one target to errs.
func (all Targets) Validate(name string, errs *setting.Errors) {
	t, path := all[name], "targets."+name+"."
	var set, others []string
	for _, f := range t.kinds() {
		if others = append(others, f.name); f.isSet {
			set = append(set, f.name)
		}
	}
	switch {
	case len(set) == 0:
		errs.Add(path+"static", "", "must be IPv4 and IPv6 addresses, or one host name; or use one of these instead: "+
			strings.Join(others[1:], ", "))
		return
	case len(set) > 1:
		errs.Add(path+set[1], "", "set only one of "+strings.Join(set, " and ")+"; give the other one a target of its own")
		return
	}
	t.kind().validate(validation{errs, path + set[0], name, all})

	switch traits := t.Traits(); {
	case t.Check == nil:
	case all.UsesOwn(name):
		errs.Add(path+"check", "", "has no effect with "+set[0]+", because the addresses depend on the objects; "+
			"use ready in the rule, or check a member")
	case traits.whySingle != "" && (!all.hasAlternative(name) || t.IsHostName()):
		errs.Add(path+"check", strings.Join(t.Static, ", "), traits.whySingle)
	default:
		t.Check.validate(path+"check", errs)
	}
}

// Doubts adds the settings of one target to errs that are probably mistakes.
func (all Targets) Doubts(name string, errs *setting.Errors) {
	v := validation{errs, "targets." + name, name, all}
	all[name].Static.warn(v)
	all[name].First.warn(v)
}

// validation is the validation of the field that selects a target's kind.
type validation struct {
	*setting.Errors
	path, name string
	targets    Targets
}

// member validates the name of a member, and reports whether it is valid.
func (v validation) member(path, name string, needsAddresses bool) bool {
	switch target, exists := v.targets[name]; {
	case !exists:
		others := maps.Clone(v.targets)
		delete(others, v.name)
		v.Add(path, name, "is no other target; "+others.Advice())
	case v.targets.Reached(name)[v.name]:
		v.Add(path, name, "must not lead back to target "+v.name)
	case needsAddresses && target.IsHostName():
		v.Add(path, name, "must have addresses, and not a host name; use a target with resolve: {target: "+name+"}")
	default:
		return true
	}
	return false
}

// list validates a list of members.
func (v validation) list(members []string, needsAddresses bool) {
	if len(members) == 0 {
		v.Add(v.path, "[]", "must have the names of other targets, such as [fiber, lte]")
	}
	for i, name := range members {
		if path := fmt.Sprintf("%s[%d]", v.path, i); v.member(path, name, needsAddresses) && slices.Index(members, name) < i {
			v.Add(path, name, "must be listed only once")
		}
	}
}
