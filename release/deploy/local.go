package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/term"
	corev1 "k8s.io/api/core/v1"

	"github.com/spokedns/spokedns/internal/shell"
	"github.com/spokedns/spokedns/release/images"
)

// localCluster is a cluster on one machine, whose nodes can get images from an archive instead of a registry.
type localCluster struct {
	nodes   []corev1.Node
	archive string
	command []string // loads the archive into all nodes; empty if only the user can do that
	manual  string   // the same for the user's shell
}

// computer is where this program runs.
type computer struct {
	machineID string
	isRoot    bool
}

func thisComputer() computer {
	id, _ := os.ReadFile("/etc/machine-id") // macOS has none, and is no node
	return computer{machineID: strings.TrimSpace(string(id)), isRoot: os.Geteuid() == 0}
}

// localClusterOf recognizes kind, k3d, minikube and a single k3s node. The name of the context is no evidence, because users change it.
func localClusterOf(nodes []corev1.Node, here computer, archive string) (*localCluster, error) {
	var node corev1.Node
	if len(nodes) > 0 {
		node = nodes[0]
	}
	kind := regexp.MustCompile(`^kind://([^/]+)/([^/]+)/`).FindStringSubmatch(node.Spec.ProviderID)
	k3d := regexp.MustCompile(`^k3d-(.+)-(server|agent)-\d+$`)
	ofK3d := slices.IndexFunc(nodes, func(n corev1.Node) bool { return k3d.MatchString(n.Name) }) // added nodes can have any name
	isK3s := strings.Contains(node.Status.NodeInfo.KubeletVersion, "+k3s")
	profile := node.Labels["minikube.k8s.io/name"]

	l := &localCluster{nodes: nodes, archive: archive}
	switch {
	case kind != nil:
		l.use("kind", "load", "image-archive", archive, "--name="+kind[2])
		if provider := kind[1]; provider != "docker" {
			l.use(append([]string{"env", "KIND_EXPERIMENTAL_PROVIDER=" + provider}, l.command...)...)
		}
	case isK3s && ofK3d >= 0:
		l.use("k3d", "image", "import", archive, "--cluster="+k3d.FindStringSubmatch(nodes[ofK3d].Name)[1])
	case profile != "":
		l.use("minikube", "image", "load", archive, "--profile="+profile)
	case isK3s && len(nodes) == 1:
		l.useK3s(node, here)
	default:
		return nil, errors.New("REGISTRY, or global.spokednsRegistry in your values, must be a registry from which your cluster can pull; " +
			images.Registry + " is only an example. Only kind, k3d, minikube and a single k3s node need none")
	}
	return l, nil
}

func (l *localCluster) use(command ...string) { l.command, l.manual = command, commandLine(command) }

// useK3s leaves sudo and ssh to the user.
func (l *localCluster) useK3s(node corev1.Node, here computer) {
	importFrom := func(file string) []string {
		return []string{"k3s", "ctr", "--namespace=k8s.io", "images", "import", file}
	}
	switch {
	case here.machineID == "" || here.machineID != node.Status.NodeInfo.MachineID:
		l.manual = commandLine(append([]string{"ssh", node.Name, "sudo"}, importFrom("-")...)) + " < " + shell.Quote(l.archive)
	case here.isRoot:
		l.use(importFrom(l.archive)...)
	default:
		l.manual = "sudo " + commandLine(importFrom(l.archive))
	}
}

// archiveIn returns the file for the images of a local cluster in a checkout.
func archiveIn(root string) string { return filepath.Join(root, "bin", "images", "for-nodes.tar") }

// checkPullPolicy rejects pods that would ask the example registry although their node has the image.
func checkPullPolicy(pods []corev1.PodSpec) error {
	for _, pod := range pods {
		for _, c := range slices.Concat(pod.InitContainers, pod.Containers) {
			if strings.HasPrefix(c.Image, images.Registry+"/") && c.ImagePullPolicy == corev1.PullAlways {
				return fmt.Errorf("VALUES: image.pullPolicy of container %s: Always: must be IfNotPresent or Never without a registry", c.Name)
			}
		}
	}
	return nil
}

// load builds the images, loads them into the nodes unless those have them, and returns their tag. If that takes a command of the user, it
// calls await, which reports whether the user has run it.
func (l *localCluster) load(ctx context.Context, build images.Options, out io.Writer, await func() bool) (string, error) {
	if len(build.Programs) == 0 {
		return "", nil
	}
	build.Architectures = []string{l.nodes[0].Status.NodeInfo.Architecture} // all nodes are on one machine
	built, err := buildImages(ctx, build)
	if err != nil {
		return "", err
	}
	tag, err := build.WriteForNodes(l.archive, built)
	if err != nil {
		return "", err
	}
	if !slices.ContainsFunc(build.Programs, func(program string) bool { return l.lacks(build.Registry + "/" + program + ":" + tag) }) {
		fmt.Fprintln(out, "The nodes have these images already, with the tag", tag)
		return tag, nil
	}

	if len(l.command) > 0 {
		fmt.Fprintln(out, l.manual)
		err := show(command(ctx, l.command[0], l.command[1:]...))
		if err == nil || ctx.Err() != nil {
			return tag, err
		}
		fmt.Fprintln(out, err)
	}
	fmt.Fprintf(out, "Without a registry, this command must load the images into the cluster:\n\n    %s\n\n", l.manual)
	if !await() {
		return "", errors.New("nothing was installed; run that command, wait a minute until the nodes report the images, and deploy again")
	}
	return tag, nil
}

// lacks reports whether any node does not list an image. Nodes only list their 50 largest ones, so it may exist nevertheless.
func (l *localCluster) lacks(ref string) bool {
	return slices.ContainsFunc(l.nodes, func(node corev1.Node) bool {
		return !slices.ContainsFunc(node.Status.Images, func(image corev1.ContainerImage) bool { return slices.Contains(image.Names, ref) })
	})
}

// awaitEnter reports whether a person at a terminal has pressed Enter before ctx ends. It does not wait for a script.
func awaitEnter(ctx context.Context, input *os.File) bool {
	if !term.IsTerminal(int(input.Fd())) {
		return false
	}
	fmt.Print("Run it in another terminal, and then press Enter here. ")
	pressed := make(chan bool, 1)
	go func() {
		_, err := bufio.NewReader(input).ReadString('\n')
		pressed <- err == nil
	}()
	select {
	case isPressed := <-pressed:
		return isPressed
	case <-ctx.Done():
		return false
	}
}
