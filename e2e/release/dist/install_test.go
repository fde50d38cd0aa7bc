package dist_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/e2e/stack"
)

// `go install` must work with the machine's Go, which may be as old as go.mod allows. The test installs the ipcontroller, because it has
// the fewest dependencies. Git is redirected to a clone of this checkout, and cannot use the network.
func TestGoInstallWorksWithTheInstalledGo(t *testing.T) {
	const module = "github.com/spokedns/spokedns"
	dir := t.TempDir()
	clone := filepath.Join(dir, "clone")
	run(t, stack.Root(), "git", "clone", "--quiet", "--bare", ".", clone)
	commit := strings.TrimSpace(run(t, clone, "git", "rev-parse", "HEAD"))
	cache := strings.TrimSpace(run(t, stack.Root(), "go", "env", "GOMODCACHE"))
	proxy := strings.TrimSpace(run(t, stack.Root(), "go", "env", "GOPROXY"))

	cmd := exec.CommandContext(t.Context(), installedGo(t), "install", module+"/ipcontroller@"+commit)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), "GOTOOLCHAIN=local", "GOROOT=", "GOBIN="+dir, "CGO_ENABLED=0",
		// Every package is compiled again, which takes much longer with optimizations.
		"GOFLAGS=-trimpath -modcacherw '-gcflags=all=-N -l -dwarf=false'", "GOGC=400",
		// The machine's module cache serves as a proxy, so that the test neither downloads modules again nor adds any to it.
		"GOMODCACHE="+filepath.Join(dir, "modules"), "GOPROXY=file://"+cache+"/cache/download,"+proxy, "GOSUMDB=off", "GOPRIVATE="+module,
		"GIT_ALLOW_PROTOCOL=file", "GIT_CONFIG_COUNT=1", "GIT_CONFIG_KEY_0=url."+clone+".insteadOf", "GIT_CONFIG_VALUE_0=https://"+module)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v:\n%s", cmd.Path, err, out)
	}

	shortCommit := commit[:12] // as in Go's pseudo-versions
	if out := run(t, dir, "./ipcontroller", "--version"); !strings.HasSuffix(out, "-"+shortCommit+"\n") {
		t.Errorf("--version prints %q, want commit %s", out, commit)
	}
	t.Logf("%s", run(t, dir, cmd.Path, "version", "ipcontroller"))
}

// installedGo is the go command that a shell finds here. `go test` puts its own toolchain first in PATH.
func installedGo(t *testing.T) string {
	t.Helper()
	all := strings.Fields(run(t, "", "which", "-a", "go"))
	if len(all) == 1 {
		return all[0]
	}
	return all[1]
}
