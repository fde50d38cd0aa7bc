package policy_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
)

func TestWhatAConfigurationNeeds(t *testing.T) {
	for _, s := range []situation{
		{rules: dropLAN},
		{rules: onlyEdge, want: "gateways"},
		{rules: dropPrivate, want: "gateways"},
		{rules: "{match: {gatewayClasses: [lan]}, action: drop}", want: "gateways"},
		{rules: "{match: {gatewayLabelFilter: dns}, action: drop}", want: "gateways label"},
		{view: "addresses: [public]", want: "gateways"},
		{config: "targets: {mapped: {nat: {10.0.0.1: 192.0.2.1}}}", want: "gateways"},
		{rules: "{match: {annotationFilter: dns, labelFilter: other}, action: drop}", want: "annotation"},
		{config: "externalDNSFilters: {labelFilter: dns, annotationFilter: dns}", want: "label annotation"},
		{rules: "{action: keep, share: {mode: all}}", want: "sharing"},
		{config: "overrides: {share: true}", want: "sharing"},
		{config: "names: {exclusive: true}", want: "restricted policy"},
		{config: "names: {allow: [{hosts: ['*']}]}", want: "restricted policy"},
		{config: "names: {allow: [{hosts: ['*'], namespaceLabels: {a: b}}]}", want: "restricted policy namespaces"},
		{rules: "{match: {gateways: [net/edge], gatewayClasses: [lan]}, action: drop}", want: "gateways"},
		{rules: "{action: keep, ready: true}", want: "readiness"},
	} {
		c := s.configuration(t)
		delete(c.Targets, "nat")
		p := compiled(t, c)
		for need, got := range map[string]bool{
			"gateways": c.ReadsGateways(), "label": p.ReadsLabel("dns"), "annotation": p.ReadsAnnotation("dns"), "sharing": p.Shares(),
			"restricted policy": p.RestrictsNamespaces(), "restricted": c.Names.NeedObjects(), "namespaces": c.Names.ReadsLabels(),
			"readiness": c.NeedsReadyEndpoints(),
		} {
			if got != strings.Contains(s.want, need) {
				t.Errorf("%s: %s: got %t", s.rules+s.view+s.config, need, got)
			}
		}
	}
}

func TestTheLimitsOfSettings(t *testing.T) {
	checked := func(check string) string {
		return "targets: {t: {static: ['2001:db8::1', '2001:db8::2'], check: {every: 1s, failures: 1, " + check + "}}}"
	}
	for _, s := range []situation{
		{rules: "{action: keep, share: {mode: first, priority: 1}}"},
		{rules: "{action: keep, share: {mode: first}}", says: "share.priority"},
		{rules: "{action: keep, share: {mode: all, priority: 1}}", says: "share.priority"},
		{rules: "{action: keep, share: {mode: some}}", says: "share.mode"},
		{rules: "{action: drop, share: {mode: all}}", says: "has no effect"},
		{rules: "{action: drop, ready: true}", says: "has no effect"},
		{rules: "{action: keep, ttl: 1s}", view: "ttl: 2147483647s"},
		{config: checked("tcp: 1")},
		{config: checked("tcp: 65535")},
		{config: checked("tcp: 65536"), says: "check.tcp"},
		{config: checked("https: /healthz"), says: "check.https"},
		{config: checked("https: user@example.org"), says: "check.https"},
		{config: "targets: {t: {service: {namespace: a, name: x}, check: {every: 1s, failures: 1, tcp: 443}}}"},
		{config: "names: {allow: [{hosts: ['*'], namespaces: [Shop]}]}", says: "namespaces[0]"},
		{config: "names: {allow: [{hosts: ['*'], shared: true}]}", isDefault: true},
		{config: "names: {exclusive: false, allow: [{hosts: ['*'], shared: true}]}", says: "without names.exclusive"},
		{config: "names: {allow: [{hosts: ['example.org:443']}]}", says: "* matches any characters"},
		{config: "names: {allow: [{hosts: ['{{team}}.example.org']}]}", says: "the only placeholder"},
		{config: "externalDNSFilters: {annotationPrefixes: [external-dns.kubernetes.io/, external-dns.alpha.kubernetes.io/]}"},
		{config: "externalDNSFilters: {annotationPrefixes: [example.org/]}", says: "annotationPrefixes[0]"},
		{view: "ttl: 2147483648s", says: "whole seconds"},
		{view: "ttl: 1500ms", says: "whole seconds"},
		{otherView: "name: " + strings.Repeat("a", 63)},
		{otherView: "name: " + strings.Repeat("a", 64), says: "views[1].name"},
		{config: checked("tcp: -1"), says: "check.tcp"},
		{config: checked("https: example.org/healthz")},
		{config: checked("https: example.org:port"), says: "check.https"},
		{config: "targets: {t: {static: [192.0.2.1, '2001:db8::1', lb.test]}}", says: "static[2]"},
		{config: "targets: {t: {static: [a.test, b.test]}}", says: "static[1]"},
		{config: "targets: {t: {static: ['@192.0.2.1', 192.0.2.2]}}", says: "must be 192.0.2.1 alone"},
		{config: "targets: {t: {service: {namespace: a, name: X}}}", says: "service.name"},
		{rules: allToHub, config: "targets: {}", says: "define it under targets"},
		{rules: "{match: {targetCIDRs: ['fe80::1%eth0']}, action: drop}", says: "targetCIDRs[0]"},
		{rules: "{match: {hosts: [example.org..]}, action: drop}", says: "hosts[0]"},
		{rules: "{match: {hosts: [a.example.org]}, action: keep, evenWithoutObject: true}", says: "requires action rewrite"},
		{rules: "{action: rewrite, target: hub, evenWithoutObject: true}", says: "a match that has hosts"},
		{config: "names: {allow: [{hosts: ['*'], namespaces: ['']}]}", says: "namespaces[0]"},
		{config: "names: {allow: [{namespaces: [a]}]}", says: "allow[0].hosts"},
		{config: "externalDNSFilters: {sources: [ingresses]}", says: "did you mean ingress?"},
		{config: "externalDNSFilters: {sources: [connector, gateway-httproute-v2]}"},
	} {
		if err := s.configuration(t).Validate(); (err == nil) != (s.says == "") || !strings.Contains(fmt.Sprint(err), s.says) {
			t.Errorf("%s: got %v, want %q", s.rules+s.config, err, s.says)
		}
	}
}

func TestWhyAViewIgnoresAnObject(t *testing.T) {
	const waiting = "httproute/a/x 10.0.0.1 {parents: [{namespace: net, name: edge, missing: true}]}"
	for want, all := range map[policy.Exclusion][]situation{
		policy.ExcludedByFilter: {{config: "externalDNSFilters: {namespaces: [b]}", objects: waiting}},
		policy.ExcludedByNames:  {{config: "names: {allow: []}", objects: waiting}},
		policy.ExcludedByRule:   {{rules: onlyPublicNet, objects: "ingress/a/x 10.0.0.1"}},
		policy.AwaitsGateway:    {{rules: onlyEdge, objects: waiting}},
		policy.NotExcluded: {
			{objects: waiting},
			{rules: onlyPublicNet, objects: "ingress/a/x {pending: true}"},
			{rules: dropLAN, objects: "ingress/a/x 10.0.0.1 {unknown: forbidden}"},
			{view: "addresses: [public]", objects: "ingress/a/x 10.0.0.1"},
		},
	} {
		for _, s := range all {
			if got := s.parts(t).Excludes("public", parseObjects(t, s.objects)[0], wwwHost); got != want {
				t.Errorf("%s with %s: got %d, want %d", s.objects, s.rules+s.view+s.config, got, want)
			}
		}
	}
}

func TestWhichGatewaysExternalDNSReads(t *testing.T) {
	edge := claim.Gateway{Namespace: "net", Name: "edge", Labels: map[string]string{"dns": "public"}}
	for _, filters := range []string{"gatewayName: edge", "gatewayNamespace: net", "gatewayLabelFilter: dns"} {
		reads := compiled(t, situation{config: "externalDNSFilters: {" + filters + "}"}.configuration(t)).SelectedGateways()
		if reads == nil || !reads(edge) || reads(claim.Gateway{Namespace: "a", Name: "x"}) {
			t.Errorf("%s does not select exactly net/edge", filters)
		}
	}
}

func TestGrantsBesideAnotherCluster(t *testing.T) {
	parts := situation{config: "names: {exclusive: true, allow: [{namespaces: [a, b], hosts: ['*'], shared: true}, " +
		"{namespaces: [c], hosts: ['*'], shared: true}, {namespaces: [certs], hosts: ['_acme-challenge.*']}]}"}.parts(t)
	for _, c := range []struct {
		namespace, ownedByA string
		want                bool
	}{{"b", wwwHost, true}, {"c", wwwHost, false}, {"certs", wwwHost, true}, {"certs", acme + wwwHost, false}} {
		if got := parts.Grants(c.namespace, acme+wwwHost, "a", c.ownedByA); got != c.want {
			t.Errorf("%+v: got %t", c, got)
		}
	}
}

func TestTheAnnotationForSharing(t *testing.T) {
	for value, want := range map[string]string{"true": "&{all 0}", "false": "<nil>", "1": "&{first 1}", "0": "&{first 9}"} {
		s := situation{
			rules: "{action: keep, share: {mode: first, priority: 9}}", config: "overrides: {share: true}",
			objects:  "ingress/a/w 10.0.0.1; ingress/a/x 10.0.0.1 {annotations: {DNS/webhook-share: '" + value + "'}}",
			reported: "ingress/a/x 10.0.0.1",
		}
		if got := fmt.Sprint(s.adjust(t).Decisions[0].Share); got != want {
			t.Errorf("%s: got %s, want %s", value, got, want)
		}
	}
}

func TestTheAdviceForAnObjectWithoutAnAddress(t *testing.T) {
	p := compiled(t, situation{config: "externalDNSFilters: {annotationPrefixes: [external-dns.alpha.kubernetes.io/]}"}.configuration(t))
	for object, want := range map[string]string{
		"crd/a/x":                              "Check its targets",
		"ingressroute/a/x":                     "external-dns.alpha.kubernetes.io/target",
		"service/a/x {isUnexposed: true}":      "Its type is ClusterIP",
		"service/a/x {serviceType: ClusterIP}": "It is headless",
		"service/a/x {serviceType: NodePort}":  "externalTrafficPolicy",
		"service/a/x {pending: true}":          "load balancer must set",
		"ingress/a/x {pending: true}":          "load balancer must set",
		"httproute/a/x {pending: true}":        "Check its status, or rewrite",
	} {
		if got := p.AdviceWithoutAddress(parseObjects(t, object)[0]); !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q", object, got, want)
		}
	}
}

func TestListedHostsAreOnlyPublishedInTheirView(t *testing.T) {
	for views, setID := range map[int]string{1: "", 2: "public"} {
		c := listingConfig()
		c.Views, c.Names = c.Views[:views], policy.Names{Exclusive: new(true), Allow: []policy.Grant{}}
		listed := compiled(t, c).ListedEndpoints(func(_, _ string) bool { return true })
		same(t, adjust(t, c, policy.Facts{Claims: objects()}, listed...).Endpoints, eps(
			ep("home.example.org A 203.0.113.10", from("config/hosts"), id(setID)),
			ep("www.example.org A 203.0.113.10", from("config/hosts"), id(setID)),
		))
	}
}

func TestWhichRulesShareNames(t *testing.T) {
	for word, want := range map[string]bool{"true": true, "False": false} {
		r := policy.Rule{Share: &policy.Share{}}
		if err := r.Share.SetWord(word); err != nil || r.Shares() != want {
			t.Errorf("%s: got %t, %v", word, r.Shares(), err)
		}
	}
}

func TestAGrantMustCertainlyCoverBothNamespaces(t *testing.T) {
	labels := func(namespace string) (map[string]string, bool) {
		return map[string]string{"dns": "all"}, namespace != "unread"
	}
	parts := situation{
		facts: policy.Facts{NamespaceLabels: labels},
		config: "names: {exclusive: true, allow: [{namespaceLabels: {dns: all}, hosts: [www.test, '{{namespace}}.test'], shared: true}, " +
			"{namespaceLabels: {dns: all}, hosts: ['_dmarc.*']}]}",
	}.parts(t)
	for _, c := range []struct {
		namespace, name, other string
		want                   bool
	}{
		{"a", "www.test", "b", true}, {"unread", "www.test", "b", false}, {"a", "www.test", "unread", false},
		{"a", "a.test", "b", false}, {"a", "b.test", "b", false}, {"a", "_tcp.www.test", "b", true}, {"a", "_tcp.c.test", "b", false},
		{"a", "_dmarc.c.test", "b", true}, {"unread", "_dmarc.c.test", "b", false},
	} {
		if got := parts.Grants(c.namespace, c.name, c.other, "c.test"); got != c.want {
			t.Errorf("%+v: got %t", c, got)
		}
	}
}

func TestWhichFilterExcludesAnObject(t *testing.T) {
	for _, s := range []situation{
		{config: "gatewayLabelFilter: dns", objects: "httproute/a/x {hostGateways: {HOST: [{name: edge}]}}", want: "gatewayLabelFilter"},
		{config: "gatewayLabelFilter: dns", objects: "httproute/a/x {hostGateways: {HOST: [{name: edge, missing: true}]}}"},
		{objects: "httproute/a/x 10.0.0.1 {hostGateways: {HOST: [{listenerSet: true}]}}"},
		{objects: "httproute/a/x {withoutAddress: [HOST], hostGateways: {HOST: [{listenerSet: true}]}}", want: "listenerSets"},
	} {
		s.config = "externalDNSFilters: {" + s.config + "}"
		if got := compiled(t, s.configuration(t)).ExcludingFilters(parseObjects(t, s.objects)[0], wwwHost); strings.Join(got, " ") != s.want {
			t.Errorf("%s with %s: got %q, want %q", s.objects, s.config, got, s.want)
		}
	}
}

func TestADroppedObjectDoesNotShareAName(t *testing.T) {
	s := situation{
		rules: dropB, config: "overrides: {share: true}", reported: "ingress/a/x 10.0.0.1",
		objects: "ingress/a/x 10.0.0.1; ingress/b/x 10.0.0.1 {annotations: {DNS/webhook-share: 'true'}}",
	}
	if got := s.adjust(t).Decisions[0].Share; got != nil {
		t.Errorf("got %v", got)
	}
}

func TestEachMistakeIsReportedOnce(t *testing.T) {
	for _, s := range []situation{
		{config: "targets: {t: {static: [x], check: {tcp: 1, every: 1s, failures: 1}}}"},
		{rules: "{match: {hosts: [a..test]}, action: rewrite, target: hub, evenWithoutObject: true}"},
		{rules: "{match: {hosts: ['*a.test']}, action: rewrite, target: hub, evenWithoutObject: true}"},
	} {
		if err := s.configuration(t).Validate(); len(mistakes(err)) != 1 {
			t.Errorf("%s: got %v", s.rules+s.config, err)
		}
	}
}
