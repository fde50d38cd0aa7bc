package pod

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/internal/kubectl"
	"github.com/spokedns/spokedns/internal/listwatch"
)

// Webhook is one of the webhooks that a Connection selects.
type Webhook struct {
	Name string // NAMESPACE/RELEASE; "" unless there are several
	Ask  func(context.Context, Query) ([]byte, error)
}

// Webhooks is Locate for a command that asks every release in the cluster, or in --namespace. There is at least one result, whose Ask
// reports why no webhook is found. namespace is that of the context, or "" if the webhook is not looked for in a cluster.
func (c *Connection) Webhooks(ctx context.Context, version string) (all []Webhook, namespace string, err error) {
	c.userAgent, c.inCluster = "spokedns-webhook/"+version, c.usesCluster(ctx)
	only := []Webhook{{Ask: c.Ask}}
	if !c.inCluster {
		return only, "", nil
	}
	cfg, namespace, err := kubectl.ConfigAndNamespace(c.Kubernetes, c.userAgent)
	if err != nil {
		return nil, "", err
	}
	namespace = cmp.Or(namespace, "default")
	api, err := listwatch.New(cfg)
	if err != nil || c.Pod != "" || c.Service != "" {
		return only, namespace, err
	}

	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	paths := searchPaths("/api/v1", "pods", c.Namespace, namespace)
	releases, err := list(ctx, api, paths[len(paths)-1], "") // the widest one
	if err != nil || len(releases) == 0 {
		return only, namespace, nil // Ask also searches single namespaces, and explains the error
	}
	for _, replicas := range releases {
		p, own := newPod(replicas, c.Kubernetes, api), *c
		w := Webhook{Ask: func(ctx context.Context, q Query) ([]byte, error) { return own.askPod(ctx, p, q) }}
		if len(releases) > 1 {
			w.Name = p.Namespace + "/" + p.release()
		}
		all = append(all, w)
	}
	slices.SortFunc(all, func(a, b Webhook) int { return strings.Compare(a.Name, b.Name) })
	return all, namespace, nil
}
