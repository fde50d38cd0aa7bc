package retention

import "github.com/spokedns/spokedns/webhook/claim"

// Object is a Kubernetes object that requests a record, or may do so.
type Object struct {
	claim.Ref
	State State
	Ruling
	Own    bool     // the record was published for this object
	Values []string // the object's own values for the record and those of its target, as far as they are known
	// HasPlaceholder means that the rules decide about the object, although external-dns omits it for lack of an address.
	HasPlaceholder bool
	IsPaused       bool  // it has the annotation webhook-pause
	Drops          Drops // only set if it is Own and Excluded
	IsUndropped    bool  // it is Own, and the view does not drop it, whichever address, Gateway or class it has lost
}

// State is what the webhook and external-dns know about an object for one host. It is the same in all views.
type State int8

// The states.
const (
	Reported         State = iota // it is in external-dns's request
	Outdated                      // external-dns and the webhook have read different versions of the host's objects
	NotReportedYet                // it has just got an address, which external-dns may not have seen
	Omitted                       // it has an address, but external-dns does not report it
	FilteredOut                   // externalDNSFilters excludes it
	AwaitsAddress                 // its load balancer or Gateway has no address now
	AwaitsGateway                 // it is a route whose Gateway does not exist, or does not accept it
	AddressUnknown                // it has the addresses of pods or nodes, or invalid ones, and external-dns reports none
	WithoutAddress                // it never gets an address, like a router of Traefik
	OnlyOtherRecords              // it only requests records such as TXT or MX
	Invalid                       // external-dns omits its record such as SRV, because the values are invalid
	Unreadable                    // external-dns does not report it, and the webhook cannot read it or its Gateways
	KindMissing                   // the CRD of its kind does not exist
)

// Result is what the rules of a view say about an object.
type Result int8

// The results.
const (
	Wanted   Result = iota // the view publishes the object
	Excluded               // the object's spec and the configuration show that the view must not publish it
	Unknown                // the result depends on something that is missing
)

// Ruling is a Result with its reason.
type Ruling struct {
	Result Result
	Cause  Cause  // of an Unknown result: ObjectIncomplete or Held
	Ground Ground // of an Excluded result
	Reason string // why the object is not published, for users
}

// Uncheckable returns the reason for a record whose object cannot be read.
func Uncheckable(object claim.Ref, why string) string {
	return "cannot check whether " + object.String() + " still requests it: " + why
}
