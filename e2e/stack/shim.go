package stack

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"
)

// shim compiles replacements for functions of the C library, and returns the LD_PRELOAD variable that loads them.
func (s *Stack) shim(ctx context.Context, name, code string) (string, error) {
	compiler, err := System("gcc", "gcc")
	if err != nil {
		return "", err
	}
	source, library := filepath.Join(s.Dir, name+".c"), filepath.Join(s.Dir, name+".so")
	if err := os.WriteFile(source, []byte(code), 0o600); err != nil {
		return "", err
	}
	if out, err := exec.CommandContext(ctx, compiler, "-shared", "-fPIC", "-O2", "-o", library, source).CombinedOutput(); err != nil {
		return "", fmt.Errorf("compile %s: %w: %s", source, err, out)
	}
	return "LD_PRELOAD=" + library, nil
}

// clock returns the environment of a program whose clock is ahead of the machine's.
func (s *Stack) clock(ctx context.Context, ahead time.Duration) ([]string, error) {
	if ahead == 0 {
		return nil, nil
	}
	const code = `#define _GNU_SOURCE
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
	shim, err := s.shim(ctx, fmt.Sprintf("clock%+d", int(ahead.Seconds())), fmt.Sprintf(code, int(ahead.Seconds())))
	return []string{shim}, err
}
