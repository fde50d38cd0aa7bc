package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	rbacv1 "k8s.io/api/rbac/v1"
	"sigs.k8s.io/yaml"
)

// printed returns the rules that the command prints, and the Secrets.
func printed(t *testing.T, args ...string) (rules []rbacv1.PolicyRule, secrets []string) {
	t.Helper()
	out, err := runProgram(t, append([]string{"rights"}, args...)...)
	if err != nil {
		t.Fatal(err)
	}
	for document := range strings.SplitSeq(out, "---\n") {
		var role rbacv1.ClusterRole // also decodes the kind and name of any other object
		if err := yaml.Unmarshal([]byte(document), &role); err != nil {
			t.Fatal(err)
		}
		rules = append(rules, role.Rules...)
		if role.Kind == "Secret" {
			secrets = append(secrets, role.Namespace+"/"+role.Name)
		}
	}
	return rules, secrets
}

// allowsAny reports whether rules allow a verb for at least one object of a resource.
func allowsAny(rules []rbacv1.PolicyRule, verb, resource string) bool {
	return slices.ContainsFunc(rules, func(r rbacv1.PolicyRule) bool { return covers(r, verb, resource) })
}

// allowsAll reports whether rules allow a verb for all objects of a resource, whatever their names.
func allowsAll(rules []rbacv1.PolicyRule, verb, resource string) bool {
	return slices.ContainsFunc(rules, func(r rbacv1.PolicyRule) bool { return covers(r, verb, resource) && len(r.ResourceNames) == 0 })
}

func covers(r rbacv1.PolicyRule, verb, resource string) bool {
	return slices.Contains(r.Verbs, verb) && slices.Contains(r.Resources, resource)
}

// forwardingFile returns a file with a DNSForwarding that installs external-dns.
func forwardingFile(t *testing.T) string {
	t.Helper()
	forwarding := filepath.Join(t.TempDir(), "forwarding.yaml")
	const text = `apiVersion: dns.spokedns.io/v1alpha1
kind: DNSForwarding
metadata: {name: a}
spec:
  externalDNS:
    installs:
      - values:
          image: {repository: r/w}
          externalDNS: {txtOwnerId: a}
          config:
            views: [{name: a}]
`
	if err := os.WriteFile(forwarding, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return forwarding
}

// The manual revokes the permissions by deleting what the command prints.
func TestPermissionsCanBeRevokedWithoutTheirNamespace(t *testing.T) {
	forwarding := "--forwarding=" + forwardingFile(t)
	granted, grantErr := runProgram(t, "rights", forwarding)
	revoked, revokeErr := runProgram(t, "rights", forwarding, "--no-namespaces")
	if grantErr != nil || revokeErr != nil {
		t.Fatal(grantErr, revokeErr)
	}
	const separator = "---\n"
	all := strings.Split(granted, separator)
	want := slices.DeleteFunc(slices.Clone(all), func(object string) bool { return strings.Contains(object, "\nkind: Namespace\n") })
	if len(want) != len(all)-1 || revoked != strings.Join(want, separator) {
		t.Errorf("want all but one Namespace of\n%s\ngot\n%s", granted, revoked)
	}
}

// TestPlanPermissionsAreReadOnly checks that the permissions for the mode Plan are read-only, also those to install external-dns.
func TestPlanPermissionsAreReadOnly(t *testing.T) {
	forwarding := forwardingFile(t)
	for _, args := range [][]string{{"--mode=Plan"}, {"--mode=Plan", "--load-gate=Off"}, {"--mode=Plan", "--forwarding=" + forwarding}} {
		rules, secrets := printed(t, args...)
		if len(rules) == 0 || len(secrets) > 0 || !allowsAny(rules, "get", "secrets") {
			t.Errorf("%q: %d rules, Secrets %q", args, len(rules), secrets)
		}
		for _, rule := range rules {
			for _, verb := range rule.Verbs {
				if !slices.Contains([]string{"get", "list", "watch"}, verb) {
					t.Errorf("%q: %s", args, rule.String())
				}
			}
		}
	}
}

// TestWithoutTrialPods checks that changes are possible without trial pods, but not the use of other ServiceAccounts.
func TestWithoutTrialPods(t *testing.T) {
	all, secrets := printed(t)
	if !allowsAll(all, "create", "pods") || !allowsAll(all, "create", "secrets") || len(secrets) > 0 {
		t.Errorf("with trial pods: %q, Secrets %q", all, secrets)
	}
	rules, secrets := printed(t, "--load-gate=Off")
	if !allowsAny(rules, "update", "configmaps") || !allowsAny(rules, "update", "secrets") {
		t.Errorf("nothing can be written: %q", rules)
	}
	for _, resource := range []string{"pods", "secrets", "serviceaccounts", "serviceaccounts/token", "configmaps"} {
		if allowsAll(rules, "create", resource) {
			t.Errorf("%s can be created", resource)
		}
	}
	if !slices.Equal(secrets, []string{"kube-system/spokedns-corednsconfig"}) {
		t.Errorf("Secrets %q, want the one that the controller may not create", secrets)
	}
}

func TestTheAdmissionPolicyComesWithThePermissionToCreatePods(t *testing.T) {
	for flag, want := range map[string]bool{
		"--mode=Apply": true, "--mode=Plan": false, "--load-gate=Off": false, "--no-admission-policy": false,
	} {
		if out, err := runProgram(t, "rights", flag); err != nil || strings.Contains(out, "ValidatingAdmissionPolicyBinding") != want {
			t.Errorf("%s: want the policy: %t (error: %v)", flag, want, err)
		}
	}
}
