// Command bench compares the speed of spokedns with external-dns's own providers, and with the shortest program that does the
// same work. It prints the results and writes them to docs/performance.md. It fails if a result misses its target.
//
// external-dns's providers are linked as libraries. BIND, etcd, CoreDNS and the API server are real ones on loopback.
package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/sirupsen/logrus" //nolint:depguard // external-dns's providers log through it

	"github.com/spokedns/spokedns/e2e/stack"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx, os.Args[1:], os.Stdout, os.Stderr); err != nil && !errors.Is(err, flag.ErrHelp) {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(1)
	}
}

// bench is one run of the program.
type bench struct {
	nameCount int          // names in most rows; each has an address and an ownership record
	large     int          // names in the rows about large zones
	repeats   int          // of work that takes less than about ten seconds
	full      bool         // external-dns's providers list the large zones, too, which takes minutes
	isQuick   bool         // the run only tests the benchmark
	stack     *stack.Stack // servers of the current subject
	groups    []*cgroup    // of the webhooks of the current subject
	parts     int          // number of names that partName has returned
	failures  []error      // of subjects that were measured again; they still fail the run
	progress  io.Writer
}

// subject is a group of rows that are measured on the same servers.
type subject struct {
	name    string
	measure func(b *bench, ctx context.Context) ([]row, error)
}

func subjects() []subject {
	return []subject{
		{"endtoend", (*bench).endToEnd},
		{"ownnames", (*bench).ownNames},
		{"sharing", (*bench).sharing},
		{"central", (*bench).central},
		{"failover", (*bench).failover},
		{"traefik", (*bench).traefik},
		{"readiness", (*bench).readiness},
		{"standby", (*bench).standby},
		{"process", (*bench).process},
		{"hub", (*bench).hub},
		{"list", (*bench).list},
		{"rfc2136", (*bench).rfc2136},
		{"etcd", (*bench).etcd},
		{"zones", (*bench).zones},
		{"spokes", (*bench).spokes},
		{"landscape", (*bench).landscape},
	}
}

func run(ctx context.Context, args []string, stdout, stderr io.Writer) error {
	b := &bench{progress: stderr}
	fs := flag.NewFlagSet("bench", flag.ContinueOnError)
	fs.SetOutput(stderr)
	fs.IntVar(&b.nameCount, "n", 10_000, "names in most rows")
	fs.IntVar(&b.large, "large", 100_000, "names in the rows about large zones")
	fs.IntVar(&b.repeats, "repeats", 7, "how often work is repeated that takes less than about ten seconds")
	fs.BoolVar(&b.full, "full", false, "let external-dns's own providers list the large zones, too, which takes minutes")
	only := fs.String("only", "", "comma-separated subjects to measure: "+strings.Join(subjectNames(), ", "))
	fs.BoolVar(&b.isQuick, "quick", false, "measure a tenth of everything once, to test the benchmark")
	out := fs.String("o", "", "file for the page; a complete run writes docs/performance.md by default")
	if err := fs.Parse(args); err != nil {
		return err
	}

	if b.isQuick {
		b.nameCount /= 10
		b.large /= 10
		b.repeats = 1
	}
	chosen, err := choose(*only)
	if err != nil {
		return err
	}
	logrus.SetOutput(io.Discard) // external-dns's providers log a line for each record

	dir, err := os.MkdirTemp("", "spokedns-bench-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	rows, err := b.measure(ctx, dir, chosen, stdout)
	if err != nil {
		return err
	}

	r := report{
		date: time.Now(), command: "go run ./cmd/bench " + strings.Join(args, " "), machine: describeMachine(ctx), rows: rows,
	}
	if b.isQuick {
		return errors.Join(b.failures...) // the targets do not apply to single samples
	}
	if *only == "" || *out != "" {
		err = os.WriteFile(cmp.Or(*out, filepath.Join(stack.Root(), "docs", "performance.md")), []byte(r.markdown()), 0o644)
	}
	return errors.Join(err, errors.Join(b.failures...), r.missedTargets())
}

// measure runs the subjects one after the other, and prints their results.
func (b *bench) measure(ctx context.Context, dir string, chosen []subject, stdout io.Writer) ([]row, error) {
	var rows []row
	for _, s := range chosen {
		measured, err := b.measureSubject(ctx, dir, s)
		if err != nil && ctx.Err() == nil {
			// The page needs all subjects, so one timeout would otherwise discard up to two hours of results.
			b.logf("%s has failed, and is measured once more: %v", s.name, err)
			b.failures = append(b.failures, fmt.Errorf("%s, first attempt: %w", s.name, err))
			measured, err = b.measureSubject(ctx, dir, s)
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", s.name, err)
		}
		fmt.Fprint(stdout, report{rows: measured}.text())
		rows = append(rows, measured...)
	}
	return rows, nil
}

// measureSubject runs a subject with its own servers.
func (b *bench) measureSubject(ctx context.Context, dir string, s subject) ([]row, error) {
	b.logf("%s", s.name)
	subjectDir := filepath.Join(dir, b.partName(s.name))
	if err := os.Mkdir(subjectDir, 0o700); err != nil {
		return nil, err
	}
	b.stack = stack.New(subjectDir)
	rows, err := s.measure(b, ctx)
	b.stack.Close()
	for _, group := range b.groups {
		group.remove()
	}
	b.groups = nil
	return rows, err
}

// partName returns a new name for a server and its log.
func (b *bench) partName(kind string) string {
	b.parts++
	return fmt.Sprintf("%s-%d", kind, b.parts)
}

// logf reports progress.
func (b *bench) logf(format string, args ...any) {
	now := time.Now().Format(time.TimeOnly)
	fmt.Fprintf(b.progress, "%s  %s\n", now, fmt.Sprintf(format, args...))
}

func subjectNames() []string {
	var all []string
	for _, s := range subjects() {
		all = append(all, s.name)
	}
	return all
}

func choose(only string) ([]subject, error) {
	if only == "" {
		return subjects(), nil
	}
	var chosen []subject
	for name := range strings.SplitSeq(only, ",") {
		i := slices.Index(subjectNames(), name)
		if i < 0 {
			return nil, fmt.Errorf("-only: no subject %q; must be one of: %s", name, strings.Join(subjectNames(), ", "))
		}
		chosen = append(chosen, subjects()[i])
	}
	return chosen, nil
}
