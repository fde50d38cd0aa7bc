package pod

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/spokedns/spokedns/internal/listwatch"
)

// Installed is a release in a cluster, whether Helm, Argo CD or kubectl has installed it.
type Installed struct {
	Name, Namespace string // both are "" if there is none
	Manifests       []byte // the webhook's Deployment and ConfigMaps
	Deployment      *unstructured.Unstructured
}

// FindInstalled returns the only release with the webhook. It searches like Find, but the release need not have a running pod.
func FindInstalled(ctx context.Context, api *listwatch.Client, namespace, ofContext string) (found Installed, err error) {
	var deployments []map[string]any
	for _, path := range searchPaths("/apis/apps/v1", "deployments", namespace, ofContext) {
		deployments, err = listAll[map[string]any](ctx, api, path, label)
		if len(deployments) > 0 || err != nil && !listwatch.Refused(err, http.StatusForbidden) {
			break
		}
	}
	if err != nil || len(deployments) == 0 {
		return found, err
	}
	var names []string
	for _, object := range deployments {
		d := unstructured.Unstructured{Object: object}
		found.Name, found.Namespace = d.GetLabels()[instanceLabel], d.GetNamespace()
		names = append(names, found.Namespace+"/"+d.GetName())
	}
	if len(names) > 1 {
		slices.Sort(names)
		return found, fmt.Errorf("there are several webhooks; use --namespace to select one of %s", strings.Join(names, ", "))
	}

	path := "/api/v1/namespaces/" + found.Namespace + "/configmaps"
	configMaps, err := listAll[map[string]any](ctx, api, path, label+","+instanceLabel+"="+found.Name)
	if err != nil {
		return found, err
	}
	deployments[0]["apiVersion"], deployments[0]["kind"] = "apps/v1", "Deployment" // the items of a list lack both
	found.Deployment = &unstructured.Unstructured{Object: deployments[0]}
	for _, c := range configMaps {
		c["apiVersion"], c["kind"] = "v1", "ConfigMap"
	}
	found.Manifests, err = json.Marshal(map[string]any{"apiVersion": "v1", "kind": "List", "items": append(configMaps, deployments...)})
	return found, err
}
