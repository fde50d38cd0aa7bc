package pihole

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/spokedns/spokedns/webhook/command/pihole/piholetest"
)

// served is the command in front of a Pi-hole.
type served struct {
	*testing.T
	url  string
	stop func()
}

func newServed(t *testing.T, pihole http.Handler) served {
	t.Helper()
	server := httptest.NewServer(pihole)
	t.Cleanup(server.Close)
	t.Setenv("EXTERNAL_DNS_PIHOLE_PASSWORD", piholetest.Password)
	_, config, err := parse([]string{"--listen=127.0.0.1:1", "--pihole-server", server.URL + "/", "--pihole-api-version=6",
		"--domain-filter=example.org"})
	if err != nil {
		t.Fatal(err)
	}
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	result := make(chan error)
	go func() { result <- serve(ctx, listener, config, slog.New(slog.DiscardHandler)) }()
	stop := sync.OnceFunc(func() {
		cancel()
		if err := <-result; err != nil {
			t.Error(err)
		}
	})
	t.Cleanup(stop)
	return served{t, "http://" + listener.Addr().String(), stop}
}

// expect sends a request, and checks the status and parts of the response.
func (s served) expect(method, path, body string, wantStatus int, want ...string) {
	s.Helper()
	request, err := http.NewRequestWithContext(s.Context(), method, s.url+path, strings.NewReader(body))
	if err != nil {
		s.Fatal(err)
	}
	r, err := http.DefaultClient.Do(request)
	if err != nil {
		s.Fatal(err)
	}
	defer r.Body.Close()
	got, _ := io.ReadAll(r.Body)
	if r.StatusCode != wantStatus || slices.ContainsFunc(want, func(part string) bool { return !strings.Contains(string(got), part) }) {
		s.Errorf("%s %s %s: got %d %s, want %d with %q", method, path, body, r.StatusCode, got, wantStatus, want)
	}
}

func address(name, value string) string {
	return `{"dnsName":"` + name + `","targets":["` + value + `"],"recordType":"A"`
}

func TestOutagesNeedNoRestartAndLeaveNoSession(t *testing.T) {
	pihole := piholetest.New()
	pihole.SetDown(true)
	s := newServed(t, pihole)
	s.expect("GET", "/", "", http.StatusOK)
	s.expect("GET", "/records", "", http.StatusInternalServerError)

	pihole.SetDown(false)
	s.expect("POST", "/records", `{"create":[`+address("a.example.org", "10.0.0.1")+`},`+address("a.example.net", "10.0.0.1")+`}]}`,
		http.StatusNoContent)
	pihole.SetDown(false) // ends the session
	for range 20 {
		s.expect("GET", "/records", "", http.StatusOK, address("a.example.org", "10.0.0.1"))
	}
	if got := pihole.Lines(); len(got) != 1 || pihole.Sessions() != 1 {
		t.Errorf("got the lines %q and %d sessions, want one of each", got, pihole.Sessions())
	}
	s.stop()
	if pihole.Sessions() != 0 {
		t.Error("the session is still open")
	}
}

func TestALineWithSeveralNamesIsListedAndNeverChanged(t *testing.T) {
	pihole := piholetest.New()
	pihole.Add(piholetest.Hosts, "10.0.0.5\tnas  nas.example.org # storage", "# nothing", "10.0.0.5 Upper.example.org")
	pihole.Add(piholetest.Aliases, "a.example.org,b.example.org,nas.example.org,60", "c.example.org,nas.example.org", "")
	before := pihole.Lines()
	s := newServed(t, pihole)
	s.expect("GET", "/records", "", http.StatusOK, address("nas.example.org", "10.0.0.5"),
		`"a.example.org","targets":["nas.example.org"],"recordType":"CNAME","recordTTL":60`, `"b.example.org","targets":["nas.example.org"]`,
		`"c.example.org","targets":["nas.example.org"]`)
	for _, name := range []string{"nas.example.org", "upper.example.org"} {
		s.expect("POST", "/records", `{"updateOld":[`+address(name, "10.0.0.5")+`}],"updateNew":[`+address(name, "10.0.0.6")+`}]}`,
			http.StatusInternalServerError)
	}
	s.expect("POST", "/records", `{"delete":[`+address("gone.example.org", "10.0.0.5")+`}]}`, http.StatusNoContent)
	if diff := cmp.Diff(before, pihole.Lines()); diff != "" {
		t.Error(diff)
	}
}

func TestTheResponseOfAnotherServerIsNoEmptyList(t *testing.T) {
	for body, status := range map[string]int{"{}": http.StatusOK, "<html>": http.StatusOK, "not found": http.StatusNotFound} {
		s := newServed(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { http.Error(w, body, status) }))
		s.expect("GET", "/records", "", http.StatusInternalServerError)
	}
}

type roundTripper func(*http.Request) (*http.Response, error)

func (f roundTripper) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

// sessionWith returns a session whose requests reach a fake without a network, unless fault returns an error.
func sessionWith(password string, fault func(*http.Request) error) *session {
	s, pihole := newSession("http://pihole.test", password, false), piholetest.New()
	s.client.Transport = roundTripper(func(r *http.Request) (*http.Response, error) {
		if err := fault(r); err != nil {
			return nil, err
		}
		w := httptest.NewRecorder()
		pihole.ServeHTTP(w, r)
		return w.Result(), nil
	})
	return s
}

func TestAWrongPasswordIsExplainedAndTriedOnce(t *testing.T) {
	for password, want := range map[string]string{"wrong": "password incorrect", "": "EXTERNAL_DNS_PIHOLE_PASSWORD"} {
		requests := 0
		s := sessionWith(password, func(*http.Request) error { requests++; return nil })
		if _, err := s.call(t.Context(), "GET", "/api/config/dns/hosts"); err == nil || !strings.Contains(err.Error(), want) || requests > 2 {
			t.Errorf("password %q: got %v after %d requests, want %q", password, err, requests, want)
		}
	}
}

func TestACallToAPiholeThatHangsEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := sessionWith(piholetest.Password, func(r *http.Request) error {
			<-r.Context().Done()
			return r.Context().Err()
		})
		if _, err := s.call(t.Context(), "GET", "/api/config/dns/hosts"); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %v, want a timeout", err)
		}
	})
}

func TestOnlyTheRestartAfterAChangeIsAwaited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var downUntil time.Time
		s := sessionWith(piholetest.Password, func(*http.Request) error {
			if time.Now().Before(downUntil) {
				return io.EOF
			}
			return nil
		})
		for _, line := range []string{"a,nas", "b,nas"} {
			if r, err := s.call(t.Context(), "PUT", "/api/config/dns/cnameRecords/"+line); err != nil || r.status != http.StatusCreated {
				t.Errorf("%s: got %d, %v", line, r.status, err)
			}
			downUntil = time.Now().Add(5 * time.Second)
		}
		time.Sleep(time.Hour)
		downUntil = time.Now().Add(5 * time.Second)
		if _, err := s.call(t.Context(), "GET", "/api/config/dns/hosts"); !errors.Is(err, io.EOF) {
			t.Errorf("got %v, want the outage", err)
		}
	})
}

func TestWrongFlagsAreRefused(t *testing.T) {
	const listen, server = "--listen=127.0.0.1:0 ", "--pihole-server=http://127.0.0.1:1 "
	for args, want := range map[string]string{
		server:                             "--listen",
		server + "--listen=0.0.0.0:8886":   "must be a loopback address",
		listen:                             "--pihole-server",
		listen + "--pihole-server=pi.hole": "--pihole-server",
		listen + server + "--pihole-api-version=5": "must be 6",
		listen + server + "--pihole-sever=a":       "pihole-sever",
	} {
		if err := Run(t.Context(), strings.Fields(args), io.Discard, io.Discard); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", args, err, want)
		}
	}
}
