package rollout

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
	"k8s.io/streaming/pkg/httpstream"
	"k8s.io/streaming/pkg/httpstream/spdy"
)

// maxForwards is how many ports of pods an Engine is connected to at the same time. Each connection needs nearly 1 MiB,
// because the SPDY library compresses headers with the largest possible window.
const maxForwards = 16

// How much of an error message is read.
const (
	maxNodeErrorBytes = 1 << 10
	maxAPIErrorBytes  = 4 << 10
)

// forwarder connects to ports of pods with the subresource portforward of the API server. client-go's implementation would
// listen on this machine, wait forever for an API server that does not respond, and not distinguish a closed port from a
// broken connection. The channel limits the connections to all clusters.
type forwarder chan struct{}

// dial connects to a port of a pod. Every call opens a new connection, because some container runtimes break the existing
// one after a port was closed. The cluster's timeout begins after the wait for other connections.
func (f forwarder) dial(ctx context.Context, c Cluster, pod *corev1.Pod, port int) (net.Conn, error) {
	failed := func(err error) (net.Conn, error) {
		return nil, fmt.Errorf("port-forward to pod %s/%s: %w", pod.Namespace, pod.Name, err)
	}
	select {
	case f <- struct{}{}:
	case <-ctx.Done():
		return failed(fmt.Errorf("wait for others to end: %w", ctx.Err()))
	}
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(c.Config.Timeout, defaultCall))
	defer cancel()
	conn, raw, err := upgrade(ctx, c.Config, pod)
	if err != nil {
		f.releaseSlot()
		return failed(err)
	}

	lifetime, end := context.WithCancelCause(context.WithoutCancel(ctx))
	context.AfterFunc(lifetime, func() {
		_ = conn.Close() // sends a message, and blocks if the server does not respond
		_ = raw.Close()
		f.releaseSlot()
	})
	errorStream, data, err := openStreams(ctx, conn, port)
	if err != nil {
		end(err)
		return failed(err)
	}

	p := &podConn{
		byteStream: byteStream{data}, end: end, reason: func() error { return context.Cause(lifetime) },
		portReported: make(chan struct{}),
	}
	go func() {
		defer close(p.portReported)
		if text, _ := io.ReadAll(io.LimitReader(errorStream, maxNodeErrorBytes)); len(text) > 0 {
			end(forwardError(pod, port, strings.TrimSpace(string(text))))
		}
	}()
	return p, nil
}

func (f forwarder) releaseSlot() { <-f }

// upgrade asks the API server for a connection to the pod's node. raw is the underlying connection.
func upgrade(ctx context.Context, cfg *rest.Config, pod *corev1.Pod) (conn httpstream.Connection, raw io.Closer, err error) {
	cfg = rest.CopyConfig(cfg)
	cfg.NextProtos = []string{"http/1.1"} // HTTP/2 has no upgrade
	cfg.Timeout = 0                       // a timeout would close the connection
	transport, err := rest.TransportFor(cfg)
	if err != nil {
		return nil, nil, err
	}
	base, _, err := rest.DefaultServerUrlFor(cfg)
	if err != nil {
		return nil, nil, err
	}

	target := base.JoinPath("api", "v1", "namespaces", pod.Namespace, "pods", pod.Name, "portforward")
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, target.String(), nil)
	if err != nil {
		return nil, nil, err
	}
	req.Header.Set(httpstream.HeaderConnection, httpstream.HeaderUpgrade)
	req.Header.Set(httpstream.HeaderUpgrade, spdy.HeaderSpdy31)
	req.Header.Set(httpstream.HeaderProtocolVersion, "portforward.k8s.io")
	resp, err := transport.RoundTrip(req)
	if err != nil {
		return nil, nil, err
	}

	body, ok := resp.Body.(io.ReadWriteCloser)
	if resp.StatusCode != http.StatusSwitchingProtocols || !ok {
		message, _ := io.ReadAll(io.LimitReader(resp.Body, maxAPIErrorBytes))
		resp.Body.Close()
		var status metav1.Status
		if json.Unmarshal(message, &status) == nil && status.Reason != "" {
			return nil, nil, &apierrors.StatusError{ErrStatus: status}
		}
		return nil, nil, fmt.Errorf("%s: %s", resp.Status, strings.TrimSpace(string(message)))
	}
	conn, err = spdy.NewClientConnection(byteStream{quietCloser{body}})
	return conn, body, err
}

// quietCloser reports no error when it is closed twice. The SPDY library would keep the connection's memory for a second to deliver it.
type quietCloser struct{ io.ReadWriteCloser }

func (c quietCloser) Close() error {
	_ = c.ReadWriteCloser.Close()
	return nil
}

// openStreams opens the two streams of a port: one for errors, and one for data.
func openStreams(ctx context.Context, conn httpstream.Connection, port int) (httpstream.Stream, httpstream.Stream, error) {
	var errorStream, data httpstream.Stream
	opened := make(chan error, 1)
	go func() { // CreateStream waits for the node and has no context
		header := http.Header{}
		header.Set(corev1.PortHeader, strconv.Itoa(port))
		header.Set(corev1.PortForwardRequestIDHeader, "0")
		header.Set(corev1.StreamType, corev1.StreamTypeError)
		var err error
		if errorStream, err = conn.CreateStream(header.Clone()); err == nil {
			_ = errorStream.Close() // nothing is written to it
			header.Set(corev1.StreamType, corev1.StreamTypeData)
			data, err = conn.CreateStream(header)
		}
		opened <- err
	}()
	select {
	case err := <-opened:
		return errorStream, data, err
	case <-ctx.Done():
		return nil, nil, ctx.Err()
	}
}

// forwardError returns the node's error about a port. Container runtimes have different messages, but all contain the text
// of the kernel.
func forwardError(pod *corev1.Pod, port int, message string) error {
	err := errors.New(message)
	if strings.Contains(message, "refused") {
		err = fmt.Errorf("%s: %w", message, syscall.ECONNREFUSED)
	}
	return fmt.Errorf("pod %s/%s port %d: %w", pod.Namespace, pod.Name, port, err)
}

// podConn is a connection to a port of a pod. Its deadline closes it, which is sufficient for a single request.
type podConn struct {
	byteStream
	end          context.CancelCauseFunc // ends the connection; the first reason counts
	reason       func() error            // returns why the connection has ended, or nil
	portReported chan struct{}           // closed after the node has sent all errors about the port
}

func (p *podConn) Read(b []byte) (int, error) {
	n, err := p.byteStream.Read(b)
	return n, p.withReason(err)
}

func (p *podConn) Write(b []byte) (int, error) {
	n, err := p.byteStream.Write(b)
	return n, p.withReason(err)
}

// withReason replaces an error by the reason for which the connection ended. The node sends that on a separate stream,
// possibly later.
func (p *podConn) withReason(err error) error {
	if err == nil {
		return nil
	}
	select {
	case <-p.portReported:
	case <-time.After(time.Second):
	}
	return cmp.Or(p.reason(), err)
}

func (p *podConn) Close() error {
	p.end(net.ErrClosed)
	return nil
}

func (p *podConn) SetDeadline(t time.Time) error {
	end := p.end // without a reference to p, so that its memory can be freed earlier
	if !t.IsZero() {
		time.AfterFunc(time.Until(t), func() { end(os.ErrDeadlineExceeded) })
	}
	return nil
}

// byteStream is a stream as a net.Conn without deadlines.
type byteStream struct{ io.ReadWriteCloser }

func (byteStream) LocalAddr() net.Addr              { return &net.TCPAddr{} }
func (byteStream) RemoteAddr() net.Addr             { return &net.TCPAddr{} }
func (byteStream) SetDeadline(time.Time) error      { return nil }
func (byteStream) SetReadDeadline(time.Time) error  { return nil }
func (byteStream) SetWriteDeadline(time.Time) error { return nil }
