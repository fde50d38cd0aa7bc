package simulation

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/internal/publishing/zones"
	"github.com/spokedns/spokedns/webhook/ownership"
	"github.com/spokedns/spokedns/webhook/view"
)

// property is something that must be true in every history, apart from the exceptions. docs/design/simulation.md describes each one.
type property string

const (
	noGap           property = "no gap"
	noLeak          property = "no leak"
	inAddresses     property = "no address outside addresses"
	noMemory        property = "no memory"
	independence    property = "views are independent"
	noEffect        property = "excluded objects have no effect"
	addressOnly     property = "an address changes nothing else"
	ownershipIntact property = "ownership is complete"
	agreement       property = "the webhook agrees with external-dns"
	truthful        property = "explain tells the truth"
	settles         property = "a new webhook settles"
	deadRemoved     property = "a dead address is removed"
	nothingNew      property = "unknown publishes nothing new"
	excludedWins    property = "excluded wins"
	keepsNamespace  property = "a name stays with its namespace"
)

// violated reports the violation of a property for a name, unless an exception applies. The caller must hold mu.
func (r *run) violated(p property, at name, format string, args ...any) {
	if r.exception(p, at) == "" {
		r.fail(p, "after step %d, at %v, %s on server %d %s", r.now, r.elapsed().Round(time.Second), at.host, at.server,
			fmt.Sprintf(format, args...))
	}
}

// recent returns the moments that the webhook or external-dns may still treat as current.
func (r *run) recent() []moment { return r.moments[r.seen : r.now+1] }

// unprocessedMoments returns the moments after the last one that the webhook and external-dns have certainly processed.
func (r *run) unprocessedMoments() []moment { return r.recent()[1:] }

// allows reports whether a name has a value in a settled state of the moment.
func (m moment) allows(at name, value string) bool {
	return slices.Contains(m.actual.records[at].values(), value) || slices.Contains(m.wanted.records[at].values(), value)
}

// checkChange checks a change of a name by the webhook. The caller must hold mu.
func (r *run) checkChange(at name, before, after records) {
	unwanted := func(m moment) bool { return !m.wants(at) || r.isOfFormerSibling(m, at, before) }
	allowed := func(value string) bool { return r.moments[r.now].config.allows(at.server, value) }
	hadAllowed := before.hasAddress() && slices.ContainsFunc(before.values(), allowed)
	if hadAllowed && !after.hasAddress() && !slices.ContainsFunc(r.recent(), unwanted) {
		r.violated(noGap, at, "has lost its records %v", before)
	}

	for _, value := range after.values() {
		allows := func(m moment) bool { return m.allows(at, value) }
		if !slices.Contains(before.values(), value) && !slices.ContainsFunc(r.moments[:r.now+1], allows) {
			r.violated(noLeak, at, "has %s, which it has in no settled state so far", value)
		}
		// A write that began before a reload can end after it.
		current := r.moments[r.now]
		begunBefore := current.Reload != nil && r.elapsed()-current.start < time.Second && r.moments[r.now-1].config.allows(at.server, value)
		if !slices.Contains(before.values(), value) && !allowed(value) && !begunBefore {
			r.fail(inAddresses, "after step %d, %s on server %d has got %s", r.now, at.host, at.server, value) // without exceptions
		}
	}
}

// allows reports whether the view on a server allows a value. It only supports the values that occur in histories.
func (c configuration) allows(server int, value string) bool {
	i := slices.IndexFunc(c.Views, func(v viewSettings) bool { return v.Server == server })
	addr, err := netip.ParseAddr(value)
	if i < 0 || c.Views[i].Addresses == nil || err != nil {
		return true
	}
	return slices.ContainsFunc(c.Views[i].Addresses, func(allowed string) bool {
		isPrivate := strings.HasPrefix(value, "10.")
		switch allowed {
		case "private":
			return isPrivate
		case "public":
			return !isPrivate
		}
		return netip.MustParsePrefix(allowed).Contains(addr)
	})
}

// outsideAddresses returns a value of the webhook's records at a name that its view does not allow now, or "".
func (r *run) outsideAddresses(at name) string {
	for _, value := range r.network.servers[at.server].records().at(at.host).values() {
		if !r.moments[r.now].config.allows(at.server, value) {
			return value
		}
	}
	return ""
}

// checkAfterStep checks what must be true whenever no request is in progress.
func (r *run) checkAfterStep() {
	leader := r.leader()
	standby := leader.PageSource().Health().Standby != ""
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, s := range r.network.servers {
		r.checkOwnership(s.number, s.records())
	}

	current := r.moments[r.now]
	for _, at := range namesIn(current.config, r.hosts) {
		explained := leader.explain(current.config, at.server, at.host)
		if standby || current.faults[fault{serverDown, strconv.Itoa(at.server)}] || r.wasJustRestored(at.server) {
			continue
		}
		r.checkExcluded(at, explained)
		r.checkNamespace(at, explained)
		if explained.State == view.Published {
			r.checkPublished(at, explained)
		}
	}
}

// wasJustRestored reports whether the webhook may not have read the zones of a server since they were restored.
func (r *run) wasJustRestored(server int) bool {
	return slices.ContainsFunc(r.unprocessedMoments(), func(m moment) bool { return m.Restore != nil && m.Restore.Server == server })
}

func (r *run) checkOwnership(server int, all records) {
	if r.Installation.NoRegistry {
		return
	}
	described := map[backend.Key]bool{}
	for _, host := range r.hosts {
		for _, record := range all.at(host) {
			key := backend.Key{Name: r.registry.TextName(host, record.Type), Type: "TXT", SetID: record.SetID}
			described[key] = true
			if !slices.ContainsFunc(all, func(other backend.RRset) bool { return other.Key == key }) {
				r.violated(ownershipIntact, name{server, host}, "has no ownership record for %v", records{record})
			}
		}
	}

	for _, record := range all {
		if ownership.Noted(record.Type, record.Values) && !described[record.Key] {
			r.violated(ownershipIntact, name{server, record.Name}, "is an ownership record without its record")
		}
	}

	for _, f := range r.foreign {
		isUnchanged := func(record backend.RRset) bool {
			return record.Key == backend.Key{Name: f.Host, Type: f.Type} && slices.Equal(record.Values, []string{f.Value})
		}
		if f.Server == server && !slices.ContainsFunc(all, isUnchanged) {
			r.fail(ownershipIntact, "after step %d, the record %s of another program was changed", r.now, compact(f))
		}
	}
}

// checkPublished checks a name that explain reports as published.
func (r *run) checkPublished(at name, explained view.Name) {
	actual := r.network.servers[at.server].records().at(at.host)
	var shown records
	for _, record := range explained.Records {
		shown = append(shown, backend.RRset{Key: backend.Key{Name: at.host, Type: record.Type}, Values: record.Values})
	}
	// explain shows the last listing, which follows a change within a synchronization.
	listed := r.elapsed()-r.changedAt > r.reactionTime() && r.seen == r.now
	if listed && !slices.Equal(shown.at(at.host).values(), actual.values()) {
		r.violated(truthful, at, "is reported as published with %v, but has %v", shown.values(), actual)
	}

	outdated := func(value string) bool {
		return !slices.ContainsFunc(r.recent(), func(m moment) bool { return m.allows(at, value) })
	}
	current := r.moments[r.now]
	mayBeIncomplete := r.seen < r.now || current.actual != current.wanted
	complete := mayBeIncomplete || slices.Equal(current.actual.records[at].values(), actual.values())
	if !complete || slices.ContainsFunc(actual.values(), outdated) {
		r.violated(truthful, at, "is reported as published, but has %v instead of %v", actual, r.moments[r.now].actual.records[at])
	}
	r.checkDeadAddresses(at, actual)
}

// detectionTime is the time in which the health checks of all generated targets notice a failure.
const detectionTime = 8 * time.Second

// checkDeadAddresses checks that a name has no address that has passed its health check, and has since failed for long enough.
func (r *run) checkDeadAddresses(at name, actual records) {
	for i := 1; i <= r.now; i++ {
		m := r.moments[i]
		if m.Begin == nil || m.Begin.Kind != addressDown || !slices.Contains(actual.values(), m.Begin.Subject) {
			continue
		}
		disturbed := func(later moment) bool {
			return len(later.faults) != 1 || !later.faults[*m.Begin] || later.Restart || later.Reload != nil || later.Move != nil
		}
		passed := !slices.ContainsFunc(r.moments[:i], func(earlier moment) bool { return len(earlier.faults) > 0 })
		if passed && !slices.ContainsFunc(r.moments[i:r.now+1], disturbed) && r.elapsed()-m.start > detectionTime+r.reactionTime() {
			r.violated(deadRemoved, at, "still has %s", m.Begin.Subject)
		}
	}
}

// longestDelay is longer than all delays of generated configurations together, including those of addresses that have failed repeatedly.
const longestDelay = time.Hour

// newZoneDelay is how long nothing is deleted in a zone that has joined a view, with the longest rails.deleteAfter.
const newZoneDelay = zones.Settled + longestDeleteAfter

const longestDeleteAfter = 30 * time.Second

// timeToAppear returns the time in which a missing name must appear. If it comes from a template, the webhook cannot know that external-dns
// is behind, and may let it wait for server.idleWait.
func (r *run) timeToAppear(at name) time.Duration {
	usual := 2*r.reactionTime() + recoveryTime
	isTemplated := slices.ContainsFunc(r.moments[r.now].requesting(at.host), func(o object) bool { return o.Templated })
	if isTemplated && slices.ContainsFunc(r.moments, func(m moment) bool { return m.has(externalDNSLags) }) {
		return usual + r.Installation.IdleWait
	}
	return usual
}

// checkFinalState waits until the zones equal the settled state, and stay so.
func (r *run) checkFinalState() {
	start := r.elapsed()
	pause := r.Installation.interval()
	for !r.hasFailed() {
		r.wait(pause)

		r.mu.Lock()
		differing := 0
		waited := r.elapsed() - start
		final := r.moments[r.now]
		for _, at := range namesIn(final.config, r.hosts) {
			actual := r.network.servers[at.server].records().at(at.host)
			want := final.actual.records[at]
			if outside := r.outsideAddresses(at); outside != "" && r.exception(inAddresses, at) == "" {
				differing++
				if waited > 2*r.reactionTime()+recoveryTime+newZoneDelay {
					r.violated(inAddresses, at, "still has %s", outside)
				}
			}
			if actual.String() == want.String() || r.exception(noMemory, at) != "" {
				continue
			}
			differing++
			isMissingForTooLong := len(actual) == 0 && waited > r.timeToAppear(at)
			if waited > longestDelay || isMissingForTooLong {
				explained := r.replicas[0].explain(final.config, at.server, at.host)
				r.violated(noMemory, at, "has %v instead of %v (%s: %s)", actual, want, explained.State, cmp.Or(explained.Why, explained.Decision))
			}
		}
		done := differing == 0 && r.seen == r.now
		r.mu.Unlock()

		if done {
			r.checkAfterStep()
			return
		}
		// The longer the wait, the rarer the checks.
		thirdOfWait := (r.elapsed() - start) / 3
		longerPause := min(thirdOfWait, time.Minute)
		pause = max(pause, longerPause)
	}
}
