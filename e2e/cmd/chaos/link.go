package main

import (
	"context"
	"net"
	"sync"
	"time"
)

// link is a TCP proxy to a server that can delay or cut connections.
type link struct {
	net.Listener
	to string

	mu    sync.Mutex
	delay time.Duration
	cut   bool
	open  map[net.Conn]bool
}

func newLink(ctx context.Context, to string) (*link, error) {
	listener, err := (&net.ListenConfig{}).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	l := &link{Listener: listener, to: to, open: map[net.Conn]bool{}}
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			go l.proxy(ctx, conn)
		}
	}()
	return l, nil
}

func (l *link) address() string { return l.Addr().String() }

// slowDown ends a cut, and delays all traffic from now on.
func (l *link) slowDown(delay time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.delay = delay
	l.cut = false
}

// reset ends a delay or a cut.
func (l *link) reset() { l.slowDown(0) }

// disconnect closes the open connections and rejects new ones.
func (l *link) disconnect() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.delay = 0
	l.cut = true
	for conn := range l.open {
		_ = conn.Close()
	}
}

func (l *link) proxy(ctx context.Context, client net.Conn) {
	defer client.Close()
	server, err := (&net.Dialer{}).DialContext(ctx, "tcp", l.to)
	if err != nil {
		return
	}
	defer server.Close()

	l.mu.Lock()
	if l.cut {
		l.mu.Unlock()
		return
	}
	l.open[client], l.open[server] = true, true
	l.mu.Unlock()

	go l.relay(client, server)
	l.relay(server, client)

	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.open, client)
	delete(l.open, server)
}

// relay copies data in one direction, and closes the destination at the end.
func (l *link) relay(to, from net.Conn) {
	defer to.Close()
	buffer := make([]byte, 64<<10)
	for {
		n, readErr := from.Read(buffer)
		l.mu.Lock()
		delay := l.delay
		l.mu.Unlock()
		time.Sleep(delay)
		_, writeErr := to.Write(buffer[:n])
		if readErr != nil || writeErr != nil {
			return
		}
	}
}
