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
			// Another namespace can have a release with the same name. Outside its own namespace, its objects are named NAMESPACE:NAME.
			isOfRelease := o.Namespace == in.Namespace || strings.HasPrefix(o.Name, in.Namespace+":")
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
	isRole := func(o rbacv1.RoleBinding) bool { return o.RoleRef.Name == "" }
	exists, isBound := map[string]bool{}, map[string]bool{}
	for _, o := range objects {
		if isRole(o) {
			exists[o.Name] = true
		} else {
			isBound[o.RoleRef.Name] = true
		}
	}
	for _, o := range objects {
		bindsRoleOfSameName := o.RoleRef.Name == o.Name
		switch {
		case o.Labels["rbac.authorization.k8s.io/aggregate-to-view"] != "": // it becomes a part of other roles
		case isRole(o) && !isBound[o.Name]:
			all = append(all, "permissions are missing, because the role "+o.Name+" has no binding")
		case bindsRoleOfSameName && !exists[o.Name]:
			all = append(all, "permissions are missing, because the role "+o.Name+" does not exist")
		}
	}
	return all
}
