package robustness

import (
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/view"
)

// exception is a situation in which properties are not meant to hold for a name.
type exception struct {
	name       string // as in docs/design/simulation.md
	properties []property
	applies    func(*run, name) bool
}

// exceptions returns all intended exceptions.
func exceptions() []exception {
	return []exception{
		{"held or refused name", []property{noMemory, truthful}, (*run).isHeld},
		{"blocked deletion", []property{noMemory, noEffect, independence, inAddresses}, (*run).isBlocked},
		{"object without an address", []property{noMemory, truthful}, (*run).waitsForAddress},
		{"kept name follows its target", []property{noLeak, truthful}, (*run).followsTarget},
		{"deletions without limits", []property{noGap}, (*run).emptiesZones},
		{"parent zone rejects a deletion", []property{ownershipIntact}, (*run).isLeftInParentZone},
		{"unreadable kind", []property{noGap, noLeak, truthful, noEffect, independence}, (*run).hasUnreadableObjects},
		{"restart while external-dns is behind", []property{noGap, noLeak, truthful, noEffect}, (*run).restartedWhileBehind},
		{"reload while the API server is away", []property{noGap, noLeak, truthful}, (*run).reloadedWithFormerObjects},
		{"address lost for too long", []property{noGap}, (*run).lostForLong},
		{"one of several Gateways loses its address", []property{noGap}, (*run).hasRemainingGateway},
		{"record that was just filtered out", []property{truthful}, (*run).mayBeJustFiltered},
		{"contested name", []property{noGap, noLeak, noMemory, truthful, noEffect, independence}, (*run).isContested},
		{"record of another program", []property{noMemory, truthful, noEffect, independence}, (*run).hasForeignRecord},
		{"record of another program", []property{noGap}, (*run).changesFamilyBesideText},
		{"dropped while external-dns is behind", []property{noGap}, (*run).isDroppedBeforeItsSuccessor},
		{"alias beside other records", []property{noMemory, truthful}, (*run).hasAliasConflict},
		{"mixed set identifiers", []property{inAddresses, noGap, noLeak, noMemory, truthful, noEffect, independence}, (*run).hasMixedSetIDs},
		{"recovering address", []property{noLeak}, (*run).hasUnreadyObjects},
		{"recovering address", []property{truthful, noEffect, independence}, (*run).isRecovering},
		{"filters that are not repeated", []property{noEffect}, func(r *run, _ name) bool {
			return r.Installation.FiltersUnknown && r.Exclusion == byLabelFilter
		}},
	}
}

// exception returns the name of an exception that applies now, or "". The caller must hold mu.
func (r *run) exception(p property, at name) string {
	for _, e := range exceptions() {
		if slices.Contains(e.properties, p) && e.applies(r, at) {
			return e.name
		}
	}
	return ""
}

// requesting returns the objects of a moment that may request a host.
func (m moment) requesting(host string) []object {
	return slices.DeleteFunc(slices.Clone(m.objects), func(o object) bool { return !slices.Contains(o.hosts(), host) })
}

// lostGateways returns the Gateways of a route that have no address, or that reject the route individually.
func (m moment) lostGateways(o object) []string {
	return slices.DeleteFunc(slices.Clone(o.Gateways), func(name string) bool { return !m.lost(name) && !m.lost(o.Name+"/"+name) })
}

// isHeld reports whether a new webhook holds or refuses the name, too. Unlike the running webhook, it has no records to keep.
func (r *run) isHeld(at name) bool {
	state := r.moments[r.now].actual.states[at]
	return state.State == view.Held || state.State == view.Refused
}

func (r *run) isBlocked(at name) bool {
	return slices.ContainsFunc(r.replicas, func(webhook *replica) bool {
		return slices.ContainsFunc(webhook.Current().Provider().BlockedDeletions(), func(b view.BlockedDeletions) bool {
			return b.Zone == zoneOf(at.server, at.host)
		})
	})
}

// waitsForAddress reports whether an object without an address requests a name that was published. Such an object keeps the name.
func (r *run) waitsForAddress(at name) bool {
	m := r.moments[r.now]
	return len(r.timelines[at]) > 0 && slices.ContainsFunc(m.requesting(at.host), func(o object) bool {
		excluded := o.Excluded && r.excludesOn(at.server)
		return !excluded && (len(o.Addresses)+len(o.Gateways) == 0 || m.lost(o.Name) || len(m.lostGateways(o)) > 0)
	})
}

// followsTarget reports whether a kept name has the address of a target, which is the case if none of its values belongs to an object.
func (r *run) followsTarget(at name) bool {
	timeline := r.timelines[at]
	existed := len(timeline) > 1 && timeline[len(timeline)-2].records.hasAddress()
	reloaded := slices.ContainsFunc(r.recent()[1:], func(m moment) bool { return m.Reload != nil })
	unsettled := func(m moment) bool {
		return !m.actual.records[at].hasAddress() || !reloaded && m.actual.states[at].Decision != r.moments[r.now].actual.states[at].Decision
	}
	if !existed || !slices.ContainsFunc(r.recent(), unsettled) && !r.waitsForAddress(at) {
		return false
	}
	values := r.recordsAt(at, r.elapsed()).values()
	return !slices.ContainsFunc(r.moments, func(m moment) bool {
		return slices.ContainsFunc(m.objects, func(o object) bool {
			return slices.ContainsFunc(o.Addresses, func(address string) bool { return slices.Contains(values, address) })
		})
	})
}

// lostForLong reports whether an address has been lost for longer than rails.keepAddresses, or something else has changed since.
func (r *run) lostForLong(at name) bool {
	first := slices.IndexFunc(r.moments[:r.now+1], func(m moment) bool { return m.actual != m.wanted && !m.actual.records[at].hasAddress() })
	if first < 0 {
		return false
	}
	changes := func(m moment) bool { return m.Reload != nil || m.Put != nil || m.Delete != "" || m.Move != nil }
	return slices.ContainsFunc(r.moments[first:r.now+1], changes) ||
		r.elapsed()-r.moments[first].start >= r.file(r.Config).Rails.KeepAddresses-r.reactionTime()
}

// hasRemainingGateway reports whether a rule matches by address, and a Route has lost the address of only some of its Gateways.
func (r *run) hasRemainingGateway(at name) bool {
	return slices.ContainsFunc(r.recent(), func(m moment) bool {
		byAddress := func(v viewSettings) bool {
			return v.Server == at.server && slices.ContainsFunc(v.Rules, func(rule policy.Rule) bool { return len(rule.Match.TargetCIDRs) > 0 })
		}
		return slices.ContainsFunc(m.config.Views, byAddress) && slices.ContainsFunc(m.requesting(at.host), func(o object) bool {
			return len(m.lostGateways(o)) > 0 && len(m.lostGateways(o)) < len(o.Gateways)
		})
	})
}

// mayBeJustFiltered reports whether external-dns filters objects, and one of several objects of a name has changed its labels, annotations
// or class in about the last minute.
func (r *run) mayBeJustFiltered(at name) bool {
	in := r.Installation
	for i := 1; i <= r.now && in.LabelFilter+in.AnnotationFilter+strings.Join(in.IngressClasses, "") != ""; i++ {
		m := r.moments[i]
		changed := func(o object) bool {
			same := maps.Equal(o.Labels, m.Put.Labels) && maps.Equal(o.Annotations, m.Put.Annotations) && o.Class == m.Put.Class
			return o.Name == m.Put.Name && !same
		}
		recently := m.Put != nil && r.elapsed()-m.start < time.Minute+r.reactionTime()+recoveryTime
		if recently && len(m.requesting(at.host)) > 1 && slices.ContainsFunc(r.moments[i-1].requesting(at.host), changed) {
			return true
		}
	}
	return false
}

// isContested reports whether several namespaces have requested an exclusive name: it belongs to the one that has published it first.
func (r *run) isContested(at name) bool {
	return slices.ContainsFunc(r.moments[:r.now+1], func(m moment) bool {
		all := m.requesting(at.host)
		all = slices.DeleteFunc(all, func(o object) bool { return o.Excluded && (r.Exclusion == byRefusal || r.Exclusion == byLabelFilter) })
		return m.config.Names.Exclusive && slices.ContainsFunc(all, func(o object) bool {
			return o.Namespace != all[0].Namespace || (o.Kind == "pod") != (all[0].Kind == "pod") // external-dns reports pods without a namespace
		})
	})
}

// hasForeignRecord reports whether another program has a record at a name that is still wanted: external-dns creates no records there.
func (r *run) hasForeignRecord(at name) bool {
	return len(r.moments[r.now].actual.records[at]) > 0 &&
		slices.ContainsFunc(r.foreign, func(f foreignRecord) bool { return f.Server == at.server && f.Host == at.host })
}

// changesFamilyBesideText reports whether a name with a TXT record of another program needs only record types that it did not have.
func (r *run) changesFamilyBesideText(at name) bool {
	timeline := r.timelines[at]
	hadType := func(wanted backend.RRset) bool {
		return slices.ContainsFunc(timeline[len(timeline)-2].records, func(had backend.RRset) bool { return had.Type == wanted.Type })
	}
	wanted := r.moments[r.now].wanted.records[at]
	return len(timeline) > 1 && !slices.ContainsFunc(wanted, func(w backend.RRset) bool { return w.Type == "CNAME" || hadType(w) }) &&
		slices.ContainsFunc(r.foreign, func(f foreignRecord) bool { return f.Server == at.server && f.Host == at.host && f.Type == "TXT" })
}

// isDroppedBeforeItsSuccessor reports whether the view drops an object of a name, before external-dns has read its replacement.
func (r *run) isDroppedBeforeItsSuccessor(at name) bool {
	unread := func(m moment) bool {
		return m.has(externalDNSLags) && m.Put != nil && slices.Contains(m.Put.hosts(), at.host)
	}
	return len(r.moments[r.now].wanted.states[at].Dropped) > 0 && slices.ContainsFunc(r.recent(), unread)
}

// isRecovering reports whether the addresses of a name depend on health. A recovered address only returns after a delay.
func (r *run) isRecovering(at name) bool {
	disturbed := false
	for _, m := range r.moments[:r.now+1] {
		disturbed = disturbed || m.has(addressDown) || m.Move != nil || m.Reload != nil
		checked := slices.ContainsFunc(m.wanted.records[at].values(), func(v string) bool { return slices.Contains(checkedAddresses(), v) })
		if checked && disturbed || r.file(m.config).Policy().Readies() && len(m.requesting(at.host)) > 1 {
			return true
		}
	}
	return false
}

// hasAliasConflict reports whether a CNAME and a TXT record are requested for a name. The existing record then stays.
func (r *run) hasAliasConflict(at name) bool {
	m := r.moments[r.now]
	refused := func(webhook *replica) bool {
		return webhook.explain(m.config, at.server, at.host).State == view.Refused
	}
	return slices.ContainsFunc(m.requesting(at.host), func(o object) bool { return o.Text != "" }) && slices.ContainsFunc(r.replicas, refused)
}

func (r *run) hasMixedSetIDs(at name) bool {
	return slices.ContainsFunc(r.moments[:r.now+1], func(m moment) bool { return r.mixesSetIDs(m.world, at.host) })
}

// mixesSetIDs reports whether objects may request a host with and without a set identifier, which the DNS service rejects.
func (h *history) mixesSetIDs(w world, host string) bool {
	all := moment{world: w}.requesting(host)
	return h.Installation.SetIDs && len(all) > 1 && slices.ContainsFunc(all, func(o object) bool {
		keys := slices.Collect(maps.Keys(o.Annotations))
		return slices.ContainsFunc(keys, func(key string) bool { return strings.HasSuffix(key, "/set-identifier") })
	})
}

// hasUnreadableObjects reports whether an object of an unreadable kind requests a name, whose records are labeled with another object.
func (r *run) hasUnreadableObjects(at name) bool {
	return slices.ContainsFunc(r.moments[:r.now+1], func(m moment) bool {
		unreadable := func(o object) bool {
			return m.faults[fault{forbidden, o.Kind}] || isRoute(o.Kind) && m.faults[fault{forbidden, "parent"}]
		}
		all := m.requesting(at.host)
		unreported := func(o object) bool {
			return unreadable(o) && len(o.Addresses)+len(o.Gateways) == 0 && !strings.HasSuffix(m.actual.states[at].Object, "/"+o.Name)
		}
		return len(all) > 1 && slices.ContainsFunc(all, unreported) ||
			len(slices.DeleteFunc(all, func(o object) bool { return !unreadable(o) })) > 1
	})
}

// restartedWhileBehind reports whether the webhook has started while external-dns was behind, or the default class was missing.
func (r *run) restartedWhileBehind(name) bool {
	return slices.ContainsFunc(r.moments[:r.now+1], func(m moment) bool { return m.Restart && m.has(externalDNSLags, classMissing) })
}

// reloadedWithFormerObjects reports whether a reload happened during an API server outage in which the objects of a name had changed.
func (r *run) reloadedWithFormerObjects(at name) bool {
	known := r.moments[0]
	for _, m := range r.moments[:r.now+1] {
		if !m.has(apiDown) {
			known = m
		}
		same := reflect.DeepEqual(m.requesting(at.host), known.requesting(at.host)) && reflect.DeepEqual(m.addresses, known.addresses)
		if m.Reload != nil && !same {
			return true
		}
	}
	return false
}

// hasUnreadyObjects reports whether one of several objects of a name was not ready. Until the delays end, any other object
// can have the name.
func (r *run) hasUnreadyObjects(at name) bool {
	return slices.ContainsFunc(r.moments[:r.now+1], func(m moment) bool {
		all := m.requesting(at.host)
		return r.file(m.config).Policy().Readies() && len(all) > 1 && slices.ContainsFunc(all, func(o object) bool { return o.Unready })
	})
}

// emptiesZones reports whether rails are set as before the removal of a cluster, while objects lack addresses or cannot be read.
func (r *run) emptiesZones(name) bool {
	rails := r.file(r.moments[r.now].config).Rails
	return rails.MaxDeleteShare == 1 && rails.DeleteAfter == 0 &&
		slices.ContainsFunc(r.recent(), func(m moment) bool { return m.has(addressLost, forbidden) })
}

// isLeftInParentZone reports whether a name is an ownership record of the child zone's name, and the parent zone has rejected updates.
func (r *run) isLeftInParentZone(at name) bool {
	return zoneOf(at.server, at.host) == parentZone && r.registry.Notes(at.host, childZone, "") &&
		slices.ContainsFunc(r.moments[:r.now+1], func(m moment) bool { return m.faults[fault{updatesRejected, "zone " + parentZone}] })
}
