// Package charts embeds the Helm charts that our programs install or preview. So a program has the charts of its own version, with which
// it was tested.
package charts

import "embed"

// Webhook is the chart of external-dns with the webhook beside it, in directory "webhook".
//
//go:embed all:webhook
var Webhook embed.FS

// All has the chart spokedns and the charts on which it depends, each in its directory. It omits what `helm dependency build` adds, so that
// a program does not change by that.
//
//go:embed spokedns/Chart.yaml spokedns/values.yaml spokedns/values.schema.json spokedns/files all:spokedns/templates
//go:embed all:webhook all:ipcontroller all:corednsconfig all:zonecontroller all:central-dns all:nameserver
var All embed.FS

// AdmissionPolicy is the spec of the ValidatingAdmissionPolicy for corednsconfig's account, without the condition that selects it.
//
//go:embed corednsconfig/files/admission.yaml
var AdmissionPolicy string

// CentralCorefile is the template of the central DNS's Corefile. It defines "central.corefile".
//
//go:embed central-dns/templates/_corefile.tpl
var CentralCorefile string
