package doctor

import (
	"context"
	"net/http"
	"net/url"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/internal/listwatch"
	"github.com/spokedns/spokedns/webhook/dryrun/externaldns"
	"github.com/spokedns/spokedns/webhook/server"
	"github.com/spokedns/spokedns/webhook/status/finding"
)

// checkSources checks what only external-dns needs of the cluster: the versions of CRDs, and the annotations of Gateways.
func (d *doctor) checkSources(ctx context.Context, r *report) {
	if d.settings.Cluster == nil {
		return
	}
	api, err := listwatch.New(d.settings.Cluster)
	if err != nil {
		return // the webhook reports that
	}
	ctx, cancel := context.WithTimeout(ctx, min(settlingTime, d.Timeout))
	defer cancel()
	sources := d.file.Filters.Sources
	for _, source := range sources {
		d.checkVersion(ctx, api, source, r)
	}
	if len(sources) == 0 || slices.ContainsFunc(sources, func(source string) bool { return strings.HasPrefix(source, "gateway-") }) {
		d.checkGateways(ctx, api, r)
	}
}

// checkVersion reports a source whose CRD exists, but lacks the version that external-dns reads.
func (d *doctor) checkVersion(ctx context.Context, api *listwatch.Client, source string, r *report) {
	required := externaldns.RequiredAPI(d.settings.Version(), source)
	if required.Empty() {
		return
	}
	serves := func(version string) bool {
		var served metav1.APIResourceList
		_ = api.Get(ctx, "/apis/"+version, &served) // after an error, the group has no versions either
		return slices.ContainsFunc(served.APIResources, func(r metav1.APIResource) bool { return r.Name == required.Resource })
	}
	var group metav1.APIGroup
	_ = api.Get(ctx, "/apis/"+required.Group, &group) // the webhook reports a missing CRD, and an API server that does not respond
	hasCRD := slices.ContainsFunc(group.Versions, func(v metav1.GroupVersionForDiscovery) bool { return serves(v.GroupVersion) })
	if hasCRD && !serves(required.GroupVersion().String()) {
		r.add(failed, "objects", "the cluster does not serve "+required.Resource+" in "+required.GroupVersion().String()+
			", so external-dns exits", "install CRDs with this version (docs/install.md#crds), or remove the source "+source)
	}
}

// checkGateways reports annotations of Gateways that external-dns only reads from routes.
func (d *doctor) checkGateways(ctx context.Context, api *listwatch.Client, r *report) {
	keys := server.MetadataKeys(d.file)
	found := finding.Summary{}
	_, err := api.List(ctx, "/apis/gateway.networking.k8s.io/v1/gateways", url.Values{}, func(read listwatch.Decode) error {
		var gateway metav1.PartialObjectMetadata
		err := read(&gateway)
		for _, mistake := range keys.MistakesOfGateway(gateway.Annotations) {
			found.Add("gateway/"+gateway.Namespace+"/"+gateway.Name, mistake)
		}
		return err
	})
	if err != nil && !listwatch.Refused(err, http.StatusNotFound) {
		r.add(skipped, "objects", "the annotations of Gateways are not checked: "+err.Error(), "")
	}
	for _, line := range found.Lines() {
		r.add(warning, "objects", line, "move the annotation")
	}
}
