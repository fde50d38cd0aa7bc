package server

import (
	"maps"
	"slices"

	"github.com/spokedns/spokedns/webhook/claim/annotation"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/status/finding"
	"github.com/spokedns/spokedns/webhook/view"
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

// manages implements Manages of view.Config.
func (s *Server) manages() func(host, recordType string) bool {
	if s.invocation.OfExternalDNS == nil {
		return nil
	}
	return s.invocation.OfExternalDNS.ManagesRecord
}

// Judge returns what describes the names of the current configuration, or nil before the first one.
func (s *Server) Judge() *status.Judge { return s.judge.Load() }

// useJudge describes the names of a new Provider from now on.
func (s *Server) useJudge(p *view.Provider, f *config.File) {
	in := finding.Installation{Keys: MetadataKeys(f), ReadsListenerSets: f.Filters.ListenerSets, Flags: s.invocation.OfExternalDNS}
	if w := s.watcher; w != nil {
		in.IngressClasses, in.Attachment = w.IngressClasses, w.Attachment
	}
	s.judge.Store(status.NewJudge(p, in))
}
