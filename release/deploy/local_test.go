package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/spokedns/spokedns/release/images"
)

func nodeOf(name, providerID, version string) corev1.Node {
	var n corev1.Node
	n.Name, n.Spec.ProviderID = name, providerID
	n.Status.NodeInfo = corev1.NodeSystemInfo{KubeletVersion: version, MachineID: "abc", Architecture: "amd64"}
	return n
}

func TestTheNodesDecideHowImagesAreLoaded(t *testing.T) {
	const plain, k3s, k3sImport = "v1.34.0", "v1.34.1+k3s1", "k3s ctr --namespace=k8s.io images import "
	minikube := nodeOf("lab", "", plain)
	minikube.Labels = map[string]string{"minikube.k8s.io/name": "lab"}
	pi := nodeOf("pi", "k3s://pi", k3s)
	for _, c := range []struct {
		nodes []corev1.Node
		here  computer
		want  string // empty if a registry is needed
		isRun bool
	}{
		{[]corev1.Node{nodeOf("a", "kind://docker/my-lab/a", plain)}, computer{}, "kind load image-archive 'a b' --name=my-lab", true},
		{
			[]corev1.Node{nodeOf("a", "kind://podman/kind/a", plain)},
			computer{},
			"env KIND_EXPERIMENTAL_PROVIDER=podman kind load image-archive 'a b' --name=kind", true,
		},
		{
			[]corev1.Node{nodeOf("k3d-added-0", "", k3s), nodeOf("k3d-my-lab-server-0", "", k3s)},
			computer{},
			"k3d image import 'a b' --cluster=my-lab", true,
		},
		{[]corev1.Node{minikube}, computer{}, "minikube image load 'a b' --profile=lab", true},
		{[]corev1.Node{pi}, computer{"abc", true}, k3sImport + "'a b'", true},
		{[]corev1.Node{pi}, computer{"abc", false}, "sudo " + k3sImport + "'a b'", false},
		{[]corev1.Node{pi}, computer{"other", true}, "ssh pi sudo " + k3sImport + "- < 'a b'", false},
		{nodes: []corev1.Node{pi, nodeOf("pi2", "k3s://pi2", k3s)}},
		{nodes: []corev1.Node{nodeOf("a", "aws:///eu-west-1a/i-1", plain)}},
		{},
	} {
		l, err := localClusterOf(c.nodes, c.here, "a b")
		if c.want == "" {
			if err == nil || !strings.Contains(err.Error(), "must be a registry") || !strings.Contains(err.Error(), "only an example") {
				t.Errorf("%d nodes: got %v, want to be asked for a registry", len(c.nodes), err)
			}
			continue
		}
		must(t, err)
		if l.manual != c.want || (len(l.command) > 0) != c.isRun {
			t.Errorf("got %s and %q, want %s", l.manual, l.command, c.want)
		}
	}
}

// A script stands in for kind.
func TestOnlyMissingImagesAreLoaded(t *testing.T) {
	dir := t.TempDir()
	must(t, os.Mkdir(filepath.Join(dir, "tiny"), 0o755))
	write := func(name, text string) { must(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o700)) }
	write("go.mod", "module example.org/tiny\n\ngo 1.26\n")
	write("tiny/main.go", "package main\n\nfunc main() {}\n")
	write("kind", "#!/bin/sh\ntest -s \"$3\"\n")
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
	build := images.Options{
		Root: dir, Dir: dir, Programs: []string{"tiny"}, Registry: images.Registry, Source: images.Source{Release: "1.0", Version: "1.0-a"},
	}
	node := nodeOf("a", "kind://docker/kind/a", "v1.34.0")
	l, err := localClusterOf([]corev1.Node{node, node}, computer{}, archiveIn(dir))
	must(t, err)
	load := func(userRunsIt bool, want string) string {
		t.Helper()
		var out strings.Builder
		tag, err := l.load(t.Context(), build, &out, func() bool { return userRunsIt })
		if err != nil {
			out.WriteString(err.Error())
		}
		if !regexp.MustCompile(want).MatchString(out.String()) {
			t.Errorf("want %s in:\n%s", want, &out)
		}
		return tag
	}
	tag := load(false, "^kind load .*\n$")

	write("kind", "#!/bin/sh\nexit 1\n")
	load(true, "\n    kind load .*\n\n$")
	has := []corev1.ContainerImage{{Names: []string{images.Registry + "/tiny:" + tag}}}
	l.nodes[0].Status.Images = has
	load(false, "\n    kind load .*\n\nnothing was installed")
	l.nodes[1].Status.Images = has
	load(false, "^The nodes have these images already")

	write("tiny/main.go", "package main\n\nfunc main() { println() }\n")
	load(false, "nothing was installed")
}

func TestLoadedImagesMustNotBePulled(t *testing.T) {
	for image, isRejected := range map[string]bool{images.Registry + "/webhook:1": true, "mine.test/webhook:1": false} {
		pod := corev1.PodSpec{InitContainers: []corev1.Container{{Image: image, ImagePullPolicy: corev1.PullAlways}}}
		if err := checkPullPolicy([]corev1.PodSpec{pod}); (err != nil) != isRejected {
			t.Errorf("%s: got %v", image, err)
		}
	}
}

func TestTheNextUpgradeKeepsTheImages(t *testing.T) {
	values, err := readValues(valuesFiles(t, "centralDNS: {setup: {image: {tag: mine}}}"), "mine.test")
	must(t, err)
	r := release{cluster: cluster{context: "my lab", namespace: "dns"}, name: "dns", chart: "/a/charts/spokedns", values: values}
	var out strings.Builder
	r.printNextUpgrade(&out, []string{"corednsconfig", "webhook"}, "new")
	want := "    helm upgrade dns charts/spokedns --namespace=dns '--kube-context=my lab' --values=" + values.files[0] +
		" --set-string=global.spokednsRegistry=mine.test --set-string=corednsconfig.image.tag=new --set-string=webhook.image.tag=new --wait\n"
	if !strings.HasSuffix(out.String(), want) {
		t.Errorf("got %swant %s", &out, want)
	}
}
