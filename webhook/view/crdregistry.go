package view

import (
	"cmp"
	"errors"
	"fmt"
	"hash/maphash"
	"slices"
	"strings"
	"sync"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/view/deletion"
	"github.com/spokedns/spokedns/webhook/view/write"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// crdRegistry checks the requests of an external-dns that does not read the zones (--registry=crd). Otherwise, external-dns would
// adopt existing records with the requested values, and delete them later. If one change of an Apply fails, external-dns also requests
// all other changes again as creations.
//
// So external-dns only owns existing records that this process has written, or that have an ownership record. An Apply with other existing
// records changes nothing. The next Adjust removes their names from the response, so the next Apply succeeds.
type crdRegistry struct {
	*crdMemory
	views    *zones.Views
	registry ownership.Registry
}

// crdMemory is the state of crdRegistry, which survives a reload.
type crdMemory struct {
	seed maphash.Seed

	mu             sync.Mutex
	refusedCreates map[deletion.Key]uint64 // records that could not be created, with the nameHash at that time
}

var (
	errExistsNow = errors.New("the record could not be created at first, and exists now; it is deleted when external-dns requests that again")
	errTaken     = errors.New("external-dns does not own the existing record, and requests the change again when that record changes")
)

// oldState returns the RRset that a change replaces or deletes, or why external-dns must not make the change. isOurs reports whether
// external-dns owns the existing RRset.
func oldState(x *write.Entry, existing *backend.RRset, isOurs, creationWasRefused bool) (old *backend.RRset, err error) {
	isCreation, isDeletion := x.Old == nil, x.New == nil
	switch {
	case isDeletion && creationWasRefused:
		// The record may only seem obsolete to external-dns because withoutRefused has removed it from the desired records.
		return nil, errExistsNow
	case isCreation && existing != nil && !isOurs:
		return nil, fmt.Errorf("%s already exists, and its owner is unknown", strings.Join(existing.Values, ", "))
	}
	return cmp.Or(x.Old, existing), nil
}

// reconcileWithZones compares the changes with the existing records, and returns those that have not been made yet. If some changes affect
// records that external-dns does not own, only the changes of their host names are returned. The result reuses the memory of entries.
func (c *crdRegistry) reconcileWithZones(entries []*write.Entry, snapshot *zones.Snapshot) []*write.Entry {
	existing := existingRRsets(entries, snapshot)
	c.mu.Lock()
	defer c.mu.Unlock()

	pending := entries[:0]
	for _, x := range entries {
		if !c.reconcileEntry(x, existing[x.Record()], snapshot) {
			pending = append(pending, x)
		}
	}
	clear(entries[len(pending):])

	foreignHosts := map[write.UnitKey]bool{}
	for _, x := range pending {
		if x.NotOwned != nil {
			foreignHosts[x.UnitKey()] = true
		}
	}
	if len(foreignHosts) == 0 {
		return pending
	}
	// This Apply is going to fail, and external-dns will request the other changes again.
	return slices.DeleteFunc(pending, func(x *write.Entry) bool { return x.Refused != nil || !foreignHosts[x.UnitKey()] })
}

// reconcileEntry compares a change with its existing record, which may be nil, and reports whether nothing is left to do. It turns the
// creation of a record that external-dns already owns into an update, and sets x.NotOwned if external-dns does not own the record.
// The caller must hold mu.
func (c *crdRegistry) reconcileEntry(x *write.Entry, existing *backend.RRset, snapshot *zones.Snapshot) (isDone bool) {
	if x.Refused != nil {
		isDeletionOutsideZones := x.Removed && x.New == nil && x.Zone == ""
		return isDeletionOutsideZones // counts as done, so that external-dns forgets the records of a removed zone
	}

	id := deletion.KeyOf(x.View, x.Key)
	owner := snapshot.OwnerOf(x.View, x.Key)
	isOurs := owner.State == zones.Ours && (owner.Evidence == zones.WrittenByUs || owner.Evidence == zones.HandedOver)
	_, creationWasRefused := c.refusedCreates[id]
	old, err := oldState(x, existing, isOurs, creationWasRefused)
	if errors.Is(err, errExistsNow) {
		delete(c.refusedCreates, id) // allows the next request to delete the record
		x.NotOwned = err
		return false
	}
	if err != nil {
		x.NotOwned = fmt.Errorf("%w (--registry=crd). Delete it, or hand it over to external-dns with TXT %s %q",
			err, c.registry.TextName(x.Key.Name, x.Key.Type), c.registry.Text())
		return false
	}

	x.Old = old
	isAlreadyDeleted := existing == nil && x.New == nil
	if old != nil && !isAlreadyDeleted {
		// If this Apply fails, external-dns requests the record again as a creation. The old record must still count as its own then.
		snapshot.Identity().NoteWritten(x.View, old)
	}
	needsWrite, err := backend.Decide(existing, backend.Change{Old: x.Old, New: x.New})
	return err == nil && !needsWrite
}

// existingRRsets returns the existing RRset of each change, which is nil if there is none.
func existingRRsets(entries []*write.Entry, snapshot *zones.Snapshot) map[zones.ViewRecord]*backend.RRset {
	existing := map[zones.ViewRecord]*backend.RRset{}
	for _, x := range entries {
		existing[x.Record()] = nil // marks the key for the search below
	}
	for i := range snapshot.Contents {
		content := &snapshot.Contents[i]
		for j := range content.RRsets {
			key := content.View.Record(content.RRsets[j].Key)
			if _, changed := existing[key]; changed {
				existing[key] = &content.RRsets[j]
			}
		}
	}
	return existing
}

// noteAttempts stores the records that were written, and the creations that had a conflict.
// If the backend's response was lost, a record counts as written.
func (c *crdRegistry) noteAttempts(entries []*write.Entry, out *write.Outcome, snapshot *zones.Snapshot) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, x := range entries {
		if x.Refused != nil || x.NotOwned != nil {
			continue
		}
		if x.Old != nil && !out.Failed(x) {
			snapshot.Identity().ForgetWritten(x.View, x.Old)
		}
		if x.New != nil && out.MayBeMade(x) {
			snapshot.Identity().NoteWritten(x.View, x.New)
		}
	}
	for _, f := range out.Failures {
		x := f.Entry
		if f.Kind == backend.Conflict && x.Op() == "create" {
			c.refusedCreates[deletion.KeyOf(x.View, x.Key)] = c.nameHash(x.View, x.Key, snapshot)
		}
	}
}

// nameHash hashes the existing records of a name, and its ownership record. A refused creation is tried again when this hash
// changes. So a collision only delays the next attempt.
func (c *crdRegistry) nameHash(v *zones.View, k backend.Key, snapshot *zones.Snapshot) uint64 {
	h := newHash(c.seed)
	for _, name := range []string{k.Name, c.registry.TextName(k.Name, k.Type)} {
		for _, e := range snapshot.Published(v.Name, name) {
			h.add(e.RecordType, e.SetIdentifier).add(e.Targets...)
		}
	}
	return h.Sum64()
}

// withoutRefused removes records that could not be created from the response to an Adjust, until the existing records of the name change.
// external-dns does not delete the existing records, because it does not own them.
func (c *crdRegistry) withoutRefused(out []*endpoint.Endpoint, snapshot *zones.Snapshot) ([]*endpoint.Endpoint, []refusal) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.refusedCreates) == 0 {
		return out, nil
	}
	var refused []refusal
	remaining := out[:0]
	for _, e := range out {
		v, setID, _ := c.views.ViewOf(e.SetIdentifier)
		key := backend.Key{Name: e.DNSName, Type: e.RecordType, SetID: setID}
		id := deletion.KeyOf(v, key)
		hashAtRefusal, creationWasRefused := c.refusedCreates[id]
		if creationWasRefused && hashAtRefusal == c.nameHash(v, key, snapshot) {
			refused = append(refused, refusal{view: v, key: key, label: "taken", err: errTaken})
			continue
		}
		delete(c.refusedCreates, id)
		remaining = append(remaining, e)
	}
	clear(out[len(remaining):])
	return remaining, refused
}
