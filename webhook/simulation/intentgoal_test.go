package simulation

import (
	"context"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
)

// goal is what a spec means for a name. Only its records come from a webhook, as a settled state. Everything else is the manual's.
type goal struct {
	records string        // of the settled state
	reason  reason        // why the name has to change
	delay   time.Duration // how long the manual allows the change to wait
}

// reason is why a name has to change.
type reason string

const (
	isRequested   reason = "its object requests it"
	isPaused      reason = "its object is paused"
	isMadeHidden  reason = "it is internal"
	isGone        reason = "no object requests it"
	isLeftBehind  reason = "it is internal, and its object has moved"
	isUnreported  reason = "its object is filtered out, or has no address"
	isMistakenOut reason = "an edit that looks like a mistake excludes it"
)

// filterDelay is how long the name of an object stays that a filter of external-dns excludes.
const filterDelay = 5 * time.Minute

const noRecords = "[]"

func (g goal) isRemoval() bool { return g.records == noRecords && g.reason != isPaused }

// settledSpec is a spec with the records that its objects request.
type settledSpec struct {
	spec
	requested map[name]records // the settled state if no object were paused or lacked its address, and no edit were wrong
}

func (h *intentHistory) settle(ctx context.Context, s *settler) (all []settledSpec) {
	for _, actual := range h.specs() {
		complete := actual
		complete.mistake = ""
		complete.workloads = slices.Clone(actual.workloads)
		for i := range complete.workloads {
			complete.workloads[i].Paused, complete.workloads[i].Addressless = false, false
		}
		all = append(all, settledSpec{actual, s.settle(ctx, h.world(complete)).records})
	}
	return all
}

// goalOf returns the goal of a name, given the current records of its server. It follows docs/concepts.md.
func (h *intentHistory) goalOf(s settledSpec, at name, onServer records) goal {
	exists := len(onServer.at(at.host)) > 0
	w, hasObject := s.requester(at.host)
	isFormerHost := !hasObject
	if isFormerHost {
		w, hasObject = s.formerRequester(at.host)
		hasObject = hasObject && onServer.isPublishedFor(at.host, w) // After a move, it is another object, which has never had the host.
	}
	isPublic := at.server == publicSide
	switch {
	case !hasObject:
		return goal{noRecords, isGone, h.Rails.DeleteAfter}
	case isPublic && s.isInternal(w):
		return goal{noRecords, isMadeHidden, 0}
	case w.Paused && !s.filtersOut(w): // The annotations of an object that external-dns ignores have no effect.
		return goal{reason: isPaused}
	}

	if w.ServiceType == "ClusterIP" && !s.filtersOut(w) { // Its spec says that it has no address, so this is like a removed host.
		return goal{noRecords, isGone, h.Rails.DeleteAfter}
	}

	// If an object is unreported for several reasons, the longest delay is allowed.
	var delay time.Duration
	// A rewritten name stays while only the address of its object is missing. A route that its Gateway rejects lacks more than that.
	staysWithoutAddress := exists && !isFormerHost && isPublic && h.Rewrites && w.Kind != "httproute"
	if w.lacksAddress() && !staysWithoutAddress {
		delay = h.Rails.KeepAddresses
	}
	if s.filtersOut(w) {
		delay = max(delay, filterDelay)
	}

	switch {
	case s.mistake == mistypedFilter, s.mistake != "" && isPublic:
		return goal{noRecords, isMistakenOut, delay}
	case delay > 0:
		return goal{noRecords, isUnreported, delay}
	}
	return goal{s.requested[at].String(), isRequested, 0}
}

// formerRequester returns an object without an address that no longer has a host, as it was before. That host is treated like its others,
// because external-dns cannot show whether --fqdn-template still gives it to the object.
func (s spec) formerRequester(host string) (_ workload, exists bool) {
	w := s.workloads[slices.IndexFunc(s.workloads, func(w workload) bool { return slices.Contains(w.hosts(), host) })]
	w.Renamed = !w.Renamed
	return w, !w.Deleted && w.lacksAddress() && w.Kind != "httproute" // A rejected route lacks its Gateway, and only keeps its own hosts.
}

// isPublishedFor reports whether an ownership record of a host names the object of a workload.
func (all records) isPublishedFor(host string, w workload) bool {
	label := "external-dns/resource=" + path.Join(w.Kind, w.Namespace, w.Name)
	return slices.ContainsFunc(all, func(r backend.RRset) bool {
		return strings.HasSuffix(r.Name, host) && strings.Contains(r.Values[0], label)
	})
}

// afterMove returns the goal of records that were published for an object in another namespace. They are those of a deleted object.
func (h *intentHistory) afterMove(g goal) goal {
	if g.reason == isMadeHidden {
		g.reason = isLeftBehind
	}
	if g.isRemoval() {
		g.delay = max(g.delay, h.Rails.DeleteAfter)
	}
	return g
}

func (s spec) filtersOut(w workload) bool { return w.Filtered || s.mistake == mistypedFilter }
