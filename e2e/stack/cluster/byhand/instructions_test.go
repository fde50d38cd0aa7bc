package main

import (
	"strings"
	"testing"
)

func TestInstructionsPublishAFirstName(t *testing.T) {
	text, err := instructions()
	if err != nil {
		t.Fatal(err)
	}
	for _, line := range []string{
		"kubectl create ingress hello --class=public --rule='hello.example.org/*=hello:80'",
		"kubectl annotate ingress hello external-dns.kubernetes.io/target=10.0.0.80",
		"for i in $(seq 120); do dig $(address dns-webhook-dns $(kubectl -n dns get pods -l app.kubernetes.io/name=spokedns-webhook " +
			"-o name)) +short hello.example.org | grep '^[^;]' && break; sleep 1; done",
		"kubectl -n dns exec deploy/dns-webhook -c webhook -- /spokedns explain hello.example.org",
	} {
		if !strings.Contains(text, "\n  "+line+"\n") {
			t.Errorf("no line %s in\n%s", line, text)
		}
	}
}
