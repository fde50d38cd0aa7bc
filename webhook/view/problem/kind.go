package problem

import "slices"

// Kind is the type of a Problem. It is also the reason of its Event, and the label "problem" of its metric, so it must never change.
type Kind string

// These kinds stop the changes of a zone, or of all views.
const (
	AccessDenied         Kind = "AccessDenied"         // a DNS service rejects the credentials
	ZoneUnreadable       Kind = "ZoneUnreadable"       // its server does not respond, or does not have the zone
	ChangesFail          Kind = "ChangesFail"          // the zone can be read, and accepts no change
	ObjectsUnreadable    Kind = "ObjectsUnreadable"    // the API server does not respond, or a permission is missing
	SynchronizationFails Kind = "SynchronizationFails" // the webhook cannot answer external-dns for another reason
	ExternalDNSSilent    Kind = "ExternalDNSSilent"
)

// These kinds concern some names, or only delay changes.
const (
	DeletionsRefused     Kind = "DeletionsRefused"
	SiteAddressUnknown   Kind = "SiteAddressUnknown"
	TargetAddressUnknown Kind = "TargetAddressUnknown"
	RequestsFail         Kind = "RequestsFail"   // a DNS service fails, and other changes of the zone may still work
	ChangesRefused       Kind = "ChangesRefused" // the webhook has not sent some changes of external-dns
	Throttled            Kind = "Throttled"
	Degraded             Kind = "Degraded" // one of several primaries is excluded
	ChangesRepeat        Kind = "ChangesRepeat"
	ConfigurationRefused Kind = "ConfigurationRefused"
	DomainFilterOutdated Kind = "DomainFilterOutdated"
	NoZone               Kind = "NoZone"
	CertificateExpires   Kind = "CertificateExpires"
	SiteAddressFallback  Kind = "SiteAddressFallback"
	FailoverFailed       Kind = "FailoverFailed"
	FailoverPutOff       Kind = "FailoverPutOff"
	FailoverIncomplete   Kind = "FailoverIncomplete"
	HealthCheckFails     Kind = "HealthCheckFails"
	EndpointsUnknown     Kind = "EndpointsUnknown"
	ClusterLost          Kind = "ClusterLost"
	HeartbeatFailed      Kind = "HeartbeatFailed"
	OwnerIDInUse         Kind = "OwnerIDInUse"
	OwnerIDDoubtful      Kind = "OwnerIDDoubtful"
	PrefixDiffers        Kind = "PrefixDiffers"
	NamesContested       Kind = "NamesContested"
	NamesStillPublished  Kind = "NamesStillPublished"
	OwnerSilent          Kind = "OwnerSilent"
	EditSelectsNothing   Kind = "EditSelectsNothing"
	NamesLeftAlone       Kind = "NamesLeftAlone"
)

// These kinds only count names or zones, each of which has its own explanation.
const (
	NamesHeld      Kind = "NamesHeld"
	NamesFailing   Kind = "NamesFailing"
	RecordsRefused Kind = "RecordsRefused"
	ZoneWaits      Kind = "ZoneWaits"
)

func stoppingKinds() []Kind {
	return []Kind{AccessDenied, ZoneUnreadable, ChangesFail, ObjectsUnreadable, SynchronizationFails, ExternalDNSSilent}
}

func countingKinds() []Kind { return []Kind{NamesHeld, NamesFailing, RecordsRefused, ZoneWaits} }

// Kinds returns all kinds, the most urgent first.
func Kinds() []Kind {
	return slices.Concat(stoppingKinds(), []Kind{
		DeletionsRefused, SiteAddressUnknown, TargetAddressUnknown, RequestsFail, ChangesRefused, Throttled, Degraded, ChangesRepeat,
		ConfigurationRefused, DomainFilterOutdated, NoZone, CertificateExpires, SiteAddressFallback, FailoverFailed, FailoverPutOff,
		FailoverIncomplete, HealthCheckFails, EndpointsUnknown, ClusterLost, HeartbeatFailed, OwnerIDInUse, OwnerIDDoubtful, PrefixDiffers,
		NamesContested, NamesStillPublished, OwnerSilent, EditSelectsNothing, NamesLeftAlone,
	}, countingKinds())
}

// StopsChanges reports whether no change reaches the zone of the problem, or any zone if it has none.
func (k Kind) StopsChanges() bool { return slices.Contains(stoppingKinds(), k) }

// IsNote reports whether the web page and the pod's Events show the message.
func (k Kind) IsNote() bool { return !slices.Contains(countingKinds(), k) }

// IsFoundByDoctor reports whether the problem follows from the zones' records or from the rules, which doctor examines itself.
func (k Kind) IsFoundByDoctor() bool {
	return k == OwnerSilent || k == EditSelectsNothing || k == NamesLeftAlone
}
