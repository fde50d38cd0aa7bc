package doctor

import (
	"maps"
	"slices"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/internal/command/doctor/metadata"
	"github.com/spokedns/spokedns/webhook/internal/dryrun/externaldns"
	"github.com/spokedns/spokedns/webhook/internal/server"
)

// keysOf returns the labels and annotations that are read with a configuration.
func keysOf(f *config.File) metadata.Keys {
	keys := metadata.Keys{Prefixes: f.Filters.AnnotationPrefixes}
	if f.Kubernetes.AnnotationPrefix != "" {
		keys.Prefixes = []string{f.Kubernetes.AnnotationPrefix}
	} else if len(keys.Prefixes) != 1 { // there are only two prefixes, and an empty list means both
		keys.Prefixes = []string{externaldns.Prefix, externaldns.AlphaPrefix}
	}
	for _, v := range f.Views {
		for _, rule := range v.Rules {
			keys.Labels = slices.AppendSeq(keys.Labels, maps.Keys(rule.Match.Labels))
			keys.Annotations = slices.AppendSeq(keys.Annotations, maps.Keys(rule.Match.Annotations))
		}
	}
	return keys
}

// checkObjects reports mistakes in the objects that external-dns reads.
func (d *doctor) checkObjects(r *report) {
	keys := keysOf(d.file)
	found, optOuts := findings{}, findings{}
	for c := range claim.All(d.cluster.Watcher().Snapshot()) {
		const noSpecificHost = ""
		if isFilteredOut := d.rules.FilteredBy(c, noSpecificHost) != ""; isFilteredOut {
			continue
		}
		mistakes := append(keys.Mistakes(c), server.ObjectProblem(d.cluster.Watcher(), c))
		for _, mistake := range mistakes {
			found.add(c.String(), mistake)
		}
		optOuts.add(c.String(), keys.OptOut(c))
	}
	found.report(r, warning, "objects", "correct the object")
	optOuts.report(r, passed, "objects", "")
}
