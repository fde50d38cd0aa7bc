// Package charts embeds the Helm charts that our programs install. So a program installs the chart of its own version, with which it
// was tested.
package charts

import "embed"

// Webhook is the chart of external-dns with the webhook beside it, in directory "webhook".
//
//go:embed all:webhook
var Webhook embed.FS

// AdmissionPolicy is the spec of the ValidatingAdmissionPolicy for corednsconfig's account, without the condition that selects it.
//
//go:embed corednsconfig/files/admission.yaml
var AdmissionPolicy string

// CentralCorefile is the template of the central DNS's Corefile. It defines "central.corefile".
//
//go:embed central-dns/templates/_corefile.tpl
var CentralCorefile string
