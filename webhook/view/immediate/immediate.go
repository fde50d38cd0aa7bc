// Package immediate changes records without external-dns. When a fact changes, the affected hosts go through the same rules again, and the
// result goes through the gate. The next synchronization then has nothing to do.
//
// It computes no address itself. It changes the values of records that external-dns owns and that have the former result, and creates the
// names that external-dns would certainly create.
package immediate

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/tree"
	"github.com/spokedns/spokedns/webhook/view/problem"
	"github.com/spokedns/spokedns/webhook/view/write"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// Provider is what an Updater needs of a configuration.
type Provider struct {
	Zones *zones.Lister
	Rules *policy.Policy
	// Gate makes the changes that are allowed.
	Gate func(context.Context, []*write.Entry, *zones.Snapshot, write.Origin) error
	// Facts returns the present facts for some objects. AddZones adds what the zones have to them.
	Facts    func(claim.Facts) policy.Facts
	AddZones func(*policy.Facts, *zones.Snapshot)
	Targets  func() *tree.Tree
	Objects  func() claim.Facts // returns nil if they are not watched

	// Followers returns those of the last synchronization, and SynchronizedAt when the last complete one has begun.
	Followers      func() *Followers
	SynchronizedAt func() time.Time
	// IsRequested reports whether external-dns has requested a record in its last synchronization.
	IsRequested func(*zones.View, backend.Key) bool
	// Manages is false if the flags of external-dns are known, and exclude a record.
	Manages func(host, recordType string) bool

	NewNames
}

// Updater remembers which changes it has made, and which are open. It survives a reload. The zero value is ready to use. Calls of the
// same method must not overlap.
type Updater struct {
	Shortcut Shortcut

	mu sync.Mutex // it is taken before that of the Shortcut

	targets    causes                // by name
	handled    map[string]*tree.Node // the state of each target at the last call of FollowTargets
	followers  *Followers            // at that time
	hasApplied bool                  // external-dns or the Shortcut has made changes since then

	hosts        causes
	moves        map[string]move // the open ones, by host
	objects      claim.Facts     // at the last call of FollowObjects; nil before that, and before the first synchronization
	version      uint64          // of objects
	synchronized claim.Facts     // the objects of the last synchronization
	caughtUpAt   time.Time       // when external-dns was last seen to synchronize, or to have nothing to do
}

// Name is a host name in a view.
type Name struct{ View, Host string }

// Moved is the result of an update.
type Moved struct {
	Records int  // records that were changed, or whose change failed
	Left    int  // records that were not changed, because external-dns may not own them
	Put     bool // changes were postponed, because their cause changes too often
}

// record identifies an RRset.
type record struct {
	view string
	backend.Key
}

// decided is a result of the rules.
type decided struct {
	decisions map[Name]*policy.Decision
	values    map[record][]string
}

// valuesOf returns a function that returns the values of a name's record with the type and set identifier of a key.
func (d decided) valuesOf(n Name) func(backend.Key) []string {
	return func(k backend.Key) []string {
		return d.values[record{n.View, backend.Key{Name: n.Host, Type: k.Type, SetID: k.SetID}}]
	}
}

// decide applies the rules to the endpoints of some sorted hosts.
func (p *Provider) decide(rules *policy.Policy, parts policy.Parts, endpoints []*endpoint.Endpoint, hosts []string) decided {
	result, _ := parts.Adjust(endpoints, hosts) // the only error is that the existing records are unknown
	d := decided{make(map[Name]*policy.Decision, len(result.Decisions)), make(map[record][]string, len(result.Endpoints))}
	for _, decision := range result.Decisions {
		d.decisions[Name{decision.View, decision.Host}] = &decision
	}
	for _, e := range result.Endpoints {
		view, setID, _ := policy.SplitSetID(rules.Views(), e.SetIdentifier)
		v := p.Zones.Views.ByName[view]
		if v == nil || !zones.IsAddressOrCNAME(e.RecordType) {
			continue
		}
		if !v.Backend.Limits().SetIDs {
			setID = ""
		}
		at := record{view, backend.Key{Name: e.DNSName, Type: e.RecordType, SetID: setID}}
		values := slices.Concat(d.values[at], e.Targets)
		slices.Sort(values)
		d.values[at] = slices.Compact(values)
	}
	return d
}

// withZones returns the rules with some facts, and with what a snapshot has now. It may have zones that external-dns does not see.
func (p *Provider) withZones(rules *policy.Policy, facts policy.Facts, snapshot *zones.Snapshot) policy.Parts {
	p.AddZones(&facts, snapshot)
	covers := facts.Covers
	facts.Covers = func(view, name string) bool { return p.Zones.Views.ByName[view] != nil && covers(view, name) } // the rules may be older
	facts.Published, facts.Unreadable = snapshot.Published, nil
	return rules.InParts(facts)
}

// job has the changes that one cause needs.
type job struct {
	*cause
	why     string
	entries []*write.Entry
	left    []Name // one for each record that is not changed, because external-dns may not own it
}

// add adds the changes that give the existing records of a name the decided values. isFormer reports whether a record has the former ones.
func (j *job) add(p *Provider, n Name, decided func(backend.Key) []string, snapshot *zones.Snapshot, isFormer func(*backend.RRset) bool) {
	v := p.Zones.Views.ByName[n.View]
	for content, old := range snapshot.RRsets(v, n.Host) {
		next := *old
		next.Values = p.Rules.Allowed(v.Name, backend.IsPublic(v.Backend, content.Zone), old.Type, decided(old.Key)) // older rules allow more
		isNew := len(next.Values) > 0 && !slices.Equal(next.Values, old.Values) && next.Values[0] != n.Host
		if !isNew || !slices.Equal(j.due[record{v.Name, old.Key}], old.Values) && !isFormer(old) {
			continue
		}
		// Some backends list the records of a child zone in its parent, too.
		if zone, _ := snapshot.Zoning.ZoneOf(v, old.Name); zone != content.Zone || v.Backend.Limits().Check(zone, next) != nil {
			continue
		}
		if !snapshot.OwnerOf(v, old.Key).IsCertainlyOurs() {
			j.left = append(j.left, n)
			continue
		}
		j.entries = append(j.entries, &write.Entry{View: v, Zone: content.Zone, Key: old.Key, Old: old, New: &next, Unit: old.Name, Why: j.why})
	}
}

// carryOut makes the changes of all jobs that their limits allow, in one call of the gate. listErr is why zones are missing.
func (u *Updater) carryOut(ctx context.Context, p *Provider, jobs []*job, snapshot *zones.Snapshot, listErr error) (Moved, error) {
	var moved Moved
	var entries []*write.Entry
	u.mu.Lock()
	for _, j := range jobs {
		if j.admit(len(j.entries), j.left) {
			entries = append(entries, j.entries...)
		} else {
			moved.Put = true
		}
	}
	u.mu.Unlock()

	err := listErr
	if len(entries) > 0 {
		err = errors.Join(p.Gate(ctx, entries, snapshot, write.FromWebhook), listErr)
	}
	synchronizedAt := p.SynchronizedAt()
	u.mu.Lock()
	defer u.mu.Unlock()
	for _, j := range jobs {
		if j.hasPaid {
			j.end(j.entries, err, synchronizedAt)
		} else {
			j.end(j.entries, listErr, synchronizedAt)
		}
	}
	moved.Records = len(entries)
	return moved, err
}

// NoteSynchronization stores the objects of a synchronization.
func (u *Updater) NoteSynchronization(objects claim.Facts) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.synchronized, u.caughtUpAt = objects, time.Now()
	if u.objects == nil {
		u.objects = objects
	}
	for host, m := range u.moves {
		if u.hosts[host].isOpen() { // external-dns publishes what the object has now
			u.moves[host] = move{m.object, []claim.Facts{objects}}
		}
	}
}

// NoteApplied notes that external-dns has made changes. It reports whether one of them is outdated, although its host counts as published.
func (u *Updater) NoteApplied(planned []*write.Entry) (isOutdated bool) {
	u.noteWritten()
	return u.Shortcut.noteApplied(planned)
}

// noteWritten notes changes that may have been decided before the last change of a target.
func (u *Updater) noteWritten() {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.hasApplied = true
}

// Problems returns what is still undone for the targets, and the number of records that they have left to external-dns.
func (u *Updater) Problems(synchronizedAt time.Time) (all []problem.Problem, left int) {
	u.mu.Lock()
	defer u.mu.Unlock()
	for target, c := range u.targets {
		all, left = append(all, c.problems(target, synchronizedAt)...), left+len(c.left)
	}
	return all, left
}
