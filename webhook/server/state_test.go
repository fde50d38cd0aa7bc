package server

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/internal/election"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/server/statelease"
	"github.com/spokedns/spokedns/webhook/server/targetwatch"
	"github.com/spokedns/spokedns/webhook/stored"
	"github.com/spokedns/spokedns/webhook/view"
	"github.com/spokedns/spokedns/webhook/view/deletion"
)

// serverWithBlockedDeletions returns a Server that stores its state in a Lease, and has blocked the deletions of some namespaces.
func serverWithBlockedDeletions(t *testing.T, leases *leaseServer, namespaces int) *Server {
	t.Helper()
	s := &Server{log: slog.New(slog.DiscardHandler)}
	s.targets = targetwatch.New(nil, s.log, func() {})
	s.state.Lease = &statelease.Lease{Leases: &leaseClient{leaseServer: leases}, Name: "webhook"}
	p, err := providerFor(memoryZone(t), func(*view.Config) {})
	if err != nil {
		t.Fatal(err)
	}

	var blocked []deletion.Blocked
	for i := range namespaces {
		blocked = append(blocked, deletion.Blocked{
			View: "public", Zone: "example.org", Owner: "default", Namespace: fmt.Sprintf("team-%d", i), Share: 0.5, Since: time.Now(),
		})
	}
	text, _ := json.Marshal(blocked)
	if err := (stored.Document{"blockedDeletions": text}).Restore(p.StoredState(), stored.Leader); err != nil {
		t.Fatal(err)
	}
	s.views.Store(new(view.Switch))
	s.Current().Replace(p)
	return s
}

// freshServer returns a Server as after a restart: it can only know blocked deletions from the Lease.
func freshServer(t *testing.T, leases *leaseServer) *Server {
	t.Helper()
	return serverWithBlockedDeletions(t, leases, 0)
}

// expectStored requires that a Server reads the blocked deletions of that many namespaces when it starts or becomes the leader.
func expectStored(t *testing.T, s *Server, want int) {
	t.Helper()
	state, err := s.readState(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	s.resume(state, stored.Leader)
	state, _ = stored.Save(s.Current().Provider().StoredState())
	var blocked []deletion.Blocked
	if err := json.Unmarshal(state["blockedDeletions"], &blocked); err != nil || len(blocked) != want {
		t.Errorf("got the blocked deletions of %d namespaces and %v, want %d", len(blocked), err, want)
	}
}

// The API server accepts 256 KiB of annotations. The state is larger if thousands of namespaces are deleted.
func TestLargeStateFitsIntoTheLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		leases := &leaseServer{}
		serverWithBlockedDeletions(t, leases, 10_000).saveState(t.Context())
		expectStored(t, freshServer(t, leases), 10_000)
		for name, value := range leases.lease.Annotations {
			if len(value) > 200<<10 {
				t.Errorf("annotation %s has %d bytes, want at most 200 KiB", name, len(value))
			}
		}
	})
}

// SIGTERM cancels a periodic save. The last save follows at once, so it must not wait for the delay after a failure.
func TestStateIsSavedAfterACanceledSave(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		leases := &leaseServer{}
		client := &leaseClient{leaseServer: leases}
		s := serverWithBlockedDeletions(t, leases, 1)
		s.state.Leases = client

		running, terminate := context.WithCancel(t.Context())
		time.AfterFunc(time.Millisecond, terminate)
		client.disconnected.Store(true) // the request is still open at the signal
		s.saveState(running)
		client.disconnected.Store(false)

		s.saveState(t.Context())
		expectStored(t, freshServer(t, leases), 1)
	})
}

func TestStateSurvivesDeletionOfLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		leases := &leaseServer{}
		s := serverWithBlockedDeletions(t, leases, 1)
		s.saveState(t.Context())
		leases.lease = nil
		expectStored(t, s, 1) // the deletion has ended the term of the leader, which then starts another one
		s.saveState(t.Context())
		expectStored(t, freshServer(t, leases), 1)

		// Without a new term, the Lease is restored, too, because an unchanged state is written once a minute.
		leases.lease = nil
		time.Sleep(time.Minute)
		s.saveState(t.Context())
		expectStored(t, freshServer(t, leases), 1)
	})
}

// If the Lease is deleted and a standby replica becomes the leader, it knows the state that the previous leader has stored.
func TestStandbyKnowsStateOfDeletedLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		leases := &leaseServer{}
		serverWithBlockedDeletions(t, leases, 1).saveState(t.Context())
		standby := freshServer(t, leases)
		// The election never runs, so the replica stays on standby, and needs no callbacks for its terms.
		standby.leadership.useElection(election.Config{
			Leases: &leaseClient{leaseServer: leases}, Name: "webhook", Identity: "standby", Log: standby.log,
		}, nil, nil)
		standby.saveState(t.Context()) // on standby, this reads the state
		leases.lease = nil
		expectStored(t, standby, 1)
	})
}

// The state can be partly invalid, because a user has edited the Lease or a later release has written it.
func TestValidPartOfStateIsUsed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		leases := &leaseServer{}
		s := serverWithBlockedDeletions(t, leases, 1)
		s.saveState(t.Context())
		for name := range leases.lease.Annotations {
			leases.lease.Annotations[name] = `{
				"blockedDeletions": [{"view": "public", "zone": "example.org", "share": 0.5, "since": "2026-01-01T00:00:00Z"}],
				"targets": {"hub": {"no address": {}}}
			}`
		}
		expectStored(t, s, 1)
	})
}

// The charts always set STATE_LEASE, even if the configuration disables Kubernetes.
func TestStateLeaseIsIgnoredWithoutKubernetes(t *testing.T) {
	f := config.Defaults()
	f.Kubernetes.Enabled = false
	f.Server.StateLease = "webhook"
	if err := f.Validate(); err != nil {
		t.Error(err)
	}
	s := &Server{}
	if err := s.setUpLeases(f.Server, ""); err != nil {
		t.Error(err)
	}
	if s.state.Lease != nil || s.leadership.standby() != nil {
		t.Errorf("the state is stored in %v, and %v; want no Lease, and that the replica may write", s.state.Lease, s.leadership.standby())
	}
}
