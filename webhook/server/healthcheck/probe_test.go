package healthcheck_test

import (
	"encoding/json"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"

	"github.com/spokedns/spokedns/webhook/policy/health"
	"github.com/spokedns/spokedns/webhook/policy/tree"
	"github.com/spokedns/spokedns/webhook/server/healthcheck"
)

const (
	anyPort  = 0
	shortTTL = time.Nanosecond // with this TTL, an address that responds is up without a delay
)

// listen opens a port on an address of the loopback network; 0: any free port.
func listen(t *testing.T, address string, port uint16) net.Listener {
	t.Helper()
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", netip.AddrPortFrom(netip.MustParseAddr(address), port).String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	return l
}

// reserve uses a port of an address without listening on it, so that all connections to it are refused. It is free again after release.
func reserve(t *testing.T, address string, port uint16, peer net.Listener) (release func()) {
	t.Helper()
	local := net.TCPAddrFromAddrPort(netip.AddrPortFrom(netip.MustParseAddr(address), port))
	conn, err := (&net.Dialer{LocalAddr: local}).DialContext(t.Context(), "tcp", peer.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	_ = conn.(*net.TCPConn).SetLinger(0) // otherwise the port would be in use for another minute
	release = func() { conn.Close() }
	t.Cleanup(release)
	return release
}

// waitUntil waits for a condition that depends on the network.
func waitUntil(t *testing.T, description string, condition func() bool) {
	t.Helper()
	deadline := time.Now().Add(30 * time.Second)
	for !condition() {
		if time.Now().After(deadline) {
			t.Fatalf("timeout: %s", description)
		}
		time.Sleep(20 * time.Millisecond)
	}
}

func healthOf(targets *healthcheck.Targets, address string, ttl time.Duration) (health.State, error) {
	r := targets.Results("hub").ByAddress[address]
	return r.State(ttl), r.Err
}

func choose(targets *healthcheck.Targets, name string, all, published []string) []string {
	results := targets.Results(name).ByAddress
	return health.Choose(all, published, func(address string) health.State { return results[address].State(shortTTL) })
}

func TestFailingAddress(t *testing.T) {
	one := listen(t, "127.0.0.2", anyPort)
	port := netip.MustParseAddrPort(one.Addr().String()).Port()
	two := listen(t, "127.0.0.3", port)
	reserve(t, "127.0.0.4", port, one)

	changes := make(chan struct{}, 100)
	targets := healthcheck.New(func() { changes <- struct{}{} })
	hub := tree.Target{
		Static: []string{"127.0.0.2", "127.0.0.3", "127.0.0.4"},
		Check:  &tree.Check{TCP: int(port), Every: 50 * time.Millisecond, Failures: 2},
	}
	if err := targets.Use(t.Context(), tree.Targets{"hub": hub, "other": {Static: []string{"127.0.0.2"}}}); err != nil {
		t.Fatal(err)
	}
	if targets.Results("hub").Settings == "" || targets.Results("other").Settings != "" {
		t.Error("want results only for the target with a health check")
	}

	state := func(address string) health.State {
		s, _ := healthOf(targets, address, shortTTL)
		return s
	}
	waitUntil(t, "both addresses are up", func() bool { return state("127.0.0.2") == health.Up && state("127.0.0.3") == health.Up })

	two.Close()
	waitUntil(t, "the closed address is down", func() bool { return state("127.0.0.3") == health.Down })
	if len(changes) == 0 {
		t.Error("the change is not reported")
	}
	if got := choose(targets, "hub", hub.Static, hub.Static); !slices.Equal(got, []string{"127.0.0.2", "127.0.0.4"}) {
		t.Errorf("got %v, want all but the failed address; one that has never responded is kept", got)
	}

	registry := prometheus.NewRegistry()
	registry.MustRegister(targets)
	if err := testutil.GatherAndCompare(registry, strings.NewReader(`
# HELP spokedns_target_address_up 1 while an address of a target passes its health check, 0 while it does not.
# TYPE spokedns_target_address_up gauge
spokedns_target_address_up{address="127.0.0.2",target="hub"} 1
spokedns_target_address_up{address="127.0.0.3",target="hub"} 0
spokedns_target_address_up{address="127.0.0.4",target="hub"} 0
`)); err != nil {
		t.Error(err)
	}

	listen(t, "127.0.0.3", port)
	waitUntil(t, "the address is up again", func() bool { return state("127.0.0.3") == health.Up })
	if err := targets.Use(t.Context(), nil); err != nil || targets.Results("hub").Settings != "" {
		t.Errorf("the removed target is still checked: %v", err)
	}
}

func TestRepeatedAddressHasOneMetric(t *testing.T) {
	port := netip.MustParseAddrPort(listen(t, "127.0.0.2", anyPort).Addr().String()).Port()
	targets := healthcheck.New(func() {})
	hub := tree.Target{Static: []string{"127.0.0.2", "127.0.0.2"}, Check: &tree.Check{TCP: int(port), Every: time.Second, Failures: 2}}
	if err := targets.Use(t.Context(), tree.Targets{"hub": hub}); err != nil {
		t.Fatal(err)
	}
	registry := prometheus.NewRegistry()
	registry.MustRegister(targets)
	if got, err := testutil.GatherAndCount(registry); got != 1 || err != nil {
		t.Errorf("got %d metrics and error %v, want one metric", got, err)
	}
}

// An https check requests its path with its own host name. It accepts any certificate and redirects, but no errors.
func TestHTTPS(t *testing.T) {
	var mu sync.Mutex
	code, requested := http.StatusFound, ""
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		requested = r.Host + r.URL.Path
		w.Header().Set("Location", "https://elsewhere.test/")
		w.WriteHeader(code)
	}))
	server.Listener = listen(t, "127.0.0.2", anyPort)
	server.StartTLS()
	defer server.Close()

	_, port, _ := net.SplitHostPort(server.Listener.Addr().String())
	portNumber := netip.MustParseAddrPort(server.Listener.Addr().String()).Port()
	other := httptest.NewUnstartedServer(http.NotFoundHandler())
	other.Listener = listen(t, "127.0.0.3", portNumber)
	other.StartTLS()
	defer other.Close()
	reserve(t, "127.0.0.4", portNumber, server.Listener)

	targets := healthcheck.New(func() {})
	err := targets.Use(t.Context(), tree.Targets{"hub": {
		Static: []string{"127.0.0.2", "127.0.0.3", "127.0.0.4"},
		Check:  &tree.Check{HTTPS: "www.example.org:" + port + "/healthz?token=hush", Every: 50 * time.Millisecond, Failures: 1},
	}})
	if err != nil {
		t.Fatal(err)
	}

	up := func() bool {
		s, _ := healthOf(targets, "127.0.0.2", shortTTL)
		return s == health.Up
	}
	waitUntil(t, "the address is up", up)
	if _, why := healthOf(targets, "127.0.0.4", shortTTL); why == nil || strings.Contains(why.Error(), "hush") {
		t.Errorf("the error of a closed port is %v, want one without the token", why)
	}

	mu.Lock()
	if requested != "www.example.org:"+port+"/healthz" {
		t.Errorf("%s was requested, want the path of the check", requested)
	}
	code = http.StatusServiceUnavailable
	mu.Unlock()
	waitUntil(t, "the status 503 is reported", func() bool {
		_, why := healthOf(targets, "127.0.0.2", shortTTL)
		return why != nil && strings.Contains(why.Error(), "503")
	})
	if !up() {
		t.Error("the address is down, although no other one responds")
	}
}

// The configuration changes while all addresses of a target are down. Their state is kept, so an added address that responds replaces them.
func TestStateIsKeptAfterReload(t *testing.T) {
	for name, change := range map[string]func(*tree.Target) (target string){
		"another address": func(hub *tree.Target) string {
			hub.Static = append(hub.Static, "127.0.0.4")
			return "hub"
		},
		"another address, slower": func(hub *tree.Target) string {
			hub.Static = append(hub.Static, "127.0.0.4")
			hub.Check.Failures = 3
			return "hub"
		},
		"another name": func(hub *tree.Target) string {
			hub.Static = append(hub.Static, "127.0.0.4")
			return "gateway"
		},
	} {
		t.Run(name, func(t *testing.T) {
			one := listen(t, "127.0.0.2", anyPort)
			port := netip.MustParseAddrPort(one.Addr().String()).Port()
			two := listen(t, "127.0.0.3", port)
			// Both addresses must fail between two checks, which is when this function runs. Otherwise the later one remains alone.
			var targets *healthcheck.Targets
			targets = healthcheck.New(func() {
				if haveBothResponded := len(targets.State()["hub"]) == 2; haveBothResponded {
					one.Close()
					two.Close()
				}
			})
			hub := tree.Target{
				Static: []string{"127.0.0.2", "127.0.0.3"},
				Check:  &tree.Check{TCP: int(port), Every: 20 * time.Millisecond, Failures: 2},
			}
			if err := targets.Use(t.Context(), tree.Targets{"hub": hub}); err != nil {
				t.Fatal(err)
			}
			both := slices.Clone(hub.Static)
			waitUntil(t, "the failure is reported", func() bool {
				results := targets.Results("hub").ByAddress
				return results[both[0]].Err != nil && results[both[1]].Err != nil
			})
			if got := choose(targets, "hub", both, both); !slices.Equal(got, both) {
				t.Errorf("got %v, want %v, because all addresses fail", got, both)
			}

			listen(t, "127.0.0.4", port)
			check := *hub.Check
			hub.Check = &check
			target := change(&hub)
			if err := targets.Use(t.Context(), tree.Targets{target: hub}); err != nil {
				t.Fatal(err)
			}
			waitUntil(t, "the added address replaces the others", func() bool {
				return slices.Equal(choose(targets, target, hub.Static, both), []string{"127.0.0.4"})
			})
		})
	}
}

// The growing delay of an unstable address is kept after a restart.
func TestStateIsKeptAfterRestart(t *testing.T) {
	one := listen(t, "127.0.0.2", anyPort)
	port := netip.MustParseAddrPort(one.Addr().String()).Port()
	release := reserve(t, "127.0.0.3", port, one)
	hub := tree.Target{
		Static: []string{"127.0.0.2", "127.0.0.3"},
		Check:  &tree.Check{TCP: int(port), Every: 20 * time.Millisecond, Failures: 1},
	}
	var before healthcheck.State
	text := `{"hub":{"127.0.0.2":{"up":true,"since":"2026-01-01T00:00:00Z"},` +
		`"127.0.0.3":{"up":false,"since":"2026-01-01T00:00:00Z","falls":3}}}`
	if err := json.Unmarshal([]byte(text), &before); err != nil {
		t.Fatal(err)
	}

	targets := healthcheck.New(func() {})
	if err := targets.Use(t.Context(), tree.Targets{"hub": hub}); err != nil {
		t.Fatal(err)
	}
	waitUntil(t, "the address has failed", func() bool {
		_, why := healthOf(targets, "127.0.0.3", 0)
		return why != nil
	})

	targets.Resume(before)
	state := func() health.State {
		s, _ := healthOf(targets, "127.0.0.3", time.Minute)
		return s
	}
	if got := state(); got != health.Down {
		t.Errorf("the address is %v after the restart, want %v", got, health.Down)
	}

	release()
	listen(t, "127.0.0.3", port)
	waitUntil(t, "the address is recovering", func() bool { return state() == health.Recovering })
	if saved, err := json.Marshal(targets.State()); err != nil || !strings.Contains(string(saved), `"falls":3`) {
		t.Errorf("the saved state is %s (%v), want the number of failures from before the restart", saved, err)
	}
}
