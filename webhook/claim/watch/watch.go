// Package watch reads Kubernetes objects from the API server, and derives their claims: the host names that each object requests.
//
// Each resource is listed and watched independently. If a resource cannot be read, because its CRD or a permission is missing, the Watcher
// reports this and retries. Other resources are not affected.
package watch

import (
	"cmp"
	"context"
	"log/slog"
	"net/http"
	"slices"
	"sync"
	"time"

	"k8s.io/client-go/rest"

	"github.com/spokedns/spokedns/internal/listwatch"
	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/webhook/claim"
)

// Config contains the settings of a Watcher. Client and Logger are required.
type Config struct {
	Client *rest.Config
	Logger *slog.Logger
	Keep   Keep
	// Kinds are the kinds of claims to watch. The resources on which they depend are watched, too. nil means all of claim.Kinds.
	Kinds []string
	// IfPermitted are further kinds to watch. A resource that only they need counts as Unlisted if it has always been forbidden.
	IfPermitted []string
	// Namespaces enables watching the labels of namespaces even if no claim depends on them.
	Namespaces bool
	// AnnotationPrefix is the custom annotation prefix that external-dns is configured with, ending in "/". By default, both standard prefixes
	// of external-dns are read.
	AnnotationPrefix string
	// Poll is the interval at which the API server is checked for new and deleted CRDs. The default is 5 s.
	Poll time.Duration
}

const (
	defaultPoll = 5 * time.Second
	listPoll    = 20 * time.Millisecond
)

// Watcher watches the objects of an API server. It is safe for concurrent use.
type Watcher struct {
	api       *listwatch.Client
	log       *slog.Logger
	prefix    string
	poll      time.Duration
	watched   []*resource
	store     *store
	missing   *notFoundCache
	apiHealth *apiHealth

	mu         sync.Mutex
	reader     *reader
	feeds      map[string]*feed
	runCtx     context.Context // the context of Run; nil before Run is called
	discovered time.Time       // when rediscover has last requested the resources
}

// New returns a Watcher that reads nothing until Run is called.
func New(cfg Config) (*Watcher, error) {
	api, err := listwatch.New(cfg.Client)
	if err != nil {
		return nil, err
	}
	if cfg.Kinds == nil {
		cfg.Kinds = claim.Kinds()
	}
	kinds := slices.Concat(cfg.Kinds, cfg.IfPermitted)
	known := slices.DeleteFunc(resources(), func(r *resource) bool { return r.isOptional() && !slices.Contains(kinds, r.kind) })
	w := &Watcher{
		api:     api,
		log:     cfg.Logger,
		prefix:  cfg.AnnotationPrefix,
		poll:    cmp.Or(cfg.Poll, defaultPoll),
		watched: resourcesFor(known, kinds, cfg.Namespaces),
		missing: newNotFoundCache(),
		feeds:   map[string]*feed{},
	}
	w.reader = newReader(cfg.Keep, w.prefix)
	w.apiHealth = newAPIHealth(cfg.Logger)
	w.store = newStore(known)
	w.store.filtered = cfg.Keep.Filtered
	required := resourcesFor(known, cfg.Kinds, cfg.Namespaces)
	for _, r := range known {
		r.isDispensable.Store(!slices.Contains(required, r))
		if slices.Contains(w.watched, r) {
			w.store.report(r, Listing, "not read yet")
		} else {
			w.store.report(r, Unlisted, claim.NotWanted)
		}
	}
	return w, nil
}

// Run watches the API server until the context is canceled, then returns nil.
func (w *Watcher) Run(ctx context.Context) error {
	w.mu.Lock()
	w.runCtx = ctx
	w.mu.Unlock()
	tick := time.NewTicker(w.poll)
	defer tick.Stop()
	for {
		w.discover(ctx)
		select {
		case <-tick.C:
		case <-ctx.Done():
			w.mu.Lock()
			defer w.mu.Unlock()
			for _, f := range w.feeds {
				f.stop()
			}
			return nil
		}
	}
}

// Snapshot returns the current claims. It is cheap, and the result never changes.
func (w *Watcher) Snapshot() claim.Facts { return w.store.index.Snapshot() }

// Changes returns the latest changes of claims.
func (w *Watcher) Changes() claim.Changes { return w.store.index.Changes() }

// Events returns a number that grows with each change of a watched object, even if no claim changes. external-dns may use more of an object
// than its claim has, for example with --label-filter.
func (w *Watcher) Events() uint64 { return w.store.events.Load() }

// Stir wakes all callers that wait for changes, because something other than a claim has changed.
func (w *Watcher) Stir() { w.store.index.Stir() }

// FollowsNamespaces reports whether the labels of namespaces are watched.
func (w *Watcher) FollowsNamespaces() bool {
	return slices.ContainsFunc(w.watched, func(r *resource) bool { return r.id() == namespaces })
}

// NamespaceLabels returns the labels of a namespace, and whether they are known.
func (w *Watcher) NamespaceLabels(name string) (labels map[string]string, known bool) {
	w.store.mu.Lock()
	defer w.store.mu.Unlock()
	n, known := w.store.objects[namespaces][key{name: name}].(*namespace)
	if !known {
		return nil, false
	}
	return n.labels, true
}

// Synced returns nil once every resource has been read for which the permission exists. Otherwise the error lists the unread resources and
// the reasons.
func (w *Watcher) Synced() error { return w.store.synced() }

// AwaitLists waits up to a limit while a resource is being listed: after the start, SetKeep or the creation of a CRD.
func (w *Watcher) AwaitLists(ctx context.Context, limit time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for w.isListing() && ctx.Err() == nil {
		_ = sleep.For(ctx, listPoll) // the loop checks the context
	}
}

func (w *Watcher) isListing() bool {
	w.mu.Lock() // SetKeep restarts one feed after the other
	defer w.mu.Unlock()
	return slices.ContainsFunc(w.Status(), func(s Status) bool { return s.State == Listing })
}

// Status returns the state of every resource, sorted by name.
func (w *Watcher) Status() []Status { return w.store.statuses() }

// SetKeep changes which labels and annotations are kept, and reads all objects again. Until then, Synced returns an error, and the existing
// claims remain.
func (w *Watcher) SetKeep(keep Keep) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.reader = newReader(keep, w.prefix)
	w.store.mu.Lock()
	w.store.filtered = keep.Filtered
	w.store.mu.Unlock()
	for id, f := range w.feeds {
		f.stop()
		w.start(f.resource, f.version)
		w.log.Info("reading again for changed rules", "resource", id)
	}
}

// discover starts a feed, which lists and watches objects, for each resource that the API server serves, and stops all other feeds.
func (w *Watcher) discover(ctx context.Context) {
	served := w.served(ctx)
	w.recordDiscovery(served)
	w.mu.Lock()
	defer w.mu.Unlock()
	if ctx.Err() != nil || w.runCtx == nil {
		return
	}

	for _, r := range w.watched {
		w.updateFeed(r, served[r.group])
	}
}

// updateFeed starts or stops the feed of a resource, according to what the API server serves of its group. The caller must hold mu.
func (w *Watcher) updateFeed(r *resource, served group) {
	version, err := served.version(r)
	isServed := version != ""
	if running := w.feeds[r.id()]; running != nil {
		if !isServed && err == nil { // a running feed detects errors itself
			w.removeFeed(running)
		}
		return
	}
	switch {
	case isServed:
		w.start(r, version)
	case err != nil:
		w.store.report(r, Unreachable, err.Error())
	default:
		w.store.report(r, Absent, "")
	}
}

// removeFeed stops the feed of a resource that the API server no longer serves, and forgets its objects.
func (w *Watcher) removeFeed(f *feed) {
	f.stop()
	delete(w.feeds, f.id())
	w.store.replace(f.resource, nil)
	w.apiHealth.success(f.id()) // clears the feed's failures, which would otherwise keep an outage from ending
	f.report(Absent, "")
}

// recordDiscovery records whether the API server responded to the discovery requests.
func (w *Watcher) recordDiscovery(served map[string]group) {
	for _, g := range served {
		if g.err != nil && stateOf(g.err) == Unreachable {
			w.apiHealth.failure("discovery", g.err)
			return
		}
	}
	w.apiHealth.success("discovery")
}

func (w *Watcher) start(r *resource, version string) {
	ctx, cancel := context.WithCancel(w.runCtx)
	var running sync.WaitGroup
	f := &feed{resource: r, version: version, api: w.api, reader: w.reader, store: w.store, apiHealth: w.apiHealth, log: w.log}
	f.stop = func() {
		cancel()
		running.Wait()
	}
	w.feeds[r.id()] = f
	w.store.report(r, Listing, "not read yet")
	running.Go(func() { f.run(ctx) })
}

// group is the part of an API group that the API server serves.
type group struct {
	resources map[string][]string // plural names by version
	err       error
}

// version returns the first served version of a resource. If none is served, it returns "" and the error, if there was one.
func (g group) version(r *resource) (string, error) {
	if listwatch.Refused(g.err, http.StatusForbidden, http.StatusUnauthorized) {
		// Assume that the resource is served. Its feed then fails to list it, with an error that names the missing permission.
		return r.versions[0], nil
	}
	for _, v := range r.versions {
		if slices.Contains(g.resources[v], r.plural) {
			return v, nil
		}
	}
	return "", g.err
}

// served requests the served resources of every API group that has a watched resource.
func (w *Watcher) served(ctx context.Context) map[string]group {
	byGroup := map[string][]*resource{}
	for _, r := range w.watched {
		byGroup[r.group] = append(byGroup[r.group], r)
	}
	var mu sync.Mutex
	var wait sync.WaitGroup
	served := map[string]group{}
	for name, members := range byGroup {
		wait.Go(func() {
			g := w.servedGroup(ctx, members)
			mu.Lock()
			defer mu.Unlock()
			served[name] = g
		})
	}
	wait.Wait()
	return served
}

// servedGroup requests each version that the members of an API group can have, and stops at the first error.
func (w *Watcher) servedGroup(ctx context.Context, members []*resource) group {
	g := group{resources: map[string][]string{}}
	for _, r := range members {
		for _, v := range r.versions {
			if _, requested := g.resources[v]; requested {
				continue
			}
			g.resources[v], g.err = w.servedPlurals(ctx, r.groupPath(v))
			if g.err != nil {
				return g
			}
		}
	}
	return g
}

// servedPlurals requests the resources of one version of an API group. A version that does not exist has none.
func (w *Watcher) servedPlurals(ctx context.Context, path string) ([]string, error) {
	var list struct {
		Resources []struct {
			Name string `json:"name"`
		} `json:"resources"`
	}
	err := w.api.Get(ctx, path, &list)
	if listwatch.Refused(err, http.StatusNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var plurals []string
	for _, found := range list.Resources {
		plurals = append(plurals, found.Name)
	}
	return plurals, nil
}
