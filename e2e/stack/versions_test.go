package stack_test

import (
	"bytes"
	"debug/buildinfo"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/spokedns/spokedns/e2e/stack"
)

// The table in docs/is-it-for-you.md has the versions of the programs that the tests run.
func TestVersionsAreDocumented(t *testing.T) {
	documented := documentedVersions(t)

	tool := func(name string) string {
		path, err := stack.Tool(name)
		if err != nil {
			t.Fatal(err)
		}
		return path
	}
	tested := map[string][]string{
		"Kubernetes":   {versionOf(t, tool("kube-apiserver"), "--version"), versionOf(t, tool("kube-apiserver-v1.31"), "--version")},
		"Helm":         {versionOf(t, tool("helm"), "version", "--short")},
		"external-dns": {moduleVersion(t, tool("external-dns-v0.24")), moduleVersion(t, tool("external-dns-v0.20"))},
		"CoreDNS":      {versionOf(t, tool("coredns"), "-version")},
		"etcd":         {versionOf(t, tool("etcd"), "--version"), versionOf(t, tool("etcd-v3.6"), "--version")},
	}

	release, err := os.ReadFile("/etc/os-release")
	if err != nil {
		t.Fatal(err)
	}
	if bytes.Contains(release, []byte("VERSION_CODENAME=bookworm")) {
		maps.Copy(tested, nameServerVersions(t))
	} else {
		t.Log("the name servers' versions are those of Debian 12, and not compared on this system")
		for _, name := range []string{"BIND", "Knot DNS", "PowerDNS"} {
			delete(documented, name)
		}
	}

	if diff := cmp.Diff(tested, documented); diff != "" {
		t.Errorf("docs/is-it-for-you.md has other versions (+) than the tests (-):\n%s", diff)
	}
}

const versionPattern = `\d+\.\d+` // major and minor

// documentedVersions reads the table in docs/is-it-for-you.md, and returns the versions by program.
func documentedVersions(t *testing.T) map[string][]string {
	t.Helper()
	page, err := os.ReadFile(filepath.Join(stack.Root(), "docs", "is-it-for-you.md"))
	if err != nil {
		t.Fatal(err)
	}
	documented := map[string][]string{}
	// A row begins with a program's name, followed by a cell that starts with a digit.
	rows := regexp.MustCompile(`(?m)^\| ([A-Z]\w+|Knot DNS|external-dns|etcd) \| (\d[^|]*) \|`)
	for _, row := range rows.FindAllStringSubmatch(string(page), -1) {
		program, versions := row[1], row[2]
		documented[program] = regexp.MustCompile(versionPattern).FindAllString(versions, -1)
	}
	return documented
}

// nameServerVersions returns the installed versions by program.
func nameServerVersions(t *testing.T) map[string][]string {
	t.Helper()
	installed := map[string][]string{}
	versions, err := stack.BINDVersions(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, v := range versions {
		installed["BIND"] = append(installed["BIND"], v.Name)
	}
	for name, program := range map[string]string{"Knot DNS": "knotd", "PowerDNS": "pdns_server"} {
		path, err := stack.System(program, program)
		if err != nil {
			t.Fatal(err)
		}
		installed[name] = []string{versionOf(t, path, "--version")}
	}
	return installed
}

// versionOf returns the first version that a command prints.
func versionOf(t *testing.T, program string, args ...string) string {
	out, err := exec.CommandContext(t.Context(), program, args...).CombinedOutput()
	found := regexp.MustCompile(versionPattern).FindString(string(out)) // pdns_server fails after it has printed its version
	if found == "" {
		t.Fatalf("%s: %v: %s", program, err, out)
	}
	return found
}

// moduleVersion is the version of external-dns in a program, which does not print its own.
func moduleVersion(t *testing.T, program string) string {
	t.Helper()
	info, err := buildinfo.ReadFile(program)
	if err != nil {
		t.Fatal(err)
	}
	version := strings.TrimPrefix(info.Main.Version, "v")
	majorAndMinor := strings.SplitN(version, ".", 3)[:2]
	return strings.Join(majorAndMinor, ".")
}
