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
// the reason for the state of each name (see Name).
type decisionLog struct {
	mu sync.Mutex
	reasons
	loggedFailures     map[uint64]struct{} // hashes of the failures of the last Apply
	counted            []problem.Problem   // the numbers of held and failing names in the last Adjust
	refused            []problem.Problem   // the numbers of its refusals
	failuresAreCurrent bool                // an Apply has determined the failures since the synchronization started
	warnedOwner        string              // the owner ID in the last warning of warnOfOwner
	lastStart          int64               // of the last round, in Unix time
}

// reasons explain the state of names. The key of each map is reasons.hostHash; a collision only gives a name a wrong explanation.
// The maps are replaced, not changed, so that readers need no lock.
type reasons struct {
	seed maphash.Seed // never changes

	decisions         map[uint64]decision
	previousDecisions map[uint64]decision // names that only the Adjust before the last one had; a second external-dns may request them
	rulings           map[uint64]*ruling  // those of decisions, by their own hash; most names share one
	refusals          map[uint64]string   // why requested records cannot be published
	taken             map[uint64]bool     // the refusals of the last Adjust whose situation is Taken
	failedChanges     map[uint64]string   // why changes of the last Apply failed
}

// hostHash identifies a host name in a view.
func (r *reasons) hostHash(view, host string) uint64 { return hostKey{view, host}.hash(r.seed) }

// decision returns the last decision about a name. If two external-dns instances share the webhook, they take turns, so the names of the
// other instance are in previousDecisions.
func (r *reasons) decision(key uint64) (d decision, decided bool) {
	d, decided = r.decisions[key]
	if !decided {
		d, decided = r.previousDecisions[key]
	}
	return d, decided
}

func (l *decisionLog) currentReasons() reasons {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.reasons
}

// decision is the last decision about a name.
type decision struct {
	contentHash uint64 // hash of the ruling and of the objects that request the name
	*ruling
	since int64 // when the decision was first made, in Unix time
}

// usualLag is how long external-dns and the webhook can have different versions of an object before that is reported.
const usualLag = time.Minute

// isUsualLag reports whether a name was only held for a moment at a Unix time, as after every change of its objects.
func (d decision) isUsualLag(at int64) bool {
	return d.ruling != nil && d.isLagging && at-d.since < int64(usualLag/time.Second)
}

// ruling is the part of a decision that many names have in common. It is stored once for all of them.
type ruling struct {
	action          policy.Action
	rule            int    // the index of the rule, or a constant such as policy.NoAddress
	outcome         string // policy.Decision.Outcome
	detail          string
	ignoredSettings []string    // warnings about ignored settings of the objects
	inNoView        string      // policy.Detail.InNoView
	conflict        string      // policy.Detail.Conflict
	denied          []Denial    // the objects that are not allowed to use the name
	dropped         []claim.Ref // the objects that a rule excludes
	defended        []defense   // the objects that own the name, if others are denied

	isFailing    bool // see policy.Detail.Failing
	isSuspicious bool // see policy.Detail.Suspicious
	isPaused     bool // see policy.Detail.Paused
	isLagging    bool // see policy.Detail.IsLagging
}

func (r *ruling) denies(object claim.Ref) bool {
	return slices.ContainsFunc(r.denied, func(d Denial) bool { return d.Object == object })
}

// defense is a request for a name that an object in another namespace owns.
type defense struct {
	holder, requester claim.Ref
	host              string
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

func (h *hash) addRuling(d *policy.Decision) *hash {
	h.add(string(d.Action), d.Target)
	maphash.WriteComparable(&h.Hash, d.Rule)
	if d.Detail != nil {
		maphash.WriteComparable(&h.Hash, d.Detail.IsLagging)
		h.add(d.Detail.Reason, d.Detail.Conflict, d.Detail.Chosen, d.Detail.Failing, d.Detail.Note, d.Detail.InNoView).add(d.Detail.Ignored...)
		for _, r := range d.Detail.Refused {
			h.add(r.Claim.Ref.String(), r.String())
		}
		for _, ref := range d.Detail.Dropped {
			h.add(ref.String())
		}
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
	before               reasons
	start, previousStart int64 // of this round and the last one, in Unix time

	current        map[uint64]decision
	currentRulings map[uint64]*ruling
	counts         map[[2]string]int  // number of names, by view and action
	failing        map[string]int     // number of names with a failing health check, by view
	changed        int                // number of decisions that are new or have changed
	logged         map[slog.Level]int // number of these that are logged; the others must not displace the warnings
}

// newRound returns an empty round for about this number of names.
func (l *decisionLog) newRound(names int) *decisionRound {
	l.mu.Lock()
	defer l.mu.Unlock()
	return &decisionRound{
		decisionLog: l, before: l.reasons, start: time.Now().Unix(), previousStart: l.lastStart,
		current: make(map[uint64]decision, max(names, len(l.decisions))), currentRulings: map[uint64]*ruling{},
		counts: map[[2]string]int{}, failing: map[string]int{}, logged: map[slog.Level]int{},
	}
}

// sharedRuling returns the ruling of a decision. It reuses a ruling with the same hash from this round or the last one.
func (round *decisionRound) sharedRuling(rulingHash uint64, d *policy.Decision) *ruling {
	if r := round.currentRulings[rulingHash]; r != nil {
		return r
	}
	r := round.before.rulings[rulingHash]
	if r == nil {
		r = newRuling(d)
	}
	round.currentRulings[rulingHash] = r
	return r
}

// newRuling returns the ruling of a decision.
func newRuling(d *policy.Decision) *ruling {
	r := &ruling{action: d.Action, rule: d.Rule, outcome: d.Outcome()}
	if d.Detail == nil {
		return r
	}
	r.detail = d.Detail.String()
	r.ignoredSettings = d.Detail.Ignored
	r.inNoView = d.Detail.InNoView
	r.conflict, r.isFailing = d.Detail.Conflict, d.Detail.Failing != ""
	r.dropped = slices.Clone(d.Detail.Dropped)
	r.isSuspicious, r.isPaused, r.isLagging = d.Detail.Suspicious, d.Detail.Paused, d.Detail.IsLagging
	for _, refused := range d.Detail.Refused {
		r.denied = append(r.denied, Denial{refused.Claim.Ref, refused.String()})
		if refused.Holder != nil {
			r.defended = append(r.defended, defense{holder: refused.Holder.Ref, requester: refused.Claim.Ref, host: refused.Host})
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

// isUsualLag is decision.isUsualLag for a decision of this round.
func (round *decisionRound) isUsualLag(d *policy.Decision) bool {
	return d.Detail != nil && d.Detail.IsLagging && round.current[round.hostHash(d.View, d.Host)].isUsualLag(round.start)
}

// count counts a decision for the metrics.
func (round *decisionRound) count(d *policy.Decision) {
	round.counts[[2]string{d.View, string(d.Action)}]++
	if d.Detail != nil && d.Detail.Failing != "" {
		round.failing[d.View]++
	}
}

// store adds a decision to the round, and reports whether it differs from the last decision about its name, or has become unusual.
func (round *decisionRound) store(d *policy.Decision) (isNew bool) {
	h := newHash(round.seed)
	rulingHash := h.addRuling(d).Sum64()
	contentHash := h.addClaims(d).Sum64() // of the ruling and the objects
	latest := decision{contentHash: contentHash, ruling: round.sharedRuling(rulingHash, d), since: round.start}

	key := round.hostHash(d.View, d.Host)
	before, known := round.before.decision(key)
	isNew = !known || before.contentHash != contentHash
	if !isNew {
		latest.since = before.since
	}
	round.current[key] = latest
	return isNew || latest.isUsualLag(round.previousStart) && !latest.isUsualLag(round.start)
}

// end stores the decisions in the decisionLog, and their numbers in the metrics.
func (round *decisionRound) end(ctx context.Context, log *slog.Logger, m *Metrics) {
	l := round.decisionLog
	l.mu.Lock()
	defer l.mu.Unlock()
	if shown := round.logged[slog.LevelInfo] + round.logged[slog.LevelWarn]; round.changed > shown {
		log.InfoContext(ctx, "more decisions changed than are shown", "changed", round.changed, "shown", shown, "first", l.decisions == nil)
	}
	l.previousDecisions = map[uint64]decision{}
	for key, value := range l.decisions {
		if _, again := round.current[key]; !again {
			l.previousDecisions[key] = value
		}
	}
	l.decisions, l.rulings, l.lastStart = round.current, round.currentRulings, round.start
	zones.Replace(m.decisions, round.counts)
	l.counted = nil
	for key, n := range round.counts {
		if view, action := key[0], policy.Action(key[1]); action == policy.Hold {
			l.counted = append(l.counted, countIn(problem.NamesHeld, view, n, "names are held"))
		}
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
	l.taken = map[uint64]bool{}
	for _, r := range refusals {
		key := l.hostHash(r.view.Name, r.key.Name)
		l.taken[key] = l.taken[key] || r.situation() == Taken
		current[key] = joinReasons(current[key], r.key.Type+": "+r.err.Error())
	}

	counts := map[[2]string]int{}
	changed := 0
	for _, r := range refusals {
		counts[[2]string{r.view.Name, r.label}]++
		if key := l.hostHash(r.view.Name, r.key.Name); current[key] == l.refusals[key] {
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
	for key, reason := range l.refusals {
		if _, isOfPreviousAdjust := l.previousDecisions[key]; isOfPreviousAdjust && current[key] == "" {
			current[key] = reason
		}
	}
	l.refusals, l.refused = current, nil
	for key, n := range counts {
		l.refused = append(l.refused, countIn(problem.RecordsRefused, key[0], n, "records are rejected as "+key[1]))
	}
	zones.Replace(m.refusedNow, counts)
}

// joinReasons appends another to reasons, unless one of them contains the other.
func joinReasons(reasons, another string) string {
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
	earlierFailuresAreObsolete := out.Origin == write.FromPlan || len(l.failedChanges) == 0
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
		key := newHash(l.seed).add(f.ViewName(), f.Entry.Op(), record, f.Kind.String()).Sum64()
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
	earlier := l.failedChanges
	l.failedChanges = make(map[uint64]string, out.Missing())
	if out.Origin != write.FromPlan && len(earlier) > 0 { // the names that were not attempted now keep their failures
		maps.Copy(l.failedChanges, earlier)
		for _, x := range attempted {
			delete(l.failedChanges, l.hostHash(x.View.Name, x.Unit))
		}
	}
	for x, why := range out.Reasons() {
		if x.View != nil {
			key := l.hostHash(x.View.Name, x.Unit)
			l.failedChanges[key] = joinReasons(l.failedChanges[key], why)
		}
	}
}

// synchronizationStarted removes the failures of the last Apply, if external-dns has not requested any change since.
func (l *decisionLog) synchronizationStarted() (areFailuresObsolete bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	areFailuresObsolete, l.failuresAreCurrent = !l.failuresAreCurrent, false
	if areFailuresObsolete {
		l.failedChanges = nil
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
	return problem.Problem{Kind: kind, View: view, Message: fmt.Sprintf("view %s: %d %s", view, count, what)}
}

// warnOfOwner warns if external-dns has another owner ID than the configured one, and changes names that have a site's public address. When
// that address changes, the webhook would not update these names, because it would not know that external-dns owns them.
func (l *decisionLog) warnOfOwner(
	ctx context.Context, log *slog.Logger, r ownership.Registry, entries []*write.Entry, siteNames siteTargets,
) {
	i := slices.IndexFunc(entries, func(x *write.Entry) bool {
		if x.Owner == "" || x.View == nil {
			return false
		}
		return r.IsOtherOwner(x.Owner) && siteNames[hostKey{x.View.Name, x.Unit}] != ""
	})
	if i < 0 {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.warnedOwner == entries[i].Owner {
		return
	}
	l.warnedOwner = entries[i].Owner
	log.WarnContext(ctx, "externalDNS.txtOwnerID differs from external-dns's --txt-owner-id. "+
		"Set externalDNS.txtOwnerID to the value in owner, and do not change external-dns's flag. "+
		"Until then, a changed site address is published only at external-dns's next synchronization", "owner", l.warnedOwner)
}
