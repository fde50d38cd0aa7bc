package server

import (
	"reflect"
	"slices"

	"github.com/spokedns/spokedns/webhook/claim/watch"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/internal/decision/ruleedit"
	"github.com/spokedns/spokedns/webhook/policy"
)

// keptFields is why the watcher keeps the fields of objects.
type keptFields struct {
	file       *config.File
	rules      *policy.Policy
	formerKeys []string // see Policy.FormerKeys

	isInspected func(key string) bool // see KeepMetadata
}

// KeepMetadata makes the watcher keep further labels and annotations, for inspection. It must be called before Use.
func (s *Server) KeepMetadata(isInspected func(key string) bool) { s.kept.isInspected = isInspected }

// keepFields makes the watcher read all objects again if it lacks fields for these rules, or for earlier ones. The caller must hold mu.
func (s *Server) keepFields(f *config.File, rules *policy.Policy, earlier ruleedit.Memory) {
	before := s.kept
	keys := rules.FormerKeys(earlier)
	s.kept.file = f
	s.kept.rules = rules

	lacksKey := slices.ContainsFunc(keys, func(key string) bool { return !slices.Contains(before.formerKeys, key) })
	isOutdated := before.file == nil || lacksKey || readsOtherFields(before.file, f)
	if s.watcher == nil || !isOutdated {
		return
	}

	s.kept.formerKeys = keys
	isAlsoKept := func(key string) bool {
		if slices.Contains(keys, key) {
			return true
		}
		return before.isInspected != nil && before.isInspected(key)
	}
	s.watcher.SetKeep(watch.Keep{
		Label:          func(key string) bool { return rules.ReadsLabel(key) || isAlsoKept(key) },
		Annotation:     func(key string) bool { return rules.ReadsAnnotation(key) || isAlsoKept(key) },
		Services:       f.Policy().Readies(),
		WithoutAddress: rules.IncludesWithoutAddress(),
		Gateway:        rules.SelectedGateways(),
		Gateways:       f.Policy().ReadsGateways(),
		Filtered:       rules.FilteredBy,
		Prefixes:       f.Filters.AnnotationPrefixes,
	})
}

// readsOtherFields reports whether two configurations need different fields of the watched objects.
func readsOtherFields(a, b *config.File) bool {
	return !slices.Equal(a.Reads(), b.Reads()) ||
		a.Policy().Readies() != b.Policy().Readies() ||
		a.Policy().ReadsGateways() != b.Policy().ReadsGateways() ||
		a.Policy().IncludesWithoutAddress() != b.Policy().IncludesWithoutAddress() ||
		!reflect.DeepEqual(a.Policy().Filters, b.Policy().Filters)
}
