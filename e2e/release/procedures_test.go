package release_test

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/e2e/cluster"
	"github.com/spokedns/spokedns/e2e/release"
	"github.com/spokedns/spokedns/e2e/stack"
)

const (
	workloadZone = "workload01.openmcp.cluster"
	frontHost    = "front." + workloadZone
	frontAddress = "10.3.0.1"
)

// TestProcedures runs the procedures of the manual that TestCharts and TestUpgrade do not, with the commands from the pages. After each
// of them, a new name must be published.
func TestProcedures(t *testing.T) {
	h := newSuite(t)
	h.addEtcdctl()
	h.order = []string{release.Center, release.Workload}
	for _, namespace := range h.order {
		h.must(h.Install(t.Context(), h.scenarios[namespace]))
		h.awaitReady(namespace)
	}
	h.publishCentrally("front")
	for _, procedure := range []struct {
		name       string
		do         func(*suite)
		losesNames bool
	}{
		{name: "replace-member", do: (*suite).replacesEtcdMember},
		{name: "replace-ca", do: (*suite).replacesCentralCA},
		{name: "rebuild-etcd", do: (*suite).rebuildsEtcd, losesNames: true},
		{name: "defragment", do: (*suite).defragmentsEtcd},
		{name: "restore-corefile", do: (*suite).restoresCorefile},
		{name: "pause-name", do: (*suite).pausesAName},
		{name: "encrypt-ownership", do: (*suite).encryptsOwnership},
		{name: "delete-keys", do: (*suite).deletesKeysOfACluster, losesNames: true},
		{name: "raise-quota", do: (*suite).raisesEtcdQuota},
	} {
		passed := t.Run(procedure.name, func(t *testing.T) {
			h := h.on(t)
			h.awaitSteadyAnswers()
			lookups := h.startLookups(h.centralAddr(), frontHost)
			procedure.do(h)
			h.publishCentrally(procedure.name)
			tally := h.stopLookups(lookups)
			if !procedure.losesNames {
				h.expectNoFailures("the central DNS", tally)
			}
		})
		if !passed {
			h.describe()
		}
	}
	t.Run("reinstall", func(t *testing.T) { h.on(t).reinstallsCentralDNS() })
}

// addEtcdctl adds etcdctl to etcd's image, where the official one has it. No other test needs it, so it is not among `make tools`.
func (h *suite) addEtcdctl() {
	program := filepath.Join(h.TempDir(), "etcdctl")
	build := exec.CommandContext(h.Context(), "go", "build", "-ldflags=-s -w", "-o", program, "tool")
	build.Dir = filepath.Join(stack.Root(), "e2e", "tools", "etcdctl-v3.6")
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		h.Fatalf("build etcdctl: %v: %s", err, out)
	}
	images, err := cluster.ChartImages(h.Context(), stack.Root())
	h.must(err)
	for _, image := range images {
		if image.Entrypoint[0] == "/usr/local/bin/etcd" {
			image.Files["/usr/local/bin/etcdctl"] = program
			h.must(h.Cluster.Import(h.Context(), image))
		}
	}
}

// publishCentrally creates an Ingress, and waits until the central DNS has its name.
func (h *suite) publishCentrally(label string) {
	h.Helper()
	h.ingress(label, "public", label+"."+workloadZone, frontAddress)
	h.awaitAnswer(h.centralAddr(), label+"."+workloadZone, "A", frontAddress)
}

// awaitSteadyAnswers waits until no replica of CoreDNS has a denial of frontHost in its cache. Each query reaches a random one.
func (h *suite) awaitSteadyAnswers() {
	server := h.centralAddr()
	h.eventually(func(ctx context.Context) error {
		for range 30 {
			addresses, err := stack.Query(ctx, server, frontHost, "A")
			if len(addresses) == 0 {
				return errors.Join(err, errors.New(frontHost+" has no address"))
			}
		}
		return nil
	})
}

// runAtCenter runs a command of the runbooks for the release with the central DNS, in the environment's directory.
func (h *suite) runAtCenter(command string) string {
	h.Helper()
	if args, isEtcdctl := strings.CutPrefix(command, "etcdctl"); isEtcdctl {
		command = h.documented("docs/runbooks/README.md", "`etcdctl` is `(.*)`") + args
	}
	command = strings.NewReplacer(" -n dns ", " -n "+release.Center+" ", "charts/spokedns", h.Package.Dir).Replace(command)
	h.Log(command)
	return h.shell(h.Dir, command)
}
