package main

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// content maps "name type" to "ttl value | value" for each RRset of a zone. The SOA's serial is omitted.
type content map[string]string

// allowedValues lists the acceptable values of each RRset on a server, where "" means absent. There are several if the outcome is
// uncertain: an update got no response, or a backup was restored while the servers differed.
type allowedValues map[string][]string

// absent is the value of an RRset that does not exist.
const absent = ""

// model is the state that the servers must reach after any sequence of faults.
type model struct {
	groups map[string][]string // the primaries of each group
	zones  map[string]*expected
}

// expected is the required state of one zone. It has two kinds of records. Desired records are requested by Kubernetes objects, and are
// the same on all primaries. Unmanaged records are written directly to each primary by another program, so they can differ.
type expected struct {
	group         string
	deleted       bool                     // its DNSZone was deleted
	lossReported  bool                     // suppresses further reports until the zone is correct again
	desired       content                  // the records that objects request; every primary must have them
	formerDesired allowedValues            // values requested since the last successful check, which servers may still have
	ignored       map[string]bool          // keys that are not compared, for example because they have more values than BIND accepts
	unmanagedOn   map[string]allowedValues // unmanaged records, by server; every primary of the zone has an entry
	lastWritten   content                  // by the other writer; "" is a deletion
	stale         map[string]bool          // servers on which a backup restored the zone after its DNSZone was deleted
	resurrected   map[string]bool          // keys of deleted objects that a backup restored; external-dns may delete them later
	restoredFrom  map[string]allowedValues // by restored server: the backup's records, until the next successful check

	formerServers []string        // servers from which the zone has moved
	mistaken      map[string]bool // names of DNSRecords whose last edit must be refused
	statusErr     error           // a status failed to report a problem
}

// backup is the model's state at the time of a server's backup, by zone.
type backup struct {
	unmanaged map[string]allowedValues
	desired   map[string]allowedValues
}

func newModel(groups map[string][]string) *model {
	return &model{groups: groups, zones: map[string]*expected{}}
}

func (m *model) add(zone, group string, desired content) {
	e := &expected{
		group:         group,
		desired:       desired,
		formerDesired: allowedValues{},
		ignored:       map[string]bool{},
		unmanagedOn:   map[string]allowedValues{},
		lastWritten:   content{},
		stale:         map[string]bool{},
		resurrected:   map[string]bool{},
		restoredFrom:  map[string]allowedValues{},

		mistaken: map[string]bool{},
	}
	for _, server := range m.groups[group] {
		e.unmanagedOn[server] = allowedValues{}
	}
	m.zones[zone] = e
}

// moved records that a zone has moved to another group, whose servers must get its unmanaged records.
func (m *model) moved(zone, group string) {
	e := m.zones[zone]
	all := allowedValues{}
	for _, unmanaged := range e.unmanagedOn {
		for key, values := range unmanaged {
			all[key] = union(all[key], values)
		}
	}
	e.formerServers = m.groups[e.group]
	e.group = group
	e.unmanagedOn = map[string]allowedValues{}
	for _, server := range m.groups[group] {
		e.unmanagedOn[server] = maps.Clone(all)
	}
}

// Whether the server has confirmed an update.
const (
	confirmedUpdate   = true
	unconfirmedUpdate = false
)

// wrote records an update of an unmanaged RRset, where "" is a deletion. The old value stays acceptable if the update is unconfirmed, or if
// the server was restored, because lost records may be copied from another primary at the same time.
func (m *model) wrote(server, zone, key, value string, confirmed bool) {
	unmanaged := m.zones[zone].unmanagedOn[server]
	m.zones[zone].lastWritten[key] = value
	_, wasRestored := m.zones[zone].restoredFrom[server]
	if confirmed && !wasRestored {
		unmanaged[key] = []string{value}
		return
	}
	unmanaged[key] = union(orAbsent(unmanaged[key]), []string{value})
}

// orAbsent returns the values, or only absent for an RRset that the model does not list.
func orAbsent(values []string) []string {
	if len(values) == 0 {
		return []string{absent}
	}
	return values
}

func union(lists ...[]string) []string {
	all := slices.Concat(lists...)
	slices.Sort(all)
	return slices.Compact(all)
}

// snapshot returns what a backup of the server would contain now.
func (m *model) snapshot(server string) backup {
	b := backup{unmanaged: map[string]allowedValues{}, desired: map[string]allowedValues{}}
	for name, e := range m.zones {
		if e.hasPrimary(server) { // also when its DNSZone has just been deleted: the server may still have the zone
			b.unmanaged[name] = e.withBackupValues(server)
			b.desired[name] = e.recentlyDesired()
		}
	}
	return b
}

func (e *expected) primaries() []string { return slices.Sorted(maps.Keys(e.unmanagedOn)) }

func (e *expected) hasPrimary(server string) bool {
	_, has := e.unmanagedOn[server]
	return has
}

// isDesired reports whether an object requests the RRset.
func (e *expected) isDesired(key string) bool { return e.desired[key] != absent }

// recentlyDesired returns the values that objects request, and the former ones that a server may still have.
func (e *expected) recentlyDesired() allowedValues {
	recent := allowedValues{}
	for key, value := range e.desired {
		recent[key] = []string{value}
	}
	for key, values := range e.formerDesired {
		recent[key] = union(recent[key], values)
	}
	return recent
}

// restored records that a server was restored from a backup. Later unmanaged records are lost, unless another primary has them. Outdated
// unmanaged records from the backup may remain, because the controller cannot know which version is newer. The same applies to records that
// objects no longer request.
func (m *model) restored(server string, b backup) {
	for name, e := range m.zones {
		if !e.hasPrimary(server) {
			continue
		}
		backedUp, inBackup := b.unmanaged[name]
		if e.deleted {
			e.stale[server] = inBackup
			continue
		}
		e.unmanagedOn[server] = e.afterRestore(server, backedUp)
		e.restoredFrom[server] = backedUp
		e.allowResurrected(server, b.desired[name])
	}
}

// allowResurrected accepts, but does not require, the records that a backup brings back after their objects were deleted.
func (e *expected) allowResurrected(server string, desiredInBackup allowedValues) {
	unmanaged := e.unmanagedOn[server]
	for key, values := range desiredInBackup {
		if !e.isDesired(key) {
			unmanaged[key] = union(unmanaged[key], []string{absent}, values)
			e.resurrected[key] = true
		}
	}
}

// overtaken records that a restored server has reached its former serials through other updates, which hides the loss. The controller only
// reports that the primaries differ, so the backup's records may remain.
func (m *model) overtaken(server string) {
	for _, e := range m.zones {
		if e.hasPrimary(server) {
			e.unmanagedOn[server] = e.withBackupValues(server)
		}
	}
}

// setDesired records the value that objects now request, or "" for none.
func (e *expected) setDesired(key, value string) {
	if was, desired := e.desired[key]; desired {
		e.formerDesired[key] = append(e.formerDesired[key], was)
	}
	e.desired[key] = value
	if value == absent {
		delete(e.desired, key)
	}
}

// withBackupValues returns a copy of the server's unmanaged values. If the server was restored, the backup's values are added.
func (e *expected) withBackupValues(server string) allowedValues {
	unmanaged := maps.Clone(e.unmanagedOn[server])
	if backedUp, wasRestored := e.restoredFrom[server]; wasRestored {
		for key := range unmanaged {
			unmanaged[key] = union(orAbsent(unmanaged[key]), orAbsent(backedUp[key]))
		}
	}
	return unmanaged
}

// afterRestore returns the acceptable unmanaged values on a server whose records were replaced by those of a backup.
func (e *expected) afterRestore(server string, backedUp allowedValues) allowedValues {
	if isOnlyPrimary := len(e.unmanagedOn) == 1; isOnlyPrimary {
		return e.withoutDesired(backedUp) // there is no peer to recover from
	}

	allowed := allowedValues{}
	for key := range e.unmanagedKeys(backedUp) {
		beforeRestore := orAbsent(e.unmanagedOn[server][key])
		// An outdated value from the backup is acceptable. A record that the backup lacks must be recovered from a peer.
		fromBackup := slices.DeleteFunc(slices.Clone(backedUp[key]), func(v string) bool { return v == absent })
		allowed[key] = union(beforeRestore, fromBackup, e.valuesOnPeers(server, key))
	}
	return allowed
}

// withoutDesired returns the records that no object requests.
func (e *expected) withoutDesired(records allowedValues) allowedValues {
	rest := allowedValues{}
	for key, values := range records {
		if !e.isDesired(key) {
			rest[key] = values
		}
	}
	return rest
}

// valuesOnPeers returns the values that an unmanaged RRset may have on the other primaries.
func (e *expected) valuesOnPeers(server, key string) []string {
	var values []string
	for peer, onPeer := range e.unmanagedOn {
		if peer != server {
			values = union(values, orAbsent(onPeer[key]))
		}
	}
	return values
}

// unmanagedKeys returns the keys of the unmanaged records on all primaries and in a backup.
func (e *expected) unmanagedKeys(backedUp allowedValues) map[string]bool {
	keys := map[string]bool{}
	for _, unmanaged := range e.unmanagedOn {
		for key := range unmanaged {
			keys[key] = true
		}
	}
	for key := range backedUp {
		keys[key] = true
	}
	return keys
}

// emptied records that a server lost all data. Unmanaged records must be restored from another primary.
func (m *model) emptied(server string) { m.restored(server, backup{}) }

// compare returns the differences between the zone on a server and the model.
func (e *expected) compare(server string, actual content) []string {
	var wrong []string
	for key, want := range e.desired {
		if got := actual[key]; got != want && !e.ignored[key] {
			wrong = append(wrong, fmt.Sprintf("%s: an object requests %q, but the server has %q", key, clip(want), clip(got)))
		}
	}

	comparedAsUnmanaged := func(key string) bool { return !e.isDesired(key) && !e.ignored[key] }
	unmanaged := e.unmanagedOn[server]
	for key, allowed := range unmanaged {
		if got := actual[key]; comparedAsUnmanaged(key) && !slices.Contains(allowed, got) {
			want := strings.Join(allowed, `" or "`)
			wrong = append(wrong, fmt.Sprintf("%s: this unmanaged record must be %q, but the server has %q", key, clip(want), clip(got)))
		}
	}
	for key, got := range actual {
		if _, known := unmanaged[key]; !known && comparedAsUnmanaged(key) {
			wrong = append(wrong, fmt.Sprintf("%s: this record must not exist, but the server has %q", key, clip(got)))
		}
	}
	slices.Sort(wrong)
	return wrong
}

func clip(s string) string {
	const maxLength = 160
	if len(s) > maxLength {
		return s[:maxLength] + "…"
	}
	return s
}

// learn narrows the acceptable values to those that a successful check has found.
func (e *expected) learn(server string, actual content) {
	delete(e.restoredFrom, server)
	clear(e.formerDesired)
	unmanaged := e.unmanagedOn[server]
	for key, allowed := range unmanaged {
		switch got := actual[key]; {
		case got == absent || e.isDesired(key): // no longer an unmanaged record
			delete(unmanaged, key)
		case e.resurrected[key]: // may still be deleted
			unmanaged[key] = []string{got, absent}
		case len(allowed) > 1: // was uncertain
			unmanaged[key] = []string{got}
		}
	}
}

// acceptLoss adapts the model to the actual zone, so that a loss is not reported again in every round.
func (e *expected) acceptLoss(server string, actual content) {
	for key, want := range e.desired {
		if actual[key] != want {
			e.ignored[key] = true
		}
	}
	unmanaged := e.unmanagedOn[server]
	for key := range unmanaged {
		unmanaged[key] = []string{actual[key]}
	}
	for key, got := range actual {
		if !e.isDesired(key) {
			unmanaged[key] = []string{got}
		}
	}
}

// divergent returns the last written value of each unmanaged RRset that differs between the primaries.
func (e *expected) divergent() content {
	differ := content{}
	for server, unmanaged := range e.unmanagedOn {
		for key, allowed := range unmanaged {
			for peer, onPeer := range e.unmanagedOn {
				if peer != server && !slices.Equal(orAbsent(onPeer[key]), allowed) {
					differ[key] = e.lastWritten[key]
				}
			}
		}
	}
	return differ
}
