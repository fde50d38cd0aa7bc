package simulation

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"

	"github.com/spokedns/spokedns/internal/edittest"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/policy/tree"
	"github.com/spokedns/spokedns/webhook/server/backendkind"
)

// The kinds of the parts of a configuration.
const (
	viewKind     = "view"
	targetKind   = "target"
	settingsKind = "settings"
)

// unusedGateway is in a rule that matches no object, like the rule for Gateways in our examples.
const unusedGateway = "network/external"

// listedHost is published without an object.
const listedHost = "listed.example.org"

// workingSetup returns a configuration in which each rule decides about another object of workingObjects.
func workingSetup() edittest.Setup {
	part := func(kind, name, text string) edittest.Object {
		o := edittest.Object{Kind: kind, Name: name}
		mustSucceed(json.Unmarshal(must(yaml.YAMLToJSON([]byte(text))), &o.Fields))
		return o
	}
	return edittest.Setup{
		part(viewKind, "public", `
zones: [example.org]
backend: {rfc2136: {servers: ["127.0.0.1:5301"]}}
ttl: 10s
addresses: [public]
rules:
  - {match: {wildcard: true}, action: drop}
  - {match: {annotations: {stage: draft}}, action: drop}
  - {match: {kinds: [ingress], ingressClasses: [nginx]}, action: rewrite, target: hub, evenWithoutAddress: true, keepIPv6: true}
  - {name: routes, match: {gateways: [infra/outer]}, action: rewrite, target: edge, ttl: 20s}
  - {match: {gateways: [`+unusedGateway+`]}, action: rewrite, target: hub}
  - {match: {kinds: [service, crd], labels: {dns: public}}, action: rewrite, target: site, keepAliases: true}
  - {match: {namespaces: [b], hosts: [shop.example.org, "*.shop.example.org"]}, action: rewrite, target: hub, share: true}
  - {match: {labelFilter: "tier=front", annotationFilter: "team=red"}, action: rewrite, target: outer}
  - {match: {serviceTypes: [LoadBalancer], targetCIDRs: [198.51.100.0/28]}, action: keep}
  - {match: {targetCIDRs: [10.20.0.0/24]}, action: rewrite, target: firewall}
  - {match: {targetCIDRs: [10.30.0.0/24]}, action: rewrite, target: online}
  - {match: {targetCIDRs: [10.40.0.0/24]}, action: rewrite, target: hosts}
  - {match: {hosts: [`+listedHost+`]}, action: rewrite, target: hub, evenWithoutObject: true}
customIP: hub
publish: [{kinds: [service], labels: {listed: here}}]`),
		part(viewKind, "internal", `
zones: [example.org]
zonesFrom: {namespaces: [infra], selector: {matchLabels: {audience: all}, matchExpressions: [{key: audience, operator: In, values: [all]}]}}
domainFilter: {include: [example.org], exclude: [lab.example.org]}
backend: {rfc2136: {servers: ["127.0.0.1:5300"]}}
ttl: 15s
prefer: [httproute, ingress]
rules:
  - {match: {gatewayClasses: [outer], gatewayLabelFilter: "gateway=outer"}, action: rewrite, target: hub}
  - {action: keep, ready: false}`),
		part(targetKind, "hub", `static: [203.0.113.10, "2001:db8::10"]`),
		part(targetKind, "edge", `{service: {namespace: infra, name: pair}, check: {tcp: 443, every: 30s, failures: 2}}`),
		part(targetKind, "outer", `gateway: {namespace: infra, name: outer}`),
		part(targetKind, "site", `wanIP: {namespace: infra, name: site, families: [ipv4], plain: false}`),
		part(targetKind, "firewall", `nat: {10.20.0.0/29: 203.0.113.64/29}`),
		part(targetKind, "balancer", `static: [`+sourceHostName(1)+`]`),
		part(targetKind, "cloud", `resolve: {target: balancer, nameServers: ["`+lookupServer+`"]}`),
		part(targetKind, "both", `all: [cloud, hub]`),
		part(targetKind, "online", `first: [firewall, both, site]`),
		part(targetKind, "hosts", `hostPart: {prefix: hub, address: "`+fixedHostPart+`", length: 56}`),
		part(settingsKind, "all", `
names:
  exclusive: true
  knownClasses: true
  allow: [{namespaces: [a], hosts: ["*.example.org"]}, {namespaceLabels: {tenant: b}, hosts: ["*shop.example.org"], shared: false}]
overrides: {target: true, view: true, ttl: true, share: false, prefer: false, scout: false}
externalDNSFilters:
  sources: [ingress, service, crd, gateway-httproute]
  labelFilter: managed=dns
  ingressClasses: [nginx, nginx-internal]
  serviceTypes: [LoadBalancer]
  gatewayNamespace: infra
  gatewayLabelFilter: gateway
  listenerSets: false
externalDNS: {txtOwnerID: spoke, txtPrefix: owner-, txtWildcardReplacement: any}
rails: {maxDeleteShare: 0.5, maxDeleteMin: 20, deleteAfter: 10s, keepAddresses: 3m, leaveOutAfter: 5m}
dryRun: false
failover: true
heartbeat: false`),
	}
}

// workingObjects returns the objects for workingSetup. The public names are too few for the limit on deletions to protect them. The
// internal names are so many that, once an edit has made them public, the limit would keep them in the public view.
func workingObjects() []object {
	var internal []string
	for i := range 24 { // more than rails.maxDeleteMin
		internal = append(internal, fmt.Sprint("app", i))
	}
	type texts = map[string]string
	address := []string{"10.1.0.1"}
	all := []object{
		{Kind: "ingress", Class: "nginx-internal", Hosts: append(internal, "app.sub"), Addresses: address},
		{Kind: "ingress", Class: "nginx", Hosts: []string{"www", "*.apps"}, Addresses: address},
		{Kind: "ingress", Class: "nginx", Hosts: []string{"without-address"}},
		{Kind: "ingress", Class: "nginx", Hosts: []string{"draft"}, Addresses: address, Annotations: texts{"stage": "draft"}},
		{Kind: "httproute", Hosts: []string{"outer"}, Gateways: []string{"outer"}},
		{Kind: "httproute", Hosts: []string{"inner"}, Gateways: []string{"inner"}},
		{Kind: "service", Hosts: []string{"mail"}, Addresses: address, Labels: texts{"dns": "public"}},
		{Kind: "crd", Hosts: []string{"vpn"}, Addresses: address, Text: "v=spf1 -all", Labels: texts{"dns": "public"}},
		{Kind: "ingress", Class: "nginx-internal", Namespace: "b", Hosts: []string{"shop", "api.shop"}, Addresses: address},
		{Kind: "service", Hosts: []string{"front"}, Addresses: address, Labels: texts{"tier": "front"}, Annotations: texts{"team": "red"}},
		{Kind: "service", Hosts: []string{"direct"}, Addresses: []string{"198.51.100.7"}},
		{Kind: "service", Hosts: []string{"translated"}, Addresses: []string{"10.20.0.1"}},
		{Kind: "service", Hosts: []string{"combined"}, Addresses: []string{"10.30.0.1"}},
		{Kind: "service", Hosts: []string{"prefixed"}, Addresses: []string{"10.40.0.1"}},
		{Kind: "ingress", Class: "nginx", Namespace: excludedNamespace, Hosts: []string{"not-allowed"}, Addresses: address},
		{Kind: "service", Hosts: []string{"selected"}, Addresses: address, Labels: texts{"listed": "here"}},
	}

	for i := range all {
		o := &all[i]
		labels := texts{"managed": "dns"}
		maps.Copy(labels, o.Labels)
		o.Name = fmt.Sprint("o", i)
		if o.Namespace == "" {
			o.Namespace = "a"
		}
		o.Labels = labels
		for j := range o.Hosts {
			o.Hosts[j] += "." + parentZone
		}
	}
	return all
}

// fileOf returns the configuration of a setup, or why the webhook rejects it.
func fileOf(setup edittest.Setup) (*config.File, error) {
	views, targets := list{}, fields{}
	file := fields{"server": fields{"stateLease": "state"}, "kubernetes": fields{"kinds": list{"ingress", "service", "crd", "httproute"}}}
	for _, part := range setup {
		switch part.Kind {
		case viewKind:
			view := maps.Clone(part.Fields)
			view["name"] = part.Name
			views = append(views, view)
		case targetKind:
			targets[part.Name] = part.Fields
		default:
			maps.Copy(file, part.Fields)
		}
	}
	file["views"], file["targets"] = views, targets

	f, err := config.Decode("config.yaml", must(json.Marshal(file)), backendkind.All())
	if err != nil {
		return nil, err
	}
	if len(f.Filters.Sources) == 0 {
		return nil, errors.New("external-dns needs a source")
	}
	return f, errors.Join(f.Validate(), f.Options.Validate(), f.Consistent())
}

// flagsFor returns the flags of external-dns that match a configuration. The chart derives both from the same values.
func flagsFor(f *config.File) []string {
	h := history{Installation: installation{
		Sources:             f.Filters.Sources,
		LabelFilter:         f.Filters.LabelFilter,
		IngressClasses:      f.Filters.IngressClasses,
		ServiceTypes:        f.Filters.ServiceTypes,
		GatewayNamespace:    f.Filters.GatewayNamespace,
		GatewayLabelFilter:  f.Filters.GatewayLabelFilter,
		ListenerSets:        f.Filters.ListenerSets,
		Owner:               f.ExternalDNS.TXTOwnerID,
		TXTPrefix:           f.ExternalDNS.TXTPrefix,
		WildcardReplacement: f.ExternalDNS.TXTWildcardReplacement,
		Namespace:           f.ExternalDNS.Namespace,
	}}
	return h.flags()
}

// A new setting fails this test until workingSetup has it, or this list says why it has not.
// Of the settings of backends, only a server's address is edited.
func TestEverySettingIsEdited(t *testing.T) {
	reasons := map[string][]string{
		"they are parts of their own, or their names": {"views", "targets", "name"},
		"they only affect the process":                {"server", "kubernetes", "log"},
		"they send requests to real servers":          {"check.https", "wanIP.detect"},
		"they contradict other settings or objects of the setup": {
			"domainFilter.parentZones", "domainFilter.regexExclude", "domainFilter.regexInclude", "externalDNS.txtSuffix",
			"externalDNSFilters.annotationFilter", "externalDNSFilters.gatewayName",
		},
		"decoding replaces them with rules, which are edited": {"excludeIngressClasses", "generatedNames", "hosts"},
		"TestAMisspelledNamespaceRemovesNothing has them":     {"externalDNS.namespace", "externalDNSFilters.namespaces"},
		"they only accept a few fixed values":                 {"externalDNS.registry", "externalDNSFilters.annotationPrefixes"},
		"encrypted records cannot be compared":                {"externalDNS.txtEncryptAESKey"},
	}
	got := slices.Concat(
		edittest.Unedited(workingSetup(), viewKind, "", reflect.TypeFor[config.View]()),
		edittest.Unedited(workingSetup(), targetKind, "", reflect.TypeFor[tree.Target]()),
		edittest.Unedited(workingSetup(), settingsKind, "", reflect.TypeFor[config.File]()),
	)
	got = slices.DeleteFunc(got, func(field string) bool { return strings.HasPrefix(field, "publish[].") }) // as in the match of a rule
	want := slices.Concat(slices.Collect(maps.Values(reasons))...)
	slices.Sort(got)
	slices.Sort(want)
	if !slices.Equal(got, want) {
		t.Errorf("no edit changes\n%q, want\n%q", got, want)
	}
}
