package pod

import (
	"context"
	"errors"
	"net/url"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/spokedns/spokedns/internal/listwatch"
	"github.com/spokedns/spokedns/ipcontroller/wanip"
)

// noWebhookError says that a cluster has no webhook, and where it was looked for.
type noWebhookError struct {
	error
	api       *listwatch.Client
	namespace string // empty: all
}

func (e noWebhookError) Unwrap() error { return e.error }

// LoneIPController returns the problems of an ipcontroller that runs without a webhook, given the error of the search for the webhook.
func LoneIPController(ctx context.Context, searchErr error) (problems []Problem, found bool) {
	searched, isMissing := errors.AsType[noWebhookError](searchErr)
	if !isMissing {
		return nil, false
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	path := "/api/v1/pods"
	if searched.namespace != "" {
		path = "/api/v1/namespaces/" + searched.namespace + "/pods"
	}
	pods, _ := listAll[corev1.Pod](ctx, searched.api, path, "app.kubernetes.io/name=spokedns-ipcontroller") // searchErr explains an error
	in := &inspection{Pod: &Pod{api: searched.api}}
	if !slices.ContainsFunc(pods, func(p corev1.Pod) bool { return isReady(&p) }) {
		in.add("pods", Problem{Severity: Broken, Message: "no pod of ipcontroller is ready"})
	}
	in.checkSites(ctx, pods)
	return in.problems, len(pods) > 0
}

// checkSites reports the warnings of the ipcontrollers among some pods. A webhook only knows those of the sites that its targets use.
func (in *inspection) checkSites(ctx context.Context, pods []corev1.Pod) {
	var sites []string // NAMESPACE/CONFIGMAP
	for _, p := range pods {
		for _, c := range p.Spec.Containers {
			for _, arg := range c.Args {
				if name, isSite := strings.CutPrefix(arg, "--config-map="); isSite && c.Name == "ipcontroller" {
					sites = append(sites, p.Namespace+"/"+name)
				}
			}
		}
	}
	for _, site := range slices.Compact(slices.Sorted(slices.Values(sites))) {
		namespace, name, _ := strings.Cut(site, "/")
		path, query := "/api/v1/namespaces/"+namespace+"/configmaps", url.Values{"fieldSelector": {"metadata.name=" + name}}
		_, err := in.api.List(ctx, path, query, func(read listwatch.Decode) error {
			var cm corev1.ConfigMap
			if err := read(&cm); err != nil {
				return err
			}
			state, _ := wanip.Decode(&cm) // ipcontroller repairs an invalid one
			for warning := range strings.Lines(state.Warnings) {
				in.add("target", Problem{Severity: Suspicious, Message: "ipcontroller reports: " + strings.TrimSpace(warning)})
			}
			return nil
		})
		if err != nil {
			in.add("target", Problem{Severity: Unchecked, Message: "ConfigMap " + site + " cannot be read from this computer"})
		}
	}
}
