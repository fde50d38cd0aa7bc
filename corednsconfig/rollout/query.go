package rollout

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"syscall"
	"time"

	"github.com/miekg/dns"
)

type question struct {
	Zone    string // the forwarded zone that contains Name, if any
	Name    string
	Type    uint16
	Accept  func(*dns.Msg) bool
	Timeout time.Duration
}

const (
	clusterTimeout  = 3 * time.Second
	upstreamTimeout = 7 * time.Second // CoreDNS's own timeout for upstreams is 5 s
)

// kubernetesService returns a query for a name that exists in every cluster.
func kubernetesService(domain string) question {
	name := dns.Fqdn("kubernetes.default.svc." + domain)
	return question{Name: name, Type: dns.TypeA, Timeout: clusterTimeout, Accept: func(m *dns.Msg) bool {
		return m.Rcode == dns.RcodeSuccess && len(m.Answer) > 0
	}}
}

func noSuchService(domain string) question {
	name := dns.Fqdn("spokedns-no-such-service.default.svc." + domain)
	return question{Name: name, Type: dns.TypeA, Timeout: clusterTimeout, Accept: func(m *dns.Msg) bool {
		return m.Rcode == dns.RcodeNameError
	}}
}

// forwardedName returns a query for an existing name in a zone. The name may have no records of this type.
func forwardedName(zone, name string, rrtype uint16) question {
	return question{Zone: zone, Name: name, Type: rrtype, Timeout: upstreamTimeout, Accept: func(m *dns.Msg) bool {
		return m.Rcode == dns.RcodeSuccess
	}}
}

// probe is the result of a query. It is neither OK nor has a reason if the query could not be sent.
type probe struct {
	OK     bool
	Why    string
	RTT    time.Duration
	Answer string // see answerIn
}

func (p probe) hasFailed() bool { return p.Why != "" }

type dialer func(ctx context.Context) (net.Conn, error)

// query sends a query to a DNS server, over TCP. The RTT does not include the time for the connection. If there is no
// response, the error is the same as in the probe.
func query(ctx context.Context, dial dialer, q question) (probe, error) {
	conn, err := dial(ctx)
	if err != nil {
		return probe{Why: err.Error()}, err
	}
	defer conn.Close()

	start := time.Now()
	_ = conn.SetDeadline(start.Add(q.Timeout))
	var reply *dns.Msg
	c := &dns.Conn{Conn: conn}
	if err = c.WriteMsg(new(dns.Msg).SetQuestion(q.Name, q.Type)); err == nil {
		reply, err = c.ReadMsg()
	}
	if err != nil {
		err = fmt.Errorf("query %s: %w", q.Name, err)
		return probe{Why: err.Error()}, err
	}

	if q.Accept(reply) {
		return probe{OK: true, RTT: time.Since(start), Answer: answerIn(reply, q.Name)}, nil
	}
	message := dns.RcodeToString[reply.Rcode]
	if reply.Rcode == dns.RcodeSuccess && len(reply.Answer) == 0 {
		message = "no records"
	}
	return probe{Why: q.Name + ": " + message}, nil
}

// unresponsive reports whether an error of query is about the DNS server: it was reached, and closed the connection or did
// not respond. Other errors are about the connection to the cluster.
func unresponsive(err error) bool {
	return errors.Is(err, syscall.ECONNREFUSED) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, io.EOF) ||
		errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, os.ErrDeadlineExceeded)
}
