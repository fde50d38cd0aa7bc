package rollout

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"sync"

	"github.com/spokedns/spokedns/corednsconfig/corefile"
	"github.com/spokedns/spokedns/corednsconfig/dialect"
)

// The verification queries each replica at its pod. Clients query the address of the Service or of the node-local cache, and the
// network between them can fail. So a rollout ends with a test from a client's point of view: a CoreDNS in a pod forwards our
// queries to those addresses.

// ClientsFailing is the reason of the condition Resolving after that test has failed. Only Apply repeats it, because it creates a pod.
const ClientsFailing = "ClientsFailing"

// trialFindings are the stored results of the last tests in trial pods. An empty text means that nothing has failed.
type trialFindings struct {
	Unanswered        string `json:"unanswered,omitempty"` // what the addresses that clients use did not answer
	UnusableUpstreams string `json:"unusableUpstreams,omitempty"`
	ZonesOfUnusable   string `json:"zonesOfUnusable,omitempty"` // the zones that these upstreams do not answer, separated by spaces
	OtherAnswers      string `json:"otherAnswers,omitempty"`    // names that the cluster answers unlike their upstreams
	ComparedAnswers   string `json:"comparedAnswers,omitempty"` // the digest of the replicas' answers at that time
}

// FailedInPod reports whether Resolving is False because of a test that only Apply repeats.
func (r Report) FailedInPod() bool {
	reason := r.Condition(Resolving).Reason
	return reason == ClientsFailing || reason == UpstreamUnusable || reason == OtherAnswer
}

// NeedsTrialPods reports whether Apply has to repeat these tests.
func (r Report) NeedsTrialPods() bool { return r.FailedInPod() || r.HasNewAnswers }

// checkClients queries every address that clients use and every upstream, stores the failures, and updates the condition Resolving.
// If no pod can run, the result remains unknown. Failures never lead to a rollback, because the replicas respond.
func (r *rollout) checkClients(ctx context.Context) error {
	replicasResolve := r.report.Is(Resolving) || r.report.FailedInPod() // trial pods only run after the replicas have answered
	if r.wish.Gate == GateOff || !replicasResolve {
		return nil
	}

	found, err := r.runTrials(ctx)
	if err != nil {
		return err
	}
	r.report.HasNewAnswers = false
	if found == r.state.trialFindings {
		return nil
	}
	r.state.trialFindings = found
	r.reportClients()
	return r.state.save(ctx, r.cluster)
}

// runTrials queries the clients' addresses and the upstreams at the same time, and compares their answers. It only fails if ctx ends.
func (r *rollout) runTrials(ctx context.Context) (trialFindings, error) {
	clientsCtx, cancel := context.WithTimeout(ctx, r.opts.Trial)
	defer cancel()
	addrs := r.dns.Cluster.Addresses
	if r.dns.NodeLocal != nil {
		addrs = slices.Concat(addrs, r.dns.NodeLocal.Addresses)
	}

	problems := make([]string, len(addrs))
	answersByAddress := make([]answers, len(addrs))
	var trials sync.WaitGroup
	for i, addr := range addrs {
		trials.Go(func() { problems[i], answersByAddress[i] = r.queryAsClient(clientsCtx, addr) })
	}
	unusable, zonesOfUnusable, byUpstream := r.queryUpstreams(ctx) // each upstream has its own timeout
	trials.Wait()
	if err := ctx.Err(); err != nil {
		return trialFindings{}, err
	}

	byServer := map[string]answers{}
	maps.Copy(byServer, r.replicaAnswers)
	for i, addr := range addrs {
		byServer[addr.String()] = answersByAddress[i]
	}
	found := trialFindings{
		Unanswered:        joinProblems(problems),
		UnusableUpstreams: unusable,
		ZonesOfUnusable:   strings.Join(zonesOfUnusable, " "),
		OtherAnswers:      r.otherAnswers(byServer, byUpstream),
		ComparedAnswers:   digestOf(r.replicaAnswers),
	}
	if !r.knowsAnswersOfUpstreams(byUpstream) {
		found = found.withComparisonOf(r.state.trialFindings)
	}
	return found, nil
}

// queryAsClient queries one address from a trial pod. If the pod cannot run, there is neither a problem nor an answer.
func (r *rollout) queryAsClient(ctx context.Context, addr netip.Addr) (problem string, _ answers) {
	result, err := r.tryInPod(ctx, r.clientTrial(addr))
	if err != nil {
		r.cluster.log.Info("the path from clients to cluster DNS was not checked", "address", addr, "err", err)
		return "", nil
	}
	return clientProblem(addr, result), result.Answers
}

// withComparisonOf keeps an earlier finding in OtherAnswers, as long as the replicas give the same answers. It is for comparisons that
// lack the answer of an upstream, and so cannot show that the problem is gone.
func (f trialFindings) withComparisonOf(earlier trialFindings) trialFindings {
	if f.ComparedAnswers == earlier.ComparedAnswers {
		f.OtherAnswers = cmp.Or(f.OtherAnswers, earlier.OtherAnswers)
	}
	return f
}

func joinProblems(problems []string) string {
	return strings.Join(slices.DeleteFunc(problems, func(p string) bool { return p == "" }), "; ")
}

// reportClients updates the condition Resolving from the stored findings.
func (r *rollout) reportClients() {
	usesTrialPods := r.wish.Gate != GateOff
	r.report.FailingZones = nil
	switch {
	case r.state.Unanswered != "" && usesTrialPods:
		r.report.setFalse(Resolving, ClientsFailing, "the replicas respond, but their clients get no responses: %s", r.state.Unanswered)
	case r.state.UnusableUpstreams != "" && usesTrialPods:
		r.report.setFalse(Resolving, UpstreamUnusable,
			"the zones resolve, but not at every upstream: %s. Repair it, or correct spec.rules[].upstreams", r.state.UnusableUpstreams)
		if r.state.OtherAnswers == "" { // otherwise any zone may have a problem
			r.report.FailingZones = strings.Fields(r.state.ZonesOfUnusable)
		}
	case r.state.OtherAnswers != "" && usesTrialPods:
		r.report.setFalse(Resolving, OtherAnswer, "another server answers the zones: %s. If this lasts, a replica has not loaded the rules, "+
			"or a DNS cache on the nodes or another server block takes the queries", r.state.OtherAnswers)
	case r.report.FailedInPod():
		r.report.setTrue(Resolving, "Resolving", "clients get responses again")
	}
}

// clientTrial returns a CoreDNS configuration that forwards all queries to one address.
func (r *rollout) clientTrial(addr netip.Addr) trial {
	return trial{Domain: domainOf(r.dns), Forwarded: r.questions(), Candidate: dialect.Candidate{
		Corefile: r.forwardingBlock(".", addr),
		Process:  corefile.Process{Path: r.dns.Cluster.Process.Path},
	}}
}

// forwardingBlock returns a server block that forwards a zone over UDP like clients, although we query it over TCP.
func (r *rollout) forwardingBlock(zone string, to fmt.Stringer) []byte {
	const block = "%s:%d {\n    errors\n    forward . %s {\n        prefer_udp\n        max_fails 0\n    }\n}\n"
	return fmt.Appendf(nil, block, zone, dnsPort(r.dns.Cluster.Site), to)
}

// clientProblem returns which names a client cannot resolve at the address, or "".
func clientProblem(addr netip.Addr, result trialResult) string {
	switch {
	case !result.Loaded: // the trial CoreDNS has exited, so the address was not tested
		return ""
	case !result.Cluster.OK:
		return fmt.Sprintf("%s does not answer the cluster's own names: %s", addr, result.Cluster.Why)
	case !result.Forwarded.OK:
		return fmt.Sprintf("%s does not answer the forwarded zones: %s", addr, result.Forwarded.Why)
	}
	return ""
}
