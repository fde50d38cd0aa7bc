package main

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/ipcontroller/detect"
	"github.com/spokedns/spokedns/ipcontroller/wanip"
)

const (
	firstRetry = 250 * time.Millisecond
	lastRetry  = 5 * time.Second
	checkEvery = time.Second // how often the ConfigMap is checked for changes by other programs
	maxPending = 64          // reports that can wait for the API server before detection blocks
)

// lead runs while this replica is the leader. It claims the ConfigMap, detects addresses and writes them, until ctx ends or another
// replica has claimed the ConfigMap.
func (p *controller) lead(ctx context.Context, epoch int64) error {
	p.log.Info("leading", "epoch", epoch)
	self := wanip.Leader{Holder: p.settings.Identity, Node: p.settings.Node, Epoch: epoch}
	var families []wanip.Family
	for _, d := range p.detectors {
		families = append(families, d.Family())
	}
	writer := wanip.NewWriter(wanip.WriterConfig{
		ConfigMaps: p.configMaps, Name: p.settings.ConfigMap, Leader: self, Families: families, Logger: p.log,
	})

	p.epochPlusOne.Store(epoch + 1) // a value above 0 marks this replica as the leader
	defer p.epochPlusOne.Store(0)
	defer p.metrics.writeFailing.Set(0) // a standby has nothing to write
	previous, err := p.claim(ctx, writer)
	if err != nil {
		return err
	}
	p.metrics.writeFailing.Set(0)
	p.wakeCallers()

	ctx, cancel := context.WithCancel(ctx)
	var all sync.WaitGroup
	defer all.Wait()
	defer cancel()

	reports := make(chan wanip.Report, maxPending)
	handle := func(r detect.Report) {
		p.handleReport(r)
		if r.Round && r.Family == wanip.IPv4 {
			writer.SetBehindCGNAT(r.Behind(detect.BehindCGNAT))
		}
		select {
		case reports <- r.WAN():
		case <-ctx.Done():
		}
	}

	// Nodes can have different uplinks, so changing an address that another leader or node has detected takes one more round.
	inherited := previous.Holder != self.Holder || previous.Node != self.Node
	for _, d := range p.detectors {
		last := previous.Of(d.Family())
		start := detect.Start{Addr: last.Addr, Inherited: inherited, Down: last.Down, BehindCGNAT: previous.BehindCGNAT}
		all.Go(func() { d.Run(ctx, start, handle) })
	}
	return p.write(ctx, writer, reports)
}

// claim retries writer.Claim until it succeeds, ctx ends, or another replica has claimed the ConfigMap. It returns the previous state.
func (p *controller) claim(ctx context.Context, writer *wanip.Writer) (wanip.State, error) {
	backoff := sleep.Doubling(firstRetry, lastRetry)
	for {
		previous, err := writer.Claim(ctx)
		if isFinal(ctx, err) || err == nil {
			return previous, err
		}
		p.metrics.wrote(err)
		p.log.Warn("claiming the ConfigMap", "error", err)
		_ = sleep.For(ctx, backoff.Step()) // if ctx ends, the next attempt is the last
	}
}

// isFinal reports whether an error makes further attempts useless.
func isFinal(ctx context.Context, err error) bool {
	if err == nil {
		return false
	}
	var claimedByOther *wanip.FencedError
	return ctx.Err() != nil || errors.As(err, &claimedByOther)
}

// write writes reports to the ConfigMap. It also writes without a new report if the last attempt failed, or if another program has
// changed or deleted the ConfigMap.
func (p *controller) write(ctx context.Context, writer *wanip.Writer, reports <-chan wanip.Report) error {
	check := time.NewTicker(checkEvery)
	defer check.Stop()
	var lastErr error
	var notBefore time.Time // earliest time of the next retry, unless a new report arrives
	backoff := sleep.Doubling(firstRetry, lastRetry)
	for {
		var received []wanip.Report // if it stays empty, the current state is written again
		select {
		case <-ctx.Done():
			return nil
		case r := <-reports:
			received = append(received, r)
		case <-p.urlChanged:
		case now := <-check.C:
			if now.Before(notBefore) {
				continue
			}
			isUpToDate := lastErr == nil && p.reader.Snapshot(now).Problem == ""
			if isUpToDate {
				continue
			}
		}

		lastErr = p.writeOnce(ctx, writer, received)
		switch {
		case isFinal(ctx, lastErr):
			return lastErr
		case lastErr == nil:
			notBefore = time.Time{}
			backoff = sleep.Doubling(firstRetry, lastRetry)
		default:
			p.log.Warn("writing the WAN address", "error", lastErr)
			notBefore = time.Now().Add(backoff.Step())
		}
	}
}

// writeOnce makes one attempt to write the ConfigMap, and records the result in metrics and Events.
func (p *controller) writeOnce(ctx context.Context, writer *wanip.Writer, reports []wanip.Report) error {
	writer.SetWarnings(p.warnings(writer.State())...)
	before := writer.State()
	changes, err := writer.Write(ctx, reports...)
	p.metrics.wrote(err)
	for _, family := range wanip.Families() {
		if was, is := before.Of(family), writer.State().Of(family); is.Managed() && (was.Down == "") != (is.Down == "") {
			p.events.lineChanged(family, is.Down, writer.State().Sequence)
		}
	}
	for _, c := range changes {
		p.metrics.changes.WithLabelValues(c.Family.String()).Inc()
		p.events.addressChanged(c, writer.State())
		p.wakeCallers()
	}
	return err
}
