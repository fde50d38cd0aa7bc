package rollout

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"
)

// Check reports whether the desired rules are written, loaded and resolving, and whether there is a conflict. It changes
// nothing. If its Report is Drifted or NeedsTrialPods, call Apply.
func (e *Engine) Check(ctx context.Context, c Cluster, w Wish) (Report, error) {
	return e.withCluster(ctx, c, w, func(r *rollout) error {
		if err := r.plan(); err != nil {
			return err
		}
		r.report.setApplied(r.change, r.state, r.wish)
		return r.observe(ctx)
	})
}

// observe checks the replicas once, and reports what they have loaded and which zones resolve.
func (r *rollout) observe(ctx context.Context) error {
	dnsServers := currentServers(r.dns, r.change, sinceLoaded(r.state))
	polled, err := poll(ctx, r.cluster, dnsServers)
	if err == nil {
		err = polled.forbidden()
	}
	if err != nil {
		return err
	}

	r.report.Hash = dnsServers[0].expect.Hash // the first server is the cluster DNS
	r.report.Replicas = len(polled.Replicas)
	r.report.setDegraded(polled)
	if len(r.change.Edits) > 0 {
		r.report.setFalse(Loaded, "NotWritten", "the configuration is not written")
		r.report.setUnknown(Resolving, "NotWritten", "the configuration is not written")
		return nil
	}

	r.report.setLoaded(polled)
	if len(r.wish.Forwards) == 0 {
		r.report.setUnknown(Resolving, "NothingWanted", "nothing is forwarded")
		return nil
	}
	return r.reportResolving(ctx, polled)
}

// unobservable is the reason if replicas do not show what they have loaded.
const unobservable = "Unobservable"

// reportResolving queries the forwarded zones on all replicas. Failures never lead to a rollback, because upstreams can be
// unavailable for some time.
func (r *rollout) reportResolving(ctx context.Context, polled round) error {
	got := resolve(ctx, r.cluster, polled, r.questions())
	switch {
	case got.queried == 0:
		r.report.setUnknown(Resolving, unobservable, "no replica could be queried")
	case len(got.failed) > 0:
		r.report.setFalse(Resolving, "UpstreamsFailing", "%s", strings.Join(got.failed, "; "))
		r.report.FailingZones = got.failedZones
	default:
		r.reportAnswers(got)
	}
	return ctx.Err()
}

// reportAnswers reports that the forwarded zones resolve on the replicas, and remembers their answers.
func (r *rollout) reportAnswers(got resolution) {
	r.report.RTT = got.rtt
	r.report.setTrue(Resolving, "Resolving", "%d answers, the last after %s", got.queried, got.rtt.Round(10*time.Microsecond))
	if r.report.Condition(Loaded).Reason == unobservable && got.allQueried {
		r.report.LoadedReplicas = r.report.Replicas
		r.report.setLoadedTrue("Answering", "the replicas have no metrics, and answer the forwarded zones")
	}

	// Apply compares the replicas' answers with those of the upstreams, and stores their digest. Other answers need a new comparison.
	r.replicaAnswers = got.byReplica
	comparedDigest := r.state.ComparedAnswers
	wereCompared := comparedDigest != "" && r.wish.Gate != GateOff
	r.report.HasNewAnswers = wereCompared && comparedDigest != digestOf(got.byReplica)

	r.reportClients() // sets Resolving to False if the last test from a client's point of view has failed
}

// resolution is the result of querying the replicas for one or more names.
type resolution struct {
	queried     int      // the number of queries that reached a replica
	failed      []string // one message per name
	failedZones []string
	rtt         time.Duration // of the last answered query
	allQueried  bool          // every replica was queried for every name
	byReplica   map[string]answers
}

// complete reports whether every replica resolves every name.
func (r resolution) complete() bool { return r.allQueried && len(r.failed) == 0 }

// addAnswers merges the answers into r. If a name was queried twice, the first answer is kept.
func (r *resolution) addAnswers(byReplica map[string]answers) {
	for replica, added := range byReplica {
		merged := maps.Clone(added)
		maps.Copy(merged, r.byReplica[replica])
		r.byReplica[replica] = merged
	}
}

// maxParallelQuestions is how many names are queried in a cluster at the same time. An upstream that does not respond
// takes seconds for each.
const maxParallelQuestions = 10

// resolve sends each query to all replicas, until one fails.
func resolve(ctx context.Context, a *access, polled round, all []question) resolution {
	results := make([]resolution, len(all))
	var queries errgroup.Group
	queries.SetLimit(maxParallelQuestions)
	for i, q := range all {
		queries.Go(func() error {
			results[i] = queryReplicas(ctx, a, polled, q)
			return nil
		})
	}
	_ = queries.Wait() // the goroutines return no errors

	out := resolution{allQueried: len(polled.Replicas) > 0, byReplica: map[string]answers{}}
	for _, got := range results {
		out.addAnswers(got.byReplica)
		out.queried += got.queried
		out.failed = append(out.failed, got.failed...)
		out.failedZones = append(out.failedZones, got.failedZones...)
		out.allQueried = out.allQueried && got.allQueried
		out.rtt = cmp.Or(got.rtt, out.rtt)
	}
	return out
}

// queryReplicas sends one query to all replicas, until one fails.
func queryReplicas(ctx context.Context, a *access, polled round, q question) resolution {
	out := resolution{allQueried: true, byReplica: map[string]answers{}}
	for _, r := range polled.Replicas {
		if !r.queryable() {
			out.allQueried = false
			continue
		}
		p, err := query(ctx, a.port(&r.pod, dnsPort(r.server.Site)), q)
		if err != nil && !unresponsive(err) { // the connection to the cluster has failed, not the replica
			out.allQueried = false
			continue
		}
		out.queried++
		if !p.OK {
			out.failed = append(out.failed, fmt.Sprintf("pod %s: %s", r.pod.Name, p.Why))
			out.failedZones = append(out.failedZones, q.Zone)
			break
		}
		out.rtt = p.RTT
		out.byReplica["pod "+r.pod.Name] = answers{q.Name: p.Answer}
	}
	return out
}
