package cli

import (
	"fmt"
	"strings"
	"testing"
)

func TestPlanReportsTwoCNAMEsOnlyIfOneViewHasBoth(t *testing.T) {
	const ingress = `---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: %[1]s}
spec: {ingressClassName: %[1]s, rules: [{host: www.example.org}]}
status: {loadBalancer: {ingress: [{hostname: %[1]s.example.net}]}}
`
	both := fmt.Sprintf(ingress, "public") + fmt.Sprintf(ingress, "internal")
	split := planOf(t, both, "rules: [{match: {ingressClasses: [public]}, action: keep}, {action: drop}]")
	if strings.Contains(split, "invalid") || strings.Contains(split, "conflict") {
		t.Errorf("the plan objects to a correct split name:\n%s", split)
	}
	if got := planOf(t, both, "rules: [{action: keep}]"); !strings.Contains(got, "WARNING: view public has conflicting requests") {
		t.Errorf("the plan lacks the conflict:\n%s", got)
	}
}

func TestPlanErrorsHaveNoControlCharacters(t *testing.T) {
	const invalid = `
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: "\e[31mred"}
spec: {rules: [{host: "a b"}]}`
	_, err := runPlan(t, invalid, "--zone=example.org")
	if err == nil || !strings.Contains(err.Error(), "[31mred") || strings.Contains(err.Error(), "\x1b") {
		t.Errorf("got %q, want an error with a printable name", err)
	}
}
