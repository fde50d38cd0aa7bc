package release_test

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/spokedns/spokedns/e2e/release"
	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/e2e/stack/cluster"
)

const (
	workloadZone = "workload01.openmcp.cluster"
	frontHost    = "front." + workloadZone
	frontAddress = "10.3.0.1"
)

// procedure is a subtest of TestProcedures. It installs what it needs, so it can run alone.
type procedure struct {
	name string
	do   func(*suite)
}

// untilPodsAreGone are the flags with which `helm uninstall` waits for the release's pods. Helm's default strategy can stop waiting at
// once, because it takes resources that it has not listed yet for deleted ones.
const untilPodsAreGone = "--wait=legacy --cascade=foreground"

// TestProcedures runs the procedures of the manual that TestCharts and TestUpgrade do not, with the commands from the pages, while a client
// queries. The groups share no release, and run at the same time.
func TestProcedures(t *testing.T) {
	h := newSuite(t)
	h.addExpandableVolumes()
	var groups sync.WaitGroup
	for _, group := range [][]procedure{centralProcedures(), zoneProcedures(), landscapeProcedures(), spokeProcedures(), migrations()} {
		groups.Go(func() {
			for _, p := range group {
				t.Run(p.name, func(t *testing.T) { p.do(h.on(t)) })
			}
		})
	}
	groups.Wait()
}

func centralProcedures() []procedure {
	return []procedure{
		{"replace-member", keepsCentralNames((*suite).replacesEtcdMember)},
		{"lint-etcd", keepsCentralNames((*suite).lintsEtcd)},
		{"etcd-permissions", keepsCentralNames((*suite).grantsEtcdPermissions)},
		{"etcd-users", keepsCentralNames((*suite).changesEtcdUsers)},
		{"delete-guards", keepsCentralNames((*suite).deletesGuards)},
		{"enlarge-etcd-volumes", keepsCentralNames((*suite).enlargesEtcdVolumes)},
		{"roll-back-corefile", keepsCentralNames((*suite).rollsBackCorefile)},
		{"replace-member-manually", keepsCentralNames((*suite).replacesEtcdMemberManually)},
		{"replace-ca", keepsCentralNames((*suite).replacesCentralCA)},
		{"rebuild-etcd", losesCentralNames((*suite).rebuildsEtcd)},
		{"defragment", keepsCentralNames((*suite).defragmentsEtcd)},
		{"restore-corefile", keepsCentralNames((*suite).restoresCorefile)},
		{"pause-name", keepsCentralNames((*suite).pausesAName)},
		{"encrypt-ownership", keepsCentralNames((*suite).encryptsOwnership)},
		{"delete-keys", losesCentralNames((*suite).deletesKeysOfACluster)},
		{"raise-quota", keepsCentralNames((*suite).raisesEtcdQuota)},
		{"reinstall", withCentralDNS((*suite).reinstallsCentralDNS)},
	}
}

// withCentralDNS first installs the central DNS and a cluster that publishes frontHost, unless an earlier procedure has done that.
func withCentralDNS(do func(*suite)) func(*suite) {
	return func(h *suite) {
		center := h.scenarios[release.Center]
		center.Set = slices.Concat(center.Set, []string{"install.corednsconfig=false"}) // landscapeProcedures have their own
		h.scenarios = map[string]release.Scenario{release.Center: center, release.Workload: h.scenarios[release.Workload]}
		defer h.describeFailure(release.Center, release.Workload)
		if !h.isInstalled(release.Center, release.Release) {
			h.addEtcdctl()
			for _, namespace := range []string{release.Center, release.Workload} {
				h.must(h.Install(h.Context(), h.scenarios[namespace]))
				h.awaitReady(namespace)
			}
		}
		h.publishCentrally("front")
		h.awaitSteadyAnswers()
		do(h)
	}
}

// losesCentralNames requires that a new name is published after the procedure.
func losesCentralNames(do func(*suite)) func(*suite) {
	return withCentralDNS(func(h *suite) {
		do(h)
		h.publishCentrally(h.procedureName())
	})
}

// keepsCentralNames also requires that no query fails.
func keepsCentralNames(do func(*suite)) func(*suite) {
	return withCentralDNS(func(h *suite) {
		client := h.startQuerying(h.centralAddr(), frontHost)
		defer client.stopAndExpectNoFailures()
		do(h)
		h.publishCentrally(h.procedureName())
	})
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
	h.applyIngress(label, "public", label+"."+workloadZone, frontAddress)
	h.awaitAnswer(h.centralAddr(), label+"."+workloadZone, "A", frontAddress)
}

// awaitSteadyAnswers waits until no replica of CoreDNS has a denial of frontHost in its cache. Each query reaches a random replica.
func (h *suite) awaitSteadyAnswers() {
	server := h.centralAddr()
	h.eventually(func(ctx context.Context) error {
		const queries = 30 // enough to reach every replica
		for range queries {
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
