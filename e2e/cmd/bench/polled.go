package main

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"sync"
	"time"

	"github.com/miekg/dns"
)

// polled is a value that the webhook polls at a server. It tells when the webhook has first read a change.
type polled[T any] struct {
	mu    sync.Mutex
	value T
	read  chan time.Time // nil unless a change is unread
}

// get returns the value for a response to the webhook.
func (p *polled[T]) get() T {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.read != nil {
		p.read <- time.Now()
		p.read = nil
	}
	return p.value
}

// change replaces the value, and returns the time of the first response with it.
func (p *polled[T]) change(ctx context.Context, value T) (time.Time, error) {
	read := make(chan time.Time, 1)
	p.mu.Lock()
	p.value, p.read = value, read
	p.mu.Unlock()

	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	select {
	case at := <-read:
		return at, nil
	case <-ctx.Done():
		return time.Time{}, fmt.Errorf("wait for a request of the webhook: %w", ctx.Err())
	}
}

// checkedLine is an HTTPS server for health checks.
type checkedLine struct {
	addr    string
	healthy polled[bool]
}

// startCheckedLine serves at a loopback address until ctx ends.
func startCheckedLine(ctx context.Context, address string) (*checkedLine, error) {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", address+":0")
	if err != nil {
		return nil, err
	}
	line := &checkedLine{addr: listener.Addr().String(), healthy: polled[bool]{value: true}}
	handler := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if !line.healthy.get() {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	})
	server := &httptest.Server{Listener: listener, Config: &http.Server{Handler: handler, ReadHeaderTimeout: time.Minute}}
	server.StartTLS()
	context.AfterFunc(ctx, server.Close)
	return line, nil
}

// upstream is a name server that answers each host name with one IPv4 address, and a TTL of one second.
type upstream struct {
	addr    string
	address polled[string]
}

// startUpstream serves on loopback until ctx ends.
func startUpstream(ctx context.Context, address string) (*upstream, error) {
	conn, err := new(net.ListenConfig).ListenPacket(ctx, "udp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	u := &upstream{addr: conn.LocalAddr().String(), address: polled[string]{value: address}}
	go func() { _ = dns.ActivateAndServe(nil, conn, u) }() // it returns an error when the connection is closed
	context.AfterFunc(ctx, func() { _ = conn.Close() })
	return u, nil
}

// ServeDNS implements dns.Handler.
func (u *upstream) ServeDNS(w dns.ResponseWriter, query *dns.Msg) {
	reply := new(dns.Msg).SetReply(query)
	reply.RecursionAvailable = true
	if question := query.Question[0]; question.Qtype == dns.TypeA {
		header := dns.RR_Header{Name: question.Name, Rrtype: dns.TypeA, Class: dns.ClassINET, Ttl: 1}
		reply.Answer = []dns.RR{&dns.A{Hdr: header, A: net.ParseIP(u.address.get())}}
	}
	_ = w.WriteMsg(reply) // the webhook repeats a lookup without a response
}
