package externaldns

import (
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/ownership"
)

// newerFlags contains the flags that work differently in external-dns v0.24 and later than in the linked version.
type newerFlags struct {
	namespaces []string                 // nil if external-dns reads one namespace or all
	targets    endpoint.TargetNetFilter // the allowed addresses; it does not apply to CNAMEs
}

// parseNewerFlags moves the flags of newerFlags from args to newer, unless release is older than v0.24. "" is the latest release.
func parseNewerFlags(args []string, release string) (rest []string, newer newerFlags) {
	const nets, excluded = "target-net-filter", "exclude-target-net"
	if isBefore(release, 24) {
		return args, newerFlags{}
	}
	newer.targets = endpoint.NewTargetNetFilterWithExclusions(FlagValues(args, nets), FlagValues(args, excluded))
	rest = withoutFlags(args, nets, excluded)
	if namespaces := Namespaces(args); len(namespaces) > 1 {
		newer.namespaces = namespaces
		rest = withoutFlags(rest, "namespace")
	}
	return rest, newer
}

// Namespaces returns the namespaces that external-dns reads, or nil if it reads all.
func Namespaces(args []string) (all []string) {
	for _, list := range FlagValues(args, "namespace") {
		all = append(all, strings.Split(list, ",")...)
	}
	if slices.Contains(all, "") {
		return nil
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// filter removes the endpoints that the flags exclude.
func (f *newerFlags) filter(found []*endpoint.Endpoint) []*endpoint.Endpoint {
	return slices.DeleteFunc(found, func(e *endpoint.Endpoint) bool {
		namespace := ownership.Namespace(e.Labels[endpoint.ResourceLabelKey])
		if f.namespaces != nil && namespace != "" && !slices.Contains(f.namespaces, namespace) {
			return true
		}
		if !f.targets.IsEnabled() || e.RecordType != endpoint.RecordTypeA && e.RecordType != endpoint.RecordTypeAAAA {
			return false
		}
		e.Targets = slices.DeleteFunc(e.Targets, func(target string) bool { return !f.targets.Match(target) })
		return len(e.Targets) == 0
	})
}

// LegacyPrefixFlag is a flag with which external-dns also reads annotations with AlphaPrefix, since v0.23.
const LegacyPrefixFlag = "enable-legacy-annotation-prefix"

// withLegacyPrefix implements LegacyPrefixFlag. For clients of the returned cluster, each annotation with AlphaPrefix is copied to the
// given prefix, unless the object already has that annotation.
func withLegacyPrefix(cluster *rest.Config, prefix string) *rest.Config {
	return withEditedObjects(cluster, AlphaPrefix, func(u *unstructured.Unstructured) {
		resolved := map[string]string{}
		for key, value := range u.GetAnnotations() {
			if name, legacy := strings.CutPrefix(key, AlphaPrefix); legacy {
				resolved[prefix+name] = value
			}
		}
		if len(resolved) > 0 {
			maps.Copy(resolved, u.GetAnnotations())
			u.SetAnnotations(resolved)
		}
	})
}
