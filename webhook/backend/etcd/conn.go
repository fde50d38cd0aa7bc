package etcd

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"golang.org/x/sync/singleflight"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials"

	"github.com/spokedns/spokedns/internal/secret"
	"github.com/spokedns/spokedns/internal/sleep"
)

// dialer opens the connection that all zones share. It does not connect before the first request, because etcd's client logs in immediately
// and New must not use the network. After a failed login, it connects again.
type dialer struct {
	cfg      Config
	lifetime context.Context

	failed atomic.Pointer[error] // error of the last TLS handshake

	dialing singleflight.Group
	mu      sync.Mutex
	conn    *conn
}

// conn is a connection with a timeout for each request.
type conn struct {
	*clientv3.Client
	timeout time.Duration

	watches      atomic.Int64
	nextProgress atomic.Pointer[time.Time] // see requestProgress
}

// progressCost is about how long etcd and the client need to tell one watch the current revision.
const progressCost = 50 * time.Microsecond

// requestProgress makes etcd send its revision to all watches, unless it is still answering the last request. If each of many zones made
// its own request, they would get the square of their number of messages.
func (c *conn) requestProgress(ctx context.Context) error {
	now, due := time.Now(), c.nextProgress.Load()
	next := now.Add(time.Duration(c.watches.Load()-1) * progressCost)
	if due != nil && now.Before(*due) || !c.nextProgress.CompareAndSwap(due, &next) {
		return nil
	}
	return c.RequestProgress(ctx)
}

// get returns the connection. Concurrent callers share one attempt, and each waits until its own context ends.
func (d *dialer) get(ctx context.Context) (*conn, error) {
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	if c := d.current(); c != nil {
		return c, nil
	}
	select {
	case done := <-d.dialing.DoChan("", func() (any, error) { return d.dial() }):
		return done.Val.(*conn), done.Err
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

func (d *dialer) current() *conn {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.conn
}

func (d *dialer) dial() (*conn, error) {
	if c := d.current(); c != nil {
		return c, nil
	}
	password, err := secret.Password(d.cfg.Username, d.cfg.Password, d.cfg.PasswordFile)
	if err != nil {
		return nil, err
	}
	tls, err := d.cfg.tls()
	if err != nil {
		return nil, err
	}

	// After an outage, requests succeed again within one or two seconds.
	reconnect := grpc.ConnectParams{MinConnectTimeout: d.cfg.Timeout, Backoff: backoff.Config{
		BaseDelay: 100 * time.Millisecond, Multiplier: 1.6, Jitter: 0.2, MaxDelay: time.Second,
	}}
	options := []grpc.DialOption{grpc.WithConnectParams(reconnect)}
	if tls != nil {
		options = append(options, grpc.WithTransportCredentials(handshake{credentials.NewTLS(tls), d.cfg, &d.failed}))
	}
	client, err := clientv3.New(clientv3.Config{
		Endpoints: d.cfg.Endpoints, TLS: tls, Username: d.cfg.Username, Password: password,
		DialTimeout: d.cfg.Timeout, DialKeepAliveTime: 30 * time.Second, DialKeepAliveTimeout: d.cfg.Timeout,
		DialOptions: options, Context: d.lifetime, Logger: zap.NewNop(), MaxCallRecvMsgSize: maxPage,
	})
	if err != nil {
		return nil, fmt.Errorf("log in: %w", err)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.lifetime.Err() != nil {
		_ = client.Close()
		return nil, context.Cause(d.lifetime)
	}
	d.conn = &conn{Client: client, timeout: d.cfg.Timeout}
	return d.conn, nil
}

// drop closes c if it is still the current connection. The next get connects again, with the current password and certificates.
func (d *dialer) drop(c *conn) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.conn == c && c != nil {
		_ = c.Close()
		d.conn = nil
	}
}

// All requests require a member with a leader. Without this option, a member that has lost its connection to the others would keep
// clients waiting.

// Get reads keys with the request timeout.
func (c *conn) Get(ctx context.Context, key string, opts ...clientv3.OpOption) (*clientv3.GetResponse, error) {
	ctx, cancel := context.WithTimeout(clientv3.WithRequireLeader(ctx), c.timeout)
	defer cancel()
	return c.Client.Get(ctx, key, opts...) // the client retries with the next member
}

// Watch watches a key or a range.
func (c *conn) Watch(ctx context.Context, key string, opts ...clientv3.OpOption) clientv3.WatchChan {
	return c.Client.Watch(clientv3.WithRequireLeader(ctx), key, opts...)
}

// RequestProgress requests the current revision of the watches.
func (c *conn) RequestProgress(ctx context.Context) error {
	err := c.Client.RequestProgress(clientv3.WithRequireLeader(ctx))
	if lacksLeader(err) {
		return nil // the watches continue at another member, where the request is retried
	}
	return err
}

// maxRequest is the maximum size of a request in bytes, as in package clientv3.
const maxRequest = 2 << 20

// commit sends a transaction with the request timeout.
func (c *conn) commit(ctx context.Context, cmps []*pb.Compare, ops []*pb.RequestOp) (*pb.TxnResponse, error) {
	ctx, cancel := context.WithTimeout(clientv3.WithRequireLeader(ctx), c.timeout)
	defer cancel()
	for {
		resp, err := clientv3.RetryKVClient(c.Client).Txn(ctx, &pb.TxnRequest{Compare: cmps, Success: ops},
			grpc.WaitForReady(true), grpc.MaxCallSendMsgSize(maxRequest))
		err = clientv3.ContextError(ctx, err)
		if !lacksLeader(err) {
			return resp, err
		}
		if sleep.For(ctx, leaderRetryDelay) != nil {
			return resp, err
		}
	}
}

// leaderRetryDelay is the delay before a request is retried after an etcd member has reported that it has no leader.
const leaderRetryDelay = 20 * time.Millisecond

// lacksLeader reports whether a member rejected a request because it has no leader.
func lacksLeader(err error) bool { return isAny(err, rpctypes.ErrNoLeader) }
