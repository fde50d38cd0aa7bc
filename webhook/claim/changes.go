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
	Stirred uint64          // the last version that no change of an object has caused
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
	stirred uint64
	recent  []Change
	next    chan struct{} // nil if no caller waits
}

// record adds the change of a claim, unless it is irrelevant for DNS. old is nil for a new object, and current is nil for a deleted one.
func (c *changes) record(old, current *Claim) {
	if !isRelevantChange(old, current) {
		return
	}
	if len(c.recent) == 2*keptChanges { // discard the older half; the rest is copied, because callers may still read the old slice
		c.recent = slices.Clone(c.recent[keptChanges:])
	}
	change := Change{Ref: cmp.Or(current, old).Ref, At: time.Now()}
	if isNew := old == nil; isNew {
		hasNoAddress := len(current.Hosts) > 0 && slices.Equal(current.Hosts, current.WithoutAddress)
		hasOtherRecords := len(current.Others) > 0 // such as TXT or MX
		change.Unreported = hasNoAddress && !hasOtherRecords
	} else {
		change.Hosts = old.Hosts
	}
	c.recent = append(c.recent, change)
	c.signal()
}

// isRelevantChange reports whether a change is worth a synchronization of external-dns.
func isRelevantChange(old, current *Claim) bool {
	if isNew := old == nil; isNew {
		// A new object usually gets its address within a moment. A synchronization before that would create no record, and would delay the
		// synchronization for the address.
		mayGetTemplateName := len(current.Hosts) == 0 && len(current.Targets) > 0
		return hasPublishableHost(current) || mayGetTemplateName
	}
	affectsRecords := mayHaveRecords(old) || mayHaveRecords(current)
	return affectsRecords && !reflect.DeepEqual(old, current)
}

// hasPublishableHost reports whether one of the object's hosts may be published already.
func hasPublishableHost(c *Claim) bool {
	for _, host := range c.Hosts {
		if awaitsAddress := c.Awaits(host); !awaitsAddress {
			return true
		}
		if c.LacksAddress(host) {
			return true // a controller serves the host, so rules may publish it without an address of the object
		}
	}
	return false
}

// mayHaveRecords reports whether an object has a host or an address. An address is enough: a template of external-dns may add a host.
func mayHaveRecords(c *Claim) bool {
	return c != nil && len(c.Hosts)+len(c.Unserved)+len(c.Targets) > 0
}

// stir adds a change of something other than an object.
func (c *changes) stir() {
	c.signal()
	c.stirred = c.version
}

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
	return Changes{c.version, c.recent, c.next, c.stirred}
}
