package detecttest

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"sync"
	"time"

	"github.com/spokedns/spokedns/internal/sleep"
)

// Operator is a fake address provider with one service of each kind. All of them report the address that Say has set, to every client:
//
//	GET /            the address, as text
//	GET /json        {"ip": …, "client": {"address": …}}
//	GET /cdn-cgi/trace
//	POST /dns-query  DNS over HTTPS
//
// and DNS over TLS and over UDP, and STUN over UDP.
type Operator struct {
	mu      sync.Mutex
	addr    netip.Addr
	asked   int
	delay   time.Duration
	http    http.HandlerFunc            // replaces the normal HTTP responses, if set
	packets func(reply []byte) [][]byte // replaces the normal responses over UDP and DNS over TLS, if set

	web, dot  net.Listener
	dns, stun net.PacketConn
	server    *http.Server
	serving   sync.WaitGroup
	done      context.Context //nolint:containedctx // ends when the servers are closed
	cancel    context.CancelFunc
}

// Start starts the services on free ports of host, which is an address of this machine.
func Start(ca *CA, host string) (*Operator, error) {
	ip := net.ParseIP(host)
	if ip == nil {
		return nil, fmt.Errorf("host %q: want an address of this machine, such as 127.0.0.1", host)
	}
	config, err := ca.Server(ip)
	if err != nil {
		return nil, err
	}

	o := &Operator{}
	o.done, o.cancel = context.WithCancel(context.Background())
	var lc net.ListenConfig
	at := net.JoinHostPort(host, "0")
	var errs [4]error
	o.web, errs[0] = lc.Listen(o.done, "tcp", at)
	o.dot, errs[1] = lc.Listen(o.done, "tcp", at)
	o.dns, errs[2] = lc.ListenPacket(o.done, "udp", at)
	o.stun, errs[3] = lc.ListenPacket(o.done, "udp", at)
	if err := errors.Join(errs[:]...); err != nil {
		return nil, err
	}
	o.web = tls.NewListener(o.web, config)
	o.dot = tls.NewListener(o.dot, config)

	o.server = &http.Server{Handler: http.HandlerFunc(o.serveHTTP), ReadHeaderTimeout: 10 * time.Second, ErrorLog: quiet()}
	o.serving.Go(func() { o.server.Serve(o.web) }) //nolint:errcheck // ends with Close
	o.serving.Go(o.serveDoT)
	o.serving.Go(func() { o.serveUDP(o.dns, o.answerDNS) })
	o.serving.Go(func() { o.serveUDP(o.stun, o.answerSTUN) })
	return o, nil
}

// Close stops the services.
func (o *Operator) Close() {
	o.cancel()
	o.server.Close()
	o.dot.Close()
	o.dns.Close()
	o.stun.Close()
	o.serving.Wait()
}

// Say sets the address that is reported, and removes all simulated errors.
func (o *Operator) Say(a netip.Addr) {
	o.locked(func() {
		o.addr = a
		o.http = nil
		o.packets = nil
		o.delay = 0
	})
}

// Delay sets a delay before each response.
func (o *Operator) Delay(d time.Duration) { o.locked(func() { o.delay = d }) }

// AnswerHTTP replaces the responses to HTTPS requests.
func (o *Operator) AnswerHTTP(h http.HandlerFunc) { o.locked(func() { o.http = h }) }

// AnswerPackets replaces the responses over DNS (UDP and TLS) and STUN by any number of packets.
func (o *Operator) AnswerPackets(f func(reply []byte) [][]byte) { o.locked(func() { o.packets = f }) }

// Asked returns the number of received queries.
func (o *Operator) Asked() (n int) {
	o.locked(func() { n = o.asked })
	return n
}

func (o *Operator) locked(change func()) {
	o.mu.Lock()
	defer o.mu.Unlock()
	change()
}

// URL returns https://host:port.
func (o *Operator) URL() string { return "https://" + o.web.Addr().String() }

// DoT returns host:port of DNS over TLS.
func (o *Operator) DoT() string { return o.dot.Addr().String() }

// DNS returns host:port of DNS over UDP.
func (o *Operator) DNS() string { return o.dns.LocalAddr().String() }

// STUN returns host:port of STUN over UDP.
func (o *Operator) STUN() string { return o.stun.LocalAddr().String() }

// query counts a query, waits for the delay, and returns the current settings.
func (o *Operator) query() (netip.Addr, http.HandlerFunc, func([]byte) [][]byte) {
	var delay time.Duration
	o.locked(func() {
		o.asked++
		delay = o.delay
	})
	_ = sleep.For(o.done, delay)
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.addr, o.http, o.packets
}

func (o *Operator) serveHTTP(w http.ResponseWriter, r *http.Request) {
	addr, override, _ := o.query()
	switch {
	case override != nil:
		override(w, r)
	case r.URL.Path == "/json":
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"ip":%q,"client":{"address":%q}}`, addr, addr)
	case r.URL.Path == "/cdn-cgi/trace":
		fmt.Fprintf(w, "fl=1f1\nh=%s\nip=%s\nts=1.0\nvisit_scheme=https\nuag=\nwarp=off\ngateway=off\n", r.Host, addr)
	case r.URL.Path == "/dns-query":
		query, err := io.ReadAll(io.LimitReader(r.Body, 4096))
		reply := o.answerDNS(query, addr)
		if err != nil || reply == nil || r.Header.Get("Content-Type") != "application/dns-message" {
			http.Error(w, "want a DNS message", http.StatusBadRequest)
			return
		}
		w.Header().Set("Content-Type", "application/dns-message")
		w.Write(reply) //nolint:errcheck // the client has disconnected
	default:
		fmt.Fprintln(w, addr)
	}
}

// replies returns the packets to send for a query.
func (o *Operator) replies(query []byte, answer func([]byte, netip.Addr) []byte) [][]byte {
	addr, _, override := o.query()
	reply := answer(query, addr)
	switch {
	case reply == nil:
		return nil
	case override != nil:
		return override(reply)
	}
	return [][]byte{reply}
}

func (o *Operator) serveUDP(conn net.PacketConn, answer func([]byte, netip.Addr) []byte) {
	serve(conn, func(query []byte) [][]byte { return o.replies(query, answer) })
}
