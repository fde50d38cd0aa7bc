package simulation

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/status/report"
	"github.com/spokedns/spokedns/webhook/view/problem"
	"github.com/spokedns/spokedns/webhook/view/share"
)

// The properties of ordinary work. They have no exceptions. Besides, noGap means that an answer does not vanish while it is requested,
// noLeak that a name without a public object gets no public record, and goneLeave that no record outlives its objects.
const (
	// Once a project has settled, each view has the answer and the TTL of its team, and the team's objects are not refused.
	nobodyRefused property = "nobody is refused for good"
	// The deletion limit blocks nothing.
	nobodyConfirms property = "nobody must confirm"
	// No problem has a critical alert, and none lasts until its alert fires.
	nothingPages property = "nothing pages"
	// A requested name is without an answer for at most deleteAfter longer than with external-dns alone.
	answersInTime property = "a requested name gets an answer in time"
)

const (
	// These are the chart's interval and maxWait.
	workInterval, workMaxWait = 900 * time.Millisecond, 10 * time.Second
	workReaction              = 2*workMaxWait + 2*time.Second
	workCheckInterval         = 10 * time.Second
)

// ordinaryRun is one execution of an ordinaryHistory.
type ordinaryRun struct {
	*run
	stopExternalDNS func()
	problemSince    map[problem.Kind]time.Time

	state          sync.Mutex // protects the other fields, which are also read when a zone changes
	values         workValues
	objects        []workObject
	eventAt        map[*project]time.Time // when the project's objects have last changed, and for nil the time of the last chore
	requestedSince map[question]time.Time
	wasPublic      map[string]bool // by host
}

func simulateOrdinary(t *testing.T, h *ordinaryHistory, log *slog.Logger) (found []violation) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		defer time.Sleep(time.Minute) // for goroutines that only notice the end after a timer
		defer cancel()

		r := startOrdinary(ctx, h, log)
		events := h.events()
		for i, e := range events {
			if r.watch(e.at - r.elapsed()); r.hasFailed() {
				break
			}
			log.Info("STEP", "step", e)
			if isInBatch := i+1 < len(events) && events[i+1].at == e.at && events[i+1].object.purpose == preview; isInBatch && e.chore == "" {
				r.note(e)
			} else {
				r.perform(ctx, e)
			}
		}
		r.watch(time.Minute + settlingTime()) // a new webhook delays deletions for a minute
		for len(r.problemSince) > 0 && !r.hasFailed() {
			r.watch(time.Minute)
		}
		for end := time.Now().Add(defaultOptions().Rails.KeepAddresses); h.Previews != nil && len(r.leftOver()) > 0 && time.Now().Before(end); {
			r.watch(5 * time.Minute)
		}
		if left := r.leftOver(); len(left) > 0 && !r.hasFailed() {
			r.violate(goneLeave, "no object requests %v", left)
		}
		r.stopExternalDNS()
		r.stopReplicas()
		found = r.failures
	})
	return found
}

// settlingTime is the time in which the webhook notices a deletion, waits, and publishes the successor.
func settlingTime() time.Duration { return defaultOptions().Rails.DeleteAfter + 2*workReaction }

func startOrdinary(ctx context.Context, h *ordinaryHistory, log *slog.Logger) *ordinaryRun {
	values := workValues{keepsAddresses: h.KeepsAddresses, hub: hubAddress, ttl: time.Minute}
	in := installation{
		Sources: []string{"ingress", "service", "gateway-httproute", "crd"}, Owner: "spoke-1", TXTPrefix: "_owner-%{record_type}.",
		WildcardReplacement: "any", Labelled: true, MaxWait: workMaxWait, StateLease: true, TwoReplicas: h.TwoReplicas,
	}
	const managesMail = "--managed-record-types=MX"
	r := &ordinaryRun{
		run:    &run{cluster: newCluster(ctx, &history{Installation: in, Config: values.configuration()}, log, managesMail)},
		values: values, eventAt: map[*project]time.Time{}, requestedSince: map[question]time.Time{}, wasPublic: map[string]bool{},
	}
	r.startReplicas(ctx, world{}, r.checkWrite)
	r.setObjects(world{}, workManifests(nil))
	r.startSynchronizing(ctx)
	time.Sleep(workReaction + 37*time.Millisecond) // the fraction keeps events from coinciding with the timers of the webhook
	r.started = time.Now()
	return r
}

func (r *ordinaryRun) startSynchronizing(ctx context.Context) {
	r.connect(func() http.Handler { return r.leader().handler }, 0)
	ctx, cancel := context.WithCancel(ctx)
	var externalDNS sync.WaitGroup
	externalDNS.Go(func() { r.synchronize(ctx, workInterval) })
	r.stopExternalDNS = func() {
		cancel()
		externalDNS.Wait()
	}
}

func (r *ordinaryRun) perform(ctx context.Context, e workEvent) {
	r.note(e)
	switch e.chore {
	case "":
		r.setObjects(world{}, workManifests(r.objects))
	case restartPod:
		r.stopExternalDNS()
		r.restart(ctx, r.file(r.values.configuration()))
		synctest.Wait()
		r.startSynchronizing(ctx)
	default:
		for _, webhook := range r.replicas {
			mustSucceed(webhook.Use(ctx, r.file(r.values.configuration()), reuseBackends))
		}
	}
}

// note applies an event to the model.
func (r *ordinaryRun) note(e workEvent) {
	r.state.Lock()
	defer r.state.Unlock()
	o := e.object
	r.eventAt[o.project] = time.Now()
	switch i := slices.IndexFunc(r.objects, func(other workObject) bool { return other.id() == o.id() }); {
	case e.chore == editTTL:
		r.values.ttl += 10 * time.Second
	case e.chore == editHub:
		r.values.hub = map[bool]string{true: "203.0.113.11", false: hubAddress}[r.values.hub == hubAddress]
	case e.chore == editRule:
		r.values.hasExtraRule = !r.values.hasExtraRule
	case e.chore == restartPod:
	case e.isRemoval:
		r.objects = slices.Delete(r.objects, i, i+1)
	case i >= 0:
		o.created = r.objects[i].created
		r.objects[i] = o
	default:
		o.created = time.Now()
		r.objects = append(r.objects, o)
	}

	since := map[question]time.Time{}
	for _, o := range r.objects {
		for q := range r.values.replies(o) {
			r.wasPublic[q.host] = r.wasPublic[q.host] || q.server == publicServer
			if r.isDue(o) {
				since[q] = time.Now()
			}
		}
	}
	for q, earlier := range r.requestedSince {
		if _, continues := since[q]; continues {
			since[q] = earlier
		}
	}
	r.requestedSince = since
}

// isDue reports whether the laws promise an answer for the records of an object.
func (r *ordinaryRun) isDue(o workObject) bool {
	switch {
	case o.isLeaving: // it only keeps its name while no other namespace wants it
		return !r.hasObject(o.project, func(other workObject) bool { return other.namespace != o.namespace && other.class() != o.class() })
	case o.purpose == teamText: // it belongs to the host, so every team that has the host must request it
		lacksText := func(other workObject) bool {
			return other.isTeams() && !r.hasObject(o.project, func(text workObject) bool { return text.id() == other.text().id() })
		}
		servesHost := func(other workObject) bool { return other.purpose == teamApp && !other.isWaiting }
		return !r.hasObject(o.project, lacksText) && r.hasObject(o.project, servesHost)
	}
	return true
}

// hasObject reports whether a project has an object that meets a condition and is not deleted.
func (r *ordinaryRun) hasObject(p *project, meets func(workObject) bool) bool {
	return slices.ContainsFunc(r.objects, func(o workObject) bool { return o.project == p && !o.isLeaving && meets(o) })
}

// watch lets time pass, and checks the properties. It checks less often when nothing has happened for a while.
func (r *ordinaryRun) watch(d time.Duration) {
	start := time.Now()
	for time.Since(start) < d && !r.hasFailed() {
		interval := workCheckInterval
		if time.Since(start) > 2*settlingTime() {
			interval = time.Minute
		}
		time.Sleep(min(interval, d-time.Since(start)))
		synctest.Wait()
		r.checkProblems()
		r.checkAnswers()
	}
}

func (r *ordinaryRun) hasFailed() bool {
	r.cluster.mu.Lock()
	defer r.cluster.mu.Unlock()
	return len(r.failures) > 0
}

func (r *ordinaryRun) violate(p property, format string, args ...any) {
	r.fail(p, "at %v, %s", r.elapsed().Round(time.Second), fmt.Sprintf(format, args...))
}

// repliesIn returns the records of a server, without ownership records and heartbeats.
func repliesIn(server int, all records) map[question]backend.RRset {
	found := map[question]backend.RRset{}
	for _, set := range all {
		if len(records{set}.at(set.Name)) > 0 && !share.IsHeartbeat(set.Name) {
			found[question{server, set.Name, set.Type}] = set
		}
	}
	return found
}

func (r *ordinaryRun) published() map[question]backend.RRset {
	all := repliesIn(internalServer, r.network.servers[internalServer].records())
	maps.Copy(all, repliesIn(publicServer, r.network.servers[publicServer].records()))
	return all
}

// checkWrite is called after the webhook has changed a zone.
func (r *ordinaryRun) checkWrite(server int, before, after records) {
	r.state.Lock()
	defer r.state.Unlock()
	current := repliesIn(server, after)
	r.log.Info("ZONE", "server", server, "records", slices.Collect(maps.Values(current)))
	for q := range repliesIn(server, before) {
		since, isRequested := r.requestedSince[q]
		if _, remains := current[q]; !remains && isRequested && time.Since(since) > workReaction {
			r.violate(noGap, "%v has vanished, although it has been requested for %v", q, time.Since(since))
		}
	}
	for q := range current {
		if server == publicServer && !r.wasPublic[q.host] {
			r.violate(noLeak, "%v is public", q)
		}
	}
}

func (r *ordinaryRun) checkAnswers() {
	published := r.published()
	for q, since := range r.requestedSince {
		if _, found := published[q]; !found && time.Since(since) > workReaction+defaultOptions().Rails.DeleteAfter {
			r.violate(answersInTime, "%v has no answer, although it has been requested for %v", q, time.Since(since))
		}
	}
	for _, o := range r.objects {
		if !o.isTeams() || !r.hasSettled(o) {
			continue
		}
		for q, want := range r.values.replies(o) {
			if got := published[q]; strings.Trim(strings.Join(got.Values, ","), `".`) != want.value || got.TTL != want.ttl {
				r.violate(nobodyRefused, "%v has %v with the TTL %v, but %s requests %s with %v", q, got.Values, got.TTL, o.id(), want.value, want.ttl)
			}
			for _, row := range r.leader().Judge().RowsOf(q.host) {
				if row.Object.Namespace == o.namespace && row.Reason == report.Refused {
					r.violate(nobodyRefused, "%v is refused: %s", row.Object, row.Why)
				}
			}
		}
	}
}

// hasSettled reports whether an object of a team is in no move, and the webhook has had the time to publish it.
func (r *ordinaryRun) hasSettled(o workObject) bool {
	isRecent := time.Since(r.eventAt[o.project]) < settlingTime() || time.Since(r.eventAt[nil]) < settlingTime()
	isOtherApp := func(other workObject) bool { return other.purpose == teamApp && other.id() != o.id() }
	if o.purpose == teamText {
		isOtherApp = func(other workObject) bool { return other.purpose == teamApp && other.namespace != o.namespace }
	}
	return !isRecent && !o.isLeaving && r.isDue(o) && !r.hasObject(o.project, isOtherApp)
}

// leftOver returns the records that no object requests.
func (r *ordinaryRun) leftOver() []question {
	left := r.published()
	for _, o := range r.objects {
		for q := range r.values.replies(o) {
			delete(left, q)
		}
	}
	return slices.Collect(maps.Keys(left))
}

// alertPatience has the time after which each alert of the chart fires. It is 0 for a critical one, whose problem must never occur.
var alertPatience = sync.OnceValue(func() map[string]time.Duration {
	all := map[string]time.Duration{}
	rule := regexp.MustCompile(`(?s)alert: (\w+).*?\n +for: (\w+)\s+severity: (\w+)`)
	for _, m := range rule.FindAllStringSubmatch(string(must(os.ReadFile("../../charts/webhook/alerts.yaml"))), -1) {
		if m[3] != "critical" {
			all[m[1]] = must(time.ParseDuration(m[2]))
		}
	}
	return all
})

func (r *ordinaryRun) checkProblems() {
	since := map[problem.Kind]time.Time{}
	for _, p := range r.leader().Problems() {
		alert := p.Kind.Definition().Alert
		if alert == "" {
			continue
		}
		since[p.Kind] = time.Now()
		if earlier, continues := r.problemSince[p.Kind]; continues {
			since[p.Kind] = earlier
		}
		if p.Kind == problem.DeletionsRefused {
			r.violate(nobodyConfirms, "%s", p.Message)
		} else if time.Since(since[p.Kind]) >= alertPatience()[alert] {
			r.violate(nothingPages, "%s fires: %s", alert, p.Message)
		}
	}
	r.problemSince = since
}
