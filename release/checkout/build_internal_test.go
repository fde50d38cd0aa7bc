package checkout

import (
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestProgramIsRebuiltIfMissingOrOutdated(t *testing.T) {
	checkout := t.TempDir()
	built := time.Now().Add(-time.Hour)
	program := filepath.Join(checkout, "bin", "program")
	source := filepath.Join(checkout, "webhook", "release", "release.go") // only the folder release at the top is skipped
	tests := filepath.Join(checkout, "e2e", "stack.go")
	for _, path := range []string{program, source, tests} {
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	setModTime := func(path string, offset time.Duration) {
		t.Helper()
		if err := os.Chtimes(path, built.Add(offset), built.Add(offset)); err != nil {
			t.Fatal(err)
		}
	}
	resetTimes := func() {
		for _, path := range []string{checkout, filepath.Join(checkout, "webhook"), filepath.Dir(source), source} {
			setModTime(path, -time.Minute)
		}
		setModTime(program, 0)
	}

	resetTimes()
	if !upToDate(program, checkout) {
		t.Error("the program is considered outdated, although only a test changed")
	}

	for _, path := range []string{source, filepath.Dir(source)} {
		resetTimes()
		setModTime(path, time.Second)
		if upToDate(program, checkout) {
			t.Errorf("the program is considered up to date, although %s changed", path)
		}
	}

	resetTimes()
	if upToDate(program+"-other", checkout) {
		t.Error("a missing program is considered up to date")
	}
}
