package simulation

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/claim/zonesource"
	"github.com/spokedns/spokedns/webhook/policy"
)

// generate returns the history of a seed. The numbers for maybe and chance are percentages, and repeating a value makes it more likely.
// g.exposure is a second stream of random numbers: drawing from it leaves the rest of a seed's history unchanged.
func generate(seed uint64) *history {
	g := &generator{
		Rand:     rand.New(rand.NewPCG(seed, 0)),
		history:  &history{},
		exposure: &generator{Rand: rand.New(rand.NewPCG(seed, 1))},
	}
	g.drawInstallation()
	g.Exclusion = maybe(g, 20, byLabelFilter, byRefusal, byLabelRule, byAddressRule)
	g.Config = g.configuration()

	for range pick(g, 1, 2, 2, 3, 3, 4) {
		g.Objects = append(g.Objects, *g.object())
	}
	for range pick(g, 1, 2, 2, 3, 3, 4, 5, 8) {
		worlds := g.worlds()
		afterLastStep := worlds[len(worlds)-2] // in the last world, all faults have ended
		g.Steps = append(g.Steps, g.step(afterLastStep))
	}

	g.Installation.ServerTimeout = maybe(g, 40, 5*time.Second, 5*time.Second, 30*time.Second)
	g.Installation.DomainFilter = maybe(g, 6,
		&zonesource.DomainFilter{Include: []string{childZone, www}, Exclude: []string{"app." + childZone}},
		&zonesource.DomainFilter{RegexInclude: `org$`, RegexExclude: `^shop\.`})
	if g.chance(10) {
		g.insertPause()
	}
	for i := range g.Steps {
		g.Steps[i].IsStuck = g.Steps[i].Delete != "" && g.exposure.chance(40)
	}
	g.insertNewName()
	return g.history
}

// insertNewName inserts a step that adds an object with a host of its own, which the webhook may publish without external-dns.
// Now and then, the next step changes or deletes that object.
func (g *generator) insertNewName() {
	first := g.Rand
	defer func() { g.Rand = first }()
	g.Rand = g.exposure.Rand

	g.count++
	kinds := slices.DeleteFunc([]string{"ingress", "service", "httproute"}, func(kind string) bool {
		return !slices.Contains(g.Installation.Sources, claim.Source(kind))
	})
	if len(kinds) == 0 {
		kinds, g.Installation.Sources = []string{"ingress"}, append(g.Installation.Sources, "ingress")
	}
	g.hosts = []string{"new." + pick(g, parentZone, childZone)}
	if f := g.Installation.DomainFilter; f != nil && f.Include != nil {
		g.hosts = []string{"new." + childZone}
	}
	o := &object{
		Name: "o" + strconv.Itoa(g.count), Kind: pick(g, kinds...), Namespace: pick(g, "a", "a", "b"), Hosts: g.hosts,
		Labels: map[string]string{}, Annotations: map[string]string{},
	}
	g.drawFieldsOfKind(o)
	at := g.IntN(len(g.Steps) + 1)
	if g.chance(90) { // otherwise, most names would meet a fault, a filter or a rule that drops them
		o.Namespace, o.NodePort, o.Templated, at = "a", false, false, 0
		if isRoute(o.Kind) {
			o.Gateways, o.Listener = []string{"outer"}, ""
		} else {
			o.Addresses = []string{"198.51.100.249"}
		}
		if o.Class != "" || g.Installation.IngressClasses != nil && o.Kind == "ingress" {
			o.Class = "nginx"
		}
		g.Config.NoFailover = g.Config.NoFailover && g.chance(50)
		for i := range g.Config.Views {
			if v := &g.Config.Views[i]; i == 0 || g.chance(60) {
				v.Rules = slices.Insert(v.Rules, 0, policy.Rule{Match: policy.Match{Hosts: g.hosts}, Action: policy.Keep})
			}
		}
		if addresses := g.Config.Views[0].Addresses; len(addresses) == 1 && addresses[0] == "private" && o.Addresses != nil {
			o.Addresses = []string{"10.1.0.249"}
		}
	}
	steps := []step{{Put: o, Wait: time.Duration(pick(g, 0, 1, 6, 12, 25)) * time.Second}}
	switch next := (step{Wait: time.Duration(pick(g, 0, 6, 25)) * time.Second}); g.IntN(4) {
	case 0:
		next.Put = clone(o)
		g.change(next.Put)
		steps = append(steps, next)
	case 1:
		next.Delete = o.Name
		steps = append(steps, next)
	}
	if g.Installation.Latency > 0 && at == 0 {
		steps = slices.Insert(steps, 0, step{Wait: 3 * time.Second}) // the first synchronization must have ended
	}
	g.Steps = slices.Insert(g.Steps, at, steps...)
}

// insertPause inserts a step that pauses the names of an object. The next change of that object ends the pause.
func (g *generator) insertPause() {
	i := g.IntN(len(g.Steps) + 1)
	existing := g.worlds()[i].objects
	if len(existing) == 0 {
		return
	}
	o := clone(new(pick(g, existing...)))
	o.Annotations[string(cmp.Or(g.Installation.Prefix, newerPrefix))+"webhook-pause"] = "incident"
	g.Steps = slices.Insert(g.Steps, i, step{Put: o, Wait: 12 * time.Second})
}

// addresses returns a few addresses, or a host name. Most belong only to the object with this number.
func (g *generator) addresses(n int) []string {
	v4 := fmt.Sprintf(pick(g, "10.1.0.%d", "10.1.1.%d", "10.2.0.%d", "198.51.100.%d"), n)
	single := []string{v4}
	maybeWithPublic := []string{v4}
	if g.exposure.chance(50) {
		maybeWithPublic = append(maybeWithPublic, fmt.Sprintf("198.51.100.%d", 50+n))
	}
	sameForAllObjects := []string{"10.1.0.200"}
	dualStack := []string{v4, fmt.Sprintf("2001:db8:1::%d", n)}
	hostName := []string{fmt.Sprintf("lb%d.example.net", n)}
	return pick(g, single, single, single, maybeWithPublic, sameForAllObjects, dualStack, hostName)
}

func (g *generator) object() *object {
	g.count++
	o := &object{Name: "o" + strconv.Itoa(g.count), Kind: pick(g, g.kinds...), Namespace: pick(g, "a", "a", "b")}
	o.Labels, o.Annotations = map[string]string{}, map[string]string{}
	o.Hosts = some(g, pick(g, 1, 1, 2), g.hosts...)
	g.drawFieldsOfKind(o)
	for range pick(g, 0, 0, 1, 1, 2) {
		g.change(o)
	}

	// A rule for addresses can only exclude objects with their own address. Routes and Istio's objects get theirs from another object.
	ownAddress := !isRoute(o.Kind) && !isIstio(o.Kind) && o.Kind != "route"
	isExcludable := g.Exclusion != byAddressRule || ownAddress
	o.Excluded = g.Exclusion != "" && o.Kind != "pod" && g.chance(40) && isExcludable
	g.exclude(o)
	return o
}

// drawFieldsOfKind sets the fields of a new object that depend on its kind.
func (g *generator) drawFieldsOfKind(o *object) {
	switch {
	case isRoute(o.Kind):
		o.Gateways = some(g, pick(g, 1, 1, 1, 1, 2), "outer", "inner")
	case isRouter(o.Kind):
		o.Addresses = maybe(g, 30, g.addresses(g.count))
	default:
		o.Addresses = maybe(g, 85, g.addresses(g.count))
	}
	if o.Kind == "httproute" {
		o.Listener = maybe(g, 30, "HTTP", officeListener)
	}

	o.NodePort = o.Kind == "service" && g.Exclusion != byAddressRule && g.chance(20) && !g.Installation.ForceDefault
	if o.Kind == "service" && g.exposure.chance(30) {
		o.Annotations["networking.gke.io/load-balancer-type"] = "Internal"
	}
	supportsTemplate := o.Kind == "ingress" || o.Kind == "service"
	o.Templated = g.Installation.Template && supportsTemplate && g.chance(60)

	if o.Kind == "ingress" {
		o.Class = pick(g, "nginx", "nginx", "nginx-internal", "")
	} else if o.Kind == "httpproxy" || isRouter(o.Kind) {
		o.Class = pick(g.exposure, "nginx", "nginx-internal", "")
	}
}

// exclude sets the namespace, address or label that the Exclusion matches, if the object is marked as Excluded.
func (g *generator) exclude(o *object) {
	if !o.Excluded {
		return
	}
	switch g.Exclusion {
	case byRefusal:
		o.Namespace = excludedNamespace
	case byAddressRule:
		o.Addresses = []string{"10.66.0." + strings.TrimPrefix(o.Name, "o")}
		o.Text = ""
	default:
		o.Labels[excludedLabel] = "true"
	}
}

// change changes one thing about an object.
func (g *generator) change(o *object) {
	n, _ := strconv.Atoi(strings.TrimPrefix(o.Name, "o")) // generated objects are named o1, o2, …
	prefix := string(cmp.Or(g.Installation.Prefix, pick(g, newerPrefix, olderPrefix)))
	if g.chance(15) {
		prefix = string(pick(g, newerPrefix, olderPrefix))
	}

	annotate := func(name string, values ...string) func() {
		return func() { o.Annotations[prefix+name] = pick(g, values...) }
	}
	newAddress := func() {
		if isRoute(o.Kind) {
			o.Gateways = some(g, pick(g, 1, 1, 2), "outer", "inner")
		} else {
			o.Addresses = maybe(g, 90, g.addresses(n))
		}
	}
	newHosts := func() { o.Hosts = some(g, pick(g, 1, 1, 2), g.hosts...) }
	refusedReplacement := func() {
		setRefusedWeight := annotate("webhook-weight", refusedWeight)
		setRefusedWeight()
		replaceRecord := pick(g, annotate("set-identifier", "blue", "green"), newAddress)
		replaceRecord()
	}
	hostnameAnnotations := func() {
		for _, prefix := range some(g, pick(g, 1, 2), string(newerPrefix), string(olderPrefix), prefix) {
			o.Annotations[prefix+"hostname"] = pick(g, g.hosts...) + maybe(g, 25, ".")
		}
	}

	// Each of these groups is only as likely as one of the other changes.
	viewOrTarget := pick(g,
		annotate("webhook-view", viewNames()...),
		annotate("webhook-target", "keep", "hub", pick(g.exposure, "198.51.100.99", "10.5.0.99")),
	)
	otherOverride := pick(g,
		annotate("ttl", "20"),
		annotate("webhook-ttl", "15"),
		annotate("webhook-prefer", g.kinds...),
		annotate("webhook-share", "true"),
		annotate("controller", "another"),
		func() { o.Annotations["bindy.firestoned.io/ip"] = "198.51.100.98" },
	)
	providerProperty := pick(g, annotate("cloudflare-proxied", "true"), annotate("aws-weight", "5"), annotate("webhook-colour", "green"))

	apply := pick(g,
		newAddress, newAddress, newAddress,
		newHosts, newHosts,
		func() { g.changeFieldOfKind(o) },
		func() { o.Labels["tier"] = pick(g, "front", "back") },
		func() { o.Annotations["team"] = pick(g, "red", "blue") },
		func() { o.Unready = !o.Unready },
		func() { clear(o.Annotations) },
		refusedReplacement,
		annotate("set-identifier", "internal", "internal", "public", "blue"),
		hostnameAnnotations,
		viewOrTarget,
		otherOverride,
		providerProperty,
	)
	apply()
}

// changeFieldOfKind changes the class of an Ingress, the type of a Service, the listener of an HTTPRoute, or the text of a DNSEndpoint.
func (g *generator) changeFieldOfKind(o *object) {
	switch o.Kind {
	case "ingress":
		o.Class = pick(g, "nginx", "nginx-internal", "nginx-internal", "", "ngnix")
	case "service":
		o.NodePort = !o.NodePort && g.Exclusion != byAddressRule && !g.Installation.ForceDefault
	case "httproute":
		o.Listener = pick(g, "", "HTTP", officeListener)
	case "crd":
		o.Text = pick(g, "", "v=spf1 -all", "owner="+o.Name)
		if g.Installation.ForceDefault {
			o.Text = "" // external-dns would turn the record into an address
		}
	}
}

// step returns an event that can happen in a world.
func (g *generator) step(w world) step {
	s := step{Wait: time.Duration(pick(g, 0, 1, 2, 6, 6, 12, 12, 25, 50)) * time.Second}
	deleted := g.deleted(w)
	// The first three cases follow up on earlier steps. Each other kind of event has a range of n, whose width is its weight.
	const totalWeight = 108
	n := g.IntN(totalWeight)
	switch {
	case len(w.faults) > 0 && g.chance(25):
		active := slices.SortedFunc(maps.Keys(w.faults), func(a, b fault) int { return cmp.Compare(a.String(), b.String()) })
		s.End = new(pick(g, active...))
	case len(deleted) > 0 && g.chance(25):
		s.Put = clone(new(pick(g, deleted...)))
	case w.has(statusLags, statusKeeps) && slices.ContainsFunc(w.objects, object.isRoute) && g.chance(50):
		s.Put = g.reattached(w.objects[slices.IndexFunc(w.objects, object.isRoute)])
	case n < 11 || len(w.objects) == 0:
		s.Put = g.object()
	case n < 30:
		s.Put = clone(new(pick(g, w.objects...)))
		for range pick(g, 1, 1, 2) {
			g.change(s.Put)
		}
		g.exclude(s.Put)
	case n < 42:
		s.Delete = pick(g, w.objects...).Name
	case n < 54:
		s.Reload = g.reloaded(w.config)
	case n < 60:
		s.Move = g.move(w)
	case n < 64 && !g.Installation.NoRegistry: // without a registry, external-dns owns all records
		r := pick(g, foreignRecord{Type: "AAAA", Value: "2001:db8:f::1"}, foreignRecord{Type: "A", Value: "198.18.0.1"},
			foreignRecord{Type: "TXT", Value: "site-verification=1"})
		r.Server = pick(g, w.config.Views...).Server
		r.Host = pick(g, g.hosts...)
		s.Foreign = &r
	case n < 69:
		s.Restart = true
	case n < 73:
		s.Put = g.inOtherNamespace(pick(g, w.objects...))
	case n < 77 && len(g.Steps) > 0:
		s.Restore = &restore{Server: pick(g, w.config.Views...).Server, Age: 1 + g.IntN(len(g.Steps))}
	default:
		s.Begin = g.fault(w)
	}
	return s
}

// deleted returns the objects that existed earlier, and not in this world.
func (g *generator) deleted(now world) (all []object) {
	for _, w := range g.worlds() {
		for _, o := range w.objects {
			if !slices.ContainsFunc(now.objects, func(existing object) bool { return existing.Name == o.Name }) {
				all = append(all, o)
			}
		}
	}
	return all
}

func (o object) isRoute() bool { return isRoute(o.Kind) }

// reattached returns a route with other Gateways, or another listener.
func (g *generator) reattached(route object) *object {
	o := clone(&route)
	if o.Kind == "httproute" && g.chance(50) {
		o.Listener = pick(g, "", "HTTP", officeListener)
	} else {
		o.Gateways = some(g, pick(g, 1, 1, 2), "outer", "inner")
	}
	return o
}

// inOtherNamespace returns an object in the other namespace. It replaces the original, or is a copy with a new name.
func (g *generator) inOtherNamespace(original object) *object {
	o := clone(&original)
	o.Namespace = map[string]string{"a": "b", "b": "a"}[o.Namespace]
	if g.chance(40) {
		g.count++
		o.Name = "o" + strconv.Itoa(g.count)
	}
	g.exclude(o)
	return o
}

// infrastructure returns the Gateways, load balancers and sites that a world uses.
func infrastructure(w world) (names []string) {
	for _, name := range slices.Sorted(maps.Keys(w.config.Targets)) {
		if _, object := w.config.Targets[name].Follows(); object != nil {
			names = append(names, object.Name)
		} else if w.config.Targets[name].WANIP != nil {
			names = append(names, "site")
		}
	}
	for _, o := range w.objects {
		names = append(names, o.Gateways...)
	}
	return names
}

func initialAddresses() map[string][]string {
	return map[string][]string{
		"outer": {"198.51.100.101"},
		"inner": {"10.2.0.101"},
		"edge":  {"10.3.0.1"},
		"pair":  checkedAddresses()[2:], // the first two belong to a static target
		"site":  {"93.184.216.1"},
	}
}

// move returns new addresses for a Gateway, a load balancer or the site.
func (g *generator) move(w world) *move {
	name := pick(g, append(infrastructure(w), "outer")...)
	addressesByName := map[string][][]string{
		"outer": {{"198.51.100.102"}, {"198.51.100.102", "2001:db8:2::1"}, {"outer.example.net"}},
		"inner": {{"10.2.0.102"}, {"10.1.0.102"}},
		"edge":  {{"10.3.0.2"}, {"10.3.0.2", "10.3.0.3"}, {"edge.example.net"}, {"edge.example.net"}},
		"pair":  {{"203.0.113.41", "203.0.113.43"}},
		"site":  {{"93.184.216.2"}, {"93.184.216.3"}},
	}
	return &move{Name: name, Addresses: pick(g, addressesByName[name]...)}
}

// fault returns a fault that can affect the servers, the targets or one of the objects of a world.
func (g *generator) fault(w world) *fault {
	server := fault{serverDown, strconv.Itoa(pick(g, w.config.Views...).Server)}
	o := pick(g, w.objects...)
	faults := []fault{
		server, server, server,
		{Kind: externalDNSLags}, {Kind: externalDNSLags}, {Kind: externalDNSLags},
		{Kind: apiDown},
		{updatesRejected, pick(g, append(slices.Clip(g.hosts), "zone "+pick(g, parentZone, childZone))...)},
		{forbidden, pick(g, o.Kind, o.Kind, "ingressclass", "namespace", "parent", "endpointslice")},
		{addressLost, o.Name},
		{addressLost, o.Name},
		{addressLost, pick(g, append(infrastructure(w), o.Name)...)},
	}

	if names := infrastructure(w); len(names) > 0 {
		faults = append(faults, fault{objectMissing, pick(g, names...)})
	}
	if o.isRoute() {
		gateway := fault{objectMissing, pick(g, o.Gateways...)}
		faults = append(faults, gateway, gateway, fault{Kind: statusLags}, fault{Kind: statusLags}, fault{Kind: statusKeeps})
	}
	if o.Kind == "ingress" {
		faults = append(faults, fault{Kind: classMissing}, fault{objectMissing, "nginx"})
	} else if o.Kind != "service" && o.Kind != "pod" {
		faults = append(faults, fault{crdMissing, o.Kind})
	}
	for _, name := range slices.Sorted(maps.Keys(w.config.Targets)) {
		if t := w.config.Targets[name]; t.Check != nil {
			address := initialAddresses()["pair"][0]
			if len(t.Static) > 0 {
				address = t.Static[0]
			}
			down := fault{addressDown, address}
			faults = append(faults, down, down, down)
		}
	}

	f := pick(g, faults...)
	if len(o.Gateways) > 1 && g.exposure.chance(40) {
		f = fault{addressLost, o.Name + "/" + pick(g.exposure, o.Gateways...)} // only this Gateway rejects the route
	}
	return &f
}
