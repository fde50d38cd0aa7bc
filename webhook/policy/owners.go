package policy

import (
	"slices"
	"time"

	"github.com/spokedns/spokedns/internal/tenancy"
	"github.com/spokedns/spokedns/webhook/claim"
)

// Owners is what one synchronization tells the next one about who has which name. It is never modified.
type Owners struct {
	// Tenures has the titles that are contested, or whose owners have left within the last hour. Records do not show these facts.
	Tenures map[tenancy.Title]tenancy.Tenure
	// Objects are those of that synchronization; nil before the first one of a process.
	Objects claim.Facts
	// Due is when the next name passes to a namespace that waits for it, or zero.
	Due time.Time
	// AwaitsRestore means that the objects of an owner are missing, and may still be restored.
	AwaitsRestore bool
}

// standings collects the results of contests, as far as the next Owners depend on them. The zero value has none.
type standings struct {
	decided   map[tenancy.Title]standing
	guardians map[tenancy.Title]standing // of the contested titles
}

// add adds the standings of a host.
func (all *standings) add(ofHost []standing, before Owners) {
	for _, s := range ofHost {
		if _, wasKept := before.Tenures[s.title]; !wasKept && !s.isKept && s.keptGuardians == nil {
			continue
		}
		if all.decided == nil {
			all.decided, all.guardians = map[tenancy.Title]standing{}, map[tenancy.Title]standing{}
		}
		all.decided[s.title] = s
		for _, guardian := range s.keptGuardians {
			all.guardians[guardian.title] = guardian
		}
	}
}

// Owners returns Facts.Owners for the next synchronization, after Adjust has been called for all parts of this one. unrequested are the
// names of existing records that nothing requests any more.
func (p Parts) Owners(unrequested []string) Owners {
	r := p.run
	if !r.reservesNames() {
		return Owners{}
	}
	// Adjust has not seen the names that external-dns does not report.
	decideNow := func(title tenancy.Title) {
		_, isDecided := r.standings.decided[title]
		if !isDecided && slices.ContainsFunc(r.policy.views, func(v view) bool { return r.covers(&v, title.Name()) }) {
			r.standings.add([]standing{r.standingOf(title)}, r.facts.Owners)
		}
	}
	for title := range r.facts.Owners.Tenures {
		decideNow(title)
	}
	for _, name := range slices.AppendSeq(slices.Clip(unrequested), r.hostsThatMayChangeHands) {
		for _, title := range tenancy.TitlesAt(name, r.isApex) {
			decideNow(title)
		}
	}

	next := Owners{Tenures: map[tenancy.Title]tenancy.Tenure{}, Objects: r.facts.Claims}
	for title, guardian := range r.standings.guardians {
		if decided, isDecided := r.standings.decided[title]; isDecided {
			guardian = decided
		}
		if guardian.tenure.Owner != "" && !guardian.isOnlyGuarded {
			next.Tenures[title] = guardian.tenure
		}
	}
	for title, s := range r.standings.decided {
		if s.isOnlyGuarded {
			s.tenure.Owner, s.tenure.Left = "", time.Time{}
		}
		if s.isKept {
			next.Tenures[title] = s.tenure
		}
		next.AwaitsRestore = next.AwaitsRestore || s.whyUnread != ""
		if due := s.tenure.Due(r.facts.DeleteAfter); due.After(r.facts.Now) && (next.Due.IsZero() || due.Before(next.Due)) {
			next.Due = due
		}
	}
	return next
}

// hostsThatMayChangeHands yields the hosts that have changed since the last synchronization, unless one namespace still has them alone.
func (r *run) hostsThatMayChangeHands(yield func(string) bool) {
	earlier := r.facts.Owners.Objects
	for name := range claim.ChangedHosts(earlier, r.facts.Claims) {
		now := r.facts.Claims.ByHost(name)
		i := slices.IndexFunc(now, func(c *claim.Claim) bool { return c.Requests(name) })
		staysAlone := i >= 0 && isPlainHostOf(now[i].Namespace, name, now) &&
			(earlier == nil || isPlainHostOf(now[i].Namespace, name, earlier.ByHost(name)))
		if !staysAlone && !yield(name) {
			return
		}
	}
}
