package main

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
	denied := www + ingressOf("b/copy", noAnnotations, "nginx")          // with exclusive names, only one namespace may use the host
	waiting := edgeGateway() + routeOf("net/www", "name: edge, port: 1") // no listener has this port
	misspelt := strings.Replace(www, "rules", "rule", 1)
	variable := strings.Replace(www, "www.example.org", `"www.${ZONE}"`, 1)

	oldRules := "--diff=" + tempFile(t, "views.yaml", viewWith(defaultSettings))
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
			changed:  denied + ingressOf("c/copy", noAnnotations, "nginx"),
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
