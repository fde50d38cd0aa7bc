// Package corefile_test checks the predictions of corednsconfig/corefile against a real CoreDNS.
package corefile_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/spokedns/spokedns/e2e/stack"
)

// The first line of each faulty Corefile states whether CoreDNS 1.15.0 starts with it. If it does, the file fails in another release, or
// does not work as intended.
func TestCoreDNSAgreesWithTheStaticGate(t *testing.T) {
	program, err := stack.Tool("coredns")
	if err != nil {
		t.Fatal(err)
	}
	paths, err := filepath.Glob(filepath.Join(stack.Root(), "corednsconfig/corefile/testdata/faulty/*"))
	if err != nil || len(paths) < 25 {
		t.Fatalf("found %d faulty Corefiles (%v), want at least 25", len(paths), err)
	}

	header := regexp.MustCompile(`; CoreDNS 1\.15\.0 (refuses|starts)$`)
	refused := 0
	for _, path := range paths {
		t.Run(filepath.Base(path), func(t *testing.T) {
			src, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			first, _, _ := strings.Cut(string(src), "\n")
			m := header.FindStringSubmatch(first)
			if m == nil {
				t.Fatalf("first line %q does not say what CoreDNS 1.15.0 does", first)
			}

			wantOutcome := m[1]
			wantStarted := wantOutcome == "starts"
			started, output := tryToStart(t, program, src)
			if started != wantStarted {
				t.Errorf("CoreDNS started: %v, want that it %s\n%s", started, wantOutcome, output)
			}
			if !started {
				refused++
			}
		})
	}
	t.Logf("%d faulty Corefiles, %d of them refused by CoreDNS 1.15.0 too", len(paths), refused)
}

// tryToStart runs CoreDNS with src on free ports, until it prints its version or exits.
func tryToStart(t *testing.T, program string, src []byte) (started bool, output string) {
	t.Helper()
	for _, port := range []string{":53", ":9153", "127.0.0.1:8181"} {
		free, err := stack.FreePort()
		if err != nil {
			t.Fatal(err)
		}
		pattern := regexp.MustCompile(regexp.QuoteMeta(port) + `\b`)
		host := strings.Split(port, ":")[0]
		src = pattern.ReplaceAll(src, fmt.Appendf(nil, "%s:%d", host, free))
	}
	free, err := stack.FreePort()
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "Corefile")
	if err := os.WriteFile(path, src, 0o600); err != nil {
		t.Fatal(err)
	}

	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	out := &outputWatcher{want: []byte("CoreDNS-1.15.0"), found: make(chan struct{})}
	cmd := exec.CommandContext(ctx, program, "-conf", path, "-dns.port", fmt.Sprint(free))
	cmd.Stdout, cmd.Stderr = out, out
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}

	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	select {
	case err := <-ended:
		var exit *exec.ExitError
		if !errors.As(err, &exit) || ctx.Err() != nil {
			t.Fatalf("CoreDNS ended with %v (%v)\n%s", err, ctx.Err(), out.text)
		}
		return false, string(out.text)
	case <-out.found:
		cancel()
		if err := <-ended; err == nil {
			t.Error("CoreDNS ended by itself")
		}
		return true, string(out.text)
	}
}

// outputWatcher collects output, and closes found once it contains want. os/exec writes to it from one goroutine.
type outputWatcher struct {
	want, text []byte
	found      chan struct{}
	signaled   bool
}

func (w *outputWatcher) Write(p []byte) (int, error) {
	w.text = append(w.text, p...)
	if !w.signaled && bytes.Contains(w.text, w.want) {
		w.signaled = true
		close(w.found)
	}
	return len(p), nil
}
