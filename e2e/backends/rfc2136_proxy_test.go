package backends_test

import (
	"io"
	"net"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/spokedns/spokedns/e2e/stack"
)

// neverCut is the value of proxy.cutAfter that leaves connections open.
const neverCut = -1

// proxy injects network faults between a backend and a server.
type proxy struct {
	addr          string
	forwarded     atomic.Int64          // bytes the server sent so far
	cutAfter      atomic.Int64          // close a connection after so many bytes from the server; negative: never
	mute          atomic.Bool           // close a connection instead of passing on what the server sends
	beforeForward func(forwarded int64) // called before bytes are passed on, with how many came before

	mu         sync.Mutex
	conns      []net.Conn
	open, most int // the current and the greatest number of clients
}

func startProxy(t *testing.T, server string) *proxy {
	t.Helper()
	p := &proxy{beforeForward: func(int64) {}}
	p.cutAfter.Store(neverCut)
	p.addr = stack.Accept(t, func(client net.Conn) { p.serve(client, server) })
	t.Cleanup(p.hangUp)
	return p
}

// hangUp closes every connection, as a server does with idle ones.
func (p *proxy) hangUp() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, c := range p.conns {
		_ = c.Close()
	}
	p.conns = nil
}

// mostOpen returns the greatest number of connections that were open at once.
func (p *proxy) mostOpen() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.most
}

func (p *proxy) serve(client net.Conn, server string) {
	defer client.Close()
	upstream, err := net.Dial("tcp", server)
	if err != nil {
		return
	}
	defer upstream.Close()
	p.mu.Lock()
	p.conns = append(p.conns, client, upstream)
	p.open++
	p.most = max(p.most, p.open)
	p.mu.Unlock()
	defer func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.open--
	}()
	go func() {
		_, _ = io.Copy(upstream, client)
		_ = upstream.Close()
	}()

	buf := make([]byte, 4096)
	var sent int64
	for {
		n, err := upstream.Read(buf)
		if cut := p.cutAfter.Load(); cut >= 0 && sent+int64(n) > cut {
			_, _ = client.Write(buf[:max(0, cut-sent)])
			return
		}
		if err != nil || p.mute.Load() {
			return
		}
		p.beforeForward(p.forwarded.Load())
		if _, err := client.Write(buf[:n]); err != nil {
			return
		}
		sent += int64(n)
		p.forwarded.Add(int64(n))
	}
}
