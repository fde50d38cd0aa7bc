package cli

import (
	"strings"
	"testing"
)

func TestStrictPlanOnlyFailsForWhatTheChangeCauses(t *testing.T) {
	const asBefore, exclusive = "as before this change", "names: {exclusive: true}"
	www := ingressOf("a/www", noAnnotations, "nginx")
	added := strings.ReplaceAll(www, "www", "shop")

	// Each of these manifests has a problem, for which --strict fails if it is new.
	held := ingressOf("a/www", "dns/webhook-view: none", "nginx")        // there is no such view
	ignored := ingressOf("a/www", "dns/ttl: abc", "nginx")               // the TTL is invalid
	denied := www + ingressOf("b/copy", "dns/target: 10.9.9.9", "nginx") // only one namespace may use the host
	waiting := edgeGateway() + routeOf("net/www", "name: edge, port: 1") // no listener has this port
	misspelt := strings.Replace(www, "rules", "rule", 1)
	variable := strings.Replace(www, "www.example.org", `"www.${ZONE}"`, 1)

	oldRules := "--diff=" + tempFile(t, "views.yaml", viewWith(defaultSettings)+"\nnames: {exclusive: false}")
	checkPullRequests(t, map[string]pullRequest{
		"held": {
			old:     held,
			changed: held + added,
			status:  exitChanges,
			want:    []string{asBefore, "1 held"},
		},
		"markdown": {
			old:     held,
			changed: held,
			flags:   "-o=markdown",
			status:  exitUnchanged,
			want:    []string{asBefore},
		},
		"JSON": {
			old:     held,
			changed: held,
			flags:   "-o=json",
			status:  exitUnchanged,
			want:    []string{`"preexisting": true`},
		},
		"ignored": {
			old:     ignored,
			changed: ignored + added,
			status:  exitChanges,
			want:    []string{asBefore},
		},
		"waiting": {
			old:     waiting,
			changed: waiting + added,
			status:  exitChanges,
			want:    []string{asBefore},
		},
		"denied": {
			config:  exclusive,
			old:     denied,
			changed: denied + added,
			status:  exitChanges,
			want:    []string{asBefore},
		},
		"misspelt": {
			old:     misspelt,
			changed: misspelt + added,
			status:  exitChanges,
			want:    []string{"WARNING"},
		},
		"only rules": {
			config:  exclusive,
			changed: held,
			flags:   oldRules,
			status:  exitUnchanged,
			want:    []string{asBefore},
		},
		"new rule": {
			config:   exclusive,
			changed:  denied,
			flags:    oldRules,
			status:   exitUnpublished,
			unwanted: []string{asBefore},
		},
		"another reason": {
			old:      ignored,
			changed:  held,
			status:   exitUnpublished,
			unwanted: []string{asBefore},
		},
		"another object": {
			config:   exclusive,
			old:      denied,
			changed:  denied + ingressOf("c/copy", "dns/target: 10.9.9.9", "nginx"),
			status:   exitUnpublished,
			unwanted: []string{asBefore},
		},
		"unrendered": {
			old:     variable,
			changed: variable + added,
			status:  exitError,
			want:    []string{"flux build"},
		},
	})
}

func TestStrictPlanFailsIfAnAnnotationLeavesANameInNoView(t *testing.T) {
	const warning = `webhook-view "public" of ingress/a/www leaves the name in no view (view public: drop by rule 2)`
	const config = `targets: {hub: {static: [203.0.113.10]}}
views:
  - name: public
    zones: [example.org]
    backend: {memory: {}}
    addresses: public
    rules: [{match: {ingressClasses: [public]}, action: rewrite, target: hub}, {action: drop}]
  - {name: internal, zones: [example.org], backend: {memory: {}}}
`
	inNoView := ingressOf("a/www", "dns/webhook-view: public", "internal")
	checkPullRequests(t, map[string]pullRequest{
		"the internal name stays": {
			config:  config,
			old:     ingressOf("a/www", noAnnotations, "internal"),
			changed: inNoView,
			status:  exitUnpublished,
			want:    []string{warning, "No record would change", "1 with an annotation that no view can meet"},
		},
		"the name is new": {config: config, changed: inNoView, status: exitUnpublished, want: []string{warning}},
		"as before":       {config: config, old: inNoView, changed: inNoView, status: exitUnchanged, want: []string{"as before this change"}},
		"the name is hidden from one view": {
			config:   config,
			old:      ingressOf("a/www", noAnnotations, "public"),
			changed:  ingressOf("a/www", "dns/webhook-view: internal", "public"),
			status:   exitChanges,
			unwanted: []string{"no view"},
		},
		"the view does not allow the target": {
			config:  config,
			changed: ingressOf("a/www", "dns/webhook-view: public, dns/webhook-target: 10.1.2.3", "public"),
			status:  exitUnpublished,
			want:    []string{"leaves the name in no view (view public: addresses: public does not allow 10.1.2.3)"},
		},
		"the object's address is only assumed": {
			config:   config,
			changed:  ingressOf("a/www", "dns/webhook-view: public, dns/webhook-target: keep", "public"),
			status:   exitUnchanged,
			want:     []string{"plan with the expected --address"},
			unwanted: []string{"no view"},
		},
		"a rule selects by an address that is only assumed": {
			config:   strings.Replace(config, "ingressClasses: [public]", "targetCIDRs: [198.51.100.0/24]", 1),
			changed:  inNoView,
			status:   exitUnchanged,
			want:     []string{"select by address"},
			unwanted: []string{"no view"},
		},
	})
}
