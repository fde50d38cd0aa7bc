package install

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/spokedns/spokedns/internal/rbac"
)

// Right is a set of rules for one namespace. If Namespace is empty, they apply to the whole cluster.
type Right struct {
	Namespace string
	Rules     []rbacv1.PolicyRule
}

// Rights returns the permissions that [Engine] needs to install a release with these objects. They are limited to the
// names of the objects, and include the rules of the release's own roles, because Kubernetes does not allow anybody to
// grant more than their own permissions. The verb create can have names, because server-side apply checks the name.
// Namespaces of other objects must exist.
func Rights(w Wish, resources []*unstructured.Unstructured) ([]Right, error) {
	rights := []Right{
		{Rules: []rbacv1.PolicyRule{rule("", "namespaces", []string{w.Namespace}, "get", "create", "patch", "delete")}},
		{Namespace: w.Namespace, Rules: []rbacv1.PolicyRule{
			rule("", "secrets", nil, "get", "list", "create", "update", "delete"), // Helm stores releases in numbered Secrets
			rule("", "pods", nil, "list"),
			rule("", "pods/proxy", nil, "get"),                                            // to read whether external-dns has withdrawn its records
			{APIGroups: []string{"*"}, Resources: []string{"*"}, Verbs: []string{"list"}}, // to check whether the namespace is empty
		}},
	}

	type kind struct{ namespace, group, resource string }
	names := map[kind][]string{}
	for _, u := range resources {
		gvk := u.GroupVersionKind()
		plural, _ := meta.UnsafeGuessKindToResource(gvk)
		k := kind{u.GetNamespace(), gvk.Group, plural.Resource}
		names[k] = append(names[k], u.GetName())

		isRole := gvk.Kind == "Role" || gvk.Kind == "ClusterRole"
		if gvk.Group != rbacv1.GroupName || !isRole {
			continue
		}
		var role rbacv1.ClusterRole
		if err := runtime.DefaultUnstructuredConverter.FromUnstructured(u.Object, &role); err != nil {
			return nil, fmt.Errorf("%s %s: %w", gvk.Kind, u.GetName(), err)
		}
		rights = append(rights, Right{Namespace: u.GetNamespace(), Rules: role.Rules})
	}

	for k, list := range names {
		slices.Sort(list)
		r := rule(k.group, k.resource, slices.Compact(list), "get", "create", "patch", "delete")
		rights = append(rights, Right{Namespace: k.namespace, Rules: []rbacv1.PolicyRule{r}})
	}
	return Join(rights, nil), nil // merged and sorted
}

// Whole returns the permissions for the whole cluster and for other namespaces. They can be requested before the namespace
// of the release exists.
func Whole(w Wish, all []Right) []Right {
	return slices.DeleteFunc(slices.Clone(all), func(r Right) bool { return r.Namespace == w.Namespace })
}

// Join merges two lists of permissions, and sorts the result.
func Join(a, b []Right) []Right {
	merged := rbac.Merge(slices.Concat(a, b)...)
	slices.SortFunc(merged, func(a, b Right) int { return strings.Compare(a.Namespace, b.Namespace) })
	for _, r := range merged {
		slices.SortFunc(r.Rules, func(a, b rbacv1.PolicyRule) int {
			return cmp.Or(
				slices.Compare(a.APIGroups, b.APIGroups), slices.Compare(a.Resources, b.Resources),
				strings.Compare(a.String(), b.String()),
			)
		})
	}
	return merged
}

func rule(group, resource string, names []string, verbs ...string) rbacv1.PolicyRule {
	return rbacv1.PolicyRule{APIGroups: []string{group}, Resources: []string{resource}, ResourceNames: names, Verbs: verbs}
}
