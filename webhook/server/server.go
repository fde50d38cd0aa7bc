// Package server implements the webhook without a command: it serves external-dns, applies changes of the configuration, takes part in the
// election of a leader, and moves names to new addresses.
package server

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"k8s.io/client-go/rest"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/internal/program"
	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/webhook/claim/watch"
	"github.com/spokedns/spokedns/webhook/claim/zonesource/follow"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/extdns"
	"github.com/spokedns/spokedns/webhook/page"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/server/backendkind"
	"github.com/spokedns/spokedns/webhook/server/clusterid"
	"github.com/spokedns/spokedns/webhook/server/commandline"
	"github.com/spokedns/spokedns/webhook/server/confirmation"
	"github.com/spokedns/spokedns/webhook/server/events"
	"github.com/spokedns/spokedns/webhook/server/ready"
	"github.com/spokedns/spokedns/webhook/server/targetwatch"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/view"
	"github.com/spokedns/spokedns/webhook/view/problem"
)

// Server is the running webhook. It keeps everything that survives a change of the configuration.
type Server struct {
	invocation        *commandline.Invocation
	log               *slog.Logger
	logLevel          *slog.LevelVar
	registry          *prometheus.Registry
	metrics           *view.Metrics
	cluster           *rest.Config   // nil: objects are not watched
	watcher           *watch.Watcher // nil without a cluster
	readResources     sync.Map       // has the resources as keys that the watcher has been allowed to read
	activity          activity
	ownPod            ownPod
	openEvents        atomic.Pointer[events.Open] // nil while they are unknown
	podEvents         events.Pod
	podOutbox         events.Outbox
	certificates      *certificates
	clusterID         *clusterid.Reader
	sites             *sites
	targets           *targetwatch.Watcher
	readyServices     atomic.Pointer[ready.Services] // nil: no rule has ready: true
	servingChanged    chan struct{}                  // has an element after this cluster has begun or stopped to serve a name
	targetChanged     chan struct{}                  // has an element after a target has changed
	background        context.Context                // for work that continues after a call; it ends with the program
	opener            backendkind.Opener
	ownersInMemory    sync.Map    // has the ownerstore.Store of each service that needs one, if there is no ConfigMap
	copies            *zoneCopies // the copies of the zones; only set by NewOnCopies
	views             atomic.Pointer[view.Switch]
	judge             atomic.Pointer[status.Judge] // of the current Provider; nil before the first configuration
	file              atomic.Pointer[config.File]  // the configuration in use; nil before the first
	leadership        leadership
	state             stateStore
	isCommand         bool                            // it began on copies of the zones; see WriteZones
	confirmations     *confirmation.Store             // nil without a Lease for the state
	reloader          atomic.Pointer[config.Reloader] // nil until the background work begins
	readyz            readyzHandler
	idleWaitPerRecord time.Duration // see longPoll.perRecord

	mu                sync.Mutex                                 // held while a configuration is applied
	stopReadyServices context.CancelFunc                         // nil without readyServices
	zoneSource        *follow.Source                             // nil until a configuration takes zones from DNSZones
	restored          func(*view.Provider, []backendkind.Opened) // continues with the state from before a restart; nil until that is read
	kept              keptFields                                 // the fields of objects that the watcher keeps in memory
	pairings          pairings
	backends          []backendkind.Opened
	retired           <-chan struct{} // closed when the unused backends of all previous configurations have been closed
}

// Run serves external-dns until ctx ends. content is the configuration file that f was read from. Later changes of the file are applied.
func Run(ctx context.Context, in *commandline.Invocation, f *config.File, content []byte, stderr io.Writer) error {
	go program.Frugal(ctx, defaultMemoryLimit) // tunes the garbage collector to the memory limit
	level := new(slog.LevelVar)
	level.Set(f.Log.SlogLevel())
	log := program.Logger(stderr, f.Log.Format, level)
	log.Info("starting", "version", in.ProgramVersion, "config", in.Config)

	api, err := in.APIServer(f.Kubernetes)
	if err != nil {
		return err
	}
	s, err := New(in, f, api, log, level)
	if err != nil {
		return err
	}
	return s.run(ctx, f, content)
}

// defaultMemoryLimit is the soft memory limit in bytes if the container has none. It is enough for 100,000 names.
const defaultMemoryLimit = 256 << 20

// New returns a Server without a configuration. It watches the objects of a cluster, unless api is nil.
func New(in *commandline.Invocation, f *config.File, api *rest.Config, log *slog.Logger, level *slog.LevelVar) (*Server, error) {
	registry := prometheus.NewRegistry()
	s := &Server{
		invocation:     in,
		log:            log,
		logLevel:       level,
		registry:       registry,
		metrics:        view.NewMetrics(registry),
		cluster:        api,
		clusterID:      clusterid.New(api),
		servingChanged: make(chan struct{}, 1),
		targetChanged:  make(chan struct{}, 1),
	}
	s.views.Store(new(view.Switch))
	s.certificates = newCertificates(s.Configuration)
	s.targets = targetwatch.New(api, log, func() { sleep.Wake(s.targetChanged) })
	s.sites = newSites(api, log, s.targets.Changed)
	s.targets.Sources = append(s.targets.Sources, s.sites)

	registry.MustRegister(
		collectors.NewGoCollector(),
		collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}),
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "spokedns_build_info", Help: "Always 1; the version is the label.",
			ConstLabels: prometheus.Labels{"version": in.ProgramVersion},
		}, func() float64 { return 1 }),
		s.sites, s.targets.Checks, s.targets, s.certificates, s.leadership.leaderMetric(),
		newProblemMetric(s.Problems, s.Configuration),
	)
	if api == nil {
		return s, nil
	}

	watched := watcherConfig(f)
	watched.Client, watched.Logger = api, log
	var err error
	s.watcher, err = watch.New(watched)
	s.activity.objectChanges = s.watcher.Events
	return s, err
}

// Current returns the views of the configuration in use.
func (s *Server) Current() *view.Switch { return s.views.Load() }

// ClusterID returns an opaque identity of the cluster.
func (s *Server) ClusterID(ctx context.Context) (string, error) { return s.clusterID.Read(ctx) }

// Configuration returns the configuration in use, or nil before the first.
func (s *Server) Configuration() *config.File { return s.file.Load() }

// run applies the first configuration, and serves until ctx ends.
func (s *Server) run(ctx context.Context, f *config.File, content []byte) error {
	password, err := readPassword(f.Server.BasicAuth.PasswordFile)
	if err != nil {
		return err
	}
	l, err := listen(ctx, f.Server, s.log)
	if err != nil {
		return err
	}
	stop, err := s.start(ctx, f, content, l.pagesAddress())
	if err != nil {
		return errors.Join(err, l.close())
	}
	defer stop()

	ownPages := s.withDiagnosis(page.Handler(s.PageSource, s.invocation.ProgramVersion))
	pages := s.leadership.leaderPages(ownPages)
	operations := l.operationsHandler(prometheus.GathererFunc(s.gatherInScope), &s.readyz, pages)
	return l.serve(ctx, s.protocolHandler(ctx, f.Server, password), s.activity.noteConnection, operations, pages)
}

// start applies the first configuration, and works in the background until ctx ends. The caller calls stop after the last request.
func (s *Server) start(ctx context.Context, f *config.File, content []byte, pagesAddress string) (stop func(), err error) {
	s.background = ctx
	if err := s.setUpLeases(f.Server, pagesAddress); err != nil {
		return nil, err
	}
	if err := s.useFirst(ctx, f); err != nil {
		return nil, err
	}

	s.readyz.lacksNames = s.LacksNamesOfLeader
	s.startBackgroundWork(ctx, content)
	leaveElection := s.joinElection(ctx)
	s.readyz.ready = func() ([]string, error) {
		notes, err := s.Ready(ctx)
		return notes, errors.Join(err, s.leadership.electionError())
	}
	s.startReplacementCheck(ctx)
	s.readyz.drained = func() error { return s.Current().Provider().Drained() }
	s.readyz.hasPeers = f.Server.Lease != "" && !f.Server.SingleReplica
	s.readyz.published = func() error { return errors.Join(s.Current().Provider().Published(), s.LacksNamesOfLeader()) }

	return func() {
		s.saveState(context.WithoutCancel(ctx))
		leaveElection()
		s.Close()
	}, nil
}

// startBackgroundWork starts everything that runs beside the requests of external-dns. content is the current configuration file.
func (s *Server) startBackgroundWork(ctx context.Context, content []byte) {
	reloader := &config.Reloader{
		Path:           s.invocation.Config,
		Applied:        content,
		Apply:          s.reload,
		IsForSuccessor: s.isForSuccessor,
		Log:            s.log,
	}
	reloader.Register(s.registry)
	s.reloader.Store(reloader)
	if s.invocation.Config != "" {
		go s.watchConfiguration(ctx, reloader)
	}

	if s.watcher != nil {
		go func() { _ = s.watcher.Run(ctx) }() // it returns no error when ctx ends
		go s.followObjects(ctx)
		go s.ownPod.read(ctx, s.invocation.ReadExternalDNS, s.cluster)
		go s.keepPodEvents(ctx)
		go s.keepObjectEvents(ctx)
		go s.keepDNSNames(ctx)
	}
	go s.failOver(ctx)
	go s.checkServers(ctx)
	go s.maintainSharedNames(ctx)
	go s.keepStateSaved(ctx)
	go s.followConfirmations(ctx)
}

// protocol implements extdns.Provider.
type protocol struct {
	leaderOnly
	*recordsResponse
}

// protocolHandler returns the handler for the requests of external-dns.
func (s *Server) protocolHandler(ctx context.Context, settings config.Server, password string) http.Handler {
	provider := leaderOnly{s}
	records := &recordsResponse{records: provider.Labelled}
	options := extdns.Options{
		User:     settings.BasicAuth.Username,
		Password: password,
		Observe:  s.metrics.Request,
		Told:     alreadyLogged,
		// If a request can wait for longer than MaxWait, the time for working on it only begins after the wait.
		BudgetAfterWait: max(settings.StandbyWait, settings.IdleWait) > settings.MaxWait,
	}
	if settings.MaxWait > 0 && s.watcher != nil {
		poll := &longPoll{
			provider:        func() *view.Provider { return s.Current().Provider() },
			changes:         s.watcher.Changes,
			events:          s.watcher.Events,
			awaitLeadership: provider.await,
			prepareResponse: records.prepare,
			background:      ctx,
			log:             s.log,
			maxWait:         settings.MaxWait,
			idleWait:        settings.IdleWait,
			perRecord:       s.idleWaitPerRecord,
			standbyWait:     settings.StandbyWait,
		}
		options.Wait = poll.wait
	}
	return s.activity.observe(s.readyz.observe(extdns.Handler(protocol{provider, records}, options, s.log)))
}

// newProvider returns a provider with the views of a configuration. backends has one backend for each view.
func (s *Server) newProvider(
	ctx context.Context, f *config.File, rules *policy.Policy, backends []backendkind.Opened,
) (*view.Provider, error) {
	found, renewZones, err := s.foundZonesOf(ctx, f, backends)
	if err != nil {
		return nil, err
	}
	if err := backendkind.CheckSharing(f, backends); err != nil {
		return nil, err
	}

	c := view.Config{
		Policy:         rules,
		Found:          found,
		RenewZones:     renewZones,
		Targets:        s.targets.Tree,
		Failover:       f.Failover,
		Registry:       ownership.New(f.ExternalDNS),
		MaxDeleteShare: f.Rails.MaxDeleteShare,
		MinDeletes:     f.Rails.MaxDeleteMin,
		DeleteAfter:    f.Rails.DeleteAfter,
		KeepAddresses:  f.Rails.KeepAddresses,
		LeaveOutAfter:  f.Rails.LeaveOutAfter,
		SharingChanged: func() { sleep.Wake(s.servingChanged) },
		Log:            slog.New(scopedLog{s.log.Handler(), s.scope}),
		Metrics:        s.metrics,
		Places:         map[string]string{},
		OtherSources:   !f.WatchesAllSources(),
		Manages:        s.manages(),
	}
	for i, v := range f.Views {
		c.Places[v.Name] = v.Backend.Place()
		c.Views = append(c.Views, view.View{
			Name:        v.Name,
			Zones:       v.CanonicalZones(),
			Names:       v.NameFilter(),
			TTL:         v.TTL,
			Backend:     s.copies.backendFor(i, backends[i].Backend),
			BackendName: v.Backend.Kind,
			Service:     v.Backend.Title(),
			Public:      v.IsForPublicClients(),
			Local:       backendkind.IsLocal(v),
		})
	}

	if s.copies != nil { // a command such as plan, which only changes copies of the zones
		c.Thorough = true // always search for outdated records that external-dns does not own, even if that takes long
		if hasRealCluster := s.copies.OfCluster; hasRealCluster {
			c.Cluster = s.ClusterID
		}
		if !s.copies.Delays {
			c.DeleteAfter = 0 // show the final result at once
			c.AssumesAges = !s.copies.OfCluster
		}
	} else {
		c.DryRun = f.DryRun
		c.SynchronizesOnce = s.isCommand
		c.AwaitsRestore, c.LeaseUID = true, s.state.uid
		c.Heartbeat = f.WritesHeartbeat()
		c.Version = s.invocation.ProgramVersion
		c.Cluster = s.ClusterID
		c.Save = s.saveState
		if !s.isCommand { // a command chooses the flags of its external-dns itself
			c.Pairing = s.pairings.of(f)
		}
	}

	if f.Policy().NeedsReadyEndpoints() {
		c.Ready = s.endpointHealth
		c.ReadyUnknown = s.endpointsUnknown
	}
	if s.watcher != nil {
		c.Claims = s.watcher
		c.Changes = s.watcher.Changes
		c.Interrupted = s.watcher.Interrupted
		c.NamespaceLabels = s.watcher.NamespaceLabels
		c.IngressClasses = s.watcher.IngressClasses
		c.LastDefaultClass = s.watcher.LastDefaultClass
		if s.invocation.ReadExternalDNS != nil {
			c.Prediction, c.AreCurrent = s.ownPod.predictionFor(f), s.watcher.AreCurrent
			c.IsExternalDNSRunning = func() bool { return s.leadership.mayWrite() && s.activity.isRunning() }
		}
	}
	return view.New(c)
}

// Close closes all backends. No call may follow.
func (s *Server) Close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.retired != nil { // nil if no configuration was ever applied
		<-s.retired
	}
	var keepNone []backendkind.Opened
	backendkind.Close(s.backends, keepNone, s.log)
}

const serverCheckInterval = 3 * time.Second

// checkServers checks repeatedly whether the DNS servers respond, until ctx ends. A check has no deadline, because only a backend's own
// timeout shows that its server is unreachable. The next check does not wait for it.
func (s *Server) checkServers(ctx context.Context) {
	tick := time.NewTicker(serverCheckInterval)
	defer tick.Stop()
	for {
		go s.Current().CheckServers(ctx)
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}

// Ready returns an error while the webhook cannot serve external-dns, and notes about what is degraded.
func (s *Server) Ready(ctx context.Context) (notes []string, err error) {
	if ctx.Err() != nil {
		return nil, errors.New("ending")
	}
	p := s.Current().Provider()
	if p == nil {
		return nil, errors.New("waiting for a service to say which zones it serves")
	}

	var errs []error
	if s.watcher != nil {
		errs = append(errs, s.watcher.Synced())
	}
	errs = append(errs, s.targets.Ready())
	notes = problem.Notes(s.Problems())
	if standby := s.leadership.standby(); standby != nil {
		notes = append(notes, standby.Error())
	}
	return notes, errors.Join(append(errs, p.Ready())...)
}
