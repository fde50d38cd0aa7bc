package move_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
)

// generator creates a scenario. It avoids the intendedDifferences.
type generator struct {
	*rand.Rand
	*scenario
	layout     layout
	common     []string // the flags that all instances have
	prefix     string   // of annotations
	txtPrefix  string   // of the first instance
	allowsApex bool     // objects may request the name of mainZone
	count      int      // of objects
}

// layout is how instances divide their work.
type layout int

const (
	oneInstance  layout = iota
	byVisibility        // one instance for the public zones, and one for the private zones
	byObjects           // two instances for the same zones, which select different objects
	byDomain            // two instances with different domain filters
)

// pick returns a random choice. Callers repeat a choice to make it more likely.
func pick[T any](g *generator, choices ...T) T { return choices[g.IntN(len(choices))] }

func (g *generator) chance(percent int) bool { return g.IntN(100) < percent }

func (g *generator) providerIs(providers ...string) bool {
	return slices.Contains(providers, g.provider)
}

const always = 100 // percent

// sometimes returns the flags of a random choice with a probability in percent, and no flags in the other cases. A choice can have
// several flags, separated by spaces.
func (g *generator) sometimes(percent int, choices ...string) []string {
	if !g.chance(percent) {
		return nil
	}
	return strings.Fields(pick(g, choices...))
}

// hasFlag reports whether the flags of any instance contain this text.
func (g *generator) hasFlag(text string) bool {
	return slices.ContainsFunc(g.instances, func(in instance) bool { return strings.Contains(strings.Join(in.flags, " "), text) })
}

func generate(seed uint64) *scenario {
	providers := []string{"aws", "rfc2136", "coredns", "azure", "aws", "google", "cloudflare"}
	g := newGenerator(seed, providers[seed%uint64(len(providers))])
	g.addAll()
	return g.scenario
}

func newGenerator(seed uint64, provider string) *generator {
	g := &generator{Rand: rand.New(rand.NewPCG(seed, 0)), scenario: &scenario{provider: provider}}
	g.release = pick(g, newerRelease, newerRelease, olderRelease)
	g.layout = pick(g, oneInstance, oneInstance, byVisibility, byObjects, byDomain)
	if g.providerIs("cloudflare") { // it has no private zones, and the older release cannot be directed to the fake
		g.release = newerRelease
		g.layout = pick(g, oneInstance, oneInstance, byObjects, byDomain)
	}
	return g
}

func (g *generator) addAll() {
	g.addZones()
	g.addCommonFlags()
	g.addInstances()
	g.addExisting()
	g.addObjects()
}

func (g *generator) addZones() {
	g.zones = []zone{{mainZone, public}, {otherZone, public}}
	hasPrivateMain := g.layout == byVisibility
	if !hasPrivateMain && !g.providerIs("cloudflare") {
		hasPrivateMain = g.chance(35)
	}
	if hasPrivateMain {
		g.zones = append(g.zones, zone{mainZone, private})
	}

	lacksChildZone := g.providerIs("coredns") || g.chance(45)
	if lacksChildZone {
		return
	}
	visibility := public
	if g.providerIs("aws", "google") && !hasPrivateMain {
		visibility = pick(g, public, private)
	}
	g.zones = append(g.zones, zone{childZone, visibility})
}

func (g *generator) policyFlag() string {
	const sync = "--policy=sync"
	if g.layout == byObjects {
		return sync
	}
	return pick(g, sync, sync, sync, sync, "--policy=upsert-only", "--policy=create-only")
}

// annotationPrefix returns a prefix for the objects' annotations, and a flag with which external-dns reads it.
func (g *generator) annotationPrefix() (prefix, flag string) {
	if g.release != newerRelease {
		return olderPrefix, "--annotation-prefix=" + olderPrefix
	}
	prefix = pick(g, newerPrefix, olderPrefix, olderPrefix, "dns.example.org/")
	if prefix == olderPrefix && g.chance(50) {
		return prefix, "--enable-legacy-annotation-prefix"
	}
	return prefix, "--annotation-prefix=" + prefix
}

func (g *generator) addCommonFlags() {
	policy := g.policyFlag()
	prefix, prefixFlag := g.annotationPrefix()
	g.prefix = prefix
	g.common = slices.Concat([]string{policy, prefixFlag, "--registry=txt"}, g.providerFlags(),
		g.sometimes(20, "--interval=5m", "--events --min-event-sync-interval=10s", "--txt-cache-interval=1m", "--provider-cache-time=2m"),
		g.sometimes(20, "--ignore-ingress-tls-spec", "--publish-internal-services", "--exclude-record-types=AAAA"),
		g.sometimes(10, "--fqdn-template={{.Name}}-t.example.org", "--fqdn-template={{.Name}}-t.example.org --combine-fqdn-annotation",
			"--fqdn-template={{.Name}}-t.example.org --ignore-hostname-annotation", "--ignore-ingress-rules-spec"),
		g.sometimes(15, "--managed-record-types=A --managed-record-types=AAAA --managed-record-types=CNAME --managed-record-types=MX"),
		g.sometimes(5, "--nat64-networks=64:ff9b::/96"),
	)
	if g.release == newerRelease {
		g.common = append(g.common, g.flagsForNewerRelease()...)
	}
}

func (g *generator) flagsForNewerRelease() []string {
	flags := g.sometimes(30, "--min-ttl=2m", "--target-net-filter=10.0.0.0/8", "--exclude-target-net=10.0.0.0/8",
		"--default-targets=203.0.113.99 --force-default-targets")
	// The objects of the optional sources have no class, so with byObjects both instances would publish them.
	if g.layout != byObjects {
		flags = append(flags, g.sometimes(25, optionalSources)...)
	}
	if g.providerIs("aws") {
		flags = append(flags, g.sometimes(10, "--prefer-alias")...)
	}
	return flags
}

func (g *generator) providerFlags() []string {
	switch g.provider {
	case "aws":
		return slices.Concat(g.sometimes(30, "--aws-prefer-cname", "--no-aws-evaluate-target-health"),
			g.sometimes(25, "--aws-zone-tags=managed=yes", "--aws-zones-cache-duration=1h"))
	case "rfc2136":
		return g.sometimes(always, "--rfc2136-min-ttl=1m", "--rfc2136-min-ttl=5m")
	case "azure":
		return g.sometimes(30, "--azure-resource-group=dns", "--azure-subscription-id="+subscription, "--azure-zones-cache-duration=1h")
	case "cloudflare":
		return slices.Concat(g.sometimes(50, "--cloudflare-proxied"), g.sometimes(20, "--cloudflare-record-comment=managed"))
	}
	return nil
}

func (g *generator) addInstances() {
	visibility := public
	isGoogleWithOneMainZone := g.providerIs("google") && !slices.Contains(g.zones, zone{mainZone, private})
	if g.providerIs("aws") || isGoogleWithOneMainZone {
		visibility = pick(g, anyVisibility, anyVisibility, public)
	}

	domains := g.domainFlags(visibility)
	switch g.layout {
	case oneInstance:
		g.addInstance(visibility, domains, g.objectFlags())
	case byVisibility:
		g.addInstance(public, g.domainFlags(public), g.objectFlags())
		g.addInstance(private, g.domainFlags(private), g.objectFlags())
	case byObjects:
		// Each choice ends in a flag without its value, which is "a" for one instance and "b" for the other.
		selector := pick(g, "--source=ingress --ingress-class=", allSources+" --namespace=", allSources+" --label-filter=tier=")
		g.addInstance(visibility, domains, strings.Fields(selector+"a"))
		g.addInstance(visibility, domains, strings.Fields(selector+"b"))
	case byDomain:
		first, second := "--domain-filter="+mainZone, "--domain-filter="+otherZone
		if slices.Contains(g.zones, zone{childZone, public}) && g.chance(50) {
			first += " --exclude-domains=" + childZone
			second = "--domain-filter=" + childZone
		}
		g.addInstance(visibility, strings.Fields(first), g.objectFlags())
		g.addInstance(visibility, strings.Fields(second), g.objectFlags())
	}
}

func (g *generator) addInstance(visibility string, domains, objects []string) {
	in := instance{name: fmt.Sprint("i", len(g.instances)+1), visibility: visibility, flags: slices.Concat(g.common, domains, objects)}
	isFirst := len(g.instances) == 0
	const prefixForApex = "_owner-%{record_type}." // the only one that keeps the ownership record of the apex inside the zone
	txtPrefix := pick(g, "", "", "k8s.", "edns-", prefixForApex, prefixForApex)
	affixFlag := "--txt-prefix=" + txtPrefix
	if !isFirst && txtPrefix == "" && g.chance(50) {
		affixFlag = "--txt-suffix=-owner"
	}
	in.ownership = []string{"--txt-owner-id=" + in.name, affixFlag, "--txt-wildcard-replacement=any"}

	// Objects may only request the apex if every instance can own it.
	canOwnApex := txtPrefix == prefixForApex
	if isFirst {
		g.txtPrefix = txtPrefix
		g.allowsApex = canOwnApex
	} else {
		g.allowsApex = g.allowsApex && canOwnApex
	}
	g.instances = append(g.instances, in)
}

// domainFlags returns flags that select zones and names.
func (g *generator) domainFlags(visibility string) []string {
	const main, child = "--domain-filter=" + mainZone, "--domain-filter=" + childZone
	choices := []string{main, main, main + " --exclude-domains=" + childZone, "--domain-filter=Example.org."}
	if visibility != private {
		choices = append(choices, main+" --domain-filter="+otherZone)
	}
	if slices.Contains(zoneNames(g.zones, visibility), childZone) || g.providerIs("rfc2136", "coredns") {
		choices = append(choices, child)
	}
	if g.providerIs("aws", "azure", "google") {
		choices = append(choices, "", "--exclude-domains="+otherZone, `--regex-domain-filter=\.org$ --domain-filter=null`,
			`--regex-domain-filter=.* --regex-domain-exclusion=dev\.`)
	}
	switch g.provider {
	case "aws":
		choices = append(choices, child+" --aws-zone-match-parent", "--zone-id-filter=ZONE0 --zone-id-filter=ZONE2")
	case "azure":
		choices = append(choices, child+" --zone-name-filter="+mainZone)
	}
	return strings.Fields(pick(g, choices...))
}

const (
	allSources      = "--source=ingress --source=service --source=crd --source=gateway-httproute"
	optionalSources = "--source=skipper-routegroup --source=kong-tcpingress --source=ambassador-host"
)

// objectFlags returns flags that select objects.
func (g *generator) objectFlags() []string {
	return slices.Concat(g.sometimes(always, allSources, "--source=ingress --source=crd", "--source=ingress --source=service"),
		g.sometimes(25, "--ingress-class=a", "--ingress-class=b", "--service-type-filter=LoadBalancer"),
		g.sometimes(25, "--namespace=a", "--label-filter=tier!=b", "--annotation-filter=tier=a"),
		g.sometimes(15, "--gateway-name=a", "--gateway-namespace=b", "--gateway-label-filter=tier=a"),
	)
}
