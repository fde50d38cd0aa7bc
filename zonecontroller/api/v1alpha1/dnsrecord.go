package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// DNSRecord specifies values for one name and type. All DNSRecords with that name and type form one RRset.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:resource:scope=Namespaced,shortName=dnsrec,categories=spokedns
// +kubebuilder:selectablefield:JSONPath=`.spec.zone.name`
// +kubebuilder:selectablefield:JSONPath=`.spec.type`
// +kubebuilder:printcolumn:name="Name",type=string,JSONPath=`.status.fqdn`
// +kubebuilder:printcolumn:name="Type",type=string,JSONPath=`.spec.type`
// +kubebuilder:printcolumn:name="Values",type=string,JSONPath=`.spec.values`
// +kubebuilder:printcolumn:name="Ready",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].status`
// +kubebuilder:printcolumn:name="Status",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].reason`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
// +kubebuilder:printcolumn:name="TTL",type=integer,priority=1,JSONPath=`.spec.ttl`
// +kubebuilder:printcolumn:name="Message",type=string,priority=1,JSONPath=`.status.conditions[?(@.type=="Ready")].message`
type DNSRecord struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	Spec DNSRecordSpec `json:"spec"`
	// Status is the observed state. Its observedGeneration is 0 until the first reconciliation.
	//
	// +optional
	// +kubebuilder:default={observedGeneration: 0}
	Status DNSRecordStatus `json:"status,omitempty"`
}

// DNSRecordList is a list of DNSRecords.
//
// +kubebuilder:object:root=true
type DNSRecordList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []DNSRecord `json:"items"`
}

// DNSRecordSpec is the desired record.
//
// +kubebuilder:validation:XValidation:rule="!(self.type == 'A') || self.values.all(v, isIP(v) && ip(v).family() == 4)",messageExpression="'\"' + self.values.filter(v, !(isIP(v) && ip(v).family() == 4))[0] + '\": must be an IPv4 address, for example 192.0.2.1'",fieldPath=".values"
// +kubebuilder:validation:XValidation:rule="!(self.type == 'AAAA') || self.values.all(v, isIP(v) && ip(v).family() == 6)",messageExpression="'\"' + self.values.filter(v, !(isIP(v) && ip(v).family() == 6))[0] + '\": must be an IPv6 address, for example 2001:db8::1'",fieldPath=".values"
// +kubebuilder:validation:XValidation:rule="!(self.type in ['CNAME', 'NS', 'PTR', 'MX', 'SRV']) || !self.values.exists(v, v.matches('(^| )[0-9]+[.][0-9]+[.][0-9]+[.][0-9]+[.]?$') || v.contains(':'))",messageExpression="'\"' + self.values.filter(v, v.matches('(^| )[0-9]+[.][0-9]+[.][0-9]+[.][0-9]+[.]?$') || v.contains(':'))[0] + '\": a record of type ' + self.type + ' points to a name, never to an address: must be the name of an A or AAAA record'",fieldPath=".values"
// +kubebuilder:validation:XValidation:rule="self.type != 'CNAME' || self.values.size() == 1",message="several values: must be one, because a CNAME has one value (RFC 1034 §3.6.2)",fieldPath=".values"
// +kubebuilder:validation:XValidation:rule="self.type != 'CNAME' || self.name != '@'",messageExpression="'\"@\": must be A or AAAA, because a CNAME cannot have other records at its name, and the zone has SOA and NS records there (RFC 1034 §3.6.2)'",fieldPath=".name"
// +kubebuilder:validation:XValidation:rule="self.type != 'NS' || self.name != '@'",messageExpression="'\"@\": specify the name servers of the zone itself in spec.nameServers of the DNSZone'",fieldPath=".name"
// +kubebuilder:validation:XValidation:rule="self.type != 'DS' || self.name != '@'",messageExpression="'\"@\": the DS records of the zone itself must be in its parent zone, beside its NS records there'",fieldPath=".name"
// +kubebuilder:validation:XValidation:rule="!(self.type in ['NS', 'DS']) || !self.name.startsWith('*')",messageExpression="'\"' + self.name + '\": must not be a wildcard, which cannot be delegated (RFC 4592 §4.2)'",fieldPath=".name"
// +kubebuilder:validation:XValidation:rule="!(self.type in ['CNAME', 'NS', 'PTR']) || self.values.all(v, self.type == 'PTR' && v.contains(r'\\') || v.size() <= 254 && v.matches('^([A-Za-z0-9_]([-A-Za-z0-9_/]{0,61}[A-Za-z0-9_])?[.])+([A-Za-z0-9_]([-A-Za-z0-9_/]{0,61}[A-Za-z0-9_])?)?$'))",messageExpression="'\"' + self.values.filter(v, !(self.type == 'PTR' && v.contains(r'\\') || v.size() <= 254 && v.matches('^([A-Za-z0-9_]([-A-Za-z0-9_/]{0,61}[A-Za-z0-9_])?[.])+([A-Za-z0-9_]([-A-Za-z0-9_/]{0,61}[A-Za-z0-9_])?)?$')))[0] + '\": must be a complete name, for example host.example.org.'",fieldPath=".values"
// +kubebuilder:validation:XValidation:rule="!(self.type == 'MX') || self.values.all(v, v.matches('^[0-9]{1,5} (([A-Za-z0-9_]([-A-Za-z0-9_/]{0,61}[A-Za-z0-9_])?[.])+([A-Za-z0-9_]([-A-Za-z0-9_/]{0,61}[A-Za-z0-9_])?)?|[.])$') && !v.matches('^(6553[6-9]|655[4-9][0-9]|65[6-9][0-9][0-9]|6[6-9][0-9]{3}|[7-9][0-9]{4}) '))",messageExpression="'\"' + self.values.filter(v, !(v.matches('^[0-9]{1,5} (([A-Za-z0-9_]([-A-Za-z0-9_/]{0,61}[A-Za-z0-9_])?[.])+([A-Za-z0-9_]([-A-Za-z0-9_/]{0,61}[A-Za-z0-9_])?)?|[.])$') && !v.matches('^(6553[6-9]|655[4-9][0-9]|65[6-9][0-9][0-9]|6[6-9][0-9]{3}|[7-9][0-9]{4}) ')))[0] + '\": must be a preference from 0 to 65535 and a complete name, for example 10 mail.example.org.'",fieldPath=".values"
// +kubebuilder:validation:XValidation:rule="!(self.type == 'SRV') || self.values.all(v, v.matches('^[0-9]{1,5} [0-9]{1,5} [0-9]{1,5} (([A-Za-z0-9_]([-A-Za-z0-9_/]{0,61}[A-Za-z0-9_])?[.])+([A-Za-z0-9_]([-A-Za-z0-9_/]{0,61}[A-Za-z0-9_])?)?|[.])$') && !v.matches('(^| )(6553[6-9]|655[4-9][0-9]|65[6-9][0-9][0-9]|6[6-9][0-9]{3}|[7-9][0-9]{4}) '))",messageExpression="'\"' + self.values.filter(v, !(v.matches('^[0-9]{1,5} [0-9]{1,5} [0-9]{1,5} (([A-Za-z0-9_]([-A-Za-z0-9_/]{0,61}[A-Za-z0-9_])?[.])+([A-Za-z0-9_]([-A-Za-z0-9_/]{0,61}[A-Za-z0-9_])?)?|[.])$') && !v.matches('(^| )(6553[6-9]|655[4-9][0-9]|65[6-9][0-9][0-9]|6[6-9][0-9]{3}|[7-9][0-9]{4}) ')))[0] + '\": must be priority, weight and port from 0 to 65535 and a complete name, for example 0 5 5060 sip.example.org.'",fieldPath=".values"
// +kubebuilder:validation:XValidation:rule="!(self.type in ['SVCB', 'HTTPS']) || self.values.all(v, v.matches('^[0-9]{1,5} (([A-Za-z0-9_]([-A-Za-z0-9_/]{0,61}[A-Za-z0-9_])?[.])+([A-Za-z0-9_]([-A-Za-z0-9_/]{0,61}[A-Za-z0-9_])?)?|[.])( [^ ].*)?$') && !v.matches('^(6553[6-9]|655[4-9][0-9]|65[6-9][0-9][0-9]|6[6-9][0-9]{3}|[7-9][0-9]{4}) '))",messageExpression="'\"' + self.values.filter(v, !(v.matches('^[0-9]{1,5} (([A-Za-z0-9_]([-A-Za-z0-9_/]{0,61}[A-Za-z0-9_])?[.])+([A-Za-z0-9_]([-A-Za-z0-9_/]{0,61}[A-Za-z0-9_])?)?|[.])( [^ ].*)?$') && !v.matches('^(6553[6-9]|655[4-9][0-9]|65[6-9][0-9][0-9]|6[6-9][0-9]{3}|[7-9][0-9]{4}) ')))[0] + '\": must be a priority from 0 to 65535, a complete name or a dot, and parameters, for example 1 . alpn=h2'",fieldPath=".values"
// +kubebuilder:validation:XValidation:rule="!(self.type == 'CAA') || self.values.all(v, v.matches('^[0-9]{1,3} [A-Za-z0-9]{1,15} \"[^\"]*\"$') && !v.matches('^(25[6-9]|2[6-9][0-9]|[3-9][0-9][0-9]) '))",messageExpression="'\"' + self.values.filter(v, !(v.matches('^[0-9]{1,3} [A-Za-z0-9]{1,15} \"[^\"]*\"$') && !v.matches('^(25[6-9]|2[6-9][0-9]|[3-9][0-9][0-9]) ')))[0] + '\": must be a flag from 0 to 255, a tag, and a value in quotes, for example 0 issue \"ca.example\"'",fieldPath=".values"
// +kubebuilder:validation:XValidation:rule="!(self.type == 'TLSA') || self.values.all(v, v.matches('^[0-9]{1,3} [0-9]{1,3} [0-9]{1,3} ([0-9A-Fa-f]{2})+$') && !v.matches('(^| )(25[6-9]|2[6-9][0-9]|[3-9][0-9][0-9]) '))",messageExpression="'\"' + self.values.filter(v, !(v.matches('^[0-9]{1,3} [0-9]{1,3} [0-9]{1,3} ([0-9A-Fa-f]{2})+$') && !v.matches('(^| )(25[6-9]|2[6-9][0-9]|[3-9][0-9][0-9]) ')))[0] + '\": must be usage, selector and matching type as numbers and the data in hex, for example 3 1 1 0123…cdef'",fieldPath=".values"
// +kubebuilder:validation:XValidation:rule="!(self.type == 'SSHFP') || self.values.all(v, v.matches('^[0-9]{1,3} [0-9]{1,3} ([0-9A-Fa-f]{2})+$') && !v.matches('(^| )(25[6-9]|2[6-9][0-9]|[3-9][0-9][0-9]) '))",messageExpression="'\"' + self.values.filter(v, !(v.matches('^[0-9]{1,3} [0-9]{1,3} ([0-9A-Fa-f]{2})+$') && !v.matches('(^| )(25[6-9]|2[6-9][0-9]|[3-9][0-9][0-9]) ')))[0] + '\": must be algorithm and fingerprint type as numbers and the fingerprint in hex, for example 4 2 0123…cdef'",fieldPath=".values"
// +kubebuilder:validation:XValidation:rule="!(self.type == 'DS') || self.values.all(v, v.matches('^[0-9]{1,5} [0-9]{1,3} (1 [0-9A-Fa-f]{40}|[2356] [0-9A-Fa-f]{64}|4 [0-9A-Fa-f]{96})$'))",messageExpression="'\"' + self.values.filter(v, !v.matches('^[0-9]{1,5} [0-9]{1,3} (1 [0-9A-Fa-f]{40}|[2356] [0-9A-Fa-f]{64}|4 [0-9A-Fa-f]{96})$'))[0] + '\": must be key tag, algorithm and digest type as numbers and a digest of that type in hex, for example 12345 13 2 0123…cdef'",fieldPath=".values"
// +kubebuilder:validation:XValidation:rule="!(self.type == 'NAPTR') || self.values.all(v, v.matches('^[0-9]{1,5} [0-9]{1,5} (\"[^\"]*\" ){2}\".*\" [^ ]*[.][^ ]*$'))",messageExpression="'\"' + self.values.filter(v, !v.matches('^[0-9]{1,5} [0-9]{1,5} (\"[^\"]*\" ){2}\".*\" [^ ]*[.][^ ]*$'))[0] + '\": must be order and preference as numbers, flags, services and expression in quotes, and a complete name or a dot, for example 100 10 \"u\" \"E2U+sip\" \"!^.*$!sip:info@example.org!\" .'",fieldPath=".values"
// +kubebuilder:validation:XValidation:rule="!(self.type == 'TXT') || self.values.all(v, !v.startsWith('heritage=external-dns,') && !v.startsWith('\"heritage=external-dns,'))",messageExpression="'\"' + self.values.filter(v, !(!v.startsWith('heritage=external-dns,') && !v.startsWith('\"heritage=external-dns,')))[0] + '\": must not be specified, because external-dns marks its own records like this'",fieldPath=".values"
type DNSRecordSpec struct {
	// Zone references the DNSZone. If omitted, the record belongs to every zone whose recordsFrom selects it.
	//
	// +optional
	Zone ZoneReference `json:"zone,omitzero"`
	// Name is relative to the zone ("www", "*.apps", "@" for the apex), or fully qualified with a trailing dot.
	//
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=254
	// +kubebuilder:validation:XValidation:rule="self.matches('^(@|([*]|[A-Za-z0-9_]([-A-Za-z0-9_/]{0,61}[A-Za-z0-9_])?)([.][A-Za-z0-9_]([-A-Za-z0-9_/]{0,61}[A-Za-z0-9_])?)*[.]?)$')",messageExpression="'\"' + self + '\": must be a name relative to the zone, \"@\" for the zone, or a whole one with a dot at the end; a star only as the first label'"
	Name string `json:"name"`
	// Type of the record.
	//
	// +kubebuilder:validation:Enum=A;AAAA;CNAME;TXT;MX;NS;DS;SRV;NAPTR;CAA;PTR;SVCB;HTTPS;TLSA;SSHFP
	Type string `json:"type"`
	// Values use zone file syntax: "192.0.2.1", "10 mail.example.org.", `0 issue "ca.example"`. Names must be fully qualified; the
	// trailing dot is optional. TXT values are plain text without quotes.
	//
	// +listType=atomic
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=100
	// +kubebuilder:validation:items:MaxLength=4096
	Values []string `json:"values"`
	// TTL in seconds. Default: the zone's TTL. An RRset uses the lowest TTL of its DNSRecords.
	//
	// +optional
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=2147483647
	TTL *int64 `json:"ttl,omitempty"`
}

// ZoneReference names a DNSZone.
type ZoneReference struct {
	// Name of the DNSZone.
	//
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:XValidation:rule="self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')",messageExpression="'\"' + self + '\": must be the name of an object: lower case letters, digits, dots and dashes'"
	Name string `json:"name"`
	// Namespace of the DNSZone. Default: this object's namespace.
	//
	// +optional
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:XValidation:rule="self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')",messageExpression="'\"' + self + '\": must be the name of a namespace'"
	Namespace string `json:"namespace,omitempty"`
}

// DNSRecordStatus is the observed state.
type DNSRecordStatus struct {
	// ObservedGeneration is the generation of the spec that this status describes.
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`
	// Conditions: Ready, and Stalled if the spec is invalid.
	//
	// +optional
	// +listType=map
	// +listMapKey=type
	Conditions []metav1.Condition `json:"conditions,omitempty"`
	// FQDN is the full name without a trailing dot. If several zones select the record, the first is used.
	// +optional
	FQDN string `json:"fqdn,omitempty"`
	// Zone is the zone's DNS name.
	// +optional
	Zone string `json:"zone,omitempty"`
	// Zones lists the record's status in each zone that selects it.
	//
	// +optional
	// +listType=map
	// +listMapKey=name
	Zones []RecordZone `json:"zones,omitempty"`
}

// RecordZone is a record's status in one zone.
type RecordZone struct {
	// Name is the DNSZone, as namespace/name.
	Name string `json:"name"`
	// ObservedGeneration is the generation of the spec that this status describes.
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`
	// FQDN is the record's full name.
	// +optional
	FQDN string `json:"fqdn,omitempty"`
	// Ready, Reason and Message correspond to the Ready condition.
	Ready bool `json:"ready"`
	// +optional
	Reason string `json:"reason,omitempty"`
	// +optional
	Message string `json:"message,omitempty"`
}
