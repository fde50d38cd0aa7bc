package immediate

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/tree"
	"github.com/spokedns/spokedns/webhook/view/problem"
	"github.com/spokedns/spokedns/webhook/view/write"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

const (
	// MaxPostponement is how long a synchronization may wait if it has nothing to publish.
	MaxPostponement = 10 * time.Second
	// maxHosts is how many hosts may change together. A synchronization handles more just as fast.
	maxHosts = 2000
	// requestInterval is the time after a write in which a service with a rate limit gets no new name. external-dns writes no more often.
	requestInterval = time.Second
)

// Shortcut creates new names before external-dns requests them, and knows which changes of objects need no synchronization.
//
// external-dns stays the authority. A created name counts as reported until external-dns really reports it. If it omits the name instead,
// the Shortcut deletes it and turns itself off. The zero value is ready to use.
type Shortcut struct {
	mu sync.Mutex

	objects  claim.Facts   // those that were last examined
	examined uint64        // their version
	left     uint64        // the last version with a change that is left to external-dns
	next     chan struct{} // closed when examined is set; nil if no caller waits

	hosts     map[string]*ahead
	omitted   map[string]*ahead // the hosts that have turned it off
	applies   int               // how often external-dns has made changes
	writtenAt time.Time         // of its last changes, or those of external-dns
}

// ahead is a host whose records need no change for a version of its object that external-dns may not have reported yet.
type ahead struct {
	object *claim.Claim // nil if no object requests the host
	at     time.Time

	decisions []policy.Decision // nil once a synchronization has decided about this version
	rules     *policy.Policy    // they and targets have led to the decisions
	targets   *tree.Tree
	isSeen    bool // a synchronization has had this version
	isLate    bool // external-dns has reported a former version in the last one

	creation    *creation // nil unless the Shortcut has created the host
	createdIn   []string  // the views in which it has, and external-dns has not confirmed that
	isConfirmed bool
	omissions   int
	isUnwanted  bool // external-dns omits the host, and it is not deleted yet
}

func (a *ahead) awaitsConfirmation() bool { return a.creation != nil && !a.isConfirmed }

// creation is a write that creates some hosts.
type creation struct {
	done      chan struct{}
	endedAt   time.Time // zero until done is closed
	hasFailed bool
}

func (a *ahead) isPublished() bool {
	return a.creation == nil || !a.creation.endedAt.IsZero() && !a.creation.hasFailed
}

// publish examines the hosts that have changed since its last call, and returns the number of records that it has tried to create.
func (s *Shortcut) publish(ctx context.Context, p *Provider, version uint64, objects claim.Facts) (created int, err error) {
	s.mu.Lock()
	before, applies := s.objects, s.applies
	e := &examination{
		Provider: p, objects: objects, mayRequest: time.Since(s.writtenAt) >= requestInterval,
		wasCreated: func(host string) bool { return s.createdFor(host) != nil },
	}
	isOff := before == nil || len(s.omitted) > 0
	s.mu.Unlock()

	if isOff || p.WhyUnready() != "" {
		s.leaveAll(version, objects)
		return 0, nil
	}
	hosts := slices.Sorted(claim.ChangedHosts(before, objects))
	if len(hosts) > 0 && len(hosts) <= maxHosts {
		if e.snapshot, err = p.recentZones(ctx); err == nil {
			e.examine(ctx, hosts)
		}
	}
	running := s.store(version, hosts, e, applies)
	if running == nil {
		return 0, nil // a synchronization reports zones that cannot be read
	}
	hasFailed := true // also after a panic
	defer func() { s.finish(running, hasFailed) }()
	created, err = len(e.creations), p.Create(ctx, e.creations, e.snapshot)
	hasFailed = err != nil
	return created, err
}

// leaveAll leaves all changes to external-dns.
func (s *Shortcut) leaveAll(version uint64, objects claim.Facts) {
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.hosts, func(host string, a *ahead) bool { return !a.isCurrent(host, objects) })
	s.noteExamined(version, objects, version == s.examined)
}

func (a *ahead) isCurrent(host string, objects claim.Facts) bool {
	c, isAlone := requesterOf(objects, host)
	return isAlone && c == a.object
}

// noteExamined wakes the callers of NeedsNoSynchronization. The caller must hold mu.
func (s *Shortcut) noteExamined(version uint64, objects claim.Facts, isPublished bool) {
	if s.objects, s.examined = objects, version; !isPublished {
		s.left = version
	}
	if s.next != nil {
		close(s.next)
		s.next = nil
	}
}

// store stores the result of an examination that has begun after a number of applies. It returns the write that must follow, or nil.
func (s *Shortcut) store(version uint64, hosts []string, e *examination, applies int) *creation {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.hosts == nil {
		s.hosts = map[string]*ahead{}
	}
	if s.applies != applies { // the examination has not seen those changes
		e.ahead, e.creations = nil, nil
	}
	for _, host := range hosts {
		former, next := s.hosts[host], e.ahead[host]
		if next == nil {
			delete(s.hosts, host)
			continue
		}
		if s.hosts[host] = next; former != nil && next.decisions != nil {
			next.creation, next.createdIn, next.isConfirmed = former.creation, former.createdIn, former.isConfirmed
		}
	}
	s.noteExamined(version, e.objects, len(e.ahead) == len(hosts))
	if len(e.creations) == 0 {
		return nil
	}
	running := &creation{done: make(chan struct{})}
	for _, x := range e.creations {
		a := s.hosts[x.Unit]
		if a.isConfirmed {
			a.createdIn = nil
		}
		a.creation, a.createdIn, a.isConfirmed = running, append(slices.Clip(a.createdIn), x.View.Name), false
	}
	return running
}

func (s *Shortcut) finish(c *creation, hasFailed bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	c.endedAt, c.hasFailed = time.Now(), hasFailed
	s.writtenAt = c.endedAt
	close(c.done)
}

// createdFor returns the object for which a host was created since the last synchronizations, or nil.
func (s *Shortcut) createdFor(host string) *claim.Claim {
	s.mu.Lock()
	defer s.mu.Unlock()
	if a := s.hosts[host]; a != nil && a.creation != nil {
		return a.object
	}
	return nil
}

// NeedsNoSynchronization reports whether all changes between two versions of the objects are published. It waits until they have been
// examined, and returns false if ctx ends first.
func (s *Shortcut) NeedsNoSynchronization(ctx context.Context, synchronized, current uint64) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	for s.examined < current && ctx.Err() == nil {
		if s.next == nil {
			s.next = make(chan struct{})
		}
		next := s.next
		s.mu.Unlock()
		select {
		case <-next:
		case <-ctx.Done():
		}
		s.mu.Lock()
	}
	for _, a := range s.hosts {
		if a.awaitsConfirmation() && (a.omissions > 0 || a.creation.hasFailed) {
			return false
		}
	}
	return s.examined >= current && s.left <= synchronized
}

// IsAhead reports whether something is published that external-dns has not reported yet.
func (s *Shortcut) IsAhead() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, a := range s.hosts {
		if a.awaitsConfirmation() || a.isLate {
			return true
		}
	}
	return false
}

// Published returns the hosts that are published for a version of their object that external-dns may not have reported, and the decisions
// that no synchronization has made yet, each with its time.
func (s *Shortcut) Published() (objects map[string]*claim.Claim, decisions map[*policy.Decision]time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	objects, decisions = map[string]*claim.Claim{}, map[*policy.Decision]time.Time{}
	for host, a := range s.hosts {
		if a.isPublished() {
			objects[host] = a.object
		}
		for i := range a.decisions {
			decisions[&a.decisions[i]] = a.at
		}
	}
	return objects, decisions
}

// followers returns the names that follow a target by a decision that no synchronization has made yet, and all hosts with such decisions.
func (s *Shortcut) followers(p *Provider) (groups []group, isDecided map[string]bool) {
	type kind struct {
		rules   *policy.Policy
		targets *tree.Tree
		target  string
	}
	objects, names, endpoints := p.Objects(), map[kind][]Name{}, map[kind]map[string][]*endpoint.Endpoint{}
	isDecided = map[string]bool{}
	s.mu.Lock()
	for host, a := range s.hosts {
		if a.decisions == nil || !a.isCurrent(host, objects) {
			continue
		}
		isDecided[host] = true
		for _, d := range a.decisions {
			if k := (kind{a.rules, a.targets, d.Follows}); d.Follows != "" {
				if names[k] = append(names[k], Name{d.View, host}); endpoints[k] == nil {
					endpoints[k] = map[string][]*endpoint.Endpoint{}
				}
				endpoints[k][host] = endpointsOf(a.object, host)
			}
		}
	}
	s.mu.Unlock()
	for k := range names {
		all := slices.Concat(slices.Collect(maps.Values(endpoints[k]))...)
		in := &Input{k.rules, p.Facts(objects), func([]string) []*endpoint.Endpoint { return all }}
		in.Facts.Targets = k.targets
		groups = append(groups, group{Input: in, target: k.target, names: names[k], isCompact: true, isAhead: true})
	}
	return groups, isDecided
}

// Withdraw deletes the created names that external-dns omits.
func (s *Shortcut) Withdraw(ctx context.Context, p *Provider) error {
	s.mu.Lock()
	unwanted := maps.Clone(s.omitted)
	maps.DeleteFunc(unwanted, func(_ string, a *ahead) bool { return !a.isUnwanted })
	s.mu.Unlock()
	if len(unwanted) == 0 {
		return nil
	}
	snapshot, err := p.Zones.Current(ctx)
	if err != nil {
		return err
	}
	var deletions []*write.Entry
	for host, a := range unwanted {
		deletions = append(deletions, p.deletionsOf(host, a, snapshot)...)
	}
	if len(deletions) > 0 {
		if err := p.Gate(ctx, deletions, snapshot, write.FromWebhook); err != nil {
			return err
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for host, a := range unwanted {
		a.isUnwanted = a.isUnwanted && !p.knowsRecordsOf(host, snapshot)
	}
	return nil
}

// AwaitCreations waits for the running writes that create the hosts of some changes of external-dns.
func (s *Shortcut) AwaitCreations(ctx context.Context, planned []*write.Entry) {
	running := map[*creation]bool{}
	s.mu.Lock()
	for _, x := range planned {
		if a := s.hosts[x.Unit]; a != nil && a.creation != nil {
			running[a.creation] = true
		}
	}
	s.mu.Unlock()
	for c := range running {
		select {
		case <-c.done:
		case <-ctx.Done():
		}
	}
}

// WithoutCreated removes the creations that external-dns has only planned because it had read the zones before the Shortcut wrote them.
// areSame is false if it wants other values.
func (s *Shortcut) WithoutCreated(planned []*write.Entry, snapshot *zones.Snapshot) (rest []*write.Entry, areSame bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	areSame = true
	rest = slices.DeleteFunc(planned, func(x *write.Entry) bool {
		if a := s.hosts[x.Unit]; a == nil || a.creation == nil || !a.isPublished() || x.Old != nil || x.Refused != nil {
			return false
		}
		existing := snapshot.RRset(x.View, x.Key)
		areSame = areSame && (existing == nil || existing.Same(x.New))
		return existing != nil
	})
	return rest, areSame
}

// noteApplied notes changes of external-dns, and reports whether one is from a former version of a host that counts as published.
func (s *Shortcut) noteApplied(planned []*write.Entry) (isOutdated bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.applies++
	s.writtenAt = time.Now()
	return slices.ContainsFunc(planned, func(x *write.Entry) bool { return s.hosts[x.Unit] != nil && !s.hosts[x.Unit].isSeen })
}

// Problems returns a problem if the Shortcut has turned itself off.
func (s *Shortcut) Problems() []problem.Problem {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.omitted) == 0 {
		return nil
	}
	host := slices.Min(slices.Collect(maps.Keys(s.omitted)))
	return []problem.Problem{{
		Kind: problem.NameOmitted, Fix: "check that external-dns reads this object, and then restart the pod",
		Message: fmt.Sprintf("new names wait for a synchronization, because external-dns omits %s of %s, although its flags select that. "+
			"The webhook had created the name, and deletes it again", host, s.omitted[host].object),
	}}
}
