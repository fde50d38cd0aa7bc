package main

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// runProgram runs the program without our environment variables.
func runProgram(t *testing.T, args ...string) (stdout string, err error) {
	t.Helper()
	for _, name := range []string{
		"NAMESPACE", "POD_NAMESPACE", "KUBECONFIG", "KUBE_CONTEXT", "HOME", "KUBERNETES_SERVICE_HOST", "SERVER", "ZONE",
	} {
		t.Setenv(name, "")
	}
	var out, logs bytes.Buffer
	err = run(t.Context(), args, &out, &logs)
	return out.String(), err
}

func TestHelpOfImportAndExport(t *testing.T) {
	for _, c := range []struct{ args, want string }{
		{"--help", "zonecontroller import --server=10.0.0.53"},
		{"import --help", "--selector=KEY=VALUE"},
		{"import --help", "--tsig-file=FILE"},
		{"export --help", "--kubeconfig=FILE"},
		{"--version", "devel"},
	} {
		out, err := runProgram(t, strings.Fields(c.args)...)
		if err != nil || !strings.Contains(out, c.want) {
			t.Errorf("%s: %v\n%s\nwant %q", c.args, err, out, c.want)
		}
	}
}

// TestInvalidImportAndExport checks that errors have the flag, its value and what is valid, and that nothing is
// printed.
func TestInvalidImportAndExport(t *testing.T) {
	broken := filepath.Join(t.TempDir(), "key.conf")
	if err := os.WriteFile(broken, []byte(`key "k" { algorithm hmac-sha256; };`), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ args, want string }{
		{"import", "--selector"},
		{"import --selector=a=b --server=127.0.0.1", "--zone: must be the name of the zone"},
		{"import --selector=a=b --server=127.0.0.1 --file=db", "--file and --server: only one of them may be set"},
		{"import --selector=a=b --file=/nowhere", "import: open /nowhere"},
		{"import --zone=example.org", "--selector"},
		{"import --zone=example.org --selector=a=b", "--server: must be the DNS server that has the zone"},
		{"import --zone=a..b --selector=a=b --server=127.0.0.1", `--zone: "a..b" is not a domain name`},
		{"import --zone=example.org --selector=a=b --server=127.0.0.1 --tsig-file=/nowhere", "--tsig-file: open /nowhere"},
		{"import --zone=example.org --selector=a=b --server=127.0.0.1 --tsig-file=" + broken, "--tsig-file: " + broken + ": must be the secret"},
		{"import --zone=example.org --selector=a=b --server=127.0.0.1:1", "import: "},
		{"export", "--zone"},
		{"export --zone=example.org", "--server or --kubeconfig: one of them must be set"},
		{"export --zone=example.org --kubeconfig=/nowhere", "kubeconfig: "},
		{"export --zone=example.org --server=a:b:c", "--server"},
	} {
		out, err := runProgram(t, strings.Fields(c.args)...)
		if err == nil || out != "" || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, %s; want %q", c.args, err, out, c.want)
		}
	}
}

// TestImportOfAFile checks a file with Windows line ends, Latin-1 and an included file.
func TestImportOfAFile(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "db.example.org")
	text := "; H\xf6ste\r\n$TTL 1h\r\n@ SOA ns1.example.net. root 7 2h 15m 2w 5m\r\n NS ns1.example.net.\r\n$INCLUDE hosts\r\n"
	for path, text := range map[string]string{file: text, filepath.Join(dir, "hosts"): "\uFEFFwww A 192.0.2.1\nodd+name A 192.0.2.2\n"} {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	out, err := runProgram(t, "import", "--selector=a=b", "--zone=example.org", "--file="+file, "--directory="+dir)
	if err != nil || !strings.Contains(out, "serial: 7") || !strings.Contains(out, "name: www.example.org-a\n") {
		t.Errorf("%v\n%s", err, out)
	}
	_, err = runProgram(t, "import", "--selector=a=b", "--zone=example.org", "--file="+file)
	if err == nil || !strings.Contains(err.Error(), `db.example.org:5: $INCLUDE "hosts": `) {
		t.Errorf("without --directory: %v", err)
	}
}

func TestDefaultPortIsAdded(t *testing.T) {
	for in, want := range map[string]string{
		"10.0.0.53": "10.0.0.53:53", "10.0.0.53:5353": "10.0.0.53:5353", "2001:db8::53": "[2001:db8::53]:53",
		"[2001:db8::53]:5353": "[2001:db8::53]:5353", "ns1.example.org": "ns1.example.org:53",
	} {
		if got := withPort(in); got != want {
			t.Errorf("%s: %s, want %s", in, got, want)
		}
	}
}
