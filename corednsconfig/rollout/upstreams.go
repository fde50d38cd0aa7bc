package rollout

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"golang.org/x/sync/errgroup"
)

// CoreDNS only queries a rule's second upstream while the first one fails, so the replicas' answers say nothing about the second one.
// After a change, each upstream therefore gets a trial: a temporary CoreDNS pod that forwards the zones to this upstream alone.

// UpstreamUnusable is the reason of the condition Resolving if the zones resolve, but not at every upstream. Only Apply repeats the test.
const UpstreamUnusable = "UpstreamUnusable"

// maxUpstreamTrials is how many of these pods run in a cluster at the same time.
const maxUpstreamTrials = 4

// queryUpstreams returns a message for each upstream that does not answer one of its zones, these zones, and the answers of all.
func (r *rollout) queryUpstreams(ctx context.Context) (problem string, zones []string, _ map[netip.AddrPort]answers) {
	if len(r.dns.Cluster.Addresses) == 0 {
		return "", nil, nil // a trial needs the address of the cluster's DNS
	}
	queries := r.questionsByUpstream()
	upstreams := slices.SortedFunc(maps.Keys(queries), netip.AddrPort.Compare)

	problems := make([]string, len(upstreams))
	got := make([]answers, len(upstreams))
	var trials errgroup.Group
	trials.SetLimit(maxUpstreamTrials)
	for i, upstream := range upstreams {
		trials.Go(func() error {
			problems[i], got[i] = r.queryUpstream(ctx, upstream, queries[upstream])
			return nil
		})
	}
	_ = trials.Wait() // the goroutines return no errors

	byUpstream := map[netip.AddrPort]answers{}
	for i, upstream := range upstreams {
		byUpstream[upstream] = got[i]
		for _, q := range queries[upstream] {
			if problems[i] != "" && got[i][q.Name] == "" {
				zones = append(zones, q.Zone)
			}
		}
	}
	return joinProblems(problems), zones, byUpstream
}

func (r *rollout) questionsByUpstream() map[netip.AddrPort][]question {
	queries := map[netip.AddrPort][]question{}
	for _, q := range r.questions() {
		for _, upstream := range upstreamsOf(r.wish.Forwards, q.Zone) {
			queries[upstream] = append(queries[upstream], q)
		}
	}
	return queries
}

// queryUpstream runs the trial of one upstream. If the pod fails, or cannot even resolve a name of the cluster, the trial says nothing
// about the upstream, and no problem is reported.
func (r *rollout) queryUpstream(ctx context.Context, upstream netip.AddrPort, queries []question) (problem string, _ answers) {
	ctx, cancel := context.WithTimeout(ctx, r.opts.Trial)
	defer cancel()
	result, err := r.tryInPod(ctx, r.upstreamTrial(upstream, queries))
	if err != nil || !result.Cluster.OK {
		r.cluster.log.Info("an upstream was not checked", "upstream", upstream, "err", err, "because", result.Cluster.Why)
		return "", nil
	}
	// A failure only counts for zones with several upstreams. The replicas have already shown that a zone's only upstream works, and a
	// NetworkPolicy may just keep the trial's pod from reaching it.
	hasAlternative := func(q question) bool { return len(upstreamsOf(r.wish.Forwards, q.Zone)) > 1 }
	if !result.Forwarded.OK && slices.ContainsFunc(queries, hasAlternative) {
		problem = fmt.Sprintf("upstream %s: %s", upstream, result.Forwarded.Why)
	}
	return problem, result.Answers
}

// upstreamTrial returns a configuration that forwards the queries to one upstream, and all others to the cluster's DNS.
func (r *rollout) upstreamTrial(upstream netip.AddrPort, queries []question) trial {
	t := r.clientTrial(r.dns.Cluster.Addresses[0])
	t.Forwarded = queries
	var zones []string
	for _, q := range queries {
		if !slices.Contains(zones, q.Zone) {
			zones = append(zones, q.Zone)
			t.Corefile = append(t.Corefile, r.forwardingBlock(q.Zone, upstream)...)
		}
	}
	return t
}
