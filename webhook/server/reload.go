package server

import (
	"cmp"
	"context"
	"errors"
	"os"
	"os/signal"
	"syscall"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/server/backendkind"
	"github.com/spokedns/spokedns/webhook/server/commandline"
	"github.com/spokedns/spokedns/webhook/view"
)

// watchConfiguration applies changes of the configuration file until ctx ends. If it cannot watch the file, the webhook continues with the
// current configuration.
func (s *Server) watchConfiguration(ctx context.Context, r *config.Reloader) {
	hangup := make(chan os.Signal, 1)
	signal.Notify(hangup, syscall.SIGHUP)
	defer signal.Stop(hangup)
	if err := r.Run(ctx, hangup); err != nil {
		s.log.Error("changes of the configuration cannot be detected; restart the webhook to apply them", "error", err)
	}
}

// reload applies new content of the configuration file.
func (s *Server) reload(ctx context.Context, content []byte, forced bool) error {
	f, err := s.invocation.File(content)
	if err != nil {
		return err
	}
	return s.Use(ctx, f, forced)
}

// NoteReload stores the result of applying a changed configuration file, if the Server does not watch the file itself.
func (s *Server) NoteReload(err error) {
	s.reloader.CompareAndSwap(nil, &config.Reloader{})
	s.reloader.Load().SetErr(err)
}

// isForSuccessor reports whether a new pod starts with a configuration. This one reports an invalid one, because that pod cannot.
func (s *Server) isForSuccessor(content []byte) bool {
	if !commandline.IsForAnotherPod(content) {
		return false
	}
	_, err := s.invocation.File(content)
	return err == nil
}

// The values for Use's parameter reopen.
const reopenBackends, reuseBackends = true, false

// Use applies a configuration. Running calls finish with the previous configuration, whose unused backends are closed after that. If reopen
// is set, no backend is reused. After an error, the previous configuration is still in use.
func (s *Server) Use(ctx context.Context, f *config.File, reopen bool) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.useLocked(ctx, f, reopen)
}

// useLocked is Use for callers that hold mu.
func (s *Server) useLocked(ctx context.Context, f *config.File, reopen bool) error {
	reusable := s.backends
	if last := s.Configuration(); reopen || last != nil && last.ExternalDNS != f.ExternalDNS {
		reusable = nil
	}
	s.opener.Wrap = func(v config.View, b backend.Backend) (backend.Backend, error) {
		return s.withOwnershipRecords(f, v, b)
	}
	backends, err := s.opener.OpenAll(f.Views, reusable, s.metrics, s.log)
	if err != nil {
		return err
	}
	closeNewBackends := func() { backendkind.Close(backends, s.backends, s.log) } // keeps the reused ones
	s.resumeBackends(backends, backendStates(s.backends))

	f, rules, p, err := s.assemble(ctx, f, backends)
	if err != nil {
		closeNewBackends()
		return err
	}
	if s.copies == nil { // a command such as plan writes no files
		if err := backendkind.CreateLocalZones(ctx, backends); err != nil {
			closeNewBackends()
			return err
		}
	}
	previous := s.Configuration()
	if previous == nil && s.restored != nil {
		s.restored(p, backends)
	}
	if err := s.useTargets(f, previous); err != nil {
		closeNewBackends()
		return err
	}

	// Nothing can fail from here on.
	// The watcher must keep the fields of objects that the new rules read, and those that earlier rules have read.
	s.keepFields(f, rules, cmp.Or(s.Current().Provider(), p).EarlierRules()) // the first configuration has no current provider
	s.logLevel.Set(f.Log.SlogLevel())
	idle := s.Current().Replace(p)
	s.useJudge(p, f)
	s.retire(idle, s.backends, backends)
	s.file.Store(f)
	s.pairings.add(f)
	s.backends = backends
	s.warnAfterUse(previous, f, p)
	if previous != nil && s.watcher != nil {
		s.watcher.Stir() // wakes the waiting request of external-dns
	}
	return nil
}

// useTargets switches to the targets of a configuration. After an error, it returns to those of the previous one.
func (s *Server) useTargets(f, previous *config.File) error {
	err := errors.Join(s.targets.Use(s.background, f.Targets), s.updateReadinessWatch(f))
	if err == nil || previous == nil {
		return err
	}
	return errors.Join(err, s.targets.Use(s.background, previous.Targets), s.updateReadinessWatch(previous))
}

// assemble returns the rules and the provider for a configuration and its open backends, and the configuration with all its zones.
func (s *Server) assemble(
	ctx context.Context, f *config.File, backends []backendkind.Opened,
) (*config.File, *policy.Policy, *view.Provider, error) {
	f, err := withListedZones(ctx, f, backends)
	if err != nil {
		return nil, nil, nil, err
	}
	rules, err := policy.New(f.Policy())
	if err != nil {
		return nil, nil, nil, err
	}
	p, err := s.newProvider(ctx, f, rules, backends)
	return f, rules, p, err
}

// retire closes the backends in old that are not in kept, after the calls of the replaced configuration and of all earlier configurations
// have ended. idle is closed when the calls of the replaced configuration have ended.
func (s *Server) retire(idle <-chan struct{}, old, kept []backendkind.Opened) {
	earlier := s.retired
	retired := make(chan struct{})
	s.retired = retired
	go func() {
		defer close(retired)
		if earlier != nil {
			<-earlier
		}
		<-idle
		backendkind.Close(old, kept, s.log)
	}()
}

// warnAfterUse logs which settings of an applied configuration need a restart or are probably mistakes. previous can be nil.
func (s *Server) warnAfterUse(previous, f *config.File, p *view.Provider) {
	for _, setting := range unappliedSettings(previous, f, s.watcher) {
		s.log.Warn("a changed setting needs a restart to take effect", "setting", setting.String())
	}

	if outdated := p.DomainFilterOutdated(); outdated != "" {
		s.log.Warn(outdated)
	}
	if f.Server.IdleWait > f.Server.MaxWait && !f.WatchesAllSources() {
		s.log.Info("server.idleWait has no effect, because externalDNSFilters.sources is not set, or has a source that is not watched")
	}
	for _, warning := range f.Doubts() {
		s.log.Warn("a setting is probably a mistake", "error", warning)
	}
}
