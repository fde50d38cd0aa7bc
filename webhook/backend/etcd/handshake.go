package etcd

import (
	"cmp"
	"context"
	"net"
	"sync"
	"sync/atomic"

	"google.golang.org/grpc/credentials"

	"github.com/spokedns/spokedns/webhook/backend/tlserror"
)

// handshake provides TLS credentials with three additions: it reads the files before every handshake, because gRPC reconnects by itself.
// It stores the last error, which gRPC only returns after a request has timed out. And it supports certificates for another name than
// that in the URL.
type handshake struct {
	credentials.TransportCredentials
	cfg    Config
	failed *atomic.Pointer[error]
}

// ClientHandshake implements credentials.TransportCredentials.
func (h handshake) ClientHandshake(ctx context.Context, authority string, raw net.Conn) (net.Conn, credentials.AuthInfo, error) {
	conn, info, err := h.connect(ctx, authority, raw)
	if err != nil {
		h.failed.Store(&err)
		return nil, nil, err
	}
	// A rejection by the server stays stored until a read succeeds; see unconfirmedConn.
	if last := h.failed.Load(); last != nil && !tlserror.IsRemote(*last) {
		h.failed.CompareAndSwap(last, nil)
	}
	return &unconfirmedConn{Conn: conn, failed: h.failed}, info, nil
}

func (h handshake) connect(ctx context.Context, authority string, raw net.Conn) (net.Conn, credentials.AuthInfo, error) {
	tls, err := h.cfg.tls()
	if err != nil {
		return nil, nil, err
	}
	return credentials.NewTLS(tls).ClientHandshake(ctx, cmp.Or(h.cfg.TLS.ServerName, authority), raw)
}

// Clone implements credentials.TransportCredentials.
func (h handshake) Clone() credentials.TransportCredentials {
	return handshake{h.TransportCredentials.Clone(), h.cfg, h.failed}
}

// unconfirmedConn stores the result of its first read. In TLS 1.3, only that shows whether the server accepts the client's certificate.
type unconfirmedConn struct {
	net.Conn
	failed    *atomic.Pointer[error]
	firstRead sync.Once
}

// Read implements net.Conn.
func (c *unconfirmedConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.firstRead.Do(func() { c.store(err) })
	return n, err
}

func (c *unconfirmedConn) store(err error) {
	switch {
	case err == nil:
		c.failed.Store(nil)
	case tlserror.IsRemote(err):
		c.failed.Store(&err)
	}
}
