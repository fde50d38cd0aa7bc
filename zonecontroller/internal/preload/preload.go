// Package preload reads the ConfigMaps of all zones with one listing, instead of twenty requests for each zone after a start.
package preload

import (
	"context"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/ledger"
)

const (
	// lifetime is how long the listing is used at most.
	lifetime = time.Minute
	pageSize = 250
	// Archives are large, and rarely needed.
	archiveLabel, archivePrefix = "archive", "spokedns-archive"
)

// Client is an uncached client for the ConfigMaps of a namespace, which only the leader writes. In the first reconciliation of a DNSZone
// that is older than the listing, it answers from that listing. A newer DNSZone may have been restored together with its ConfigMaps.
type Client struct {
	client.Client
	zones     client.Reader
	namespace string
	once      sync.Once

	mu       sync.Mutex
	awaited  map[types.UID]bool           // the DNSZones that have not been reconciled since the listing
	listed   map[string]*corev1.ConfigMap // by name; nil without a usable listing
	outdated map[string]bool              // the names that have been written since
}

// New returns a Client. zones reads the DNSZones.
func New(direct client.Client, zones client.Reader, namespace string) *Client {
	return &Client{Client: direct, zones: zones, namespace: namespace, outdated: map[string]bool{}}
}

type usesListing struct{}

// For returns the context for a reconciliation of a DNSZone. The first call makes the listing.
func (c *Client) For(ctx context.Context, zone types.UID) context.Context {
	c.once.Do(func() { c.list(ctx) })
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.awaited[zone] {
		return ctx
	}
	delete(c.awaited, zone)
	return context.WithValue(ctx, usesListing{}, true)
}

// list makes the listing. After an error, each ConfigMap is requested on its own, and those requests report what matters.
func (c *Client) list(ctx context.Context) {
	var zones v1alpha1.DNSZoneList
	selector, err := labels.Parse(ledger.LabelZone + "!=" + archiveLabel)
	if err != nil || c.zones.List(ctx, &zones) != nil {
		return
	}
	listed := map[string]*corev1.ConfigMap{}
	for next, isDone := "", false; !isDone; isDone = next == "" {
		var page corev1.ConfigMapList
		options := &client.ListOptions{Namespace: c.namespace, LabelSelector: selector, Limit: pageSize, Continue: next}
		if c.Client.List(ctx, &page, options) != nil {
			return
		}
		for i := range page.Items {
			listed[page.Items[i].Name] = &page.Items[i]
		}
		next = page.Continue
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	c.listed, c.awaited = listed, map[types.UID]bool{}
	for i := range zones.Items {
		c.awaited[zones.Items[i].UID] = true
	}
	time.AfterFunc(lifetime, func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.listed, c.awaited = nil, nil
		clear(c.outdated)
	})
}

// Get implements client.Client.
func (c *Client) Get(ctx context.Context, key client.ObjectKey, into client.Object, options ...client.GetOption) error {
	c.mu.Lock()
	found, isCovered := c.listed[key.Name], c.listed != nil && !c.outdated[key.Name] && !strings.HasPrefix(key.Name, archivePrefix)
	c.mu.Unlock()
	configMap, isConfigMap := into.(*corev1.ConfigMap)
	switch {
	case !isCovered || !isConfigMap || key.Namespace != c.namespace || ctx.Value(usesListing{}) == nil:
		return c.Client.Get(ctx, key, into, options...)
	case found == nil:
		return apierrors.NewNotFound(corev1.Resource("configmaps"), key.Name)
	}
	found.DeepCopyInto(configMap)
	return nil
}

// Create implements client.Client.
func (c *Client) Create(ctx context.Context, object client.Object, options ...client.CreateOption) error {
	c.outdate(object)
	return c.Client.Create(ctx, object, options...)
}

// Update implements client.Client.
func (c *Client) Update(ctx context.Context, object client.Object, options ...client.UpdateOption) error {
	c.outdate(object)
	return c.Client.Update(ctx, object, options...)
}

// Delete implements client.Client.
func (c *Client) Delete(ctx context.Context, object client.Object, options ...client.DeleteOption) error {
	c.outdate(object)
	return c.Client.Delete(ctx, object, options...)
}

// outdate precedes a write, which only a reconciliation makes, and so only after the listing.
func (c *Client) outdate(object client.Object) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.listed != nil {
		c.outdated[object.GetName()] = true
	}
}
