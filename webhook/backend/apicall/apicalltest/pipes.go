package apicalltest

import (
	"context"
	"net"
)

// Pipes is a listener without a network, so that simulated time can be used.
type Pipes chan net.Conn

// Accept implements net.Listener.
func (p Pipes) Accept() (net.Conn, error) {
	if c, open := <-p; open {
		return c, nil
	}
	return nil, net.ErrClosed
}

// Close implements net.Listener.
func (p Pipes) Close() error {
	close(p)
	return nil
}

// Addr implements net.Listener.
func (p Pipes) Addr() net.Addr { return &net.UnixAddr{} }

// Dial connects to the listener, whatever the address is.
func (p Pipes) Dial(context.Context, string, string) (net.Conn, error) {
	client, server := net.Pipe()
	p <- server
	return client, nil
}
