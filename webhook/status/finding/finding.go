// Package finding says why an object is not published as its author intends. explain, plan, doctor and the web pages only select and print
// its findings, so they all give the same reason. No decision about a record depends on it.
package finding

import "github.com/spokedns/spokedns/webhook/claim"

// Kind is the type of a Finding.
type Kind int

// The kinds.
const (
	None Kind = iota

	Filter    // externalDNSFilters excludes the object
	Flag      // a flag of external-dns excludes the name, and the configuration does not repeat that flag
	Mesh      // the object names no Gateway, so it is only for clients in the cluster
	ForOthers // an annotation hides something from this external-dns, probably on purpose
	Deleted   // the object is being deleted

	NoGateway    // no Gateway accepts the route
	NoAddress    // the route has no address, and one of its Gateways does not serve it
	NoClass      // the Ingress has no address, and its class does not exist
	MissingFlag  // external-dns needs another flag to publish what the object requests
	InvalidValue // external-dns skips a record because of its value

	Mistake    // a label, an annotation or a field does not have the effect that its author probably expects
	InvalidTTL // external-dns ignores the annotation ttl
	UnusedKey  // a rule reads a label or annotation that no object has, and the object has a similar one
)

// IsExclusion reports whether external-dns is not meant to publish the name.
func (k Kind) IsExclusion() bool {
	return k == Filter || k == Flag || k == Mesh || k == ForOthers || k == Deleted
}

// Finding is one reason why an object is not published as its author intends. The zero value means that no reason is known.
type Finding struct {
	Kind   Kind
	Reason string // it calls the object "it", so that objects with the same problem have the same text
	Object claim.Ref

	role role
	key  string // the label or annotation that a remark is about
}

// role is what a finding means for a host name.
type role int

const (
	remark       role = iota // it does not keep the name from being published
	notPublished             // the object requests the name without success
	notRequested             // the object has the name in a place that external-dns does not read
)

// IsCause reports whether the finding keeps a name from being published for the object.
func (f Finding) IsCause() bool { return f.role != remark }

// String returns the reason with its object, or "" for the zero value.
func (f Finding) String() string {
	if f.Kind == None {
		return ""
	}
	link := [...]string{remark: ": ", notPublished: " requests the name, but ", notRequested: " does not request the name: "}[f.role]
	return f.Object.String() + link + f.Reason
}
