package config

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/tree"
)

// Selection says which names a view publishes, and with which address. Decoding replaces it with the rules and the target that it implies.
type Selection struct {
	Publish               []policy.Match `yaml:"publish" help:"The only objects whose names are published, each like the match of a rule; [] for none. Default: all."`
	CustomIP              CustomIP       `yaml:"customIP" help:"What to publish instead of the objects' addresses: an IPv4 address, an IPv6 address, both, a host name, the name of a target, or wan for the site's changing public IPv4 address."`
	Hosts                 []string       `yaml:"hosts" help:"Names that get customIP although no object requests them."`
	ExcludeIngressClasses []string       `yaml:"excludeIngressClasses" help:"Classes that do not get customIP, unless publish names them. Without publish, they keep their own addresses. Default: nginx-internal."`
	GeneratedNames        *bool          `yaml:"generatedNames" help:"false omits the names from external-dns's fqdnTemplate, whatever the rules say. The chart sets that in the views beside a top-level coredns."`
}

// CustomIP is the addresses of a view's names, a host name, the name of a target, or wanKeyword.
type CustomIP []string

// SetWord parses a value without a list.
func (c *CustomIP) SetWord(text string) error {
	*c = CustomIP{text}
	return nil
}

const (
	wanKeyword    = "wan"       // the value of CustomIP for the site's public address
	defaultView   = "default"   // that of the flags, and of the chart's top-level values
	defaultTarget = "custom-ip" // that of its CustomIP
)

// expansion replaces the Selection of each view of a file.
type expansion struct {
	file        *File
	isStated    func(path string) bool // whether the file has a setting
	keepAliases bool

	aliases []alias // from the generated settings to the written ones
	errs    setting.Errors
}

func (e *expansion) run() {
	for i := range e.file.Views {
		v, path := &e.file.Views[i], fmt.Sprintf("views[%d]", i)
		rewrite := policy.Rule{Action: policy.Keep}
		if target := e.addTarget(v, path); target != "" {
			rewrite = policy.Rule{Action: policy.Rewrite, Target: target, KeepAliases: e.keepAliases}
		} else if len(v.Hosts) > 0 {
			e.errs.Add(path+".customIP", "", "must be the address of the hosts "+strings.Join(v.Hosts, ", ")+", or wan")
		}
		e.refuseEmpty(v.Publish, path+".publish")
		for j := range v.Rules {
			if r := &v.Rules[j]; r.Action == policy.Rewrite && r.Target == "" {
				r.Target, r.KeepAliases = rewrite.Target, r.KeepAliases || rewrite.KeepAliases && !e.isStated(rulePath(path, j)+".keepAliases")
			}
		}
		if v.ExcludeIngressClasses == nil {
			v.ExcludeIngressClasses = []string{"nginx-internal"}
		}
		rules := &ruleList{expansion: e, view: v, path: path}
		rules.addAll(rewrite)
		v.Selection = Selection{}
	}
}

// refuseEmpty reports the keys of publish that have no value, as when their entries are commented out. They would select everything.
func (e *expansion) refuseEmpty(publish []policy.Match, path string) {
	if publish == nil && e.isStated(path) {
		e.errs.Add(path, "", "must be a list: [] publishes no name, and without the key, all are published")
	}
	for i, m := range publish {
		for _, field := range Fields(reflect.TypeOf(m)) {
			value, at := reflect.ValueOf(m).FieldByIndex(field.Index), fmt.Sprintf("%s[%d].%s", path, i, field.Name)
			isBlank := value.Kind() == reflect.String && strings.TrimSpace(value.String()) == ""
			if isEmpty := isBlank || value.IsZero() || value.Kind() != reflect.Pointer && value.Len() == 0; isEmpty && e.isStated(at) {
				e.errs.Add(at, "", "must have a value; to publish nothing for this entry, remove the whole entry")
			}
		}
	}
}

// addTarget returns the target for the CustomIP of a view, or "". The file can have further settings for a target that this adds.
func (e *expansion) addTarget(v *View, path string) string {
	values := nonEmpty(strings.Split(strings.Join(v.CustomIP, ","), ","))
	if len(values) == 0 {
		return ""
	}
	isWAN := len(values) == 1 && strings.EqualFold(values[0], wanKeyword)
	if _, isTarget := e.file.Targets[values[0]]; isTarget && len(values) == 1 && !isWAN {
		return values[0]
	}

	name := defaultTarget
	if v.Name != defaultView {
		name += "-" + v.Name
	}
	target, at := e.file.Targets[name], "targets."+name
	if isWAN {
		if target.WANIP == nil {
			target.WANIP = &tree.WANIP{}
			setting.Defaults(target.WANIP)
		}
		if !e.isStated(at + ".wanIP.families") {
			target.WANIP.Families = []string{"ipv4"} // the webhook cannot detect an IPv6 address
		}
		if target.WANIP.Detect == nil {
			target.WANIP.Detect = &tree.Detect{}
			setting.Defaults(target.WANIP.Detect)
		}
	} else if len(target.Static) == 0 {
		target.Static = values
		e.aliases = append(e.aliases, alias{at + ".static", path + ".customIP", dropSubpaths})
	}
	if !e.isStated(at) {
		e.aliases = append(e.aliases, alias{at, path + ".customIP", dropSubpaths})
	}
	if e.file.Targets == nil {
		e.file.Targets = tree.Targets{}
	}
	e.file.Targets[name] = target
	return name
}

func rulePath(view string, index int) string { return fmt.Sprintf("%s.rules[%d]", view, index) }

// ruleList builds the rules of a view from the written ones and the implied ones.
type ruleList struct {
	*expansion
	view  *View
	path  string
	rules []policy.Rule
}

// addAll replaces the rules of the view. outcome is what its names get.
func (l *ruleList) addAll(outcome policy.Rule) {
	v, written := l.view, len(l.view.Rules)
	if v.GeneratedNames != nil && !*v.GeneratedNames {
		l.add("generatedNames", policy.Rule{Match: policy.Match{Generated: new(true)}, Action: policy.Drop})
	}
	endsWithCatchAll := written > 0 && v.Rules[written-1].Match.MatchesEverything()
	switch {
	case v.Publish != nil && endsWithCatchAll:
		l.errs.Add(rulePath(l.path, written-1)+".match", "", "must not be empty beside publish, because the rules come first; "+
			"publish already drops all other names")
		l.addWritten(0, written)
	case v.Publish != nil:
		l.addWritten(0, written)
		l.addForPublish(outcome)
	case outcome.Target != "" && endsWithCatchAll:
		l.addWritten(0, written-1)
		l.addExceptions(outcome.Target, v.Rules[written-1].Action)
		l.addWritten(written-1, written)
	case outcome.Target != "":
		l.addWritten(0, written)
		l.addExceptions(outcome.Target, outcome.Action)
		outcome.Name = "everything"
		l.add("customIP", outcome)
	default:
		l.addWritten(0, written)
	}
	v.Rules = l.rules
}

// add appends a rule that comes from a setting of the view.
func (l *ruleList) add(origin string, r policy.Rule) {
	l.aliases = append(l.aliases, alias{rulePath(l.path, len(l.rules)), l.path + "." + origin, dropSubpaths})
	r.Origin = origin
	l.rules = append(l.rules, r)
}

// addWritten appends a range of the view's own rules. Messages still call them by their places in the file.
func (l *ruleList) addWritten(from, to int) {
	for i := from; i < to; i++ {
		r := l.view.Rules[i]
		if len(l.rules) != i {
			l.aliases = append(l.aliases, alias{rulePath(l.path, len(l.rules)), rulePath(l.path, i), keepSubpaths})
			r.Origin = policy.RuleLabel(i, "")
		}
		l.rules = append(l.rules, r)
	}
}

func (l *ruleList) addHosts(target string) {
	if hosts := l.view.Hosts; len(hosts) > 0 && target != "" {
		l.add("hosts", policy.Rule{
			Name: "hosts", Match: policy.Match{Hosts: hosts}, Action: policy.Rewrite, Target: target, EvenWithoutObject: true,
		})
	}
}

// addExceptions adds what precedes the last rule of a view without publish, which has an action. The names and the order of these rules are
// part of stored fingerprints.
func (l *ruleList) addExceptions(target string, last policy.Action) {
	if classes := l.view.ExcludeIngressClasses; last == policy.Rewrite && len(classes) > 0 {
		l.add("excludeIngressClasses", policy.Rule{Name: "own-address", Match: policy.Match{IngressClasses: classes}, Action: policy.Keep})
	}
	l.addHosts(target)
	if last == policy.Rewrite {
		l.add("customIP", policy.Rule{Name: "internal", Match: policy.Match{Internal: new(true)}, Action: policy.Drop})
	}
}

// addForPublish gives the objects in Publish an outcome, and drops all others.
func (l *ruleList) addForPublish(outcome policy.Rule) {
	v, rewrites := l.view, outcome.Target != ""
	outcome.EvenWithoutAddress = rewrites && l.file.Kubernetes.Enabled && !l.file.Targets.UsesOwn(outcome.Target)
	addEntry := func(i int) {
		r, origin := outcome, fmt.Sprintf("%s[%d]", policy.OriginPublish, i)
		r.Match = withImpliedLimits(v.Publish[i], rewrites)
		l.aliases = append(l.aliases, alias{rulePath(l.path, len(l.rules)) + ".match", l.path + "." + origin, keepSubpaths})
		l.add(origin, r)
	}

	l.addHosts(outcome.Target)
	var withAnyClass []int
	for i, m := range v.Publish {
		if namesClasses := len(m.IngressClasses) > 0 && !strings.Contains(strings.Join(m.IngressClasses, ""), "*"); namesClasses || !rewrites {
			addEntry(i)
		} else {
			withAnyClass = append(withAnyClass, i)
		}
	}
	if len(withAnyClass) > 0 && len(v.ExcludeIngressClasses) > 0 {
		l.add("excludeIngressClasses", policy.Rule{Match: policy.Match{IngressClasses: v.ExcludeIngressClasses}, Action: policy.Drop})
	}
	for _, i := range withAnyClass {
		addEntry(i)
	}
	l.add(policy.OriginPublish, policy.Rule{Action: policy.Drop})

	switch {
	case !rewrites, v.Addresses != nil, v.HasInternalName(), v.hasOnlyPrivateZones():
	case l.file.rewritesToPrivateAddress(outcome):
		v.Addresses = append(policy.OnlyPublic(), "private")
	default:
		v.Addresses, v.HasDefaultAddresses = policy.OnlyPublic(), !v.isLocal()
	}
}

// withImpliedLimits returns a match that only has wildcards if it says so. With a rewrite, it only has internal Services if
// it says so, or picks Services by their labels.
func withImpliedLimits(m policy.Match, rewrites bool) policy.Match {
	if m.Wildcard == nil {
		m.Wildcard = new(false)
	}
	canMatchServices := len(m.IngressClasses)+len(m.GatewayClasses)+len(m.Gateways) == 0
	picksServices := len(m.Labels) > 0 && slices.ContainsFunc(m.Kinds, func(kind string) bool { return claim.KindOf(kind) == "service" })
	if m.Internal == nil && rewrites && canMatchServices && !picksServices {
		m.Internal = new(false)
	}
	return m
}
