package v1alpha1

// Types of conditions.
const (
	// Ready is True for a DNSServer that can host zones, for a DNSZone that every selected server serves, and for a DNSRecord that every
	// selected primary serves as specified.
	Ready = "Ready"
	// Accepted is True for a DNSZone whose spec is valid and does not conflict with another DNSZone.
	Accepted = "Accepted"
	// Degraded is True for a DNSZone that is served but has problems, for example on one of its servers.
	Degraded = "Degraded"
	// Stalled is True for an object whose spec must be corrected, and absent otherwise. Tools that wait for Ready with kstatus, such as
	// Helm, then stop waiting.
	Stalled = "Stalled"
	// Reachable is True for a DNSServer that responds to queries.
	Reachable = "Reachable"
	// Controlled is True for a DNSServer on which the controller can create zones.
	Controlled = "Controlled"
	// KeyCurrent is True for a DNSServer whose control key is not older than rotateAfter.
	KeyCurrent = "KeyCurrent"
)

// Reasons why an object is invalid or in conflict with others.
const (
	ReasonInvalid             = "Invalid"             // a field has an invalid value
	ReasonOutsideZone         = "OutsideZone"         // the name is not in the zone
	ReasonNamespaceNotAllowed = "NamespaceNotAllowed" // the zone, or the server, does not list the namespace
	ReasonNameNotAllowed      = "NameNotAllowed"      // the namespace may not use the name
	ReasonZonesOwn            = "ZonesOwn"            // SOA, NS and glue of the zone must be specified in the DNSZone
	ReasonNameTaken           = "NameTaken"           // the name is another namespace's, or has a CNAME and another record
	ReasonTargetIsAlias       = "TargetIsAlias"       // an MX, NS or SRV target is a CNAME (RFC 2181 §10.3)
	ReasonDelegated           = "Delegated"           // the name is delegated to another zone (RFC 1034 §4.2.1)
	ReasonNotDelegated        = "NotDelegated"        // DS records at a name without NS records (RFC 4035 §2.4)
	ReasonHidden              = "HiddenByChildZone"   // the servers answer the name from a child zone
	ReasonTooLarge            = "TooLarge"            // the RRset would not fit into a message
	ReasonConflict            = "Conflict"            // another program has created a conflicting record
	ReasonExternalDNS         = "OwnedByExternalDNS"  // external-dns owns the record
	ReasonDuplicateZone       = "DuplicateZone"       // another DNSZone on the server, or a catalog zone, has this name
	ReasonNoServers           = "NoServers"           // no DNSServer is selected, or none allows the namespace
)
