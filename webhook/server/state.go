package server

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/spokedns/spokedns/internal/listwatch"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/server/backendkind"
	"github.com/spokedns/spokedns/webhook/server/events"
	"github.com/spokedns/spokedns/webhook/server/statelease"
	"github.com/spokedns/spokedns/webhook/stored"
	"github.com/spokedns/spokedns/webhook/view"
)

// storedParts lists all state in the Lease. docs/design lists what else protects names, and where that is stored. The caller must hold mu.
func (s *Server) storedParts(p *view.Provider, backends []backendkind.Opened) []stored.Part {
	return append(p.StoredState(),
		stored.Of("targets", s.targets.Checks.State, s.targets.Checks.Resume, stored.NewStandby),
		stored.Of("combinedTargets", s.targets.State, s.targets.Resume, stored.NewStandby, stored.Plan),
		stored.Of("releasedTargets", s.targets.Released, s.targets.Release, stored.Standby),
		stored.Of("backends", func() statesByKind { return backendStates(backends) }, func(all statesByKind) { s.resumeBackends(backends, all) }),
		stored.Of("openEvents", s.knownOpenEvents, func(open events.Open) { s.openEvents.Store(&open) }),
		stored.Of("localZones", p.LocalZones, func(zones []string) { s.state.leaderZones.Store(&zones) }, stored.Standby),
	)
}

// restore passes a state to its parts. The caller must hold mu.
func (s *Server) restore(p *view.Provider, backends []backendkind.Opened, before stored.Document, reader stored.Reader) {
	if err := before.Restore(s.storedParts(p, backends), reader); err != nil && reader == stored.Leader {
		s.log.Warn(unreadableState, "error", err)
	}
	if hasConfiguration := s.kept.rules != nil; hasConfiguration {
		// The watcher must also keep the labels and annotations that the restored, earlier rules read.
		s.keepFields(s.kept.file, s.kept.rules, p.EarlierRules())
	}
}

const unreadableState = "the Lease has a state that this version cannot read; it is written again"

func (s *Server) knownOpenEvents() (open events.Open) { return *cmp.Or(s.openEvents.Load(), &open) }

const (
	saveInterval   = time.Second
	saveRetryDelay = 10 * time.Second
	// leaseCheckInterval is how often an unchanged state is written nevertheless, because the Lease could have been edited or deleted.
	leaseCheckInterval = time.Minute
)

// stateStore stores the state in a Lease.
type stateStore struct {
	*statelease.Lease // nil: the state is lost when the program exits

	isFollowed  atomic.Bool              // followLeader has read the Lease
	leaderZones atomic.Pointer[[]string] // the local zones in it; nil before that
	hasWarned   atomic.Bool              // of LacksNamesOfLeader

	mu       sync.Mutex // held while the Lease is read or written
	text     string     // the content of the Lease when it was last read or written
	syncedAt time.Time  // when the Lease was last known to have this content
	failedAt time.Time  // when the state could not be saved; zero: the last attempt was successful
}

func (s *stateStore) uid() string {
	if s.Lease == nil {
		return ""
	}
	return string(s.UID())
}

// readState reads the stored state. Without permission to read the Lease, the state is empty.
func (s *Server) readState(ctx context.Context) (stored.Document, error) {
	s.state.mu.Lock()
	defer s.state.mu.Unlock()
	text, err := s.state.Read(ctx)
	if apierrors.IsForbidden(err) {
		s.log.WarnContext(ctx, "blocked deletions and unstable addresses are forgotten when the webhook restarts: the permission to get, "+
			"create and update the Lease is missing", "lease", s.state.Name, "error", err)
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	knowsRecentContent := time.Since(s.state.syncedAt) < 2*leaseCheckInterval
	if text == "" && knowsRecentContent {
		// The Lease was deleted, which also ends the term of the leader. This replica still knows the Lease's content.
		text = s.state.text
		s.state.text = "" // so that saveState writes the Lease again
	} else {
		s.state.text = text
	}

	state, err := stored.Parse(text)
	if err != nil {
		s.log.WarnContext(ctx, unreadableState, "lease", s.state.Name, "error", err)
	}
	return state, nil
}

// resume continues with a stored state. Without a configuration, it keeps the state for the first one.
func (s *Server) resume(before stored.Document, reader stored.Reader) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if p := s.Current().Provider(); p != nil {
		s.restore(p, s.backends, before, reader)
	} else {
		s.restored = func(p *view.Provider, backends []backendkind.Opened) { s.restore(p, backends, before, reader) }
	}
}

// statesByKind has the states of backends, by their kind.
type statesByKind map[string][]json.RawMessage

// resumeBackends passes the states of earlier backends, by kind, to all backends of the same kind.
func (s *Server) resumeBackends(backends []backendkind.Opened, states statesByKind) {
	for _, b := range backends {
		resumer, ok := b.Backend.(backend.Resumer)
		if !ok {
			continue
		}
		for _, state := range states[b.View.Backend.Kind] {
			if err := resumer.Resume(state); err != nil {
				s.log.Warn("the backend's state from before the restart cannot be read", "view", b.View.Name, "error", err)
			}
		}
	}
}

// backendStates returns the states of all backends that have one, by kind.
func backendStates(backends []backendkind.Opened) statesByKind {
	states := statesByKind{}
	for _, b := range backends {
		if resumer, ok := b.Backend.(backend.Resumer); ok {
			if state := resumer.State(); state != nil {
				states[b.View.Backend.Kind] = append(states[b.View.Backend.Kind], state)
			}
		}
	}
	return states
}

// keepStateSaved saves the state regularly until ctx ends. Without an election, it first reads the state from before the restart.
func (s *Server) keepStateSaved(ctx context.Context) {
	if s.state.Lease == nil {
		return
	}
	if s.leadership.election == nil {
		s.resumeAfterRestart(ctx)
	}
	for {
		listwatch.Wait(ctx, saveInterval)
		if ctx.Err() != nil {
			return
		}
		s.saveState(ctx)
	}
}

// resumeAfterRestart tries to read the state until that succeeds or ctx ends. Then this replica may write.
func (s *Server) resumeAfterRestart(ctx context.Context) {
	logged := false
	for ctx.Err() == nil {
		before, err := s.readState(ctx)
		if err == nil {
			s.resume(before, stored.Leader)
			s.resumeConfirmations(ctx)
			s.leadership.allowWrites()
			return
		}
		if !logged {
			logged = true
			s.log.WarnContext(ctx, "nothing is published until the state from before the restart is read", "lease", s.state.Name, "error", err)
		}
		listwatch.Wait(ctx, saveInterval)
	}
}

// saveState writes the state to the Lease if it has changed. A standby replica reads it instead.
func (s *Server) saveState(ctx context.Context) {
	p := s.Current().Provider()
	if s.state.Lease == nil || p == nil {
		return
	}
	if !s.leadership.mayWrite() {
		s.readStateOnStandby(ctx)
		return
	}

	s.mu.Lock()
	current, err := stored.Save(s.storedParts(p, s.backends))
	s.mu.Unlock()
	if err == nil {
		s.writeStateIfDue(ctx, current)
	}
}

// writeStateIfDue writes a state, unless the Lease is known to have it, or a write has just failed.
func (s *Server) writeStateIfDue(ctx context.Context, current stored.Document) {
	s.state.mu.Lock()
	defer s.state.mu.Unlock()
	text, err := json.Marshal(current)
	unchanged := string(text) == s.state.text && time.Since(s.state.syncedAt) < leaseCheckInterval
	hasJustFailed := time.Since(s.state.failedAt) < saveRetryDelay
	if err != nil || unchanged || hasJustFailed {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, leaseRequestTimeout())
	defer cancel()
	err = s.state.Write(ctx, string(text))
	if err == nil {
		s.state.text = string(text)
		s.state.syncedAt = time.Now()
		s.state.failedAt = time.Time{}
		return
	}
	if errors.Is(ctx.Err(), context.Canceled) {
		return // the API server has not failed, and a delay would prevent the last save before the program exits
	}
	if isFirstFailure := s.state.failedAt.IsZero(); isFirstFailure {
		s.log.WarnContext(ctx, "blocked deletions and unstable addresses could not be saved", "lease", s.state.Name, "error", err)
	}
	s.state.failedAt = time.Now()
}

// readStateOnStandby reads the state from time to time. If the Lease is deleted, a standby replica can become the leader, and then needs
// the state that the Lease had.
func (s *Server) readStateOnStandby(ctx context.Context) {
	s.state.mu.Lock()
	defer s.state.mu.Unlock()
	if s.leadership.election == nil || time.Since(s.state.syncedAt) < leaseCheckInterval {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, leaseRequestTimeout())
	defer cancel()
	if text, err := s.state.Read(ctx); err == nil && text != "" {
		s.state.text = text
		s.state.syncedAt = time.Now()
	}
}

// followLeader gives a standby replica the part of the leader's state on which its local views depend. It only fails until it has once
// succeeded.
func (s *Server) followLeader(ctx context.Context) error {
	isFirst := !s.state.isFollowed.Load()
	if s.state.Lease == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, leaseRequestTimeout())
	defer cancel()
	text, err := s.state.Read(ctx)
	if err != nil && isFirst && !apierrors.IsForbidden(err) {
		return fmt.Errorf("read the state of the leader: %w", err)
	}
	state, _ := stored.Parse(text) // the leader reports a state that it cannot read
	if err == nil {
		s.resume(state, stored.Standby)
		s.readConfirmationsOnStandby(ctx)
	}
	if err := s.LacksNamesOfLeader(); err != nil && !s.state.hasWarned.Swap(true) {
		s.log.WarnContext(ctx, "a view cannot be used", "error", err)
		s.podOutbox.Add(events.Event{Type: corev1.EventTypeWarning, Reason: "ViewUnusable", Message: err.Error()})
	}
	if !s.state.isFollowed.Swap(true) {
		s.resume(state, stored.NewStandby)
	}
	return nil
}

// readConfirmationsOnStandby makes a standby replica doubt the edits of the leader for the same names.
func (s *Server) readConfirmationsOnStandby(ctx context.Context) {
	if p := s.Current().Provider(); s.confirmations != nil && p.MayNeedConfirmation() {
		if all, err := s.confirmations.Read(ctx); err == nil { // the leader reports the error, and removes the used ones
			p.UseConfirmations(namesOf(all))
		}
	}
}

// LacksNamesOfLeader returns why the local views of a standby replica must not replace those of the leader, or nil.
func (s *Server) LacksNamesOfLeader() error {
	zones := s.state.leaderZones.Load()
	if zones == nil || s.leadership.mayWrite() {
		return nil
	}
	return s.Current().Provider().LacksHeldNames(*zones)
}
