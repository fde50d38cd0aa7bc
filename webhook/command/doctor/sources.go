package doctor

import (
	"context"
	"net/http"
	"net/url"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/internal/listwatch"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/claim/watch"
	"github.com/spokedns/spokedns/webhook/dryrun/externaldns"
	"github.com/spokedns/spokedns/webhook/server"
	"github.com/spokedns/spokedns/webhook/status/finding"
)

// checkSources checks what only external-dns needs of the cluster: the versions of CRDs, and the annotations of Gateways.
func (d *doctor) checkSources(ctx context.Context, r *report) {
	api, err := listwatch.New(d.settings.Cluster)
	if err != nil {
		return // checkKinds reports that
	}
	ctx, cancel := context.WithTimeout(ctx, d.Timeout)
	defer cancel()
	readsRoutes := false
	for _, s := range d.cluster.Watcher().Status() {
		source := claim.Source(s.Kind)
		if s.State != watch.Synced || source == "" {
			continue
		}
		readsRoutes = readsRoutes || strings.HasPrefix(source, "gateway-")
		if slices.Contains(d.file.Filters.Sources, source) {
			d.checkVersion(ctx, api, source, r)
		}
	}
	if readsRoutes {
		d.checkGateways(ctx, api, r)
	}
}

// checkVersion reports a source whose CRD exists, but lacks the version that external-dns reads.
func (d *doctor) checkVersion(ctx context.Context, api *listwatch.Client, source string, r *report) {
	required := externaldns.RequiredAPI(d.settings.Version(), source)
	if required.Empty() {
		return
	}
	var served metav1.APIResourceList
	err := api.Get(ctx, "/apis/"+required.GroupVersion().String(), &served)
	isServed := slices.ContainsFunc(served.APIResources, func(r metav1.APIResource) bool { return r.Name == required.Resource })
	if !isServed && (err == nil || listwatch.Refused(err, http.StatusNotFound)) {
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
	if err != nil {
		r.add(skipped, "objects", "the annotations of Gateways are not checked: "+err.Error(), "")
	}
	r.addAll(warning, "objects", found, "move the annotation")
}
