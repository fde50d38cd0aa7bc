package pod

import (
	"context"
	"strings"

	rbacv1 "k8s.io/api/rbac/v1"
)

// checkRoles reports a deleted or edited role or binding. A running program keeps its watches, and may only notice that at its next start.
func (in *inspection) checkRoles(ctx context.Context) {
	var all []rbacv1.RoleBinding // a role is read like a binding without roleRef
	for _, resource := range []string{"roles", "clusterroles", "rolebindings", "clusterrolebindings"} {
		found, err := listAll[rbacv1.RoleBinding](ctx, in.api, "/apis/rbac.authorization.k8s.io/v1/"+resource, in.selector())
		if err != nil {
			in.unread = append(in.unread, resource)
			return
		}
		for _, o := range found {
			isOfRelease := o.Namespace == in.Namespace || strings.HasPrefix(o.Name, in.Namespace+":") // release names are not unique
			if isOfRelease {
				all = append(all, o)
				in.addManualChange(resource, &o.ObjectMeta)
			}
		}
	}
	for _, message := range unpairedRoles(all) {
		in.add("release", Problem{Severity: Suspicious, Message: message, Fix: in.restoreAdvice()})
	}
}

// unpairedRoles describes the roles without a binding, and the bindings without their role.
func unpairedRoles(objects []rbacv1.RoleBinding) (all []string) {
	exists, isBound := map[string]bool{}, map[string]bool{}
	for _, o := range objects {
		if o.RoleRef.Name == "" {
			exists[o.Name] = true
		} else {
			isBound[o.RoleRef.Name] = true
		}
	}
	for _, o := range objects {
		switch role := o.RoleRef.Name; {
		case role == "" && !isBound[o.Name]: // o is a role
			all = append(all, "permissions are missing, because the role "+o.Name+" has no binding")
		case role == o.Name && !exists[role]: // o is a binding of the role with its own name
			all = append(all, "permissions are missing, because the role "+role+" does not exist")
		}
	}
	return all
}
