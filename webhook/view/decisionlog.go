package view

import (
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spokedns/spokedns/internal/gauge"
	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/view/immediate"
	"github.com/spokedns/spokedns/webhook/view/problem"
	"github.com/spokedns/spokedns/webhook/view/write"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// In each synchronization, external-dns calls Adjust with all records that it requests, and then Apply if it has planned any changes.
// Adjust yields a decision for each name, and refusals of records that cannot be published. Apply yields failures of changes.

// maxLogLines is how many records one call logs separately. Further records are only counted.
const maxLogLines = 100

// hostKey is a name in a view.
type hostKey struct{ view, name string }

func (k hostKey) hash(seed maphash.Seed) uint64 { return maphash.Comparable(seed, k) }

// decisionLog stores the decisions of the last Adjust and the failures of the last Apply. So only changes are logged, and users can query
// the reason for the state of each name (see Knowledge).
type decisionLog struct {
	mu sync.Mutex
	Reasons
	loggedFailures     map[uint64]struct{} // hashes of the failures of the last Apply
	counted            []problem.Problem   // the numbers of held and failing names in the last Adjust
	refused            []problem.Problem   // the numbers of its refusals
	failuresAreCurrent bool                // an Apply has determined the failures since the synchronization started
	warnedOwner        string              // the owner ID in the last warning of warnOfOwner
	lastStart          int64               // of the last round, in Unix time
}

// Reasons explain the state of names. The key of each map is Reasons.HostHash; a collision only gives a name a wrong explanation.
// The maps are replaced, not changed, so that readers need no lock.
type Reasons struct {
	Seed maphash.Seed // never changes

	Decisions         map[uint64]Decision
	ahead             map[uint64]Decision // those that the webhook has made since, without external-dns; only set in a Knowledge
	previousDecisions map[uint64]Decision // names that only the Adjust before the last one had; a second external-dns may request them
	inherited         map[uint64]Decision // those of the former configuration, until the first Adjust; only their age is used
	Rulings           map[uint64]*Ruling  // those of decisions, by their own hash; most names share one
	Refusals          map[uint64]string   // why requested records cannot be published
	Taken             map[uint64]bool     // the refusals of the last Adjust whose situation is Taken
	AwaitsZone        map[uint64]bool     // those that end when a zone can be read again
	LeftToOtherViews  map[uint64]string   // why an internal view omits records without that being a problem
	FailedChanges     map[uint64]string   // why changes of the last Apply failed
}

// HostHash identifies a host name in a view.
func (r *Reasons) HostHash(view, host string) uint64 { return hostKey{view, host}.hash(r.Seed) }

// Decision returns the last decision about a name. If two external-dns instances share the webhook, they take turns, so the names of the
// other instance are in previousDecisions.
func (r *Reasons) Decision(key uint64) (d Decision, decided bool) {
	if d, decided = r.ahead[key]; !decided {
		d, decided = r.Decisions[key]
	}
	if !decided {
		d, decided = r.previousDecisions[key]
	}
	return d, decided
}

// reasonsWith returns the reasons after later decisions, each with its time. An unchanged decision keeps its age.
func reasonsWith(r Reasons, later map[*policy.Decision]time.Time) Reasons {
	r.ahead = make(map[uint64]Decision, len(later))
	for d, at := range later {
		key, next := r.HostHash(d.View, d.Host), Decision{Ruling: newRuling(d), Since: at.Unix()}
		if last, exists := r.Decisions[key]; exists && last.Outcome == next.Outcome {
			next.Since = last.Since
		}
		r.ahead[key] = next
	}
	return r
}

func (l *decisionLog) currentReasons() Reasons {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.Reasons
}

// inherit lets the decisions keep their age that a reload does not change.
func (l *decisionLog) inherit(old *decisionLog) {
	former := old.currentReasons()
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.inherited = former.Decisions; former.Decisions == nil {
		l.inherited = former.inherited
	}
}

// Decision is the last decision about a name.
type Decision struct {
	contentHash uint64 // hash of addRuling and of the objects that request the name
	*Ruling
	Since int64 // when the decision was first made, in Unix time
}

// usualLag is how long external-dns and the webhook can have different versions of an object before that is reported.
const usualLag = time.Minute

// IsUsualLag reports whether a name was only held for a moment at a Unix time, as after every change of its objects.
func (d Decision) IsUsualLag(at int64) bool {
	return d.Ruling != nil && d.IsLagging && at-d.Since < int64(usualLag/time.Second)
}

// Ruling is the part of a decision that many names have in common. It is stored once for all of them.
type Ruling struct {
	Action          policy.Action
	Rule            int    // the index of the rule, or a constant such as policy.NoAddress
	Outcome         string // policy.Decision.Outcome
	Detail          string
	IgnoredSettings []string    // warnings about ignored settings of the objects
	InNoView        string      // policy.Detail.InNoView
	Conflict        string      // policy.Detail.Conflict
	Members         string      // policy.Detail.Members
	Denied          []Denial    // the objects that are not allowed to use the name
	Dropped         []claim.Ref // the objects that a rule excludes
	Defended        []Defense   // the objects that own the name, if others are denied

	IsFailing    bool // see policy.Detail.Failing
	IsSuspicious bool // see policy.Detail.Suspicious
	IsLagging    bool // see policy.Detail.IsLagging
}

// Denies reports whether an object is not allowed to use the name.
func (r *Ruling) Denies(object claim.Ref) bool {
	return slices.ContainsFunc(r.Denied, func(d Denial) bool { return d.Object == object })
}

// Denial is an object that requests a name which belongs to another namespace.
type Denial struct {
	Object  claim.Ref `json:"object"`
	Why     string    `json:"why"`
	ForTeam string    `json:"-"` // Why without the objects of other namespaces
}

// Defense is a request for a name that an object in another namespace owns.
type Defense struct {
	Holder, Requester claim.Ref
	Host              string
}

// hash hashes lists of strings: "a", "bc" and "ab", "c" differ.
type hash struct{ maphash.Hash }

func newHash(seed maphash.Seed) *hash {
	h := &hash{}
	h.SetSeed(seed)
	return h
}

func (h *hash) add(texts ...string) *hash {
	for _, s := range texts {
		_, _ = h.WriteString(s)
		_ = h.WriteByte(0)
	}
	return h
}

// addRuling omits what the target and its members do: a change of these is logged once, and not for each name.
func (h *hash) addRuling(d *policy.Decision) *hash {
	h.add(string(d.Action), d.Target, d.Name)
	if d.Rule == policy.Implied { // its text depends on the host and the objects
		h.add(d.Outcome())
	}
	maphash.WriteComparable(&h.Hash, d.Rule)
	maphash.WriteComparable(&h.Hash, d.Origin)
	if d.Detail == nil {
		return h
	}
	if d.Detail.IsLagging {
		h.add("lagging")
	}
	failing := strings.Replace(d.Detail.Failing, d.Detail.Members, "", 1)
	isOnlyOfTarget := d.Detail.Reason+d.Detail.Conflict+d.Detail.Chosen+failing+d.Detail.Note+d.Detail.InNoView == ""
	if !isOnlyOfTarget {
		h.add(d.Detail.Reason, d.Detail.Conflict, d.Detail.Chosen, failing, d.Detail.Note, d.Detail.InNoView)
	}
	h.add(d.Detail.Ignored...)
	for _, r := range d.Detail.Refused {
		h.add(r.Claim.Ref.String(), r.String())
	}
	for _, ref := range d.Detail.Dropped {
		h.add(ref.String())
	}
	return h
}

func (h *hash) addClaims(d *policy.Decision) *hash {
	for _, c := range d.Claims {
		h.add(c.Kind, c.Namespace, c.Name)
	}
	return h
}

// decisionRound collects the decisions of one Adjust. When the round ends, they replace the decisions in the decisionLog.
type decisionRound struct {
	*decisionLog
	before               Reasons
	start, previousStart int64 // of this round and the last one, in Unix time

	current        map[uint64]Decision
	currentRulings map[uint64]*Ruling
	counts         map[[2]string]int  // number of names, by view and action
	failing        map[string]int     // number of names with a failing health check, by view
	denied         map[string]int     // number of names that an object is not allowed to use, by view
	changed        int                // number of decisions that are new or have changed
	logged         map[slog.Level]int // number of these that are logged; the others must not displace the warnings
}

// newRound returns an empty round for about this number of names.
func (l *decisionLog) newRound(names int) *decisionRound {
	l.mu.Lock()
	defer l.mu.Unlock()
	return &decisionRound{
		decisionLog: l, before: l.Reasons, start: time.Now().Unix(), previousStart: l.lastStart,
		current: make(map[uint64]Decision, max(names, len(l.Decisions))), currentRulings: map[uint64]*Ruling{},
		counts: map[[2]string]int{}, failing: map[string]int{}, denied: map[string]int{}, logged: map[slog.Level]int{},
	}
}

// sharedRuling returns the ruling of a decision. It reuses a ruling with the same hash from this round or the last one.
func (round *decisionRound) sharedRuling(rulingHash uint64, d *policy.Decision) *Ruling {
	if r := round.currentRulings[rulingHash]; r != nil {
		return r
	}
	r := round.before.Rulings[rulingHash]
	if r == nil {
		r = newRuling(d)
	}
	round.currentRulings[rulingHash] = r
	return r
}

// newRuling returns the ruling of a decision.
func newRuling(d *policy.Decision) *Ruling {
	r := &Ruling{Action: d.Action, Rule: d.Rule, Outcome: d.Outcome()}
	if d.Detail == nil {
		return r
	}
	r.Detail = d.Detail.String()
	r.IgnoredSettings = d.Detail.Ignored
	r.InNoView, r.Members = d.Detail.InNoView, d.Detail.Members
	r.Conflict, r.IsFailing = d.Detail.Conflict, d.Detail.Failing != ""
	r.Dropped = slices.Clone(d.Detail.Dropped)
	r.IsSuspicious, r.IsLagging = d.Detail.Suspicious, d.Detail.IsLagging
	for _, refused := range d.Detail.Refused {
		r.Denied = append(r.Denied, Denial{refused.Claim.Ref, refused.String(), refused.ForTeam()})
		if refused.Holder != nil {
			r.Defended = append(r.Defended, Defense{Holder: refused.Holder.Ref, Requester: refused.Claim.Ref, Host: refused.Host})
		}
	}
	return r
}

// add adds decisions, and logs those that are new or have changed.
func (round *decisionRound) add(ctx context.Context, log *slog.Logger, decisions []policy.Decision) {
	debug := log.Enabled(ctx, slog.LevelDebug)
	for i := range decisions {
		d := &decisions[i]
		isNew := round.store(d)
		level := slog.LevelInfo
		if !round.isUsualLag(d) {
			level = levelOf(d)
			round.count(d)
		}
		if !isNew {
			if debug {
				log.DebugContext(ctx, "decision, as before", "decision", d.String())
			}
			continue
		}
		if round.logged[level] < maxLogLines || debug {
			log.Log(ctx, level, "decision", "decision", d.String(), "view", d.View)
			round.logged[level]++
		}
		round.changed++
	}
}

// isUsualLag is Decision.IsUsualLag for a decision of this round.
func (round *decisionRound) isUsualLag(d *policy.Decision) bool {
	return d.Detail != nil && d.Detail.IsLagging && round.current[round.HostHash(d.View, d.Host)].IsUsualLag(round.start)
}

// count counts a decision for the metrics.
func (round *decisionRound) count(d *policy.Decision) {
	round.counts[[2]string{d.View, string(d.Action)}]++
	if d.Detail != nil && d.Detail.Failing != "" {
		round.failing[d.View]++
	}
	if d.Detail != nil && len(d.Detail.Refused) > 0 {
		round.denied[d.View]++
	}
}

// store adds a decision to the round, and reports whether it differs from the last decision about its name, or has become unusual.
func (round *decisionRound) store(d *policy.Decision) (isNew bool) {
	h := newHash(round.Seed)
	rulingHash := h.addRuling(d).Sum64()
	if d.Detail != nil && d.Detail.Members != "" {
		rulingHash ^= maphash.Comparable(round.Seed, [2]string{d.Detail.Members, d.Detail.Failing})
	}
	contentHash := h.addClaims(d).Sum64() // of the ruling and the objects
	latest := Decision{contentHash: contentHash, Ruling: round.sharedRuling(rulingHash, d), Since: round.start}

	key := round.HostHash(d.View, d.Host)
	before, known := round.before.Decision(key)
	isNew = !known || before.contentHash != contentHash
	if !known {
		before = round.before.inherited[key]
	}
	if before.contentHash == contentHash {
		latest.Since = before.Since
	}
	round.current[key] = latest
	return isNew || latest.IsUsualLag(round.previousStart) && !latest.IsUsualLag(round.start)
}

// end stores the decisions in the decisionLog, and their numbers in the metrics.
func (round *decisionRound) end(ctx context.Context, log *slog.Logger, m *Metrics) {
	l := round.decisionLog
	l.mu.Lock()
	defer l.mu.Unlock()
	if shown := round.logged[slog.LevelInfo] + round.logged[slog.LevelWarn]; round.changed > shown {
		log.InfoContext(ctx, "more decisions changed than are shown", "changed", round.changed, "shown", shown, "first", l.Decisions == nil)
	}
	l.previousDecisions = map[uint64]Decision{}
	for key, value := range l.Decisions {
		if _, again := round.current[key]; !again {
			l.previousDecisions[key] = value
		}
	}
	l.Decisions, l.Rulings, l.lastStart, l.inherited = round.current, round.currentRulings, round.start, nil
	zones.Replace(m.decisions, round.counts)
	l.counted = nil
	for key, n := range round.counts {
		if view, action := key[0], policy.Action(key[1]); action == policy.Hold {
			l.counted = append(l.counted, countIn(problem.NamesHeld, view, n, "names are held"))
		}
	}
	for view, n := range round.denied {
		l.counted = append(l.counted, countIn(problem.NamesRefused, view, n, "names are requested by a namespace that may not use them"))
	}
	failing := gauge.NewUpdate(m.failing)
	for view, n := range round.failing {
		failing.Set(float64(n), view)
		l.counted = append(l.counted, countIn(problem.NamesFailing, view, n, "names have a failing address, or no ready endpoints"))
	}
	failing.DeleteOthers()
}

// levelOf returns slog.LevelWarn for decisions that users should check.
func levelOf(d *policy.Decision) slog.Level {
	if d.Action == policy.Hold || hasProblem(d) {
		return slog.LevelWarn
	}
	return slog.LevelInfo
}

func hasProblem(d *policy.Decision) bool {
	if d.Detail == nil {
		return false
	}
	return d.Detail.Reason != "" || d.Detail.Conflict != "" || d.Detail.Failing != "" || d.Detail.InNoView != "" || len(d.Detail.Refused) > 0
}

// logRefusals counts the endpoints that cannot be published. It logs an endpoint unless its reason is the same as in the last call.
func (l *decisionLog) logRefusals(ctx context.Context, log *slog.Logger, m *Metrics, refusals []refusal) {
	l.mu.Lock()
	defer l.mu.Unlock()
	current := make(map[uint64]string, len(refusals))
	l.Taken, l.AwaitsZone = map[uint64]bool{}, map[uint64]bool{}
	for _, r := range refusals {
		key := l.HostHash(r.view.Name, r.key.Name)
		l.Taken[key] = l.Taken[key] || r.isTaken()
		l.AwaitsZone[key] = errors.Is(r.err, errOwnerUnknown) && (current[key] == "" || l.AwaitsZone[key])
		current[key] = JoinReasons(current[key], r.key.Type+": "+r.err.Error())
	}

	counts := map[[2]string]int{}
	changed := 0
	for _, r := range refusals {
		if !errors.Is(r.err, errOwnerUnknown) { // the zone has a problem of its own
			counts[[2]string{r.view.Name, r.label}]++
		}
		if key := l.HostHash(r.view.Name, r.key.Name); current[key] == l.Refusals[key] {
			continue
		}
		changed++
		if changed <= maxLogLines {
			log.WarnContext(ctx, "record not published",
				"view", r.view.Name, "record", r.key.String(), "reason", r.err, "keepsPublished", r.keepsPublished)
		}
	}
	if changed > maxLogLines {
		log.WarnContext(ctx, "more records are not published than are shown", "refused", changed, "shown", maxLogLines)
	}

	// Names that only the previous Adjust had may belong to another external-dns, so they keep their reasons.
	for key, reason := range l.Refusals {
		if _, isOfPreviousAdjust := l.previousDecisions[key]; isOfPreviousAdjust && current[key] == "" {
			current[key] = reason
		}
	}
	l.Refusals, l.refused = current, nil
	for key, n := range counts {
		l.refused = append(l.refused, countIn(problem.RecordsRefused, key[0], n, "records are rejected as "+key[1]))
	}
	zones.Replace(m.refusedNow, counts)
}

// noteUnstorable stores Reasons.LeftToOtherViews.
func (l *decisionLog) noteUnstorable(reasons map[hostKey]string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.LeftToOtherViews = make(map[uint64]string, len(reasons))
	for name, why := range reasons {
		l.LeftToOtherViews[name.hash(l.Seed)] = why
	}
}

// JoinReasons appends another to reasons, unless one of them contains the other.
func JoinReasons(reasons, another string) string {
	switch {
	case strings.Contains(another, reasons):
		return another
	case strings.Contains(reasons, another):
		return reasons
	}
	return reasons + "; " + another
}

// logFailures logs failed changes, and stores them for the explanations of names.
func (l *decisionLog) logFailures(ctx context.Context, log *slog.Logger, entries []*write.Entry, out *write.Outcome) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.noteFailedChanges(entries, out)
	logged := l.logEachFailure(ctx, log, out.Failures)

	// external-dns's whole plan repeats every change that is still needed, so its failures replace the earlier ones. A failover only changes
	// some names, so the earlier failures remain unless no name has one any more.
	earlierFailuresAreObsolete := out.Origin == write.FromPlan || len(l.FailedChanges) == 0
	if earlierFailuresAreObsolete {
		l.loggedFailures = logged
	}
	if out.Origin == write.FromPlan || len(out.Failures) > 0 {
		l.failuresAreCurrent = true
	}
}

// logEachFailure logs failures, and returns their hashes. It uses level debug for repeated failures, for outages, and for changes that only
// failed together with another one. The caller must hold mu.
func (l *decisionLog) logEachFailure(ctx context.Context, log *slog.Logger, failures []*write.Failure) map[uint64]struct{} {
	current := make(map[uint64]struct{}, len(failures))
	changed := 0
	for _, f := range failures {
		record := f.Entry.Key.String()
		key := newHash(l.Seed).add(f.ViewName(), f.Entry.Op(), record, f.Kind.String()).Sum64()
		current[key] = struct{}{}
		level := slog.LevelWarn
		_, wasLogged := l.loggedFailures[key]
		if wasLogged || backend.IsOutage(f.Err) || errors.Is(f.Err, write.ErrCompanion) {
			level = slog.LevelDebug
		} else {
			changed++
			if changed > maxLogLines {
				continue
			}
		}
		log.Log(ctx, level, "change failed", "view", f.ViewName(), "zone", f.Entry.Zone, "op", f.Entry.Op(),
			"record", record, "kind", f.Kind.String(), "error", f.Err)
	}
	if changed > maxLogLines {
		log.WarnContext(ctx, "more changes failed than are shown", "failed", changed, "shown", maxLogLines)
	}
	return current
}

// noteFailedChanges stores why the changes of each name have failed. The unit of a change is its host name, also for an ownership record.
// The caller must hold mu.
func (l *decisionLog) noteFailedChanges(attempted []*write.Entry, out *write.Outcome) {
	earlier := l.FailedChanges
	l.FailedChanges = make(map[uint64]string, out.Missing())
	if out.Origin != write.FromPlan && len(earlier) > 0 { // the names that were not attempted now keep their failures
		maps.Copy(l.FailedChanges, earlier)
		for _, x := range attempted {
			delete(l.FailedChanges, l.HostHash(x.View.Name, x.Unit))
		}
	}
	reasons := map[uint64][]string{}
	for x, why := range out.Reasons() {
		if x.View != nil {
			key := l.HostHash(x.View.Name, x.Unit)
			reasons[key] = append(reasons[key], why)
		}
	}
	for key, all := range reasons {
		slices.Sort(all) // another order would be news in each synchronization
		for _, why := range all {
			l.FailedChanges[key] = JoinReasons(l.FailedChanges[key], why)
		}
	}
}

// synchronizationStarted removes the failures of the last Apply, if external-dns has not requested any change since.
func (l *decisionLog) synchronizationStarted() (areFailuresObsolete bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	areFailuresObsolete, l.failuresAreCurrent = !l.failuresAreCurrent, false
	if areFailuresObsolete {
		l.FailedChanges = nil
	}
	return areFailuresObsolete
}

// problems counts the names with problems in the last Adjust.
func (l *decisionLog) problems() []problem.Problem {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Concat(l.counted, l.refused)
}

// countIn returns a problem that counts the names or records of a view.
func countIn(kind problem.Kind, view string, count int, what string) problem.Problem {
	if view == "" {
		return problem.Problem{Kind: kind, Message: fmt.Sprintf("%d %s, because they are invalid", count, what)}
	}
	return problem.Problem{Kind: kind, View: view, Message: fmt.Sprintf("view %s: %d %s", view, count, what)}
}

// warnOfOwner warns if external-dns has another owner ID than the configured one, and changes names that have a site's public address. When
// that address changes, the webhook would not update these names, because it would not know that external-dns owns them.
func (l *decisionLog) warnOfOwner(
	ctx context.Context, log *slog.Logger, r ownership.Registry, entries []*write.Entry, followers *immediate.Followers,
) {
	owner, names := "", map[immediate.Name]bool{}
	for _, x := range entries {
		if x.Owner != "" && x.View != nil && r.IsOtherOwner(x.Owner) {
			owner, names[immediate.Name{View: x.View.Name, Host: x.Unit}] = x.Owner, true
		}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if owner == "" || owner == l.warnedOwner || followers.Where(func(n immediate.Name) bool { return names[n] }).IsEmpty() {
		return
	}
	l.warnedOwner = owner
	log.WarnContext(ctx, "externalDNS.txtOwnerID differs from external-dns's --txt-owner-id. "+
		"Set externalDNS.txtOwnerID to the value in owner, and do not change external-dns's flag. "+
		"Until then, a changed site address is published only at external-dns's next synchronization", "owner", l.warnedOwner)
}
