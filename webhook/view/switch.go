package view

import (
	"context"
	"errors"
	"iter"
	"sync"

	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/plan"

	"github.com/spokedns/spokedns/webhook/view/immediate"
)

// Switch passes calls to a Provider that can be replaced while calls are running. The zero value has no Provider yet: all
// calls fail, and external-dns retries them.
type Switch struct {
	mu      sync.Mutex
	current *activeProvider
}

// activeProvider is a Provider with the number of its running calls.
type activeProvider struct {
	provider *Provider
	calls    int
	replaced bool
	idle     chan struct{} // closed when the Provider has been replaced and its last call has returned
}

var errStarting = errors.New("the configuration is not loaded yet")

// Replace passes all further calls to p. Running calls continue with the previous Provider. idle is closed when the last of them has
// returned, so that the backends of that Provider can be closed.
func (s *Switch) Replace(p *Provider) (idle <-chan struct{}) {
	s.mu.Lock()
	defer s.mu.Unlock()
	old := s.current
	s.current = &activeProvider{provider: p, idle: make(chan struct{})}
	if old != nil {
		p.succeed(old.provider)
	} else {
		old = &activeProvider{idle: make(chan struct{})} // has no calls, so that the result is closed at once
	}
	old.replaced = true
	old.endIfIdle()
	return old.idle
}

// Provider returns the current Provider, or nil.
func (s *Switch) Provider() *Provider {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.current == nil {
		return nil
	}
	return s.current.provider
}

func (active *activeProvider) endIfIdle() {
	if active.replaced && active.calls == 0 {
		close(active.idle)
	}
}

// begin starts a call of the current Provider. The caller calls done when that call has returned.
func (s *Switch) begin() (p *Provider, done func(), err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	active := s.current
	if active == nil {
		return nil, nil, errStarting
	}
	active.calls++
	return active.provider, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		active.calls--
		active.endIfIdle()
	}, nil
}

func call[T any](s *Switch, ask func(*Provider) (T, error)) (answer T, err error) {
	p, done, err := s.begin()
	if err != nil {
		return answer, err
	}
	defer done()
	return ask(p)
}

// do is like call, for functions that only return an error.
func (s *Switch) do(ask func(*Provider) error) error {
	_, err := call(s, func(p *Provider) (struct{}, error) { return struct{}{}, ask(p) })
	return err
}

// Filter calls Filter of the Provider that serves now.
func (s *Switch) Filter(listsZones bool) (*endpoint.DomainFilter, error) {
	return call(s, func(p *Provider) (*endpoint.DomainFilter, error) { return p.Filter(listsZones) })
}

// Labelled calls Labelled of the Provider that serves now.
func (s *Switch) Labelled(ctx context.Context) (Labelled, error) {
	return call(s, func(p *Provider) (Labelled, error) { return p.Labelled(ctx) })
}

// AdjustParts calls AdjustParts of the Provider that serves now.
func (s *Switch) AdjustParts(ctx context.Context, parts iter.Seq2[[]*endpoint.Endpoint, error], respond func([]*endpoint.Endpoint)) error {
	return s.do(func(p *Provider) error { return p.AdjustParts(ctx, parts, respond) })
}

// ApplyParts calls ApplyParts of the Provider that serves now.
func (s *Switch) ApplyParts(ctx context.Context, parts iter.Seq2[*plan.Changes, error]) error {
	return s.do(func(p *Provider) error { return p.ApplyParts(ctx, parts) })
}

// CheckServers calls CheckServers of the Provider that serves now.
func (s *Switch) CheckServers(ctx context.Context) {
	_ = s.do(func(p *Provider) error { p.CheckServers(ctx); return nil }) // before there is a Provider, there is nothing to check
}

// UpdateSharedNames calls UpdateSharedNames of the Provider that serves now.
func (s *Switch) UpdateSharedNames(ctx context.Context) error {
	return ignoreStarting(s.do(func(p *Provider) error { return p.UpdateSharedNames(ctx) }))
}

// UpdateWithoutLeader calls UpdateWithoutLeader of the Provider that serves now.
func (s *Switch) UpdateWithoutLeader(ctx context.Context) error {
	return ignoreStarting(s.do(func(p *Provider) error { return p.UpdateWithoutLeader(ctx) }))
}

// FailOver calls FailOver of the Provider that serves now.
func (s *Switch) FailOver(ctx context.Context) (immediate.Moved, error) {
	moved, err := call(s, func(p *Provider) (immediate.Moved, error) { return p.FailOver(ctx) })
	return moved, ignoreStarting(err)
}

// FollowObjects calls FollowObjects of the Provider that serves now.
func (s *Switch) FollowObjects(ctx context.Context) (immediate.Moved, error) {
	moved, err := call(s, func(p *Provider) (immediate.Moved, error) { return p.FollowObjects(ctx) })
	return moved, ignoreStarting(err)
}

// ignoreStarting returns nil for errStarting, for calls that have nothing to do without a Provider.
func ignoreStarting(err error) error {
	if errors.Is(err, errStarting) {
		return nil
	}
	return err
}
