package config_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/spokedns/spokedns/webhook/policy"
)

func viewWith(name, settings, targets string) string {
	return fmt.Sprintf("views:\n- {name: %s, zones: [example.org], backend: {memory: {}}, %s}\ntargets: {%s}", name, settings, targets)
}

func TestASelectionEqualsItsRules(t *testing.T) {
	const (
		fixed    = "custom-ip: {static: [203.0.113.10]}"
		service  = "lb: {service: {namespace: a, name: b}}"
		rewrite  = "action: rewrite, target: custom-ip, keepAliases: true"
		always   = rewrite + ", evenWithoutAddress: true"
		excluded = "{match: {ingressClasses: [nginx-internal]}, action: drop}"
		internal = "{name: internal, match: {internal: true}, action: drop}"
	)
	for name, c := range map[string]struct{ view, written, writtenTargets, rules, targets string }{
		"one class": {
			written: "customIP: 203.0.113.10, publish: [{ingressClasses: [public]}]", targets: fixed,
			rules: "addresses: public, rules: [{match: {ingressClasses: [public], wildcard: false}, " + always + "}, {action: drop}]",
		},
		"an excluded class only if it is named": {
			written: "customIP: 203.0.113.10, publish: [{namespaces: [a]}, {ingressClasses: ['n*']}, {ingressClasses: [nginx-internal]}]",
			targets: fixed,
			rules: "addresses: public, rules: [{match: {ingressClasses: [nginx-internal], wildcard: false}, " + always + "}, " + excluded +
				", {match: {namespaces: [a], wildcard: false, internal: false}, " + always + "}" +
				", {match: {ingressClasses: ['n*'], wildcard: false}, " + always + "}, {action: drop}]",
		},
		"a named wildcard and internal Services, in another view, with a private address": {
			view: "lan", written: "customIP: 10.0.0.1, excludeIngressClasses: [], publish: [{wildcard: true, internal: true}]",
			targets: "custom-ip-lan: {static: [10.0.0.1]}",
			rules: "addresses: [public, private], rules: [{match: {wildcard: true, internal: true}, " +
				strings.Replace(always, "custom-ip", "custom-ip-lan", 1) + "}, {action: drop}]",
		},
		"a target that needs the object's address, and an exception": {
			written:        "customIP: nat, rules: [{match: {hosts: [a.example.org]}, action: keep}], publish: [{ingressClasses: [a]}]",
			writtenTargets: "nat: {nat: {10.0.0.1: 203.0.113.1}}", targets: "nat: {nat: {10.0.0.1: 203.0.113.1}}",
			rules: "addresses: public, rules: [{match: {hosts: [a.example.org]}, action: keep}, " +
				"{match: {ingressClasses: [a], wildcard: false}, action: rewrite, target: nat, keepAliases: true}, {action: drop}]",
		},
		"Services that are picked by a label": {
			written: "customIP: 203.0.113.10, excludeIngressClasses: [], publish: [{kinds: [Service], labels: {a: b}}, {labels: {a: c}}]",
			targets: fixed,
			rules: "addresses: public, rules: [{match: {kinds: [Service], labels: {a: b}, wildcard: false}, " + always + "}, " +
				"{match: {labels: {a: c}, wildcard: false, internal: false}, " + always + "}, {action: drop}]",
		},
		"an internal view gets the private address of a Service": {
			view: "internal", written: "customIP: lb, publish: [{ingressClasses: [a]}]", writtenTargets: service, targets: service,
			rules: "rules: [{match: {ingressClasses: [a], wildcard: false}, " + strings.Replace(always, "custom-ip", "lb", 1) + "}, {action: drop}]",
		},
		"no rule publishes a generated name": {
			written: "generatedNames: false, rules: [{action: keep}]", rules: "rules: [{match: {generated: true}, action: drop}, {action: keep}]",
		},
		"without customIP": {
			written: "publish: [{namespaces: [a]}]", rules: "rules: [{match: {namespaces: [a], wildcard: false}, action: keep}, {action: drop}]",
		},
		"nothing": {written: "publish: []", rules: "rules: [{action: drop}]"},
		"all names, with settings for the site": {
			written: "customIP: WAN, excludeIngressClasses: []", writtenTargets: "custom-ip: {wanIP: {families: [ipv4, ipv6]}}",
			targets: "custom-ip: {wanIP: {families: [ipv4, ipv6], detect: {}}}",
			rules:   "rules: [" + internal + ", {name: everything, " + rewrite + "}]",
		},
		"a last rule replaces the rewrite": {
			written: "customIP: '203.0.113.10, ', rules: [{action: rewrite, keepAliases: false}]", targets: fixed,
			rules: "rules: [{name: own-address, match: {ingressClasses: [nginx-internal]}, action: keep}, " + internal +
				", {action: rewrite, target: custom-ip}]",
		},
	} {
		if c.view == "" {
			c.view = "default"
		}
		got, err := decode(viewWith(c.view, c.written, c.writtenTargets))
		want, wantErr := decode(viewWith(c.view, c.rules, c.targets))
		if err != nil || wantErr != nil {
			t.Fatalf("%s: %v, %v", name, err, wantErr)
		}
		got.Spelling = nil
		if v := got.Views[0]; v.HasDefaultAddresses != (len(v.Addresses) == 1) {
			t.Errorf("%s: the implied addresses must be a default, which deletes no existing record", name)
		}
		ignoreDefault := cmpopts.IgnoreFields(policy.View{}, "HasDefaultAddresses")
		if diff := cmp.Diff(want, got, cmpopts.IgnoreFields(policy.Rule{}, "Origin"), ignoreDefault); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

func TestMistakesInASelectionNameWhatWasWritten(t *testing.T) {
	for written, want := range map[string]string{
		"customIP: 203.0.113":                                      `:2:74: views[0].customIP: "203.0.113"`,
		"customIP: firewall":                                       `views[0].customIP: "firewall"`,
		"hosts: [a.example.org]":                                   "views[0].customIP: must be the address of the hosts a.example.org",
		"publish: null":                                            "views[0].publish: must be a list",
		"publish: [{}, {targetCIDRs: [x]}]":                        `views[0].publish[1].targetCIDRs[0]: "x"`,
		"publish: [{ingressClasses: []}]":                          "views[0].publish[0].ingressClasses: must have a value",
		"publish: [{labels: null, namespaces: [a]}]":               "views[0].publish[0].labels: must have a value",
		"publish: [{class: a}]":                                    "views[0].publish[0].class: unknown setting",
		"publish: [{}], rules: [{action: keep}]":                   "views[0].rules[0].match: must not be empty beside publish",
		"publish: [{labelFilter: ' '}]":                            "views[0].publish[0].labelFilter: must have a value",
		"generatedNames: false, rules: [{action: keep, ttl: 1ms}]": `views[0].rules[0].ttl: "1ms"`,
		"customIP: wan, rules: [{action: rewrite, ttl: 1ms}]":      `views[0].rules[0].ttl: "1ms"`,
	} {
		if _, err := decode(viewWith("default", written, "")); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", written, err, want)
		}
	}
}
