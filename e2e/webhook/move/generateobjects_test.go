package move_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

const (
	firstOwner = "i1" // the owner ID of the first instance
	uniqueHost = ""   // in place of a host name: the object gets one that no other object has

	// The record type in the name of an ownership record. Old releases of external-dns wrote none.
	currentOwnership = "a"
	oldOwnership     = ""
)

// addExisting adds the records that are in the zones before any instance runs.
func (g *generator) addExisting() {
	g.addRecord("manual."+mainZone, "A", "198.51.100.201")
	g.addOwnedAddress("foreign."+mainZone, currentOwnership, "another-cluster")
	if g.layout == oneInstance || g.layout == byObjects {
		// No object requests this name, but the domain filters may protect it from deletion.
		g.addOwnedAddress("same-owner."+childZone, currentOwnership, firstOwner)
	}
	managesMX := g.hasFlag("=MX")
	if !g.providerIs("coredns") && !managesMX {
		g.addRecord(mainZone, "MX", "10 mail.example.com")
	}
	if g.allowsOldOwnership() && g.chance(60) {
		g.addNamesWithOldOwnership()
	}
}

func (g *generator) addRecord(name, typ, value string) {
	g.existing = append(g.existing, fields{"dnsName": name, "recordType": typ, "targets": list{value}, "recordTTL": 300})
}

// addOwnedAddress adds an A record and its ownership record. typeInName is currentOwnership or oldOwnership.
func (g *generator) addOwnedAddress(name, typeInName, owner string) {
	// The type replaces the placeholder in the prefix ("_owner-a.www"), or else follows the prefix ("k8s.a-www").
	ownershipPrefix := strings.ReplaceAll(g.txtPrefix, "%{record_type}", typeInName)
	hasPlaceholder := strings.Contains(g.txtPrefix, "%")
	if typeInName != oldOwnership && !hasPlaceholder {
		ownershipPrefix += typeInName + "-"
	}
	g.addRecord(name, "A", "198.51.100.200")
	g.addRecord(ownershipPrefix+name, "TXT", `"heritage=external-dns,external-dns/owner=`+owner+`,external-dns/resource=ingress/a/earlier"`)
}

// allowsOldOwnership reports whether external-dns itself can handle old ownership records in this scenario.
func (g *generator) allowsOldOwnership() bool {
	// The provider rfc2136 fails if an ownership record is outside of its zones, and google if an updated one does not exist.
	if g.layout != oneInstance || !g.providerIs("aws", "azure", "cloudflare") {
		return false
	}
	// These flags could filter out the names' objects. aws cannot delete a record before it has an ownership record in the new format.
	if g.hasFlag("--ingress-class=b") || g.hasFlag("--ignore-ingress-rules") || g.hasFlag("-target-net") {
		return false
	}
	// With these prefixes, the old ownership record of the apex is inside the zone.
	return g.txtPrefix == "" || g.txtPrefix == "k8s."
}

// addNamesWithOldOwnership adds the records of such names, and begins the history with the objects that request them.
func (g *generator) addNamesWithOldOwnership() {
	hosts := []string{mainZone}
	if !g.providerIs("cloudflare") {
		hosts = append(hosts, "oldest."+mainZone)
	}
	var objects []object
	for _, host := range hosts {
		g.addOwnedAddress(host, oldOwnership, firstOwner)
		objects = append(objects, g.withOldOwnership(host))
	}
	g.history = [][]object{objects}
}

// withOldOwnership returns the object of a name whose ownership record has no record type.
func (g *generator) withOldOwnership(host string) object {
	o := g.newObject("Ingress", host)
	o.namespace, o.class, o.tier = "a", "a", "a"
	o.form = ipv4
	o.isFixed = true
	o.settings = map[string]string{"ttl": "300"}
	return g.retargeted(o)
}

// specialHost returns a name that has a record already, a wildcard, or the apex.
func (g *generator) specialHost() string {
	hosts := []string{"manual." + mainZone, "foreign." + mainZone}
	if !g.providerIs("coredns") {
		hosts = append(hosts, "*.apps."+mainZone)
	}
	if g.allowsApex {
		hosts = append(hosts, mainZone, mainZone)
	}
	return pick(g, hosts...)
}

// addObjects generates the objects of each step before the move (history) and after it (future).
func (g *generator) addObjects() {
	objects := slices.Concat(g.history...) // those with old ownership records, if any
	objects = append(objects, g.randomObject(g.specialHost()))
	for range 4 + g.IntN(4) {
		objects = append(objects, g.randomObject(uniqueHost))
	}

	g.history = [][]object{objects}
	if rival, ok := g.rivalOf(pick(g, objects...)); ok {
		objects = append(slices.Clone(objects), rival)
		g.history = append(g.history, objects)
	}

	const futureSteps = 3
	for range futureSteps { // the last step is for the way back
		objects = g.changed(objects)
		g.future = append(g.future, objects)
	}
}

func (g *generator) newObject(kind, host string) object {
	g.count++
	o := object{kind: kind, name: fmt.Sprint("o", g.count), prefix: g.prefix, host: host, settings: map[string]string{}}
	o.namespace = pick(g, "a", "a", "b")
	o.class = pick(g, "a", "a", "b", "")
	o.tier = pick(g, "a", "a", "b")
	if host == uniqueHost {
		o.host = o.name + "." + pick(g, mainZone, mainZone, childZone, childZone, otherZone)
	}
	return o
}

// randomObject returns a new object of a random kind, with settings and targets.
func (g *generator) randomObject(host string) object {
	kinds := []string{"Ingress", "Ingress", "Ingress", "Service", "DNSEndpoint", "DNSEndpoint", "HTTPRoute"}
	if g.hasFlag(optionalSources) {
		kinds = append(kinds, "RouteGroup", "RouteGroup", "TCPIngress", "TCPIngress", "Host", "Host")
	}
	o := g.newObject(pick(g, kinds...), host)
	o.form = pick(g, ipv4, ipv4, dualStack, hostName, hostName)
	o.hasTLSHost = host == uniqueHost && g.chance(15)
	o.isFixed = host != uniqueHost
	usesAliases := g.providerIs("aws") && !g.hasFlag("--aws-prefer-cname")
	allowsCNAMEAtApex := g.providerIs("cloudflare") || usesAliases
	if host == mainZone && !allowsCNAMEAtApex {
		o.form = ipv4
	}
	if g.chance(30) {
		o.settings["ttl"] = pick(g, "120", "3600")
	}
	if host == uniqueHost && g.chance(60) {
		maps.Copy(o.settings, g.providerSettings(o))
	}
	return g.retargeted(o)
}

// providerSettings returns annotations for the provider, without their prefix.
func (g *generator) providerSettings(o object) map[string]string {
	choices := []string{"aws-weight=5", "cloudflare-proxied=true"} // providers must ignore each other's annotations
	switch g.provider {
	case "aws":
		const id = "set-identifier=blue "
		choices = []string{
			"cloudflare-proxied=true", // no effect
			id + "aws-weight=100",
			id + "aws-weight=7 aws-health-check-id=" + healthCheck,
			id + "aws-region=eu-west-1",
			id + "aws-failover=PRIMARY",
			id + "aws-geolocation-country-code=DE",
			id + "aws-geolocation-continent-code=EU",
			id + "aws-geoproximity-region=eu-west-1 aws-geoproximity-bias=10",
			"aws-evaluate-target-health=false",
		}
		if o.form != hostName {
			choices = append(choices, id+"aws-multi-value-answer=")
		}
	case "cloudflare":
		choices = append(choices, "cloudflare-proxied=false", "cloudflare-proxied=false", "cloudflare-record-comment=shop")
	case "azure":
		choices = append(choices, "azure-tags=team=shop", "azure-tags=tier=front,team=shop")
	}
	settings := map[string]string{}
	for pair := range strings.FieldsSeq(pick(g, choices...)) {
		key, value, _ := strings.Cut(pair, "=")
		settings[key] = value
	}
	return settings
}

// retargeted returns the object with new targets of its form.
func (g *generator) retargeted(o object) object {
	if g.providerIs("coredns") && o.form == dualStack { // that provider lists IPv6 addresses as A records
		o.form = ipv4
	}
	n := 1 + g.IntN(190) // stays below the addresses of addExisting
	address := fmt.Sprint(pick(g, "10.1.0.", "198.51.100."), n)
	switch o.form {
	case ipv4:
		o.targets = []string{address}
	case dualStack:
		o.targets = []string{address, fmt.Sprint("2001:db8::", n)}
	case hostName:
		o.targets = []string{fmt.Sprintf("lb-%d.eu-west-1.elb.amazonaws.com", n)}
	}
	if o.form == dualStack && g.hasFlag("--nat64") {
		// This is 10.1.0.n in the NAT64 network.
		o.targets = []string{fmt.Sprintf("64:ff9b::a01:%x", n)}
	}
	o.gateway = pick(g, "a", "b")
	return o
}

// rivalOf returns a second object for the same name, with another load balancer or another set identifier. ok is false unless
// both objects have weights or request different CNAMEs: in other cases, spokedns differs from external-dns on purpose.
func (g *generator) rivalOf(first object) (_ object, ok bool) {
	g.count++
	rival := g.retargeted(first)
	rival.name = fmt.Sprint(pick(g, "a", "z"), g.count) // sorts before or after the first object
	rival.settings = maps.Clone(first.settings)
	if rival.settings["set-identifier"] != "" && rival.settings["aws-weight"] != "" {
		rival.settings["set-identifier"] = "green"
		return rival, true
	}
	requestsCNAME := first.form == hostName && first.kind != "HTTPRoute" && first.kind != "Service"
	return rival, requestsCNAME && !slices.Equal(first.targets, rival.targets)
}

// changed returns the objects after some of them were changed, deleted or created.
func (g *generator) changed(objects []object) (next []object) {
	for _, o := range objects {
		hasRival := slices.ContainsFunc(objects, func(other object) bool { return other.host == o.host && other.name != o.name })
		o.settings = maps.Clone(o.settings)
		// Each case takes the rolls below its limit that the earlier cases have left.
		roll := g.IntN(100)
		switch {
		case roll < 12:
			continue // the object is deleted
		case roll < 45:
			o = g.retargeted(o)
		case hasRival || o.isFixed:
			// Only its targets may change.
		case roll < 60:
			g.changeSettings(o.settings)
		case roll < 70:
			o.class = pick(g, "a", "b")
			o.tier = pick(g, "a", "b")
		case roll < 78 && g.hasFlag("--policy=sync") && o.settings["set-identifier"] == "":
			o.form = pick(g, ipv4, dualStack, hostName)
			o = g.retargeted(o)
		}
		next = append(next, o)
	}
	return append(next, g.randomObject(uniqueHost))
}

func (g *generator) changeSettings(settings map[string]string) {
	switch {
	case settings["aws-weight"] != "":
		settings["aws-weight"] = pick(g, "0", "50")
	case settings["azure-tags"] != "":
		settings["azure-tags"] = "team=payments"
	case g.providerIs("cloudflare"):
		settings["cloudflare-proxied"] = pick(g, "true", "false")
	default:
		settings["ttl"] = pick(g, "180", "900")
	}
}
