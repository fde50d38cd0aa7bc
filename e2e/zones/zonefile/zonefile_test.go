// Package zonefile tests the commands import and export of the compiled zonecontroller. A zone must be unchanged after it has moved from
// BIND to an API server, to a zone file, and to another BIND.
package zonefile

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/miekg/dns"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/spokedns/spokedns/e2e/stack"
)

const zone = "example.org"

// The servers refuse transfers that are not signed with this key.
const (
	keyName   = "mover"
	keySecret = "c3Bva2VkbnMgc3Bva2VkbnMgc3Bva2VkbnMgc3Bva2U="
	keyText   = "key \"mover\" {\n\talgorithm hmac-sha256;\n\tsecret \"" + keySecret + "\";\n};\n"
)

// serve starts a BIND that serves a copy of a zone file and accepts updates. The options are added to the zone statement.
func serve(t *testing.T, s *stack.Stack, name, source string, options ...string) string {
	t.Helper()
	text, err := os.ReadFile(source)
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), zone+".db")
	if err := os.WriteFile(file, text, 0o600); err != nil {
		t.Fatal(err)
	}

	program, err := stack.System("named", "bind9")
	if err != nil {
		t.Fatal(err)
	}
	port, err := stack.FreePort()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	conf := fmt.Sprintf(`%s
options { directory %q; pid-file "named.pid"; session-keyfile "session.key"; recursion no;
	listen-on port %d { 127.0.0.1; }; listen-on-v6 { none; }; dnssec-validation no; notify no; };
controls {};
zone %q { type primary; file %q; allow-transfer { key %[6]q; }; allow-update { key %[6]q; }; %[7]s };
`, keyText, dir, port, zone, file, keyName, strings.Join(options, " "))
	path := filepath.Join(dir, "named.conf")
	if err := os.WriteFile(path, []byte(conf), 0o600); err != nil {
		t.Fatal(err)
	}

	addr := fmt.Sprintf("127.0.0.1:%d", port)
	ready := func(ctx context.Context) error {
		soa, err := stack.Query(ctx, addr, zone, "SOA")
		if err == nil && len(soa) == 0 {
			err = errors.New("it does not serve the zone")
		}
		return err
	}
	if _, err := s.Start(t.Context(), name, ready, exec.Command(program, "-g", "-n", "1", "-c", path)); err != nil {
		t.Fatal(err)
	}
	return addr
}

// transferred returns the zone's sorted records, read with an independent client. It ignores the case of names (RFC 4343).
func transferred(t *testing.T, addr string) []string {
	t.Helper()
	m := new(dns.Msg)
	m.SetAxfr(zone + ".")
	const allowedSkew = 300 // seconds
	m.SetTsig(keyName+".", dns.HmacSHA256, allowedSkew, time.Now().Unix())
	tr := &dns.Transfer{TsigSecret: map[string]string{keyName + ".": keySecret}}
	envelopes, err := tr.In(m, addr)
	if err != nil {
		t.Fatal(err)
	}

	var records []string
	for e := range envelopes {
		if e.Error != nil {
			t.Fatal(e.Error)
		}
		for _, rr := range e.RR {
			rr.Header().Name = dns.CanonicalName(rr.Header().Name)
			switch rr := rr.(type) {
			case *dns.CNAME:
				rr.Target = dns.CanonicalName(rr.Target)
			case *dns.MX:
				rr.Mx = dns.CanonicalName(rr.Mx)
			}
			records = append(records, strings.ReplaceAll(rr.String(), "\t", " "))
		}
	}
	slices.Sort(records)
	return slices.Compact(records) // the SOA comes twice
}

func run(t *testing.T, program string, args ...string) (stdout, stderr string, err error) {
	t.Helper()
	var out, errs bytes.Buffer
	cmd := exec.CommandContext(t.Context(), program, args...)
	cmd.Stdout, cmd.Stderr = &out, &errs
	err = cmd.Run()
	return out.String(), errs.String(), err
}

// importable returns the records of the test zone that import does not skip.
func importable(records []string) []string {
	return slices.DeleteFunc(slices.Clone(records), func(r string) bool {
		for _, name := range []string{"shop.", "a-shop.", "where.", "odd+name."} {
			if strings.HasPrefix(r, name) {
				return true
			}
		}
		return false
	})
}

// programAndKey builds zonecontroller and writes the TSIG key file.
func programAndKey(t *testing.T) (program, keyFile string) {
	t.Helper()
	program, err := stack.Program(t.Context(), "zonecontroller")
	if err != nil {
		t.Fatal(err)
	}
	keyFile = filepath.Join(t.TempDir(), "key.conf")
	if err := os.WriteFile(keyFile, []byte(keyText), 0o600); err != nil {
		t.Fatal(err)
	}
	return program, keyFile
}

func TestImportAndExportPreserveAZone(t *testing.T) {
	ctx := t.Context()
	s := stack.ForTest(t)
	program, keyFile := programAndKey(t)
	from := serve(t, s, "before", filepath.Join("testdata", zone+".db"))
	before := transferred(t, from)

	objects, stderr, err := run(t, program, "import", "--server="+from, "--zone="+zone, "--tsig-file="+keyFile, "--selector=dns=main")
	if err != nil {
		t.Fatalf("%v\n%s", err, stderr)
	}
	for _, skipped := range []string{"shop.example.org A", "a-shop.example.org TXT", "where.example.org LOC", "odd+name.example.org TXT"} {
		if !strings.Contains(stderr, "record=\""+skipped+"\"") {
			t.Errorf("import prints\n%swithout naming the skipped record %s", stderr, skipped)
		}
	}
	if n := strings.Count(stderr, "skipped"); n != 4 {
		t.Errorf("import leaves out %d records, want 4:\n%s", n, stderr)
	}

	api, err := s.APIServer(ctx, stack.APIServerConfig{})
	if err != nil {
		t.Fatal(err)
	}
	if err := api.ApplyCRDs(ctx, stack.ZoneControllerCRDs()); err != nil {
		t.Fatal(err)
	}
	if err := api.ApplyYAML(ctx, objects); err != nil {
		t.Fatalf("the API server rejects the imported objects: %v\n%s", err, objects)
	}

	for name, args := range map[string][]string{
		"from the objects": {"--kubeconfig=" + api.Kubeconfig},
		"from the server":  {"--server=" + from, "--tsig-file=" + keyFile},
	} {
		t.Run(name, func(t *testing.T) {
			text, stderr, err := run(t, program, append([]string{"export", "--zone=" + zone}, args...)...)
			if err != nil {
				t.Fatalf("%v\n%s", err, stderr)
			}
			file := filepath.Join(t.TempDir(), zone+".db")
			if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}

			check, err := stack.System("named-checkzone", "bind9")
			if err != nil {
				t.Fatal(err)
			}
			if out, errs, err := run(t, check, zone, file); err != nil {
				t.Fatalf("%v\n%s%s\n%s", err, out, errs, text)
			}

			want := before
			if name == "from the objects" {
				want = importable(before)
			}
			to := serve(t, s, strings.ReplaceAll(name, " ", "-"), file)
			if diff := cmp.Diff(want, transferred(t, to)); diff != "" {
				t.Errorf("the zone has changed on its way (-before +after):\n%s", diff)
			}
		})
	}

	file := filepath.Join("testdata", zone+".db")
	if fromFile, _, err := run(t, program, "import", "--file="+file, "--selector=dns=main"); err != nil || fromFile != objects {
		t.Errorf("the imports from the file and from the server differ (%v):\n%s", err, cmp.Diff(objects, fromFile))
	}
	again, _, err := run(t, program, "import", "--server="+from, "--zone="+zone, "--tsig-file="+keyFile, "--selector=dns=main")
	if err != nil || again != objects {
		t.Errorf("a second import prints something else (%v):\n%s", err, cmp.Diff(objects, again))
	}
}

// Applying the imported objects changes nothing in DNS, not even the serial.
func TestImportedObjectsAdoptRecords(t *testing.T) {
	ctx := t.Context()
	s := stack.ForTest(t)
	program, keyFile := programAndKey(t)
	addr := serve(t, s, "named", filepath.Join("testdata", zone+".db"))
	before := transferred(t, addr)
	objects, stderr, err := run(t, program, "import", "--server="+addr, "--zone="+zone,
		"--tsig-file="+keyFile, "--selector=dns=main", "--namespace=dns")
	if err != nil {
		t.Fatalf("%v\n%s", err, stderr)
	}

	api, err := s.APIServer(ctx, stack.APIServerConfig{})
	if err != nil {
		t.Fatal(err)
	}
	if err := api.ApplyCRDs(ctx, stack.ZoneControllerCRDs()); err != nil {
		t.Fatal(err)
	}
	if err := api.ApplyYAML(ctx, "apiVersion: v1\nkind: Namespace\nmetadata: {name: dns}\n"); err != nil {
		t.Fatal(err)
	}
	serverAndKey := fmt.Sprintf(`apiVersion: v1
kind: Secret
metadata: {name: mover, namespace: dns}
stringData: {name: %s, secret: %s}
---
apiVersion: dns.spokedns.io/v1alpha1
kind: DNSServer
metadata: {name: there, namespace: dns, labels: {dns: main}}
spec: {address: "%s", role: Primary, tsig: {name: mover}}
---
`, keyName, keySecret, addr)
	if err := api.ApplyYAML(ctx, serverAndKey+strings.TrimPrefix(objects, "---\n")); err != nil {
		t.Fatal(err)
	}
	if _, err := s.ZoneController(ctx, stack.ZoneControllerConfig{Cluster: api, Namespace: "dns"}); err != nil {
		t.Fatal(err)
	}

	records := api.Dynamic.Resource(schema.GroupVersionResource{
		Group:    "dns.spokedns.io",
		Version:  "v1alpha1",
		Resource: "dnsrecords",
	}).Namespace("dns")
	allRecordsAreReady := func(ctx context.Context) error {
		list, err := records.List(ctx, metav1.ListOptions{})
		if err != nil {
			return err
		}
		for _, r := range list.Items {
			conditions, _, _ := unstructured.NestedSlice(r.Object, "status", "conditions")
			if text := fmt.Sprint(conditions); !strings.Contains(text, "status:True type:Ready") {
				return fmt.Errorf("%s is not Ready: %s", r.GetName(), text)
			}
		}
		if want := strings.Count(objects, "kind: DNSRecord"); len(list.Items) != want {
			return fmt.Errorf("%d records, want %d", len(list.Items), want)
		}
		return nil
	}
	if err := stack.Eventually(ctx, 2*time.Minute, allRecordsAreReady); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(before, transferred(t, addr)); diff != "" {
		t.Errorf("the zone has changed (-before +after):\n%s", diff)
	}

	// The objects now own the records, so deleting one deletes exactly its record.
	if err := records.Delete(ctx, "www.example.org-cname", metav1.DeleteOptions{}); err != nil {
		t.Fatal(err)
	}
	aliasIsGone := func(ctx context.Context) error {
		got, err := stack.Query(ctx, addr, "www.example.org", "CNAME")
		if err == nil && len(got) > 0 {
			err = fmt.Errorf("www.example.org is still answered with %q", got)
		}
		return err
	}
	if err := stack.Eventually(ctx, time.Minute, aliasIsGone); err != nil {
		t.Fatal(err)
	}
	if after := transferred(t, addr); len(after) != len(before)-1 {
		t.Errorf("%d records are left, want %d: one of %d was deleted", len(after), len(before)-1, len(before))
	}
}

// Signatures are not copied. Without them, the zone is bogus while its parent has DS records.
func TestSignedZoneCausesAWarning(t *testing.T) {
	ctx := t.Context()
	s := stack.ForTest(t)
	program, keyFile := programAndKey(t)
	file := filepath.Join(t.TempDir(), "plain.db")
	if err := os.WriteFile(file, []byte("$TTL 1h\n@ SOA ns1.example.net. root 1 2h 15m 2w 1h\n@ NS ns1.example.net.\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	addr := serve(t, s, "signed", file, "dnssec-policy default; inline-signing yes;")
	isSigned := func(ctx context.Context) error {
		keys, err := stack.Query(ctx, addr, zone, "DNSKEY")
		if err == nil && len(keys) == 0 {
			err = errors.New("the zone is not signed")
		}
		return err
	}
	if err := stack.Eventually(ctx, time.Minute, isSigned); err != nil {
		t.Fatal(err)
	}

	const dsAlgorithms = "13 2 " // ECDSA P-256 and SHA-256, as a DS record has them
	for _, args := range [][]string{{"import", "--selector=dns=main"}, {"export"}} {
		_, stderr, err := run(t, program, append(args, "--server="+addr, "--zone="+zone, "--tsig-file="+keyFile)...)
		for _, part := range []string{"signed (DNSSEC)", "dnssecPolicy", "DS records", dsAlgorithms} {
			if err != nil || !strings.Contains(stderr, part) {
				t.Errorf("%s: %v, %s\nwant %q", args[0], err, stderr, part)
			}
		}
	}
}

// Each error names the invalid flag or contains the server's response.
func TestImportErrorsNameTheCause(t *testing.T) {
	program, err := stack.Program(t.Context(), "zonecontroller")
	if err != nil {
		t.Fatal(err)
	}
	addr := serve(t, stack.ForTest(t), "named", filepath.Join("testdata", zone+".db"))
	noKey := filepath.Join(t.TempDir(), "key.conf")
	if err := os.WriteFile(noKey, []byte("zone {}"), 0o600); err != nil {
		t.Fatal(err)
	}

	for _, c := range []struct {
		args    []string
		wantErr []string
	}{
		{args: []string{"--zone=example.org", "--server=" + addr}, wantErr: []string{"import: ", "example.org", "REFUSED"}},
		{args: []string{"--zone=example.net", "--server=" + addr}, wantErr: []string{"import: ", "example.net"}},
		{args: []string{"--zone=a..b", "--server=" + addr}, wantErr: []string{"--zone: ", `"a..b" is not a domain name`}},
		{args: []string{"--zone=example.org"}, wantErr: []string{"--server: must be"}},
		{
			args:    []string{"--zone=example.org", "--server=" + addr, "--tsig-file=/nowhere"},
			wantErr: []string{"--tsig-file: ", "/nowhere"},
		},
		{
			args:    []string{"--zone=example.org", "--server=" + addr, "--tsig-file=" + noKey},
			wantErr: []string{"--tsig-file", "must be one key statement as tsig-keygen prints it"},
		},
	} {
		out, stderr, err := run(t, program, append([]string{"import", "--selector=a=b"}, c.args...)...)
		if err == nil || out != "" {
			t.Errorf("%q: %v, printed\n%s", c.args, err, out)
		}
		for _, part := range c.wantErr {
			if !strings.Contains(stderr, part) {
				t.Errorf("%q: %s\nwant %q", c.args, stderr, part)
			}
		}
	}
}
