package release_test

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/spokedns/spokedns/e2e/release"
	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/release/manual"
)

// installsIntoLocalCluster runs the section "A local test cluster" of docs/demo.md verbatim. It skips `make images` and `make cluster`,
// because the test's cluster is equivalent.
func (h *suite) installsIntoLocalCluster() {
	section := h.documented("docs/demo.md", `(?s)\n## A local test cluster\n(.*)`)
	section, _, _ = strings.Cut(section, "\n## ")

	var commands, makeTargets []string
	for _, block := range manual.Blocks(section) {
		for line := range strings.Lines(block.Text) {
			if strings.HasPrefix(line, "make ") {
				makeTargets = append(makeTargets, strings.Fields(line)[1])
			} else {
				commands = append(commands, line)
			}
		}
	}
	startsCluster := len(makeTargets) >= 2 && makeTargets[0] == "images" && makeTargets[1] == "cluster"
	installsChart := strings.Contains(strings.Join(commands, ""), "helm install")
	if !startsCluster || !installsChart {
		h.Fatalf("want make images, make cluster and helm install: %q, %q", makeTargets, commands)
	}

	checkout := h.TempDir() // a copy, since helm leaves the umbrella's dependencies in it
	h.must(os.CopyFS(filepath.Join(checkout, "charts"), os.DirFS(filepath.Join(stack.Root(), "charts"))))
	h.must(os.Symlink(h.Cluster.Dir, filepath.Join(checkout, "spokedns-cluster-spokedns")))
	out := h.shell(checkout, strings.Join(commands, ""), "TMPDIR="+checkout, "KUBECONFIG="+os.DevNull) // the page selects the cluster
	if strings.Contains(out, "WARNING") {
		h.Error("the first installation prints a warning")
	}

	_, notes, _ := strings.Cut(out, "\nNOTES:")
	commandsInNotes := regexp.MustCompile(`(?m)^  .*\n`).FindAllString(notes, -1)
	const firstAnswer = "10.0.0.80" // the address of the Ingress that the notes create
	out = h.shell(checkout, strings.Join(commandsInNotes, ""))
	h.expectContains(out, "A "+firstAnswer+",")
	nodePort := regexp.MustCompile(` 53:(\d+)/UDP`).FindStringSubmatch(out)
	if nodePort == nil {
		h.Fatal("the commands of the notes show no node port")
	}
	h.requireAnswer(h.Cluster.NodeIP.String()+":"+nodePort[1], "hello.example.org", "A", firstAnswer)
	h.expectContains(out, "service/dns-webhook-dns has no address") // the test cluster has no load balancer
	h.expectContains(h.runSpokedns("spokedns doctor -n dns"), "0 failed, 1 with a warning")
	h.must(h.Address(h.Context(), "dns", "service/dns-webhook-dns", h.Cluster.NodeIP.String()))
	h.awaitReady("dns")
	h.passesHelmTest("dns")
	h.expectContains(h.runSpokedns("spokedns doctor -n dns"), "the name server answers this computer")
}

// shell runs commands in a directory, which is also in PATH, and returns their output.
func (h *suite) shell(dir, commands string, env ...string) string {
	h.Helper()
	env = append([]string{
		"KUBECONFIG=" + h.Cluster.Kubeconfig,
		"PATH=" + dir + ":" + filepath.Join(stack.Root(), ".tools") + ":" + os.Getenv("PATH"),
		"HELM_CACHE_HOME=" + h.TempDir(), "HELM_CONFIG_HOME=" + h.TempDir(), "HELM_DATA_HOME=" + h.TempDir(),
	}, env...)
	out, err := release.Bounded(h.Context(), func(ctx context.Context) (string, error) {
		cmd := exec.CommandContext(ctx, "bash", "-euo", "pipefail", "-c", commands)
		cmd.Dir = dir
		cmd.Env = append(os.Environ(), env...)
		cmd.WaitDelay = 10 * time.Second // the children of a killed shell keep its output open
		out, err := cmd.CombinedOutput()
		return string(out), err
	})
	h.Log(out)
	h.must(err)
	return out
}
