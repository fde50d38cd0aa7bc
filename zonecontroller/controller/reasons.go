package controller

// Package v1alpha1 has the conditions, and the reasons for errors in objects. The following reasons are about the
// servers.

// Reasons of a DNSZone's conditions.
const (
	ReasonAccepted        = "Accepted"        // Accepted: no problems were found
	ReasonInvalidSelector = "InvalidSelector" // Accepted: serverSelector is invalid

	ReasonServing     = "Serving"     // Ready: every selected server serves the zone as specified
	ReasonNotAccepted = "NotAccepted" // Ready: see Accepted
	ReasonNotServing  = "NotServing"  // Ready: some servers do not serve the zone; see status.servers
	ReasonNoPrimary   = "NoPrimary"   // Ready: only secondaries are selected
	ReasonDeleting    = "Deleting"    // Ready: the zone is being removed from its servers

	ReasonAsWished        = "AsWished"        // Degraded: there are no problems
	ReasonPrimariesDiffer = "PrimariesDiffer" // Degraded: records of other programs differ between the primaries
	ReasonServersFailing  = "ServersFailing"  // Degraded: a server cannot be configured as specified
	ReasonZoneRefused     = "ZoneRefused"     // Degraded: a server rejects the SOA, an NS record or glue
	ReasonLedger          = "Ledger"          // Degraded: the ledger cannot be written, so no new records are published
	ReasonRestoring       = "Restoring"       // Degraded: DNSRecords are missing after a restore, and their records are still kept
	ReasonHeld            = "Held"            // Degraded: an edit is probably a mistake, so what it would remove is kept
	ReasonDeletionBlocked = "DeletionBlocked" // Degraded: the zone would lose most of its records, so they stay until a confirmation
	ReasonFrozen          = "Frozen"          // Degraded: an administrator has suspended updates on a primary, and changes are waiting
	ReasonUnknownKey      = "UnknownKey"      // Degraded: a primary does not have a key of updateKeys
)

// Reasons of a DNSRecord's condition Ready. Package content returns further reasons for invalid records.
const (
	ReasonAnswered          = "Answered"          // every selected primary answers it
	ReasonZoneNotFound      = "ZoneNotFound"      // there is no such DNSZone
	ReasonZoneNotReady      = "ZoneNotReady"      // the DNSZone is not accepted, has no primary, or is being deleted
	ReasonRefused           = "Refused"           // a primary rejects it
	ReasonServerUnreachable = "ServerUnreachable" // a primary could not be reached
	ReasonNotAnswered       = "NotAnswered"       // a primary accepted it, but has other answers
)

// Reasons of a DNSServer's conditions.
const (
	ReasonUsable             = "Usable"             // Ready: the server can host zones
	ReasonAnswers            = "Answers"            // Reachable: the server responds
	ReasonUnreachable        = "Unreachable"        // Reachable: the server does not respond
	ReasonClockSkewed        = "ClockSkewed"        // Ready: the difference between the clocks is too large for signed messages
	ReasonDenied             = "Denied"             // Ready, Controlled: the server rejects the key in the Secret
	ReasonSecretNotFound     = "SecretNotFound"     // Ready: the Secret of a key is missing
	ReasonSecretMalformed    = "SecretMalformed"    // Ready: the Secret of a key is invalid
	ReasonInvalidServer      = "InvalidServer"      // Ready: a field is invalid; the message names it
	ReasonInControl          = "InControl"          // Controlled: zones can be created on it
	ReasonMadeElsewhere      = "MadeElsewhere"      // Controlled: there is no control channel; zones must be created outside the controller
	ReasonControlUnreachable = "ControlUnreachable" // Controlled: the control channel does not respond
	ReasonKeyInTime          = "KeyInTime"          // KeyCurrent: the key is not too old
	ReasonKeyNotTaken        = "KeyNotTaken"        // KeyCurrent: a server does not accept the next key yet, or still accepts the previous one
	ReasonInUse              = "InUse"              // Ready: it is being deleted, and still has zones
)

// Reasons of Events.
const (
	EventProvisioned = "Provisioned" // a server has the zone now
	EventHealed      = "Healed"      // a lost zone was restored on a server
	EventLost        = "Lost"        // a server no longer serves the zone
	EventBehind      = "Behind"      // a secondary does not receive changes
	EventDiffer      = "PrimariesDiffer"
	EventLeft        = "Left"        // the zone was removed from a server
	EventOrphaned    = "Orphaned"    // the removal was given up, and the server still has the zone
	EventArchived    = "Archived"    // the records of other programs were saved before the zone was removed
	EventContinued   = "Continued"   // the DNSZone has got the zone that a deleted DNSZone has left on a server
	EventNewKeys     = "NewKeys"     // a primary signs with keys that the parent zone cannot know
	EventUnsigned    = "Unsigned"    // signing was switched off
	EventKeysRemoved = "KeysRemoved" // TSIG keys have lost their access to the zone
	EventUnconfirmed = "Unconfirmed" // the DNSZone was deleted, and its zone stays until a confirmation
	EventBlocked     = "DeletionBlocked"
	EventRefused     = "ServersFailing"
	EventNotAccepted = "NotAccepted"
	EventRecord      = "NotPublished" // a record cannot be published
)
