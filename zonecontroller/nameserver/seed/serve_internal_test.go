package seed

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"syscall"
	"testing"
	"time"
)

// failingListener is a listener whose first calls of Accept fail.
type failingListener struct {
	net.Listener
	failures []error
}

func (s *failingListener) Accept() (net.Conn, error) {
	if len(s.failures) == 0 {
		return s.Listener.Accept()
	}
	err := s.failures[0]
	s.failures = s.failures[1:]
	return nil, err
}

// serving starts a server whose listener first returns these errors.
func serving(t *testing.T, failures ...error) (*Server, <-chan error) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	s, err := New(ctx, Config{Listen: "127.0.0.1:0", Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	s.tcp = &failingListener{s.tcp, failures}
	done, ended := make(chan error, 1), make(chan struct{})
	go func() {
		defer close(ended)
		done <- s.Serve(ctx)
	}()
	t.Cleanup(func() {
		cancel()
		<-ended
	})
	return s, done
}

func TestServeEndsWithItsListener(t *testing.T) {
	_, done := serving(t, net.ErrClosed)
	select {
	case err := <-done:
		if !errors.Is(err, net.ErrClosed) {
			t.Errorf("got %v", err)
		}
	case <-time.After(30 * time.Second):
		t.Fatal("Serve has not returned")
	}
}

func TestServeContinuesAfterTemporaryErrors(t *testing.T) {
	tooManyFiles := &net.OpError{Op: "accept", Err: syscall.EMFILE}
	s, _ := serving(t, tooManyFiles, tooManyFiles, &net.OpError{Op: "accept", Err: syscall.ECONNABORTED})
	conn, err := net.Dial("tcp", s.Address())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(30 * time.Second))
	if _, err := conn.Write([]byte{0, 1, 0}); err != nil { // not a message: the server closes the connection
		t.Fatal(err)
	}
	var timeout net.Error
	if _, err := conn.Read(make([]byte, 1)); errors.As(err, &timeout) && timeout.Timeout() {
		t.Error("the server does not respond any more")
	}
}
