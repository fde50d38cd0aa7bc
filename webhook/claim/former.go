package claim

import (
	"hash/maphash"
	"slices"
	"strings"
	"time"
)

// formerRetention is how long the index remembers a change. A watch of external-dns that receives nothing is replaced within this time.
const formerRetention = 10 * time.Minute

// Report is a record value, or the object in a "resource" label, that external-dns sends for a host name.
type Report struct {
	Kind, Host, SetID string
	Value             string // a value of a record, or the object in its label, such as "ingress/shop/front"
}

// Causes reports whether external-dns sends r once it has read the version of the object that the claim describes.
func (c *Claim) Causes(r Report) bool {
	if c == nil || !c.MergedWith(r.Kind) || !c.Names(r.Host) || !slices.Contains(c.SetIDsOf(r.Host), r.SetID) {
		return false
	}
	if ref, isRef := ParseRef(r.Value); isRef && ref == c.Ref {
		return !c.Awaits(r.Host) && !c.LacksAddress(r.Host)
	}
	return slices.Contains(c.TargetsOf(r.Host), r.Value) ||
		slices.ContainsFunc(c.Others[r.Host], func(record string) bool { return valueOf(record) == r.Value })
}

// valueOf returns the value of an element of Claim.Others.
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

// former contains the reports that claims have stopped causing, and events of objects, each with the time. It stores only their hashes,
// because all objects of a cluster can change at once. At worst, a hash collision keeps a name unchanged for a while.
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
)

// leftWithUnknownAddresses is an entry of former for a host that a Service with the addresses of nodes or pods has given up.
type leftWithUnknownAddresses string

func remember[T comparable](f *former, key T, now time.Time) {
	f.set(maphash.Comparable(f.seed, key), now.UnixNano())
	if f.nextExpiry.IsZero() {
		f.nextExpiry = now.Add(formerRetention)
	}
}

// record adds the change of a claim. current is nil if it was deleted.
func (f *former) record(old, current *Claim, now time.Time) {
	withoutAddress := func(host string) bool { return len(old.TargetsOf(host)) == 0 && !old.OnlyBeside(host) }
	if old.Pending || len(old.Unserved) > 0 || slices.ContainsFunc(old.Hosts, withoutAddress) {
		remember(f, event{old.Ref, wasIncomplete}, now)
	}
	hasTargets := current != nil && len(current.Targets) > 0
	if len(old.Targets) > 0 && !hasTargets {
		remember(f, event{old.Ref, lostTargets}, now)
	}

	isGivenUp := func(host string) bool { return current == nil || !current.Names(host) }
	for _, host := range old.Hosts {
		hadUnknownAddresses := old.Kind == "service" && withoutAddress(host) && !old.Awaits(host)
		if hadUnknownAddresses && isGivenUp(host) {
			remember(f, leftWithUnknownAddresses(host), now)
		}
	}

	for r := range old.reports {
		if !current.Causes(r) {
			remember(f, r, now)
		}
	}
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

// Formerly reports whether a claim has stopped causing r in the last minutes before a Snapshot. If external-dns still sends r, and no other
// claim causes r, external-dns has not read that change yet.
func Formerly(f Facts, r Report) bool { return !CausedUntil(f, r).IsZero() }

// Deselected reports whether Deselect was called for an object in the last minutes before a Snapshot.
func Deselected(f Facts, object Ref) bool {
	return !formerUntil(f, event{object, wasDeselected}).IsZero()
}

// LostTargets reports whether an object has stopped having targets of its own in the last minutes before a Snapshot.
func LostTargets(f Facts, object Ref) bool {
	return !formerUntil(f, event{object, lostTargets}).IsZero()
}

// LostUnknownAddresses reports whether a Service with the addresses of nodes or pods has given up a host in the last minutes before a
// Snapshot. Formerly does not know these addresses.
func LostUnknownAddresses(f Facts, host string) bool {
	return !formerUntil(f, leftWithUnknownAddresses(host)).IsZero()
}

// CausedUntil returns when a claim stopped causing r, or the zero time if that was not in the last minutes before a Snapshot.
func CausedUntil(f Facts, r Report) time.Time {
	r.Kind = mergedAs(r.Kind)
	return formerUntil(f, r)
}

// IncompleteUntil returns until when an object had no address for a host, or no Gateway had accepted it. It returns the zero time if
// that was not in the last minutes before a Snapshot.
func IncompleteUntil(f Facts, object Ref) time.Time {
	return formerUntil(f, event{object, wasIncomplete})
}

func formerUntil[T comparable](f Facts, key T) time.Time {
	if s, ok := f.(*snapshot); ok && s.former != nil {
		if at := s.former.get(maphash.Comparable(s.former.seed, key)); at != 0 {
			return time.Unix(0, at)
		}
	}
	return time.Time{}
}

// AnyChangedRecently reports whether Formerly can be true.
func AnyChangedRecently(f Facts) bool {
	s, ok := f.(*snapshot)
	return ok && s.former != nil
}
