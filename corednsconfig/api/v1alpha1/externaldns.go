package v1alpha1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
)

// ExternalDNS specifies where and how external-dns and its webhook sidecar are installed. corednsconfig uses its embedded chart
// "webhook", of the same version, unless it is configured with another chart.
type ExternalDNS struct {
	// Installs are evaluated in order, and each cluster gets the first that selects it. If no entry selects a cluster, external-dns
	// withdraws its records and is uninstalled. To match either of two label keys, use two entries with the same values.
	//
	// +listType=atomic
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=16
	Installs []Install `json:"installs"`

	// Environment replaces the placeholder <environment> in values.
	//
	// +optional
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:XValidation:rule="self.matches('^([a-z0-9]([-a-z0-9]*[a-z0-9])?)?$')",messageExpression="'\"' + self + '\": must be lower-case letters, digits and hyphens, for example live, because it can become part of a name'"
	Environment string `json:"environment,omitempty"`

	// DrainTimeout is how long a removal waits for external-dns to withdraw its records. It is then uninstalled even if records
	// remain.
	//
	// +optional
	// +kubebuilder:default="10m"
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:XValidation:rule="duration(self) >= duration('0s') && duration(self) <= duration('24h')",messageExpression="'\"' + self + '\": must be a time from 0s to 24h, for example 10m'"
	DrainTimeout *metav1.Duration `json:"drainTimeout,omitempty"`
}

// Install configures external-dns for a set of clusters.
type Install struct {
	// ClusterSelector selects among the DNSForwarding's clusters by labels and source. Defaults to all of them.
	// +optional
	ClusterSelector *ClusterSelector `json:"clusterSelector,omitempty"`

	// Namespace is the release's namespace. A missing namespace is created, and is deleted after uninstalling if it is empty.
	//
	// +optional
	// +kubebuilder:default=external-dns
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:XValidation:rule="self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')",messageExpression="'\"' + self + '\": must be the name of a namespace, for example external-dns'"
	// +kubebuilder:validation:XValidation:rule="!(self in ['default', 'kube-system', 'kube-public', 'kube-node-lease'])",messageExpression="'\"' + self + '\": must be a separate namespace, for example external-dns, because corednsconfig reads the Secrets in it'"
	Namespace string `json:"namespace,omitempty"`

	// ReleaseName is the Helm release name.
	//
	// +optional
	// +kubebuilder:default=external-dns
	// +kubebuilder:validation:MaxLength=42
	// +kubebuilder:validation:XValidation:rule="self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')",messageExpression="'\"' + self + '\": must be lower-case letters, digits and hyphens, for example external-dns'"
	ReleaseName string `json:"releaseName,omitempty"`

	// Join gives each cluster a subdomain in the central DNS, and the Secret etcd-client with a certificate that can write only
	// that. The subdomain is the cluster's label dns.spokedns.io/subdomain, otherwise its name, and replaces <cluster.name>. Sources
	// whose API a cluster lacks are omitted until it has that API.
	//
	// +optional
	Join bool `json:"join,omitempty"`

	// Values are the chart values. Strings may contain the placeholders <cluster.name>, <cluster.namespace>, <environment>,
	// <provider.name> (the DNSForwarding's name) and <provider.namespace> (corednsconfig's namespace).
	//
	// +optional
	// +kubebuilder:pruning:PreserveUnknownFields
	Values *runtime.RawExtension `json:"values,omitempty"`

	// Secrets are copied from the namespace of the kubeconfigs into the release's namespace, and kept up to date. List every Secret that
	// the values reference, including pull secrets.
	//
	// +optional
	// +listType=map
	// +listMapKey=target
	// +kubebuilder:validation:MaxItems=16
	Secrets []SecretCopy `json:"secrets,omitempty"`
}

// SecretCopy is a Secret that is copied into a cluster.
type SecretCopy struct {
	// Source is the Secret's name in the namespace of the kubeconfigs, which by default is that of corednsconfig.
	//
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	Source string `json:"source"`

	// Target is the name of the copy.
	//
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:XValidation:rule="self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$') && !self.startsWith('sh.helm.')",messageExpression="'\"' + self + '\": must be the name of a Secret, which does not start with sh.helm, for example etcd-credentials'"
	Target string `json:"target"`
}

// InstallStatus describes a cluster's existing or pending external-dns release.
type InstallStatus struct {
	// Namespace and Release identify the Helm release.
	Namespace string `json:"namespace"`
	Release   string `json:"release"`
	// Digest identifies the chart, values and other settings last assigned to the cluster. It is empty during removal.
	// +optional
	Digest string `json:"digest,omitempty"`
	// NamespaceReady is true once the namespace exists, so that permissions in it can be requested.
	// +optional
	NamespaceReady bool `json:"namespaceReady,omitempty"`
	// Baseline is New until the release runs for the first time, and Failing if it failed before the last change and has not run since.
	// +optional
	Baseline Baseline `json:"baseline,omitempty"`
}

// InstallName is the default namespace and name of a release.
const InstallName = "external-dns"

// CredentialSecret is the Secret with tls.crt, tls.key and ca.crt in the namespace of a release that joins.
const CredentialSecret = "etcd-client"

// ExternalDNSInstalled is a condition of a cluster: True when external-dns runs there as specified. Clusters that no
// install selects do not have it.
const ExternalDNSInstalled = "ExternalDNS"
