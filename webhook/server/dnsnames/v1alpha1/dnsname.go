// Package v1alpha1 defines DNSName in the group dns.spokedns.io. The CRD in charts/webhook/crds is generated from these types.
//
// +groupName=dns.spokedns.io
package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// Names in the API and in metadata.
const (
	// APIVersion is the group and the version.
	APIVersion = "dns.spokedns.io/v1alpha1"
	// ReleaseLabel identifies the installation that writes a DNSName.
	ReleaseLabel = "dns.spokedns.io/release"
	// ProblemLabel has the value "true" if somebody must act, and is missing otherwise.
	ProblemLabel = "dns.spokedns.io/problem"
	// Ready is the type of the condition that is true while the name is published.
	Ready = "Ready"
)

// Path returns the path of the DNSNames in a namespace, or in all if that is "".
func Path(namespace string) string {
	if namespace == "" {
		return "/apis/" + APIVersion + "/dnsnames"
	}
	return "/apis/" + APIVersion + "/namespaces/" + namespace + "/dnsnames"
}

// DNSName shows the state of a host name that an object in its namespace requests. The webhook writes it, and undoes all edits.
//
// +kubebuilder:object:root=true
// +kubebuilder:resource:shortName=dnsn
// +kubebuilder:selectablefield:JSONPath=`.spec.host`
// +kubebuilder:selectablefield:JSONPath=`.spec.object`
// +kubebuilder:selectablefield:JSONPath=`.status.objectUID`
// +kubebuilder:selectablefield:JSONPath=`.status.objectGeneration`
// +kubebuilder:printcolumn:name=Host,type=string,JSONPath=`.spec.host`
// +kubebuilder:printcolumn:name=Object,type=string,JSONPath=`.spec.object`
// +kubebuilder:printcolumn:name=State,type=string,JSONPath=`.status.stateText`
// +kubebuilder:printcolumn:name=Answers,type=string,JSONPath=`.status.answers`
// +kubebuilder:printcolumn:name=Age,type=date,JSONPath=`.status.since`
// +kubebuilder:printcolumn:name=Release,type=string,priority=1,JSONPath=`.metadata.labels.dns\.spokedns\.io/release`
// +kubebuilder:printcolumn:name=Reason,type=string,JSONPath=`.status.why`
type DNSName struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitzero"`

	Spec Spec `json:"spec"`
	// +optional
	Status Status `json:"status,omitzero"`
}

// Spec says which name is meant.
type Spec struct {
	// Host is the host name. It is missing if the object is meant to request a name, and has none.
	Host string `json:"host,omitempty"`
	// Object requests the name, such as ingress/shop.
	Object string `json:"object"`
}

// Status is the last state that the webhook has known.
type Status struct {
	// State is the most urgent state of the views, as in the JSON of spokedns list.
	State string `json:"state"`
	// StateText is the state in the words of Events.
	StateText string `json:"stateText"`
	// Problem is true if somebody must act.
	Problem bool `json:"problem,omitempty"`
	// Former is true if the name was published for the object, which is gone or no longer requests it.
	Former bool `json:"former,omitempty"`
	// Reason is that of the object's most important Event, such as NameRefused.
	Reason string `json:"reason,omitempty"`
	// Why explains a name that is not published in each view, or is doubtful.
	Why string `json:"why,omitempty"`
	// Answers is a summary of the records in all views.
	Answers string `json:"answers,omitempty"`
	// Since is when the name has got its state or its records. If that is unknown, it is when the webhook has first written them.
	Since metav1.Time `json:"since"`
	// Conditions has Ready, which is true while each view that is meant to have the name publishes it.
	// +listType=map
	// +listMapKey=type
	Conditions []metav1.Condition `json:"conditions,omitempty"`
	// ObjectUID is the metadata.uid of the object for which the state is known.
	ObjectUID string `json:"objectUID,omitempty"`
	// ObjectGeneration is its metadata.generation. A Service has none.
	ObjectGeneration int64 `json:"objectGeneration,omitempty"`
	// ObjectVersion is its metadata.resourceVersion.
	ObjectVersion string `json:"objectVersion,omitempty"`
	// ObjectNames is the number of DNSNames that this version of the object has.
	ObjectNames int32 `json:"objectNames,omitempty"`
	// Views are those that have a zone for the name.
	Views []View `json:"views,omitempty"`
}

// View is the state of a name in one view.
type View struct {
	// View is the name of the view.
	View string `json:"view"`
	// Zone has the name in this view.
	Zone string `json:"zone"`
	// State is the state in this view.
	State string `json:"state"`
	// Why is the reason if the view does not publish the name.
	Why string `json:"why,omitempty"`
	// Records are the answer, if they were published for this namespace.
	Records []Record `json:"records,omitempty"`
	// Wildcard answers instead, if the name has no records.
	Wildcard *Wildcard `json:"wildcard,omitempty"`
}

// Wildcard is a wildcard that answers for a name.
type Wildcard struct {
	// Host is the name of the wildcard.
	Host string `json:"host"`
	// Records are its answer.
	Records []Record `json:"records,omitempty"`
}

// Record has the records of one type.
type Record struct {
	// Type is the type of the records, such as A.
	Type string `json:"type"`
	// SetID distinguishes the records of a routing policy.
	SetID string `json:"setID,omitempty"`
	// TTL is in seconds.
	TTL int64 `json:"ttl"`
	// Values are the addresses, or the other data.
	Values []string `json:"values,omitempty"`
}
