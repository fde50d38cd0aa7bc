package release_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/e2e/release"
	"github.com/spokedns/spokedns/release/images"
	"github.com/spokedns/spokedns/release/manual"
)

// TestReadme follows the README in a new cluster, from the values to a name in DNS.
func TestReadme(t *testing.T) {
	h := newSuite(t)
	defer h.describeFailure("dns")
	n := h.newNewcomer()
	n.followsReadme()
	n.deploysAgain()
	n.correctsBlockedPods()
	n.getsErrors()
	h.shell(n.dir, "helm uninstall dns --namespace dns; kubectl delete namespace dns shop")
	h.installsIntoLocalCluster()
}

// newcomer is a reader of the README, whose current context is not that of the test's cluster.
type newcomer struct {
	*terminal
	release.Workstation
}

const deploy = "make deploy CONTEXT=my-cluster VALUES=my-values.yaml"

func (h *suite) newNewcomer() newcomer {
	w, err := h.NewWorkstation(h.Context(), h.TempDir())
	h.must(err)
	w.Env = append(w.Env, "KUBECONFIG="+filepath.Join(w.Dir, "kubeconfig"))
	n := newcomer{terminal: &terminal{suite: h, namespace: "dns", dir: w.Dir}, Workstation: w}
	n.addProgram("spokedns", "webhook")
	n.useKey(h.Public.Key)
	n.enter(`mv tsig.key externaldns.key; cp ` + h.Cluster.Kubeconfig + ` kubeconfig
		kubectl config rename-context "$(kubectl config current-context)" my-cluster
		kubectl config set-cluster production --server=https://127.0.0.1:1
		kubectl config set-context production --cluster=production
		kubectl config use-context production`)
	return n
}

// enter runs commands in the checkout, and returns their output.
func (n newcomer) enter(commands string) string {
	n.Helper()
	return n.shell(n.dir, commands, n.Env...)
}

func (n newcomer) followsReadme() {
	var out string
	for _, block := range manual.Blocks(n.example("README.md")) {
		switch block.Language + " " + block.Directive {
		case "yaml file":
			n.write(valuesFile, n.replaced(block.Text, replace("192.0.2.53:53", n.Public.Addr), replace(images.Registry, n.Registry)))
		case "console run":
			for _, step := range block.Steps() {
				const changesAreFine = " || [ $? = 2 ]"
				if !step.Matches(n.enter(strings.TrimSpace(step.Command) + changesAreFine)) {
					n.Errorf("$ %sdoes not print\n%s", step.Command, step.Output)
				}
			}
		case "sh run":
			out = n.enter(block.Text)
		}
	}
	n.expectContains(out, "of cluster my-cluster ("+n.Cluster.Config.Host)
	n.expectContains(out, " 0 failed")
	if strings.Count(out, "\npushed ") != 1 || strings.Contains(out, "WARNING") {
		n.Errorf("want only the webhook's image, and no warning of the chart")
	}

	n.enter("kubectl --context my-cluster create namespace shop; kubectl --context my-cluster apply -f docs/examples/ingresses.yaml")
	n.must(n.Address(n.Context(), "shop", "ingress/admin", ingressAddress))
	n.requireAnswer(n.Public.Addr, "shop.example.org", "A", hub)
	n.expectContains(n.enter("spokedns explain shop.example.org --context my-cluster"), "rewrite to custom-ip by publish[0]")
}

// deploysAgain deploys new values, and then changed code and a second program to another repository.
func (n newcomer) deploysAgain() {
	n.edit(valuesFile, replace(hub, otherHub))
	n.expectContains(n.enter(deploy), "custom-ip has "+otherHub) // doctor checks the new values
	n.requireAnswer(n.Public.Addr, "shop.example.org", "A", otherHub)
	n.requireNoRecords(n.Public.Addr, "admin.example.org", "A")

	n.enter("helm upgrade dns charts/spokedns --kube-context my-cluster -n dns --values my-values.yaml --wait") // the default tag exists

	n.edit("webhook/main.go", replace("func main() {", `func main() { println("changed code");`))
	n.write("zones.yaml", "install: {zonecontroller: true}")
	out := n.enter("make deploy CONTEXT=my-cluster VALUES='my-values.yaml zones.yaml' REGISTRY=" + n.Registry + "/other/")
	n.expectContains(out, "dnszones.dns.spokedns.io serverside-applied")
	n.expectContains(out, "pushed "+n.Registry+"/other/zonecontroller:")
	n.expectContains(n.kubectlInNamespace("logs", n.pod("dns", "webhook").Name, "--container=webhook"), "changed code")
}

// correctsBlockedPods gets the reason why a pod cannot start instead of Helm's timeout, and can deploy again.
func (n newcomer) correctsBlockedPods() {
	const withMore = deploy + " VALUES='my-values.yaml more.yaml'"
	n.write("more.yaml", "webhook: {externalDNS: {image: {repository: '127.0.0.1:1/external-dns'}}}")
	n.expectContains(n.enter("! "+withMore), "cannot start: its node cannot pull 127.0.0.1:1/external-dns")

	n.write("more.yaml", "webhook: {secrets: [{secretName: more, mountPath: /etc/more}]}")
	out := n.enter("! " + withMore)
	n.expectContains(out, "Create secret/more in namespace dns now")
	n.expectContains(out, "cannot start: secret/more does not exist in namespace dns")
	n.expectContains(n.enter("kubectl --context my-cluster -n dns create secret generic more; "+withMore), " 0 failed")
}

func (n newcomer) getsErrors() {
	n.must(os.RemoveAll(filepath.Join(n.dir, "bin", "images")))
	n.write("wrong.yaml", "webhook: {replica: 2}")
	for command, want := range map[string]string{
		"make deploy":                                  "VALUES is not set",
		"make deploy VALUES=my-values.yaml":            "of cluster production (https://127.0.0.1:1)",
		deploy + " CONTEXT=my-clusterr":                `CONTEXT: "my-clusterr"`,
		deploy + " VALUES='my-values.yaml wrong.yaml'": "'replica' not allowed",
		"DOCKER_CONFIG=. " + deploy:                    "with your login of docker or podman",
	} {
		n.expectContains(n.enter("! "+command), want)
	}
	n.enter("test ! -e bin/images") // the errors come before the build
}
