package webhook_test

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/e2e/stack"
)

// outage describes a server, and how to begin and end its outage.
type outage struct {
	address, backend string
	begin            func()
	end              func() error
	interval         time.Duration // between two synchronizations of external-dns
}

// startBINDForOutage starts a BIND, and returns an outage that stops it while external-dns does not synchronize.
func startBINDForOutage(t *testing.T, s *stack.Stack) (*stack.Named, outage) {
	zones := []string{"one.example", "two.example", "three.example"}
	n, err := s.Named(t.Context(), stack.NamedConfig{Zones: zones})
	if err != nil {
		t.Fatal(err)
	}
	return n, outage{
		address:  n.Addr,
		backend:  fmt.Sprintf("{rfc2136: {servers: [%q], tsig: {name: %s, secret: %q}, timeout: 2s}}", n.Addr, n.Key.Name, n.Key.Secret),
		begin:    n.Stop,
		end:      func() error { return n.Restart(t.Context()) },
		interval: time.Hour,
	}
}

// An unreachable server causes one warning within seconds, regardless of the number of views, zones and synchronizations. The status pages
// show when the outage began, and return to normal when it ends.
func TestAnOutageIsLoggedOnce(t *testing.T) {
	t.Parallel()
	program := stack.WebhookProgram(t)
	for name, start := range map[string]func(*testing.T, *stack.Stack) outage{
		"BIND stopped, frequent syncs": func(t *testing.T, s *stack.Stack) outage {
			_, o := startBINDForOutage(t, s)
			o.interval = 900 * time.Millisecond
			return o
		},
		"BIND stopped, no sync": func(t *testing.T, s *stack.Stack) outage {
			_, o := startBINDForOutage(t, s)
			return o
		},
		"BIND silent": func(t *testing.T, s *stack.Stack) outage {
			n, o := startBINDForOutage(t, s)
			o.begin = func() {
				if err := n.Freeze(); err != nil {
					t.Error(err)
				}
			}
			o.end = func() error { return n.Signal(syscall.SIGCONT) }
			return o
		},
		"etcd stopped": func(t *testing.T, s *stack.Stack) outage {
			e, err := s.Etcd(t.Context(), stack.EtcdConfig{NoSync: true})
			if err != nil {
				t.Fatal(err)
			}
			return outage{
				address:  e.Endpoint,
				backend:  fmt.Sprintf("{etcd: {endpoints: [%q], timeout: 2s}}", e.Endpoint),
				begin:    e.Stop,
				end:      func() error { return e.Restart(t.Context()) },
				interval: 900 * time.Millisecond,
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := stack.ForTest(t)
			o := start(t, s)
			config := fmt.Sprintf(`views:
- {name: a, zones: [one.example, two.example], rules: [{action: keep}], backend: %[1]s}
- {name: b, zones: [three.example], rules: [{action: keep}], backend: %[1]s}
`, o.backend)
			w, err := s.Webhook(t.Context(), stack.WebhookConfig{Program: program, Args: []string{"--no-kubernetes"}, ConfigYAML: config})
			if err != nil {
				t.Fatal(err)
			}
			o.runAndCheck(t, s, w)
		})
	}
}

// runAndCheck publishes two names, begins and ends the outage, and checks the webhook's log and status pages after each step.
func (o outage) runAndCheck(t *testing.T, s *stack.Stack, w *stack.Webhook) {
	source := stack.NewConnector(t)
	source.Serve(endpoint.NewEndpoint("www.one.example", "A", "192.0.2.1"), endpoint.NewEndpoint("www.three.example", "A", "192.0.2.1"))
	config := source.ExternalDNS()
	config.WebhookURL = w.Labelled
	config.Interval = o.interval
	if _, err := s.ExternalDNS(t.Context(), config); err != nil {
		t.Fatal(err)
	}

	awaitOccurrences := func(within time.Duration, word string, times int, read func() string) {
		t.Helper()
		if err := stack.Eventually(t.Context(), within, func(context.Context) error {
			if got := read(); strings.Count(got, word) != times {
				return fmt.Errorf("%q does not occur %d times in:\n%s", word, times, got)
			}
			return nil
		}); err != nil {
			t.Error(err)
		}
	}
	page := func(path string) func() string {
		return func() string {
			resp, err := http.Get(w.Status + path)
			if err != nil {
				return err.Error()
			}
			defer resp.Body.Close()
			text, _ := io.ReadAll(resp.Body)
			return string(text)
		}
	}
	log := func() string {
		text, _ := os.ReadFile(w.Log)
		return string(text)
	}

	const (
		zoneCount   = 3
		recordCount = 4 // two addresses and their ownership records
		immediately = 0
	)
	awaitOccurrences(20*time.Second, "msg=changed", recordCount, log)

	o.begin()
	awaitOccurrences(10*time.Second, "unreachable since", zoneCount, page("/zones"))
	awaitOccurrences(time.Second, o.address+" is unreachable since", 1, page("/readyz"))
	time.Sleep(3 * time.Second) // for more synchronizations and checks
	awaitOccurrences(immediately, "level=WARN", 1, log)
	awaitOccurrences(immediately, "level=ERROR", 0, log)

	if err := o.end(); err != nil {
		t.Fatal(err)
	}
	awaitOccurrences(10*time.Second, "published", zoneCount, page("/zones"))
	awaitOccurrences(time.Second, "unreachable", 0, page("/readyz"))
	awaitOccurrences(time.Second, "server answers again", 1, log)
}
