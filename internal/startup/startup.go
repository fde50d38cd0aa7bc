// Package startup lists the webhook's settings that a running pod does not apply. The webhook can only ask for a restart with one of them,
// and the chart replaces the pod if one changes.
package startup

// Setting is one such setting.
type Setting int

// The webhook reads these settings only when it starts.
const (
	Server Setting = iota
	Kubernetes
	LogFormat
	Sources
	NamespaceLabels
	EvenWithoutAddress
)

// Place is where a setting is in the configuration.
type Place struct {
	Path string `json:"path"` // keys with dots between them; [] after a key stands for all items of its list
	// OnlyUse means that the values do not matter, but only whether any item of the lists has one.
	OnlyUse bool `json:"onlyUse,omitempty"`
}

func places() []Place {
	return []Place{
		Server:             {Path: "server"},
		Kubernetes:         {Path: "kubernetes"},
		LogFormat:          {Path: "log.format"},
		Sources:            {Path: "externalDNSFilters.sources"},
		NamespaceLabels:    {Path: "names.allow[].namespaceLabels", OnlyUse: true},
		EvenWithoutAddress: {Path: "views[].rules[].evenWithoutAddress", OnlyUse: true},
	}
}

// String returns the path of the setting.
func (s Setting) String() string { return places()[s].Path }

// All returns the places of all settings that need a new pod.
func All() []Place {
	return append(places(),
		// external-dns requests its zones only when it starts. It gets none if a view finds them later.
		Place{Path: "views[].name"},
		Place{Path: "views[].zones"},
		Place{Path: "views[].zonesFrom", OnlyUse: true},
		Place{Path: "views[].domainFilter", OnlyUse: true},
		// external-dns keeps its owner ID and prefix, and must not write with the other settings of its successor.
		Place{Path: "externalDNS"},
		// These backends can need the identity or the providers of the pod. A new pod tries them before it replaces the old one.
		Place{Path: "views[].backend.azuredns"},
		Place{Path: "views[].backend.clouddns"},
		Place{Path: "views[].backend.route53"},
		Place{Path: "views[].backend.chain"},
	)
}
