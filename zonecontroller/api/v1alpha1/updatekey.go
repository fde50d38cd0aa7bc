package v1alpha1

// UpdateKey allows another program to change records with its own TSIG key.
//
// +kubebuilder:validation:XValidation:rule="(has(self.names) && self.names.size() > 0) || (has(self.subdomains) && self.subdomains.size() > 0)",message="allows nothing: must have names or subdomains; the subdomain @ is the whole zone"
type UpdateKey struct {
	// Name is the name of the key in the configuration of the primaries. It is not the name of a Secret.
	//
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:XValidation:rule="self.matches('^[A-Za-z0-9_][-A-Za-z0-9_.]*$')",messageExpression="'\"' + self + '\": must be the name of a TSIG key on the servers, for example cert-manager'"
	Name string `json:"name"`
	// Names lists the exact names that the key may change. They are relative to the zone, unless they end with a dot; "@" is the apex.
	//
	// +optional
	// +listType=set
	// +kubebuilder:validation:MaxItems=64
	// +kubebuilder:validation:items:MaxLength=254
	// +kubebuilder:validation:items:XValidation:rule="self.matches('^(@|[-a-z0-9_/.]+)$')",messageExpression="'\"' + self + '\": must be @ or a name in lower case without wildcards, for example _acme-challenge.www'"
	Names []string `json:"names,omitempty"`
	// Subdomains lists names that the key may change together with all names below them.
	//
	// +optional
	// +listType=set
	// +kubebuilder:validation:MaxItems=64
	// +kubebuilder:validation:items:MaxLength=254
	// +kubebuilder:validation:items:XValidation:rule="self.matches('^(@|[-a-z0-9_/.]+)$')",messageExpression="'\"' + self + '\": must be @ or a name in lower case without wildcards, for example _acme-challenge.www'"
	Subdomains []string `json:"subdomains,omitempty"`
	// Types lists the record types that the key may change. ANY allows all, even the zone's SOA and NS records if the names include them.
	//
	// +listType=set
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:items:Enum=A;AAAA;CAA;CNAME;DHCID;DS;HTTPS;MX;NAPTR;NS;PTR;SRV;SSHFP;SVCB;TLSA;TXT;ANY
	Types []string `json:"types"`
	// Transfer also allows the key to read the whole zone from the primaries, as external-dns must.
	//
	// +optional
	Transfer bool `json:"transfer,omitempty"`
}
