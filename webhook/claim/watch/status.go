package watch

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/internal/listwatch"
	"github.com/spokedns/spokedns/webhook/claim"
)

// State describes whether the objects of a resource are known.
type State string

const (
	Listing     State = "listing"     // being read for the first time
	Synced      State = "synced"      // all objects are known and watched
	Absent      State = "absent"      // the API server does not serve the resource: its CRD is missing
	Forbidden   State = "forbidden"   // the permission to list or watch is missing
	Unreachable State = "unreachable" // the API server does not respond, or with an unexpected error
	Unlisted    State = "unlisted"    // excluded by the configuration, or in Config.IfPermitted without the permission
)

// Status is the state of one watched resource.
type Status struct {
	Resource string // plural and group, "ingresses.networking.k8s.io"
	Kind     string // kind of the resource's claims; "" for resources without claims, such as Gateways
	State    State
	Reason   string // the error; empty if the state is Synced or Absent
}

// stateOf returns the state after a list or watch has failed. If the API server does not accept our token, the permissions are unknown, so
// this is not Forbidden.
func stateOf(err error) State {
	switch {
	case listwatch.Refused(err, http.StatusForbidden):
		return Forbidden
	case listwatch.Refused(err, http.StatusNotFound):
		return Absent
	}
	return Unreachable
}

// known reports whether all existing objects are known.
func (s State) known() bool { return s == Synced || s == Absent }

// awaited reports whether the objects should be known, but are not.
func (s State) awaited() bool { return s == Listing || s == Unreachable }

// report sets the state of a resource, and updates the claims that depend on it. It returns whether the state has changed.
func (s *store) report(r *resource, state State, reason string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	before := s.state[r.id()]
	current := Status{Resource: r.id(), Kind: r.kind, State: state, Reason: reason}
	if before == current {
		return false
	}
	s.state[r.id()] = current
	if r.hasClaims() {
		switch {
		case state == Unlisted && r.isOptional():
			reason = "" // any reason would hold its names
		case state == Unlisted:
			reason = claim.NotWanted
		}
		isComplete := state == Synced
		s.index.Watch(r.kind, isComplete, reason)
	}
	staysKnown := before.State.known() && state.known()
	if !staysKnown {
		s.deriveAffected(r)
	}
	if s.hasReadAll() {
		// Changes of claims during startup only come from the order of the lists, so the index must forget them. Otherwise a Route that was
		// listed before its Gateway would seem to have just got its address.
		s.startupEnded.Do(s.index.ForgetFormer)
	}
	return true
}

// hasReadAll reports whether every resource has been read that can be read. The caller must hold mu.
func (s *store) hasReadAll() bool {
	for id := range s.byID {
		if status, isReported := s.state[id]; !isReported || status.State.awaited() {
			return false
		}
	}
	return true
}

// whyUnknown returns why not all objects of a resource are known, or "" if they are.
func (s *store) whyUnknown(id string) string {
	if status := s.state[id]; !status.State.known() {
		return cmp.Or(status.Reason, string(status.State))
	}
	return ""
}

func (s *store) statuses() []Status {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.SortedFunc(maps.Values(s.state), func(a, b Status) int { return strings.Compare(a.Resource, b.Resource) })
}

// synced returns an error that contains all resources whose objects should be known, but are not.
func (s *store) synced() error {
	var errs []error
	for _, status := range s.statuses() {
		if status.State.awaited() {
			errs = append(errs, fmt.Errorf("%s: %s", status.Resource, cmp.Or(status.Reason, string(status.State))))
		}
	}
	return errors.Join(errs...)
}

// interrupt stores why the watch of a resource has ended while its objects still count as known.
func (s *store) interrupt(r *resource, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.interrupted[r.id()] = err
}

func (s *store) endInterruption(r *resource) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.interrupted, r.id())
}

// Interrupted returns why the latest changes of objects may be missing although Synced returns nil, or "".
func (w *Watcher) Interrupted() string {
	w.store.mu.Lock()
	defer w.store.mu.Unlock()
	if len(w.store.interrupted) == 0 {
		return ""
	}
	id := slices.Min(slices.Collect(maps.Keys(w.store.interrupted))) // the first by name, for a stable message
	return fmt.Sprintf("the watch of %s is interrupted: %v", id, w.store.interrupted[id])
}
