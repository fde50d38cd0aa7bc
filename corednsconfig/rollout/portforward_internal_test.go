package rollout

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
	"k8s.io/streaming/pkg/httpstream"
	"k8s.io/streaming/pkg/httpstream/spdy"
)

// The ports of the pod of newForwardingServer.
const (
	echoes  = 1
	refuses = 2
	hangsUp = 3
	silent  = 4
	broken  = 5 // the node reports an error
)

// forwardSlots is how many connections the forwarders in these tests allow.
const forwardSlots = 3

// connCounts counts the connections to an API server.
type connCounts struct{ open, peak atomic.Int32 }

// connCountingTransport counts the upgraded connections, each of which forwards one port.
type connCountingTransport struct {
	http.RoundTripper
	*connCounts
}

type countedConn struct {
	io.ReadWriteCloser
	closed func()
}

func (c countedConn) Close() error {
	defer c.closed()
	return c.ReadWriteCloser.Close()
}

func (c connCountingTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	resp, err := c.RoundTripper.RoundTrip(req)
	if err != nil || resp.StatusCode != http.StatusSwitchingProtocols {
		return resp, err
	}
	open := c.open.Add(1)
	for { // raise the peak to open
		if peak := c.peak.Load(); open <= peak || c.peak.CompareAndSwap(peak, open) {
			break
		}
	}
	resp.Body = countedConn{resp.Body.(io.ReadWriteCloser), sync.OnceFunc(func() { c.open.Add(-1) })}
	return resp, nil
}

// newForwardingServer is the API server of a cluster with one pod that can be reached.
func newForwardingServer(t *testing.T) (Cluster, *connCounts) {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		switch req.URL.Path {
		case "/api/v1/namespaces/kube-system/pods/hung/portforward":
			<-req.Context().Done()
			return
		case "/api/v1/namespaces/kube-system/pods/coredns/portforward":
			// The connection is upgraded below.
		default:
			http.Error(w, "no such pod", http.StatusNotFound)
			return
		}
		streams := make(chan httpstream.Stream, 2)
		spdy.NewResponseUpgrader().UpgradeResponse(w, req, func(s httpstream.Stream, _ <-chan struct{}) error {
			streams <- s
			return nil
		})
		errorStream, data := <-streams, <-streams
		switch data.Headers().Get(corev1.PortHeader) {
		case strconv.Itoa(echoes):
			_, _ = io.Copy(data, data)
		case strconv.Itoa(refuses):
			_ = data.Close()
			time.Sleep(50 * time.Millisecond) // the reason arrives after the end of the data
			_, _ = io.WriteString(errorStream, "dial tcp4 127.0.0.1:2: connect: connection refused")
		case strconv.Itoa(hangsUp):
			_ = data.Close()
		case strconv.Itoa(silent):
			return
		case strconv.Itoa(broken):
			_, _ = io.WriteString(errorStream, "no such namespace")
		}
		_ = errorStream.Close()
	}))
	t.Cleanup(server.Close)
	counted := &connCounts{}
	return Cluster{Config: &rest.Config{Host: server.URL, WrapTransport: func(next http.RoundTripper) http.RoundTripper {
		return connCountingTransport{next, counted}
	}}}, counted
}

func podNamed(name string) corev1.Pod {
	return corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "kube-system", Name: name}}
}

// exchange sends a word to a port of the pod coredns, and expects its echo.
func exchange(ctx context.Context, f forwarder, c Cluster, port int) error {
	pod := podNamed("coredns")
	conn, err := f.dial(ctx, c, &pod, port)
	if err != nil {
		return err
	}
	defer conn.Close()
	timeout := time.Minute // a busy machine can delay a response
	if port == silent {
		timeout = time.Second
	}
	_ = conn.SetDeadline(time.Now().Add(timeout))
	if _, err := io.WriteString(conn, "hello"); err != nil {
		return err
	}
	answer := make([]byte, len("hello"))
	if _, err := io.ReadFull(conn, answer); err != nil {
		return err
	}
	if string(answer) != "hello" {
		return errors.New("unexpected response: " + string(answer))
	}
	return nil
}

// An error only counts as unresponsive if the pod was reached: it refuses, hangs up or stays silent. Errors of the node or the API server
// do not. No connection may leak in either case.
func TestPortForwardDistinguishesPodAndConnectionErrors(t *testing.T) {
	f := make(forwarder, forwardSlots)
	c, connCounts := newForwardingServer(t)
	for port, want := range map[int]error{echoes: nil, refuses: syscall.ECONNREFUSED, hangsUp: io.EOF, silent: os.ErrDeadlineExceeded} {
		err := exchange(t.Context(), f, c, port)
		wantUnresponsive := want != nil
		if !errors.Is(err, want) || unresponsive(err) != wantUnresponsive {
			t.Errorf("port %d: %v, want %v", port, err, want)
		}
	}

	pod := podNamed("coredns")
	conn, err := f.dial(t.Context(), c, &pod, broken)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	time.Sleep(200 * time.Millisecond) // until the node's error has arrived
	if _, err := io.WriteString(conn, "hello"); err == nil || !strings.Contains(err.Error(), "no such namespace") || unresponsive(err) {
		t.Errorf("a connection that breaks before the first write: %v", err)
	}

	short, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	hung, gone := podNamed("hung"), podNamed("gone")
	if _, err := f.dial(short, c, &hung, echoes); !errors.Is(err, context.DeadlineExceeded) || unresponsive(err) {
		t.Errorf("an API server that hangs: %v", err)
	}

	_, err = f.dial(t.Context(), c, &gone, echoes)
	if err == nil || !strings.Contains(err.Error(), "404 Not Found: no such pod") || unresponsive(err) {
		t.Errorf("a pod that is not there: %v", err)
	}
	expectNoneOpen(t, f, connCounts)
}

// Every caller gets a connection eventually, unless its context ends while it waits.
func TestPortForwardLimitsOpenConnections(t *testing.T) {
	f := make(forwarder, forwardSlots)
	c, connCounts := newForwardingServer(t)
	var all errgroup.Group
	for range 20 {
		all.Go(func() error { return exchange(t.Context(), f, c, echoes) })
	}
	if err := all.Wait(); err != nil {
		t.Error(err)
	}
	if n := connCounts.peak.Load(); n > forwardSlots {
		t.Errorf("%d were open at a time, want at most %d", n, forwardSlots)
	}

	var held []net.Conn
	pod := podNamed("coredns")
	for range forwardSlots {
		conn, err := f.dial(t.Context(), c, &pod, echoes)
		if err != nil {
			t.Fatal(err)
		}
		held = append(held, conn)
	}
	short, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	if _, err := f.dial(short, c, &pod, echoes); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("%v, want a timeout", err)
	}

	for _, conn := range held {
		_ = conn.Close()
	}
	expectNoneOpen(t, f, connCounts)
}

func TestTheWaitForOtherConnectionsHasNoTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, dialed := make(forwarder, 1), errors.New("dialed")
		f <- struct{}{}
		time.AfterFunc(time.Hour, f.releaseSlot)
		dial := func(context.Context, string, string) (net.Conn, error) { return nil, dialed }
		c, pod := Cluster{Config: &rest.Config{Host: "http://127.0.0.1", Timeout: time.Second, Dial: dial}}, podNamed("coredns")
		a := access{timeout: time.Second, dial: func(ctx context.Context, pod *corev1.Pod, port int) (net.Conn, error) {
			return f.dial(ctx, c, pod, port)
		}}
		if _, err := a.port(&pod, echoes)(t.Context()); !errors.Is(err, dialed) {
			t.Errorf("%v, want an attempt to connect", err)
		}
	})
}

// expectNoneOpen waits up to five seconds for all connections to close. A forwarder is a channel with one element for each open one.
func expectNoneOpen(t *testing.T, usedSlots forwarder, c *connCounts) {
	t.Helper()
	for range 100 {
		if len(usedSlots) == 0 && c.open.Load() == 0 {
			return
		}
		time.Sleep(50 * time.Millisecond)
	}
	t.Errorf("%d slots are in use, and %d connections open; want none", len(usedSlots), c.open.Load())
}
