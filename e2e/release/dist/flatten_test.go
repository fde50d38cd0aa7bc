package dist_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/spokedns/spokedns/e2e/stack"
)

func TestFlatReleaseHasChecksumsForAllItsFiles(t *testing.T) {
	dir := t.TempDir()
	run(t, dir, "sh", "-ec", `mkdir charts images programs
		for file in charts/a.tgz images/a.tar programs/b.tar.gz c.cdx.json; do echo $file >$file; sha256sum $file; done >SHA256SUMS`)
	want := []string{"a.tgz", "b.tar.gz", "c.cdx.json"}
	if diff := cmp.Diff(want, verifyFlat(t, dir)); diff != "" {
		t.Error(diff)
	}
}

// verifyFlat prepares a release for GitHub, checks it as a user would, and returns the files that sha256sum has verified.
func verifyFlat(t *testing.T, dir string) []string {
	t.Helper()
	flat := filepath.Join(t.TempDir(), "assets")
	run(t, stack.Root(), "release/dist/flatten", dir, flat)
	out := run(t, flat, "env", "LC_ALL=C", "sha256sum", "--check", "--strict", "SHA256SUMS")
	verified := strings.Fields(strings.ReplaceAll(out, ": OK", ""))
	wantFiles := len(verified) + 1 // SHA256SUMS does not list itself
	if files := strings.Fields(run(t, flat, "ls")); len(files) != wantFiles {
		t.Errorf("the files are %q, want SHA256SUMS and %q", files, verified)
	}
	return verified
}
