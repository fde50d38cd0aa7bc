package dialect

import (
	"cmp"
	"slices"

	rbacv1 "k8s.io/api/rbac/v1"

	"github.com/spokedns/spokedns/internal/rbac"
)

// Right is a set of rules for one namespace. If Namespace is empty, they apply to the whole cluster.
type Right struct {
	Namespace string
	Rules     []rbacv1.PolicyRule
}

// ReadRights returns the permissions that [Read] needs in any cluster: to list Services and Pods in the namespaces of
// cluster DNS, and to get the objects with which distributions configure it. Permissions are not needed in namespaces that
// do not exist. On OpenShift, those in kube-system are only needed to find a cache on the nodes.
func ReadRights() []Right {
	return []Right{
		{Rules: []rbacv1.PolicyRule{
			rule([]string{"get"}, "", "namespaces", openshiftNamespace),
			rule([]string{"get"}, "operator.openshift.io", "dnses", "default"),
		}},
		{Namespace: systemNamespace, Rules: []rbacv1.PolicyRule{
			rule([]string{"list"}, "", "pods"),
			rule([]string{"list"}, "", "services"),
			rule([]string{"get"}, "", "configmaps", knownConfigMaps()...),
			rule([]string{"get"}, "helm.cattle.io", "helmcharts", rke2Chart),
			rule([]string{"get"}, "helm.cattle.io", "helmchartconfigs", rke2Chart),
		}},
		{Namespace: openshiftNamespace, Rules: []rbacv1.PolicyRule{
			rule([]string{"list"}, "", "pods"),
			rule([]string{"list"}, "", "services"),
			rule([]string{"get"}, "", "configmaps", openshiftService),
		}},
	}
}

const rke2Chart = "rke2-coredns"

// knownConfigMaps returns the names of ConfigMaps in which distributions store the Corefile or its imports.
func knownConfigMaps() []string {
	return []string{
		"coredns", "coredns-custom",
		"coredns-base", // Linode
		"rke2-coredns-rke2-coredns",
		stubConfigMap,
		nodeLocalApp, "nodelocaldns", // the latter is Kubespray's
	}
}

// WriteRights returns the permissions that [Edit.Write] needs besides [ReadRights] for a cluster of the given kind, and
// with nodeLocal also for the cache on its nodes. Objects have the names that distributions use; see [Dialect.WriteRights]
// for those of one cluster.
func WriteRights(k Kind, nodeLocal bool) []Right {
	var rights []Right
	switch k {
	case Corefile:
		rights = append(rights,
			updateConfigMaps(systemNamespace, "coredns", "coredns-base"),
			updateConfigMaps(openshiftNamespace, openshiftService))
	case CustomConfigMap:
		rights = append(rights, ownConfigMap(systemNamespace, "coredns-custom"))
	case StubDomains:
		rights = append(rights, ownConfigMap(systemNamespace, stubConfigMap))
	case OpenShift:
		rights = append(rights, updateDNS("default"))
	case HelmChartConfig:
		rights = append(rights, ownChartConfig(systemNamespace, rke2Chart))
	case EKSAddon: // nothing is written in the cluster
	}
	if nodeLocal {
		rights = append(rights, updateConfigMaps(systemNamespace, nodeLocalApp, "nodelocaldns"))
	}
	return merge(rights)
}

// WriteRights returns the permissions that [Edit.Write] needs in this cluster.
func (d *Dialect) WriteRights() []Right {
	var rights []Right
	for _, t := range d.targets {
		rights = append(rights, t.rights()...)
	}
	return merge(rights)
}

// updateConfigMaps returns the permission to replace keys with text of other writers.
func updateConfigMaps(namespace string, names ...string) Right {
	return Right{Namespace: namespace, Rules: []rbacv1.PolicyRule{rule([]string{"update"}, "", "configmaps", names...)}}
}

// ownConfigMap returns the permissions to apply our own keys, and to delete a ConfigMap that only we have written. An
// apply can create the object; for that, the API server accepts the permission "create" with a name.
func ownConfigMap(namespace, name string) Right {
	return Right{Namespace: namespace, Rules: []rbacv1.PolicyRule{rule(ownVerbs(), "", "configmaps", name)}}
}

func ownChartConfig(namespace, name string) Right {
	return Right{Namespace: namespace, Rules: []rbacv1.PolicyRule{rule(ownVerbs(), "helm.cattle.io", "helmchartconfigs", name)}}
}

func updateDNS(name string) Right {
	return Right{Rules: []rbacv1.PolicyRule{rule([]string{"update"}, "operator.openshift.io", "dnses", name)}}
}

func ownVerbs() []string { return []string{"create", "delete", "patch", "update"} }

func rule(verbs []string, group, resource string, names ...string) rbacv1.PolicyRule {
	return rbacv1.PolicyRule{Verbs: verbs, APIGroups: []string{group}, Resources: []string{resource}, ResourceNames: names}
}

// merge returns one Right for each namespace, sorted. The first one is for the whole cluster.
func merge(rights []Right) []Right {
	merged := rbac.Merge(rights...)
	slices.SortFunc(merged, func(a, b Right) int { return cmp.Compare(a.Namespace, b.Namespace) })
	return merged
}
