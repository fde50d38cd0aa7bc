package simulation

import (
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/claim/zonesource"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/tree"
)

// generator creates one history. All values come from small sets, so that objects, rules and faults often concern the same name.
type generator struct {
	*rand.Rand
	*history
	kinds, hosts []string // the kinds and host names from which objects are generated
	count        int      // the number of objects generated so far
	// exposure generates the allowed addresses of views, and rules that match by Gateway. It has its own random numbers, so that the rest
	// of a seed's history is the same with and without them.
	exposure *generator
}

// chance returns true with a probability in percent.
func (g *generator) chance(percent int) bool { return g.IntN(100) < percent }

// pick returns one of the values. Repeating a value makes it more likely.
func pick[T any](g *generator, values ...T) T { return values[g.IntN(len(values))] }

// maybe returns one of the values with a probability in percent, and otherwise the zero value.
func maybe[T any](g *generator, percent int, values ...T) (value T) {
	if g.chance(percent) {
		return pick(g, values...)
	}
	return value
}

// some returns up to n different values.
func some[T any](g *generator, n int, values ...T) []T {
	values = slices.Clone(values)
	g.Shuffle(len(values), func(i, j int) { values[i], values[j] = values[j], values[i] })
	return values[:min(n, len(values))]
}

func namespaces() []string { return []string{"a", "b"} }

func viewNames() []string { return []string{"public", "internal", "lab"} }

// drawInstallation sets the settings that last for the whole history, and the kinds and hosts of its objects.
func (g *generator) drawInstallation() {
	in := g.settingsWithoutSources()
	g.kinds, in.Sources = g.kindsAndSources()
	if slices.Contains(g.kinds, "pod") {
		in.ForceDefault = false // see the limits in docs/reference/rules.md
	}
	if slices.Contains(in.Sources, "crd") {
		in.AnnotationFilter = "" // with it, the linked release of external-dns finds no DNSEndpoints
	}

	hosts := []string{"www.example.org", "shop.example.org", childZone, "app." + childZone, "*.apps.example.org"}
	if in.TXTPrefix == "_owner-%{record_type}." {
		hosts = append(hosts, parentZone) // with other prefixes, its ownership record would be outside the zone
	}
	g.Installation = in
	g.hosts = some(g, pick(g, 1, 2, 2, 3), hosts...)
}

func (g *generator) settingsWithoutSources() installation {
	in := installation{
		Prefix:              maybe(g, 25, newerPrefix, olderPrefix, customPrefix),
		Namespace:           maybe(g, 4, "a"),
		Owner:               maybe(g, 90, "spoke"),
		TXTPrefix:           maybe(g, 70, "_owner-%{record_type}.", "_owner-%{record_type}.", "txt-"),
		Labelled:            g.chance(60),
		Latency:             maybe(g, 30, 900*time.Millisecond),
		MaxWait:             maybe(g, 80, 10*time.Second),
		IdleWait:            maybe(g, 25, 5*time.Minute),
		AllKinds:            g.chance(4),
		StateLease:          g.chance(10),
		TwoReplicas:         g.chance(3),
		SetIDs:              g.chance(20),
		SlowInterval:        g.chance(20),
		FiltersUnknown:      g.chance(12),
		LabelFilter:         maybe(g, 8, "tier!=back"),
		AnnotationFilter:    maybe(g, 6, "team notin (blue)"),
		WildcardReplacement: maybe(g, 50, "any"),
		IngressClasses:      maybe(g, 8, []string{"nginx"}),
		ServiceTypes:        maybe(g, 5, []string{"LoadBalancer"}, []string{"ClusterIP"}),
		GatewayName:         maybe(g, 5, "outer"),
		GatewayNamespace:    maybe(g, 3, "infra"),
		GatewayLabelFilter:  maybe(g, 4, "gateway=outer"),
		ListenerSets:        g.chance(10),
		Policy:              maybe(g, 6, "upsert-only", "upsert-only", "create-only"),
		NoRegistry:          g.chance(4),
		DefaultTarget:       maybe(g, 7, "198.51.100.240", "10.1.0.240"),
		Template:            g.chance(8),
	}
	in.ForceDefault = in.DefaultTarget != "" && g.chance(60)
	in.Labelled = in.Labelled && !in.NoRegistry
	if in.TXTPrefix == "" {
		in.TXTSuffix = maybe(g, 20, "-txt", "-%{record_type}-own")
	}
	return in
}

// kindsAndSources returns kinds of objects, and the --source flags of external-dns. Now and then, a kind is left without its source.
func (g *generator) kindsAndSources() (kinds, sources []string) {
	common := []string{"ingress", "ingress", "ingress", "ingress", "httproute", "httproute", "ingressroute", "service", "crd", "crd", "pod"}
	for range pick(g, 1, 1, 2, 2, 3) {
		kind := pick(g, common...)
		if g.chance(15) {
			kind = pick(g, append(claim.Kinds(), "route", "httpproxy")...) // make compare has the other optional kinds
		}
		source := claim.Source(kind)
		if kind == "pod" {
			source = kind
		}
		kinds = append(kinds, kind)
		if slices.Contains(sources, source) {
			continue
		}
		if len(sources) == 0 || g.chance(93) {
			sources = append(sources, source)
		}
	}
	return kinds, sources
}

// checkedAddresses are the addresses that only targets with a health check have: two static ones, and two of the Service pair.
func checkedAddresses() []string {
	return []string{"203.0.113.31", "203.0.113.32", "203.0.113.41", "203.0.113.42"}
}

func (g *generator) target() tree.Target {
	check := pick(g, &tree.Check{TCP: 443, Every: 3 * time.Second, Failures: 2}, &tree.Check{TCP: 80, Every: 4 * time.Second, Failures: 1})
	target := pick(g,
		tree.Target{Static: []string{"203.0.113.10"}},
		tree.Target{Static: []string{"203.0.113.10"}},
		tree.Target{Static: []string{"203.0.113.20", "2001:db8::20"}},
		tree.Target{Static: []string{"hub.example.net"}},
		tree.Target{Static: checkedAddresses()[:2], Check: check},
		tree.Target{Service: &tree.Object{Namespace: "infra", Name: "pair"}, Check: check},
		tree.Target{Service: &tree.Object{Namespace: "infra", Name: "edge"}},
		tree.Target{Gateway: &tree.Object{Namespace: "infra", Name: pick(g, "outer", "inner")}},
		tree.Target{WANIP: &tree.WANIP{Namespace: "infra", Name: "site", Plain: g.chance(20), Families: maybe(g, 30, []string{"ipv4"})}},
	)
	if e := g.exposure; e.chance(12) {
		target = tree.Target{NAT: map[string]string{"10.1.0.0/24": pick(e, "198.19.0.0/24", "198.19.1.0/24")}}
		if e.chance(70) {
			maps.Copy(target.NAT, map[string]string{
				"10.0.0.0/14": "100.128.0.0/14", "198.51.100.0/24": "198.19.2.0/24", "2001:db8:1::/48": "2001:db8:a::/48",
			})
		}
	}
	return target
}

func (g *generator) match() (m policy.Match) {
	for range pick(g, 1, 1, 1, 2) {
		addCondition := pick(g,
			func() { m.Kinds = some(g, 1, g.kinds...) },
			func() { m.Namespaces = some(g, 1, namespaces()...) },
			func() {
				m.IngressClasses, m.GatewayClasses = []string{pick(g, "nginx", "nginx-internal", "*-internal")}, nil
			},
			func() { m.IngressClasses, m.GatewayClasses = []string{"nginx-internal"}, nil },
			func() { m.IngressClasses, m.GatewayClasses = nil, []string{pick(g, "outer", "inner")} },
			func() { m.Hosts = []string{pick(g, pick(g, g.hosts...), "*."+childZone)} },
			func() { m.Labels = map[string]string{"tier": pick(g, "front", "back", "*")} },
			func() { m.Annotations = map[string]string{"team": pick(g, "red", "blue")} },
			func() {
				m.TargetCIDRs = []string{pick(g, "10.0.0.0/8", "10.0.0.0/8", "10.1.0.0/16", "198.51.100.0/24")}
			},
			func() { m.Wildcard = new(g.chance(50)) },
		)
		addCondition()
	}

	// Sometimes, a match by Gateway or by a filter replaces these conditions.
	e := g.exposure
	if slices.ContainsFunc(g.kinds, hasGateways) && e.chance(35) {
		m = policy.Match{Gateways: []string{pick(e, "infra/outer", "infra/inner", "*/outer/tls", "*/inner/http", "*/*/office", "a/*")}}
	}
	if e.chance(15) {
		m = pick(e,
			policy.Match{LabelFilter: pick(e, "tier in (front, back)", "tier!=front", "!tier")},
			policy.Match{AnnotationFilter: pick(e, "team", "team notin (red)")},
			policy.Match{GatewayLabelFilter: pick(e, "gateway=outer", "gateway!=outer")},
			policy.Match{Internal: new(e.chance(50))},
			policy.Match{ServiceTypes: []string{pick(e, "LoadBalancer", "ClusterIP")}})
	}
	if g.Installation.Template && m.Wildcard != nil { // without a further random number, which would change the history of each seed
		m.Wildcard, m.Generated = nil, m.Wildcard
	}
	return m
}

func (g *generator) rule(c *configuration, m policy.Match) policy.Rule {
	r := policy.Rule{Match: m, Action: pick(g, policy.Rewrite, policy.Rewrite, policy.Keep, policy.Drop, policy.Drop)}
	if r.Action == policy.Drop {
		return r
	}
	r.TTL = maybe(g, 15, 5*time.Second)
	r.Ready = g.chance(8)
	r.Share = maybe(g, 5, &policy.Share{Mode: policy.ShareAll}, &policy.Share{Mode: policy.ShareFirst, Priority: 10})
	if r.Action == policy.Rewrite {
		r.Target = pick(g, slices.Sorted(maps.Keys(c.Targets))...)
		r.EvenWithoutAddress = g.chance(45) && c.Targets[r.Target].NAT == nil
		r.KeepIPv6 = g.chance(10)
		r.KeepAliases = g.chance(40)
	}
	return r
}

func (g *generator) rules(c *configuration) (rules []policy.Rule) {
	for range pick(g, 0, 1, 1, 1, 2) {
		rules = append(rules, g.rule(c, g.match()))
	}
	if e := g.exposure; e.chance(6) {
		rules = append(rules, policy.Rule{
			Match: policy.Match{Hosts: []string{pick(e, g.hosts...)}}, Action: policy.Rewrite,
			Target: pick(e, slices.Sorted(maps.Keys(c.Targets))...), EvenWithoutObject: true,
		})
	}
	if g.chance(60) {
		rules = append(rules, g.rule(c, policy.Match{}))
	}
	return rules
}

// allowedAddresses returns a view's addresses setting with a probability in percent, and otherwise nil.
func (g *generator) allowedAddresses(percent int) policy.Addresses {
	return maybe(g, percent, policy.Addresses{"public"}, policy.Addresses{"public"}, policy.Addresses{"private"},
		policy.Addresses{"10.1.0.0/16", "198.51.100.0/24", "203.0.113.32/29", "203.0.113.20/32", "93.184.216.0/31"})
}

// addView adds a view with a name and a server that no other view has.
func (g *generator) addView(c *configuration) {
	v := viewSettings{TTL: maybe(g, 95, 10*time.Second), Rules: g.rules(c)}
	v.Addresses = g.exposure.allowedAddresses(25)
	if g.chance(15) {
		v.Prefer = slices.DeleteFunc(some(g, 2, g.kinds...), func(kind string) bool { return !slices.Contains(claim.Kinds(), kind) })
	}

	for _, name := range viewNames() {
		isTaken := slices.ContainsFunc(c.Views, func(other viewSettings) bool { return other.Name == name })
		if !isTaken {
			v.Name = name
			break
		}
	}
	for slices.ContainsFunc(c.Views, func(other viewSettings) bool { return other.Server == v.Server }) {
		v.Server = pick(g, 1, 1, 2, 2, 3)
	}

	hasBothZones := len(zonesOn(v.Server)) == 2
	if hasBothZones && g.chance(6) {
		v.ZonesFrom = &zonesource.From{Namespaces: []string{"infra"}, Selector: zonesource.Selector{
			MatchLabels:      map[string]string{"audience": "all"},
			MatchExpressions: []zonesource.Requirement{{Key: "audience", Operator: "NotIn", Values: []string{"none"}}},
		}}
	}
	c.Views = append(c.Views, v)
}

// exclusive returns the setting names.exclusive: false with a probability in percent, and otherwise its default.
func (g *generator) exclusive(percent int) *bool {
	if g.chance(percent) {
		return new(false)
	}
	return nil
}

func (g *generator) names() policy.Names {
	n := policy.Names{Exclusive: g.exclusive(20), KnownClasses: g.chance(20), FromCertificates: g.exposure.chance(15)}
	if g.chance(10) {
		n.Allow = []policy.Grant{
			{Namespaces: []string{"a"}, Hosts: []string{"*"}},
			{NamespaceLabels: map[string]string{"tenant": "*"}, Hosts: some(g, 1, g.hosts...), Shared: n.AreExclusive() && g.chance(50)},
		}
	}
	return n
}

// configuration returns a valid configuration.
func (g *generator) configuration() configuration {
	const maxAttempts = 1000
	for attempt := 0; ; attempt++ {
		c := configuration{Targets: tree.Targets{"hub": g.target()}, Names: g.names(), NoFailover: g.chance(10)}
		if g.chance(35) {
			c.Targets["edge"] = g.target()
		}
		for range pick(g, 1, 1, 1, 2, 2, 2, 2, 3) {
			g.addView(&c)
		}
		allow := func() *bool { return maybe(g, 20, new(true), new(true), new(false)) }
		c.Overrides = policy.Overrides{
			Target: allow(), View: allow(), TTL: allow(), Share: maybe(g, 5, new(true)), Prefer: allow(), Scout: allow(),
		}
		c.Rails = &config.Rails{
			MaxDeleteShare: pick(g, 0.5, 0.5, 0.5, 1),
			MaxDeleteMin:   pick(g, 20, 20, 20, 1),
			LeaveOutAfter:  pick(g, 5*time.Minute, time.Minute),
			DeleteAfter:    pick(g, 0, 10*time.Second, 10*time.Second, longestDeleteAfter),
			KeepAddresses:  pick(g, 100*time.Second, 3*time.Minute),
		}

		err := g.check(c)
		if err == nil {
			return c
		}
		if attempt == maxAttempts {
			panic(err)
		}
	}
}

// reloaded returns a valid configuration with one or two changes.
func (g *generator) reloaded(before configuration) *configuration {
	for {
		c := clone(&before)
		v, other := &c.Views[g.IntN(len(c.Views))], &c.Views[g.IntN(len(c.Views))]
		apply := pick(g,
			func() { v.Rules = g.rules(c) },
			func() { v.Rules = append([]policy.Rule{g.rule(c, g.match())}, v.Rules...) },
			func() { c.Targets[pick(g, slices.Sorted(maps.Keys(c.Targets))...)] = g.target() },
			func() { swapTargets(c, "hub", "edge") },
			func() { v.Name, other.Name = other.Name, v.Name },
			func() { v.Name = pick(g, viewNames()...) },
			func() { c.Views = c.Views[:max(1, len(c.Views)-1)] }, // removes the last view, unless it is the only one
			func() {
				if len(c.Views) < len(viewNames()) {
					g.addView(c)
				}
			},
			func() { c.Names.Exclusive, c.Names.KnownClasses = g.exclusive(50), g.chance(30) },
		)
		apply()
		if g.exposure.chance(20) {
			v.Addresses = g.exposure.allowedAddresses(75)
		}
		if g.check(*c) == nil {
			return c
		}
	}
}

// swapTargets exchanges two names of targets, also in the rules. If only one of them exists, it is renamed.
func swapTargets(c *configuration, a, b string) {
	other := map[string]string{a: b, b: a}
	renamed := tree.Targets{}
	for name, target := range c.Targets {
		renamed[other[name]] = target
	}
	c.Targets = renamed
	for _, v := range c.Views {
		for i := range v.Rules {
			v.Rules[i].Target = other[v.Rules[i].Target]
		}
	}
}
