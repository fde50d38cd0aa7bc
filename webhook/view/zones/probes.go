package zones

import (
	"context"
	"sync"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/view/parallel"
)

// probeCostFactor times the duration of a slow probe is the pause after it. Listings and writes of a zone can wait behind a probe.
const probeCostFactor = 5

// probes tracks the probes of each view.
type probes struct {
	running sync.Map // has a *View as a key while it is probed

	mu   sync.Mutex
	last map[*View]answer
}

// answer is a successful probe.
type answer struct {
	at   time.Time
	took time.Duration
}

func (p *probes) noteAnswer(v *View, took time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.last == nil {
		p.last = map[*View]answer{}
	}
	p.last[v] = answer{time.Now(), took}
}

// answerTime returns how long the last successful probe of a view took.
func (p *probes) answerTime(v *View) time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.last[v].took
}

// isResting reports whether a view's server is slow, and has responded to a probe only recently.
func (p *probes) isResting(v *View) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	last := p.last[v]
	isSlow := last.took > time.Second
	pause := probeCostFactor * min(last.took, usualPatience)
	return isSlow && time.Since(last.at) < pause
}

// CheckServers checks whether the DNS servers respond, so that an outage is known before external-dns's next synchronization. It connects
// to no server before the first synchronization. Calls may overlap: a view that an earlier call still checks is skipped.
func (z *Lister) CheckServers(ctx context.Context) {
	var views sync.WaitGroup
	for _, v := range z.Views.All {
		if server, hasProbes := v.Backend.(backend.Prober); hasProbes {
			views.Go(func() { z.checkView(ctx, v, server) })
		}
	}
	views.Wait()
	z.degraded.report(ctx, z.Log, z.Metrics, z.allExcludedServers)
}

// checkView probes the zones of a view that are late or have an unreachable server, or any one zone if there are none.
func (z *Lister) checkView(ctx context.Context, v *View, server backend.Prober) {
	if _, isRunning := z.probes.running.LoadOrStore(v, nil); isRunning {
		return
	}
	defer z.probes.running.Delete(v)
	troubled, others := z.outages.zonesOf(v)
	switch {
	case len(troubled) > 0:
		forEach(troubled, func(zone ViewZone) { z.probe(ctx, zone, server) })
	case len(others) > 0 && !z.probes.isResting(v):
		z.probe(ctx, others[0], server)
	}
}

// probe checks the servers of one zone, and records the result.
func (z *Lister) probe(ctx context.Context, zone ViewZone, server backend.Prober) {
	start := time.Now()
	err := parallel.Caught(func() error { return server.Probe(ctx, zone.Zone) })()
	if err == nil {
		z.probes.noteAnswer(zone.View, time.Since(start))
	}
	z.outages.note(ctx, z.Log, zone, classify(ctx, err), time.Now())
}
