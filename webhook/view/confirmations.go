package view

import (
	"slices"
	"sync/atomic"
	"time"

	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/ruleedit"
	"github.com/spokedns/spokedns/webhook/view/clusters"
	"github.com/spokedns/spokedns/webhook/view/deletion"
)

// A name is Suspicious while the deletion limit or a dangling edit keeps it from changing. A user's confirmation lifts that for the grounds
// that the user has seen. It also allows to delete a record that another cluster with our owner ID may have created, or to change one
// that this cluster has yielded to it.
// The caller stores the confirmations, and passes them to UseConfirmations.

// NameInView identifies a host name in a view.
type NameInView struct{ View, Host string }

// Confirmation is the consent of a user to one of the grounds of a name.
type Confirmation = deletion.Confirmation

// yieldGround is the Confirmation.Ground for a name that this cluster has yielded.
const yieldGround = "yielded"

// confirmations are those that are in use. The zero value has none.
type confirmations struct {
	byName atomic.Pointer[deletion.Confirmations]
}

func (c *confirmations) get() deletion.Confirmations {
	if byName := c.byName.Load(); byName != nil {
		return *byName
	}
	return nil
}

func (c *confirmations) hasEdit(view, host, ground string) bool {
	return c.get().Cover(view, host, ground, time.Time{})
}

// replace sets the confirmations, and reports whether any of them is new.
func (c *confirmations) replace(all []Confirmation) (hasNew bool) {
	before := c.get()
	c.byName.Store(new(deletion.NewConfirmations(all)))
	return slices.ContainsFunc(all, func(n Confirmation) bool { return !before.Cover(n.View, n.Host, n.Ground, n.SeenAt) })
}

// MayNeedConfirmation reports whether a name may have Grounds. It is fast.
func (p *Provider) MayNeedConfirmation() bool {
	_, dangling := p.ruleEdits.get()
	return len(dangling) > 0 || len(p.yields.Last()) > 0 || p.deletions.MayNeedConfirmation()
}

// UseConfirmations replaces the confirmations, and returns those that are still needed. The caller must discard the others, and should
// call it again until none is left.
//
// A dangling edit is accepted once a confirmation has left it no name that is Suspicious, or held and unconfirmed.
func (p *Provider) UseConfirmations(all []Confirmation) (open []Confirmation) {
	if p.confirmed.replace(all) {
		p.synchronization.Invalidate()
	}
	if len(all) == 0 {
		return nil
	}
	if p.yields.Confirm(func(y clusters.Yield) bool { return p.confirmed.get().Cover(y.View, y.Host, yieldGround, y.Since) }) {
		p.synchronization.Invalidate()
	}
	k := p.Knowledge()
	if !k.HasSynchronized() {
		return all
	}

	editsOf := map[NameInView][]string{}
	for _, edit := range k.ruleFacts().Dangling {
		affected, ground := k.namesAffectedBy(edit), edit.Ground()
		for _, n := range affected {
			editsOf[n] = append(editsOf[n], ground)
		}
		isConfirmed := func(n NameInView) bool { return p.confirmed.hasEdit(n.View, n.Host, ground) }
		// A name that is held for another reason, such as a pause, was not listed. Accepting the edit would remove it without a confirmation.
		isUnconfirmed := func(n NameInView) bool { return k.mayBeSuspicious(n) || k.isHeld(n) && !isConfirmed(n) }
		if slices.ContainsFunc(affected, isConfirmed) && !slices.ContainsFunc(affected, isUnconfirmed) {
			p.ruleEdits.accept(edit)
		}
	}
	return slices.DeleteFunc(slices.Clone(all), func(c Confirmation) bool {
		n := NameInView{c.View, c.Host}
		grounds, since := k.GroundsOf(n)
		isListed := slices.ContainsFunc(grounds, func(ground string) bool { return c.Covers(ground, since) })
		isOfEdit := slices.ContainsFunc(editsOf[n], func(ground string) bool { return c.Covers(ground, time.Time{}) })
		isOfDeletion := slices.ContainsFunc(k.verdictsOf(n), c.IsNeededFor)
		isUndecided := k.isInUnusedZone(n) || c.Ground != "" && k.isUndecided(n)
		return !isListed && !isOfEdit && !isOfDeletion && !isUndecided
	})
}

// GroundsOf returns what a user can confirm of a name, and the time after which that has not changed.
func (k *Knowledge) GroundsOf(n NameInView) (grounds []string, since time.Time) {
	d, isDecided := k.Decisions[k.HostHash(n.View, n.Host)]
	isHeldByEdit, isFilteredByEdit := isDecided && d.IsSuspicious, false
	if isHeldByEdit {
		grounds = deletion.GroundsAfterEdit()
	}
	if k.IsYielded(n) {
		grounds, since = append(grounds, yieldGround), k.yielded[clusters.Name(n)].Since
	}
	for _, v := range k.verdictsOf(n) {
		if v.NeedsConfirmation() || v.MayBeBlocked {
			grounds, isFilteredByEdit = append(grounds, v.GroundText()), isFilteredByEdit || v.Suspicion != ""
			since = slices.MaxFunc([]time.Time{since, v.GroundSince.UTC()}, time.Time.Compare)
		}
	}
	for _, edit := range k.danglingEdits {
		if isHeldByEdit && edit.Rule.View == n.View || isFilteredByEdit && edit.IsOfFilters() {
			grounds = append(grounds, edit.Ground())
		}
	}
	slices.Sort(grounds)
	return slices.Compact(grounds), since
}

// verdictsOf returns all pending deletions of a name.
func (k *Knowledge) verdictsOf(n NameInView) []deletion.Verdict {
	key := k.HostHash(n.View, n.Host)
	if v, isPending := k.Verdicts[key]; isPending {
		return append(slices.Clip(k.otherVerdicts[key]), v)
	}
	return nil
}

// namesAffectedBy returns the names whose records a dangling edit may change.
func (k *Knowledge) namesAffectedBy(edit ruleedit.Dangling) (names []NameInView) {
	for _, host := range k.RulesWithFacts().HostsAffectedBy(edit) {
		for _, v := range k.Views.All {
			if edit.IsOfFilters() || edit.Rule.View == v.Name {
				names = append(names, NameInView{v.Name, host})
			}
		}
	}
	return names
}

// mayBeSuspicious reports whether the last synchronization has found a name Suspicious, or could not decide about it.
func (k *Knowledge) mayBeSuspicious(n NameInView) bool {
	return k.IsSuspicious(k.HostHash(n.View, n.Host)) || k.isInUnusedZone(n)
}

func (k *Knowledge) isHeld(n NameInView) bool {
	d, isDecided := k.Decisions[k.HostHash(n.View, n.Host)]
	return isDecided && d.Action == policy.Hold
}

// isUndecided reports whether a name is paused, or held for lack of information.
func (k *Knowledge) isUndecided(n NameInView) bool {
	d := k.Decisions[k.HostHash(n.View, n.Host)]
	return k.isHeld(n) && !d.IsSuspicious
}

// isInUnusedZone reports whether a name is in a zone that the last synchronization has left out, or the next one will, for example because
// it cannot be read.
func (k *Knowledge) isInUnusedZone(n NameInView) bool {
	v := k.Views.ByName[n.View]
	if v == nil {
		return false
	}
	zone, isInUse := k.Zoning.ZoneOf(v, n.Host)
	if isInUse && k.reviewedZoning != nil {
		_, isInUse = k.reviewedZoning.ZoneOf(v, n.Host)
	}
	return zone != "" && (!isInUse || k.reviewedZoning == nil)
}
