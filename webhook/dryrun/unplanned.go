package dryrun

import (
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/external-dns/source/types"

	"github.com/spokedns/spokedns/webhook/dryrun/externaldns"
)

// withPlannableSources returns external-dns's flags without the sources and resources that cannot be read from the manifests, and a warning
// for each of them.
func (s *Settings) withPlannableSources(flags []string) (rest, warnings []string) {
	if s.Manifests == nil {
		return flags, nil
	}
	warn := func(flag, why string) {
		warnings = append(warnings, fmt.Sprintf("%s is not planned, because %s: the plan assumes that it requests no names", flag, why))
	}
	var resources, sources []string
	for _, resource := range externaldns.FlagValues(flags, "unstructured-resource") {
		if s.Manifests().Serves(resource) {
			resources = append(resources, resource)
		} else {
			warn("--unstructured-resource="+resource, "no manifest has such an object")
		}
	}
	for _, source := range externaldns.FlagValues(flags, "source") {
		switch {
		case source == types.Connector || source == "cloudfoundry":
			warn("--source="+source, "it reads another server instead of manifests")
		case source == types.Unstructured && len(resources) == 0: // it has nothing left to read
		default:
			sources = append(sources, source)
		}
	}
	if len(sources) == 0 {
		sources = []string{"empty"} // external-dns needs a source, and this one reports nothing
	}
	rest = externaldns.WithValues(flags, "unstructured-resource", resources)
	return externaldns.WithValues(rest, "source", sources), warnings
}

// unreadGroups returns a warning if objects may be in the API group of Traefik 2, and their names are not published.
func (s *Session) unreadGroups() []string {
	const group = "traefik.containo.us"
	const consequence = "names of objects in the API group " + group + " are not published, because "
	readsOldGroup := externaldns.IsOn(s.flags, "traefik-enable-legacy")
	mayHaveOldRouters := readsOldGroup // without manifests, the flag is the only sign of such objects
	if s.settings.Manifests != nil {
		isRouter := func(kind schema.GroupKind) bool {
			return kind.Group == group && strings.HasPrefix(kind.Kind, "IngressRoute")
		}
		mayHaveOldRouters = slices.ContainsFunc(s.settings.Manifests().Kinds(), isRouter)
	}
	watchesNewGroup, _ := s.Watcher().Snapshot().Watched("ingressroute")
	switch {
	case mayHaveOldRouters && !readsOldGroup:
		return []string{consequence + "external-dns does not read it: move them to traefik.io"}
	case mayHaveOldRouters && watchesNewGroup:
		return []string{consequence + "the webhook looks for them in traefik.io: move them there"}
	}
	return nil
}
