package stack

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spokedns/spokedns/release/checkout"
)

// Clock is the adjustable wall clock of programs that ProgramWithClock has built.
type Clock string // path of a file that contains the offset in seconds

// NewClock returns a clock without an offset.
func NewClock(path string) (Clock, error) { return Clock(path), Clock(path).Set(0) }

// Set changes the clock's offset from the real time.
func (c Clock) Set(ahead time.Duration) error {
	if err := os.WriteFile(string(c)+".new", []byte(strconv.Itoa(int(ahead.Seconds()))), 0o600); err != nil {
		return err
	}
	return os.Rename(string(c)+".new", string(c))
}

// Env returns the environment variable that makes a program use the clock.
func (c Clock) Env() string { return "WRONG_CLOCK=" + string(c) }

// wrongClock is added to Go's package time. It keeps reading a Clock's file into the variable wrong, which the patched time.Now adds to
// the real time. Package time cannot import os, so the code uses that package's own open, read, closefd and atoi.
const wrongClock = `package time

import "syscall"

// wrong is by how many seconds the clock is ahead.
var wrong int64

func init() {
	if file, ok := syscall.Getenv("WRONG_CLOCK"); ok {
		go func() {
			for ; ; Sleep(10 * Millisecond) {
				follow(file)
			}
		}()
	}
}

func follow(file string) {
	fd, err := open(file)
	if err != nil {
		return
	}
	defer closefd(fd)
	text := make([]byte, 20)
	n, err := read(fd, text)
	if err != nil {
		return
	}
	if seconds, err := atoi(text[:n]); err == nil {
		wrong = int64(seconds)
	}
}
`

// ProgramWithClock is like Program, but time.Now in the program follows a Clock. Timers are not affected. It compiles with a patched copy
// of Go, because files of a toolchain cannot be overlaid.
func ProgramWithClock(ctx context.Context, name string) (string, error) {
	path := filepath.Join(Root(), "bin", "test", "spokedns-"+name+"-clock")
	return checkout.Build(ctx, name, path, func(cmd *exec.Cmd) (done func(), err error) {
		return usePatchedGo(ctx, cmd)
	})
}

// usePatchedGo makes a `go build` command use a temporary, patched copy of Go. The caller must remove the copy after the build.
func usePatchedGo(ctx context.Context, cmd *exec.Cmd) (removeCopy func(), err error) {
	original, err := exec.CommandContext(ctx, "go", "env", "GOROOT").Output()
	if err != nil {
		return nil, err
	}
	goroot, err := os.MkdirTemp("", "spokedns-go-")
	if err != nil {
		return nil, err
	}
	cmd.Path = filepath.Join(goroot, "bin", "go")
	cmd.Env = append(cmd.Env, "GOROOT="+goroot, "GOTOOLCHAIN=local")
	// Every package is compiled again, which takes much longer with optimizations.
	const afterGoBuild = 2 // the position after the words "go build"
	cmd.Args = slices.Insert(cmd.Args, afterGoBuild, "-gcflags=all=-N -l -dwarf=false")
	cmd.Env = append(cmd.Env, RareGC)
	removeCopy = func() { _ = os.RemoveAll(goroot) }
	return removeCopy, copyAndPatchGo(strings.TrimSpace(string(original)), goroot)
}

// copyAndPatchGo copies the toolchain and makes its time.Now add the offset of wrongClock.
func copyAndPatchGo(original, to string) error {
	source, err := os.ReadFile(filepath.Join(original, "src", "time", "time.go"))
	if err != nil {
		return err
	}
	const clockRead = "sec, nsec, mono := runtimeNow()\n"
	if bytes.Count(source, []byte(clockRead)) != 1 {
		return errors.New("cannot patch package time: this version of Go reads the clock differently")
	}

	for _, part := range []string{"bin", "pkg", "src"} {
		if err := os.CopyFS(filepath.Join(to, part), os.DirFS(filepath.Join(original, part))); err != nil {
			return fmt.Errorf("copy Go: %w", err)
		}
	}
	version, err := os.ReadFile(filepath.Join(original, "VERSION"))
	if err != nil {
		return err
	}
	for path, text := range map[string]string{
		"VERSION":           string(version),
		"src/time/time.go":  strings.Replace(string(source), clockRead, clockRead+"\tsec += wrong\n", 1),
		"src/time/wrong.go": wrongClock,
	} {
		_ = os.Remove(filepath.Join(to, path)) // copies from the module cache may be read-only
		if err := os.WriteFile(filepath.Join(to, path), []byte(text), 0o600); err != nil {
			return err
		}
	}
	return nil
}

// shiftedClockSource replaces the time functions of the C library. %d stands for the offset in seconds.
const shiftedClockSource = `#define _GNU_SOURCE
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>
int clock_gettime(clockid_t id, struct timespec *t) {
	int failed = syscall(SYS_clock_gettime, id, t);
	if (!failed && (id == CLOCK_REALTIME || id == CLOCK_REALTIME_COARSE)) t->tv_sec += %d;
	return failed;
}
time_t time(time_t *out) {
	struct timespec t;
	clock_gettime(CLOCK_REALTIME, &t);
	return out ? *out = t.tv_sec : t.tv_sec;
}
int gettimeofday(struct timeval *out, void *zone) {
	struct timespec t;
	clock_gettime(CLOCK_REALTIME, &t);
	out->tv_sec = t.tv_sec;
	out->tv_usec = t.tv_nsec / 1000;
	return 0;
}
`

// shiftedClockEnv returns the environment of a C program whose clock is ahead of the machine's. It compiles shiftedClockSource to a
// library for LD_PRELOAD.
func (s *Stack) shiftedClockEnv(ctx context.Context, ahead time.Duration) ([]string, error) {
	if ahead == 0 {
		return nil, nil
	}
	compiler, err := System("gcc", "gcc")
	if err != nil {
		return nil, err
	}
	path := filepath.Join(s.Dir, fmt.Sprintf("clock%+d", int(ahead.Seconds())))
	source, library := path+".c", path+".so"
	if err := os.WriteFile(source, fmt.Appendf(nil, shiftedClockSource, int(ahead.Seconds())), 0o600); err != nil {
		return nil, err
	}
	compile := exec.CommandContext(ctx, compiler, "-shared", "-fPIC", "-O2", "-o", library, source)
	return []string{"LD_PRELOAD=" + library}, run(compile)
}
