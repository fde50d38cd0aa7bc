package view

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/shell"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/internal/publishing/zones"
	"github.com/spokedns/spokedns/webhook/ownership"
)

// useExistingOwnership corrects the old state in the changes of ownership records. external-dns computes that state from labels, so it can
// differ from the zone after an incomplete Apply, and the backend would report a conflict.
func (j *job) useExistingOwnership(snapshot *zones.Snapshot) {
	for _, x := range j.entries {
		if !x.isOwnership || x.key.Type != endpoint.RecordTypeTXT {
			continue
		}
		var existing *backend.RRset
		for _, r := range snapshot.RRsets(j.view, x.key.Name) {
			if r.Key == x.key {
				existing = r
			}
		}
		switch {
		case existing == nil && x.new != nil:
			x.old = nil // the update of a missing record becomes a creation
		case existing != nil && x.mayReplaceOwnership(existing, snapshot):
			x.old = existing
		}
	}
}

// mayReplaceOwnership reports whether an existing TXT record has the owner of the change, or is an ownership record that external-dns
// has read. The latter may have any owner, which --migrate-from-txt-owner needs.
func (x *entry) mayReplaceOwnership(existing *backend.RRset, snapshot *zones.Snapshot) bool {
	wasRead := x.old != nil && snapshot.Told.Load() // Told: external-dns has received this snapshot
	owner := zones.OwnerIDIn(existing)
	if owner == "" { // without a readable owner, it is only an ownership record if it is encrypted
		return wasRead && slices.ContainsFunc(existing.Values, ownership.Sealed)
	}
	return wasRead || owner == zones.OwnerIDIn(x.old) || owner == zones.OwnerIDIn(x.new)
}

// checkOwnershipRecords returns a check that rejects the creation of a record if its ownership record already exists with another owner,
// and no entry updates it. The new record would belong to that owner, so external-dns could never change it again.
func checkOwnershipRecords(entries []*entry, snapshot *zones.Snapshot) check {
	var updatedOwnership map[rrsetKey]bool // only needed for creations
	if slices.ContainsFunc(entries, func(x *entry) bool { return x.old == nil }) {
		updatedOwnership = ownershipUpdatesIn(entries)
	}
	return func(x *entry) error {
		isCreation := x.old == nil && x.new != nil
		if !isCreation || x.isOwnership || x.owner == "" {
			return nil
		}
		owner := snapshot.OwnerOf(x.view, x.key)
		if owner.Record == nil || owner.ID == x.owner || updatedOwnership[rrsetKey{x.view, owner.Record.Key}] {
			return nil
		}
		return fmt.Errorf("ownership record %s already exists and names owner %q. If that instance no longer publishes the name, "+
			"run `spokedns takeover --from-owner=%s`, or delete the TXT value that begins with heritage=external-dns",
			owner.Record.Name, owner.ID, shell.Quote(owner.ID))
	}
}

// ownershipUpdatesIn returns the ownership records that the entries update.
func ownershipUpdatesIn(entries []*entry) map[rrsetKey]bool {
	updated := map[rrsetKey]bool{}
	for _, x := range entries {
		if x.isOwnership && x.op() == "update" {
			updated[rrsetKey{x.view, x.key}] = true
		}
	}
	return updated
}

var errOwnerChanged = errors.New("the name had another owner when external-dns read the zone, so it waits for the next synchronization")

// refuseWithoutOwnership refuses new records that would end up without an ownership record. That happens if another owner deletes its
// ownership record between external-dns's listing and this Apply: external-dns assumes that it still exists, and creates none. It could
// never change the new records again.
func (p *Provider) refuseWithoutOwnership(entries []*entry, snapshot *zones.Snapshot) {
	planned := p.synchronization.TakeListing()
	if planned == nil || planned.Records == snapshot.Records {
		return
	}
	checkPlanned := checkOwnershipRecords(entries, planned)
	for _, x := range entries {
		if x.refused == nil && x.notOwned == nil && checkPlanned(x) != nil {
			x.notOwned = errOwnerChanged
		}
	}
}

var errOutsideZone = errors.New("would be outside the zone: " +
	`set external-dns's --txt-prefix to a value that contains %{record_type} and ends with a dot, such as "_owner-%{record_type}." ` +
	"(in the chart: webhook.externalDNS.txtPrefix). For names with the former prefix, then run `spokedns takeover`")

// withoutImpliedOwnership removes the changes of ownership records outside the zone, if an older one in the zone covers their records.
// This concerns the apex: a-example.org is outside the zone example.org, but the older format without a record type is inside.
func withoutImpliedOwnership(entries []*entry, registry ownership.Registry, snapshot *zones.Snapshot) []*entry {
	isOutside := func(x *entry) bool { return errors.Is(x.refused, errOutsideZone) }
	if !slices.ContainsFunc(entries, isOutside) {
		return entries
	}
	implied := map[rrsetKey]bool{}
	for _, x := range entries {
		record := cmp.Or(x.new, x.old)
		if record != nil && x.key.Name == x.zone && snapshot.ImpliesOwnership(x.view, record) {
			txt := backend.Key{Name: registry.TextName(x.key.Name, x.key.Type), Type: endpoint.RecordTypeTXT, SetID: x.key.SetID}
			implied[rrsetKey{x.view, txt}] = true
		}
	}
	return slices.DeleteFunc(entries, func(x *entry) bool { return isOutside(x) && implied[rrsetKey{x.view, x.key}] })
}
