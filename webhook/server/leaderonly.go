package server

import (
	"context"
	"errors"
	"iter"
	"slices"
	"time"

	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/plan"

	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/webhook/server/backendkind"
	"github.com/spokedns/spokedns/webhook/view"
)

// leaderOnly passes the requests of external-dns to the views while this replica may write. A replica on standby may write its local views.
// Only Filter always works, because external-dns exits if it does not receive the domain filter at startup.
type leaderOnly struct{ *Server }

// Filter implements extdns.Provider.
func (l leaderOnly) Filter(listsZones bool) (*endpoint.DomainFilter, error) {
	return l.Current().Filter(listsZones)
}

// Labelled returns the records with their owners as labels.
func (l leaderOnly) Labelled(ctx context.Context) (view.Labelled, error) {
	ctx, done, err := l.begin(ctx)
	if err != nil {
		return view.Labelled{}, err
	}
	defer done()
	return l.Current().Labelled(ctx)
}

// AdjustParts implements extdns.Provider.
func (l leaderOnly) AdjustParts(
	ctx context.Context, parts iter.Seq2[[]*endpoint.Endpoint, error], respond func([]*endpoint.Endpoint),
) error {
	ctx, done, err := l.beginAdjust(ctx)
	if err != nil {
		return err
	}
	defer done()
	return l.Current().AdjustParts(ctx, parts, respond)
}

// ApplyParts implements extdns.Provider.
func (l leaderOnly) ApplyParts(ctx context.Context, parts iter.Seq2[*plan.Changes, error]) error {
	inTerm, done, err := l.leadership.begin(ctx)
	if l.continuesLocally(err) {
		return l.Current().ApplyLocally(ctx, parts)
	}
	if err != nil {
		return err
	}
	defer done()
	defer sleep.Wake(l.targetChanged) // a failover has missed the records that these changes create with a former address
	return l.Current().ApplyParts(inTerm, parts)
}

// begin starts a call that does not write, or returns why this replica has no use for it. The caller calls done at the end of the call.
func (l leaderOnly) begin(ctx context.Context) (_ context.Context, done func(), err error) {
	inTerm, done, err := l.leadership.begin(ctx)
	if l.continuesLocally(err) {
		return ctx, func() {}, nil
	}
	return inTerm, done, err
}

// beginAdjust is begin for a call that decides about names.
func (l leaderOnly) beginAdjust(ctx context.Context) (_ context.Context, done func(), err error) {
	if l.continuesLocally(l.leadership.standby()) {
		if err := l.followLeader(ctx); err != nil {
			return nil, nil, err
		}
	}
	if l.watcher != nil {
		// Otherwise the synchronization that a change of rules starts would fail. The wait precedes the choice of the provider, because the
		// new lists can lack fields that the previous rules read.
		const limit = 2 * time.Second // short, because the request of external-dns waits meanwhile
		l.watcher.AwaitLists(ctx, limit)
	}
	return l.begin(ctx)
}

// await returns when this replica may write a view, or ctx ends.
func (l leaderOnly) await(ctx context.Context) {
	if !l.continuesLocally(l.leadership.standby()) {
		l.leadership.await(ctx)
	}
}

// continuesLocally reports whether err says that this replica is on standby, and the replica has local views to write.
func (l leaderOnly) continuesLocally(err error) bool {
	_, isOnStandby := errors.AsType[*standbyError](err)
	return isOnStandby && l.hasLocalView()
}

// hasLocalView reports whether the configuration in use has a local view.
func (s *Server) hasLocalView() bool {
	f := s.Configuration()
	return f != nil && slices.ContainsFunc(f.Views, backendkind.IsLocal)
}
