package uses_test

import (
	"fmt"
	"net"
	"net/http"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/internal/pki"
)

// serveToPods serves a fake service with TLS at an address that pods reach, and returns its URL.
func (s *suite) serveToPods(ca *pki.Authority, service http.Handler) string {
	s.Helper()
	server, err := s.ServeToPods(s.Context(), ca, service)
	s.must(err)
	s.Cleanup(server.Close)
	return server.URL
}

// newAuthority returns a CA for fake services.
func (s *suite) newAuthority() *pki.Authority {
	s.Helper()
	ca, err := pki.New("services", pki.PerTest)
	s.must(err)
	return ca
}

// serveAddresses runs the name server of a fake service, and returns its address. addressesOf returns the A records of an absolute name.
func (s *suite) serveAddresses(addressesOf func(name string) []string) string {
	s.Helper()
	port, err := stack.FreePort()
	s.must(err)
	server := fmt.Sprintf("127.0.0.1:%d", port)
	stack.ServeDNS(s.T, server, dns.HandlerFunc(func(w dns.ResponseWriter, query *dns.Msg) {
		response := new(dns.Msg).SetRcode(query, dns.RcodeNameError)
		name := query.Question[0].Name
		for _, address := range addressesOf(name) {
			response.Rcode = dns.RcodeSuccess
			header := dns.RR_Header{Name: name, Rrtype: dns.TypeA, Class: dns.ClassINET}
			response.Answer = append(response.Answer, &dns.A{Hdr: header, A: net.ParseIP(address)})
		}
		_ = w.WriteMsg(response) // dig reports a missing response
	}))
	return server
}
