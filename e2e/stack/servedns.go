package stack

import (
	"testing"

	"github.com/miekg/dns"
)

// ServeDNS serves the handler in this process, over UDP and TCP, until the test ends or calls stop.
func ServeDNS(t *testing.T, addr string, handler dns.Handler) (stop func()) {
	t.Helper()
	var servers []*dns.Server
	stop = func() {
		for _, s := range servers {
			_ = s.Shutdown()
		}
	}
	t.Cleanup(stop)

	for _, network := range []string{"udp", "tcp"} {
		started := make(chan struct{})
		s := &dns.Server{Addr: addr, Net: network, Handler: handler, NotifyStartedFunc: func() { close(started) }}
		failed := make(chan error, 1)
		go func() { failed <- s.ListenAndServe() }()
		select {
		case <-started:
			servers = append(servers, s)
		case err := <-failed:
			t.Fatalf("DNS server on %s: %v", addr, err)
		}
	}
	return stop
}
