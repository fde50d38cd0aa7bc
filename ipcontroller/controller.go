package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"
	coordinationclient "k8s.io/client-go/kubernetes/typed/coordination/v1"
	coreclient "k8s.io/client-go/kubernetes/typed/core/v1"
	eventsclient "k8s.io/client-go/kubernetes/typed/events/v1"
	"k8s.io/client-go/rest"

	"github.com/spokedns/spokedns/internal/election"
	"github.com/spokedns/spokedns/internal/httpserver"
	"github.com/spokedns/spokedns/ipcontroller/detect"
	"github.com/spokedns/spokedns/ipcontroller/internal/updateurl"
	"github.com/spokedns/spokedns/ipcontroller/page"
	"github.com/spokedns/spokedns/ipcontroller/wanip"
)

// controller is a running replica.
type controller struct {
	settings   *commandLine
	log        *slog.Logger
	configMaps coreclient.ConfigMapInterface
	reader     *wanip.Reader
	detectors  []*detect.Detector
	election   *election.Election
	registry   *prometheus.Registry
	metrics    *metrics
	history    *history
	events     *events
	records    *records
	callers    []*updateurl.Caller
	urlChanged chan struct{} // has an element after an update URL has begun or stopped to fail

	epochPlusOne atomic.Int64 // the epoch numbers the leaders' terms; 1 is added so that 0 can mean that this replica does not lead
}

func newController(settings *commandLine, cluster *rest.Config, log *slog.Logger) (*controller, error) {
	cluster = rest.CopyConfig(cluster)
	reader, err := wanip.NewReader(wanip.ReaderConfig{
		Client: cluster, Namespace: settings.Namespace, Name: settings.ConfigMap, Logger: log,
	})
	if err != nil {
		return nil, err
	}
	cluster.ContentType = "application/json"
	cluster.Timeout = settings.RenewDeadline / 2 // leaves time for a second attempt before the Lease must be renewed
	core, err := coreclient.NewForConfig(cluster)
	if err != nil {
		return nil, err
	}
	leases, err := coordinationclient.NewForConfig(cluster)
	if err != nil {
		return nil, err
	}

	plans, err := settings.Detect.Plans(objects{core})
	if err != nil {
		return nil, err
	}
	queries, err := settings.Records.queries()
	if err != nil {
		return nil, err
	}

	p := &controller{
		urlChanged: make(chan struct{}, 1),
		settings:   settings, log: log, reader: reader,
		configMaps: core.ConfigMaps(settings.Namespace),
		registry:   prometheus.NewRegistry(), records: &records{queries: queries},
	}
	p.election = election.New(election.Config{
		Leases: leases.Leases(settings.Namespace), Name: settings.Lease, Identity: settings.Identity,
		Times: settings.Election, Lead: p.lead, Log: log,
	})
	p.metrics = newMetrics(p.registry)
	p.history = newHistory()
	if settings.Events {
		client, err := eventsclient.NewForConfig(cluster)
		if err != nil {
			return nil, err
		}
		p.events = newEvents(client.Events(settings.Namespace), p.configMaps, settings, p.metrics, log)
	}
	for _, plan := range plans {
		p.detectors = append(p.detectors, detect.New(plan, p.observe))
	}
	if p.callers, err = p.newCallers(cluster); err != nil {
		return nil, err
	}
	p.registry.MustRegister(gauges{p})
	return p, nil
}

// run serves HTTP and takes part in the election until ctx ends. The HTTP server starts first and stops last.
func (p *controller) run(ctx context.Context) error {
	var lc net.ListenConfig
	listener, err := lc.Listen(ctx, "tcp", p.settings.Listen)
	if err != nil {
		return fmt.Errorf("listen: %w", err)
	}
	p.log.Info("listening", "address", listener.Addr().String())

	server := httpserver.New(p.handler(), p.log)
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var all sync.WaitGroup
	var serveErr error
	all.Go(func() {
		serveErr = server.Serve(listener)
		if errors.Is(serveErr, http.ErrServerClosed) {
			serveErr = nil
		}
		cancel()
	})
	all.Go(func() { _ = p.reader.Run(ctx) }) // returns nil when ctx ends
	all.Go(func() { p.events.run(ctx) })
	all.Go(func() { p.follow(ctx) })
	all.Go(func() { p.records.follow(ctx, p.reader.Snapshot) })
	for _, c := range p.callers { // not part of lead, because the next leader must not wait for a slow service
		all.Go(func() { c.Run(ctx) })
	}

	p.election.Run(ctx)
	cancel()
	server.Close()
	all.Wait()
	return serveErr
}

func (p *controller) leading() bool { return p.epochPlusOne.Load() > 0 }

// observe records a lookup in the metrics, and in the history if it failed. handleReport adds successful lookups to the history, because
// only the comparison with other sources shows whether an address is right.
func (p *controller) observe(f detect.Family, a detect.Answer) {
	p.metrics.observe(f, a)
	if a.Err != nil {
		p.history.addMark(f, a.Source.Name, a.At, page.Bad)
	}
}

// handleReport records a report in the metrics, the history, Events and the log.
func (p *controller) handleReport(r detect.Report) {
	p.metrics.report(r)
	p.history.addReport(r)
	p.history.setFindings(r)
	p.events.report(r)
	if reason := p.history.recordProblem(r); reason != "" {
		p.log.Warn("the address was not confirmed, and stays", "family", r.Family, "address", address(r), "why", reason)
	}
	if r.Changed {
		p.log.Info("the address has changed", "family", r.Family, "from", r.Previous, "to", r.Addr, "why", r.Reason)
	}
}
