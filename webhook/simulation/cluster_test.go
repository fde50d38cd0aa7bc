package simulation

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"testing/synctest"
	"time"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/rest"

	"github.com/spokedns/spokedns/internal/listwatch"
	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/dryrun"
	"github.com/spokedns/spokedns/webhook/dryrun/externaldns"
	"github.com/spokedns/spokedns/webhook/dryrun/manifest"
	"github.com/spokedns/spokedns/webhook/server"
	"github.com/spokedns/spokedns/webhook/server/commandline"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/view/immediate"
)

// cluster is the API server and the external-dns of a history. All runs of the history use them, one after the other, because starting
// external-dns takes the most time.
type cluster struct {
	*history
	log         *slog.Logger
	noObjects   *manifest.Objects
	registry    ownership.Registry
	api         *apiServer
	sources     *manifest.Server // the API server as external-dns reaches it
	client      *protocolClient
	externalDNS *externaldns.ExternalDNS
	allFlags    []string // of externalDNS
	lastNetwork *network // each run has its own
	webhooks    int      // how many webhooks have started on lastNetwork

	mu       sync.Mutex
	failures []violation
}

// violation describes how a history has violated a property.
type violation struct {
	property property
	message  string
}

func (c *cluster) fail(p property, format string, args ...any) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.failures = append(c.failures, violation{p, fmt.Sprintf(format, args...)})
}

// hasLostOrLeaked reports whether the history can end early. It continues after other violations, so that they hide no loss or leak.
func (c *cluster) hasLostOrLeaked() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.ContainsFunc(c.failures, violation.isLossOrLeak)
}

// startupTime is longer than external-dns needs to start. That time varies, because it polls its informers.
const startupTime = 5 * time.Second

// newCluster starts an external-dns with the flags of a history, and further ones.
func newCluster(ctx context.Context, h *history, log *slog.Logger, flags ...string) *cluster {
	empty := manifest.None(schema.GroupVersionKind{Version: "v1", Kind: "ConfigMap"})
	c := &cluster{history: h, log: log, noObjects: empty, api: newAPIServer(empty), sources: manifest.NewServer(empty)}
	c.client, c.allFlags = &protocolClient{}, append(h.flags(), flags...)
	c.registry = ownership.New(h.file(h.Config).ExternalDNS)
	ready := time.Now().Add(startupTime)
	c.externalDNS = must(externaldns.New(ctx, c.allFlags, "", c.sources.Config(), c.client))
	time.Sleep(time.Until(ready))
	return c
}

// setWorld lets the webhook and external-dns see a world, as far as its faults allow.
func (c *cluster) setWorld(w world) { c.setObjects(w, c.manifests(w)) }

// setObjects is like setWorld, for a world with these Kubernetes objects.
func (c *cluster) setObjects(w world, objects []*unstructured.Unstructured) {
	c.api.setFaults(w.faults)
	synctest.Wait()
	c.api.Replace(c.noObjects.With(objects))
	if !w.has(externalDNSLags, apiDown) {
		c.sources.Replace(c.noObjects.With(c.forExternalDNS(objects)))
	}
	synctest.Wait()
}

// connect lets external-dns send its requests to another webhook, as after its own restart.
func (c *cluster) connect(handler func() http.Handler, latency time.Duration) {
	*c.client = protocolClient{handler: handler, latency: latency}
	if c.Installation.Labelled {
		c.client.base = "/labels"
	}
	must(c.client.Filter(true)) // the first request of external-dns; the client keeps the result
}

// synchronize is the main loop of external-dns.
func (c *cluster) synchronize(ctx context.Context, interval time.Duration) {
	for ctx.Err() == nil {
		next := time.Now().Add(interval)
		if _, err := c.externalDNS.Synchronize(ctx); err != nil {
			c.log.Debug("external-dns", "error", err)
		}
		listwatch.Wait(ctx, time.Until(next))
	}
}

// readPod implements commandline.ReadExternalDNS. The longer interval of a history stands for an external-dns that is slow.
func (c *cluster) readPod(context.Context, *rest.Config) (commandline.Predict, error) {
	flags := append(slices.Clone(c.allFlags), "--interval=1s")
	if c.Installation.Prefix == bothPrefixes {
		flags = append(flags, "--"+externaldns.LegacyPrefixFlag)
	}
	pod := &core.PodSpec{Containers: []core.Container{{Image: "external-dns:v0.24.0", Args: flags}}}
	return func(f *config.File) immediate.Prediction { return dryrun.Predict(pod, f) }, nil
}

// reuseBackends is the argument reopen of Server.Use for an ordinary reload.
const reuseBackends = false

// replica is a running webhook.
type replica struct {
	*server.Server
	handler http.Handler
	stop    func()
}

func (c *cluster) startWebhook(ctx context.Context, n *network, f *config.File, log *slog.Logger) *replica {
	if c.lastNetwork != n {
		c.lastNetwork = n
		c.webhooks = 0
	}
	c.webhooks++

	// The jitter differs between replicas, but is the same in all runs of a history, also if shrinking removes objects.
	ctx = sleep.WithSeed(ctx, fmt.Sprint(compact(c.Installation), c.webhooks))
	ctx, cancel := context.WithCancel(ctx)
	r := &replica{Server: must(server.New(&commandline.Invocation{ReadExternalDNS: c.readPod}, f, c.api.config(), log, new(slog.LevelVar)))}
	handler, stop, err := r.StartOn(ctx, n.forWebhook(), f)
	r.handler = must(handler, err)
	r.stop = func() {
		cancel()
		stop()
	}

	if f.Server.Lease != "" { // a replica whose own external-dns has never called waits longer before it becomes the leader
		handler.ServeHTTP(httptest.NewRecorder(), httptest.NewRequestWithContext(ctx, http.MethodHead, "/records", nil))
	}
	return r
}

// explain returns the state of a host in the view on a server.
func (r *replica) explain(c configuration, server int, host string) status.Name {
	for _, n := range r.Judge().Explain(host) {
		for _, v := range c.Views {
			if v.Server == server && v.Name == n.View {
				return n
			}
		}
	}
	return status.Name{}
}
