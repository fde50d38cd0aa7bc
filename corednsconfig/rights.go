package main

import (
	"context"
	"slices"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
	"github.com/spokedns/spokedns/corednsconfig/dialect"
	"github.com/spokedns/spokedns/corednsconfig/install"
	"github.com/spokedns/spokedns/corednsconfig/rollout"
	"github.com/spokedns/spokedns/internal/process"
	"github.com/spokedns/spokedns/internal/rbac"
)

const (
	ownName    = "spokedns-corednsconfig"
	kubeSystem = "kube-system"
)

// need specifies what the permissions are for, with the settings of a DNSForwarding.
type need struct {
	Mode     string `default:"Apply" enum:"Plan,Apply" env:"-" help:"Mode of the DNSForwardings that the permissions are for: Plan reads, Apply writes."`
	LoadGate string `default:"Auto" enum:"Auto,Require,Off" env:"-" help:"The DNSForwardings' rollout.loadGate. Off omits the permission to create pods."`
}

// withoutTrials reports whether changes are written without a test in a trial pod.
func (n need) withoutTrials() bool {
	return n.Mode == string(v1alpha1.Apply) && n.LoadGate == string(rollout.GateOff)
}

// rights returns the permissions for a cluster with an unknown distribution, only for the given namespaces: an
// AccessRequest for a namespace that does not exist is rejected.
func rights(n need, namespaces ...string) []rbac.Right {
	all := rbac.As[rbac.Right](dialect.ReadRights())
	if n.Mode != string(v1alpha1.Plan) {
		all = append(all, writeRightsOfAllDialects()...)
	}
	rules := n.rolloutRules()
	for _, namespace := range namespaces {
		all = append(all, rbac.Right{Namespace: namespace, Rules: rules})
	}
	return limitedTo(namespaces, rbac.Merge(all...))
}

// writeRightsOfAllDialects returns the permissions to change the DNS configuration of any distribution.
func writeRightsOfAllDialects() (all []rbac.Right) {
	const withNodeCache = true
	for _, kind := range []dialect.Kind{
		dialect.Corefile, dialect.CustomConfigMap, dialect.OpenShift, dialect.StubDomains, dialect.HelmChartConfig,
	} {
		all = append(all, rbac.As[rbac.Right](dialect.WriteRights(kind, withNodeCache))...)
	}
	return all
}

// rolloutRules returns the rules for the namespace of the cluster's DNS.
func (n need) rolloutRules() []rbacv1.PolicyRule {
	switch {
	case n.Mode == string(v1alpha1.Plan):
		return rollout.ReadRules()
	case n.withoutTrials():
		return slices.Concat(rollout.ReadRules(), rollout.WriteRules())
	}
	return rollout.Rules()
}

// limitedTo returns the cluster-wide permissions, and then those in the namespaces. merged has at most one entry for each.
func limitedTo(namespaces []string, merged []rbac.Right) []rbac.Right {
	var out []rbac.Right
	const clusterWide = ""
	for _, namespace := range append([]string{clusterWide}, namespaces...) {
		if i := slices.IndexFunc(merged, func(r rbac.Right) bool { return r.Namespace == namespace }); i >= 0 {
			out = append(out, merged[i])
		}
	}
	return out
}

// rightsCommand prints RBAC objects for kubectl apply.
type rightsCommand struct {
	need `embed:""`

	Namespace     string   `default:"kube-system" help:"Namespace of the ServiceAccount."`
	DNSNamespaces []string `name:"dns-namespace" default:"kube-system" help:"Namespace of the cluster's DNS; openshift-dns on OpenShift. Can be repeated."`
	Forwardings   []string `name:"forwarding" placeholder:"FILE" help:"YAML file with a DNSForwarding. Adds the permissions and namespaces needed to install its external-dns. Can be repeated."`
	ChartValues   bool     `help:"Print only the permissions to install external-dns, as values of the chart corednsconfig."`
	Cluster       string   `placeholder:"NAME" default:"cluster" help:"Replaces <cluster.name> and <cluster.namespace> in the DNSForwarding's chart values."`

	Namespaces bool `default:"true" negatable:"" env:"-" help:"Also print the namespaces of external-dns. Omit them for kubectl delete, which would delete all that is in them."`

	AdmissionPolicy bool `default:"true" negatable:"" env:"-" help:"Also print a ValidatingAdmissionPolicy that keeps the account from gaining further permissions through the pods that it creates. It needs Kubernetes 1.30."`

	ExternalDNS install.Source `embed:"" prefix:"external-dns-" group:"external-dns"`
}

func (r rightsCommand) Run(ctx context.Context, s process.Streams) error {
	installRights, err := r.installRights(ctx)
	if err != nil {
		return err
	}
	if r.Mode == string(v1alpha1.Plan) {
		installRights = readOnly(installRights)
	}
	if r.ChartValues {
		return chartValues(s.Stdout, installRights)
	}

	account := rbac.Account(r.Namespace, ownName)
	objects := []any{account}
	for _, right := range installRights {
		if r.Namespaces && right.Namespace != "" && !slices.Contains(r.DNSNamespaces, right.Namespace) {
			objects = append(objects, map[string]any{
				"apiVersion": "v1", "kind": "Namespace", "metadata": map[string]any{"name": right.Namespace},
			})
		}
	}
	if r.withoutTrials() { // without the permission to create Secrets, the controller needs an existing one
		for _, namespace := range r.DNSNamespaces {
			objects = append(objects, corev1.Secret{
				TypeMeta:   metav1.TypeMeta{APIVersion: "v1", Kind: "Secret"},
				ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: rollout.SecretName},
			})
		}
	}
	createsPods := r.Mode != string(v1alpha1.Plan) && (!r.withoutTrials() || len(installRights) > 0)
	if r.AdmissionPolicy && createsPods {
		policy, err := admissionPolicy(account)
		if err != nil {
			return err
		}
		objects = append(objects, policy...) // before the roles, so that it applies first
	}
	all := slices.Concat(rights(r.need, r.DNSNamespaces...), installRights)
	for _, right := range rbac.Merge(all...) {
		objects = append(objects, right.Grant(ownName, account)...)
	}
	return rbac.Write(s.Stdout, objects...)
}
