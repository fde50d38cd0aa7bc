package problem

import (
	"slices"
	"time"
)

// Kind is the type of a Problem. It is also the reason of its Event, and the label "problem" of its metric, so it must never change.
type Kind string

// The kinds. The table describes them.
const (
	AccessDenied         Kind = "AccessDenied"
	ZoneUnreadable       Kind = "ZoneUnreadable"
	ChangesFail          Kind = "ChangesFail"
	ObjectsUnreadable    Kind = "ObjectsUnreadable"
	SynchronizationFails Kind = "SynchronizationFails"
	ExternalDNSSilent    Kind = "ExternalDNSSilent"
	DeletionsRefused     Kind = "DeletionsRefused"
	SiteAddressUnknown   Kind = "SiteAddressUnknown"
	TargetAddressUnknown Kind = "TargetAddressUnknown"
	RequestsFail         Kind = "RequestsFail"
	ChangesRefused       Kind = "ChangesRefused"
	Throttled            Kind = "Throttled"
	Degraded             Kind = "Degraded"
	ChangesRepeat        Kind = "ChangesRepeat"
	ConfigurationRefused Kind = "ConfigurationRefused"
	DomainFilterOutdated Kind = "DomainFilterOutdated"
	NoZone               Kind = "NoZone"
	CertificateExpires   Kind = "CertificateExpires"
	SiteAddressFallback  Kind = "SiteAddressFallback"
	SiteWarning          Kind = "SiteWarning"
	FailoverFailed       Kind = "FailoverFailed"
	FailoverPutOff       Kind = "FailoverPutOff"
	FailoverIncomplete   Kind = "FailoverIncomplete"
	NameOmitted          Kind = "NameOmitted"
	HealthCheckFails     Kind = "HealthCheckFails"
	MemberFails          Kind = "MemberFails"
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
	NamesRefused         Kind = "NamesRefused"
	NamesHeld            Kind = "NamesHeld"
	NamesFailing         Kind = "NamesFailing"
	RecordsRefused       Kind = "RecordsRefused"
	ZoneWaits            Kind = "ZoneWaits"
)

// Severity is how much harm a problem does.
type Severity int8

// The severities.
const (
	Warning  Severity = iota // it concerns single names, only delays changes, or may be intended
	Failure                  // somebody must act, so doctor fails
	Stopping                 // a Failure because of which no change reaches its zone, or any zone if it has none
)

// How long a problem must last before the webhook's pod gets an Event.
const (
	AtOnce   time.Duration = 0                // a user waits for the result of an edit, or the problem may only last a moment
	Briefly                = 15 * time.Second // it may end by itself
	NoEvents time.Duration = -1               // it only counts names or zones, each of which has its own explanation
)

// Definition is a row of the table of all kinds.
type Definition struct {
	Kind     Kind
	Severity Severity
	Patience time.Duration
	Meaning  string // a sentence without its period, for the manual
	Check    string // the check of doctor that reports it

	Alert      string // its name in the chart, and that of its runbook
	WhyNoAlert string

	// Names are the reasons of the Events that the objects of the affected names get. If IsSummary is set, those Events have the causes,
	// and the problem only sums them up. Otherwise the problem is their cause.
	Names     []string
	IsSummary bool
}

// Kinds returns all kinds, the most urgent first.
func Kinds() (all []Kind) {
	for i := range table {
		all = append(all, table[i].Kind)
	}
	return all
}

// rank returns the position of the kind in the table, or -1 if a newer webhook has reported it.
func (k Kind) rank() int {
	return slices.IndexFunc(table, func(d Definition) bool { return d.Kind == k })
}

// Definition returns the kind's row of the table.
func (k Kind) Definition() Definition {
	if i := k.rank(); i >= 0 {
		return table[i]
	}
	return Definition{Kind: k}
}

// Patience returns how long the problem must last before the webhook's pod gets an Event.
func (k Kind) Patience() time.Duration { return k.Definition().Patience }

// StopsChanges reports whether no change reaches the zone of the problem, or any zone if it has none.
func (k Kind) StopsChanges() bool { return k.Definition().Severity == Stopping }

// IsNote reports whether the web page and the pod's Events show the message.
func (k Kind) IsNote() bool { return k.Patience() != NoEvents }
