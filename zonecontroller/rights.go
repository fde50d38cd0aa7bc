package main

import (
	"context"
	"slices"

	rbacv1 "k8s.io/api/rbac/v1"

	"github.com/spokedns/spokedns/internal/process"
	"github.com/spokedns/spokedns/internal/rbac"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

const programName = "spokedns-zonecontroller"

// rightsCommand prints RBAC objects for kubectl apply.
type rightsCommand struct {
	Namespace  string   `default:"spokedns" help:"Namespace of the controller's ServiceAccount, ledger and Lease."`
	Rotated    []string `name:"rotated-secret" placeholder:"NAME" help:"Secret that the controller updates to rotate a control key (rotateAfter of a DNSServer). Can be repeated."`
	Namespaces []string `name:"server-namespace" placeholder:"NAME" help:"Namespace of DNSServers and their Secrets. Can be repeated. Default: --namespace."`
}

func allow(group string, resources []string, verbs ...string) rbacv1.PolicyRule {
	return rbacv1.PolicyRule{APIGroups: []string{group}, Resources: resources, Verbs: verbs}
}

// clusterRules are for our objects in all namespaces.
func clusterRules() []rbacv1.PolicyRule {
	return []rbacv1.PolicyRule{
		allow(v1alpha1.Group, []string{"dnszones", "dnsservers"}, "get", "list", "watch", "patch"),
		allow(v1alpha1.Group, []string{"dnsrecords"}, "get", "list", "watch"),
		allow(v1alpha1.Group, []string{"dnszones/status", "dnsservers/status", "dnsrecords/status"}, "patch"),
		allow("events.k8s.io", []string{"events"}, "create", "patch"),
	}
}

// ownRules apply in the controller's namespace: to the ConfigMaps with the zones' state, and to the Lease.
func ownRules() []rbacv1.PolicyRule {
	return []rbacv1.PolicyRule{
		allow("", []string{"configmaps"}, "get", "list", "create", "update", "delete"),
		allow("coordination.k8s.io", []string{"leases"}, "get", "create", "update"),
		allow("", []string{"events"}, "create", "patch"), // of the leader election
	}
}

// keyRules are for the keys of servers. The Secrets are read by name and never listed. Only rotated ones may be updated.
func keyRules(rotated ...string) []rbacv1.PolicyRule {
	rules := []rbacv1.PolicyRule{allow("", []string{"secrets"}, "get")}
	if len(rotated) > 0 {
		update := allow("", []string{"secrets"}, "update")
		update.ResourceNames = rotated
		rules = append(rules, update)
	}
	return rules
}

func (r rightsCommand) Run(_ context.Context, s process.Streams) error {
	servers := r.Namespaces
	if len(servers) == 0 {
		servers = []string{r.Namespace}
	}
	slices.Sort(servers)
	account := rbac.Account(r.Namespace, programName)
	objects := []any{account}
	objects = append(objects, rbac.Right{Rules: clusterRules()}.Grant(programName, account)...)
	objects = append(objects, rbac.Right{Namespace: r.Namespace, Rules: ownRules()}.Grant(programName, account)...)
	for _, namespace := range slices.Compact(servers) {
		objects = append(objects, rbac.Right{Namespace: namespace, Rules: keyRules(r.Rotated...)}.Grant(programName+"-keys", account)...)
	}
	return rbac.Write(s.Stdout, objects...)
}
