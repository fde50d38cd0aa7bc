// Package pod finds the pod of the webhook in a cluster, and runs commands in it.
package pod

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/url"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/spokedns/spokedns/listwatch"
	"github.com/spokedns/spokedns/program"
	"github.com/spokedns/spokedns/webhook/internal/commandline"
)

const (
	label     = "app.kubernetes.io/name=spokedns-webhook" // of the chart's pods
	container = "webhook"
	timeout   = 15 * time.Second
)

// Pod is a running pod of the webhook.
type Pod struct {
	Namespace, Name string
	Args            []string // the arguments of the webhook's container

	pagesListen string
	cluster     program.Kubernetes
}

// Find returns the named pod, or without a name a pod of the only release. Without a namespace, it searches default, then all namespaces.
func Find(ctx context.Context, cluster program.Kubernetes, userAgent, namespace, name string) (*Pod, error) {
	cfg, err := cluster.Config(userAgent)
	if err != nil {
		return nil, err
	}
	api, err := listwatch.New(cfg)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	found, err := list(ctx, api, "/api/v1/namespaces/"+cmp.Or(namespace, "default")+"/pods", name)
	if err == nil && len(found) == 0 && namespace == "" {
		found, err = list(ctx, api, "/api/v1/pods", name)
	}
	var names []string
	for _, p := range found {
		names = append(names, p.Namespace+"/"+p.Name)
	}
	switch slices.Sort(names); {
	case err != nil:
		return nil, err
	case len(found) == 0 && name != "":
		return nil, fmt.Errorf("--pod=%s: must be a running pod in the namespace of --namespace", name)
	case len(found) == 0:
		return nil, fmt.Errorf("no running pod has the label %s; set --namespace or --pod", label)
	case len(found) > 1:
		return nil, fmt.Errorf("there are several webhooks; set --namespace and --pod to one of %s", strings.Join(names, ", "))
	}
	p := &Pod{Namespace: found[0].Namespace, Name: found[0].Name, cluster: cluster}
	for _, c := range slices.Concat(found[0].Spec.InitContainers, found[0].Spec.Containers) {
		if c.Name != container {
			continue
		}
		p.Args = c.Args
		if i := slices.IndexFunc(c.Env, func(e corev1.EnvVar) bool { return e.Name == "PAGES_LISTEN" }); i >= 0 {
			p.pagesListen = c.Env[i].Value
		}
	}
	return p, nil
}

// list returns one running pod of each release: every replica serves the pages of the leader.
func list(ctx context.Context, api *listwatch.Client, path, name string) ([]*corev1.Pod, error) {
	query := url.Values{"labelSelector": {label}, "fieldSelector": {"status.phase=Running"}}
	if name != "" {
		query = url.Values{"fieldSelector": {"status.phase=Running,metadata.name=" + name}}
	}
	found := map[string]*corev1.Pod{}
	_, err := api.List(ctx, path, query, func(read listwatch.Decode) error {
		p := &corev1.Pod{}
		err := read(p)
		if err == nil && p.DeletionTimestamp == nil && p.Spec.RestartPolicy != corev1.RestartPolicyNever { // skips the short-lived helm test pod
			found[p.Namespace+"/"+p.Labels["app.kubernetes.io/instance"]] = p
		}
		return err
	})
	return slices.Collect(maps.Values(found)), err
}

// ServesPagesAt reports whether the API server can reach the web pages at a port.
func (p *Pod) ServesPagesAt(port int) bool {
	host, own, _ := net.SplitHostPort(p.pagesListen)
	return p.pagesListen == "" || own == strconv.Itoa(port) && host != "localhost" && !net.ParseIP(host).IsLoopback()
}

// Exec runs the webhook's program in the pod. It uses kubectl, so that every kind of login and proxy works.
func (p *Pod) Exec(ctx context.Context, args []string, stdout, stderr io.Writer) error {
	kubectl := exec.CommandContext(ctx, "kubectl", append([]string{
		"--context=" + p.cluster.Context, "--namespace=" + p.Namespace, "exec", p.Name, "--container=" + container, "--", "/spokedns",
	}, args...)...)
	kubectl.Env, kubectl.Stdout, kubectl.Stderr = append(os.Environ(), "KUBECONFIG="+p.cluster.Kubeconfig), stdout, stderr
	err := kubectl.Run()
	if exit, ended := errors.AsType[*exec.ExitError](err); ended {
		return commandline.ExitStatus(max(1, exit.ExitCode())) // it has printed the reason
	}
	return err
}
