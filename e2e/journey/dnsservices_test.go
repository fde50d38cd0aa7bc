package journey_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/e2e/stack"
)

// dnsService is a real DNS service, with the webhook's backend configuration for it.
type dnsService struct {
	name      string
	wildcards bool               // the service can answer for *.name
	in        func(*site) server // returns the server to query
	backend   func(*site) string // returns the backend section
	address   func(*site) string // the server address in the backend section
	slow      int                // bytes a second at which 100,000 names take longer than one call may
}

const mibPerSecond = 1 << 20

// slowBackend is the backend section over a slow link.
func (d dnsService) slowBackend(s *site) string {
	return d.backendVia(s, slowLink(s, d.address(s), d.slow))
}

// backendVia returns the backend section with another server address, such as a proxy's.
func (d dnsService) backendVia(s *site, address string) string {
	return strings.Replace(d.backend(s), d.address(s), address, 1)
}

func dnsServices() []dnsService {
	return []dnsService{
		{
			name: "BIND", wildcards: true, in: bind, backend: (*site).bind, slow: mibPerSecond,
			address: func(s *site) string { return s.shared.bind.Addr },
		},
		{
			name: "etcd", in: coreDNS, backend: (*site).etcd, slow: 6 * mibPerSecond,
			address: func(s *site) string { return strings.TrimPrefix(s.shared.etcd.Endpoint, "http://") },
		},
	}
}

// forEachDNSService runs a test in parallel for each DNS service, each time with a new site.
func forEachDNSService(t *testing.T, journey func(t *testing.T, s *site, svc dnsService, dns server)) {
	for _, svc := range dnsServices() {
		t.Run(svc.name, func(t *testing.T) {
			t.Parallel()
			s := newSite(t)
			journey(t, s, svc, svc.in(s))
		})
	}
}

// bind is the shared BIND.
func bind(s *site) server { return server{s, s.shared.bind.Addr} }

// coreDNS is the shared CoreDNS, which answers from the shared etcd.
func coreDNS(s *site) server { return server{s, s.shared.coreDNS.Addr} }

// bind is the backend section for the shared BIND.
func (s *site) bind() string { return rfc2136Section(s.shared.bind) }

// etcd is the backend section for the shared etcd.
func (s *site) etcd() string { return etcdSection(s.shared.etcd, "") }

func rfc2136Section(n *stack.Named) string {
	return fmt.Sprintf("rfc2136:\n  servers: [%q]\n  tsig: {name: %s, algorithm: %s, secret: %q}",
		n.Addr, n.Key.Name, n.Key.Algorithm, n.Key.Secret)
}

func etcdSection(e *stack.Etcd, rootPassword string) string {
	section := fmt.Sprintf("etcd:\n  endpoints: [%q]\n  prefix: /skydns", e.Endpoint)
	if rootPassword != "" {
		section += fmt.Sprintf("\n  username: root\n  password: %s", rootPassword)
	}
	return section
}

// serial is the zone's serial number.
func (v server) serial() uint32 {
	v.Helper()
	query := new(dns.Msg).SetQuestion(dns.Fqdn(v.zone), dns.TypeSOA)
	in, _, err := (&dns.Client{}).ExchangeContext(v.ctx, query, v.addr)
	v.must(err)
	for _, rr := range in.Answer {
		if soa, ok := rr.(*dns.SOA); ok {
			return soa.Serial
		}
	}
	v.Fatalf("%s has no SOA", v.zone)
	return 0
}

// ownServer is a DNS service that only one test uses, so that the test can stop it.
type ownServer struct {
	server
	backend       string // section for the webhook
	slowBackend   string // the same over a slow link
	key, secret   string // of TSIG
	stop, restart func()
	etcd          *stack.Etcd // nil for BIND
}

func (s *site) ownBIND() *ownServer {
	s.Helper()
	n, err := s.own.Named(s.ctx, stack.NamedConfig{Zones: []string{s.zone}})
	s.must(err)
	section := rfc2136Section(n)
	return &ownServer{
		server:      server{s, n.Addr},
		backend:     section,
		slowBackend: strings.Replace(section, n.Addr, slowLink(s, n.Addr, mibPerSecond), 1),
		key:         n.Key.Name,
		secret:      n.Key.Secret,
		stop:        func() { n.Stop() },
		restart: func() {
			s.Helper()
			s.must(n.Restart(s.ctx))
		},
	}
}

func (s *site) ownEtcd(c stack.EtcdConfig) *ownServer {
	s.Helper()
	e, err := s.own.Etcd(s.ctx, c)
	s.must(err)
	user := ""
	if c.RootPassword != "" {
		user = "root"
	}
	d, err := s.own.CoreDNS(s.ctx, stack.CoreDNSConfig{Zones: []string{s.zone}, Etcd: e, User: user, Password: c.RootPassword})
	s.must(err)
	section := etcdSection(e, c.RootPassword)
	address := strings.TrimPrefix(e.Endpoint, "http://")
	return &ownServer{
		server:      server{s, d.Addr},
		backend:     section,
		etcd:        e,
		slowBackend: strings.Replace(section, address, slowLink(s, address, 4*mibPerSecond), 1),
		stop:        func() { e.Stop() },
		restart: func() {
			s.Helper()
			s.must(e.Restart(s.ctx))
		},
	}
}
