package follow_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"

	"github.com/spokedns/spokedns/listwatch"
	"github.com/spokedns/spokedns/webhook/zonesource"
	"github.com/spokedns/spokedns/webhook/zonesource/follow"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// server is an http.RoundTripper that simulates an API server with DNSZones.
type server struct {
	mu     sync.Mutex
	fault  fault
	zones  []v1alpha1.DNSZone
	events chan string   // lines of the watch
	cut    chan struct{} // closing it ends the watch
}

// fault is how a server fails. With the zero value, the server works.
type fault struct {
	code int  // the status of every response; 0 means 200
	down bool // connections are refused
}

func newServer(zones ...v1alpha1.DNSZone) *server {
	return &server{zones: zones, events: make(chan string), cut: make(chan struct{})}
}

func (s *server) RoundTrip(r *http.Request) (*http.Response, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	answer := func(code int, body io.ReadCloser) (*http.Response, error) {
		return &http.Response{StatusCode: code, Header: http.Header{"Content-Type": {"application/json"}}, Body: body}, nil
	}

	switch {
	case s.fault.down:
		return nil, fmt.Errorf("connection refused")
	case s.fault.code != 0:
		status := fmt.Sprintf(`{"message":"status %d","code":%d}`, s.fault.code, s.fault.code)
		return answer(s.fault.code, io.NopCloser(strings.NewReader(status)))
	case r.URL.Path != "/apis/dns.spokedns.io/v1alpha1/dnszones":
		return answer(http.StatusNotFound, io.NopCloser(strings.NewReader("")))
	case r.URL.Query().Get("watch") == "":
		list, err := json.Marshal(v1alpha1.DNSZoneList{ListMeta: metav1.ListMeta{ResourceVersion: "7"}, Items: s.zones})
		return &http.Response{
			StatusCode: http.StatusOK,
			Header:     http.Header{"Content-Type": {"application/json"}},
			Body:       io.NopCloser(strings.NewReader(string(list))),
		}, err
	}
	body, stream := io.Pipe()
	cut := s.cut
	go func() {
		for {
			select {
			case line := <-s.events:
				_, _ = io.WriteString(stream, line)
			case <-cut:
				_ = stream.CloseWithError(io.ErrUnexpectedEOF)
				return
			case <-r.Context().Done():
				_ = stream.CloseWithError(r.Context().Err())
				return
			}
		}
	}()
	return answer(http.StatusOK, body)
}

func (s *server) set(f fault) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.fault = f
}

// disconnect ends the current watch. New watches can still be opened.
func (s *server) disconnect() {
	s.mu.Lock()
	defer s.mu.Unlock()
	close(s.cut)
	s.cut = make(chan struct{})
}

func (s *server) sendEvent(t *testing.T, kind string, z v1alpha1.DNSZone) {
	t.Helper()
	z.ResourceVersion = "8"
	line, err := json.Marshal(map[string]any{"type": kind, "object": z})
	if err != nil {
		t.Fatal(err)
	}
	s.events <- string(line)
	synctest.Wait()
}

func zone(name string) v1alpha1.DNSZone {
	return v1alpha1.DNSZone{
		ObjectMeta: metav1.ObjectMeta{
			Name:              name,
			Namespace:         "dns",
			Labels:            map[string]string{"team": "shop"},
			CreationTimestamp: metav1.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC),
		},
		Spec: v1alpha1.DNSZoneSpec{ZoneName: name + ".test"},
	}
}

// startSource runs a Source until the test ends. It must be called in a synctest bubble.
func startSource(t *testing.T, s *server) *follow.Source {
	t.Helper()
	source, err := follow.New(&rest.Config{Host: "http://server", Transport: s}, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() {
		source.Run(ctx)
		close(done)
	}()
	t.Cleanup(func() {
		cancel()
		<-done
	})
	return source
}

// TestObjects checks that the Source decodes DNSZones that were encoded with the types of the zonecontroller.
func TestObjects(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		one := zone("one")
		s := newServer(one)
		s.mu.Lock() // so that the server does not respond yet
		source := startSource(t, s)
		if _, err := source.Objects(); err == nil || !strings.Contains(err.Error(), "not been read yet") {
			t.Errorf("before anything was read: %v", err)
		}

		s.mu.Unlock()
		want := zonesource.Object{
			Namespace: "dns", Name: "one", Labels: map[string]string{"team": "shop"},
			Created: time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC), Zone: "one.test",
		}
		expect := func(label string, want ...zonesource.Object) {
			t.Helper()
			synctest.Wait()
			got, err := source.Objects()
			if err != nil {
				t.Errorf("%s: %v", label, err)
			}
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("%s: %s", label, diff)
			}
		}

		expect("listed", want)

		one.Status.Conditions = []metav1.Condition{
			{Type: "Accepted", Status: "True"},
			{Type: "Ready", Status: "False", Message: "1 of 2 servers serve it"},
		}
		s.sendEvent(t, "MODIFIED", one)
		want.Message = "1 of 2 servers serve it"
		expect("not ready", want)

		one.Status.Conditions[1] = metav1.Condition{Type: "Ready", Status: "True", Message: "2 of 2"}
		s.sendEvent(t, "MODIFIED", one)
		want.Ready, want.Message = true, "2 of 2"
		expect("ready", want)

		one.DeletionTimestamp = &metav1.Time{Time: time.Now()}
		s.sendEvent(t, "MODIFIED", one)
		want.Leaving = true
		expect("being deleted", want)

		s.sendEvent(t, "DELETED", one)
		expect("gone")
	})
}

func TestObjectsExplainsWhyZonesAreUnknown(t *testing.T) {
	for label, row := range map[string]struct {
		code int
		down bool
		want string
	}{
		"no CRD":       {code: http.StatusNotFound, want: "the API server has no CRD of DNSZones; install it with kubectl"},
		"forbidden":    {code: http.StatusForbidden, want: "status 403 (needed: get, list and watch of dnszones.dns.spokedns.io)"},
		"unauthorized": {code: http.StatusUnauthorized, want: "status 401 (needed"},
		"broken":       {code: http.StatusInternalServerError, want: "cannot be read: status 500"},
		"no answer":    {down: true, want: "connection refused"},
	} {
		t.Run(label, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newServer(zone("one"))
				s.set(fault{code: row.code, down: row.down})
				source := startSource(t, s)
				unknown := func(when string) {
					t.Helper()
					if _, err := source.Objects(); err == nil || !strings.Contains(err.Error(), row.want) {
						t.Errorf("%s: %v, want %q", when, err, row.want)
					}
				}
				known := func(when string) {
					t.Helper()
					if got, err := source.Objects(); err != nil || len(got) != 1 {
						t.Errorf("%s: %v: %v", when, got, err)
					}
				}
				time.Sleep(time.Second)
				unknown("at first")
				s.set(fault{})
				time.Sleep(2 * listwatch.LastRetry)
				known("recovered")
				s.set(fault{code: row.code, down: row.down})
				s.disconnect()
				if row.down || row.code >= http.StatusInternalServerError {
					time.Sleep(listwatch.Patience / 2)
					known("shortly after the connection was lost")
				}
				time.Sleep(listwatch.Patience + 2*listwatch.LastRetry)
				unknown("lost")
				s.set(fault{})
				time.Sleep(2 * listwatch.LastRetry)
				known("recovered again")
			})
		})
	}
}

// An API server that has just started can deny requests until it has loaded its roles and keys.
func TestZonesStayKnownDuringABriefDenial(t *testing.T) {
	for _, code := range []int{http.StatusForbidden, http.StatusUnauthorized} {
		t.Run(http.StatusText(code), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newServer(zone("one"))
				source := startSource(t, s)
				time.Sleep(time.Minute)

				s.set(fault{code: code})
				s.disconnect()
				time.Sleep(listwatch.Patience / 2)
				if got, err := source.Objects(); err != nil || len(got) != 1 {
					t.Errorf("got %v, %v; want the zone that was read before", got, err)
				}
			})
		})
	}
}
