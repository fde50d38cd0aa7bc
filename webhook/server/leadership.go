package server

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	coordinationclient "k8s.io/client-go/kubernetes/typed/coordination/v1"
	"k8s.io/client-go/rest"

	"github.com/spokedns/spokedns/internal/election"
	"github.com/spokedns/spokedns/internal/gauge"
	"github.com/spokedns/spokedns/internal/listwatch"
	"github.com/spokedns/spokedns/internal/program"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/leaderterm"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/server/confirmation"
	"github.com/spokedns/spokedns/webhook/server/statelease"
	"github.com/spokedns/spokedns/webhook/stored"
	"github.com/spokedns/spokedns/webhook/view"
)

// leaseTimes returns the times of the election. A replica that cannot renew the Lease stops writing at least three seconds before another
// one can become the leader.
func leaseTimes() program.Election {
	return program.Election{LeaseDuration: 12 * time.Second, RenewDeadline: 8 * time.Second, RetryPeriod: time.Second}
}

// leaseRequestTimeout is short enough that a request without a response is retried before the term ends.
func leaseRequestTimeout() time.Duration { return leaseTimes().RenewDeadline / 2 }

const (
	// standbyReadInterval is how often a standby replica reads the zones, so that its backends have cached them when it becomes the leader.
	standbyReadInterval = 30 * time.Second
	// candidacyInterval is the longest time after which a replica that is not ready checks whether it can take part in the election.
	candidacyInterval = 200 * time.Millisecond
)

// leadership determines whether this replica may write. Without an election it always may, as soon as it has read its state.
type leadership struct {
	election *election.Election // nil without leader election

	mu          sync.Mutex
	stateUnread bool            // without an election: the state from before a restart has not been read yet
	term        context.Context // ends when this replica is no longer the leader; nil on standby
	termStarted chan struct{}   // closed when this replica may write
	calls       sync.WaitGroup  // running calls that may write
}

// standbyError is returned for calls on a replica that is not the leader.
type standbyError struct{ leader string }

func (e *standbyError) Error() string {
	if e.leader == "" {
		return "this replica is on standby until a leader is elected"
	}
	return "this replica is on standby: " + e.leader + " is the leader, and this replica takes over when the leader stops or does not renew " +
		"the Lease for " + leaseTimes().LeaseDuration.String()
}

var (
	// errLeaseLost is the cause with which the contexts of running calls end.
	errLeaseLost = errors.New("another replica is the leader now")
	// errStateUnread is returned for calls before the webhook knows which names its predecessor protected.
	errStateUnread = errors.New("this replica has not read its state from before the restart yet")
)

// alreadyLogged reports whether err comes from a lasting condition, such as standby or an outage, that was logged when it began.
func alreadyLogged(err error) bool {
	var standby *standbyError
	return errors.As(err, &standby) || errors.Is(err, errStateUnread) || backend.IsOutage(err)
}

// useElection lets this replica write only while it is the leader. prepare is called before each term, and forget after it.
func (l *leadership) useElection(c election.Config, prepare func(context.Context) error, forget func()) {
	c.Times = leaseTimes()
	c.Lead = func(ctx context.Context, _ int64) error {
		if err := prepare(ctx); err != nil {
			return err
		}
		c.Log.Info("leading: this replica writes the changes that external-dns requests")
		l.runTerm(ctx)
		forget()
		return nil
	}
	l.election = election.New(c)
	l.termStarted = make(chan struct{})
}

// standby returns why this replica may not write, or nil if it may.
func (l *leadership) standby() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.standbyLocked()
}

// mayWrite reports whether this replica may write now.
func (l *leadership) mayWrite() bool { return l.standby() == nil }

// standbyLocked is standby for callers that hold mu.
func (l *leadership) standbyLocked() error {
	if l.stateUnread {
		return errStateUnread
	}
	if l.election == nil {
		return nil
	}
	isLeader := l.term != nil && l.term.Err() == nil
	if isLeader {
		return nil
	}
	return &standbyError{l.election.Leader()}
}

// electionError returns why the Lease has never been read, or nil. This replica cannot become the leader before it has read the Lease.
func (l *leadership) electionError() error {
	if l.election == nil {
		return nil
	}
	return l.election.Ready()
}

// allowWrites lets this replica write after it has read its state. It is only called without an election.
func (l *leadership) allowWrites() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.stateUnread = false
	close(l.termStarted)
}

// begin starts a call that may write, or returns why this replica may not. The returned context ends with the term. The caller calls done
// at the end of the call; until then, this replica does not release the Lease.
func (l *leadership) begin(ctx context.Context) (_ context.Context, done func(), err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := l.standbyLocked(); err != nil {
		return nil, nil, err
	}
	if l.election == nil {
		return ctx, func() {}, nil
	}

	l.calls.Add(1)
	ctx, cancel := context.WithCancelCause(leaderterm.With(ctx, l.term))
	stop := context.AfterFunc(l.term, func() { cancel(errLeaseLost) })
	done = func() {
		stop()
		cancel(nil)
		l.calls.Done()
	}
	return ctx, done, nil
}

// await returns when this replica may write, or ctx ends.
func (l *leadership) await(ctx context.Context) {
	l.mu.Lock()
	started := l.termStarted
	standby := l.standbyLocked()
	l.mu.Unlock()
	if standby == nil {
		return
	}
	select {
	case <-started:
	case <-ctx.Done():
	}
}

// runTerm lets this replica write until ctx ends, and returns when all calls that may write have ended.
func (l *leadership) runTerm(ctx context.Context) {
	l.mu.Lock()
	l.term = ctx
	close(l.termStarted)
	l.mu.Unlock()

	<-ctx.Done()

	l.mu.Lock()
	l.term = nil
	l.termStarted = make(chan struct{})
	l.mu.Unlock()
	l.calls.Wait()
}

// leaderMetric returns a metric that is 1 while this replica may write.
func (l *leadership) leaderMetric() prometheus.Collector {
	return prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "spokedns_webhook_leader", Help: "1 on the leader.",
	}, func() float64 { return gauge.OneIf(l.mayWrite()) })
}

// setUpLeases prepares the election and the stored state, for each of which the settings can name a Lease in the pod's namespace.
// pagesAddress is where other replicas reach the web pages of this replica.
func (s *Server) setUpLeases(settings config.Server, pagesAddress string) error {
	stateLease := cmp.Or(settings.StateLease, settings.Lease)
	if s.cluster == nil {
		return nil
	}
	if stateLease == "" {
		s.log.Warn("blocked deletions are lost at a restart: set server.stateLease to the name of a Lease")
		return nil
	}

	leases, err := leasesIn(s.cluster)
	if err != nil {
		return err
	}
	s.state.Lease = &statelease.Lease{Leases: leases, Name: stateLease}
	s.confirmations = confirmation.NewStore(leases, stateLease)
	if settings.Lease == "" { // no election: this replica writes as soon as it has read its state, see allowWrites
		s.leadership.stateUnread = true
		s.leadership.termStarted = make(chan struct{})
		return nil
	}

	host, _ := os.Hostname()
	randomSuffix := rand.Text()[:8] // outside pods, several replicas can have the same host name
	identity := cmp.Or(os.Getenv("POD_NAME"), host+"_"+randomSuffix)
	if stateLease == settings.Lease {
		s.state.Holder = identity // the state is only written while this replica holds the Lease
	}
	s.leadership.useElection(election.Config{
		Leases:   leases,
		Name:     settings.Lease,
		Identity: identity,
		Address:  pagesAddress,
		Log:      s.log,
		Sole:     settings.SingleReplica,   // keep leading without renewals, until another replica takes the Lease
		Hesitate: s.readyz.extraLeaseDelay, // a replica that might not publish anything lets the others go first
	}, s.prepareTerm, s.metrics.Forget)
	return nil
}

// joinElection takes part in the election, if there is one, until leave is called. leave releases the Lease.
func (s *Server) joinElection(ctx context.Context) (leave func()) {
	if s.leadership.election == nil {
		return func() {}
	}
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx)) // running calls are completed before the term ends
	var all sync.WaitGroup
	all.Go(func() {
		for began := time.Now(); ctx.Err() == nil; {
			if _, err := s.Ready(ctx); err == nil {
				s.leadership.election.Run(ctx)
			}
			listwatch.Wait(ctx, min(time.Millisecond+time.Since(began)/10, candidacyInterval)) // most replicas are ready at once
		}
	})
	all.Go(func() { s.readZonesOnStandby(ctx) })
	return func() {
		cancel()
		all.Wait()
	}
}

// readZonesOnStandby reads the zones from time to time while another replica is the leader, until ctx ends.
func (s *Server) readZonesOnStandby(ctx context.Context) {
	for ctx.Err() == nil {
		var took time.Duration
		if p := s.Current().Provider(); p != nil && !s.leadership.mayWrite() {
			limited, cancel := context.WithTimeout(ctx, requestBudget)
			_, took = p.CheckZones(limited)
			cancel()
		}
		listwatch.Wait(ctx, max(standbyReadInterval, pollCostFactor*took)) // slow zones are read less often
	}
}

// prepareTerm continues with the state of the previous leader, and with the confirmations that it has not used up.
func (s *Server) prepareTerm(ctx context.Context) error {
	before, err := s.readState(ctx)
	if err != nil {
		return fmt.Errorf("read the state of the former leader: %w", err)
	}
	if err := s.renewViews(ctx, before); err != nil {
		return err
	}
	s.resumeConfirmations(ctx)
	return nil
}

// renewViews replaces the views by new ones that have not read the zones, because the previous leader may have changed the zones.
func (s *Server) renewViews(ctx context.Context, before stored.Document) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	_, _, p, err := s.assemble(ctx, s.Configuration(), s.backends)
	if err != nil {
		return err
	}
	for _, b := range s.backends {
		if cache, hasCache := b.Backend.(backend.Expirer); hasCache {
			cache.Expire()
		}
	}
	s.restore(p, s.backends, before, stored.Leader)
	if former := s.Current().Provider(); former != nil { // it has checked the heartbeats while the Lease was unreachable
		p.InheritSilences(former)
	}

	views := new(view.Switch)
	views.Replace(p)
	s.views.Store(views)
	s.useJudge(p, s.Configuration())
	if s.hasLocalView() {
		go func() { // external-dns can synchronize before the term begins, and would then wait with the changes of the other views
			s.leadership.await(ctx)
			s.watcher.Stir()
		}()
	}
	return nil
}

// leasesIn returns a client for the Leases in the webhook's namespace.
func leasesIn(cluster *rest.Config) (coordinationclient.LeaseInterface, error) {
	namespace, err := program.Namespace(os.Getenv("POD_NAMESPACE"), "")
	if err != nil {
		return nil, errors.New("server.lease, server.stateLease: the namespace of the Lease is not known; set POD_NAMESPACE to it")
	}
	api := rest.CopyConfig(cluster)
	api.Timeout = leaseRequestTimeout()
	client, err := coordinationclient.NewForConfig(api)
	if err != nil {
		return nil, fmt.Errorf("server.lease: %w", err)
	}
	return client.Leases(namespace), nil
}
