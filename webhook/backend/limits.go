package backend

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Limits describes what a service can store. It determines what the webhook publishes, what the conformance suite tests, and the feature
// table in the documentation. Set at least Types, DefaultTTL and Atomic.
type Limits struct {
	Types      []string          // supported record types, sorted; must include A
	Missing    map[string]string // for commonly requested types that are not in Types, the reason why
	ApexTypes  []string          // the subset of Types that is allowed at the zone apex; nil: all except CNAME and NS
	Wildcard   bool              // whether the service stores and expands wildcards such as "*.example.org"
	SetIDs     bool              // whether a name and type can have several RRsets, distinguished by Key.SetID
	Attrs      []string          // names of the supported attributes, or AnyAttr
	MinTTL     time.Duration     // lowest TTL; lower ones are raised
	MaxTTL     time.Duration     // highest TTL; higher ones are lowered. 0: 2147483647 s (RFC 2181 §8)
	DefaultTTL time.Duration     // replaces a TTL of 0; at least MinTTL
	MaxValues  int               // values in one RRset; 0: no limit
	MaxText    int               // bytes in one TXT value, over all its strings; 0: 65,000
	Atomic     Atomicity         // which changes the service applies atomically
	MaxBatch   int               // changes in one request; 0: no fixed limit
	Unshared   string            // why clusters cannot share names here; "": they can

	// OwnersInCluster means that the ownership records are not in the service, so other clusters do not see them, and they can be lost.
	OwnersInCluster bool

	// OwnershipTTL is the TTL of ownership records, if external-dns's own provider cannot delete them with another one. 0: the view's TTL.
	OwnershipTTL time.Duration

	// Refuse is an optional check for restrictions that the other fields cannot express, such as no empty TXT values. Check calls it last.
	Refuse func(zone string, r RRset) error
}

// AnyAttr in Limits.Attrs means that the backend accepts every attribute, because it forwards them to a provider that validates them.
const AnyAttr = "*"

// Stores reports whether clients can get records of a type. With OwnersInCluster, Types only has TXT for the ownership records.
func (l Limits) Stores(typ string) bool {
	return slices.Contains(l.Types, typ) && (typ != "TXT" || !l.OwnersInCluster)
}

// HasAttr reports whether an attribute of this name is stored.
func (l Limits) HasAttr(name string) bool {
	return slices.Contains(l.Attrs, name) || slices.Contains(l.Attrs, AnyAttr)
}

// Flattens reports whether the service allows a CNAME at the zone apex. It then answers with the addresses of the target, so that the apex
// can have records of other types than A and AAAA, too.
func (l Limits) Flattens() bool { return slices.Contains(l.ApexTypes, "CNAME") }

// Atomicity is the largest group of changes that a service applies atomically.
type Atomicity string

const (
	// AtomicRRset means that only the change of a single RRset is atomic, so a unit can be applied in part (see Sequence).
	AtomicRRset Atomicity = "rrset"
	// AtomicUnit means that all changes of one unit are applied, or none.
	AtomicUnit Atomicity = "unit"
	// AtomicBatch means that all changes of one request to the service are applied, or none.
	AtomicBatch Atomicity = "batch"
)

// MaxTTL is the highest valid TTL (RFC 2181 §8).
const MaxTTL = (1<<31 - 1) * time.Second

// Clamp returns the TTL that the service would store for ttl. It replaces 0 or less with DefaultTTL, rounds down to whole seconds (at least
// one), and limits the result to the range from MinTTL to MaxTTL. It is idempotent.
func (l Limits) Clamp(ttl time.Duration) time.Duration {
	if ttl <= 0 {
		ttl = l.DefaultTTL
	}
	if ttl > 0 {
		ttl = max(ttl.Truncate(time.Second), time.Second) // 0 would select the default
	}
	high := l.MaxTTL
	if high == 0 {
		high = MaxTTL
	}
	ttl = min(ttl, high)
	return max(ttl, l.MinTTL)
}

// Check returns an error if the service cannot store the RRset in the zone. The backend wraps it in an *Error of the kind Rejected. Check
// does not read the zone, and expects canonical values.
func (l Limits) Check(zone string, r RRset) error {
	if err := l.checkKey(zone, r); err != nil {
		return err
	}
	if err := l.checkValueCount(r); err != nil {
		return err
	}
	for a := range r.Attrs {
		if !l.HasAttr(a) {
			return fmt.Errorf("property %q is not supported", a)
		}
	}
	if r.Type == "TXT" {
		if err := l.checkTextLength(r); err != nil {
			return err
		}
	}
	if l.Refuse != nil {
		return l.Refuse(zone, r)
	}
	return nil
}

// InsteadOfCNAME is the advice for a name that cannot have a CNAME.
const InsteadOfCNAME = "use addresses, which a target with resolve finds for a host name"

// checkKey checks the name, the type and the set identifier.
func (l Limits) checkKey(zone string, r RRset) error {
	atApex := r.Name == zone
	switch {
	case !InZone(r.Name, zone):
		return fmt.Errorf("the name is not in zone %s", zone)
	case !slices.Contains(l.Types, r.Type):
		if why := l.Missing[r.Type]; why != "" {
			return fmt.Errorf("type %s is not supported: %s", r.Type, why)
		}
		return fmt.Errorf("type %s is not supported; supported types: %s", r.Type, strings.Join(l.Types, ", "))
	case atApex && !l.Flattens() && r.Type == "CNAME":
		return errors.New("a CNAME cannot be at the zone's own name (RFC 1034 §3.6.2); " + InsteadOfCNAME)
	case atApex && l.ApexTypes == nil && r.Type == "NS":
		return fmt.Errorf("the NS records at the zone's own name are managed by the DNS service")
	case atApex && l.ApexTypes != nil && !slices.Contains(l.ApexTypes, r.Type):
		return fmt.Errorf("type %s cannot be at the zone's own name; supported types: %s", r.Type, strings.Join(l.ApexTypes, ", "))
	case strings.HasPrefix(r.Name, "*.") && !l.Wildcard:
		return fmt.Errorf("wildcard names are not supported")
	case r.SetID != "" && !l.SetIDs:
		return fmt.Errorf("set identifiers are not supported")
	}
	return nil
}

func (l Limits) checkValueCount(r RRset) error {
	switch {
	case len(r.Values) == 0:
		return fmt.Errorf("no values")
	case l.MaxValues > 0 && len(r.Values) > l.MaxValues:
		return fmt.Errorf("%d values, at most %d can be stored", len(r.Values), l.MaxValues)
	case r.Type == "CNAME" && len(r.Values) > 1:
		return fmt.Errorf("a CNAME has one value, not %d (RFC 2181 §10.1)", len(r.Values))
	case r.Alias() && len(r.Values) > 1:
		return fmt.Errorf("an alias has one value, not %d", len(r.Values))
	}
	return nil
}

// defaultMaxText replaces a Limits.MaxText of 0.
const defaultMaxText = 65000

func (l Limits) checkTextLength(r RRset) error {
	limit := l.MaxText
	if limit == 0 {
		limit = defaultMaxText
	}
	for _, v := range r.Values {
		if len(v) > limit {
			return fmt.Errorf("a TXT value of %d bytes, at most %d can be stored", len(v), limit)
		}
	}
	return nil
}
