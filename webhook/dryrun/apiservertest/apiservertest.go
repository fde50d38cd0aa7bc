// Package apiservertest is the API server for tests that list and watch objects. It adds faults to manifest.Server. It uses no network, so
// it also works in a synctest bubble.
package apiservertest

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/rest"

	"github.com/spokedns/spokedns/webhook/dryrun/manifest"
)

// Fault is how new requests fail. With the zero value, they succeed.
type Fault struct {
	Status int  // All responses have this status.
	Down   bool // Connections are refused.
	Silent bool // Requests wait until another fault is set.
}

// Server is an API server whose objects and faults a test controls.
type Server struct {
	t      testing.TB
	kinds  *manifest.Objects
	server *manifest.Server

	mu           sync.Mutex
	objects      []*unstructured.Unstructured
	fault        Fault
	faultChanged chan struct{}
	watches      []io.Closer
	reads        int
}

// New returns a server with objects in JSON. It has ConfigMaps, and all kinds that the webhook reads for names.
func New(t testing.TB, objects ...string) *Server {
	t.Helper()
	kinds := manifest.None(schema.GroupVersionKind{Version: "v1", Kind: "ConfigMap"})
	s := &Server{t: t, kinds: kinds, server: manifest.NewServer(kinds), faultChanged: make(chan struct{})}
	for _, object := range objects {
		s.Apply(object)
	}
	return s
}

// Config returns the configuration of clients.
func (s *Server) Config() *rest.Config {
	config := s.server.Config()
	config.Transport = s
	return config
}

// Apply creates or replaces an object, which is given in JSON.
func (s *Server) Apply(object string) {
	s.t.Helper()
	u := s.parse(object)
	s.replace(u, u)
}

// Delete deletes the object that has the same kind, namespace and name.
func (s *Server) Delete(object string) {
	s.t.Helper()
	s.replace(s.parse(object))
}

func (s *Server) parse(object string) *unstructured.Unstructured {
	s.t.Helper()
	u := &unstructured.Unstructured{}
	if err := u.UnmarshalJSON([]byte(object)); err != nil {
		s.t.Fatalf("%v in %s", err, object)
	}
	return u
}

func (s *Server) replace(old *unstructured.Unstructured, with ...*unstructured.Unstructured) {
	s.mu.Lock()
	defer s.mu.Unlock()
	isOld := func(u *unstructured.Unstructured) bool {
		return u.GroupVersionKind() == old.GroupVersionKind() && u.GetNamespace() == old.GetNamespace() && u.GetName() == old.GetName()
	}
	s.objects = append(slices.DeleteFunc(s.objects, isOld), with...)
	s.server.Replace(s.kinds.With(s.objects))
}

// Fail interrupts the open watches, and lets new requests fail.
func (s *Server) Fail(fault Fault) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.fault = fault
	close(s.faultChanged)
	s.faultChanged = make(chan struct{})
	for _, watch := range s.watches {
		_ = watch.Close()
	}
	s.watches = nil
}

// Recover ends a fault.
func (s *Server) Recover() { s.Fail(Fault{}) }

// Reads returns how many requests other than watches were answered without a fault.
func (s *Server) Reads() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.reads
}

// RoundTrip implements http.RoundTripper.
func (s *Server) RoundTrip(r *http.Request) (*http.Response, error) {
	s.mu.Lock()
	for s.fault.Silent {
		changed := s.faultChanged
		s.mu.Unlock()
		select {
		case <-changed:
		case <-r.Context().Done():
			return nil, r.Context().Err()
		}
		s.mu.Lock()
	}
	defer s.mu.Unlock()

	if s.fault.Down {
		return nil, errors.New("connection refused")
	}
	if code := s.fault.Status; code != 0 {
		status := strings.NewReader(fmt.Sprintf(`{"kind":"Status","message":"status %d","code":%d}`, code, code))
		return &http.Response{StatusCode: code, Header: http.Header{"Content-Type": {"application/json"}}, Body: io.NopCloser(status)}, nil
	}
	response, err := s.server.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	if r.URL.Query().Has("watch") {
		s.watches = append(s.watches, response.Body)
	} else {
		s.reads++
	}
	return response, nil
}
