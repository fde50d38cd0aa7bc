package server

import (
	"reflect"
	"slices"

	"github.com/spokedns/spokedns/internal/startup"
	"github.com/spokedns/spokedns/webhook/claim/watch"
	"github.com/spokedns/spokedns/webhook/config"
)

// watcherConfig returns what a configuration decides about the watcher, which is created only once.
func watcherConfig(f *config.File) watch.Config {
	c := watch.Config{
		Kinds:            f.Kubernetes.Watched(),
		IfPermitted:      f.WatchedKinds(),
		Namespaces:       f.Names.ReadsLabels(),
		AnnotationPrefix: f.Kubernetes.AnnotationPrefix,
	}
	if f.Policy().IncludesWithoutAddress() { // external-dns does not report such objects, so an unread one would look deleted
		c.Kinds = c.IfPermitted
	}
	return c
}

// unappliedSettings returns the settings of f that need a restart. previous and watcher can be nil.
func unappliedSettings(previous, f *config.File, watcher *watch.Watcher) (settings []startup.Setting) {
	add := func(setting startup.Setting, isUnapplied bool) {
		if isUnapplied {
			settings = append(settings, setting)
		}
	}
	add(startup.NamespaceLabels, watcher != nil && f.Names.ReadsLabels() && !watcher.FollowsNamespaces())
	if previous == nil {
		return settings
	}
	add(startup.Server, previous.Server != f.Server)
	add(startup.Kubernetes, !reflect.DeepEqual(previous.Kubernetes, f.Kubernetes))
	add(startup.LogFormat, previous.Log.Format != f.Log.Format)
	if watcher != nil {
		before, after := watcherConfig(previous), watcherConfig(f)
		add(startup.Sources, hasMore(after.IfPermitted, before.IfPermitted))
		add(startup.EvenWithoutAddress, f.Policy().IncludesWithoutAddress() && hasMore(after.Kinds, before.Kinds))
	}
	return settings
}

// hasMore reports whether kinds has one that others lacks.
func hasMore(kinds, others []string) bool {
	return slices.ContainsFunc(kinds, func(kind string) bool { return !slices.Contains(others, kind) })
}
