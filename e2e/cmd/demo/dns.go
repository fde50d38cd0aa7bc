package main

import (
	"context"
	"net"

	"github.com/spokedns/spokedns/e2e/stack"
)

// dnsService is the public or the internal DNS: its server, and the backend through which the webhook writes to it.
type dnsService struct {
	addr    string // host:port
	backend string // the backend section of the view, in YAML
}

// port returns the server's port, for dig.
func (d dnsService) port() string {
	_, port, _ := net.SplitHostPort(d.addr)
	return port
}

const zone = "example.org"

func (l *spoke) startPublic(ctx context.Context) error {
	n, err := l.Named(ctx, stack.NamedConfig{Zones: []string{zone}})
	if err != nil {
		return err
	}
	l.public = dnsService{n.Addr, stack.RFC2136Backend(n.Key, n.Addr)}
	l.processes = append(l.processes, n.Part)
	return nil
}

func (l *spoke) startInternal(ctx context.Context) error {
	e, err := l.Etcd(ctx, stack.EtcdConfig{})
	if err != nil {
		return err
	}
	c, err := l.CoreDNS(ctx, stack.CoreDNSConfig{Tool: "coredns-small", Zones: []string{zone}, Etcd: e})
	if err != nil {
		return err
	}
	l.internal = dnsService{c.Addr, stack.EtcdBackend(e)}
	l.processes = append(l.processes, e.Part, c.Part)
	return nil
}
