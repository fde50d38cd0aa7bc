package view_test

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/pkg/apis/externaldns"
	"sigs.k8s.io/external-dns/plan"
	"sigs.k8s.io/external-dns/registry/txt"

	"github.com/spokedns/spokedns/internal/sampletest"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/apicall/apicalltest"
	"github.com/spokedns/spokedns/webhook/backend/chain"
	"github.com/spokedns/spokedns/webhook/backend/chain/chaintest"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/view"
)

// chained is an external-dns with its own registry and plan, a webhook with the backend chain, and a provider behind that.
type chained struct {
	*rig
	t    *testing.T
	peer *chaintest.Peer
}

// defaultChainTimeout selects the default of chain.Config.Timeout.
const defaultChainTimeout = 0

func startChained(t *testing.T, peer *chaintest.Peer, timeout time.Duration, views ...policy.View) *chained {
	return startChainedWith(t, peer, chain.Config{Provider: "fake", Timeout: timeout}, setup{views: views})
}

func startChainedWith(t *testing.T, peer *chaintest.Peer, config chain.Config, s setup) *chained {
	listener := make(apicalltest.Pipes)
	server := &http.Server{Handler: peer, ReadHeaderTimeout: time.Minute}
	go func() { _ = server.Serve(listener) }() // Close ends Serve
	t.Cleanup(func() {
		_ = server.Close()
		time.Sleep(time.Hour) // the provider finishes its requests
	})
	peers := &chain.Peers{Dial: listener.Dial}
	change := s.change
	s.change = func(c *view.Config) {
		if c.MaxDeleteShare = 1; change != nil {
			change(c)
		}
	}
	s.wrap = func(backend.Backend) backend.Backend {
		b, err := peers.New(config, nil, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = b.Close() })
		return b
	}
	return &chained{rig: start(t, s), t: t, peer: peer}
}

// requestTime is how long the webhook works on a request of external-dns.
const requestTime = 13 * time.Second

// Records and the next three methods implement the provider for external-dns's registry.
func (c *chained) Records(ctx context.Context) ([]*endpoint.Endpoint, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTime)
	defer cancel()
	return c.Provider.Records(ctx)
}

func (c *chained) AdjustEndpoints(in []*endpoint.Endpoint) ([]*endpoint.Endpoint, error) {
	ctx, cancel := context.WithTimeout(c.t.Context(), requestTime)
	defer cancel()
	return c.Adjust(ctx, in)
}

func (c *chained) ApplyChanges(ctx context.Context, changes *plan.Changes) error {
	ctx, cancel := context.WithTimeout(ctx, requestTime)
	defer cancel()
	return c.Apply(ctx, changes)
}

func (c *chained) GetDomainFilter() endpoint.DomainFilterInterface { return &endpoint.DomainFilter{} }

// synchronize runs one synchronization, and returns the names that it planned to change.
func (c *chained) synchronize(wanted eps) (planned []string, _ error) {
	types := []string{"A", "AAAA", "CNAME", "MX"}
	registry, err := txt.New(&externaldns.Config{TXTOwnerID: "me", TXTPrefix: "%{record_type}-.", ManagedDNSRecordTypes: types}, c)
	if err != nil {
		c.t.Fatal(err)
	}
	current, err := registry.Records(c.t.Context())
	if err != nil {
		return nil, err
	}

	desired, err := registry.AdjustEndpoints(clone(wanted))
	if err != nil {
		return nil, err
	}
	changes := (&plan.Plan{
		Current: current, Desired: desired, Policies: []plan.Policy{&plan.SyncPolicy{}}, ManagedRecords: types, OwnerID: "me",
	}).Calculate().Changes
	for _, e := range slices.Concat(changes.Create, changes.UpdateNew, changes.Delete) {
		planned = append(planned, e.DNSName)
	}
	if len(planned) == 0 {
		return nil, nil
	}
	return planned, registry.ApplyChanges(c.t.Context(), changes)
}

// settle synchronizes until two plans in a row contain only invalid names. It gives up after 50 synchronizations.
func (c *chained) settle(step string, wanted eps, invalid ...string) {
	c.t.Helper()
	const (
		maxSynchronizations = 50
		neededInARow        = 2
		interval            = 10 * time.Second
	)
	isValid := func(name string) bool { return !slices.Contains(invalid, name) }
	inARow := 0
	for n := 0; inARow < neededInARow; n++ {
		planned, err := c.synchronize(wanted)
		hasPlanned := err == nil || len(planned) > 0
		done := hasPlanned && !slices.ContainsFunc(planned, isValid)
		if done {
			inARow++
		} else {
			inARow = 0
		}
		if !done && n >= maxSynchronizations {
			c.t.Fatalf("%s: synchronization %d still plans %d changes: %v", step, n+1, len(planned), err)
		}
		time.Sleep(interval)
	}
	if faults := c.peer.Faults(); faults != (chaintest.Faults{}) {
		c.t.Errorf("%s: %+v", step, faults)
	}
}

// held counts the provider's records by type and first value, and its ownership records.
func (c *chained) held() string {
	counts := map[string]int{}
	for _, e := range c.peer.Held() {
		if e.RecordType == "TXT" {
			e.Targets = []string{"owner"}
		}
		counts[e.Targets[0]]++
	}
	return fmt.Sprint(counts)
}

func numberOfManyNames() int { return sampletest.Size(1000) }

// allHeld returns what held reports if all of manyNames have an address.
func allHeld(address string) string {
	return fmt.Sprintf("map[%s:%[2]d owner:%[2]d]", address, numberOfManyNames())
}

// manyNames returns names in two zones, with a property from a misspelt annotation.
func manyNames(typ string, targets ...string) (all eps) {
	topLevelDomains := []string{"org", "net"}
	for i := range numberOfManyNames() {
		e := endpoint.NewEndpoint(fmt.Sprintf("h%03d.example.%s", i, topLevelDomains[i%2]), typ, targets...)
		all = append(all, e.WithProviderSpecific("webhook/tll", "60"))
	}
	return all
}

func twoZones() policy.View {
	return policy.View{Name: "public", Zones: []string{"example.net", "example.org"}, TTL: time.Minute}
}

// Two views with the same provider do not write at the same time.
func TestViewsShareAProvider(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		peer := chaintest.New()
		peer.NeedsListing, peer.ChangeTime = true, 10*time.Millisecond
		c := startChained(t, peer, defaultChainTimeout,
			policy.View{Name: "org", Zones: []string{"example.org"}}, policy.View{Name: "net", Zones: []string{"example.net"}})
		c.settle("publish", manyNames("A", "203.0.113.1"))
		if got, want := c.held(), allHeld("203.0.113.1"); got != want {
			t.Errorf("the provider has %s, want %s", got, want)
		}
	})
}

// A record of a type that the provider does not list is not created again in every synchronization.
func TestUnlistedTypeIsWrittenOnce(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		peer := chaintest.New()
		peer.Unlisted = "MX"
		c := startChained(t, peer, defaultChainTimeout, twoZones())
		for range 50 {
			c.settle("publish", eps{endpoint.NewEndpoint("mail.example.org", "MX", "10 mx.example.org")}, "mail.example.org")
		}
		if n := c.Explain("mail.example.org")[0]; n.State != status.Failed || !strings.Contains(n.Why, "set types") {
			t.Errorf("the name is %s: %s", n.State, n.Why)
		}
	})
}
