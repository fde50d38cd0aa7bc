// Package pages connects a command to the web pages of a running webhook.
package pages

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"os"

	"k8s.io/client-go/rest"

	"github.com/spokedns/spokedns/program"
	"github.com/spokedns/spokedns/webhook/internal/command/internal/pod"
	"github.com/spokedns/spokedns/webhook/page"
)

// Connection has the flags that say where the webhook is.
type Connection struct {
	Listen string `name:"pages-listen" env:"PAGES_LISTEN" hidden:""` // in a pod of the chart
	URL    string `name:"url" env:"-" placeholder:"URL" help:"Address of the webhook's pages. Default: the pod of the chart, unless no Kubernetes flag is given and a webhook responds at http://127.0.0.1:8080."`

	Plugin bool `env:"-" hidden:""` // started by kubectl, so it connects through the API server

	program.Kubernetes
	Namespace string `short:"n" env:"-" placeholder:"NAME" group:"Kubernetes" help:"Namespace of the webhook. Default: default, or the only one that has a webhook."`
	Pod       string `env:"-" placeholder:"NAME" group:"Kubernetes" help:"Its pod. Default: the pod of the chart."`
	Service   string `env:"-" placeholder:"NAME" group:"Kubernetes" help:"Its Service, instead of a pod."`
	Port      int    `env:"-" placeholder:"PORT" default:"8080" group:"Kubernetes" help:"Port of its pages."`

	userAgent string
}

// Locate decides how the webhook is reached, and returns its pod, or nil. If the pod cannot be found, Connect reports that.
func (c *Connection) Locate(ctx context.Context, version string) *pod.Pod {
	c.userAgent = "spokedns-webhook/" + version
	if !c.Plugin && c.isOnlyInCluster(ctx) {
		c.Plugin = true // connect through the API server, as if kubectl had started the command
	}
	found, _ := c.FindPod(ctx)
	return found
}

// API returns the configuration of a client for the API server.
func (c *Connection) API() (*rest.Config, error) { return c.Config(c.userAgent) }

// throughAPI reports whether to connect to the webhook through the API server. In a pod of the webhook, that needs --kubeconfig.
func (c *Connection) throughAPI() bool {
	if c.URL != "" {
		return false
	}
	if c.Plugin || c.Kubeconfig != "" {
		return true
	}
	inPod := os.Getenv("KUBERNETES_SERVICE_HOST") != ""
	hasKubernetesFlag := c.Context != "" || c.Namespace != "" || c.Pod != "" || c.Service != ""
	return hasKubernetesFlag && !inPod
}

// localAddress is that of the pages in a pod, or with kubectl port-forward.
const localAddress = "127.0.0.1:8080"

// isOnlyInCluster reports whether no flag names the webhook, none runs on this computer, and the user has a kubeconfig.
func (c *Connection) isOnlyInCluster(ctx context.Context) bool {
	if c.URL != "" || c.Listen != "" || c.throughAPI() || os.Getenv("KUBERNETES_SERVICE_HOST") != "" {
		return false
	}
	if _, err := c.API(); err != nil {
		return false
	}
	var local page.Names
	client := Client{&http.Client{}, &url.URL{Scheme: "http", Host: localAddress}}
	_, err := client.Get(ctx, &local, url.Values{"limit": {"1"}}, "names")
	isWebhook := err == nil && len(local.Health.Backends) > 0 // another program may have the port
	return !isWebhook
}

// Connect returns a client for the webhook's pages. Locate must have been called.
func (c *Connection) Connect(ctx context.Context) (*Client, error) {
	if c.throughAPI() {
		return c.connectThroughAPI(ctx)
	}
	given := cmp.Or(c.URL, "http://"+cmp.Or(c.Listen, localAddress))
	base, err := url.Parse(given)
	if err != nil || base.Host == "" || !isHTTP(base) {
		return nil, fmt.Errorf("--url: %q: must be an address like http://127.0.0.1:8080", given)
	}
	return &Client{&http.Client{}, base}, nil
}

// connectThroughAPI returns a client for the API server's proxy to the webhook's Service or pod.
func (c *Connection) connectThroughAPI(ctx context.Context) (*Client, error) {
	cfg, err := c.API()
	if err != nil {
		return nil, err
	}
	client, err := rest.HTTPClientFor(cfg)
	if err != nil {
		return nil, err
	}
	server, _, err := rest.DefaultServerUrlFor(cfg)
	if err != nil {
		return nil, err
	}

	resource, name := "services", c.Service
	if name == "" {
		resource, name = "pods", c.Pod
	}
	namespace := cmp.Or(c.Namespace, "default")
	webhookPod, err := c.FindPod(ctx)
	if err != nil {
		return nil, err
	}
	if webhookPod != nil {
		namespace, name = webhookPod.Namespace, webhookPod.Name
	}
	return &Client{client, server.JoinPath("api", "v1", "namespaces", namespace, resource, fmt.Sprintf("%s:%d", name, c.Port), "proxy")}, nil
}

func isHTTP(u *url.URL) bool { return u.Scheme == "http" || u.Scheme == "https" }

// FindPod returns the pod to connect to. It is nil if flags name a Service, or a pod that cannot be listed.
func (c *Connection) FindPod(ctx context.Context) (webhookPod *pod.Pod, err error) {
	if c.throughAPI() && c.Service == "" {
		webhookPod, err = pod.Find(ctx, c.Kubernetes, c.userAgent, c.Namespace, c.Pod)
		if c.Pod != "" {
			err = nil // a named pod can be reached without the permission to list pods
		}
	}
	return webhookPod, err
}
