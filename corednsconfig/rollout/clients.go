package rollout

import (
	"context"
	"fmt"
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

// checkClients queries every address that clients use, stores the failures, and updates the condition Resolving. If no pod
// can run, the result remains unknown. Failures never lead to a rollback, because the replicas respond.
func (r *rollout) checkClients(ctx context.Context) error {
	if r.wish.Gate == GateOff || !r.report.Is(Resolving) && r.report.Condition(Resolving).Reason != ClientsFailing {
		return nil
	}
	parent := ctx
	ctx, cancel := context.WithTimeout(parent, r.opts.Trial)
	defer cancel()
	addrs := r.dns.Cluster.Addresses
	if r.dns.NodeLocal != nil {
		addrs = slices.Concat(addrs, r.dns.NodeLocal.Addresses)
	}
	why := make([]string, len(addrs))
	var all sync.WaitGroup
	for i, addr := range addrs {
		all.Go(func() {
			f, err := r.tryInPod(ctx, r.clientTrial(addr))
			if err != nil {
				r.cluster.log.Info("the path from clients to cluster DNS was not checked", "address", addr, "err", err)
				return
			}
			why[i] = clientProblem(addr, f)
		})
	}
	all.Wait()
	if err := parent.Err(); err != nil {
		return err
	}
	failed := slices.DeleteFunc(why, func(w string) bool { return w == "" })
	before := r.state.Unanswered
	if r.state.Unanswered = strings.Join(failed, "; "); r.state.Unanswered == before {
		return nil
	}
	r.reportClients()
	return r.state.save(parent, r.cluster)
}

func (r *rollout) reportClients() {
	switch {
	case r.state.Unanswered != "" && r.wish.Gate != GateOff:
		r.report.setFalse(Resolving, ClientsFailing, "the replicas respond, but their clients get no responses: %s", r.state.Unanswered)
	case r.report.Condition(Resolving).Reason == ClientsFailing:
		r.report.setTrue(Resolving, "Resolving", "clients get responses again")
	}
}

// clientTrial returns a CoreDNS configuration that forwards all queries to one address, over UDP like clients, although we
// query it over TCP.
func (r *rollout) clientTrial(addr netip.Addr) trial {
	return trial{Domain: domainOf(r.dns), Forwarded: &questions(r.wish)[0], Candidate: dialect.Candidate{
		Corefile: fmt.Appendf(
			nil, ".:%d {\n    errors\n    forward . %s {\n        prefer_udp\n        max_fails 0\n    }\n}\n",
			dnsPort(r.dns.Cluster.Site), addr,
		),
		Process: corefile.Process{Path: r.dns.Cluster.Process.Path},
	}}
}

// clientProblem returns which names a client cannot resolve at the address, or "".
func clientProblem(addr netip.Addr, f trialResult) string {
	switch {
	case !f.Loaded:
		return ""
	case !f.Cluster.OK:
		return fmt.Sprintf("%s does not answer the cluster's own names: %s", addr, f.Cluster.Why)
	case !f.Forwarded.OK:
		return fmt.Sprintf("%s does not answer the forwarded zones: %s", addr, f.Forwarded.Why)
	}
	return ""
}
