// Package exclusive decides whether a cluster may publish a name that other clusters have, in any view. It is pure.
package exclusive

import (
	"fmt"
	"slices"

	"github.com/spokedns/spokedns/webhook/backend"
)

// Record is a record in a view.
type Record struct {
	backend.Key
	View     string
	IsShared bool // it is a part of a shared name
}

// joins reports whether two clusters can have these records side by side: with different set identifiers, or as a shared name.
func (r Record) joins(other Record) bool {
	areSiblings := r.SetID != "" && other.SetID != "" && r.SetID != other.SetID
	areShared := r.IsShared && other.IsShared
	canCoexist := areSiblings || areShared
	return r.hasSameViewAndName(other) && canCoexist
}

func (r Record) hasSameViewAndName(other Record) bool {
	return r.View == other.View && r.Name == other.Name
}

// Holder is a cluster that has a record, according to an ownership record.
type Holder struct {
	Record
	Owner     string // its owner ID; "" if the ownership record is encrypted with another key
	Namespace string // of the object for which the record is published; "" if unknown
	Text      string // the name of the ownership record
	Exists    bool   // the record exists, and not only its ownership record
	IsOwn     bool   // it is this cluster
}

// String says who has the name, and where.
func (h Holder) String() string {
	owner := fmt.Sprintf("owner %q", h.Owner)
	if h.Owner == "" {
		owner = "an owner with another encryption key"
	}
	return fmt.Sprintf("%s has %s in view %s (see TXT %s)", owner, h.Name, h.View, h.Text)
}

// blocks reports whether the holder's record takes the place of a requested one, so that external-dns would not write that.
func (h Holder) blocks(r Record) bool {
	areAddresses := slices.Contains(AddressTypes(), h.Type) && slices.Contains(AddressTypes(), r.Type)
	typesCollide := h.Type == r.Type || areAddresses
	return h.Exists && h.hasSameViewAndName(r) && h.SetID == r.SetID && typesCollide
}

// AddressTypes returns the types of the records that determine the addresses of a name.
func AddressTypes() []string { return []string{"A", "AAAA", "CNAME"} }

// Result is what other clusters mean for a requested record.
type Result int8

// The results.
const (
	Allowed   Result = iota // no other cluster has the name, or the clusters have it together
	Contested               // this cluster already publishes the name in this view, and continues to, although another one has it, too
	Occupied                // another cluster has this record, so external-dns does not write it
	Refused                 // the name belongs to another cluster, and must not be published here
)

// Decide returns the result for a requested record, and the cluster that causes it. holders are those of its name in all views, and for a
// name such as _acme-challenge.www also those of its host.
func Decide(requested Record, holders []Holder) (Result, Holder) {
	var own []Holder
	for _, h := range holders {
		if h.IsOwn {
			own = append(own, h)
		}
	}

	// A new record cannot take the place of another cluster's record, but it may join that cluster.
	isPublished := slices.ContainsFunc(own, func(h Holder) bool { return h.hasSameViewAndName(requested) })
	if !isPublished {
		for _, h := range holders {
			if !h.IsOwn && h.blocks(requested) && !h.joins(requested) {
				return Occupied, h
			}
		}
	}
	if slices.ContainsFunc(holders, func(h Holder) bool { return !h.IsOwn && h.joins(requested) }) {
		return Allowed, Holder{}
	}

	// Any other cluster with the name, in any view, is a rival, unless the two already have the name together somewhere.
	for _, h := range holders {
		// If this cluster has the host www, another holder of www does not keep it from publishing _acme-challenge.www.
		isOfOwnHost := h.Name != requested.Name && slices.ContainsFunc(own, func(o Holder) bool { return o.Name == h.Name })
		if h.IsOwn || isOfOwnHost || isPartner(h.Owner, own, holders) {
			continue
		}
		if isPublished {
			return Contested, h
		}
		return Refused, h
	}
	return Allowed, Holder{}
}

// isPartner reports whether an owner and this cluster have a name together in some view.
func isPartner(owner string, own, holders []Holder) bool {
	return slices.ContainsFunc(holders, func(h Holder) bool {
		return h.Owner == owner && slices.ContainsFunc(own, func(o Holder) bool { return o.joins(h.Record) })
	})
}
