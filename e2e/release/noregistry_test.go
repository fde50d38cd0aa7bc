package release_test

import (
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"github.com/spokedns/spokedns/release/manual"
)

// TestDeployWithoutRegistry installs the README's values from an archive in the real containerd. The node only has the label of minikube,
// and a script that fails stands in for that program.
func TestDeployWithoutRegistry(t *testing.T) {
	h := newSuite(t)
	defer h.describeFailure("dns")
	n := h.newNewcomer()
	blocks := manual.Blocks(n.example("README.md"))
	values := blocks[slices.IndexFunc(blocks, func(b manual.Block) bool { return b.Language+" "+b.Directive == "yaml file" })]
	n.write(valuesFile, n.replaced(values.Text, replace("192.0.2.53:53", n.Public.Addr)))
	n.expectContains(n.enter("! "+deploy), "must be a registry from which your cluster can pull")

	n.alias("minikube", "false")
	n.enter(`kubectl config use-context my-cluster; kubectl label nodes --all minikube.k8s.io/name=lab
		kubectl create namespace dns; kubectl -n dns create secret generic tsig --from-file=secret=externaldns.key`)
	archive := filepath.Join(n.dir, "bin", "images", "for-nodes.tar")
	n.expectContains(n.enter("! "+deploy), "\n    minikube image load "+archive+" --profile=lab\n")

	n.must(n.Cluster.ImportArchives(n.Context(), archive))
	n.awaitOutput(`/webhook:[^"]+-copy-`, "get", "nodes", "--output=jsonpath={..images}")
	out := n.enter(deploy)
	n.expectContains(out, "The nodes have these images already")
	n.expectContains(out, " 0 failed")

	upgrade := regexp.MustCompile(`\n    (helm upgrade .*)\n$`).FindStringSubmatch(out)
	if upgrade == nil {
		t.Fatal("the output does not end with a command of Helm")
	}
	const imagesOfPods = "kubectl -n dns get deployments --output=jsonpath='{..initContainers[*].image} {..containers[*].image}'"
	before := n.enter(imagesOfPods)
	n.edit(valuesFile, replace(hub, otherHub))
	n.enter(upgrade[1])
	n.expectContains(n.enter(imagesOfPods), before)
	n.enter("kubectl create namespace shop; kubectl apply -f docs/examples/ingresses.yaml")
	n.awaitAnswer(n.Public.Addr, "shop.example.org", "A", otherHub)
}
