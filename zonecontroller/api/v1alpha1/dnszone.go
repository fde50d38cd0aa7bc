package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// DNSZone is a zone hosted on the selected DNSServers.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:resource:scope=Namespaced,shortName=dnsz,categories=spokedns
// +kubebuilder:selectablefield:JSONPath=`.spec.zoneName`
// +kubebuilder:printcolumn:name="Zone",type=string,JSONPath=`.spec.zoneName`
// +kubebuilder:printcolumn:name="Ready",type=string,JSONPath=`.status.ready`,description="Servers that serve it, of those selected"
// +kubebuilder:printcolumn:name="Status",type=string,JSONPath=`.status.conditions[0].reason`
// +kubebuilder:printcolumn:name="Records",type=integer,JSONPath=`.status.records`,description="DNSRecords in it"
// +kubebuilder:printcolumn:name="Serial",type=integer,JSONPath=`.status.serial`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
// +kubebuilder:printcolumn:name="DNSSEC",type=string,priority=1,JSONPath=`.spec.dnssecPolicy`
// +kubebuilder:printcolumn:name="Message",type=string,priority=1,JSONPath=`.status.conditions[0].message`
type DNSZone struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	Spec DNSZoneSpec `json:"spec"`
	// Status is the observed state. Its observedGeneration is 0 until the first reconciliation.
	//
	// +optional
	// +kubebuilder:default={observedGeneration: 0}
	Status DNSZoneStatus `json:"status,omitempty"`
}

// DNSZoneList is a list of DNSZones.
//
// +kubebuilder:object:root=true
type DNSZoneList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []DNSZone `json:"items"`
}

// DNSZoneSpec is the desired zone.
//
// +kubebuilder:validation:XValidation:rule="!has(self.nameServers) || self.nameServers.filter(n, (('.' + n.hostname.lowerAscii()).endsWith('.' + self.zoneName) || ('.' + n.hostname.lowerAscii()).endsWith('.' + self.zoneName + '.')) && !(has(n.ipv4Addresses) && n.ipv4Addresses.size() > 0 || has(n.ipv6Addresses) && n.ipv6Addresses.size() > 0)).size() == 0",messageExpression="'\"' + self.nameServers.map(n, (('.' + n.hostname.lowerAscii()).endsWith('.' + self.zoneName) || ('.' + n.hostname.lowerAscii()).endsWith('.' + self.zoneName + '.')) && !(has(n.ipv4Addresses) && n.ipv4Addresses.size() > 0 || has(n.ipv6Addresses) && n.ipv6Addresses.size() > 0), n.hostname)[0] + '\" is in the zone: its addresses must be in ipv4Addresses or ipv6Addresses, otherwise resolvers cannot find it'",fieldPath=".nameServers"
// +kubebuilder:validation:XValidation:rule="!has(self.nameServers) || self.nameServers.filter(n, !(('.' + n.hostname.lowerAscii()).endsWith('.' + self.zoneName) || ('.' + n.hostname.lowerAscii()).endsWith('.' + self.zoneName + '.')) && (has(n.ipv4Addresses) && n.ipv4Addresses.size() > 0 || has(n.ipv6Addresses) && n.ipv6Addresses.size() > 0)).size() == 0",messageExpression="'\"' + self.nameServers.map(n, !(('.' + n.hostname.lowerAscii()).endsWith('.' + self.zoneName) || ('.' + n.hostname.lowerAscii()).endsWith('.' + self.zoneName + '.')) && (has(n.ipv4Addresses) && n.ipv4Addresses.size() > 0 || has(n.ipv6Addresses) && n.ipv6Addresses.size() > 0), n.hostname)[0] + '\" is outside the zone ' + self.zoneName + ': must have no addresses, which belong into the zone of the name'",fieldPath=".nameServers"
type DNSZoneSpec struct {
	// ZoneName is the zone's name, forward ("example.org") or reverse ("2.0.192.in-addr.arpa").
	//
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:XValidation:rule="self.matches('^[a-z0-9_]([-a-z0-9_/]{0,61}[a-z0-9_])?([.][a-z0-9_]([-a-z0-9_/]{0,61}[a-z0-9_])?)*$')",messageExpression="'\"' + self + '\": must be a domain name in lower case without a dot at the end, for example example.org or 2.0.192.in-addr.arpa'"
	// +kubebuilder:validation:XValidation:rule="self.size() > 63 || !isIP(self)",messageExpression="'\"' + self + '\" is an address: must be the name of a zone; the reverse zone of 192.0.2.0/24 is 2.0.192.in-addr.arpa'"
	// +kubebuilder:validation:XValidation:rule="self == oldSelf",messageExpression="'\"' + oldSelf + '\" cannot become \"' + self + '\": create another DNSZone, because a zone cannot be renamed'"
	ZoneName string `json:"zoneName"`

	// SOA is the start of authority (RFC 1035 §3.3.13).
	SOA SOA `json:"soa"`

	// TTL in seconds of the NS records, and the default for the SOA, glue and DNSRecords.
	//
	// +optional
	// +kubebuilder:default=300
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=2147483647
	TTL int64 `json:"ttl,omitempty"`

	// NameServers are the zone's NS records, with glue for names inside the zone. By default, an existing zone keeps its NS records,
	// and a zone that the controller creates has soa.primaryNS. If that name is inside the zone, specify its address in a DNSRecord.
	//
	// +optional
	// +listType=map
	// +listMapKey=hostname
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=16
	NameServers []NameServer `json:"nameServers,omitempty"`

	// ServerSelector selects DNSServers in any namespace by label. They must allow this zone's namespace.
	//
	// +kubebuilder:validation:XValidation:rule="(has(self.matchLabels) && self.matchLabels.size() > 0) || (has(self.matchExpressions) && self.matchExpressions.size() > 0)",messageExpression="'selects nothing: must have matchLabels or matchExpressions; to select all DNSServers, use an expression with operator Exists'"
	// +kubebuilder:validation:XValidation:rule="!has(self.matchExpressions) || self.matchExpressions.all(e, e.operator in ['In', 'NotIn', 'Exists', 'DoesNotExist'])",message="every operator must be In, NotIn, Exists or DoesNotExist",fieldPath=".matchExpressions"
	// +kubebuilder:validation:XValidation:rule="!has(self.matchExpressions) || self.matchExpressions.all(e, (e.operator in ['In', 'NotIn']) == (has(e.values) && e.values.size() > 0))",message="must have values with the operators In and NotIn, and none with Exists and DoesNotExist",fieldPath=".matchExpressions"
	ServerSelector metav1.LabelSelector `json:"serverSelector"`

	// DNSSECPolicy names a dnssec-policy on the primaries; "default" is built into BIND. If empty, a new zone is unsigned, and a signed
	// zone keeps its policy. "none" stops signing.
	//
	// +optional
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:XValidation:rule="self.matches('^[A-Za-z0-9_][-A-Za-z0-9_.]*$')",messageExpression="'\"' + self + '\": must be the name of a dnssec-policy in named.conf, or default'"
	DNSSECPolicy string `json:"dnssecPolicy,omitempty"`

	// AllowTransfer lists addresses and networks, besides the secondaries, that may transfer the zone.
	//
	// +optional
	// +listType=set
	// +kubebuilder:validation:MaxItems=64
	// +kubebuilder:validation:items:MaxLength=64
	// +kubebuilder:validation:XValidation:rule="self.all(a, isIP(a) || isCIDR(a))",messageExpression="'\"' + self.filter(a, !isIP(a) && !isCIDR(a))[0] + '\": must be an address or a network, for example 10.0.0.54 or 10.0.0.0/24'"
	AllowTransfer []string `json:"allowTransfer,omitempty"`
	// AlsoNotify lists addresses, besides the secondaries, that are notified of changes.
	//
	// +optional
	// +listType=set
	// +kubebuilder:validation:MaxItems=64
	// +kubebuilder:validation:items:MaxLength=64
	// +kubebuilder:validation:XValidation:rule="self.all(a, isIP(a) || (a.matches('^[0-9.]+:[1-9][0-9]{0,4}$') && isIP(a.split(':')[0]) && int(a.split(':')[1]) <= 65535) || (a.matches('^[[][0-9A-Fa-f:]+[]]:[1-9][0-9]{0,4}$') && isIP(a.split(']')[0].substring(1)) && int(a.split(']:')[1]) <= 65535))",messageExpression="'\"' + self.filter(a, !(isIP(a) || (a.matches('^[0-9.]+:[1-9][0-9]{0,4}$') && isIP(a.split(':')[0]) && int(a.split(':')[1]) <= 65535) || (a.matches('^[[][0-9A-Fa-f:]+[]]:[1-9][0-9]{0,4}$') && isIP(a.split(']')[0].substring(1)) && int(a.split(']:')[1]) <= 65535)))[0] + '\": must be an IP address, with or without a port: 10.0.0.54, 10.0.0.54:5353 or [2001:db8::54]:5353'"
	AlsoNotify []string `json:"alsoNotify,omitempty"`
	// UpdateKeys lists the TSIG keys of other programs, and what each may change. It only applies to primaries on which the controller
	// has created the zone.
	//
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=128
	UpdateKeys []UpdateKey `json:"updateKeys,omitempty"`

	// RecordsFrom selects DNSRecords without spec.zone from all allowed namespaces. A record must match at least one selector.
	//
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=16
	RecordsFrom []RecordSource `json:"recordsFrom,omitempty"`
	// RecordNamespaces lists other namespaces whose DNSRecords may use the zone; "*" allows all.
	//
	// +optional
	// +listType=set
	// +kubebuilder:validation:MaxItems=128
	// +kubebuilder:validation:items:MaxLength=63
	// +kubebuilder:validation:XValidation:rule="self.all(n, n == '*' || n.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$'))",messageExpression="'\"' + self.filter(n, n != '*' && !n.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$'))[0] + '\": must be the name of a namespace, or \"*\" for all'"
	RecordNamespaces []string `json:"recordNamespaces,omitempty"`
	// RecordNames restricts the names that DNSRecords of other namespaces may use. Names are relative to the zone; "@" is the apex.
	// Default: all free names.
	//
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=32
	RecordNames []NameRule `json:"recordNames,omitempty"`
	// SharedNames lets DNSRecords add to names that belong to another namespace. By default, a name belongs to the namespace that has
	// published it first, and the apex to the zone's namespace.
	//
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=128
	SharedNames []SharedName `json:"sharedNames,omitempty"`
	// ChildNamespaces lists other namespaces that may create child zones on this zone's servers; "*" allows all.
	//
	// +optional
	// +listType=set
	// +kubebuilder:validation:MaxItems=128
	// +kubebuilder:validation:items:MaxLength=63
	// +kubebuilder:validation:XValidation:rule="self.all(n, n == '*' || n.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$'))",messageExpression="'\"' + self.filter(n, n != '*' && !n.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$'))[0] + '\": must be the name of a namespace, or \"*\" for all'"
	ChildNamespaces []string `json:"childNamespaces,omitempty"`

	// OrphanAfter is how long a removal waits for an unreachable server before leaving the zone on it.
	//
	// +optional
	// +kubebuilder:default="1h"
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:XValidation:rule="duration(self) >= duration('0s') && duration(self) <= duration('168h')",messageExpression="'\"' + self + '\": must be a time from 0s to 168h, for example 1h'"
	OrphanAfter *metav1.Duration `json:"orphanAfter,omitempty"`

	// DeletionPolicy specifies what happens to the zone when the DNSZone is deleted. Delete removes the zone from the servers. Retain keeps
	// it there with all records. The default is Delete. But if Helm or a GitOps tool manages the DNSZone, and the zone has names, the
	// deletion waits until you set this field.
	//
	// +optional
	DeletionPolicy DeletionPolicy `json:"deletionPolicy,omitempty"`
}

// SharedName lets namespaces publish records at names of other namespaces. recordNamespaces and recordNames still apply.
type SharedName struct {
	// Namespaces that may add records; * matches any characters.
	//
	// +listType=set
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=128
	// +kubebuilder:validation:items:MaxLength=63
	// +kubebuilder:validation:items:Pattern=`^[a-z0-9*]([-a-z0-9*]*[a-z0-9*])?$`
	Namespaces []string `json:"namespaces"`
	// Names are exact names, written as in a DNSRecord: "www", "@" for the apex, or "*.apps" for that wildcard. Default: all names.
	//
	// +optional
	// +listType=set
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=128
	// +kubebuilder:validation:items:MaxLength=254
	// +kubebuilder:validation:items:Pattern=`^(@|([*]|[-A-Za-z0-9_/]+)([.][-A-Za-z0-9_/]+)*[.]?)$`
	Names []string `json:"names,omitempty"`
	// Types of the records that they may add. Default: all types.
	//
	// +optional
	// +listType=set
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=16
	// +kubebuilder:validation:items:Enum=A;AAAA;CNAME;TXT;MX;NS;DS;SRV;NAPTR;CAA;PTR;SVCB;HTTPS;TLSA;SSHFP
	Types []string `json:"types,omitempty"`
}

// DeletionPolicy specifies whether a zone is deleted with its object.
//
// +kubebuilder:validation:Enum=Delete;Retain
type DeletionPolicy string

// The deletion policies.
const (
	Delete DeletionPolicy = "Delete"
	Retain DeletionPolicy = "Retain"
)

// RecordSource selects DNSRecords.
type RecordSource struct {
	// Selector matches the labels of DNSRecords.
	Selector RecordSelector `json:"selector"`
}

// RecordSelector is a metav1.LabelSelector with size limits.
//
// +kubebuilder:validation:XValidation:rule="(has(self.matchLabels) && self.matchLabels.size() > 0) || (has(self.matchExpressions) && self.matchExpressions.size() > 0)",messageExpression="'selects nothing: must have matchLabels or matchExpressions; to select all DNSRecords, use an expression with operator Exists'"
// +kubebuilder:validation:XValidation:rule="!has(self.matchExpressions) || self.matchExpressions.all(e, e.operator in ['In', 'NotIn', 'Exists', 'DoesNotExist'])",message="every operator must be In, NotIn, Exists or DoesNotExist",fieldPath=".matchExpressions"
// +kubebuilder:validation:XValidation:rule="!has(self.matchExpressions) || self.matchExpressions.all(e, (e.operator in ['In', 'NotIn']) == (has(e.values) && e.values.size() > 0))",message="must have values with the operators In and NotIn, and none with Exists and DoesNotExist",fieldPath=".matchExpressions"
type RecordSelector struct {
	// MatchLabels and MatchExpressions work as in a label selector of Kubernetes.
	// +optional
	// +kubebuilder:validation:MaxProperties=32
	MatchLabels map[string]string `json:"matchLabels,omitempty"`
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=32
	MatchExpressions []metav1.LabelSelectorRequirement `json:"matchExpressions,omitempty"`
}

// SOA is a start of authority. Times are in seconds. Their defaults apply to zones that the controller creates. An existing zone keeps
// the times that are omitted.
//
// +kubebuilder:validation:XValidation:rule="(has(self.expire) ? self.expire : 604800) > (has(self.refresh) ? self.refresh : 3600)",message="must be more than refresh, so that a secondary queries the primary again before the zone expires (RFC 1912 §2.2), for example 604800",fieldPath=".expire"
type SOA struct {
	// PrimaryNS is the name of the primary server.
	//
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=254
	// +kubebuilder:validation:XValidation:rule="self.matches('^([A-Za-z0-9_]([-A-Za-z0-9_/]{0,61}[A-Za-z0-9_])?[.])+([A-Za-z0-9_]([-A-Za-z0-9_/]{0,61}[A-Za-z0-9_])?)?$')",messageExpression="'\"' + self + '\": must be the complete name of a server, for example ns1.example.org'"
	// +kubebuilder:validation:XValidation:rule="!self.matches('(^| )[0-9]+[.][0-9]+[.][0-9]+[.][0-9]+[.]?$')",messageExpression="'\"' + self + '\" is an address: must be the name of a server, for example ns1.example.org'"
	PrimaryNS string `json:"primaryNS"`
	// AdminEmail is the zone administrator's address: hostmaster@example.org.
	//
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=254
	// +kubebuilder:validation:XValidation:rule="self.matches(r'^[A-Za-z0-9_+=-][A-Za-z0-9._+=\\\\-]*(@[A-Za-z0-9_]([-A-Za-z0-9_/]{0,61}[A-Za-z0-9_])?([.][A-Za-z0-9_]([-A-Za-z0-9_/]{0,61}[A-Za-z0-9_])?)*|([.][A-Za-z0-9_]([-A-Za-z0-9_/]{0,61}[A-Za-z0-9_])?)+)[.]?$')",messageExpression="'\"' + self + '\": must be an e-mail address like hostmaster@example.org'"
	AdminEmail string `json:"adminEmail"`
	// Serial is the zone's minimum serial. If omitted, serials are chosen automatically. They never decrease.
	//
	// +optional
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=4294967295
	Serial *int64 `json:"serial,omitempty"`
	// Refresh is how often secondaries poll for changes. Default: 3600.
	//
	// +optional
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=2147483647
	Refresh int64 `json:"refresh,omitempty"`
	// Retry is how long secondaries wait after a failed refresh. Default: 600.
	//
	// +optional
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=2147483647
	Retry int64 `json:"retry,omitempty"`
	// Expire is how long secondaries serve the zone without reaching a primary. Default: 604800.
	//
	// +optional
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=2147483647
	Expire int64 `json:"expire,omitempty"`
	// NegativeTTL is how long resolvers cache negative answers (RFC 2308). Default: 300.
	//
	// +optional
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=2147483647
	NegativeTTL int64 `json:"negativeTTL"`
	// NegativeTTLOmitted means that the object lacks negativeTTL, so that NegativeTTL has its default. See StatesNegativeTTL.
	NegativeTTLOmitted bool `json:"-"`
	// TTL of the SOA record, in seconds. Default: the zone's TTL.
	//
	// +optional
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=2147483647
	TTL *int64 `json:"ttl,omitempty"`
}

// NameServer is one NS record, with its glue.
type NameServer struct {
	// Hostname is the server's fully qualified name.
	//
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=254
	// +kubebuilder:validation:XValidation:rule="self.matches('^([A-Za-z0-9_]([-A-Za-z0-9_/]{0,61}[A-Za-z0-9_])?[.])+([A-Za-z0-9_]([-A-Za-z0-9_/]{0,61}[A-Za-z0-9_])?)?$')",messageExpression="'\"' + self + '\": must be the complete name of a server, for example ns1.example.org'"
	// +kubebuilder:validation:XValidation:rule="!self.matches('(^| )[0-9]+[.][0-9]+[.][0-9]+[.][0-9]+[.]?$')",messageExpression="'\"' + self + '\" is an address: must be the name of a server, for example ns1.example.org'"
	Hostname string `json:"hostname"`
	// IPv4Addresses and IPv6Addresses are glue, allowed only for names inside the zone.
	//
	// +optional
	// +listType=set
	// +kubebuilder:validation:MaxItems=8
	// +kubebuilder:validation:items:MaxLength=45
	// +kubebuilder:validation:XValidation:rule="self.all(a, isIP(a) && ip(a).family() == 4)",messageExpression="'\"' + self.filter(a, !isIP(a) || ip(a).family() != 4)[0] + '\": must be an IPv4 address, for example 192.0.2.53'"
	IPv4Addresses []string `json:"ipv4Addresses,omitempty"`
	// +optional
	// +listType=set
	// +kubebuilder:validation:MaxItems=8
	// +kubebuilder:validation:items:MaxLength=45
	// +kubebuilder:validation:XValidation:rule="self.all(a, isIP(a) && ip(a).family() == 6)",messageExpression="'\"' + self.filter(a, !isIP(a) || ip(a).family() != 6)[0] + '\": must be an IPv6 address, for example 2001:db8::53'"
	IPv6Addresses []string `json:"ipv6Addresses,omitempty"`
	// TTL of the glue, in seconds. Default: the zone's TTL.
	//
	// +optional
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=2147483647
	TTL *int64 `json:"ttl,omitempty"`
}

// DNSZoneStatus is the observed state.
type DNSZoneStatus struct {
	// ObservedGeneration is the generation of the spec that this status describes.
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`
	// Conditions: Ready, Accepted and Degraded, with the most relevant first. Stalled is added if the spec is invalid.
	//
	// +optional
	// +listType=map
	// +listMapKey=type
	Conditions []metav1.Condition `json:"conditions,omitempty"`
	// Servers lists the selected servers, and servers from which the zone is being removed.
	//
	// +optional
	// +listType=map
	// +listMapKey=name
	Servers []ZoneServer `json:"servers,omitempty"`
	// Ready is how many selected servers serve the zone: "3/4".
	// +optional
	Ready string `json:"ready,omitempty"`
	// Records counts the zone's DNSRecords.
	// +optional
	Records int32 `json:"records,omitempty"`
	// Serial is the highest observed serial.
	// +optional
	Serial int64 `json:"serial,omitempty"`
	// DSRecords are a signed zone's DS records. Publish them in the parent zone.
	// +optional
	DSRecords []string `json:"dsRecords,omitempty"`
}

// ZoneServer is a zone's status on one server.
type ZoneServer struct {
	// Name is the DNSServer, as namespace/name.
	Name string `json:"name"`
	Role Role   `json:"role"`
	// State is Pending, Provisioned (created, but still empty), Serving, Behind (stuck at an old serial), Failed, or Leaving (being
	// removed).
	State ZoneState `json:"state"`
	// Serial that the server serves.
	// +optional
	Serial int64 `json:"serial,omitempty"`
	// Message explains why the state is not Serving.
	// +optional
	Message string `json:"message,omitempty"`
	// Since is when State last changed.
	// +optional
	Since metav1.Time `json:"since,omitempty"`
}

// ZoneState is a zone's state on one server.
//
// +kubebuilder:validation:Enum=Pending;Provisioned;Serving;Behind;Failed;Leaving
type ZoneState string

// The states.
const (
	Pending     ZoneState = "Pending"
	Provisioned ZoneState = "Provisioned"
	Serving     ZoneState = "Serving"
	Behind      ZoneState = "Behind"
	Failed      ZoneState = "Failed"
	Leaving     ZoneState = "Leaving"
)
