package main

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"
)

// TestInvalidFlagsAreExplained checks that errors have the flag, its value and what is valid.
func TestInvalidFlagsAreExplained(t *testing.T) {
	for _, name := range []string{"NAMESPACE", "POD_NAMESPACE", "KUBECONFIG", "KUBE_CONTEXT", "HOME", "POD_IP"} {
		t.Setenv(name, "")
	}
	for _, c := range []struct {
		args string
		want []string
	}{
		{"run", []string{"--namespace", "must be the namespace of the ledger"}},
		{"run --namespace=dns", []string{"set --kubeconfig"}},
		{"run --namespace=dns --poll=1ms --probe=1ms --call=0s",
			[]string{"--poll: 1ms: must be at least 100ms", "--probe: 1ms: must be at least 1s", "--call: 0s"}},
		{"run --namespace=dns --zones=0 --writers=0 --kube-qps=0", []string{"--zones: 0: must be at least 1", "--writers: 0", "--kube-qps: 0"}},
		{"run --namespace=dns --transfer-listen=here", []string{`--transfer-listen: "here": must be host:port`}},
		{"run --namespace=dns --lease-duration=5s", []string{"--renew-deadline: 10s"}},
	} {
		_, err := runProgram(t, strings.Fields(c.args)...)
		if err == nil {
			t.Errorf("%s: no error", c.args)
			continue
		}
		for _, want := range c.want {
			if !strings.Contains(err.Error(), want) {
				t.Errorf("%s: %v\nwant %q", c.args, err, want)
			}
		}
	}
}

// TestAdvertisedAddressHasAPort checks that the advertised address always has a port.
func TestAdvertisedAddressHasAPort(t *testing.T) {
	for given, want := range map[string]string{
		"": "", "10.1.2.3": "10.1.2.3:8053", "10.1.2.3:53": "10.1.2.3:53", "fd00::1": "[fd00::1]:8053", "[fd00::1]": "[fd00::1]:8053",
	} {
		c := runCommand{Namespace: "dns", Listen: ":8053", Advertise: given, QPS: 1, Zones: 1, Writers: 1}
		_ = c.complete() // other settings are incomplete
		if c.Advertise != want {
			t.Errorf("%q is advertised as %q, want %q", given, c.Advertise, want)
		}
	}
}

// TestPermissionsAreMinimal checks that permissions are limited, and that Secrets are only read by name in the namespaces of servers.
func TestPermissionsAreMinimal(t *testing.T) {
	out, err := runProgram(t, "rights", "--namespace=dns", "--server-namespace=b", "--server-namespace=a", "--server-namespace=a")
	if err != nil {
		t.Fatal(err)
	}
	var kinds []string
	for _, document := range strings.Split(strings.TrimPrefix(out, "---\n"), "---\n") {
		var o struct {
			metav1.TypeMeta   `json:",inline"`
			metav1.ObjectMeta `json:"metadata"`
		}
		if err := yaml.Unmarshal([]byte(document), &o); err != nil {
			t.Fatal(err)
		}
		kinds = append(kinds, strings.TrimSpace(o.Namespace+" "+o.Kind))
	}
	want := "dns ServiceAccount, ClusterRole, ClusterRoleBinding, dns Role, dns RoleBinding, a Role, a RoleBinding, b Role, b RoleBinding"
	if got := strings.Join(kinds, ", "); got != want {
		t.Errorf("%s\nwant %s", got, want)
	}
	for _, rule := range clusterRules() {
		if text := rule.String(); strings.Contains(text, "*") || strings.Contains(text, "secrets") || strings.Contains(text, "configmaps") {
			t.Errorf("permission in all namespaces: %s", text)
		}
	}
	for _, rule := range keyRules() {
		if strings.Join(rule.Verbs, " ") != "get" {
			t.Errorf("Secrets: %s", rule.String())
		}
	}
	rotationRules := keyRules("control")[1:] // the first rule is for reading
	for _, rule := range rotationRules {
		if strings.Join(rule.Verbs, " ") != "update" || strings.Join(rule.ResourceNames, " ") != "control" {
			t.Errorf("Secrets whose key is changed: %s", rule.String())
		}
	}
}
