package backends_test

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"math"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/e2e/stack/cloudflaretest"
)

var results = flag.String("results", "", "a directory for the figures of the benchmark")

const (
	largeZone = "example.org"
	// largePages is what the chart gives the provider.
	largePages = "--cloudflare-dns-records-per-page=5000"
)

// cloudflareAccount has one zone.
type cloudflareAccount struct {
	*testing.T
	*cloudflaretest.Server
	source *stack.Connector
}

// newFreeCloudflareAccount returns an account with an empty zone.
func newFreeCloudflareAccount(t *testing.T) *cloudflareAccount {
	t.Helper()
	a := &cloudflareAccount{T: t, Server: cloudflaretest.New(largeZone), source: stack.NewConnector(t)}
	server := httptest.NewServer(a)
	t.Cleanup(server.Close)
	t.Setenv("CLOUDFLARE_BASE_URL", server.URL+"/")
	t.Setenv("CF_API_TOKEN", cloudflaretest.Token)
	return a
}

// newCloudflareAccount returns an account with 4,000 records. With the provider's default pages, a listing takes longer than the backend's
// timeout.
func newCloudflareAccount(t *testing.T) *cloudflareAccount {
	t.Helper()
	a := newFreeCloudflareAccount(t)
	a.Plan = math.MaxInt // only the Enterprise plan allows so many
	a.Delay = 300 * time.Millisecond
	var records []cloudflaretest.Record
	for i := range 4000 {
		records = append(records, cloudflaretest.Record{Name: fmt.Sprintf("old%d.%s", i, largeZone), Type: "A", Content: "198.51.100.1", TTL: 1})
	}
	a.must(a.Add(largeZone, records...))
	return a
}

func (a *cloudflareAccount) must(err error) {
	a.Helper()
	if err != nil {
		a.Fatal(err)
	}
}

func (a *cloudflareAccount) request(label string) {
	a.source.Serve(append(a.source.Endpoints(), endpoint.NewEndpoint(label+"."+largeZone, "A", "203.0.113.1"))...)
}

// await returns when the zone has a name.
func (a *cloudflareAccount) await(label string) time.Time {
	a.Helper()
	a.must(stack.Eventually(a.Context(), 3*time.Minute, func(context.Context) error {
		if !slices.ContainsFunc(a.Records(largeZone), func(r cloudflaretest.Record) bool { return r.Name == label+"."+largeZone }) {
			return fmt.Errorf("%s is missing after %d calls", label, a.Calls())
		}
		return nil
	}))
	return time.Now()
}

// startWebhook starts the provider, the webhook and external-dns. The returned function waits until they have finished their changes.
func (a *cloudflareAccount) startWebhook(providerFlags ...string) (awaitIdle func()) {
	a.Helper()
	s := stack.ForTest(a.T)
	args := append([]string{"--provider=cloudflare", "--webhook-provider-write-timeout=300s"}, providerFlags...)
	_, err := s.WebhookServer(a.Context(), stack.WebhookServerConfig{Args: args})
	a.must(err)
	config := "views: [{name: public, zones: [" + largeZone + "], backend: {chain: {provider: cloudflare}}, rules: [{action: keep}]}]"
	webhook, err := s.Webhook(a.Context(), stack.WebhookConfig{ConfigYAML: config, Unready: true, Args: []string{"--no-kubernetes"}})
	a.must(err)
	c := a.source.ExternalDNS()
	c.WebhookURL = webhook.API
	externalDNS, err := s.ExternalDNS(a.Context(), c)
	a.must(err)
	return func() {
		a.Helper()
		before, err := externalDNS.Loops(a.Context())
		a.must(err)
		a.must(stack.Eventually(a.Context(), 3*time.Minute, func(ctx context.Context) error {
			now, err := externalDNS.Loops(ctx)
			if err == nil && now.Idle < before.Idle+2 {
				err = fmt.Errorf("external-dns is not idle: %+v", now)
			}
			return err
		}))
	}
}

func TestANewNameInALargeZoneAtCloudflare(t *testing.T) {
	var figures struct {
		PeerRequests, Requests int
		Ready, NewName         time.Duration
	}
	peer := newCloudflareAccount(t)
	peer.request("first")
	c := peer.source.ExternalDNS()
	c.Provider, c.Interval = []string{"--provider=cloudflare"}, time.Hour
	_, err := stack.ForTest(t).ExternalDNS(t.Context(), c)
	peer.must(err)
	peer.await("first")
	figures.PeerRequests = peer.Calls()

	ours := newCloudflareAccount(t)
	ours.request("first")
	awaitIdle := ours.startWebhook(largePages)
	began := time.Now()
	figures.Ready = ours.await("first").Sub(began)
	awaitIdle()
	began, before := time.Now(), ours.Calls()
	ours.request("second")
	figures.NewName = ours.await("second").Sub(began)
	awaitIdle()
	figures.Requests = ours.Calls() - before

	// The provider ends each list of zones or records with an empty page. It also needs both lists for its write.
	const perListing, perWrite = 4, 5
	if figures.Requests > perListing+perWrite+perListing || figures.Requests > figures.PeerRequests {
		t.Errorf("%+v, want one write, with a listing before and after it", figures)
	}
	if *results != "" {
		text, err := json.Marshal(figures)
		ours.must(err)
		ours.must(os.WriteFile(filepath.Join(*results, "cloudflare.json"), text, 0o600))
	}
}

func TestAProviderWhoseListingExceedsTheTimeoutPublishes(t *testing.T) {
	a := newCloudflareAccount(t)
	a.request("first")
	awaitIdle := a.startWebhook()
	a.await("first")
	awaitIdle()
	const perListing, listings = 44, 4 // at the start, before the write, for the write, and after it
	if calls := a.Calls(); calls > listings*perListing {
		t.Errorf("%d calls, want no repeated listing", calls)
	}
}

func TestNamesInAFullZoneAtCloudflareFollowTheirAddress(t *testing.T) {
	a := newFreeCloudflareAccount(t)
	publishedAt := func(address string) (names []string) {
		var endpoints []*endpoint.Endpoint
		for i := range 1000 {
			endpoints = append(endpoints, endpoint.NewEndpoint(fmt.Sprintf("app%d.%s", i, largeZone), "A", address))
		}
		a.source.Serve(endpoints...)
		a.must(stack.Eventually(t.Context(), 3*time.Minute, func(context.Context) error {
			names = nil
			records := a.Records(largeZone)
			for _, r := range records {
				if r.Content == address {
					names = append(names, r.Name)
				}
			}
			if len(names) != cloudflaretest.FreePlan/2 || len(records) != cloudflaretest.FreePlan {
				return fmt.Errorf("%d of %d records have the address %s", len(names), len(records), address)
			}
			return nil
		}))
		slices.Sort(names)
		return names
	}
	a.startWebhook(largePages)
	if before, after := publishedAt("203.0.113.1"), publishedAt("203.0.113.2"); !slices.Equal(before, after) {
		t.Errorf("these names are published: %v, want %v", after, before)
	}
	if calls := a.Calls(); calls > 600 {
		t.Errorf("%d calls, want half of the 1,200 to be left", calls)
	}
}
