package main

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/term"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/spokedns/spokedns/internal/kubectl"
)

// cluster is a namespace in a cluster. Each command names the context, because the user may select another one during the build.
type cluster struct {
	context, server, namespace string
	kubeconfigOfHelm           string // a temporary file, if only kubectl knows the context
}

// findCluster returns the cluster of a context, or of the current one.
func findCluster(ctx context.Context, name, namespace string) (cluster, error) {
	c := cluster{context: name, namespace: namespace}
	out, err := output(c.kubectl(ctx, "config", "view", "--minify", "--output=jsonpath={.clusters[0].cluster.server} {.current-context}"))
	if host := os.Getenv("KUBERNETES_SERVICE_HOST"); err != nil && name == "" && host != "" {
		c.server = "that of this pod's service account, at " + host
		return c, nil
	}
	if err != nil {
		return c, fmt.Errorf("CONTEXT: %q: must be one of `kubectl config get-contexts`: %w", name, err)
	}
	c.server, c.context, _ = strings.Cut(out, " ")
	return c, nil
}

// shareWithHelm lets Helm use a kubeconfig that only kubectl knows, until remove is called.
func (c *cluster) shareWithHelm() (remove func(), err error) {
	own := kubectl.OwnKubeconfig(c.context)
	if own == nil {
		return func() {}, nil
	}
	dir, err := os.MkdirTemp("", "spokedns-deploy-")
	if err != nil {
		return func() {}, err
	}
	c.kubeconfigOfHelm = filepath.Join(dir, "kubeconfig")
	return func() { _ = os.RemoveAll(dir) }, clientcmd.WriteToFile(*own, c.kubeconfigOfHelm)
}

// confirms asks a person at a terminal whether the current context is the right one. It does not ask a script.
func confirms(input *os.File) bool {
	if !term.IsTerminal(int(input.Fd())) {
		return true
	}
	fmt.Print("This is your current context. Deploy there? [y/N] ")
	answer, _ := bufio.NewReader(input).ReadString('\n')
	return slices.Contains([]string{"y", "yes"}, strings.ToLower(strings.TrimSpace(answer)))
}

func (c cluster) kubectl(ctx context.Context, args ...string) *exec.Cmd {
	return command(ctx, "kubectl", append(args, "--context="+c.context, "--namespace="+c.namespace)...)
}

func (c cluster) helm(ctx context.Context, args ...string) *exec.Cmd {
	cmd := command(ctx, "helm", append(args, "--kube-context="+c.context, "--namespace="+c.namespace)...)
	// Variables such as HELM_KUBEAPISERVER would give Helm another cluster or login than kubectl has.
	cmd.Env = slices.DeleteFunc(os.Environ(), func(variable string) bool { return strings.HasPrefix(variable, "HELM_KUBE") })
	if c.kubeconfigOfHelm != "" {
		cmd.Env = append(cmd.Env, "KUBECONFIG="+c.kubeconfigOfHelm)
	}
	return cmd
}

// nodes returns the Linux nodes.
func (c cluster) nodes(ctx context.Context) ([]corev1.Node, error) {
	var list corev1.NodeList
	out, err := output(c.kubectl(ctx, "get", "nodes", "--selector=kubernetes.io/os=linux", "--output=json"))
	if err == nil {
		err = json.Unmarshal([]byte(out), &list)
	}
	return list.Items, err
}
