// Package backend defines the contract between the webhook and a DNS service: RRsets, changes to them, and what a backend must guarantee.
//
// A backend implements Backend; all other interfaces are optional. Its package's New(Config) creates it, and it does no network I/O before
// the first List or Apply. Every backend must pass the conformance suite in package backendtest.
package backend

import (
	"context"
	"encoding/json"
	"slices"
	"time"
)

// Key identifies an RRset.
type Key struct {
	Name  string // lower case, A-labels, no trailing dot; the leftmost label may be "*"
	Type  string // upper case: "A", "TXT", …
	SetID string // distinguishes RRsets of the same name and type if Limits.SetIDs is set; otherwise ""
}

// String is the form used in messages: "www.example.org A" or "www.example.org A (blue)".
func (k Key) String() string {
	if k.SetID == "" {
		return k.Name + " " + k.Type
	}
	return k.Name + " " + k.Type + " (" + k.SetID + ")"
}

// RRset is all records of one name and type (RFC 2181 §5). Once it has been passed or returned, neither the caller nor the backend may
// modify it, its Values or its Attrs. A TTL of 0 selects the default TTL. List returns 0 if the stored records have no fixed TTL.
type RRset struct {
	Key
	TTL    time.Duration     // whole seconds
	Values []string          // canonical (see Canonical), sorted, no duplicates, never empty; TXT need not be valid UTF-8
	Attrs  map[string]string // service-specific properties named in Limits.Attrs; nil when there are none
}

// AttrAlias is external-dns's attribute for alias records, such as those of Route 53. It is "true" on an A or AAAA RRset whose only value
// is a domain name, which the service resolves when it answers a query.
const AttrAlias = "alias"

// Alias reports whether the RRset is an alias record (see AttrAlias).
func (r *RRset) Alias() bool {
	return (r.Type == "A" || r.Type == "AAAA") && r.Attrs[AttrAlias] == "true"
}

// Same reports whether both RRsets are nil, or have the same key, values and attributes. TTLs are not compared.
func (r *RRset) Same(o *RRset) bool {
	if r == nil || o == nil {
		return r == o
	}
	if r.Key != o.Key || !slices.Equal(r.Values, o.Values) || len(r.Attrs) != len(o.Attrs) {
		return false
	}
	for k, v := range r.Attrs {
		if w, ok := o.Attrs[k]; !ok || v != w {
			return false
		}
	}
	return true
}

// Change replaces Old with New. A nil Old creates an RRset, and a nil New deletes one. Otherwise both are set and have the same Key.
type Change struct {
	Old, New *RRset
	// Unit groups the changes of one Apply that succeed or fail together, atomically if the service supports it (see Limits.Atomic). The
	// webhook puts the records of a name and their ownership TXT records into one unit. The default is the RRset's name.
	Unit string
	// Guard makes Old a prerequisite for the whole unit. If the service cannot reject a unit because one RRset differs, the backend must read
	// this RRset from the service before it writes any part of the unit.
	Guard bool
	// IsFirst marks a creation for a name that was unused in a listing which may be old. See IsOvertaken. A backend with a cache can ignore
	// it, because the name is read again before the write.
	IsFirst bool
}

// Key returns the key of the RRset that is changed.
func (c Change) Key() Key {
	if c.New != nil {
		return c.New.Key
	}
	return c.Old.Key
}

// Group returns the unit of the change: Unit, or the record's own name.
func (c Change) Group() string {
	if c.Unit != "" {
		return c.Unit
	}
	return c.Key().Name
}

// Backend reads and writes the zones of a view in one DNS service. It must be safe for concurrent use. Zone names are canonical (see Name).
// If the service reports that a zone does not exist, List and Apply return an *Error that has Zone set and is not a Conflict.
type Backend interface {
	// Limits returns what the service can store. The result never changes.
	Limits() Limits

	// List returns all RRsets of the zone, including those of other writers, in canonical form (see Canonical) and in any order. It omits the
	// SOA, the apex NS and RRsets that Limits cannot express, such as other types; the backend leaves those untouched. It never returns a
	// partial list: with an error the slice is nil. If ctx has ended, the error is Temporary.
	//
	// Nobody may modify the result. If the zone is unchanged, List may return the same slice again, which lets callers skip work.
	List(ctx context.Context, zone string) ([]RRset, error)

	// Apply makes the changes, unit by unit (see Units and Sequence). The next List must show them. An empty list of changes succeeds.
	//   - An RRset in New that fails Limits.Check is Rejected. The others are stored with the TTL that Limits.Clamp returns.
	//   - Decide determines from the zone's current RRset, not from an earlier List, whether to write. Repeating a call therefore succeeds and
	//     changes nothing. An RRset that matches neither Old nor New is a Conflict and stays untouched, also in concurrent calls.
	//   - A change that would leave a CNAME and another type at one name is a Conflict (ErrAlone). One unit may replace one with the other.
	//   - A name that has records before and after the call must never be without records in between.
	//   - If a unit is not atomic, its changes with Guard are decided before the first write, and it stops at its first failure.
	//   - A failed unit does not stop other units. The result joins (errors.Join) one *Error for each failed RRset, including the other RRsets
	//     of a failed atomic unit. If the whole zone cannot be changed, the result is one *Error with a zero Key.
	//   - A full zone only fails units that add records, with ErrFull. They must not take the room of a record that is being replaced.
	//   - If ctx has ended, Apply starts no further unit. Completed units are durable, and the others are Temporary (see Unfinished).
	Apply(ctx context.Context, zone string, changes []Change) error
}

// Adjuster is implemented by backends whose service does not store RRsets as given: it fills in defaults, converts one RRset into others,
// or rejects it. The webhook calls Adjust before changes are planned, so that the next synchronization finds no difference.
type Adjuster interface {
	// Adjust returns the RRsets as List will return them after Apply. Each result keeps the name and set identifier of its input, and a TTL of
	// 0 stays 0. Adjust is idempotent. It omits each RRset that the service would reject, and reports it in a Rejected *Error. An error of
	// another kind, or without a Key, invalidates the whole result.
	Adjust(ctx context.Context, zone string, sets []RRset) ([]RRset, error)
}

// Refresher is implemented by backends whose List can return a cached listing, which lacks the latest changes of other writers.
type Refresher interface {
	// UsesCache reports whether List uses a cache. The result only changes with a call of Prefetch.
	UsesCache() bool

	// Refresh makes the next List show these RRsets as the service has them now, whether they exist or not, with all set identifiers.
	// Without keys, it does so for the whole zone. It makes no request if List does not use a cache.
	Refresh(ctx context.Context, zone string, keys []Key) error
}

// ZoneFinder is implemented by backends whose service has a list of its zones.
type ZoneFinder interface {
	// FindZones returns the zones that the settings allow and whose names are selected. It never returns a partial list.
	FindZones(ctx context.Context, selects func(name string) bool) ([]HostedZone, error)
}

// HostedZone is a zone of a service.
type HostedZone struct {
	Name string // canonical
	ID   string // the same for all backends that reach this zone, and different for any other zone
}

// Closer is implemented by backends that hold connections or goroutines.
type Closer interface{ Close() error }

// Resumer is implemented by backends with state that must survive a restart, such as the changes that the service has rejected.
type Resumer interface {
	// State returns the state to save, or nil if there is none.
	State() json.RawMessage
	// Resume restores the State of another backend of the same type, for the zones that both have.
	Resume(state json.RawMessage) error
}

// Prober is implemented by backends that can check whether a zone's servers respond, with a request cheap enough to send every few seconds.
type Prober interface {
	Probe(ctx context.Context, zone string) error
}

// Degraded is implemented by backends that write the same zones to several servers and keep working while some are unavailable.
type Degraded interface {
	// Away returns the zone's unavailable servers. The backend sends a server the changes that it missed before using it again.
	Away(zone string) []Absence
}

// Absence describes a server that is unavailable for a zone.
type Absence struct {
	Server string // as it is configured
	Since  time.Time
	Err    error // why the server is not used
}

// Asker is implemented by backends whose servers answer ordinary DNS queries.
type Asker interface {
	// Ask queries each server of the zone for the given name and types.
	Ask(ctx context.Context, zone, name string, types []string) []Answer
}

// Answer is the response of one server to Ask.
type Answer struct {
	Server string  // as it is configured
	RRsets []RRset // in the order of the types
	Err    error   // why RRsets is empty or incomplete
}

// AliasFollower is implemented by backends whose zones do not show whether a CNAME leads to an answer.
type AliasFollower interface {
	// Follows returns false only if clients are known to get no address for a CNAME with this target. It makes no request.
	Follows(target string) bool
}

// Audience is implemented by backends whose service has both public and private zones.
type Audience interface {
	// IsPublic reports whether a zone was public when it was last listed. It makes no request.
	IsPublic(zone string) bool
}

// IsPublic reports whether a backend has shown that a zone is on the Internet.
func IsPublic(b Backend, zone string) bool {
	audience, ok := b.(Audience)
	return ok && audience.IsPublic(zone)
}

// Inspector is implemented by backends that can find out how a service hosts a zone.
type Inspector interface {
	// Inspect returns how the zone is hosted. With an error, it returns what it has found out so far.
	Inspect(ctx context.Context, zone string) (Hosting, error)
}

// Hosting describes how a service hosts a zone.
type Hosting struct {
	Identity        string   // the account or role with which the backend has authenticated; "": unknown
	Public, Private bool     // who can query the zone; neither: unknown
	Apex            string   // the service's zone that contains this one; "": it is the same
	NameServers     []string // in upper or lower case, with or without a trailing dot
}

// ListAgain lists a zone. A Refresher first reads the records with these keys again, or without keys, the whole zone.
func ListAgain(ctx context.Context, b Backend, zone string, keys ...Key) ([]RRset, error) {
	if cache, hasCache := b.(Refresher); hasCache {
		if err := cache.Refresh(ctx, zone, keys); err != nil {
			return nil, err
		}
	}
	return b.List(ctx, zone)
}
