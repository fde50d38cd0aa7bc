package server

import (
	"reflect"
	"slices"

	"github.com/spokedns/spokedns/webhook/claim/watch"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/ruleedit"
)

// keptFields determines which fields of objects the watcher keeps in memory. It drops those that nothing reads.
type keptFields struct {
	file  *config.File // nil before the first configuration
	rules *policy.Policy
	// formerKeys are the keys of the labels and annotations that only earlier rules read. They are needed to compare which objects the
	// rules select before and after an edit.
	formerKeys []string
}

// keepFields makes the watcher read all objects again if it lacks fields for these rules, or for earlier ones. The caller must hold mu.
func (s *Server) keepFields(f *config.File, rules *policy.Policy, earlier []ruleedit.Rule) {
	before := s.kept
	formerKeys := rules.FormerKeys(earlier)
	s.kept.file = f
	s.kept.rules = rules
	if s.watcher == nil || before.isSufficientFor(f, formerKeys) {
		return
	}
	s.kept.formerKeys = formerKeys
	s.watcher.SetKeep(s.kept.forWatcher())
}

// isSufficientFor reports whether the kept fields are those that a configuration needs, and include formerKeys.
func (k keptFields) isSufficientFor(f *config.File, formerKeys []string) bool {
	if k.file == nil {
		return false
	}
	for _, key := range formerKeys {
		if !slices.Contains(k.formerKeys, key) {
			return false
		}
	}
	return !readsOtherFields(k.file, f)
}

// forWatcher returns the settings with which the watcher keeps these fields. They refer to a copy of k, so they need no lock.
func (k keptFields) forWatcher() watch.Keep {
	return watch.Keep{
		Label:          func(key string) bool { return k.rules.ReadsLabel(key) || slices.Contains(k.formerKeys, key) },
		Annotation:     func(key string) bool { return k.rules.ReadsAnnotation(key) || slices.Contains(k.formerKeys, key) },
		Ignored:        MetadataKeys(k.file).Concerns,
		Services:       k.file.Policy().NeedsReadyEndpoints(),
		WithoutAddress: k.rules.IncludesWithoutAddress(),
		Gateway:        k.rules.SelectedGateways(),
		Gateways:       k.file.Policy().ReadsGateways(),
		Filtered:       k.rules.FilteredBy,
		Prefixes:       k.file.Filters.AnnotationPrefixes,
	}
}

// readsOtherFields reports whether two configurations need different fields of the watched objects.
func readsOtherFields(a, b *config.File) bool {
	return !slices.Equal(a.Reads(), b.Reads()) ||
		a.Policy().NeedsReadyEndpoints() != b.Policy().NeedsReadyEndpoints() ||
		a.Policy().ReadsGateways() != b.Policy().ReadsGateways() ||
		a.Policy().IncludesWithoutAddress() != b.Policy().IncludesWithoutAddress() ||
		!reflect.DeepEqual(a.Policy().Filters, b.Policy().Filters)
}
