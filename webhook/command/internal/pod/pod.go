// Package pod finds the pod of the webhook in a cluster, runs commands in it, and inspects the other objects of its release.
package pod

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/spokedns/spokedns/internal/kubectl"
	"github.com/spokedns/spokedns/internal/listwatch"
	"github.com/spokedns/spokedns/internal/program"
	"github.com/spokedns/spokedns/webhook/dryrun/externaldns"
)

const (
	label         = "app.kubernetes.io/name=spokedns-webhook" // of the chart's pods
	instanceLabel = "app.kubernetes.io/instance"
	container     = "webhook"
	timeout       = 15 * time.Second
)

// Pod is a pod of the webhook.
type Pod struct {
	Namespace, Name string

	args             []string // the arguments of the webhook's container
	externalDNSFlags []string
	replicas         []*corev1.Pod // all pods of its release
	pagesListen      string
	cluster          program.Kubernetes
	api              *listwatch.Client
}

func (p *Pod) release() string { return p.replicas[0].Labels[instanceLabel] }

// Find returns the named pod, or without a name a pod of the only release.
func Find(ctx context.Context, cluster program.Kubernetes, userAgent, namespace, name string) (*Pod, error) {
	cfg, ofContext, err := kubectl.ConfigAndNamespace(cluster, userAgent)
	if err != nil {
		return nil, err
	}
	api, err := listwatch.New(cfg)
	if err != nil {
		return nil, err
	}

	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var found [][]*corev1.Pod
	for _, path := range searchPaths("/api/v1", "pods", namespace, ofContext) {
		found, err = list(ctx, api, path, name)
		if len(found) > 0 || err != nil && !listwatch.Refused(err, http.StatusForbidden) {
			break
		}
	}

	var names []string
	for _, replicas := range found {
		names = append(names, replicas[0].Namespace+"/"+replicas[0].Name)
	}
	slices.Sort(names)
	switch {
	case namespace == "" && listwatch.Refused(err, http.StatusForbidden):
		return nil, fmt.Errorf("%w; set --namespace to that of the webhook", err)
	case err != nil:
		return nil, err
	case len(found) == 0 && name != "":
		return nil, fmt.Errorf("--pod=%s: must be a running pod in the namespace of --namespace", name)
	case len(found) == 0:
		return nil, whyNoPod(ctx, api, namespace)
	case len(found) > 1:
		return nil, fmt.Errorf("there are several webhooks; use --namespace or --pod to select one of %s", strings.Join(names, ", "))
	}
	return newPod(found[0], cluster, api), nil
}

// searchPaths returns where a resource is listed, in order. Without a namespace, these are default, that of the context, and all.
func searchPaths(api, resource, namespace, ofContext string) []string {
	in := func(namespace string) string {
		return api + "/namespaces/" + cmp.Or(namespace, "default") + "/" + resource
	}
	if namespace != "" {
		return []string{in(namespace)}
	}
	return slices.Compact([]string{in("default"), in(ofContext), api + "/" + resource})
}

// ErrNotInstalled means that no webhook is installed where it was looked for.
var ErrNotInstalled = errors.New("no running pod has the label " + label)

func whyNoPod(ctx context.Context, api *listwatch.Client, namespace string) error {
	path := "/apis/apps/v1/deployments"
	if namespace != "" {
		path = "/apis/apps/v1/namespaces/" + namespace + "/deployments"
	}
	deployments, _ := listAll[workload](ctx, api, path, label) // without this permission, the message is less specific
	for _, d := range deployments {
		if problems := d.problems("deployment"); len(problems) > 0 {
			return fmt.Errorf("no webhook runs, because %s. Fix: %s", problems[0].Message, problems[0].Fix)
		}
	}
	err := fmt.Errorf("%w; check the installation with `helm list -A`, or set --context, --namespace or --pod", ErrNotInstalled)
	return noWebhookError{err, api, namespace}
}

// newPod returns the first of some replicas.
func newPod(replicas []*corev1.Pod, cluster program.Kubernetes, api *listwatch.Client) *Pod {
	first := replicas[0]
	p := &Pod{Namespace: first.Namespace, Name: first.Name, replicas: replicas, cluster: cluster, api: api}
	if running := externaldns.RunningIn(&first.Spec); running != nil {
		p.externalDNSFlags = running.Flags
	}
	for _, c := range slices.Concat(first.Spec.InitContainers, first.Spec.Containers) {
		if c.Name != container {
			continue
		}
		p.args = c.Args
		if i := slices.IndexFunc(c.Env, func(e corev1.EnvVar) bool { return e.Name == "PAGES_LISTEN" }); i >= 0 {
			p.pagesListen = c.Env[i].Value
		}
	}
	return p
}

// list returns the pods of each release, beginning with the most usable one. Every replica serves the pages of the leader.
func list(ctx context.Context, api *listwatch.Client, path, name string) ([][]*corev1.Pod, error) {
	const notEnded = "status.phase!=Failed,status.phase!=Succeeded"
	query := url.Values{"labelSelector": {label}, "fieldSelector": {notEnded}}
	if name != "" {
		query = url.Values{"fieldSelector": {notEnded + ",metadata.name=" + name}}
	}
	found := map[string][]*corev1.Pod{}
	_, err := api.List(ctx, path, query, func(read listwatch.Decode) error {
		p := &corev1.Pod{}
		err := read(p)
		if err == nil && p.DeletionTimestamp == nil && p.Spec.RestartPolicy != corev1.RestartPolicyNever { // skips the short-lived helm test pod
			release := p.Namespace + "/" + p.Labels[instanceLabel]
			found[release] = append(found[release], p)
		}
		return err
	})
	for _, replicas := range found {
		slices.SortStableFunc(replicas, func(a, b *corev1.Pod) int { return usability(b) - usability(a) })
	}
	return slices.Collect(maps.Values(found)), err
}

// usability ranks pods: a ready one is better than a running one, which is better than any other.
func usability(p *corev1.Pod) int {
	switch {
	case isReady(p):
		return 2
	case p.Status.Phase == corev1.PodRunning:
		return 1
	}
	return 0
}

// servesPagesAt reports whether the web pages may listen on a port of the pod's address.
func (p *Pod) servesPagesAt(port int) bool {
	if p.pagesListen == "" {
		return true
	}
	host, pagesPort, _ := net.SplitHostPort(p.pagesListen)
	isLoopback := host == "localhost" || net.ParseIP(host).IsLoopback()
	return pagesPort == strconv.Itoa(port) && !isLoopback
}
