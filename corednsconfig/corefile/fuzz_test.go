package corefile_test

import (
	"bytes"
	"crypto/sha512"
	"encoding/hex"
	"encoding/json"
	"errors"
	"net/netip"
	"os"
	"path/filepath"
	"testing"

	"github.com/coredns/caddy/caddyfile"
	"github.com/google/go-cmp/cmp"

	"github.com/spokedns/spokedns/corednsconfig/corefile"
)

func seeds(f *testing.F) [][]byte {
	f.Helper()
	paths, err := filepath.Glob("testdata/corefiles/*")
	if err != nil {
		f.Fatal(err)
	}
	faulty, err := filepath.Glob("testdata/faulty/*")
	if err != nil {
		f.Fatal(err)
	}
	var all [][]byte
	for _, path := range append(paths, faulty...) {
		data, err := os.ReadFile(path)
		if err != nil {
			f.Fatal(err)
		}
		all = append(all, data)
	}
	if len(all) < 60 {
		f.Fatalf("%d seeds, want at least 60", len(all))
	}
	return all
}

// chooseForwards returns one rule for each of the lowest three bits that is set.
func chooseForwards(choice byte) []corefile.Forward {
	all := []corefile.Forward{
		forward("openmcp.test", "10.0.0.1", "10.0.0.2"), forward("b.example", "2001:db8::1"), forward("corp.example", "10.0.0.1"),
	}
	var picked []corefile.Forward
	for i, f := range all {
		if choice&(1<<i) != 0 {
			picked = append(picked, f)
		}
	}
	return picked
}

// The bits of the argument of chooseSite.
const (
	prometheusBit = 0b0001
	bindBit       = 0b0010
	versionBits   = 0b1100 // both: the newest version
	versionShift  = 2
)

func chooseSite(choice byte) corefile.Site {
	site := corefile.Site{Port: 53}
	if choice&prometheusBit != 0 {
		site.Prometheus = ":9153"
	}
	if choice&bindBit != 0 {
		site.Bind = []string{"169.254.20.10", "{$POD_IP}"}
	}
	versions := []corefile.Version{{}, {Major: 1, Minor: 6, Patch: 7}, {Major: 1, Minor: 9, Patch: 3}, {Major: 1, Minor: 15}}
	site.Version = versions[(choice&versionBits)>>versionShift]
	return site
}

// FuzzEdit checks that edits of any file are idempotent and reversible, and that errors have a reason other than
// Unproven.
func FuzzEdit(f *testing.F) {
	for i, src := range seeds(f) {
		f.Add(src, byte(1+i%7), byte(i), byte(i*3)) // arbitrary choices; the first has at least one rule
	}
	f.Fuzz(func(t *testing.T, src []byte, first, second, siteChoice byte) {
		one := chooseForwards(first)
		other := chooseForwards(second)
		site := chooseSite(siteChoice)
		edited, err := corefile.Edit(src, one, site)
		if err != nil {
			checkFaults(t, err)
			return
		}
		if isSelfContained(edited) {
			compare(t, edited, "Corefile", corefile.Process{})
		}
		if again := mustEdit(t, edited, one, site); !bytes.Equal(again, edited) {
			t.Fatalf("a second Edit changes the file: %s", cmp.Diff(string(edited), string(again)))
		}

		if bare, err := corefile.Edit(src, nil, site); err != nil || !bytes.Equal(bare, src) {
			return // src already has a block of ours
		}
		if back := mustEdit(t, edited, nil, site); !bytes.Equal(back, src) {
			t.Fatalf("the file without our blocks differs from the original: %s", cmp.Diff(string(src), string(back)))
		}

		oppositeSite := chooseSite(^siteChoice)
		changed, err := corefile.Edit(edited, other, oppositeSite)
		if err != nil {
			checkFaults(t, err)
			return
		}
		if back := mustEdit(t, changed, nil, site); !bytes.Equal(back, src) {
			t.Fatalf("after a change, the file without our blocks differs from the original: %s", cmp.Diff(string(src), string(back)))
		}
	})
}

func checkFaults(t *testing.T, err error) {
	t.Helper()
	faults := corefile.Faults(err)
	if len(faults) == 0 {
		t.Fatalf("an error without a fault: %v", err)
	}
	for _, fault := range faults {
		if fault.Reason == corefile.Unproven || fault.Text == "" {
			t.Fatalf("unexpected reason %s: %v", fault.Reason, err)
		}
	}
}

// FuzzParse compares Parse with CoreDNS's parser: which files are valid, and the hash. TestParseAgreesWithCoreDNS
// compares imports and variables, for which CoreDNS's parser would read files and variables of this machine.
func FuzzParse(f *testing.F) {
	for _, src := range seeds(f) {
		f.Add(src)
	}
	f.Fuzz(func(t *testing.T, src []byte) {
		if isSelfContained(src) {
			compare(t, src, "Corefile", corefile.Process{})
		}
	})
}

// isSelfContained reports whether CoreDNS's parser reads no files or variables of this machine for src.
func isSelfContained(src []byte) bool {
	words := bytes.ReplaceAll(src, []byte("\r"), nil) // the lexer removes them even inside a word
	mayHaveEscapedImport := bytes.Contains(src, []byte("\\")) && bytes.Contains(src, []byte("mport"))
	hasVariable := bytes.Contains(words, []byte("{$")) || bytes.Contains(words, []byte("{%"))
	return !mayHaveEscapedImport && !bytes.Contains(words, []byte("import")) && !hasVariable
}

// fataler is a *testing.T or a *rapid.T.
type fataler interface {
	Helper()
	Fatalf(string, ...any)
}

// compare checks that Parse and CoreDNS's parser have the same result.
func compare(t fataler, src []byte, path string, p corefile.Process) {
	t.Helper()
	blocks, coreDNSErr := caddyfile.Parse(path, bytes.NewReader(src), nil)
	file, parseErr := corefile.Parse(src, p)
	var fault *corefile.Fault
	if errors.As(parseErr, &fault) && fault.Reason == corefile.Address {
		return // CoreDNS checks addresses after parsing
	}
	if coreDNSErr != nil && parseErr != nil {
		return // both reject the file
	}
	if coreDNSErr != nil || parseErr != nil {
		t.Fatalf("CoreDNS returns %v, Parse returns %v\n%s", coreDNSErr, parseErr, src)
	}
	data, err := json.Marshal(blocks)
	if err != nil {
		t.Fatalf("%v", err)
	}
	sum := sha512.Sum512(data)
	algorithm, hash, err := file.Hash(corefile.Version{})
	if err != nil || algorithm != "sha512" || hash != hex.EncodeToString(sum[:]) {
		t.Fatalf("hash %s %s (%v), CoreDNS computes sha512 %x from %s", algorithm, hash, err, sum, data)
	}
}

// FuzzCheck checks that no file causes a panic or an endless import, and that all errors are complete faults.
func FuzzCheck(f *testing.F) {
	for _, src := range seeds(f) {
		f.Add(src, []byte("errors\n"), "value")
		f.Add(src, src, "{$POD_IP}")
	}
	f.Fuzz(func(t *testing.T, src, imported []byte, value string) {
		p := corefile.Process{
			Imports: map[string][]byte{
				"/etc/coredns/custom/a.server": imported, "/etc/coredns/custom/a.override": imported, "/etc/coredns/Corefile": src,
			},
			Env: map[string]string{"POD_IP": value, "DNS_PORT": value},
		}
		err := corefile.Check(src, p, corefile.Rules{
			Want: chooseForwards(1), Site: chooseSite(versionBits | prometheusBit), ClusterDNS: []netip.Addr{netip.MustParseAddr("10.0.0.2")},
		})
		if err != nil && len(corefile.Faults(err)) == 0 {
			t.Fatalf("an error without a fault: %v", err)
		}
		for _, fault := range corefile.Faults(err) {
			if fault.Reason == "" || fault.Text == "" {
				t.Fatalf("an empty fault: %#v", fault)
			}
		}
	})
}
