package main

import (
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/spokedns/spokedns/e2e/stack"
)

// shape generates the objects and the configuration of a cluster. The objects for a number of names are the beginning of those for more.
type shape struct {
	name           string
	views          int
	hostsPerObject int
	// These are the names for each zone, namespace, additional rule and Gateway. With 0, there is one zone, one namespace, no additional
	// rule, and Ingresses instead of routes.
	perZone, perNamespace, perRule, perGateway int
	changesPerSecond                           int

	// firstSyncBound catches a regression. It is the lowest ratio of external-dns's time to ours, with room for noise.
	firstSyncBound float64
}

func shapes() []shape {
	return []shape{
		{name: "zones", views: 1, hostsPerObject: 1, perZone: 10, firstSyncBound: 0.4},
		{name: "views", views: 8, hostsPerObject: 1, firstSyncBound: 0.6},
		{name: "rules", views: 1, hostsPerObject: 1, perRule: 10, firstSyncBound: 0.25},
		{name: "namespaces", views: 1, hostsPerObject: 1, perNamespace: 3, firstSyncBound: 0.25},
		{name: "hosts", views: 1, hostsPerObject: 100, firstSyncBound: 0.25},
		{name: "routes", views: 1, hostsPerObject: 1, perGateway: 50, firstSyncBound: 0.25},
		{name: "steady", views: 1, hostsPerObject: 1, changesPerSecond: 5, firstSyncBound: 0.25},
	}
}

// groupOf returns the number of the zone, namespace or Gateway of name k.
func groupOf(k, namesPerGroup int) int {
	if namesPerGroup == 0 {
		return 0
	}
	return k / namesPerGroup
}

func (s shape) zoneOf(k int) string { return fmt.Sprintf("zone%d.test", groupOf(k, s.perZone)) }

func (s shape) namespaceOf(k int) string { return fmt.Sprint("team", groupOf(k, s.perNamespace)) }

func (s shape) zones(names int) (all []string) {
	for k := range names {
		all = append(all, s.zoneOf(k))
	}
	return slices.Compact(all)
}

func (s shape) sources() []string {
	if s.perGateway > 0 {
		return []string{"gateway-httproute", "ingress", "service"}
	}
	return []string{"ingress", "service"}
}

// config returns the configuration with a view for each name server. Its last rules are those of the README, but they keep the objects'
// addresses, because otherwise no address would change.
func (s shape) config(names int, nameServers []string) string {
	var rules []string
	for i := range groupOf(names, s.perRule) {
		rules = append(rules, fmt.Sprintf("{match: {namespaces: [customer%d], hosts: ['*.customer%[1]d.%s']}, action: drop}", i, s.zoneOf(0)))
	}
	match := "ingressClasses: [" + ingressClass + "]"
	if s.perGateway > 0 {
		match = "gatewayClasses: [" + ingressClass + "]"
	}
	rules = append(rules, "{match: {"+match+", wildcard: false}, action: keep}", "{action: drop}")

	text := "views:\n"
	for i, server := range nameServers {
		text += fmt.Sprintf("- name: view%d\n  zones: [%s]\n  backend: {%s}\n  rules: [%s]\n",
			i, strings.Join(s.zones(names), ", "), stack.RFC2136Backend(benchKey(), server), strings.Join(rules, ", "))
	}
	return text + ownershipConfig + "externalDNSFilters: {sources: [" + strings.Join(s.sources(), ", ") + "]}\n"
}

// object is a generated Kubernetes object.
type object struct {
	kind, namespace, name string
	spec, status          string   // in JSON
	hosts                 []string // that it requests
	addressFrom           *object  // the object whose status has the address of the hosts
	address               string   // in its own status
}

// objects returns the objects for the names from one number up to another. Each comes after those that it needs.
func (s shape) objects(from, to int) (all []*object) {
	var gateway *object
	for k := from; k < to; k += s.hostsPerObject {
		if k == 0 || s.namespaceOf(k) != s.namespaceOf(k-1) {
			all = append(all, &object{kind: "Namespace", name: s.namespaceOf(k), spec: "{}"})
		}
		if s.perGateway > 0 && (gateway == nil || k%s.perGateway == 0) {
			gateway = &object{kind: "Gateway", namespace: s.namespaceOf(k), name: fmt.Sprint("gateway", k)}
			gateway.spec = fmt.Sprintf(`{"gatewayClassName":%q,"listeners":[{"name":"http","protocol":"HTTP","port":80}]}`, ingressClass)
			gateway.setAddress(hostAddress(k, firstGeneration))
			all = append(all, gateway)
		}
		var hosts []string
		for i := k; i < min(k+s.hostsPerObject, to); i++ {
			hosts = append(hosts, fmt.Sprintf("app%d.%s", i, s.zoneOf(i)))
		}
		all = append(all, requester(s.namespaceOf(k), fmt.Sprint("app", k), hosts, hostAddress(k, firstGeneration), gateway))
	}
	return all
}

// requester returns an Ingress with an address, or a route if there is a Gateway.
func requester(namespace, name string, hosts []string, address string, gateway *object) *object {
	o := &object{kind: "Ingress", namespace: namespace, name: name, hosts: hosts, addressFrom: gateway}
	if gateway == nil {
		o.spec = fmt.Sprintf(`{"ingressClassName":%q,"rules":[{"host":"%s"}]}`, ingressClass, strings.Join(hosts, `"},{"host":"`))
		o.addressFrom = o
		o.setAddress(address)
		return o
	}
	o.kind = "HTTPRoute"
	o.spec = fmt.Sprintf(`{"hostnames":["%s"],"parentRefs":[{"name":%q}]}`, strings.Join(hosts, `","`), gateway.name)
	o.status = fmt.Sprintf(`{"parents":[{"parentRef":{"name":%q},"controllerName":"example.org/proxy","conditions":[{"type":"Accepted",`+
		`"status":"True","reason":"Accepted","message":"","lastTransitionTime":"2026-01-01T00:00:00Z"}]}]}`, gateway.name)
	return o
}

// sibling returns a new object with one name, in the namespace and zone of o.
func (o *object) sibling(name, address string) *object {
	_, zone, _ := strings.Cut(o.hosts[0], ".")
	gateway := o.addressFrom
	if gateway == o {
		gateway = nil
	}
	return requester(o.namespace, name, []string{name + "." + zone}, address, gateway)
}

// setAddress changes the status of an Ingress or a Gateway.
func (o *object) setAddress(address string) {
	o.address, o.status = address, fmt.Sprintf(`{"loadBalancer":{"ingress":[{"ip":%q}]}}`, address)
	if o.kind == "Gateway" {
		o.status = fmt.Sprintf(`{"addresses":[{"type":"IPAddress","value":%q}]}`, address)
	}
}

func (o *object) resource() schema.GroupVersionResource {
	const gateways = "gateway.networking.k8s.io"
	return map[string]schema.GroupVersionResource{
		"Namespace": {Version: "v1", Resource: "namespaces"},
		"Ingress":   {Group: "networking.k8s.io", Version: "v1", Resource: "ingresses"},
		"Gateway":   {Group: gateways, Version: "v1", Resource: "gateways"},
		"HTTPRoute": {Group: gateways, Version: "v1", Resource: "httproutes"},
	}[o.kind]
}

// manifest returns the object in JSON.
func (o *object) manifest() string {
	text := fmt.Sprintf(`{"apiVersion":%q,"kind":%q,"metadata":{"name":%q,"namespace":%q},"spec":%s`,
		o.resource().GroupVersion(), o.kind, o.name, o.namespace, o.spec)
	if o.status != "" {
		text += `,"status":` + o.status
	}
	return text + "}"
}
