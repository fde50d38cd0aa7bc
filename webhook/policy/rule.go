package policy

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/pattern"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy/recordvalue"
	"github.com/spokedns/spokedns/webhook/policy/tree"
)

// view is a compiled View.
type view struct {
	name  string
	zones []string
	ttl   endpoint.TTL
	rules []rule
	index ruleIndex

	prefer    kindOrder
	addresses addressSet
	origin    string // tells users where addresses comes from, if they have not set it

	inPublicZone *view // the view for the names in public zones; nil: it is the same
}

// rule is a compiled Rule.
type rule struct {
	index  int
	name   string
	origin string
	action Action
	answer *answer // the values for Rewrite
	ttl    endpoint.TTL
	share  *Share // nil: names are not shared
	ready  bool

	evenWithoutAddress, evenWithoutObject, keepIPv6, keepAliases bool

	wildcard, internal, generated *bool

	kinds, namespaces, hosts []pattern.Pattern
	ingressClasses           []pattern.Pattern
	gatewayClasses           []pattern.Pattern
	gateways                 []gatewayPattern
	labels, annotations      []pair
	cidrs                    []netip.Prefix
	serviceTypes             []string
	selectors                selectors
}

// pair is a key that must exist, with a pattern for its value.
type pair struct {
	key   string
	value pattern.Pattern
}

// compile compiles a valid configuration. Config.Validate has ruled out the errors that it and compileRule discard.
func compile(c Config) *Policy {
	p := &Policy{
		targets:                make(map[string]*answer, len(c.Targets)),
		overrides:              c.Overrides.switches(),
		exclusive:              c.Names.AreExclusive(),
		fromCertificates:       c.Names.FromCertificates,
		knownClasses:           c.Names.KnownClasses,
		grants:                 compileGrants(c.Names.Allow),
		takeovers:              compileTakeovers(c.Names.TakeOver),
		filters:                c.Filters.compile(),
		includesWithoutAddress: c.IncludesWithoutAddress(),
		listed:                 c.listedHosts(),
		config:                 c,
		selections:             c.selections(),
		fingerprint:            c.fingerprint(),
	}
	for _, n := range tree.New(c.Targets, tree.Input{}, nil).Nodes() {
		p.targets[n.Name()] = &answer{tree.ValueOf(n.Values), n.Name(), n.MayBePrivate, n}
	}

	for _, v := range c.Views {
		out := view{name: v.Name, ttl: seconds(v.TTL), addresses: v.Addresses.compile()}
		out.prefer, _, _ = parseKindOrder(v.Prefer)
		for _, z := range v.Zones {
			name, _ := backend.Name(z)
			out.zones = append(out.zones, name)
		}
		for i, r := range v.Rules {
			out.rules = append(out.rules, compileRule(i, r, p.targets))
			p.gatewaysInRules = append(p.gatewaysInRules, out.rules[i].gateways...)
			p.classesInRules = append(p.classesInRules, r.Match.IngressClasses...)
		}
		out.index = indexRules(out.rules)
		const byDefault = " (the default in a public zone; addresses: [public, private] allows it)"
		switch {
		case v.HasDefaultAddresses && v.Addresses != nil:
			out.origin = byDefault
		case v.HasDefaultAddresses:
			out.inPublicZone = new(out)
			out.inPublicZone.addresses, out.inPublicZone.origin = OnlyPublic().compile(), byDefault
		}
		p.views = append(p.views, out)
		p.viewNames = append(p.viewNames, v.Name)
	}
	return p
}

// fingerprint returns the first 8 bytes of the configuration's hash, in hexadecimal.
func (c Config) fingerprint() string {
	switch { // stored fingerprints have false for a setting that was omitted
	case c.Names.Exclusive == nil:
		c.Names.Exclusive = new(false)
	case !*c.Names.Exclusive:
		c.Names.Exclusive = nil
	}
	text, _ := json.Marshal(c) // it has no type that could fail
	return fmt.Sprintf("%.8x", sha256.Sum256(text))
}

func compileRule(index int, r Rule, targets map[string]*answer) rule {
	out := rule{
		index:              index,
		name:               r.Name,
		origin:             r.Origin,
		action:             r.Action,
		answer:             targets[r.Target],
		ttl:                seconds(r.TTL),
		share:              r.Share.orNil(),
		ready:              r.Ready,
		evenWithoutAddress: r.EvenWithoutAddress,
		evenWithoutObject:  r.EvenWithoutObject,
		keepIPv6:           r.KeepIPv6,
		keepAliases:        r.KeepAliases,
		wildcard:           r.Match.Wildcard,
		internal:           r.Match.Internal,
		generated:          r.Match.Generated,
		namespaces:         pattern.ParseAll(r.Match.Namespaces),
		ingressClasses:     pattern.ParseAll(r.Match.IngressClasses),
		gatewayClasses:     pattern.ParseAll(r.Match.GatewayClasses),
		labels:             parsePairs(r.Match.Labels),
		annotations:        parsePairs(r.Match.Annotations),
		serviceTypes:       r.Match.ServiceTypes,
		selectors:          parseSelectors(r.Match.LabelFilter, r.Match.AnnotationFilter, r.Match.GatewayLabelFilter),
	}

	for _, k := range r.Match.Kinds {
		out.kinds = append(out.kinds, pattern.Parse(claim.KindOf(k)))
	}
	for _, text := range r.Match.Gateways {
		g, _ := parseGatewayPattern(text)
		out.gateways = append(out.gateways, g)
	}
	for _, h := range r.Match.Hosts {
		g, _ := parseHostGlob(h)
		if g.Everything() {
			out.hosts = nil // an empty list matches all hosts
			break
		}
		out.hosts = append(out.hosts, g)
	}
	for _, s := range r.Match.TargetCIDRs {
		p, _ := recordvalue.ParsePrefix(s)
		out.cidrs = append(out.cidrs, p)
	}
	return out
}

func parsePairs(m map[string]string) []pair {
	var out []pair
	for k, v := range m {
		out = append(out, pair{k, pattern.Parse(v)})
	}
	return out
}

func hasKey(pairs []pair, key string) bool {
	return slices.ContainsFunc(pairs, func(p pair) bool { return p.key == key })
}

func seconds(d time.Duration) endpoint.TTL { return endpoint.TTL(d / time.Second) }
