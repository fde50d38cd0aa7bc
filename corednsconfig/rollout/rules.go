package rollout

import (
	"slices"
	"strings"

	rbacv1 "k8s.io/api/rbac/v1"
)

// Rules returns the permissions that the engine needs in the namespace of the cluster's DNS, besides those of the dialect,
// for a Role.
func Rules() []rbacv1.PolicyRule { return slices.Concat(ReadRules(), WriteRules(), TrialRules()) }

// ReadRules returns the permissions for Plan.
func ReadRules() []rbacv1.PolicyRule {
	return []rbacv1.PolicyRule{coreRule("get", "secrets", SecretName)}
}

// WriteRules returns the additional permissions for all other calls. With GateOff they are sufficient if the Secret
// exists.
func WriteRules() []rbacv1.PolicyRule {
	return []rbacv1.PolicyRule{
		coreRule("update", "secrets", SecretName),
		coreRule("delete", "pods"),             // to restart replicas after a rollback
		coreRule("create", "pods/portforward"), // to read metrics and send queries
	}
}

// TrialRules returns the permissions to create trial pods and the Secret. They cannot be limited by name. Without an
// admission policy, they allow the use of every ServiceAccount in the namespace: a pod can run as any, and a Secret can get its token.
func TrialRules() []rbacv1.PolicyRule {
	return []rbacv1.PolicyRule{
		coreRule("create", "secrets"), coreRule("delete", "secrets", SecretName),
		coreRule("get create", "pods"), coreRule("create", "configmaps"),
	}
}

func coreRule(verbs, resource string, names ...string) rbacv1.PolicyRule {
	return rbacv1.PolicyRule{APIGroups: []string{""}, Resources: []string{resource}, ResourceNames: names, Verbs: strings.Fields(verbs)}
}
