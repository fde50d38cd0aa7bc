package checkout

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"time"
)

// Program builds one of our programs from this checkout, as the Makefile does for releases, and returns its path. It reuses the binary if
// it is up to date.
func Program(ctx context.Context, name string) (string, error) {
	return Build(ctx, name, filepath.Join(Root(), "bin", "test", "spokedns-"+name), nil)
}

// Build builds a program at path. The optional function adjust can change the command, for example to use another compiler.
func Build(ctx context.Context, name, path string, adjust func(*exec.Cmd) (done func(), err error)) (string, error) {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return "", err
	}
	lock, err := os.Create(path + ".lock")
	if err != nil {
		return "", err
	}
	defer lock.Close()
	if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX); err != nil {
		return "", fmt.Errorf("wait for another build of %s: %w", name, err)
	}

	began := time.Now()
	if upToDate(path, Root()) {
		return path, nil
	}

	cmd := exec.CommandContext(ctx, "go", "build", "-ldflags=-s -w", "-o", path, "./"+name)
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
	if adjust != nil {
		done, err := adjust(cmd)
		if done != nil {
			defer done()
		}
		if err != nil {
			return "", err
		}
	}
	cmd.Dir = Root()
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("build %s: %w:\n%s", name, err, out)
	}
	return path, os.Chtimes(path, began, began) // so that edits during the build cause a rebuild
}

// upToDate reports whether the program is newer than all source files of the checkout. The go command needs
// more than a second for that, and tests check often.
func upToDate(program, checkout string) bool {
	built, err := os.Stat(program)
	if err != nil {
		return false
	}
	err = filepath.WalkDir(checkout, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		isAtTop := d.IsDir() && filepath.Dir(path) == filepath.Clean(checkout)
		if isAtTop && slices.Contains([]string{".git", ".tools", "bin", "dist", "docs", "e2e", "release"}, d.Name()) {
			return fs.SkipDir
		}
		info, err := d.Info()
		if err == nil && info.ModTime().After(built.ModTime()) {
			err = errors.New("changed since") // ends the walk
		}
		return err
	})
	return err == nil
}
