package simulation

import (
	"cmp"
	"maps"
	"net"
	"reflect"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/labels"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/status"
)

// The predicates in this file look at a run of a history, which is a list of moments: one for each step. A moment has its step (Put,
// Reload, …), the resulting objects and faults, and settled states, which say what a new webhook would publish in empty zones:
//
//   - actual is the settled state for the objects as they are.
//   - wanted is the settled state if no address, Gateway, class or status were missing.
//
// r.now is the index of the current moment. The moments from r.lastProcessed to r.now are called recent: the webhook and
// external-dns may still act on any of them. "Just" in the name of a predicate usually refers to these moments.
//
// The argument at is a name: a host on the DNS server of one view. An object is dropped if the rules of that view do not publish it. It is
// excluded if the history marks it as Excluded, and keeps it out of DNS by the means in r.Exclusion, such as a label filter.

// exception is a situation in which properties are not meant to hold for a name.
// It lasts until the webhook has processed the end of its cause. The history and the zones decide whether it applies: no predicate asks the
// running webhook.
type exception struct {
	name       string
	properties []property
	applies    func(*run, name) bool
}

// exceptions returns all intended exceptions. The comment for each name says what happens instead.
func exceptions() []exception {
	return []exception{
		// held or refused name: It keeps its records, whereas a new webhook has none to keep, and does not know that an edit, or a new
		// address of a target, leaves a rule nothing to publish. Until the next synchronization, a refused name can still change.
		{"held or refused name", []property{noMemory}, (*run).isHeld},
		{"held or refused name", []property{noMemory, excludedWins, noEffect, independence}, (*run).mayBeHeldAfterEdit},
		{"held or refused name", []property{truthful}, (*run).wasJustHeld},
		{"held or refused name", []property{noLeak, truthful}, (*run).isJustRefused},
		{"held or refused name", []property{noEffect}, (*run).hasJustMovedWhileRefused},

		// deletion that is not allowed: The records stay until rails.maxDeleteShare is raised, or external-dns gets --policy=sync.
		{"deletion that is not allowed", []property{noMemory, noEffect, independence, inAddresses, excludedWins}, (*run).mayBeBlocked},
		{"deletion that is not allowed", []property{noMemory, noEffect, independence, inAddresses, excludedWins}, (*run).isKeptByPolicy},

		// incomplete object: It keeps a published name, but not the address of a dropped object. A router of Traefik without a target only
		// keeps a record that names it. If the object is also paused, it keeps its former hosts, which could be names from a template.
		{"incomplete object", []property{noMemory}, (*run).hasPausedObjectWithoutAddress},
		{"incomplete object", []property{noMemory, excludedWins}, (*run).isIncomplete},
		{"incomplete object", []property{truthful}, (*run).wasJustIncomplete},
		{"incomplete object", []property{noGap}, (*run).isDroppedBesideIncomplete},
		{"incomplete object", []property{noGap}, (*run).lostForLong},
		{"incomplete object", []property{noGap}, (*run).hasRouterWithoutTarget},
		{"incomplete object", []property{noEffect, truthful}, (*run).hasLostExcludedAddress},

		// no ownership records: With --registry=noop, a record may be that of any object with its name. A dropped one hastens its deletion,
		// and a refused one keeps it. After a restart, a record that --policy keeps is not reported.
		{"no ownership records", []property{noEffect}, (*run).mayBeRecordOfExcluded},
		{"no ownership records", []property{noGap}, (*run).mayBeRecordOfDropped},
		{"no ownership records", []property{truthful}, (*run).mayBeUnmanaged},
		{"no ownership records", []property{noMemory}, (*run).mayBeRecordOfRefused},

		// kept name follows its target: A name that waits for its deletion or for a synchronization gets the new address of its target.
		{"kept name follows its target", []property{noLeak, truthful}, (*run).followsTarget},
		{"kept name follows its target", []property{noLeak, truthful}, (*run).hasJustMovedWithTarget},

		// deletions without limits: With rails: {maxDeleteShare: 1, deleteAfter: 0s}, names of objects that lack an address or cannot be
		// read are deleted.
		{"deletions without limits", []property{noGap}, (*run).emptiesZones},

		// parent zone rejects a deletion: The ownership record of a child zone's own name stays there, and is used again if the name
		// returns.
		{"parent zone rejects a deletion", []property{ownershipIntact}, (*run).isLeftInParentZone},

		// partly known object: Without the permission to read a kind, the webhook only knows the object in external-dns's label, and the
		// annotations that it read last. It cannot tell the addresses of two NodePort Services or pods apart, and the change of a pod can
		// be late by server.maxWait. A DNSEndpoint gets no default target beside one with targets, even an excluded one. A name from a
		// template only waits for the object in its ownership record, and can be late by server.idleWait after external-dns was behind.
		{"partly known object", []property{noGap, noLeak, truthful, noEffect, independence}, (*run).hasUnreadableObjects},
		{"partly known object", []property{noEffect}, (*run).hasSeveralUnknownAddresses},
		{"partly known object", []property{noEffect}, (*run).getsNoDefaultTarget},
		{"partly known object", []property{truthful}, (*run).hasJustChangedPods},
		{"partly known object", []property{noGap}, (*run).isUntraceable},

		// former objects: The webhook decides by what it and external-dns have read, in any order, also after a reload. A target keeps its
		// last known address, also for new names. A new process does not know former addresses and the former default IngressClass. A
		// dropped object loses its address before external-dns reports its successor. Without externalDNSFilters, a new set identifier with
		// a prefix that external-dns ignores looks like an unread change.
		{"former objects", []property{noGap, noLeak, truthful, noEffect}, (*run).restartedWhileBehind},
		{"former objects", []property{noGap, noLeak, truthful}, (*run).reloadedWithFormerObjects},
		{"former objects", []property{noLeak, truthful}, (*run).reloadedWhileBehind},
		{"former objects", []property{noLeak, truthful}, (*run).hasLastAddressOfTarget},
		{"former objects", []property{noLeak, truthful}, (*run).hasAddressOfChangedService},
		{"former objects", []property{noGap}, (*run).isDroppedBeforeItsSuccessor},

		// filtered object: For a minute, another external-dns may request its record, so its name can still be reported as published. If
		// externalDNSFilters lacks the filter, see the limits in docs/reference/rules.md.
		{"filtered object", []property{truthful}, (*run).mayBeJustFiltered},
		{"filtered object", []property{noEffect}, (*run).hasUnknownFilter},

		// contested name: Who had it first is a part of its history, which a twin lacks. An object that a view drops still owns the name,
		// and so may a record in a zone that cannot be read.
		{"contested name", []property{noEffect, independence}, (*run).isContested},

		// record of another program: Nothing is created that conflicts with it: its type, another address, or a CNAME. A restored record
		// whose object is gone, or that is restored twice, counts as one until the next restart.
		{"record of another program", []property{noMemory, noEffect, independence}, (*run).hasForeignRecord},
		{"record of another program", []property{noMemory, noEffect, independence, inAddresses}, (*run).isRestoredWithoutObject},
		{"record of another program", []property{excludedWins}, (*run).isRestoredAgain},

		// conflicting records: If objects request different CNAMEs, a CNAME and a TXT record, or records with and without a set identifier,
		// the one that exists stays.
		{"conflicting records", []property{noMemory}, (*run).hasAliasConflict},
		{"conflicting records", []property{inAddresses, noGap, noMemory, truthful, noEffect, independence}, (*run).hasMixedSetIDs},
		{"conflicting records", []property{noLeak}, withoutDroppedAddress((*run).hasMixedSetIDs)},
		{"conflicting records", []property{noMemory, truthful, noEffect, independence}, (*run).hasSeveralCNAMEs},
		{"conflicting records", []property{noLeak}, withoutDroppedAddress((*run).hasSeveralCNAMEs)},

		// recovering address: An address that has failed, or is new to a checked target, is added after a delay.
		{"recovering address", []property{noLeak}, withoutDroppedAddress((*run).hasUnreadyObjects)},
		{"recovering address", []property{truthful, noEffect, independence}, (*run).isRecovering},
	}
}

// hasException reports whether an exception lifts a property for a name now. The caller must hold mu.
func (r *run) hasException(p property, at name) bool {
	return slices.ContainsFunc(exceptions(), func(e exception) bool { return slices.Contains(e.properties, p) && e.applies(r, at) })
}

// withoutDroppedAddress limits an exception to the choice between objects that the view publishes. If the name has the
// address of a dropped object, that is still a leak.
func withoutDroppedAddress(applies func(*run, name) bool) func(*run, name) bool {
	return func(r *run, at name) bool {
		isOfDropped := func(value string) bool { return r.isOnlyOfDroppedObjects(at, value) }
		return applies(r, at) && !slices.ContainsFunc(r.recordsAt(at, r.elapsed()).values(), isOfDropped)
	}
}

// isOnlyOfDroppedObjects reports whether objects of a name have had an address, and the view has always dropped them.
func (r *run) isOnlyOfDroppedObjects(at name, address string) (found bool) {
	for _, m := range r.momentsSoFar() {
		for _, o := range m.requesting(at.host) {
			if !slices.Contains(o.Addresses, address) {
				continue
			}
			isDropped := slices.ContainsFunc(m.wanted.states[at].Dropped, func(ref claim.Ref) bool { return ref.Name == o.Name })
			isExcluded := o.Excluded && r.excludesOn(at.server)
			if !isDropped && !isExcluded {
				return false
			}
			found = true
		}
	}
	return found
}

// requesting returns the objects of a moment that may request a host.
func (m moment) requesting(host string) []object {
	return slices.DeleteFunc(slices.Clone(m.objects), func(o object) bool { return !slices.Contains(o.hosts(), host) })
}

// lacksAddress reports whether an object has no address, or not that of all its Gateways.
func (m moment) lacksAddress(o object, host string) bool {
	isLost := func(ref reference) bool {
		hasNoListener := ref.gateway == "outer" && host == parentZone // its HTTP listeners only serve the names below the zone
		isRejected := m.lost(o.Name+"/"+ref.gateway) || !slices.Contains(m.inStatus(o), ref)
		return m.lost(ref.gateway) || m.lacks(ref.gateway) || isRejected || hasNoListener
	}
	return !o.hasAddressOrGateway() || m.lost(o.Name) || slices.ContainsFunc(o.references(), isLost)
}

// inRecentMomentOrWithin reports whether something is true of a moment that is recent, or has ended within this time before the
// first recent one began.
func (r *run) inRecentMomentOrWithin(within time.Duration, is func(moment) bool) bool {
	first := r.lastProcessed
	for first > 0 && r.moments[r.lastProcessed].start-r.moments[first].start < within {
		first--
	}
	return slices.ContainsFunc(r.moments[first:r.now+1], is)
}

// inRecentMoment reports whether something is true of a moment that the webhook or external-dns may still treat as current.
func (r *run) inRecentMoment(is func(moment) bool) bool { return r.inRecentMomentOrWithin(0, is) }

// isHeld reports whether a new webhook holds or refuses the name, too. Unlike the running webhook, it has no records to keep.
func (r *run) isHeld(at name) bool { return r.moments[r.now].holds(at) }

func (r *run) wasJustHeld(at name) bool {
	return r.inRecentMoment(func(m moment) bool { return m.holds(at) })
}

func (m moment) holds(at name) bool {
	return slices.ContainsFunc(m.actual.forAnyOwner(at.host), func(s *settled) bool {
		return s.states[at].State == status.Held || s.states[at].State == status.Refused
	})
}

// hasLastAddressOfTarget reports whether a name has the last address of a target, because the target's object is missing, has lost its
// address or cannot be read. A new webhook would hold the name, or use the target's current address.
func (r *run) hasLastAddressOfTarget(at name) bool {
	now := r.moments[r.now]
	values := r.recordsAt(at, r.elapsed()).values()
	state := now.actual.states[at]
	for target, settings := range now.config.Targets {
		kind, followed := settings.Follows() // nil unless the target has the addresses of a Service or Gateway
		isUsedByName := strings.Contains(state.Decision+state.Why, " "+target)
		if followed == nil || !isUsedByName {
			continue
		}
		isUnknown := func(m moment) bool { return m.hidesAddressOf(kind, followed.Name) }
		hadPublishedAddress := func(m moment) bool { return slices.Contains(values, m.addresses[followed.Name][0]) }
		if r.inRecentMoment(isUnknown) && slices.ContainsFunc(r.momentsSoFar(), hadPublishedAddress) {
			return true
		}
	}
	return false
}

// hidesAddressOf reports whether a fault keeps the webhook from knowing the address of a target's Service or Gateway.
func (m moment) hidesAddressOf(kind, objectName string) bool {
	if kind == "gateway" {
		kind = "parent" // in faults, "gateway" is the kind of Istio
	}
	return m.lacks(objectName) || m.lost(objectName) || m.faults[fault{forbidden, kind}] || m.has(apiDown)
}

// isUntraceable reports whether nothing connects a record with its object: the name comes from a template, external-dns does not report the
// object, and no ownership record names it.
func (r *run) isUntraceable(at name) bool {
	hasChangedNamespace := func(o object) bool {
		return slices.ContainsFunc(r.moments[:r.now], func(earlier moment) bool {
			return slices.ContainsFunc(earlier.requesting(at.host), func(old object) bool { return old.Namespace != o.Namespace })
		})
	}
	return r.inRecentMoment(func(m moment) bool {
		return slices.ContainsFunc(m.requesting(at.host), func(o object) bool {
			if !o.Templated || !m.lacksAddress(o, at.host) {
				return false
			}
			return r.Installation.NoRegistry || hasChangedNamespace(o)
		})
	})
}

// isJustRefused reports whether the DNS service refuses a name, and a change of its objects has not been synchronized yet. The name can get
// the new address of its object at once, and external-dns may only report the other objects.
func (r *run) isJustRefused(at name) bool {
	hasRefusedObject := func(m moment) bool { return slices.ContainsFunc(m.requesting(at.host), object.isRefusedByService) }
	return r.lastProcessed < r.now && r.inRecentMoment(hasRefusedObject)
}

// hasJustMovedWhileRefused reports whether an object that the DNS service refuses has got other addresses. The name only gets them if no
// other object requests it.
func (r *run) hasJustMovedWhileRefused(at name) bool {
	changed := r.moments[r.now].Put
	if changed == nil || !changed.isRefusedByService() {
		return false
	}
	hadOtherAddresses := func(o object) bool { return o.Name == changed.Name && !slices.Equal(o.Addresses, changed.Addresses) }
	return slices.ContainsFunc(r.moments[r.now-1].requesting(at.host), hadOtherAddresses)
}

// hasJustChangedPods reports whether the pods of a name have changed within server.maxWait. The webhook does not watch them.
func (r *run) hasJustChangedPods(at name) bool {
	podsAt := func(i int) []object {
		return slices.DeleteFunc(r.moments[i].requesting(at.host), func(o object) bool { return o.Kind != "pod" })
	}
	for i := r.now; i > 0 && r.elapsed()-r.moments[i].start < r.Installation.MaxWait+r.reactionTime(); i-- {
		if !slices.EqualFunc(podsAt(i), podsAt(i-1), func(a, b object) bool { return reflect.DeepEqual(a, b) }) {
			return true
		}
	}
	return false
}

// hasOnlyDroppedAddresses reports whether a view drops one object of a name, and all others lack their addresses.
func (r *run) hasOnlyDroppedAddresses(at name) bool {
	return r.inRecentMoment(func(m moment) bool { return len(m.wanted.states[at].Dropped) > 0 && !m.actual.records[at].hasAddress() })
}

// mayBeRecordOfDropped reports whether only a dropped object has an address for a name, and nothing shows that its records are another's.
func (r *run) mayBeRecordOfDropped(at name) bool {
	return r.Installation.NoRegistry && r.hasOnlyDroppedAddresses(at)
}

// isDroppedBesideIncomplete reports whether a change has excluded one object of a name, while all others lack their addresses.
func (r *run) isDroppedBesideIncomplete(at name) bool {
	hasChanged := r.inRecentMoment(func(m moment) bool { return m.Put != nil || m.Reload != nil || m.Restore != nil || m.Move != nil })
	return hasChanged && r.hasOnlyDroppedAddresses(at)
}

// hasSeveralUnknownAddresses reports whether the webhook cannot tell which addresses are those of an excluded object.
func (r *run) hasSeveralUnknownAddresses(at name) bool {
	return r.inRecentMoment(func(m moment) bool {
		unknown := slices.DeleteFunc(m.requesting(at.host), func(o object) bool { return !r.hasUnknownAddresses(o) })
		return len(unknown) > 1 && slices.ContainsFunc(unknown, func(o object) bool { return o.Excluded })
	})
}

// getsNoDefaultTarget reports whether external-dns merges a DNSEndpoint without targets with an excluded one, and so adds no default.
func (r *run) getsNoDefaultTarget(at name) bool {
	return r.inRecentMoment(func(m moment) bool {
		all := slices.DeleteFunc(m.requesting(at.host), func(o object) bool { return o.Kind != "crd" })
		return slices.ContainsFunc(all, r.hasUnknownAddresses) && slices.ContainsFunc(all, func(o object) bool { return o.Excluded })
	})
}

// mayBeUnmanaged reports whether nothing shows that a record which external-dns does not delete is one of its own.
func (r *run) mayBeUnmanaged(at name) bool {
	mayEraseMemory := func(m moment) bool {
		return m.Restart || m.Reload != nil || m.Restore != nil || m.has(apiDown, serverDown)
	}
	return r.Installation.NoRegistry && r.isKeptByPolicy(at) && slices.ContainsFunc(r.momentsSoFar(), mayEraseMemory)
}

// isKeptByPolicy reports whether a name has a record that the --policy of external-dns does not allow to delete or to change.
func (r *run) isKeptByPolicy(at name) bool {
	if r.Installation.deletes() {
		return false
	}
	actual := r.recordsInZone(at)
	want := r.moments[r.now].actual.records[at]
	needsDeletion := slices.ContainsFunc(actual, func(existing backend.RRset) bool {
		return !slices.ContainsFunc(want, func(wanted backend.RRset) bool { return wanted.Key == existing.Key })
	})
	isUnchangeable := r.Installation.Policy == "create-only" && len(actual) > 0
	return needsDeletion || isUnchangeable
}

// isIncomplete reports whether a name was published, and one of its objects lacks an address, a Gateway or its class.
func (r *run) isIncomplete(at name) bool {
	return r.isIncompleteAt(r.moments[r.now], at)
}

// wasJustIncomplete reports whether a name was incomplete at a moment that the webhook may still treat as current.
func (r *run) wasJustIncomplete(at name) bool {
	return r.inRecentMoment(func(m moment) bool { return r.isIncompleteAt(m, at) })
}

func (r *run) isIncompleteAt(m moment, at name) bool {
	return len(r.timelines[at]) > 0 && slices.ContainsFunc(m.requesting(at.host), func(o object) bool {
		excluded := o.Excluded && r.excludesOn(at.server) && !r.hasUnknownFilter(at)
		lacksClass := o.Kind == "ingress" && (m.has(classMissing) || m.lacks(o.Class))
		return !excluded && (m.lacksAddress(o, at.host) || lacksClass)
	})
}

// hasPausedObjectWithoutAddress reports whether such an object has had the name's host (docs/reference/rules.md, "Other delays").
func (r *run) hasPausedObjectWithoutAddress(at name) bool {
	now := r.moments[r.now]
	return slices.ContainsFunc(now.objects, func(o object) bool {
		isPaused := o.Annotations[string(cmp.Or(r.Installation.Prefix, newerPrefix))+"webhook-pause"] != ""
		hadHost := func(m moment) bool {
			return slices.ContainsFunc(m.requesting(at.host), func(former object) bool { return former.Name == o.Name })
		}
		return isPaused && now.lacksAddress(o, at.host) && slices.ContainsFunc(r.momentsSoFar(), hadHost)
	})
}

// followsTarget reports whether a kept name has the address of a target, which is the case if no rewritten value belongs to an object.
func (r *run) followsTarget(at name) bool {
	timeline := r.timelines[at]
	existedBeforeLastChange := len(timeline) > 1 && timeline[len(timeline)-2].records.hasAddress()
	if !existedBeforeLastChange {
		return false
	}
	isKept := r.awaitsDeletionOrSynchronization(at) || r.isIncomplete(at)
	before, after := timeline[len(timeline)-2].records, timeline[len(timeline)-1].records
	return isKept && !r.hasAddressOfAnyObject(r.withoutKeptIPv6(at, before, after))
}

// withoutKeptIPv6 returns the values of a name after a change, without the IPv6 addresses that keepIPv6 has left unchanged beside others.
func (r *run) withoutKeptIPv6(at name, before, after records) []string {
	keepsIPv6 := func(v viewSettings) bool {
		return v.Server == at.server && slices.ContainsFunc(v.Rules, func(rule policy.Rule) bool { return rule.KeepIPv6 })
	}
	isUnchangedIPv6 := func(value string) bool {
		return strings.Contains(value, ":") && slices.Contains(before.values(), value)
	}
	others := slices.DeleteFunc(after.values(), isUnchangedIPv6)
	if len(others) == 0 || !r.inRecentMoment(func(m moment) bool { return slices.ContainsFunc(m.config.Views, keepsIPv6) }) {
		return after.values()
	}
	return others
}

// awaitsDeletionOrSynchronization reports whether a name has recently had no settled address, or another decision by the same rules.
func (r *run) awaitsDeletionOrSynchronization(at name) bool {
	if r.inRecentMoment(func(m moment) bool { return !m.actual.records[at].hasAddress() }) {
		return true
	}
	decision := r.moments[r.now].actual.states[at].Decision
	return !r.wasJustReloaded() && r.inRecentMoment(func(m moment) bool { return m.actual.states[at].Decision != decision })
}

func (r *run) wasJustReloaded() bool {
	return slices.ContainsFunc(r.unprocessedMoments(), func(m moment) bool { return m.Reload != nil })
}

// hasAddressOfAnyObject reports whether one of the values is an object's own address somewhere in the history.
func (r *run) hasAddressOfAnyObject(values []string) bool {
	isPublished := func(address string) bool { return slices.Contains(values, address) }
	hasPublishedAddress := func(o object) bool { return slices.ContainsFunc(o.Addresses, isPublished) }
	return slices.ContainsFunc(r.moments, func(m moment) bool { return slices.ContainsFunc(m.objects, hasPublishedAddress) })
}

// hasJustMovedWithTarget reports whether the last change of a name only replaced the addresses of a target by its new ones, before the
// first synchronization after a reload.
func (r *run) hasJustMovedWithTarget(at name) bool {
	timeline := r.timelines[at]
	if !r.wasJustReloaded() || len(timeline) < 2 {
		return false
	}
	before, after := timeline[len(timeline)-2].records, timeline[len(timeline)-1].records
	sourcesOfTargets := infrastructure(world{config: r.moments[r.now].config})
	return slices.ContainsFunc(sourcesOfTargets, func(source string) bool {
		return r.areRecentAddressesOf(source, before) && r.areRecentAddressesOf(source, after)
	})
}

// areRecentAddressesOf reports whether records consist of addresses that a Gateway, a load balancer or the site has recently had.
func (r *run) areRecentAddressesOf(source string, published records) bool {
	for _, value := range published.values() {
		if !r.inRecentMoment(func(m moment) bool { return slices.Contains(m.addresses[source], value) }) {
			return false
		}
	}
	return published.hasAddress()
}

// lostForLong reports whether an address has been lost for longer than rails.keepAddresses.
func (r *run) lostForLong(at name) bool {
	isLost := func(m moment) bool {
		isSomethingMissing := m.actual != m.wanted
		return isSomethingMissing && !m.actual.records[at].hasAddress()
	}
	indexInRecent := slices.IndexFunc(r.recentMoments(), isLost)
	if indexInRecent < 0 {
		return false
	}

	// Go back to the start of the loss. If the address returned too briefly to be processed, an earlier loss may still count.
	first := r.lastProcessed + indexInRecent
	mayContinueLoss := func(m moment) bool { return isLost(m) || !m.wasProcessed }
	for first > 0 && mayContinueLoss(r.moments[first-1]) && slices.ContainsFunc(r.moments[:first], isLost) {
		first--
	}
	return r.elapsed()-r.moments[first].start >= r.file(r.Config).Rails.KeepAddresses-r.reactionTime()
}

// mayBeJustFiltered reports whether external-dns filters objects, and an object of a name has changed its labels, annotations
// or class in about the last minute.
// For that minute, the webhook keeps the record, because another external-dns may request it.
func (r *run) mayBeJustFiltered(at name) bool {
	in := r.Installation
	hasFilter := in.LabelFilter != "" || in.AnnotationFilter != "" || strings.Join(in.IngressClasses, "") != ""
	if !hasFilter {
		return false
	}
	for i := 1; i <= r.now; i++ {
		m, before := r.moments[i], r.moments[i-1]
		isRecentPut := m.Put != nil && r.elapsed()-m.start < time.Minute+r.reactionTime()+recoveryTime
		mayBeTurnOfOther := r.elapsed()-m.start < r.reactionTime()+in.MaxWait // only a second synchronization shows that there is none
		mayStayPublished := mayBeTurnOfOther || len(m.requesting(at.host)) > 1 || in.FiltersUnknown
		if isRecentPut && mayStayPublished && slices.ContainsFunc(before.requesting(at.host), m.Put.changesFilteredFieldsOf) {
			return true
		}
	}
	return false
}

// changesFilteredFieldsOf reports whether o is a new version of an object, with other labels, other annotations or another class.
func (o object) changesFilteredFieldsOf(old object) bool {
	hasSameFields := maps.Equal(old.Labels, o.Labels) && maps.Equal(old.Annotations, o.Annotations) && old.Class == o.Class
	return old.Name == o.Name && !hasSameFields
}

func (r *run) isContested(at name) bool {
	isByKnownFilter := r.Exclusion == byLabelFilter && !r.Installation.FiltersUnknown
	isIgnored := func(o object) bool { return o.Excluded && (r.Exclusion == byRefusal || isByKnownFilter) }
	return r.inRecentMoment(func(m moment) bool {
		m.objects = slices.DeleteFunc(slices.Clone(m.objects), isIgnored)
		return m.rivalsFor(at.host) != nil
	})
}

// hasForeignRecord reports whether another program has a record at a name, beside which external-dns does not create a wanted one.
func (r *run) hasForeignRecord(at name) bool {
	return slices.ContainsFunc(r.foreign, func(f foreignRecord) bool {
		isObstructed := func(wanted backend.RRset) bool {
			return (f.Type == "TXT") == (wanted.Type == "TXT") || f.Type == "CNAME" || wanted.Type == "CNAME"
		}
		return f.Server == at.server && f.Host == at.host && slices.ContainsFunc(r.moments[r.now].actual.records[at], isObstructed)
	})
}

// hasUnknownFilter reports whether a name has an object that external-dns filters out, and the configuration does not say so.
// Such a filter is unknown to the webhook: externalDNSFilters lacks it.
func (r *run) hasUnknownFilter(at name) bool {
	selector, err := labels.Parse(r.Installation.LabelFilter)
	mustSucceed(err)
	isFiltered := func(o object) bool {
		return o.Excluded && r.Exclusion == byLabelFilter || !selector.Matches(labels.Set(o.Labels))
	}
	hasFiltered := func(m moment) bool { return slices.ContainsFunc(m.requesting(at.host), isFiltered) }
	return r.Installation.FiltersUnknown && r.inRecentMoment(hasFiltered)
}

// mayBeRecordOfExcluded reports whether a name has an excluded object, and nothing shows whether its records are that object's.
func (r *run) mayBeRecordOfExcluded(at name) bool {
	return r.Installation.NoRegistry && r.hasExcludedObject(at)
}

// mayBeRecordOfRefused reports whether a name is held for a refused object, because nothing shows whether its records are that object's.
func (r *run) mayBeRecordOfRefused(at name) bool {
	return r.Installation.NoRegistry && len(r.moments[r.now].actual.states[at].Denied) > 0 && len(r.recordsInZone(at)) > 0
}

func (r *run) hasExcludedObject(at name) bool {
	return r.inRecentMoment(func(m moment) bool {
		return slices.ContainsFunc(m.requesting(at.host), func(o object) bool { return o.Excluded })
	})
}

// hasLostExcludedAddress reports whether an object of a name has lost the address by which a rule excludes it.
func (r *run) hasLostExcludedAddress(at name) bool {
	return r.Exclusion == byAddressRule && r.inRecentMoment(func(m moment) bool {
		return slices.ContainsFunc(m.requesting(at.host), func(o object) bool { return o.Excluded && m.lost(o.Name) })
	})
}

// hasRouterWithoutTarget reports whether a router has lost its annotation target, and is therefore decided like one that never had it.
func (r *run) hasRouterWithoutTarget(at name) bool {
	return r.inRecentMoment(func(m moment) bool {
		isRouterWithoutTarget := func(o object) bool { return isRouter(o.Kind) && m.lost(o.Name) }
		if !slices.ContainsFunc(m.requesting(at.host), isRouterWithoutTarget) {
			return false
		}
		isByAddress := r.file(m.config).Policy().IncludesWithoutAddress() && r.hasRuleByAddress(m, at, policy.Keep, policy.Rewrite)
		return isByAddress || r.mayHaveLostOtherObject(m, at.host)
	})
}

// mayHaveLostOtherObject reports whether a host may have been published for another object than those that have lost their address at m.
func (r *run) mayHaveLostOtherObject(m moment, host string) bool {
	hasEdits := slices.ContainsFunc(r.Steps, func(s step) bool { return s.Put != nil || s.Delete != "" || s.Reload != nil })
	if !hasEdits && !m.has(crdMissing) {
		return false
	}
	current := m.requesting(host)
	for _, earlier := range r.momentsSoFar() {
		for _, old := range earlier.requesting(host) {
			isUnchanged := slices.ContainsFunc(current, func(o object) bool { return reflect.DeepEqual(o, old) })
			if !isUnchanged || !m.lost(old.Name) {
				return true
			}
		}
	}
	return false
}

// hasAddressOfChangedService reports whether a step has changed both an object of Istio and the address of its Service, and the name has
// got that address. These are two objects, and the webhook can read either one first.
func (r *run) hasAddressOfChangedService(at name) bool {
	values := r.recordsAt(at, r.elapsed()).values()
	for i := r.lastProcessed + 1; i <= r.now; i++ {
		changed := r.moments[i].Put
		before := r.moments[i-1]
		if changed == nil || !isIstio(changed.Kind) {
			continue
		}
		wasSettled := func(address string) bool { return before.hasSettledValue(at, address) }
		wasPublished := func(o object) bool {
			return o.Name == changed.Name && slices.ContainsFunc(o.Addresses, wasSettled)
		}
		isNew := func(value string) bool { return slices.Contains(changed.Addresses, value) }
		if slices.ContainsFunc(before.requesting(at.host), wasPublished) && slices.ContainsFunc(values, isNew) {
			return true
		}
	}
	return false
}

// isDroppedBeforeItsSuccessor reports whether the view drops an object of a name, before external-dns has read its replacement.
func (r *run) isDroppedBeforeItsSuccessor(at name) bool {
	unread := func(m moment) bool {
		if m.Put == nil || !slices.Contains(m.Put.hosts(), at.host) {
			return false
		}
		seemsBehind := r.Installation.FiltersUnknown && len(m.Put.setIDs()) > 0 // external-dns may not read the annotation's prefix
		return m.has(externalDNSLags) || seemsBehind
	}
	return len(r.moments[r.now].wanted.states[at].Dropped) > 0 && slices.ContainsFunc(r.recentMoments(), unread)
}

// isRecovering reports whether the addresses of a name depend on health. A recovered address only returns after a delay.
func (r *run) isRecovering(at name) bool {
	disturbed := false
	for _, m := range r.momentsSoFar() {
		disturbed = disturbed || m.has(addressDown) || m.Move != nil || m.Reload != nil
		checked := slices.ContainsFunc(m.wanted.records[at].values(), func(v string) bool { return slices.Contains(checkedAddresses(), v) })
		if checked && disturbed {
			return true
		}
		choosesByReadiness := r.checksReadiness(m) && len(m.requesting(at.host)) > 1
		if choosesByReadiness {
			return true
		}
	}
	return false
}

// checksReadiness reports whether a rule of a moment depends on ready endpoints.
func (r *run) checksReadiness(m moment) bool { return r.file(m.config).Policy().NeedsReadyEndpoints() }

func isCNAME(record backend.RRset) bool { return record.Type == "CNAME" }

// hasAliasConflict reports whether a CNAME and a TXT record are requested for a name. The existing record then stays, unless its
// object is gone.
func (r *run) hasAliasConflict(at name) bool {
	m := r.moments[r.now]
	requestsText := slices.ContainsFunc(m.requesting(at.host), func(o object) bool { return o.Text != "" })
	existing := r.recordsInZone(at)
	lacksAddress := m.actual.states[at].State == status.Published && !m.actual.records[at].hasAddress() // external-dns discards the CNAME
	hasOrphan := r.isOfFormerObject(at)
	return requestsText && len(existing) > 0 && !hasOrphan &&
		(slices.ContainsFunc(slices.Concat(existing, m.actual.records[at]), isCNAME) || lacksAddress && m.pointsToHostName(at))
}

// isOfFormerObject reports whether the ownership record of a name's address names an object that does not request it any more.
func (r *run) isOfFormerObject(at name) bool {
	return slices.ContainsFunc(r.network.servers[at.server].records(), func(text backend.RRset) bool {
		_, label, namesObject := strings.Cut(text.Values[0], "external-dns/resource=")
		isNamed := func(o object) bool { return strings.Contains(label, "/"+o.Namespace+"/"+o.Name) }
		isOfAddress := r.registry.Notes(text.Name, at.host, "A") || r.registry.Notes(text.Name, at.host, "AAAA")
		return namesObject && isOfAddress && !slices.ContainsFunc(r.moments[r.now].requesting(at.host), isNamed)
	})
}

// pointsToHostName reports whether an object of a name, or the rule that decides about it, has a host name as its target.
func (m moment) pointsToHostName(at name) bool {
	isHostName := func(value string) bool { return net.ParseIP(value) == nil }
	if slices.ContainsFunc(m.requesting(at.host), func(o object) bool { return slices.ContainsFunc(o.Addresses, isHostName) }) {
		return true
	}
	return slices.ContainsFunc(m.config.Views, func(v viewSettings) bool {
		number := m.actual.states[at].Rule
		hasRule := v.Server == at.server && number > 0 && number <= len(v.Rules)
		return hasRule && slices.ContainsFunc(m.config.Targets[v.Rules[number-1].Target].Static, isHostName)
	})
}

// hasSeveralCNAMEs reports whether the kept objects of a name request different CNAMEs. It then stays with the one that has it.
func (r *run) hasSeveralCNAMEs(at name) bool {
	hasCompetingCNAMEs := func(s *settled) bool {
		why := s.states[at].Why
		all := moment{world: s.world}.requesting(at.host)
		hasOwnSetID := func(o object) bool { return len(o.setIDs()) > 0 }
		losesSetIDs := !r.Installation.SetIDs && len(all) > 1 && slices.ContainsFunc(all, hasOwnSetID)
		isConflict := strings.Contains(why, "a CNAME has one target") || strings.Contains(why, "until that object is deleted")
		return slices.ContainsFunc(s.records[at], isCNAME) && (losesSetIDs || isConflict)
	}
	return r.inRecentMoment(func(m moment) bool { return hasCompetingCNAMEs(m.actual) || hasCompetingCNAMEs(m.wanted) })
}

func (r *run) hasMixedSetIDs(at name) bool {
	return r.inRecentMoment(func(m moment) bool { return r.mixesSetIDs(m.world, at.host) })
}

// mixesSetIDs reports whether objects may request a host with and without a set identifier, which the DNS service rejects.
func (h *history) mixesSetIDs(w world, host string) bool {
	all := moment{world: w}.requesting(host)
	hasSeveralRequests := len(all) > 1 || w.lists(host)
	return h.Installation.SetIDs && hasSeveralRequests && slices.ContainsFunc(all, func(o object) bool { return len(o.setIDs()) > 0 })
}

// hasUnreadableObjects reports whether an object of an unreadable kind requests a name, whose records are labeled with another object.
// Without the permission to read a kind, the webhook only knows the one object in external-dns's label.
func (r *run) hasUnreadableObjects(at name) bool {
	return r.inRecentMoment(func(m moment) bool {
		unreadable := func(o object) bool {
			hasUnreadableGateways := isRoute(o.Kind) && m.faults[fault{forbidden, "parent"}] // "parent" is the kind of their Gateways
			return m.faults[fault{forbidden, o.Kind}] || hasUnreadableGateways
		}
		all := m.requesting(at.host)
		unreported := func(o object) bool {
			return unreadable(o) && !o.hasAddressOrGateway() && !strings.HasSuffix(m.actual.states[at].Object, "/"+o.Name)
		}
		if len(all) > 1 && slices.ContainsFunc(all, unreported) {
			return true
		}
		unreadableObjects := slices.DeleteFunc(all, func(o object) bool { return !unreadable(o) })
		return len(unreadableObjects) > 1
	})
}

// restartedWhileBehind reports whether the webhook has started during a fault that still lasts, and so lacks a part of a name's history:
// external-dns has not read a change of its objects, or the default class of one of them is missing.
func (r *run) restartedWhileBehind(at name) bool {
	needsDefaultClass := func(m moment) bool {
		return slices.ContainsFunc(m.requesting(at.host), func(o object) bool { return o.Kind == "ingress" && o.Class == "" })
	}
	lastRead := r.moments[0] // by external-dns
	for i, m := range r.momentsSoFar() {
		if !m.has(externalDNSLags, apiDown) {
			lastRead = m
		}
		if !m.Restart {
			continue
		}
		if r.faultLastsSince(i, externalDNSLags, apiDown) && !m.hasSameObjects(lastRead, at.host) {
			return true
		}
		if r.faultLastsSince(i, classMissing) && r.inRecentMoment(needsDefaultClass) {
			return true
		}
	}
	return false
}

// faultLastsSince reports whether the moment first, and all later ones that are processed, have a fault of one of the kinds.
func (r *run) faultLastsSince(first int, kinds ...faultKind) bool {
	last := max(first, r.lastProcessed)
	for _, m := range r.moments[first : last+1] {
		if !m.has(kinds...) {
			return false
		}
	}
	return true
}

// hasSameObjects reports whether the objects of a host and their addresses are the same at two moments.
func (m moment) hasSameObjects(other moment, host string) bool {
	hasSameFaults := maps.Equal(m.actual.faults, other.actual.faults)
	return hasSameFaults && reflect.DeepEqual(m.requesting(host), other.requesting(host)) && reflect.DeepEqual(m.addresses, other.addresses)
}

// reloadedWithFormerObjects reports whether a reload happened during an API server outage in which the objects of a name had changed, or
// before the webhook had confirmed that their CRD is gone.
func (r *run) reloadedWithFormerObjects(at name) bool {
	lacksCRD := func(m moment) bool {
		return slices.ContainsFunc(m.requesting(at.host), func(o object) bool { return m.faults[fault{crdMissing, o.Kind}] })
	}
	if r.reloadedDuring(at, apiDown) {
		return true
	}
	return r.inRecentMoment(lacksCRD) && r.reloadedDuring(at, crdMissing)
}

// reloadedWhileBehind reports whether a reload happened while external-dns had not read a change of the objects of a name.
func (r *run) reloadedWhileBehind(at name) bool { return r.reloadedDuring(at, externalDNSLags) }

// reloadedDuring reports whether a recent reload happened while a fault of this kind hid a change of the objects of a name.
func (r *run) reloadedDuring(at name, kind faultKind) bool {
	known := r.moments[r.lastProcessed]
	for _, m := range r.recentMoments() {
		if !m.has(kind) {
			known = m
		}
		if m.Reload != nil && !m.hasSameObjects(known, at.host) {
			return true
		}
	}
	return false
}

// hasUnreadyObjects reports whether one of several objects of a name was not ready. Until the delays end, any other object
// can have the name.
func (r *run) hasUnreadyObjects(at name) bool {
	return r.inRecentMomentOrWithin(time.Minute, func(m moment) bool {
		all := m.requesting(at.host)
		return r.checksReadiness(m) && len(all) > 1 && slices.ContainsFunc(all, func(o object) bool { return o.Unready })
	})
}

// emptiesZones reports whether rails are set as before the removal of a cluster, while objects lack addresses or cannot be read.
func (r *run) emptiesZones(at name) bool {
	rails := r.file(r.moments[r.now].config).Rails
	return rails.MaxDeleteShare == 1 && rails.DeleteAfter == 0 && r.inRecentMoment(func(m moment) bool {
		isUnknown := func(o object) bool { return m.has(forbidden) || m.lacksAddress(o, at.host) }
		return slices.ContainsFunc(m.requesting(at.host), isUnknown)
	})
}

// isLeftInParentZone reports whether a name is an ownership record of the child zone's name, and the parent zone has rejected updates.
func (r *run) isLeftInParentZone(at name) bool {
	const anyType = ""
	isOwnershipNameOf := r.registry.Notes
	isOfChildZone := zoneOf(at.server, at.host) == parentZone && isOwnershipNameOf(at.host, childZone, anyType)
	parentRejects := func(m moment) bool { return m.faults[fault{updatesRejected, "zone " + parentZone}] }
	return isOfChildZone && slices.ContainsFunc(r.momentsSoFar(), parentRejects)
}
