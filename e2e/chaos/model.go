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

// model is the state that the servers must reach after any sequence of faults.
type model struct {
	groups map[string][]string // the primaries of each group
	zones  map[string]*expected
}

// expected is the required state of one zone.
type expected struct {
	group         string
	gone          bool                     // its DNSZone was deleted
	lossReported  bool                     // suppresses further reports until the zone is correct again
	desired       content                  // what objects request; every primary must have exactly this
	formerDesired allowedValues            // values requested since the last successful check, which servers may still have
	free          map[string]bool          // keys that are not compared, for example because they have more values than BIND accepts
	on            map[string]allowedValues // unmanaged records, by server
	lastWritten   content                  // by the other writer; "" is a deletion
	stale         map[string]bool          // servers on which a backup restored the zone after its DNSZone was deleted
	resurrected   map[string]bool          // keys of deleted objects that a backup restored; external-dns may delete them later
	restoredFrom  map[string]allowedValues // by restored server: the backup's records, until the next successful check

	former     []string        // servers from which it has moved
	mistaken   map[string]bool // names of DNSRecords whose last edit must be refused
	overstated error           // a status failed to report a problem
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
		free:          map[string]bool{},
		on:            map[string]allowedValues{},
		lastWritten:   content{},
		stale:         map[string]bool{},
		resurrected:   map[string]bool{},
		restoredFrom:  map[string]allowedValues{},

		mistaken: map[string]bool{},
	}
	for _, server := range m.groups[group] {
		e.on[server] = allowedValues{}
	}
	m.zones[zone] = e
}

// moved records that a zone has moved to another group, whose servers must get its unmanaged records.
func (m *model) moved(zone, group string) {
	e, all := m.zones[zone], allowedValues{}
	for _, h := range e.on {
		for key, values := range h {
			all[key] = union(all[key], values)
		}
	}
	e.former, e.group, e.on = m.groups[e.group], group, map[string]allowedValues{}
	for _, server := range m.groups[group] {
		e.on[server] = maps.Clone(all)
	}
}

// wrote records an update of an unmanaged RRset, where "" is a deletion. The old value stays acceptable if the update is unconfirmed, or if
// the server was restored, because lost records may be copied from another primary at the same time.
func (m *model) wrote(server, zone, key, now string, confirmed bool) {
	h := m.zones[zone].on[server]
	m.zones[zone].lastWritten[key] = now
	if _, wasRestored := m.zones[zone].restoredFrom[server]; confirmed && !wasRestored {
		h[key] = []string{now}
		return
	}
	h[key] = union(orNone(h[key]), []string{now})
}

func orNone(values []string) []string {
	if len(values) == 0 {
		return []string{""}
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
		if h, has := e.on[server]; has { // also when its DNSZone has just been deleted: the server may have it still
			b.unmanaged[name], b.desired[name] = e.withBackupValues(server, h), allowedValues{}
			for key, value := range e.desired {
				b.desired[name][key] = []string{value}
			}
			for key, values := range e.formerDesired {
				b.desired[name][key] = union(b.desired[name][key], values)
			}
		}
	}
	return b
}

// restored records that a server was restored from a backup. Later unmanaged records are lost, unless another primary has them. Outdated
// unmanaged records from the backup may remain, because the controller cannot know which version is newer. The same applies to records that
// objects no longer request.
func (m *model) restored(server string, b backup) {
	for name, e := range m.zones {
		h, has := e.on[server]
		if !has {
			continue
		}
		was, had := b.unmanaged[name]
		if e.gone {
			e.stale[server] = had
			continue
		}
		e.on[server], e.restoredFrom[server] = e.afterRestore(server, h, was), was
		for key, values := range b.desired[name] {
			if e.desired[key] == "" {
				e.on[server][key] = union(orNone(e.on[server][key]), []string{""}, values)
				e.resurrected[key] = true
			}
		}
	}
}

// overtaken records that a restored server has reached its former serials through other updates, which hides the loss. The controller only
// reports that the primaries differ, so the backup's records may remain.
func (m *model) overtaken(server string) {
	for _, e := range m.zones {
		if h, has := e.on[server]; has {
			e.on[server] = e.withBackupValues(server, h)
		}
	}
}

// setDesired records the value that objects now request, or "" for none.
func (e *expected) setDesired(key, value string) {
	if was, desired := e.desired[key]; desired {
		e.formerDesired[key] = append(e.formerDesired[key], was)
	}
	if e.desired[key] = value; value == "" {
		delete(e.desired, key)
	}
}

// withBackupValues returns h, extended by the values of the backup from which the server was restored.
func (e *expected) withBackupValues(server string, h allowedValues) allowedValues {
	h = maps.Clone(h)
	if was, wasRestored := e.restoredFrom[server]; wasRestored {
		for key := range h {
			h[key] = union(orNone(h[key]), orNone(was[key]))
		}
	}
	return h
}

// afterRestore returns the acceptable values on a server whose records now were replaced by the backup was.
func (e *expected) afterRestore(server string, now, was allowedValues) allowedValues {
	next := allowedValues{}
	if len(e.on) == 1 {
		for key, values := range was {
			if e.desired[key] == "" {
				next[key] = values
			}
		}
		return next
	}
	for key := range allKeys(now, was, e.on) {
		for peer, has := range e.on {
			if peer != server {
				next[key] = union(next[key], orNone(has[key]))
			}
		}
		next[key] = union(next[key], slices.DeleteFunc(slices.Clone(was[key]), func(v string) bool { return v == "" }))
		if mine := orNone(now[key]); !slices.Equal(next[key], mine) { // the servers differ
			next[key] = union(next[key], mine)
		}
	}
	return next
}

func allKeys(now, was allowedValues, on map[string]allowedValues) map[string]bool {
	keys := map[string]bool{}
	for _, h := range append(slices.Collect(maps.Values(on)), now, was) {
		for key := range h {
			keys[key] = true
		}
	}
	return keys
}

// emptied records that a server lost all data. Unmanaged records must be restored from another primary.
func (m *model) emptied(server string) { m.restored(server, backup{}) }

// compare returns the differences between the zone on a server and the model.
func (e *expected) compare(server string, actual content) []string {
	var wrong []string
	for key, want := range e.desired {
		if got := actual[key]; got != want && !e.free[key] {
			wrong = append(wrong, fmt.Sprintf("%s: an object asks for %q, there is %q", key, clip(want), clip(got)))
		}
	}
	h := e.on[server]
	for key, allowed := range h {
		if got := actual[key]; e.desired[key] == "" && !e.free[key] && !slices.Contains(allowed, got) {
			wrong = append(wrong, fmt.Sprintf("%s: others wrote %q, there is %q", key, clip(strings.Join(allowed, `" or "`)), clip(got)))
		}
	}
	for key, got := range actual {
		if _, known := h[key]; !known && e.desired[key] == "" && !e.free[key] {
			wrong = append(wrong, fmt.Sprintf("%s: nobody asks for it, there is %q", key, clip(got)))
		}
	}
	slices.Sort(wrong)
	return wrong
}

func clip(s string) string {
	if len(s) > 160 {
		return s[:160] + "…"
	}
	return s
}

// learn narrows the acceptable values to those that a successful check has found.
func (e *expected) learn(server string, actual content) {
	delete(e.restoredFrom, server)
	clear(e.formerDesired)
	h := e.on[server]
	for key, allowed := range h {
		switch got := actual[key]; {
		case got == "" || e.desired[key] != "":
			delete(h, key)
		case e.resurrected[key]:
			h[key] = []string{got, ""}
		case len(allowed) > 1:
			h[key] = []string{got}
		}
	}
}

// acceptLoss adapts the model to the actual zone, so that a loss is not reported again in every round.
func (e *expected) acceptLoss(server string, actual content) {
	for key, want := range e.desired {
		if actual[key] != want {
			e.free[key] = true
		}
	}
	h := e.on[server]
	for key := range h {
		h[key] = []string{actual[key]}
	}
	for key, got := range actual {
		if e.desired[key] == "" {
			h[key] = []string{got}
		}
	}
}

// divergent returns the last written value of each unmanaged RRset that differs between the primaries.
func (e *expected) divergent() content {
	differ := content{}
	for server, h := range e.on {
		for key, allowed := range h {
			for peer, has := range e.on {
				if peer != server && !slices.Equal(orNone(has[key]), allowed) {
					differ[key] = e.lastWritten[key]
				}
			}
		}
	}
	return differ
}
