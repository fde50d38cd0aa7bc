package stack

import (
	"cmp"
	"fmt"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/spokedns/spokedns/ipcontroller/detect/detecttest"
	"github.com/spokedns/spokedns/ipcontroller/wanip"
)

// SiteConfig describes the address providers of a site.
type SiteConfig struct {
	Family wanip.Family // default IPv4
	Host   string       // listen address of the providers; default 127.0.0.1, or ::1
	Kinds  []string     // one per provider: text, json, trace, doh, dot, dns or stun; default: as in the ipcontroller
	Router bool         // adds a router, which is queried every second with NAT-PMP
}

// Site simulates a site's Internet connection. Its address providers serve real HTTPS, DNS over TLS and STUN, and report the address that
// was set. Tests can make them report a wrong address, respond slowly, or fail.
type Site struct {
	Router *detecttest.Router // nil without one
	CAFile string             // CA certificate of the providers

	config    SiteConfig
	operators []*detecttest.Operator

	mu     sync.Mutex
	addr   netip.Addr
	broken map[int]bool // providers with an injected fault, which Set skips
}

// NewSite starts address providers that report addr, and writes their CA certificate to dir.
func NewSite(dir string, c SiteConfig, addr netip.Addr) (*Site, error) {
	host := "127.0.0.1"
	c.Family = cmp.Or(c.Family, wanip.IPv4)
	if c.Family == wanip.IPv6 {
		host = "::1"
	}
	c.Host = cmp.Or(c.Host, host)
	if len(c.Kinds) == 0 {
		c.Kinds = []string{"trace", "stun", "dot", "text", "text"}
	}

	ca, err := detecttest.NewCA()
	if err != nil {
		return nil, err
	}
	s := &Site{CAFile: filepath.Join(dir, "operators-ca.pem"), config: c, broken: map[int]bool{}}
	if err := os.WriteFile(s.CAFile, ca.PEM, 0o600); err != nil {
		return nil, err
	}

	for range c.Kinds {
		o, err := detecttest.Start(ca, c.Host)
		if err != nil {
			s.Close()
			return nil, err
		}
		s.operators = append(s.operators, o)
	}
	if c.Router {
		if s.Router, err = detecttest.StartRouter(); err != nil {
			s.Close()
			return nil, err
		}
	}
	s.Set(addr)
	return s, nil
}

// Close stops the providers and the router.
func (s *Site) Close() {
	for _, o := range s.operators {
		o.Close()
	}
	if s.Router != nil {
		s.Router.Close()
	}
}

// Operator returns the name of provider k in settings, metrics and reports.
func (s *Site) Operator(k int) string { return fmt.Sprintf("op%d", k) }

// Args returns the ipcontroller's flags for querying these providers.
func (s *Site) Args() []string {
	args := []string{"--ca-file=" + s.CAFile}
	for k, kind := range s.config.Kinds {
		args = append(args, fmt.Sprintf("--%s-sources=%s=%s", s.config.Family, s.Operator(k), s.source(k, kind)))
	}
	if s.Router != nil {
		args = append(args, "--router=natpmp://"+s.Router.PortMap())
	}
	return args
}

// source returns the URL of provider k.
func (s *Site) source(k int, kind string) string {
	o := s.operators[k]
	switch kind {
	case "json":
		return "json+" + o.URL() + "/json#client.address"
	case "trace":
		return "trace+" + o.URL() + "/cdn-cgi/trace"
	case "doh":
		return "dns+" + o.URL() + "/dns-query#myip.opendns.com"
	case "dot":
		return "dns+tls://" + o.DoT() + "#myip.opendns.com"
	case "dns":
		return "dns+udp://" + o.DNS() + "#o-o.myaddr.l.google.com/TXT"
	case "stun":
		return "stun://" + o.STUN()
	}
	return o.URL() + "/"
}

// Set changes the site's address on the router and on all providers without an injected fault.
func (s *Site) Set(addr netip.Addr) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.addr = addr
	for k, o := range s.operators {
		if !s.broken[k] {
			o.Say(addr)
		}
	}
	if s.Router != nil {
		s.Router.Say(addr)
	}
}

// each calls do for the given providers, or for all if none are given.
func (s *Site) each(which []int, do func(k int, o *detecttest.Operator)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for k, o := range s.operators {
		if len(which) == 0 || slices.Contains(which, k) {
			do(k, o)
		}
	}
}

// inject applies a fault to the providers, and marks them as broken.
func (s *Site) inject(which []int, fault func(*detecttest.Operator)) {
	s.each(which, func(k int, o *detecttest.Operator) {
		s.broken[k] = true
		fault(o)
	})
}

// Heal undoes all faults of the providers; of all providers if none are named.
func (s *Site) Heal(which ...int) {
	s.each(which, func(k int, o *detecttest.Operator) {
		delete(s.broken, k)
		o.Say(s.addr)
	})
}

// Lie makes providers return this address instead of the site's, until they are healed.
func (s *Site) Lie(addr netip.Addr, which ...int) {
	s.inject(which, func(o *detecttest.Operator) { o.Say(addr) })
}

// Slow delays the responses of providers, until they are healed.
func (s *Site) Slow(d time.Duration, which ...int) {
	s.inject(which, func(o *detecttest.Operator) { o.Delay(d) })
}

// Down makes providers drop queries and abort HTTP requests, until they are healed.
func (s *Site) Down(which ...int) {
	s.inject(which, func(o *detecttest.Operator) {
		o.AnswerHTTP(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) })
		o.AnswerPackets(func([]byte) [][]byte { return nil })
	})
}

// Answer replaces the HTTPS handler of providers, until they are healed.
func (s *Site) Answer(h http.HandlerFunc, which ...int) {
	s.inject(which, func(o *detecttest.Operator) { o.AnswerHTTP(h) })
}

// AnswerPackets makes DNS and STUN providers send the result of f instead of their reply, until they are healed.
func (s *Site) AnswerPackets(f func(reply []byte) [][]byte, which ...int) {
	s.inject(which, func(o *detecttest.Operator) { o.AnswerPackets(f) })
}

// Asked returns how many queries each provider has received.
func (s *Site) Asked() []int {
	var out []int
	for _, o := range s.operators {
		out = append(out, o.Asked())
	}
	return out
}
