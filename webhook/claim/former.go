package claim

import (
	"hash/maphash"
	"slices"
	"strings"
	"time"
)

// external-dns watches the same objects as the index, but can lag behind, and then sends what an earlier version of an object requested.
// To recognize this, the index remembers for a while what each change has removed.

// formerRetention is how long the index remembers a change. If a watch of external-dns stalls, it is replaced within this time.
const formerRetention = 10 * time.Minute

// Report is a record value, or the object in a "resource" label, that external-dns sends for a host name.
type Report struct {
	Kind, Host, SetID string
	Value             string // a value of a record, or the object in its label, such as "ingress/shop/front"
}

// Causes reports whether external-dns sends r once it has read the version of the object that the claim describes.
func (c *Claim) Causes(r Report) bool {
	if c == nil {
		return false
	}
	isOfSameSource := c.MergedWith(r.Kind) // external-dns merges the endpoints of all kinds that one source reads
	requestsRecord := isOfSameSource && c.Names(r.Host) && slices.Contains(c.SetIDsOf(r.Host), r.SetID)
	if !requestsRecord {
		return false
	}
	if ref, isLabel := ParseRef(r.Value); isLabel && ref == c.Ref {
		// Without an address, external-dns sends no endpoint that could have the object's label.
		hasNoAddress := c.Awaits(r.Host) || c.LacksAddress(r.Host)
		return !hasNoAddress
	}
	hasValue := func(record string) bool { return valueOf(record) == r.Value }
	return slices.Contains(c.TargetsOf(r.Host), r.Value) || slices.ContainsFunc(c.Others[r.Host], hasValue)
}

// valueOf returns the value of an element of Claim.Others: "v=spf1 -all" for "TXT v=spf1 -all".
func valueOf(record string) string {
	_, value, _ := strings.Cut(record, " ")
	return value
}

// reports yields every Report that the claim causes.
func (c *Claim) reports(yield func(Report) bool) {
	for _, host := range c.Hosts {
		values := append(slices.Clone(c.TargetsOf(host)), c.Ref.String())
		for _, record := range c.Others[host] {
			values = append(values, valueOf(record))
		}
		for _, id := range c.SetIDsOf(host) {
			for _, value := range values {
				r := Report{Kind: mergedAs(c.Kind), Host: host, SetID: id, Value: value}
				if c.Causes(r) && !yield(r) {
					return
				}
			}
		}
	}
}

// former remembers when something happened. Its keys have four types: a Report that a claim has stopped causing, an event, an
// abandonedHost and a changedHost.
//
// It stores only the hashes of the keys, because all objects of a cluster can change at once. At worst, a hash collision keeps a name
// unchanged for a while.
type former struct {
	*table[uint64, int64]           // the time in Unix nanoseconds, by hash
	nextExpiry            time.Time // when expire has to check the entries again; zero if there are no entries
}

// event is an entry of former about an object as a whole.
type event struct {
	Ref
	kind eventKind
}

type eventKind int8

const (
	wasIncomplete eventKind = iota // the object had no address, or no Gateway had accepted it
	wasDeselected                  // external-dns's filters have begun to exclude the object
	lostTargets                    // the object no longer has targets of its own
	changedSetID                   // the object has got another set identifier
)

// abandonedHost is a host that an object other than a solver has given up.
type abandonedHost struct {
	name                string
	hadUnknownAddresses bool // the entry is only about Services with the addresses of nodes or pods, which their claims lack
}

// removedHost is a host that a particular object has given up.
type removedHost struct {
	object Ref
	name   string
}

// changedHost is the host of any Report or abandonedHost that is remembered.
type changedHost string

func remember[T comparable](f *former, key T, now time.Time) {
	f.set(maphash.Comparable(f.seed, key), now.UnixNano())
	if f.nextExpiry.IsZero() {
		f.nextExpiry = now.Add(formerRetention)
	}
}

// record adds the change of a claim. current is nil if it was deleted.
func (f *former) record(old, current *Claim, now time.Time) {
	f.recordEvents(old, current, now)
	f.recordAbandonedHosts(old, current, now)
	for r := range old.reports {
		if !current.Causes(r) {
			remember(f, r, now)
			remember(f, changedHost(r.Host), now)
		}
	}
}

func (f *former) recordEvents(old, current *Claim, now time.Time) {
	hadUnacceptedHosts := len(old.Unserved) > 0
	if old.Pending || hadUnacceptedHosts || slices.ContainsFunc(old.Hosts, old.hasUnknownAddress) {
		remember(f, event{old.Ref, wasIncomplete}, now)
	}
	hasTargets := current != nil && len(current.Targets) > 0
	if len(old.Targets) > 0 && !hasTargets {
		remember(f, event{old.Ref, lostTargets}, now)
	}
	const unnamedHost = ""
	if current != nil && !slices.Equal(old.SetIDsOf(unnamedHost), current.SetIDsOf(unnamedHost)) {
		remember(f, event{old.Ref, changedSetID}, now)
	}
}

func (f *former) recordAbandonedHosts(old, current *Claim, now time.Time) {
	isGivenUp := func(host string) bool { return current == nil || !current.Names(host) }
	for _, host := range old.Hosts {
		// A Service that neither has an address nor waits for one publishes those of nodes or pods.
		usedNodesOrPods := old.Kind == "service" && old.hasUnknownAddress(host) && !old.Awaits(host)
		if !isGivenUp(host) || old.IsSolver {
			continue
		}
		remember(f, abandonedHost{name: host}, now)
		if old.Pending { // otherwise, the end of its reports shows it
			remember(f, removedHost{old.Ref, host}, now)
		}
		remember(f, changedHost(host), now)
		if usedNodesOrPods {
			remember(f, abandonedHost{name: host, hadUnknownAddresses: true}, now)
		}
	}
}

// hasUnknownAddress reports whether a host needs an address, but the claim has none. A host with only records such as TXT needs none.
func (c *Claim) hasUnknownAddress(host string) bool {
	return len(c.TargetsOf(host)) == 0 && !c.OnlyBeside(host)
}

// Deselect stores that the filters of external-dns begin to exclude an object with its next change.
func (x *Index) Deselect(object Ref) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.cached = nil
	remember(&x.former, event{object, wasDeselected}, time.Now())
}

// ForgetFormer forgets the former states of all claims, so that they count as unchanged.
func (x *Index) ForgetFormer() {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.cached = nil
	x.former = former{table: newTable[uint64, int64]()}
}

// expire removes the entries that are older than formerRetention, at most once a minute. It reports whether it has replaced the table.
func (f *former) expire(now time.Time) bool {
	if f.nextExpiry.IsZero() || now.Before(f.nextExpiry) {
		return false
	}
	before := f.table
	f.table = &table[uint64, int64]{seed: before.seed}
	f.nextExpiry = time.Time{}
	for hash, at := range before.all {
		if now.Sub(time.Unix(0, at)) < formerRetention {
			f.set(hash, at)
			f.nextExpiry = now.Add(time.Minute)
		}
	}
	return true
}

// Formerly reports whether a claim has stopped causing r within formerRetention before f, a Snapshot, was taken. If external-dns still
// sends r, and no other claim causes r, external-dns has not read that change yet.
func Formerly(f Facts, r Report) bool { return !CausedUntil(f, r).IsZero() }

// Deselected reports whether Deselect was called for an object in the last minutes before a Snapshot.
func Deselected(f Facts, object Ref) bool {
	return !rememberedAt(f, event{object, wasDeselected}).IsZero()
}

// LostTargets reports whether an object has stopped having targets of its own in the last minutes before a Snapshot.
func LostTargets(f Facts, object Ref) bool {
	return !rememberedAt(f, event{object, lostTargets}).IsZero()
}

// ChangedSetID reports whether an object has got another set identifier in the last minutes before a Snapshot. Unlike Formerly, it also
// applies to hosts that the object does not name, such as those from a template of external-dns.
func ChangedSetID(f Facts, object Ref) bool {
	return !rememberedAt(f, event{object, changedSetID}).IsZero()
}

// LostUnknownAddresses reports whether a Service with the addresses of nodes or pods has given up a host in the last minutes before a
// Snapshot. Formerly does not know these addresses.
func LostUnknownAddresses(f Facts, host string) bool {
	return !rememberedAt(f, abandonedHost{name: host, hadUnknownAddresses: true}).IsZero()
}

// WasServed reports whether an object other than a solver has given up a host in the last minutes before a Snapshot.
func WasServed(f Facts, host string) bool {
	return !rememberedAt(f, abandonedHost{name: host}).IsZero()
}

// RemovedWhilePending reports whether an object without an address has given up a host in the last minutes before a Snapshot.
func RemovedWhilePending(f Facts, object Ref, host string) bool {
	return !rememberedAt(f, removedHost{object, host}).IsZero()
}

// CausedUntil returns when a claim stopped causing r, or the zero time if that was not in the last minutes before a Snapshot.
func CausedUntil(f Facts, r Report) time.Time {
	r.Kind = mergedAs(r.Kind)
	return rememberedAt(f, r)
}

// IncompleteUntil returns until when an object had no address for a host, or no Gateway had accepted it. It returns the zero time if
// that was not in the last minutes before a Snapshot.
func IncompleteUntil(f Facts, object Ref) time.Time {
	return rememberedAt(f, event{object, wasIncomplete})
}

// rememberedAt returns the time that remember has stored for a key, or the zero time.
func rememberedAt[T comparable](f Facts, key T) time.Time {
	s, isFromIndex := f.(*snapshot)
	if !isFromIndex || s.former == nil {
		return time.Time{} // these facts have no history
	}
	nanoseconds := s.former.get(maphash.Comparable(s.former.seed, key))
	if nanoseconds == 0 {
		return time.Time{}
	}
	return time.Unix(0, nanoseconds)
}

// ChangedRecently reports whether a Snapshot remembers a change of a host. If not, Formerly and LostUnknownAddresses are false for it.
func ChangedRecently(f Facts, host string) bool { return !rememberedAt(f, changedHost(host)).IsZero() }
