package view

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/internal/shell"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/view/write"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// useExistingOwnership corrects the old state in the changes of ownership records. external-dns computes that state from labels, so it can
// differ from the zone after an incomplete Apply, and the backend would report a conflict.
func useExistingOwnership(j *write.Job, snapshot *zones.Snapshot) {
	for _, x := range j.Entries {
		if !x.IsOwnership || x.Key.Type != endpoint.RecordTypeTXT {
			continue
		}
		var existing *backend.RRset
		for _, r := range snapshot.RRsets(j.View, x.Key.Name) {
			if r.Key == x.Key {
				existing = r
			}
		}
		switch {
		case existing == nil && x.New != nil:
			x.Old = nil // the update of a missing record becomes a creation
		case existing != nil && mayReplaceOwnership(x, existing, snapshot):
			x.Old = existing
		}
	}
}

// mayReplaceOwnership reports whether an existing TXT record has the owner of the change, or is an ownership record that external-dns
// has read. The latter may have any owner, which --migrate-from-txt-owner needs.
func mayReplaceOwnership(x *write.Entry, existing *backend.RRset, snapshot *zones.Snapshot) bool {
	wasRead := x.Old != nil && snapshot.IsKnownToExternalDNS.Load()
	owner := zones.OwnerIDIn(existing)
	if owner == "" { // without a readable owner, it is only an ownership record if it is encrypted
		return wasRead && slices.ContainsFunc(existing.Values, ownership.Sealed)
	}
	return wasRead || owner == zones.OwnerIDIn(x.Old) || owner == zones.OwnerIDIn(x.New)
}

// checkOwnershipRecords returns a check that rejects the creation of a record if its ownership record already exists with another owner,
// and no entry updates it. The new record would belong to that owner, so external-dns could never change it again.
func checkOwnershipRecords(entries []*write.Entry, snapshot *zones.Snapshot) write.Check {
	var updatedOwnership map[zones.ViewRecord]bool // only needed for creations
	if slices.ContainsFunc(entries, func(x *write.Entry) bool { return x.Old == nil }) {
		updatedOwnership = ownershipUpdatesIn(entries)
	}
	return func(x *write.Entry) error {
		isCreation := x.Old == nil && x.New != nil
		if !isCreation || x.IsOwnership || x.Owner == "" {
			return nil
		}
		owner := snapshot.OwnerOf(x.View, x.Key)
		if owner.Record == nil || owner.ID == x.Owner || updatedOwnership[x.View.Record(owner.Record.Key)] {
			return nil
		}
		return fmt.Errorf("ownership record %s already exists and names owner %q. If that instance no longer publishes the name, "+
			"run `spokedns takeover --from-owner=%s`, or delete the TXT value that begins with heritage=external-dns",
			owner.Record.Name, owner.ID, shell.Quote(owner.ID))
	}
}

// ownershipUpdatesIn returns the ownership records that the entries update.
func ownershipUpdatesIn(entries []*write.Entry) map[zones.ViewRecord]bool {
	updated := map[zones.ViewRecord]bool{}
	for _, x := range entries {
		if x.IsOwnership && x.Op() == "update" {
			updated[x.Record()] = true
		}
	}
	return updated
}

var errOwnerChanged = errors.New("the name had another owner when external-dns read the zone, so it waits for the next synchronization")

// refuseWithoutOwnership refuses new records that would end up without an ownership record. That happens if another owner deletes its
// ownership record between external-dns's listing and this Apply: external-dns assumes that it still exists, and creates none. It could
// never change the new records again. planned is the listing that external-dns has received, or nil.
func refuseWithoutOwnership(entries []*write.Entry, planned, snapshot *zones.Snapshot) {
	if planned == nil || planned.Records == snapshot.Records {
		return
	}
	checkPlanned := checkOwnershipRecords(entries, planned)
	for _, x := range entries {
		if x.Refused == nil && x.NotOwned == nil && checkPlanned(x) != nil {
			x.NotOwned = errOwnerChanged
		}
	}
}

var errOutsideZone = errors.New("would be outside the zone: " +
	`set external-dns's --txt-prefix to a value that contains %{record_type} and ends with a dot, such as "_owner-%{record_type}." ` +
	"(in the chart: webhook.externalDNS.txtPrefix). For names with the former prefix, then run `spokedns takeover`")

// withoutImpliedOwnership removes the changes of ownership records outside the zone, if an older one in the zone covers their records.
// This concerns the apex: a-example.org is outside the zone example.org, but the older format without a record type is inside.
func withoutImpliedOwnership(entries []*write.Entry, registry ownership.Registry, snapshot *zones.Snapshot) []*write.Entry {
	isOutside := func(x *write.Entry) bool { return errors.Is(x.Refused, errOutsideZone) }
	if !slices.ContainsFunc(entries, isOutside) {
		return entries
	}
	implied := map[zones.ViewRecord]bool{}
	for _, x := range entries {
		record := cmp.Or(x.New, x.Old)
		if record != nil && x.Key.Name == x.Zone && snapshot.ImpliesOwnership(x.View, record) {
			txt := backend.Key{Name: registry.TextName(x.Key.Name, x.Key.Type), Type: endpoint.RecordTypeTXT, SetID: x.Key.SetID}
			implied[x.View.Record(txt)] = true
		}
	}
	return slices.DeleteFunc(entries, func(x *write.Entry) bool { return isOutside(x) && implied[x.Record()] })
}

// ownershipGuards returns preconditions for the changes that the webhook makes without external-dns: their ownership records must be as a
// cached listing has them. Another cluster may have taken over the name since.
func ownershipGuards(entries []*write.Entry, snapshot *zones.Snapshot) (guards []*write.Entry) {
	isGuarded := map[*backend.RRset]bool{}
	for _, x := range entries {
		if !x.View.UsesCache() || x.Op() != "update" {
			continue
		}
		owner := snapshot.OwnerOf(x.View, x.Key)
		ownershipRecord := owner.Record
		if ownershipRecord == nil || owner.Evidence == zones.OtherName || isGuarded[ownershipRecord] ||
			!backend.InZone(ownershipRecord.Name, x.Zone) {
			continue
		}
		isGuarded[ownershipRecord] = true
		guards = append(guards, &write.Entry{
			View: x.View, Zone: x.Zone, Key: ownershipRecord.Key, Old: ownershipRecord, New: zones.Stored(ownershipRecord),
			Unit: x.Unit, IsOwnership: true, Guard: true,
		})
	}
	return guards
}
