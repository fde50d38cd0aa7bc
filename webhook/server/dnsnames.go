package server

import (
	"cmp"
	"context"
	"os"
	"time"

	"github.com/spokedns/spokedns/internal/listwatch"
	"github.com/spokedns/spokedns/internal/program"
	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/server/dnsnames"
	"github.com/spokedns/spokedns/webhook/status/report"
)

// keepDNSNames writes the DNSNames while this replica is the leader, until ctx ends. No change of a record waits for it.
func (s *Server) keepDNSNames(ctx context.Context) {
	api, err := listwatch.New(s.cluster)
	for err == nil && sleep.For(ctx, eventInterval) == nil {
		if s.Judge() != nil && s.leadership.mayWrite() {
			s.writeDNSNames(ctx, api)
		}
	}
}

// writeDNSNames writes the DNSNames until ctx ends, or this replica is no longer the leader.
func (s *Server) writeDNSNames(ctx context.Context, api dnsnames.API) {
	ctx, stopWatching := context.WithCancel(ctx)
	defer stopWatching()
	f := s.Configuration()
	namespace, _ := program.Namespace(os.Getenv("POD_NAMESPACE"), "") // outside a pod, the name must suffice
	release := dnsnames.Release{Namespace: namespace, Name: cmp.Or(f.Server.StateLease, f.Server.Lease, f.ExternalDNS.TXTOwnerID)}
	writer := dnsnames.NewWriter(ctx, api, release, s.watcher.Versions, s.log)

	var last surveyInputs
	for decidedAt := time.Now(); sleep.For(ctx, eventInterval) == nil && s.leadership.mayWrite(); {
		s.activity.awaitLull(ctx)
		p := s.Judge()
		inputs := s.surveyInputsOf(p)
		// Most states are unknown after a start or a reload, until external-dns has synchronized. The stored ones are probably still true,
		// unless a problem has stopped the webhook.
		if inputs.provider == last.provider || inputs.isStopped || p.Knowledge().IsConclusive() {
			decidedAt = time.Now()
		} else if time.Since(decidedAt) < report.Long.Duration() {
			continue
		}
		if s.watcher.Synced() != nil {
			continue
		}
		if err := backend.Caught(func() { writer.Update(ctx, p.RowsWithReasons(), inputs != last || inputs.isStopped) }); err != nil {
			s.log.ErrorContext(ctx, "internal error", "error", err)
		}
		last = inputs
	}
}
