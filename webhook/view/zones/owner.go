package zones

import (
	"strings"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
)

// Owner is the answer to "whose record is this?".
type Owner struct {
	State    OwnerState
	Evidence Evidence
	ID       string         // the owner ID; "" if no ownership record shows or has shown one
	Record   *backend.RRset // the ownership record, or nil

	remembered endpoint.Labels // of the ownership record that another program has deleted
}

// OwnerState says who owns a record.
type OwnerState int8

// The states of an Owner, from the furthest to the closest.
const (
	NoOwner    OwnerState = iota // the record has no ownership record, although the registry writes them
	Unreadable                   // the ownership record is encrypted with another key, or the registry is outside the zone
	Other                        // another cluster or program
	// OursByUse means that the ID is not the configured one, but an external-dns has used it at this webhook. Either the configuration is
	// incomplete, or a second external-dns shares the webhook. So the webhook does not protect the record as another cluster's, and does not
	// act for its owner either.
	OursByUse
	Ours // the external-dns of the configuration
)

// Evidence says how the owner of a record is known.
type Evidence int8

// The kinds of Evidence.
const (
	NoEvidence     Evidence = iota
	ConfiguredName          // an ownership record has the name under which external-dns reads it
	OtherName               // an ownership record has another prefix or an older format, or the registry reads none
	Remembered              // another program has deleted the ownership record since an earlier listing
	NoRegistry              // external-dns owns every record (--registry=noop)
	WrittenByUs             // this process has written the record (--registry=crd)
	HandedOver              // a user has written an ownership record under the configured name (--registry=crd)
)

// OwnerOf returns the owner of a record. The record need not exist, because its ownership record is written first.
func (r *Records) OwnerOf(v *View, k backend.Key) Owner {
	o := r.ownerInZone(v, k)
	switch {
	case r.registry.OwnsAllRecords():
		o.State, o.Evidence = Ours, NoRegistry
	case r.registry.IgnoresZones() && r.identity.wrote(v, r.RRset(v, k)):
		o.State, o.Evidence = Ours, WrittenByUs
	case r.registry.UsesTXTRecords():
	case o.State == NoOwner:
		o.State = Unreadable
	case o.Evidence == ConfiguredName && r.registry.IgnoresZones():
		o.Evidence = HandedOver
	case o.Evidence == ConfiguredName:
		o.Evidence = OtherName
	}
	return o
}

// OwnerOfEndpoint is OwnerOf for an endpoint of Published.
func (r *Records) OwnerOfEndpoint(e *endpoint.Endpoint) Owner {
	v, setID, _ := r.views.ViewOf(e.SetIdentifier)
	return r.OwnerOf(v, backend.Key{Name: e.DNSName, Type: e.RecordType, SetID: setID})
}

// ownerInZone returns what the ownership records say about a record, whether the registry reads them or not.
func (r *Records) ownerInZone(v *View, k backend.Key) Owner {
	name := r.registry.TextName(k.Name, k.Type)
	o := Owner{Evidence: ConfiguredName, Record: r.ownershipRecordAt(v, name, k.SetID)}
	if o.Record == nil {
		o = Owner{Evidence: OtherName, Record: r.ownershipRecordWithOtherName(v, k).record}
	}
	if o.Record != nil {
		o.ID = OwnerIDIn(o.Record)
		o.State = r.StateOfID(o.ID)
		return o
	}
	if labels := r.lostLabels(v, k); labels != nil {
		id := labels[endpoint.OwnerLabelKey]
		return Owner{State: r.StateOfID(id), Evidence: Remembered, ID: id, remembered: labels}
	}
	if text := r.RRset(v, backend.Key{Name: name, Type: endpoint.RecordTypeTXT, SetID: k.SetID}); text != nil && isEncrypted(text) {
		return Owner{State: Unreadable, Evidence: ConfiguredName}
	}
	return Owner{}
}

// StateOfID returns whose an owner ID is: Ours, OursByUse or Other.
func (r *Records) StateOfID(id string) OwnerState {
	switch {
	case id == r.registry.Owner():
		return Ours
	case r.identity.HasUsed(id):
		return OursByUse
	}
	return Other
}

// MayBeOurs reports whether the state is Ours or OursByUse.
func (s OwnerState) MayBeOurs() bool { return s == Ours || s == OursByUse }

// IsCertainlyOurs reports whether external-dns would find that it owns the record. The webhook changes no other record on its own.
func (o Owner) IsCertainlyOurs() bool {
	return o.State == Ours && (o.Evidence == ConfiguredName || o.Evidence == NoRegistry)
}

// IsEncrypted reports whether the record has an ownership record that the webhook cannot decrypt.
func (o Owner) IsEncrypted() bool { return o.State == Unreadable && o.Evidence != NoEvidence }

// Labels returns the labels that external-dns has stored for the record, or nil.
func (o Owner) Labels() endpoint.Labels {
	if o.Record == nil {
		return o.remembered
	}
	return LabelsIn(o.Record)
}

// Object returns the object for which the record was published, such as ingress/shop/front, or "". Unlike Labels, it allocates no memory.
func (o Owner) Object() string {
	if o.Record == nil {
		return o.remembered[endpoint.ResourceLabelKey]
	}
	return ObjectIn(o.Record)
}

// OwnerIDIn returns the owner ID in an ownership record, or "" if r is not an ownership record or is encrypted.
func OwnerIDIn(r *backend.RRset) string {
	if r == nil {
		return ""
	}
	return ownership.OwnerOf(r.Type, r.Values)
}

// ObjectIn returns the object in an ownership record, or "".
func ObjectIn(record *backend.RRset) string {
	for _, value := range record.Values {
		if _, rest, found := strings.Cut(ownership.Inner(value), ",external-dns/"+endpoint.ResourceLabelKey+"="); found {
			object, _, _ := strings.Cut(rest, ",")
			return object
		}
	}
	return ""
}

// LabelsIn returns the labels in an ownership record.
func LabelsIn(record *backend.RRset) endpoint.Labels {
	for _, v := range record.Values {
		if labels := ownership.Labels(v); labels != nil {
			return labels
		}
	}
	return nil
}
