package pod

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	"k8s.io/client-go/rest"

	"github.com/spokedns/spokedns/internal/election"
	"github.com/spokedns/spokedns/internal/listwatch"
	"github.com/spokedns/spokedns/webhook/command/internal/pages"
)

var errNoProxyTarget = errors.New("the API server's proxy cannot reach the pages")

// proxyTarget is where the API server's proxy finds the pages.
type proxyTarget struct {
	kind, name string // of a pod or a service
	port       int
	path       string
}

// askPodThroughProxy runs a query without kubectl exec. The proxy connects to the pod's address, where the pages are usually only served
// at the random path in the Lease. So a user needs a permission for both.
func (c *Connection) askPodThroughProxy(ctx context.Context, p *Pod, q Query) ([]byte, error) {
	leader, leaseErr := p.leaderPages(ctx)
	if leaseErr == nil {
		return c.askThroughProxy(q, p.Namespace, leader)
	}
	if !p.servesPagesAt(c.Port) {
		return nil, fmt.Errorf("%w: %w", errNoProxyTarget, leaseErr)
	}
	out, err := c.askThroughProxy(q, p.Namespace, proxyTarget{kind: "pod", name: p.Name, port: c.Port})
	if errors.As(err, new(*pages.UnreachableError)) {
		err = errors.Join(errors.New(leaseErr.Error()), err) // callers must only find the status of the last attempt
	}
	return out, err
}

// leaderPages reads from the Lease where the leader serves the pages to other pods.
func (p *Pod) leaderPages(ctx context.Context) (proxyTarget, error) {
	const withoutExec = "without kubectl exec, the command needs the address of the pages from the webhook's Lease"
	var name string
	for _, arg := range p.args {
		if value, isLease := strings.CutPrefix(arg, "--lease="); isLease {
			name = value
		}
	}
	if name == "" {
		return proxyTarget{}, fmt.Errorf("%s, but pod %s/%s is not known to have --lease", withoutExec, p.Namespace, p.Name)
	}

	var lease coordinationv1.Lease
	if err := p.api.Get(ctx, "/apis/coordination.k8s.io/v1/namespaces/"+p.Namespace+"/leases/"+name, &lease); err != nil {
		return proxyTarget{}, fmt.Errorf("%s: %w", withoutExec, err)
	}
	address, err := election.AddressIn(&lease, time.Now())
	if err != nil {
		return proxyTarget{}, fmt.Errorf("%s: %w", withoutExec, err)
	}
	host, path, _ := strings.Cut(address, "/")
	listener, err := netip.ParseAddrPort(host)
	if err != nil {
		return proxyTarget{}, fmt.Errorf("%s, but Lease %s has none", withoutExec, name)
	}
	return proxyTarget{kind: "pod", name: *lease.Spec.HolderIdentity, port: int(listener.Port()), path: path}, nil
}

// askThroughProxy runs a query with the API server's proxy to a pod or a service.
func (c *Connection) askThroughProxy(q Query, namespace string, to proxyTarget) ([]byte, error) {
	cfg, err := c.API()
	if err != nil {
		return nil, err
	}
	cfg = rest.CopyConfig(cfg)
	cfg.Wrap(listwatch.WaitingTransport)
	client, err := rest.HTTPClientFor(cfg)
	if err != nil {
		return nil, err
	}
	server, _, err := rest.DefaultServerUrlFor(cfg)
	if err != nil {
		return nil, err
	}

	base := server.JoinPath("api", "v1", "namespaces", namespace, to.kind+"s", fmt.Sprintf("%s:%d", to.name, to.port), "proxy", to.path)
	out, err := q.Run(&pages.Client{HTTP: client, Base: base})
	if !errors.As(err, new(*pages.UnreachableError)) {
		return out, err
	}
	err = fmt.Errorf("the API server's proxy to port %d of %s %s/%s has failed: %w", to.port, to.kind, namespace, to.name, err)
	if errors.Is(err, context.DeadlineExceeded) || strings.Contains(err.Error(), "error trying to reach service") {
		return nil, fmt.Errorf("%w. A firewall or a NetworkPolicy may block that port. With kubectl exec, the command does not need it", err)
	}
	return nil, err
}
