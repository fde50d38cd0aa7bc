// Package rbac provides the permissions that a program needs in a cluster, and the objects that grant them.
package rbac

import (
	"fmt"
	"io"
	"slices"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"
)

// Right is a set of rules for one namespace. If Namespace is empty, they apply to the whole cluster.
type Right struct {
	Namespace string
	Rules     []rbacv1.PolicyRule
}

// likeRight matches Right, and the types of other packages that have the same fields.
type likeRight interface {
	~struct {
		Namespace string
		Rules     []rbacv1.PolicyRule
	}
}

// As converts a list of permissions to another type with the same fields.
func As[To, From likeRight](rights []From) []To {
	var converted []To
	for _, r := range rights {
		converted = append(converted, To(r))
	}
	return converted
}

// Merge returns one Right for each namespace, without duplicate rules. Namespaces and rules keep their order.
func Merge[R likeRight](rights ...R) []R {
	var merged []Right
	seen := map[string]bool{}
	for _, r := range As[Right](rights) {
		for _, rule := range r.Rules {
			key := r.Namespace + " " + rule.String()
			if seen[key] {
				continue
			}
			seen[key] = true
			i := slices.IndexFunc(merged, func(m Right) bool { return m.Namespace == r.Namespace })
			if i < 0 {
				i = len(merged)
				merged = append(merged, Right{Namespace: r.Namespace})
			}
			merged[i].Rules = append(merged[i].Rules, rule)
		}
	}
	return As[R](merged)
}

// Account returns a ServiceAccount.
func Account(namespace, name string) corev1.ServiceAccount {
	return corev1.ServiceAccount{
		TypeMeta:   metav1.TypeMeta{APIVersion: "v1", Kind: rbacv1.ServiceAccountKind},
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name},
	}
}

// Grant returns a Role and a RoleBinding, or a ClusterRole and a ClusterRoleBinding, that grant the Right to an account.
func (r Right) Grant(name string, account corev1.ServiceAccount) []any {
	kind := "Role"
	if r.Namespace == "" {
		kind = "ClusterRole"
	}
	typed := func(kind string) metav1.TypeMeta {
		return metav1.TypeMeta{APIVersion: rbacv1.SchemeGroupVersion.String(), Kind: kind}
	}
	meta := metav1.ObjectMeta{Namespace: r.Namespace, Name: name}
	return []any{
		rbacv1.Role{TypeMeta: typed(kind), ObjectMeta: meta, Rules: r.Rules},
		rbacv1.RoleBinding{
			TypeMeta: typed(kind + "Binding"), ObjectMeta: meta,
			Subjects: []rbacv1.Subject{{Kind: account.Kind, Namespace: account.Namespace, Name: account.Name}},
			RoleRef:  rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: kind, Name: name},
		},
	}
}

// Write writes objects as YAML, for kubectl apply.
func Write(w io.Writer, objects ...any) error {
	for _, o := range objects {
		text, err := yaml.Marshal(o)
		if err != nil {
			return err
		}
		if _, err := fmt.Fprintf(w, "---\n%s", text); err != nil {
			return err
		}
	}
	return nil
}
