package zones

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/tlserror"
)

// outages tracks the DNS servers that do not respond. It logs each outage once, even if it affects several views, zones and
// synchronizations, and once more when the server responds for every zone.
type outages struct {
	mu      sync.Mutex
	current map[string]outage   // by server
	results map[ViewZone]result // of the last request for each zone
	unread  map[ViewZone]outage // zones that could not be listed for another reason
}

// result is the result of a request for a zone.
type result struct {
	unreachable []string // servers
	time        time.Time
	late        bool // a later listing was so slow that the other zones continued without it
}

// isTroubled reports whether the next request will probably get no response either.
func (r result) isTroubled() bool { return r.late || len(r.unreachable) > 0 }

type outage struct {
	since    time.Time
	why      error
	isLogged bool
}

func (o outage) String() string {
	return "unreachable since " + Stamp(o.since)
}

// Stamp formats a time for messages.
func Stamp(t time.Time) string { return t.UTC().Format(time.DateTime + " MST") }

// note records the result of a request for a zone, and logs outages that have started or ended.
func (o *outages) note(ctx context.Context, log *slog.Logger, zone ViewZone, err error, now time.Time) {
	o.noteResult(ctx, log, zone, err, now)
	o.removeEnded(ctx, log, now)
}

// noteResult records which servers responded for a zone, and logs new outages.
func (o *outages) noteResult(ctx context.Context, log *slog.Logger, zone ViewZone, err error, now time.Time) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.current == nil {
		o.current = map[string]outage{}
		o.results = map[ViewZone]result{}
	}

	down := backend.UnreachableIn(err)
	// A temporary error that blames no server does not show whether the servers respond, so the last result stays valid.
	isInconclusive := err != nil && len(down) == 0 && backend.KindOf(err) == backend.Temporary
	if isInconclusive {
		last := o.results[zone]
		last.late = last.late || errors.Is(err, errLate)
		o.results[zone] = last
		return
	}

	if backend.IsOutage(err) {
		delete(o.unread, zone) // the outage is the more recent reason
	}
	for _, server := range slices.Sorted(maps.Keys(down)) {
		previous, known := o.current[server]
		next := outage{since: cmp.Or(previous.since, now), why: previous.why}
		if !known || namesCause(down[server]) {
			next.why = down[server]
		}
		// The first error is often only that of an interrupted request, and the next one has the cause.
		next.isLogged = known || !errors.Is(next.why, syscall.ECONNRESET) && !errors.Is(next.why, io.EOF)
		o.current[server] = next
		// An invalid certificate is logged, too, because that outage does not end by itself.
		if next.isLogged && !previous.isLogged || tlserror.Is(down[server]) && !tlserror.Is(previous.why) {
			log.WarnContext(ctx, "DNS server unreachable: its zones keep their records until it responds, and all other zones continue",
				"server", server, "view", zone.View.Name, "error", down[server])
		}
	}
	o.results[zone] = result{unreachable: slices.Sorted(maps.Keys(down)), time: now}
}

// namesCause reports whether an error says more than that a server has not responded in time.
func namesCause(err error) bool {
	network, isNetwork := errors.AsType[net.Error](err)
	return !isNetwork || !network.Timeout() || tlserror.Is(err)
}

// noteListing records why a zone could not be listed although its servers respond, or that it could be.
func (o *outages) noteListing(zone ViewZone, err error, now time.Time) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if err == nil || backend.IsOutage(err) {
		delete(o.unread, zone)
		return
	}
	if o.unread == nil {
		o.unread = map[ViewZone]outage{}
	}
	since := now
	if previous, again := o.unread[zone]; again {
		since = previous.since
	}
	o.unread[zone] = outage{since: since, why: err}
}

// removeEnded removes and logs the outages that are over.
func (o *outages) removeEnded(ctx context.Context, log *slog.Logger, now time.Time) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if len(o.current) == 0 {
		return
	}
	unreachable := map[string]bool{}
	for _, last := range o.results {
		for _, server := range last.unreachable {
			unreachable[server] = true
		}
	}
	for server, previous := range o.current {
		if unreachable[server] {
			continue
		}
		if delete(o.current, server); previous.isLogged {
			log.InfoContext(ctx, "server answers again", "server", server, "after", now.Sub(previous.since).Round(time.Second))
		}
	}
}

// recordOutages records the results of listing all zones; errs[i] belongs to s.Contents[i]. If several errors are about the same
// unreachable servers, it sets all but the first to nil.
func (z *Lister) recordOutages(ctx context.Context, s *Snapshot, errs []error) {
	now := time.Now()
	reported := map[string]bool{}
	z.outages.keepOnly(s.Zoning.has)
	for i, err := range errs {
		content := &s.Contents[i]
		wasSkipped := content.Failed && err == nil
		wasInterrupted := content.Failed && isCanceled(ctx)
		if wasSkipped || wasInterrupted {
			continue // nothing new is known about its servers
		}
		z.outages.noteListing(content.ViewZone, err, now)
		z.outages.noteResult(ctx, z.Log, content.ViewZone, err, now)
		if backend.IsOutage(err) {
			down := backend.UnreachableIn(err)
			servers := strings.Join(slices.Sorted(maps.Keys(down)), " ")
			if reported[servers] {
				errs[i] = nil
			}
			reported[servers] = true
		}
	}
	z.outages.removeEnded(ctx, z.Log, now)
}

// keepOnly removes the zones that the views no longer have.
func (o *outages) keepOnly(has func(ViewZone) bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	maps.DeleteFunc(o.results, func(zone ViewZone, _ result) bool { return !has(zone) })
	maps.DeleteFunc(o.unread, func(zone ViewZone, _ outage) bool { return !has(zone) })
}

// knownError returns an error if the servers of a zone are known to be unreachable, and CheckServers will notice when they respond again.
func (o *outages) knownError(zone ViewZone) error {
	if _, probes := zone.View.Backend.(backend.Prober); !probes {
		return nil
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	var errs []error
	for _, server := range o.results[zone].unreachable {
		down := &backend.Unreachable{Server: server, Err: o.current[server].why}
		errs = append(errs, &backend.Error{Kind: backend.Temporary, Op: "list", Zone: zone.Zone, Err: down})
	}
	return errors.Join(errs...)
}

// unreadable is the prefix of a zone's state if its servers respond, but the zone cannot be listed.
const unreadable = "unreadable since "

// reasonFor returns since when and why a zone cannot be read, such as "unreachable since …" and the error. Both are "" if it can be read.
func (o *outages) reasonFor(zone ViewZone) (since, why string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if failure, found := o.unread[zone]; found {
		return unreadable + Stamp(failure.since), failure.why.Error()
	}
	if len(o.current) == 0 { // a shortcut, because this is called for each name
		return "", ""
	}
	servers := slices.Sorted(maps.Keys(o.unreachableFor(zone)))
	if len(servers) == 0 {
		return "", ""
	}
	var reasons []string
	earliest := o.current[servers[0]]
	for _, server := range servers {
		current := o.current[server]
		if current.since.Before(earliest.since) {
			earliest = current
		}
		reasons = append(reasons, current.why.Error())
	}
	return earliest.String(), strings.Join(reasons, "; ")
}

// unreachableFor returns the servers that did not respond to the last request for a zone. It adds the servers that have become unreachable
// for another zone of the same view since that request.
func (o *outages) unreachableFor(zone ViewZone) map[string]bool {
	unreachable := map[string]bool{}
	lastRequest := o.results[zone]
	for _, server := range lastRequest.unreachable {
		unreachable[server] = true
	}
	for other, otherRequest := range o.results {
		for _, server := range otherRequest.unreachable {
			if other.View == zone.View && o.current[server].since.After(lastRequest.time) {
				unreachable[server] = true
			}
		}
	}
	return unreachable
}

// of returns why a zone cannot be read although its servers respond, and a message for each server that did not respond for the zone.
func (o *outages) of(zone ViewZone) (unread outage, unreachable []string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, server := range o.results[zone].unreachable {
		unreachable = append(unreachable, fmt.Sprintf(
			"DNS server %s is %s: its zones keep their records until it responds, and all other zones continue: %v",
			server, o.current[server], o.current[server].why))
	}
	return o.unread[zone], unreachable
}

// isTroubled reports whether a zone is late, or has an unreachable server.
func (o *outages) isTroubled(zone ViewZone) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.results[zone].isTroubled()
}

// zonesOf returns the zones of a view for which a request has been made, in random order.
func (o *outages) zonesOf(v *View) (troubled, others []ViewZone) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for zone, last := range o.results {
		switch {
		case zone.View != v:
			continue
		case last.isTroubled():
			troubled = append(troubled, zone)
		default:
			others = append(others, zone)
		}
	}
	return troubled, others
}

// Answered records an outage if err, the result of a write to a zone, shows that a server is unreachable. It returns the error to report,
// which blames no server if ctx has ended first.
func (z *Lister) Answered(ctx context.Context, zone ViewZone, err error) error {
	err = classify(ctx, err)
	if backend.IsOutage(err) {
		z.outages.note(ctx, z.Log, zone, err, time.Now())
	}
	return err
}

// Trouble returns since when and why a zone cannot be read, for messages.
func (z *Lister) Trouble(zone ViewZone) (since, why string) { return z.outages.reasonFor(zone) }
