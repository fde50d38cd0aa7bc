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

func (s *spoke) startPublic(ctx context.Context) error {
	n, err := s.Named(ctx, stack.NamedConfig{Zones: []string{zone}})
	if err != nil {
		return err
	}
	s.public = dnsService{n.Addr, stack.RFC2136Backend(n.Key, n.Addr)}
	s.processes = append(s.processes, n.Part)
	return nil
}

func (s *spoke) startInternal(ctx context.Context) error {
	e, err := s.Etcd(ctx, stack.EtcdConfig{})
	if err != nil {
		return err
	}
	c, err := s.CoreDNS(ctx, stack.CoreDNSConfig{Tool: "coredns-small", Zones: []string{zone}, Etcd: e})
	if err != nil {
		return err
	}
	s.internal = dnsService{c.Addr, stack.EtcdBackend(e)}
	s.processes = append(s.processes, e.Part, c.Part)
	return nil
}
