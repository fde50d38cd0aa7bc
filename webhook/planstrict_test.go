package main

import (
	"strings"
	"testing"
)

// In the expected output, | separates texts, and a text after ! must be absent.

func TestStrictPlanOnlyFailsForWhatTheChangeCauses(t *testing.T) {
	const asBefore, exclusive = "as before this change", "names: {exclusive: true}"
	www := ingressOf("a/www", "", "nginx")
	added := strings.ReplaceAll(www, "www", "shop")
	held := ingressOf("a/www", "dns/webhook-view: none", "nginx")
	ignored := ingressOf("a/www", "dns/ttl: abc", "nginx")
	denied := www + ingressOf("b/copy", "", "nginx")
	waiting := gatewayOf("", "") + routeOf("net/www", "name: edge, port: 1")
	misspelt := strings.Replace(www, "rules", "rule", 1)
	variable := strings.Replace(www, "www.example.org", `"www.${ZONE}"`, 1)
	oldRules := "--diff=" + tempFile(t, "views.yaml", viewWith(""))
	checkPullRequests(t, map[string]pullRequest{
		"held":           {old: held, changed: held + added, status: exitChanges, want: asBefore + "|1 held"},
		"markdown":       {old: held, changed: held, flags: "-o=markdown", want: asBefore},
		"JSON":           {old: held, changed: held, flags: "-o=json", want: `"preexisting": true`},
		"ignored":        {old: ignored, changed: ignored + added, status: exitChanges, want: asBefore},
		"waiting":        {old: waiting, changed: waiting + added, status: exitChanges, want: asBefore},
		"denied":         {config: exclusive, old: denied, changed: denied + added, status: exitChanges, want: asBefore},
		"misspelt":       {old: misspelt, changed: misspelt + added, status: exitChanges, want: "WARNING"},
		"only rules":     {config: exclusive, changed: held, flags: oldRules, want: asBefore},
		"new rule":       {config: exclusive, changed: denied, flags: oldRules, status: exitUnpublished, want: "!" + asBefore},
		"another reason": {old: ignored, changed: held, status: exitUnpublished, want: "!" + asBefore},
		"another object": {
			config: exclusive, old: denied, changed: denied + ingressOf("c/copy", "", "nginx"), status: exitUnpublished, want: "!" + asBefore,
		},
		"unrendered": {old: variable, changed: variable + added, status: exitError, want: "flux build"},
	})
}
