package manyspokes

import (
	"context"
	"encoding/json"
	"log/slog"
	"maps"
	"os"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/rest"

	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/dryrun"
	"github.com/spokedns/spokedns/webhook/dryrun/externaldns"
	"github.com/spokedns/spokedns/webhook/dryrun/manifest"
	"github.com/spokedns/spokedns/webhook/server"
	"github.com/spokedns/spokedns/webhook/server/backendkind"
	"github.com/spokedns/spokedns/webhook/server/commandline"
	"github.com/spokedns/spokedns/webhook/view/immediate"
)

const txtPrefix = "_owner-%{record_type}."

// flagsOf returns the flags that the chart gives external-dns.
func flagsOf(spoke int) []string {
	return []string{
		"--provider=webhook", "--source=ingress", "--source=service", "--policy=sync", "--registry=txt",
		"--txt-owner-id=" + ownerOf(spoke), "--txt-prefix=" + txtPrefix, "--txt-wildcard-replacement=any",
	}
}

// configurationOf returns the section config with what the chart adds, and external-dns's interval.
func configurationOf(c fields, spoke int, edit func(config fields)) (*config.File, time.Duration) {
	sources, interval := chartDefaults()
	c["externalDNS"] = fields{"registry": "txt", "txtOwnerID": ownerOf(spoke), "txtPrefix": txtPrefix, "txtWildcardReplacement": "any"}
	c["externalDNSFilters"] = fields{"sources": sources}
	c["kubernetes"] = fields{"kinds": sources}
	c["server"] = fields{"idleWait": "5m"}
	if edit != nil {
		edit(c)
	}
	if byName, isMap := c["views"].(fields); isMap {
		c["views"] = viewList(byName)
	}

	return must(config.Decode("config.yaml", must(json.Marshal(c)), backendkind.All())), interval
}

// viewList converts views by name, which the chart accepts, to the list that the webhook reads.
func viewList(byName fields) (views []fields) {
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		view := byName[name].(fields)
		view["name"] = name
		views = append(views, view)
	}
	return views
}

// spoke is a cluster with a webhook and external-dns.
type spoke struct {
	number   int
	api      *manifest.Server
	values   values
	edit     func(config fields) // changes the example; it may be nil
	log      *slog.Logger
	protocol protocol
	ready    chan struct{} // closed after the first synchronization with all zones

	mu      sync.Mutex
	objects map[string]*unstructured.Unstructured
}

func newSpoke(number int, existing []ingress) *spoke {
	s := &spoke{number: number, values: longExample, ready: make(chan struct{}), objects: map[string]*unstructured.Unstructured{}}
	s.protocol.infix = infixOf(number)
	s.log = slog.New(slog.DiscardHandler)
	if *trace && number == 0 {
		s.log = slog.New(slog.NewTextHandler(os.Stdout, nil))
	}
	for _, name := range []string{"kube-system", "dns", "team"} {
		metadata := fields{"name": name, "uid": name + ownerOf(number)}
		s.objects[name] = &unstructured.Unstructured{Object: fields{"apiVersion": "v1", "kind": "Namespace", "metadata": metadata}}
	}
	for _, i := range existing {
		s.objects[i.name()] = i.object()
	}
	s.api = manifest.NewServer(s.manifests())
	return s
}

func (s *spoke) manifests() *manifest.Objects {
	return manifest.None().With(slices.Collect(maps.Values(s.objects)))
}

func (s *spoke) apply(c change) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if c.new != nil {
		s.objects[c.new.name()] = c.new.object()
	} else {
		delete(s.objects, c.old.name())
	}
	s.api.Replace(s.manifests())
	s.protocol.objectsChanged.Store(true)
}

// run synchronizes until ctx ends. Like external-dns, it checks once a second whether the interval is over.
func (s *spoke) run(ctx context.Context, example string, network server.Network, e *externaldns.ExternalDNS) {
	f, interval := configurationOf(s.values(example), s.number, s.edit)
	pod := &corev1.PodSpec{Containers: []corev1.Container{
		{Image: "external-dns:v0.24.0", Args: append(flagsOf(s.number), "--interval="+interval.String(), "--"+externaldns.LegacyPrefixFlag)},
	}}
	if why := dryrun.Predict(pod, f).WhyUnknown; why != "" {
		panic(why)
	}
	readPod := func(context.Context, *rest.Config) (commandline.Predict, error) {
		return func(f *config.File) immediate.Prediction { return dryrun.Predict(pod, f) }, nil
	}
	webhook := must(server.New(&commandline.Invocation{ReadExternalDNS: readPod}, f, s.api.Config(), s.log, new(slog.LevelVar)))
	handler, stop, err := webhook.StartOn(ctx, network, f)
	s.protocol.webhook = must(handler, err)
	defer stop()

	isReady := false
	ticks := time.Tick(time.Second)
	for ctx.Err() == nil {
		next := time.Now().Add(interval)
		err := s.protocol.synchronize(ctx, e)
		if err == nil && !isReady && s.hasAllViews(len(f.Views)) {
			if _, err := webhook.Ready(ctx); err == nil {
				isReady = true
				close(s.ready)
			}
		}
		awaitTickAfter(ctx, ticks, next)
	}
}

// awaitTickAfter waits until a time, and then for one of the ticks, which come once a second.
func awaitTickAfter(ctx context.Context, ticks <-chan time.Time, due time.Time) {
	for time.Until(due) > time.Second {
		<-ticks // discards the earlier ticks
	}
	_ = sleep.For(ctx, time.Until(due)) // the caller checks ctx
	<-ticks
}

// hasAllViews reports whether external-dns has received records from the public zone, and with two views also from the private one.
func (s *spoke) hasAllViews(views int) bool {
	var hasPublic, hasPrivate bool
	for _, e := range s.protocol.own {
		if e.RecordType != "A" {
			continue
		}
		if e.Targets[0] == firewall {
			hasPublic = true
		} else {
			hasPrivate = true
		}
	}
	return hasPublic && (hasPrivate || views == 1)
}
