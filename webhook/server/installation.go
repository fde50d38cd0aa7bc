package server

import (
	"maps"
	"slices"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/claim/annotation"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/status/finding"
)

// MetadataKeys returns the labels and annotations that are read with a configuration.
func MetadataKeys(f *config.File) finding.Keys {
	keys := finding.Keys{Prefixes: f.Filters.AnnotationPrefixes}
	if f.Kubernetes.AnnotationPrefix != "" {
		keys.Prefixes = []string{f.Kubernetes.AnnotationPrefix}
	} else if len(keys.Prefixes) != 1 { // there are only two prefixes, and an empty list means both
		keys.Prefixes = []string{annotation.Prefix, annotation.AlphaPrefix}
	}
	for _, v := range f.Views {
		for _, rule := range v.Rules {
			keys.Labels = slices.AppendSeq(keys.Labels, maps.Keys(rule.Match.Labels))
			keys.Annotations = slices.AppendSeq(keys.Annotations, maps.Keys(rule.Match.Annotations))
		}
	}
	return keys
}

// installation returns what the findings about objects depend on.
func (s *Server) installation(f *config.File) finding.Installation {
	in := finding.Installation{Keys: MetadataKeys(f), ReadsListenerSets: f.Filters.ListenerSets}
	if w := s.watcher; w != nil {
		in.IngressClasses = w.IngressClasses
		in.Attachment = func(route claim.Ref, host string) finding.Attachment {
			return finding.Attachment(w.Attachment(route, host))
		}
	}
	return in
}
