package corefile_test

import (
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/spokedns/spokedns/corednsconfig/corefile"
)

// TestCheckFindsEveryFault checks the files of testdata/faulty. Their first line has the expected fault, and whether
// CoreDNS 1.15.0 starts with the file. e2e/fleet/corefile tests the latter with the real CoreDNS.
func TestCheckFindsEveryFault(t *testing.T) {
	header := regexp.MustCompile(`^# want: (\w+) line (\d+); (?:version ([\d.]+); )?CoreDNS 1\.15\.0 (?:refuses|starts)$`)
	paths, err := filepath.Glob("testdata/faulty/*")
	if err != nil || len(paths) < 25 {
		t.Fatalf("found %d files in testdata/faulty (%v), want at least 25", len(paths), err)
	}
	for _, path := range paths {
		t.Run(filepath.Base(path), func(t *testing.T) {
			src, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			first, _, _ := strings.Cut(string(src), "\n")
			m := header.FindStringSubmatch(first)
			if m == nil {
				t.Fatalf("first line %q does not match %s", first, header)
			}

			wantReason, lineText, release := m[1], m[2], m[3]
			line, err := strconv.Atoi(lineText)
			if err != nil {
				t.Fatal(err)
			}
			rules := corefile.Rules{Site: corefile.Site{Version: version(t, "1.15.0")}}
			if release != "" {
				rules.Site.Version = version(t, release)
			}
			err = corefile.Check(src, corefile.Process{Imports: map[string][]byte{}}, rules)
			faults := corefile.Faults(err)
			if len(faults) != 1 {
				t.Fatalf("got %d faults (%v), want one", len(faults), err)
			}
			f := faults[0]
			isAtUsersLine := f.Line == line && !f.Ours && f.File == ""
			if string(f.Reason) != wantReason || !isAtUsersLine {
				t.Errorf("got %s in line %d (%v), want %s in line %d", f.Reason, f.Line, err, wantReason, line)
			}
		})
	}
}

// TestCheckAcceptsDistributions checks that the Corefiles of distributions have no faults in the version that they are
// shipped with, neither without nor with our block.
func TestCheckAcceptsDistributions(t *testing.T) {
	all := corpus(t)
	for name, release := range map[string]string{
		"kubeadm-1.13": "1.2.6", "kubeadm-1.17": "1.6.5", "kubeadm-1.28": "1.10.1", "kubeadm-1.34": "1.12.1", "kind": "1.12.1",
		"talos": "1.13.1", "minikube": "1.12.1", "eks": "1.11.4", "aks": "1.12.1", "k3s": "1.12.3", "rke2": "1.12.4",
		"gardener": "1.13.1", "openshift": "1.11.3", "node-local": "1.11.3", "digitalocean": "1.11.3", "kops": "1.12.1",
		"microk8s": "1.10.1", "submariner": "1.12.1", "odd-quotes": "1.15.0", "odd-snippets": "1.15.0", "odd-comments": "1.15.0",
		"odd-crlf": "1.15.0", "odd-no-brace": "1.15.0", "odd-view": "1.15.0", "odd-bom": "1.15.0", "odd-brace-next-line": "1.15.0",
	} {
		t.Run(name, func(t *testing.T) {
			src := all[name]
			process := corefile.Process{Imports: map[string][]byte{}}
			rules := corefile.Rules{
				ClusterDomain: "cluster.local", ClusterDNS: []netip.Addr{netip.MustParseAddr("10.96.0.10")},
			}
			if release != "" {
				rules.Site.Version = version(t, release)
			}
			if err := corefile.Check(src, process, rules); err != nil {
				t.Fatalf("without our block: %v", err)
			}

			file, err := corefile.Parse(src, process)
			if err != nil {
				t.Fatal(err)
			}
			site, err := file.Site()
			if err != nil {
				t.Fatal(err)
			}
			site.Version = rules.Site.Version
			rules.Want = []corefile.Forward{forward("openmcp.test", "10.0.0.1", "10.0.0.2")}
			edited := mustEdit(t, src, rules.Want, site)
			if err := corefile.Check(edited, process, rules); err != nil {
				t.Errorf("with our block: %v\n%s", err, edited)
			}
		})
	}
}

// TestDuplicatesNameBothFiles checks that the fault has the positions of both blocks.
func TestDuplicatesNameBothFiles(t *testing.T) {
	process := corefile.Process{Imports: map[string][]byte{
		"/etc/coredns/custom/a.server": []byte("# first\nlab.example:53 {\n    whoami\n}\n"),
		"/etc/coredns/custom/b.server": []byte("lab.example {\n    whoami\n}\n"),
	}}
	src := []byte(".:53 {\n    whoami\n}\nimport custom/*.server\n.:53 {\n    whoami\n}\n")
	var got []string
	for _, f := range corefile.Faults(corefile.Check(src, process, corefile.Rules{})) {
		got = append(got, f.Error())
	}
	want := []string{
		"/etc/coredns/custom/b.server:1: dns://lab.example.:53 is already served by " +
			"the block at /etc/coredns/custom/a.server:2; CoreDNS does not start",
		"Corefile:5: dns://.:53 is already served by the block at Corefile:1; CoreDNS does not start",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("-want +got\n%s", diff)
	}

	process.Imports["/etc/coredns/custom/c.server"] = []byte("\n(common) {\n    errors\n}\n")
	_, err := corefile.Parse([]byte("(common) {\n    log\n}\nimport custom/c.server\n"), process)
	if want := `/etc/coredns/custom/c.server:2: snippet "common" is declared at Corefile:1 already`; err == nil || err.Error() != want {
		t.Errorf("got %v, want %s", err, want)
	}
}
