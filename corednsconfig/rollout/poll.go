package rollout

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"time"

	"github.com/miekg/dns"
	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/corednsconfig/corefile"
	"github.com/spokedns/spokedns/corednsconfig/dialect"
)

// replica is a pod that serves DNS, as seen in one round.
type replica struct {
	pod    corev1.Pod
	server *server
	sample
	clusterNameProbe probe // result of a query for the cluster's own names; empty if there was none
	connectErr       error // why the pod could not be queried
}

// isClusterDNS reports whether the replica belongs to the cluster DNS, and not to its node-local cache.
func (r replica) isClusterDNS() bool { return r.server.domain != "" }

func (r replica) isRunning() bool { return !r.Started.IsZero() }

// queryable reports whether the replica runs and should resolve the cluster's own names.
func (r replica) queryable() bool { return r.isClusterDNS() && r.isRunning() }

// round is the result of polling all replicas once.
type round struct {
	At       time.Time
	Replicas []replica
}

// maxParallelQueries is how many replicas are queried at the same time. A node-local cache has one on each node.
const maxParallelQueries = 8

// answered reports whether any replica resolves the cluster's own names.
func (seen round) answered() bool {
	return slices.ContainsFunc(seen.Replicas, func(r replica) bool { return r.clusterNameProbe.OK })
}

// forbidden returns the error about a missing permission to query the replicas, or nil if any replica could be queried.
func (seen round) forbidden() error {
	var missing error
	for _, r := range seen.Replicas {
		switch {
		case r.clusterNameProbe.OK || r.clusterNameProbe.hasFailed():
			return nil
		case apierrors.IsForbidden(r.connectErr):
			missing = r.connectErr
		}
	}
	return missing
}

// poll queries every replica that is not terminating.
func poll(ctx context.Context, a *access, all []server) (round, error) {
	var seen round
	for i := range all {
		s := &all[i]
		var list corev1.PodList
		if err := a.List(ctx, &list, client.InNamespace(s.Namespace), client.MatchingLabels(s.Selector)); err != nil {
			return seen, fmt.Errorf("cluster %s: pods of its DNS: %w", a.name, err)
		}
		for _, p := range list.Items {
			if p.DeletionTimestamp == nil && p.Status.Phase != corev1.PodSucceeded && p.Status.Phase != corev1.PodFailed {
				seen.Replicas = append(seen.Replicas, replica{pod: p, server: s, sample: sampleOf(&p, s.Container)})
			}
		}
	}

	var g errgroup.Group
	g.SetLimit(maxParallelQueries)
	for i := range seen.Replicas {
		g.Go(func() error {
			seen.Replicas[i].examine(ctx, a)
			return nil
		})
	}
	_ = g.Wait() // the goroutines return no errors
	seen.At = time.Now()
	return seen, ctx.Err()
}

// examine reads the metrics of a replica, and queries a name. Missing results are not errors; the verification handles
// them.
func (r *replica) examine(ctx context.Context, a *access) {
	if !r.isRunning() {
		return
	}
	if port := metricsPort(r.server.Server); port != 0 {
		var err error
		if r.Metrics, err = readMetrics(ctx, a, &r.pod, port); err != nil {
			a.log.Debug("no metrics", "pod", r.pod.Name, "err", err)
		}
	}
	if !r.queryable() {
		return
	}

	q := kubernetesService(r.server.domain)
	if isIPv6Only(r.server.Addresses) {
		q.Type = dns.TypeAAAA
	}
	p, err := query(ctx, a.port(&r.pod, dnsPort(r.server.Site)), q)
	// If the DNS server does not respond, that is a result, which p contains. A failed connection to the cluster is none.
	if err != nil && !unresponsive(err) {
		a.log.Debug("the pod cannot be reached", "pod", r.pod.Name, "err", err)
		r.connectErr = err
		return
	}
	r.clusterNameProbe = p
}

func isIPv6Only(addrs []netip.Addr) bool {
	return len(addrs) > 0 && !slices.ContainsFunc(addrs, func(a netip.Addr) bool { return a.Unmap().Is4() })
}

func dnsPort(s corefile.Site) int { return cmp.Or(s.Port, 53) }

// server is a group of replicas: the cluster DNS, or its node-local cache.
type server struct {
	dialect.Server
	expect expectation
	domain string // of the cluster's own names; empty: these pods are not queried
}

// fallbackDomain is the domain of nearly all clusters.
const fallbackDomain = "cluster.local"

func domainOf(d *dialect.Dialect) string { return cmp.Or(d.ClusterDomain, fallbackDomain) }

// servers returns the groups of replicas that have to load the change. old is the configuration before the change.
// timing tells when the change was written. Each group adds the hash and the zones that its replicas show once they have loaded it.
func servers(d, old *dialect.Dialect, change dialect.Change, timing expectation) []server {
	all := []server{{Server: d.Cluster, domain: domainOf(d), expect: timing.forCandidate(change.Cluster, d.Cluster, old.Cluster)}}
	if d.NodeLocal != nil {
		before := cmp.Or(old.NodeLocal, &dialect.Server{})
		all = append(all, server{Server: *d.NodeLocal, expect: timing.forCandidate(change.NodeLocal, *d.NodeLocal, *before)})
	}
	return all
}

// currentServers is like servers, for callers that have no earlier configuration to compare with.
func currentServers(d *dialect.Dialect, change dialect.Change, timing expectation) []server {
	return servers(d, d, change, timing)
}

// metricsPort returns the port with a pod's metrics, or 0. Port-forwarding also reaches loopback addresses.
func metricsPort(s dialect.Server) int {
	_, port, _ := net.SplitHostPort(s.Site.Prometheus)
	inCorefile, _ := strconv.Atoi(port)
	return cmp.Or(s.MetricsPort, inCorefile)
}
