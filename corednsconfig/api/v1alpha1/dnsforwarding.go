package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// DNSForwarding makes the cluster DNS of the selected clusters forward zones to the central DNS of a landscape.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:resource:scope=Cluster,shortName=dnsfwd,categories=spokedns
// +kubebuilder:printcolumn:name="Mode",type=string,JSONPath=`.spec.mode`
// +kubebuilder:printcolumn:name="Zones",type=string,JSONPath=`.status.zones`
// +kubebuilder:printcolumn:name="Ready",type=string,JSONPath=`.status.ready`,description="Clusters that resolve the zones, of those selected"
// +kubebuilder:printcolumn:name="Failed",type=integer,JSONPath=`.status.summary.failed`,description="Clusters in which something is to be looked at"
// +kubebuilder:printcolumn:name="Stage",type=string,JSONPath=`.status.stage`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
// +kubebuilder:printcolumn:name="Message",type=string,priority=1,JSONPath=`.status.conditions[?(@.type=="Ready")].message`
// +kubebuilder:validation:XValidation:rule="size(self.metadata.name) <= 63",message="metadata.name: must have at most 63 characters, because it becomes the value of a label"
type DNSForwarding struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	Spec DNSForwardingSpec `json:"spec"`
	// Status is the observed state. Its observedGeneration defaults to 0, so that a new object does not appear to be reconciled.
	//
	// +optional
	// +kubebuilder:default={observedGeneration: 0}
	Status DNSForwardingStatus `json:"status,omitempty"`
}

// DNSForwardingList is a list of DNSForwardings.
//
// +kubebuilder:object:root=true
type DNSForwardingList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []DNSForwarding `json:"items"`
}

// DNSForwardingSpec is the desired state.
//
// +kubebuilder:validation:XValidation:rule="!has(self.probes) || self.probes.all(p, self.rules.exists(r, r.zones.exists(z, p == z || p.endsWith('.' + z))))",messageExpression="'\"' + self.probes.filter(p, !self.rules.exists(r, r.zones.exists(z, p == z || p.endsWith('.' + z))))[0] + '\": must be a name in one of the zones under rules'",fieldPath=".probes"
type DNSForwardingSpec struct {
	// Rules map zones to upstreams. A zone may appear in only one rule. If zones are nested, the longest match wins.
	//
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=8
	// +kubebuilder:validation:XValidation:rule="self.all(r, r.zones.all(z, self.filter(o, z in o.zones).size() == 1))",messageExpression="'zone \"' + self.map(r, r.zones.filter(z, self.filter(o, z in o.zones).size() != 1)).filter(l, l.size() > 0)[0][0] + '\" stands in more than one rule: must be in one rule, with all of its upstreams'"
	Rules []Rule `json:"rules"`

	// ClusterSelector selects clusters by labels and source. Defaults to all clusters.
	// +optional
	ClusterSelector *ClusterSelector `json:"clusterSelector,omitempty"`

	// Mode is Plan, which only shows the changes, or Apply, which makes them.
	//
	// +optional
	// +kubebuilder:default=Plan
	Mode Mode `json:"mode,omitempty"`

	// Rollout defines the stages in which clusters are updated.
	//
	// +optional
	// +kubebuilder:default={}
	Rollout Rollout `json:"rollout,omitempty"`

	// Probes are existing names in the zones. A cluster is ready only if it resolves them; an empty answer is sufficient. For a
	// zone without a probe, its own name is queried.
	//
	// +optional
	// +listType=set
	// +kubebuilder:validation:MaxItems=8
	Probes []Domain `json:"probes,omitempty"`

	// BaseDomain is set as an annotation on each Cluster object once its cluster resolves the zones. It may contain the
	// placeholders <cluster.name> and <cluster.namespace>. Defaults to the first zone.
	//
	// +optional
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:XValidation:rule="self.matches('^([-a-z0-9.]|<cluster[.]name>|<cluster[.]namespace>)+$')",messageExpression="'\"' + self + '\": must be a domain name in lower case, optionally with <cluster.name> and <cluster.namespace>'"
	BaseDomain string `json:"baseDomain,omitempty"`

	// OrphanAfter is how long a removal waits for an unreachable cluster before leaving it unchanged.
	//
	// +optional
	// +kubebuilder:default="1h"
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:XValidation:rule="duration(self) >= duration('0s') && duration(self) <= duration('168h')",messageExpression="'\"' + self + '\": must be a time from 0s to 168h, for example 1h'"
	OrphanAfter *metav1.Duration `json:"orphanAfter,omitempty"`

	// ExternalDNS installs external-dns in clusters. Omit it if you install external-dns yourself, for example with GitOps.
	// +optional
	ExternalDNS *ExternalDNS `json:"externalDNS,omitempty"`
}

// Rule is a set of zones with the servers that answer for them.
type Rule struct {
	// Zones are the domains to forward, such as a landscape's base domain.
	//
	// +listType=set
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=16
	Zones []Zone `json:"zones"`

	// Upstreams are the addresses of the central DNS, queried in order: "10.0.0.53", "10.0.0.53:5353" or "[2001:db8::53]:5353".
	// They must be stable, and reachable from the pods of every selected cluster.
	//
	// +listType=set
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=15
	// +kubebuilder:validation:XValidation:rule="self.all(u, !((u + ':53') in self) && !(('[' + u + ']:53') in self))",message="must have every upstream once; without a port, it is port 53"
	Upstreams []Upstream `json:"upstreams"`

	// Log enables query logging for these zones. It only affects clusters in which corednsconfig writes CoreDNS server blocks.
	//
	// +optional
	Log bool `json:"log,omitempty"`
}

// Domain is a domain name.
//
// +kubebuilder:validation:MinLength=1
// +kubebuilder:validation:MaxLength=253
// +kubebuilder:validation:XValidation:rule="self.matches('^[a-z0-9_]([-a-z0-9_]{0,61}[a-z0-9_])?([.][a-z0-9_]([-a-z0-9_]{0,61}[a-z0-9_])?)*$')",messageExpression="'\"' + self + '\": must be a domain name in lower case without a dot at the end, for example openmcp.cluster'"
type Domain string

// Zone is a domain that is forwarded, including its subdomains.
//
// +kubebuilder:validation:MinLength=1
// +kubebuilder:validation:MaxLength=253
// +kubebuilder:validation:XValidation:rule="self.matches('^[a-z0-9_]([-a-z0-9_]{0,61}[a-z0-9_])?([.][a-z0-9_]([-a-z0-9_]{0,61}[a-z0-9_])?)*$')",messageExpression="'\"' + self + '\": must be a domain name in lower case without a dot at the end, for example openmcp.cluster'"
// +kubebuilder:validation:XValidation:rule="self != '.'",message="cluster DNS sends all other names to the DNS servers of its nodes: to use your own, set them for the nodes' network, or in their resolv.conf"
// +kubebuilder:validation:XValidation:rule="self != 'local' && self != 'cluster.local' && !self.endsWith('.cluster.local')",messageExpression="'\"' + self + '\" overlaps cluster.local, the domain of a cluster\\'s own names: must be a domain of the landscape\\'s, for example openmcp.cluster'"
// +kubebuilder:validation:XValidation:rule="!(self in ['arpa', 'in-addr.arpa', 'ip6.arpa'])",messageExpression="'\"' + self + '\" holds the reverse names of a cluster\\'s own Services: must be the zone of a network, for example 18.172.in-addr.arpa'"
type Zone string

// Upstream is the address of a DNS server, with or without a port.
//
// +kubebuilder:validation:MinLength=1
// +kubebuilder:validation:MaxLength=64
// +kubebuilder:validation:XValidation:rule="isIP(self) || (self.matches('^[0-9.]+:[1-9][0-9]{0,4}$') && isIP(self.split(':')[0]) && int(self.split(':')[1]) <= 65535) || (self.matches('^[[][0-9a-f:]+[]]:[1-9][0-9]{0,4}$') && isIP(self.split(']')[0].substring(1)) && int(self.split(']:')[1]) <= 65535)",messageExpression="'\"' + self + '\": must be the IP address of a DNS server, with or without a port: 10.0.0.53, 10.0.0.53:5353 or [2001:db8::53]:5353'"
// +kubebuilder:validation:XValidation:rule="!self.matches('^(127[.]|0[.]|169[.]254[.]|22[4-9][.]|23[0-9][.]|24[0-9][.]|25[0-5][.]|[[]?::1?$|[[]::1?[]]|[[]?fe80:|[[]?ff)')",messageExpression="'\"' + self + '\" means a server on the same host, or no single one: must be an address that every selected cluster reaches'"
type Upstream string

// ClusterSelector selects the clusters that match all of its fields.
type ClusterSelector struct {
	// Sources selects clusters by how they are discovered. Defaults to all sources.
	//
	// +optional
	// +listType=set
	// +kubebuilder:validation:MaxItems=8
	Sources []Source `json:"sources,omitempty"`

	// LabelSelector matches the labels of the cluster's kubeconfig Secret or Cluster object. Every cluster also has the labels
	// dns.spokedns.io/source (its source in lower case) and dns.spokedns.io/cluster (its name).
	metav1.LabelSelector `json:",inline"`
}

// Source is how a cluster is discovered.
//
// +kubebuilder:validation:Enum=Local;Kubeconfig;ClusterAPI;OpenMCP
type Source string

// The sources.
const (
	// Local is the cluster whose API server serves the DNSForwarding.
	Local Source = "Local"
	// Kubeconfig is a Secret with a kubeconfig, found by its label.
	Kubeconfig Source = "Kubeconfig"
	// ClusterAPI is a Cluster of Cluster API, with its Secret <name>-kubeconfig.
	ClusterAPI Source = "ClusterAPI"
	// OpenMCP is a Cluster of openMCP, reached by an AccessRequest.
	OpenMCP Source = "OpenMCP"
)

// Mode determines whether clusters are changed.
//
// +kubebuilder:validation:Enum=Plan;Apply
type Mode string

// The modes.
const (
	Plan  Mode = "Plan"
	Apply Mode = "Apply"
)

// Rollout updates clusters in stages: the canaries, a percentage, then the rest. A stage begins when the earlier stages have
// finished and most of their clusters are healthy. A rollback halts the rollout.
type Rollout struct {
	// Canary is the number of clusters in the first stage.
	//
	// +optional
	// +kubebuilder:default=1
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=1000
	Canary int32 `json:"canary,omitempty"`

	// Percent is the percentage of selected clusters in the second stage, which has at least one cluster.
	//
	// +optional
	// +kubebuilder:default=10
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=100
	Percent int32 `json:"percent,omitempty"`

	// LoadGate tests a new configuration in a pod before writing it. If the test cannot run, Auto continues and Require leaves the
	// cluster unchanged. Off disables the test.
	//
	// +optional
	// +kubebuilder:default=Auto
	// +kubebuilder:validation:Enum=Auto;Require;Off
	LoadGate string `json:"loadGate,omitempty"`
}
