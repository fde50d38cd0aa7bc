package view

import (
	"maps"
	"slices"
	"sync/atomic"

	"github.com/spokedns/spokedns/webhook/internal/decision/retention"
	"github.com/spokedns/spokedns/webhook/internal/decision/ruleedit"
	"github.com/spokedns/spokedns/webhook/policy"
)

// A name is Suspicious while the deletion limit or a dangling edit keeps it from changing. A user's confirmation lifts both for that name.
// It also allows to delete a record that another cluster with our owner ID may have created.
// The caller stores the confirmations, and passes them to Confirm.

// NameInView identifies a host name in a view.
type NameInView struct{ View, Host string }

// confirmations are the names whose suspicious changes a user has confirmed. The zero value has none.
type confirmations struct {
	names atomic.Pointer[map[NameInView]bool]
}

func (c *confirmations) has(view, host string) bool {
	names := c.names.Load()
	return names != nil && (*names)[NameInView{view, host}]
}

// replace sets the names, and reports whether any of them is new.
func (c *confirmations) replace(all []NameInView) (hasNew bool) {
	names := make(map[NameInView]bool, len(all))
	for _, n := range all {
		names[n] = true
		hasNew = hasNew || !c.has(n.View, n.Host)
	}
	c.names.Store(&names)
	return hasNew
}

// MayNeedConfirmation reports whether a name may await a confirmation. It is fast.
func (p *Provider) MayNeedConfirmation() bool {
	_, dangling := p.ruleEdits.get()
	return len(dangling) > 0 || p.deletions.MayNeedConfirmation()
}

// Confirm replaces the confirmed names, and returns those that still need their confirmation. The caller must discard the others, so that
// they do not confirm a later mistake, and should call Confirm again until none is left.
//
// A dangling edit is accepted once a confirmation has left it no name that is Suspicious, or held and unconfirmed.
func (p *Provider) Confirm(names []NameInView) (open []NameInView) {
	if p.confirmed.replace(names) {
		p.synchronization.Invalidate()
	}
	if len(names) == 0 {
		return nil
	}
	k := p.explainer.knowledge()
	if !k.hasSynchronized() {
		return names
	}

	isAffected := map[NameInView]bool{}
	for _, edit := range k.ruleFacts().Dangling {
		affected := k.namesAffectedBy(edit)
		maps.Copy(isAffected, affected)
		all := slices.Collect(maps.Keys(affected))
		isConfirmed := func(n NameInView) bool { return p.confirmed.has(n.View, n.Host) }
		// A name that is held for another reason, such as a pause, was not listed. Accepting the edit would remove it without a confirmation.
		isUnconfirmed := func(n NameInView) bool { return k.mayBeSuspicious(n) || k.isHeld(n) && !isConfirmed(n) }
		if slices.ContainsFunc(all, isConfirmed) && !slices.ContainsFunc(all, isUnconfirmed) {
			p.ruleEdits.accept(edit)
		}
	}
	return slices.DeleteFunc(slices.Clone(names), func(n NameInView) bool {
		verdict, isPending := k.verdicts[k.hostHash(n.View, n.Host)]
		awaitsDeletion := isPending && verdict.Cause != retention.OtherPublisher // such as a record that another cluster has created again
		return !awaitsDeletion && !isAffected[n] && !k.isInUnusedZone(n)
	})
}

// namesAffectedBy returns the names whose records a dangling edit may change.
func (k *knowledge) namesAffectedBy(edit ruleedit.Dangling) map[NameInView]bool {
	names := map[NameInView]bool{}
	for _, host := range k.rulesWithFacts().HostsAffectedBy(edit) {
		for _, v := range k.views.All {
			if edit.IsOfFilters() || edit.Rule.View == v.Name {
				names[NameInView{v.Name, host}] = true
			}
		}
	}
	return names
}

// mayBeSuspicious reports whether the last synchronization has found a name Suspicious, or could not decide about it.
func (k *knowledge) mayBeSuspicious(n NameInView) bool {
	return k.isSuspicious(k.hostHash(n.View, n.Host)) || k.isInUnusedZone(n)
}

func (k *knowledge) isHeld(n NameInView) bool {
	d, isDecided := k.decisions[k.hostHash(n.View, n.Host)]
	return isDecided && d.action == policy.Hold
}

// isInUnusedZone reports whether a name is in a zone that the last synchronization has left out, or the next one will, for example because
// it cannot be read.
func (k *knowledge) isInUnusedZone(n NameInView) bool {
	v := k.views.ByName[n.View]
	if v == nil {
		return false
	}
	zone, isInUse := k.zoning.ZoneOf(v, n.Host)
	if isInUse && k.result.zoning != nil {
		_, isInUse = k.result.zoning.ZoneOf(v, n.Host)
	}
	return zone != "" && (!isInUse || k.result.zoning == nil)
}
