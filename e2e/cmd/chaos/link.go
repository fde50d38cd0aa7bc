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
	l, err := (&net.ListenConfig{}).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	k := &link{Listener: l, to: to, open: map[net.Conn]bool{}}
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			go k.proxy(ctx, conn)
		}
	}()
	return k, nil
}

func (k *link) address() string { return k.Addr().String() }

// set changes the delay of all traffic from now on. A cut closes the open connections and rejects new ones.
func (k *link) set(delay time.Duration, cut bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.delay, k.cut = delay, cut
	if cut {
		for conn := range k.open {
			_ = conn.Close()
		}
	}
}

func (k *link) proxy(ctx context.Context, client net.Conn) {
	defer client.Close()
	server, err := (&net.Dialer{}).DialContext(ctx, "tcp", k.to)
	if err != nil {
		return
	}
	defer server.Close()

	k.mu.Lock()
	if k.cut {
		k.mu.Unlock()
		return
	}
	k.open[client], k.open[server] = true, true
	k.mu.Unlock()

	go k.relay(client, server)
	k.relay(server, client)

	k.mu.Lock()
	defer k.mu.Unlock()
	delete(k.open, client)
	delete(k.open, server)
}

// relay copies data in one direction, and closes the destination at the end.
func (k *link) relay(to, from net.Conn) {
	defer to.Close()
	buffer := make([]byte, 64<<10)
	for {
		n, readErr := from.Read(buffer)
		k.mu.Lock()
		delay := k.delay
		k.mu.Unlock()
		time.Sleep(delay)
		_, writeErr := to.Write(buffer[:n])
		if readErr != nil || writeErr != nil {
			return
		}
	}
}
