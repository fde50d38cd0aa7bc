package zones

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/policy"
)

// View is one audience with its zones and their DNS service, like a view in BIND.
type View struct {
	Name        string
	Zones       []string // canonical names
	Backend     backend.Backend
	BackendName string        // the kind of backend, "rfc2136": for metrics
	Service     string        // the same in the words of the user, "Pi-hole": for messages
	TTL         time.Duration // for records without a TTL; 0: the backend's default

	Names  *endpoint.DomainFilter // the only names of the zones that are read and changed; nil: all
	Local  bool                   // each replica has its own copy of the zones, and writes it also on standby
	Public bool                   // everybody can resolve its names, according to its settings
}

// String returns the name and the zones of the view, for messages.
func (v *View) String() string {
	return fmt.Sprintf("%s (%s)", v.Name, strings.Join(v.Zones, ", "))
}

// Clamp returns the TTL with which the view stores a record that requests ttl.
func (v *View) Clamp(ttl time.Duration) time.Duration {
	if ttl <= 0 {
		ttl = v.TTL
	}
	return v.Backend.Limits().Clamp(ttl)
}

// ClampAdjusted is Clamp for a record that the backend may have adjusted. The backend's Adjust has already received the view's TTL, so a
// TTL of 0 in its result means that the DNS service stores no TTL for the record.
func (v *View) ClampAdjusted(ttl time.Duration) time.Duration {
	if v.HasAdjuster() && v.Backend.Limits().DefaultTTL == 0 {
		return v.Backend.Limits().Clamp(ttl)
	}
	return v.Clamp(ttl)
}

// HasAdjuster reports whether the view's DNS service decides in which form it stores a record. Only an Adjust asks it.
func (v *View) HasAdjuster() bool {
	_, adjusts := v.Backend.(backend.Adjuster)
	return adjusts
}

// HasOwnersInCluster reports whether the ownership records of the view are stored in the cluster instead of its zones.
func (v *View) HasOwnersInCluster() bool { return v.Backend.Limits().OwnersInCluster }

// HasHeartbeats reports whether other clusters could read a heartbeat in the zones of the view.
func (v *View) HasHeartbeats() bool {
	limits := v.Backend.Limits()
	return !v.Local && !limits.OwnersInCluster && slices.Contains(limits.Types, endpoint.RecordTypeTXT)
}

// Views are the views of a configuration.
type Views struct {
	All    []*View // in the order of the configuration
	Names  []string
	ByName map[string]*View
}

// IsLocal reports whether a view exists and is local.
func (vs *Views) IsLocal(name string) bool { return vs.ByName[name] != nil && vs.ByName[name].Local }

// SetID returns the set identifier that external-dns receives for an RRset of the view.
func (vs *Views) SetID(v *View, own string) string {
	if len(vs.Names) == 1 {
		return own
	}
	return policy.SetID(v.Name, own)
}

// ViewOf is the inverse of SetID.
func (vs *Views) ViewOf(id string) (v *View, own string, ok bool) {
	name, own, ok := policy.SplitSetID(vs.Names, id)
	return vs.ByName[name], own, ok
}

// Allowed returns an RRset without the addresses that the rules do not allow in the view, or nil if no value remains.
func (v *View) Allowed(rules *policy.Policy, zone string, r *backend.RRset) *backend.RRset {
	values := rules.Allowed(v.Name, backend.IsPublic(v.Backend, zone), r.Type, r.Values)
	switch len(values) {
	case len(r.Values):
		return r
	case 0:
		return nil
	}
	rest := *r
	rest.Values = values
	return &rest
}

// NotAllowed returns the error for an RRset whose addresses are all outside those of the view.
func (v *View) NotAllowed(r *backend.RRset) error {
	return fmt.Errorf("addresses of view %s does not allow %s", v.Name, strings.Join(r.Values, ", "))
}

// IsAddressOrCNAME reports whether a type is A, AAAA or CNAME. One of these can replace another.
func IsAddressOrCNAME(typ string) bool {
	return typ == endpoint.RecordTypeA || typ == endpoint.RecordTypeAAAA || typ == endpoint.RecordTypeCNAME
}

// UsesCache reports whether the backend of the view may return a cached listing.
func (v *View) UsesCache() bool {
	cache, canRefresh := v.Backend.(backend.Refresher)
	return canRefresh && cache.UsesCache()
}

// ViewRecord is an RRset of a view.
type ViewRecord struct {
	View *View
	backend.Key
}

// Record returns an RRset of the view.
func (v *View) Record(key backend.Key) ViewRecord { return ViewRecord{v, key} }
