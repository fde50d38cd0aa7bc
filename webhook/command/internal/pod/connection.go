package pod

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"os"

	"k8s.io/client-go/rest"

	"github.com/spokedns/spokedns/internal/kubectl"
	"github.com/spokedns/spokedns/internal/program"
	"github.com/spokedns/spokedns/webhook/command/internal/pages"
	"github.com/spokedns/spokedns/webhook/page"
)

// Connection has the flags of a command that asks a running webhook.
type Connection struct {
	Listen string `name:"pages-listen" env:"PAGES_LISTEN" hidden:""` // in a pod of the chart
	URL    string `name:"url" env:"-" placeholder:"URL" help:"Address of the webhook's pages. Default: the pod of the chart, unless no Kubernetes flag is given and a webhook responds at http://127.0.0.1:8080."`

	Plugin bool `env:"-" hidden:""` // started by kubectl

	program.Kubernetes
	Namespace string `short:"n" env:"-" placeholder:"NAME" group:"Kubernetes" help:"Namespace of the webhook. Default: default, that of the context, or the only one that has a webhook."`
	Pod       string `env:"-" placeholder:"NAME" group:"Kubernetes" help:"Its pod. Default: the pod of the chart."`
	Service   string `env:"-" placeholder:"NAME" group:"Kubernetes" help:"Its Service, instead of a pod. The webhook must serve its pages to all clients (server.pagesListen)."`
	Port      int    `env:"-" placeholder:"PORT" default:"8080" group:"Kubernetes" help:"Port of its pages."`

	userAgent string
	inCluster bool
	execErr   error // why the proxy is in use. While that works, a command does not fill the audit log with denied requests
}

// Locate decides where the webhook is, and returns its pod, or nil. If the pod cannot be found, Ask reports that.
func (c *Connection) Locate(ctx context.Context, version string) *Pod {
	found, _ := c.locate(ctx, version)
	return found
}

func (c *Connection) locate(ctx context.Context, version string) (found *Pod, _ error) {
	c.userAgent = "spokedns-webhook/" + version
	c.inCluster = c.usesCluster(ctx)
	if !c.inCluster || c.Service != "" {
		return found, nil // no pod
	}
	return c.find(ctx)
}

// LocateBeyondNamespace is Locate for users who may have set --namespace to that of their own objects, as for kubectl. If no webhook is
// installed there, it is looked for as without that flag.
func (c *Connection) LocateBeyondNamespace(ctx context.Context, version string) *Pod {
	found, err := c.locate(ctx, version)
	if c.Namespace == "" || !errors.Is(err, ErrNotInstalled) {
		return found
	}
	c.Namespace = ""
	found, _ = c.find(ctx)
	return found
}

// API returns the configuration of a client for the API server.
func (c *Connection) API() (*rest.Config, error) { return kubectl.Config(c.Kubernetes, c.userAgent) }

func (c *Connection) find(ctx context.Context) (*Pod, error) {
	return Find(ctx, c.Kubernetes, c.userAgent, c.Namespace, c.Pod)
}

// usesCluster reports whether the webhook is looked for in a cluster, and not at --url or on this computer.
func (c *Connection) usesCluster(ctx context.Context) bool {
	inPod := os.Getenv("KUBERNETES_SERVICE_HOST") != "" // that of the webhook, or for example that of a CI job
	hasKubernetesFlag := c.Context != "" || c.Namespace != "" || c.Pod != "" || c.Service != ""
	switch {
	case c.URL != "":
		return false
	case c.Plugin, c.Kubeconfig != "", hasKubernetesFlag && !inPod:
		return true
	case c.Listen != "", inPod && !hasKubernetesFlag && !kubectl.IsSetUp():
		return false
	}
	return kubectl.IsConfigured(c.Kubernetes) && !isInChartPod() && !respondsLocally(ctx)
}

// localAddress is that of the pages in a pod, or with kubectl port-forward.
const localAddress = "127.0.0.1:8080"

// respondsLocally reports whether a webhook responds on this computer.
func respondsLocally(ctx context.Context) bool {
	var local page.Names
	client := pages.Client{HTTP: &http.Client{}, Base: &url.URL{Scheme: "http", Host: localAddress}}
	_, err := client.Get(ctx, &local, url.Values{"limit": {"1"}}, "names")
	return err == nil && len(local.Health.Backends) > 0 // another program may have the port
}
