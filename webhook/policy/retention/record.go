package retention

import (
	"strings"
	"time"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/claim"
)

// Record is an existing record of a view. A, AAAA and CNAME are one Record, whose Type is "".
type Record struct {
	View, Name, Type, SetID string
	Values                  []string

	Object       claim.Ref // the object in the ownership record; zero if that names none
	HasOwnership bool      // the record has an ownership record that the webhook can read
	Author       Author    // who may have written the record, although it has our owner ID
	Foreign      string    // why the Author is not ThisCluster, for users
	OtherCluster string    // why a cluster with a heartbeat may have created it; "" if this one has, or a user has confirmed its deletion
	RequestedAt  time.Time // when the last synchronization began that requested the record
	Progress     Progress  // how far external-dns has read the changes of objects
	Filter       Filter    // the probable reason if external-dns does not report Object

	// WasWanted means that the current rules have published the record, so they are not misspelled.
	WasWanted bool

	// IsObjectReported means that external-dns reports Object, for any name.
	IsObjectReported bool

	// IsRevoked means that the client deletes the record, although its last Adjust has requested it. That client is a webhook in front of
	// this one, which has made its own decision.
	IsRevoked bool

	// IsUnreported means that external-dns has not said which objects it selects, as after an outage. Only the watch shows the objects.
	IsUnreported bool

	Replacement Replacement
	Refusal     string // why the view cannot store the replacement

	// Package policy sets these fields.
	AwaitedUntil time.Time // until when a restore may bring Object back; zero if that is not expected
	GivenUpAt    time.Time // when Object last stopped requesting the record, if that was in the last minutes
	Addresses    string    // the view's setting addresses; "" if it allows all
	Forbidden    []string  // the Values that the view's addresses does not allow
	Interrupted  string    // why the webhook may lack the latest changes of objects
	Unrequested  string    // the reason to give if no object requests the record
	IsStateless  bool      // its view is local and its objects are read, so it only exists while a new replica would publish it, too
}

// NewRecord returns a record as the zone shows it. object is the label "resource" of its ownership record, such as ingress/shop/www.
// The caller adds what it knows about the history of the record, and about its replacement.
func NewRecord(view, name, typ, setID string, values []string, object string, hasOwnership bool) Record {
	r := Record{View: view, Name: name, Type: TypeGroup(typ), SetID: setID, Values: values, HasOwnership: hasOwnership}
	r.Object, _ = claim.ParseRef(object) // zero if the ownership record names no object
	return r
}

// WasRequested reports whether this process has seen a request for the record.
func (r *Record) WasRequested() bool { return r.RequestedAt.After(time.Unix(0, 0)) }

// TypeGroup returns "" for A, AAAA and CNAME, because one of them can replace another, and all other types unchanged.
func TypeGroup(typ string) string {
	if typ == endpoint.RecordTypeA || typ == endpoint.RecordTypeAAAA || typ == endpoint.RecordTypeCNAME {
		return ""
	}
	return typ
}

// Replacement is the state of the record that takes the place of an existing one.
type Replacement int8

// The states of a replacement.
const (
	NoReplacement          Replacement = iota
	ReplacementRequested               // it is in the response to external-dns
	ReplacementNotStorable             // the view has refused it
	ReplacementOmitted                 // it was in the response, but external-dns deletes the existing record without writing it
)

func (r *Record) forbiddenReason() string {
	return "addresses of view " + r.View + " does not allow " + strings.Join(r.Forbidden, ", ")
}
