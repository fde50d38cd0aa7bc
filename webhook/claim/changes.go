package claim

import (
	"cmp"
	"reflect"
	"slices"
	"time"
)

// Changes describes the latest changes of the host names that objects request, and of what they publish for them.
type Changes struct {
	Version uint64          // increases with each change
	Recent  []Change        // the latest changes, oldest first; must not be modified
	Next    <-chan struct{} // closed at the next change
}

// Change is the change of one object.
type Change struct {
	Ref
	Hosts []string // the host names that the object requested before the change
	At    time.Time
	// Unreported means that the object is new and has no address, so that external-dns reports no endpoint for it.
	Unreported bool
}

// keptChanges is the number of changes that remain when older ones are discarded.
const keptChanges = 100

type changes struct {
	version uint64
	recent  []Change
	next    chan struct{} // nil if no caller waits
}

// record adds the change of a claim from old to current; either may be nil. It ignores an unchanged claim. It also ignores a new object
// without an address: external-dns creates no record for it, and a synchronization now would delay the synchronization for its address,
// which usually follows within a moment. A new object with hosts in WithoutAddress is recorded, because rules may publish these hosts.
func (c *changes) record(old, current *Claim) {
	mayBePublished := func(host string) bool { return !current.Awaits(host) || current.LacksAddress(host) }
	if old == nil && !slices.ContainsFunc(current.Hosts, mayBePublished) {
		return
	}
	var before []string
	if old != nil {
		before = old.Hosts
	}
	affectsRecords := mayHaveRecords(old) || mayHaveRecords(current)
	if !affectsRecords || reflect.DeepEqual(old, current) {
		return
	}
	if len(c.recent) == 2*keptChanges { // discard the older half; the rest is copied, because callers may still read the old slice
		c.recent = slices.Clone(c.recent[keptChanges:])
	}
	unreported := old == nil && slices.Equal(current.Hosts, current.WithoutAddress) && len(current.Others) == 0
	c.recent = append(c.recent, Change{Ref: cmp.Or(current, old).Ref, Hosts: before, At: time.Now(), Unreported: unreported})
	c.signal()
}

// mayHaveRecords reports whether an object has a host, or an address for the host that a template of external-dns may give it.
func mayHaveRecords(c *Claim) bool { return c != nil && len(c.Hosts)+len(c.Targets) > 0 }

func (c *changes) signal() {
	c.version++
	if c.next != nil {
		close(c.next)
		c.next = nil
	}
}

func (c *changes) latest() Changes {
	if c.next == nil {
		c.next = make(chan struct{})
	}
	return Changes{c.version, c.recent, c.next}
}
