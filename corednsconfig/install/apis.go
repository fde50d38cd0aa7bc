package install

import (
	"context"
	"fmt"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/corednsconfig/internal/quickcheck"
)

// optionalAPI has the resources that a source of external-dns needs to start, and that not every cluster has.
type optionalAPI struct {
	groupVersion string
	resources    []string
}

// apiOf returns the optional API of a source, or false if we know none.
func apiOf(source string) (optionalAPI, bool) {
	switch source {
	case "gateway-httproute", "gateway-grpcroute", "gateway-tlsroute":
		return optionalAPI{"gateway.networking.k8s.io/v1", []string{"gateways", strings.TrimPrefix(source, "gateway-") + "s"}}, true
	case "crd":
		return optionalAPI{"externaldns.k8s.io/v1alpha1", []string{"dnsendpoints"}}, true
	}
	return optionalAPI{}, false
}

// Coverage describes how many of a release's sources with an optional API the cluster has.
type Coverage string

// The coverages.
const (
	AllSources  Coverage = ""     // no source was omitted
	SomeSources Coverage = "Some" // the cluster has some of the optional APIs
	NoSources   Coverage = "None" // it has none of them, like many new clusters
)

// withServedSources returns the values without those externalDNS.sources whose API a cluster lacks. served returns its resources in a
// group version. After an error, no source is omitted, because external-dns would delete its names.
func withServedSources(values map[string]any, served func(groupVersion string) ([]string, error)) (map[string]any, Coverage, error) {
	values = clone(values)
	settings, _ := values["externalDNS"].(map[string]any)
	sources, _ := settings["sources"].([]any)

	kept, coverage := []any{}, NoSources
	for _, source := range sources {
		name, _ := source.(string)
		if api, isOptional := apiOf(name); isOptional {
			resources, err := served(api.groupVersion)
			if err != nil {
				return nil, "", fmt.Errorf("find out whether the cluster has the source %s: %w", name, err)
			}
			if slices.ContainsFunc(api.resources, func(r string) bool { return !slices.Contains(resources, r) }) {
				continue
			}
			coverage = SomeSources
		}
		kept = append(kept, source)
	}
	if len(kept) == len(sources) {
		return values, AllSources, nil
	}
	settings["sources"] = kept
	return values, coverage, nil
}

// omitUnservedSources applies withServedSources to the release.
func (r *helmRelease) omitUnservedSources(ctx context.Context) (err error) {
	known := map[string][]string{}
	r.wish.Values, r.coverage, err = withServedSources(r.wish.Values, func(groupVersion string) (_ []string, err error) {
		if _, isKnown := known[groupVersion]; !isKnown {
			known[groupVersion], err = r.servedResources(ctx, groupVersion)
		}
		return known[groupVersion], err
	})
	for groupVersion, resources := range known {
		if resources == nil { // a new cluster often gets the Gateway API a little later
			r.facts.AddVersion(quickcheck.Often, "/apis/"+groupVersion, quickcheck.Absent)
		}
	}
	return err
}

// servedResources returns the resources of a group version. Only the API server's own response NotFound means that there are none.
func (r *helmRelease) servedResources(ctx context.Context, groupVersion string) ([]string, error) {
	var list metav1.APIResourceList
	err := r.kube.Discovery().RESTClient().Get().AbsPath("/apis", groupVersion).Do(ctx).Into(&list)
	if apierrors.IsNotFound(err) {
		return nil, r.confirmAbsence(ctx, groupVersion)
	}
	if err == nil && list.GroupVersion != groupVersion {
		err = fmt.Errorf("the API server describes %q: must describe %s", list.GroupVersion, groupVersion)
	}
	var resources []string
	for _, resource := range list.APIResources {
		resources = append(resources, resource.Name)
	}
	return resources, err
}

// confirmAbsence returns an error unless the list of all groups lacks the group version, too. A proxy can also respond with 404.
func (r *helmRelease) confirmAbsence(ctx context.Context, groupVersion string) error {
	var list metav1.APIGroupList
	if err := r.kube.Discovery().RESTClient().Get().AbsPath("/apis").Do(ctx).Into(&list); err != nil {
		return err
	}
	if len(list.Groups) == 0 || slices.Contains(metav1.ExtractGroupVersions(&list), groupVersion) {
		return fmt.Errorf("%s was not found, but the list of API groups does not confirm that", groupVersion)
	}
	return nil
}
