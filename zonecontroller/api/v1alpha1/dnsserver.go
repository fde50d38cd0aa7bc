package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// DNSServer is a DNS server that hosts zones. DNSZones select it by label.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:resource:scope=Namespaced,shortName=dnssrv,categories=spokedns
// +kubebuilder:printcolumn:name="Address",type=string,JSONPath=`.spec.address`
// +kubebuilder:printcolumn:name="Role",type=string,JSONPath=`.spec.role`
// +kubebuilder:printcolumn:name="Ready",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].status`
// +kubebuilder:printcolumn:name="Zones",type=integer,JSONPath=`.status.zones`,description="DNSZones that use it"
// +kubebuilder:printcolumn:name="Version",type=string,JSONPath=`.status.version`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
// +kubebuilder:printcolumn:name="Skew",type=string,priority=1,JSONPath=`.status.clockSkew`,description="How far its clock is ahead"
// +kubebuilder:printcolumn:name="Message",type=string,priority=1,JSONPath=`.status.conditions[?(@.type=="Ready")].message`
type DNSServer struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	Spec DNSServerSpec `json:"spec"`
	// Status is the observed state. Its observedGeneration is 0 until the first reconciliation.
	//
	// +optional
	// +kubebuilder:default={observedGeneration: 0}
	Status DNSServerStatus `json:"status,omitempty"`
}

// DNSServerList is a list of DNSServers.
//
// +kubebuilder:object:root=true
type DNSServerList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []DNSServer `json:"items"`
}

// DNSServerSpec specifies how to reach and control a server.
//
// +kubebuilder:validation:XValidation:rule="self.role == 'Secondary' || !has(self.control) || !has(self.control.catalog)",messageExpression="'catalog on a primary: must be on secondaries, which create the zones of a catalog themselves (RFC 9432); a primary must have rndc, knot or no control'",fieldPath=".control"
type DNSServerSpec struct {
	// Address is the server's TCP address for DNS: "10.0.0.53", "10.0.0.53:5353" or a host name with a port.
	//
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=262
	// +kubebuilder:validation:XValidation:rule="isIP(self) || (self.matches('^[0-9.]+:[1-9][0-9]{0,4}$') && isIP(self.split(':')[0]) && int(self.split(':')[1]) <= 65535) || (self.matches('^[[][0-9A-Fa-f:]+[]]:[1-9][0-9]{0,4}$') && isIP(self.split(']')[0].substring(1)) && int(self.split(']:')[1]) <= 65535) || (self.matches('^[A-Za-z0-9_]([-A-Za-z0-9_/]{0,61}[A-Za-z0-9_])?([.][A-Za-z0-9_]([-A-Za-z0-9_/]{0,61}[A-Za-z0-9_])?)*[.]?:[1-9][0-9]{0,4}$') && !self.matches('^[0-9.]+:') && int(self.split(':')[1]) <= 65535)",messageExpression="'\"' + self + '\": must be an IP address, with or without a port, or a host name with one: 10.0.0.53, 10.0.0.53:5353, [2001:db8::53]:5353 or ns1.example.org:53'"
	Address string `json:"address"`

	// TransferAddress is the address that other servers use for transfers and notifications. Default: Address.
	//
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=262
	// +kubebuilder:validation:XValidation:rule="isIP(self) || (self.matches('^[0-9.]+:[1-9][0-9]{0,4}$') && isIP(self.split(':')[0]) && int(self.split(':')[1]) <= 65535) || (self.matches('^[[][0-9A-Fa-f:]+[]]:[1-9][0-9]{0,4}$') && isIP(self.split(']')[0].substring(1)) && int(self.split(']:')[1]) <= 65535) || (self.matches('^[A-Za-z0-9_]([-A-Za-z0-9_/]{0,61}[A-Za-z0-9_])?([.][A-Za-z0-9_]([-A-Za-z0-9_/]{0,61}[A-Za-z0-9_])?)*[.]?:[1-9][0-9]{0,4}$') && !self.matches('^[0-9.]+:') && int(self.split(':')[1]) <= 65535)",messageExpression="'\"' + self + '\": must be an IP address, with or without a port, or a host name with one: 10.0.0.53, 10.0.0.53:5353, [2001:db8::53]:5353 or ns1.example.org:53'"
	TransferAddress string `json:"transferAddress,omitempty"`

	// Role specifies whether the server accepts updates or receives its zones by transfer.
	//
	// +kubebuilder:validation:XValidation:rule="self == oldSelf",messageExpression="'\"' + oldSelf + '\" cannot become \"' + self + '\": create another DNSServer'"
	Role Role `json:"role"`

	// TSIG references the Secret whose key signs updates and transfers. It contains either "name", "algorithm" (default hmac-sha256) and
	// "secret" (base64), or "key" with the output of tsig-keygen.
	// +optional
	TSIG *SecretReference `json:"tsig,omitempty"`

	// Control specifies how the controller creates zones. If omitted, the controller only checks that they exist.
	// +optional
	Control *Control `json:"control,omitempty"`

	// AllowedNamespaces lists other namespaces whose DNSZones may use the server; "*" allows all.
	//
	// +optional
	// +listType=set
	// +kubebuilder:validation:MaxItems=128
	// +kubebuilder:validation:items:MaxLength=63
	// +kubebuilder:validation:XValidation:rule="self.all(n, n == '*' || n.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$'))",messageExpression="'\"' + self.filter(n, n != '*' && !n.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$'))[0] + '\": must be the name of a namespace, or \"*\" for all'"
	AllowedNamespaces []string `json:"allowedNamespaces,omitempty"`

	// ZoneNames restricts the zone names that other namespaces may use on the server. Default: all names. A DNSZone below an earlier
	// DNSZone of another namespace also needs permission from that zone's childNamespaces.
	//
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=32
	ZoneNames []NameRule `json:"zoneNames,omitempty"`
}

// NameRule allows namespaces to use names.
type NameRule struct {
	// Namespaces that may use the names; * matches any characters. Default: all.
	//
	// +optional
	// +listType=set
	// +kubebuilder:validation:MaxItems=64
	// +kubebuilder:validation:items:MaxLength=63
	// +kubebuilder:validation:XValidation:rule="self.all(n, n.matches('^[-a-z0-9*]+$'))",messageExpression="'\"' + self.filter(n, !n.matches('^[-a-z0-9*]+$'))[0] + '\": must be the name of a namespace, in which * matches any characters: team-a or team-*'"
	Namespaces []string `json:"namespaces,omitempty"`
	// Names are patterns: {{namespace}} is replaced by the namespace, and * matches any characters, including dots.
	//
	// +listType=set
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=32
	// +kubebuilder:validation:items:MaxLength=253
	// +kubebuilder:validation:XValidation:rule="self.all(n, n.matches('^(@|([-a-z0-9_/*]|[{][{](namespace| namespace )[}][}])+([.]([-a-z0-9_/*]|[{][{](namespace| namespace )[}][}])+)*)$'))",messageExpression="'\"' + self.filter(n, !n.matches('^(@|([-a-z0-9_/*]|[{][{](namespace| namespace )[}][}])+([.]([-a-z0-9_/*]|[{][{](namespace| namespace )[}][}])+)*)$'))[0] + '\": must be a name in lower case without a dot at the end, in which {{namespace}} is replaced by the namespace and * matches any characters, for example *.{{namespace}}.example.org'"
	Names []string `json:"names"`
}

// Role distinguishes primary and secondary servers.
//
// +kubebuilder:validation:Enum=Primary;Secondary
type Role string

// The roles.
const (
	Primary   Role = "Primary"
	Secondary Role = "Secondary"
)

// SecretReference names a Secret in the same namespace.
type SecretReference struct {
	// Name of the Secret.
	//
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:XValidation:rule="self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')",messageExpression="'\"' + self + '\": must be the name of an object: lower case letters, digits, dots and dashes'"
	Name string `json:"name"`
}

// Control specifies how zones are created. Exactly one field must be set.
//
// +kubebuilder:validation:XValidation:rule="(has(self.rndc) ? 1 : 0) + (has(self.knot) ? 1 : 0) + (has(self.catalog) ? 1 : 0) == 1",messageExpression="((has(self.rndc) ? 1 : 0) + (has(self.knot) ? 1 : 0) + (has(self.catalog) ? 1 : 0) == 0 ? 'none' : 'more than one') + ' of rndc, knot and catalog: must be exactly one, or no control if zones are created outside the controller'"
type Control struct {
	// RNDC is BIND's control channel.
	// +optional
	RNDC *RNDC `json:"rndc,omitempty"`
	// Knot is Knot DNS's control socket, which the controller must have access to.
	// +optional
	Knot *Knot `json:"knot,omitempty"`
	// Catalog is a catalog zone (RFC 9432) that the server is configured to consume. The primaries host it.
	// +optional
	Catalog *Catalog `json:"catalog,omitempty"`
}

// RNDC is BIND's control channel.
type RNDC struct {
	// Address of the channel. The default port is 953.
	//
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=262
	// +kubebuilder:validation:XValidation:rule="isIP(self) || (self.matches('^[0-9.]+:[1-9][0-9]{0,4}$') && isIP(self.split(':')[0]) && int(self.split(':')[1]) <= 65535) || (self.matches('^[[][0-9A-Fa-f:]+[]]:[1-9][0-9]{0,4}$') && isIP(self.split(']')[0].substring(1)) && int(self.split(']:')[1]) <= 65535) || (self.matches('^[A-Za-z0-9_]([-A-Za-z0-9_/]{0,61}[A-Za-z0-9_])?([.][A-Za-z0-9_]([-A-Za-z0-9_/]{0,61}[A-Za-z0-9_])?)*[.]?:[1-9][0-9]{0,4}$') && !self.matches('^[0-9.]+:') && int(self.split(':')[1]) <= 65535)",messageExpression="'\"' + self + '\": must be an IP address, with or without a port, or a host name with one: 10.0.0.53, 10.0.0.53:953, [2001:db8::53]:953 or ns1.example.org:953'"
	Address string `json:"address"`
	// Key references the Secret with the control key, in the same format as TSIG.
	Key SecretReference `json:"key"`
	// RotateAfter is the age at which the controller replaces the key. The server must read the Secret's control.conf. The old key
	// remains until the server accepts the new key. Default: no rotation.
	//
	// +optional
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:XValidation:rule="duration(self) >= duration('1h') && duration(self) <= duration('8760h')",messageExpression="'\"' + self + '\": must be a time from 1h to 8760h, for example 720h'"
	RotateAfter *metav1.Duration `json:"rotateAfter,omitempty"`
	// View in which zones are created. Default: the server's only view.
	//
	// +optional
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:XValidation:rule="self.matches('^[A-Za-z0-9_][-A-Za-z0-9_.]*$')",messageExpression="'\"' + self + '\": must be the name of a view in named.conf'"
	View string `json:"view,omitempty"`
}

// Knot is a control socket.
type Knot struct {
	// Socket is the socket's path.
	//
	// +kubebuilder:validation:MaxLength=107
	// +kubebuilder:validation:XValidation:rule="self.matches('^/[-A-Za-z0-9_./+@]+$')",messageExpression="'\"' + self + '\": must be the absolute path of a socket, for example /run/knot/knot.sock'"
	Socket string `json:"socket"`
}

// Catalog is a catalog zone.
type Catalog struct {
	// Zone is the catalog zone's name.
	//
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:XValidation:rule="self.matches('^[a-z0-9_]([-a-z0-9_/]{0,61}[a-z0-9_])?([.][a-z0-9_]([-a-z0-9_/]{0,61}[a-z0-9_])?)*$')",messageExpression="'\"' + self + '\": must be a domain name in lower case without a dot at the end, for example example.org or 2.0.192.in-addr.arpa'"
	// +kubebuilder:validation:XValidation:rule="self.size() > 63 || !isIP(self)",messageExpression="'\"' + self + '\" is an address: must be the name of a zone; the reverse zone of 192.0.2.0/24 is 2.0.192.in-addr.arpa'"
	Zone string `json:"zone"`
}

// DNSServerStatus is the observed state.
type DNSServerStatus struct {
	// ObservedGeneration is the generation of the spec that this status describes.
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`
	// Conditions: Ready, Reachable, Controlled, KeyCurrent if rotateAfter is set, and Stalled if the spec is invalid.
	//
	// +optional
	// +listType=map
	// +listMapKey=type
	Conditions []metav1.Condition `json:"conditions,omitempty"`
	// Version as reported by the server.
	// +optional
	Version string `json:"version,omitempty"`
	// Zones counts the DNSZones that use the server.
	// +optional
	Zones int32 `json:"zones,omitempty"`
	// ClockSkew is how far the server's clock is ahead of the controller's, in whole seconds. Differences below 2 s are omitted.
	// +optional
	ClockSkew *metav1.Duration `json:"clockSkew,omitempty"`
}
