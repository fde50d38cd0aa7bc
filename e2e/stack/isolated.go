package stack

import (
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// isolatedVariable has the name of the test for which a process was started in a network namespace.
const isolatedVariable = "SPOKEDNS_ISOLATED_TEST"

// IsolatedNetwork is the network namespace of a test. It has only a loopback device, so the test can use any address, also a public one.
type IsolatedNetwork struct {
	ip string // path of ip(8)
}

// Isolated runs the body of a top-level test in a new process of the test program, in a network namespace of its own. All servers that the
// body starts are in that namespace. It needs root.
func Isolated(t *testing.T, body func(t *testing.T, network IsolatedNetwork)) {
	t.Helper()
	ip, err := System("ip", "iproute2")
	if err != nil {
		t.Fatal(err)
	}
	if os.Getenv(isolatedVariable) == t.Name() {
		body(t, IsolatedNetwork{ip})
		return
	}

	// In the namespace, no module can be downloaded.
	WebhookProgram(t)
	download := exec.CommandContext(t.Context(), "go", "mod", "download")
	download.Dir = filepath.Join(Root(), "e2e", "tools", "crds")
	if err := run(download); err != nil {
		t.Fatal(err)
	}

	n, err := ForTest(t).namespace(t.Context(), "isolated")
	if err != nil {
		t.Fatal(err)
	}
	program, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	selection := "^" + regexp.QuoteMeta(t.Name()) + "$"
	if _, subtests, found := strings.Cut(flag.Lookup("test.run").Value.String(), "/"); found {
		selection += "/" + subtests
	}
	cmd := exec.Command(program, "-test.v", "-test.run="+selection, "-test.timeout="+flag.Lookup("test.timeout").Value.String())
	cmd.Env = append(os.Environ(), isolatedVariable+"="+t.Name())
	out, err := n.Command(cmd).CombinedOutput()
	t.Logf("in the network namespace:\n%s", out)
	if err != nil || !strings.Contains(string(out), "--- PASS: "+t.Name()+" ") {
		t.Errorf("the test has not passed in its network namespace: %v", err)
	}
}

// Add makes an IPv4 address reachable.
func (n IsolatedNetwork) Add(address string) error {
	return run(exec.Command(n.ip, "address", "add", address+"/32", "dev", "lo"))
}

// Remove makes an address unreachable again.
func (n IsolatedNetwork) Remove(address string) error {
	return run(exec.Command(n.ip, "address", "delete", address+"/32", "dev", "lo"))
}
