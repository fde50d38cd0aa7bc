// Command bench compares the speed of spokedns with external-dns's own providers, and with the shortest program that does the
// same work. It prints the results and updates them in the manual. It fails if a result misses its target.
//
// external-dns's providers are linked as libraries. BIND, etcd, CoreDNS and the API server are real ones on loopback.
package main

import (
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

// The sizes for which the pages have figures.
const usualNames, usualLarge = 10_000, 100_000

// bench is one run of the program.
type bench struct {
	nameCount int                  // names in most rows; each has an address and an ownership record
	large     int                  // names in the rows about large zones
	repeats   int                  // of work that takes less than about ten seconds
	full      bool                 // external-dns's providers list the large zones, too, which takes minutes
	isQuick   bool                 // the run only tests the benchmark
	shapes    []string             // of the subject shapes; nil: all
	webhook   string               // the program that is measured; "": that of this checkout
	stack     *stack.Stack         // servers of the current subject
	groups    []*stack.MemoryGroup // of the webhooks of the current subject
	parts     int                  // number of names that partName has returned
	progress  io.Writer
}

// subject is a group of rows that are measured on the same servers.
type subject struct {
	name    string
	measure func(b *bench, ctx context.Context) ([]row, error)
}

// headlines returns the subjects of the README and of the first table in docs/performance.md. They must take at most 30 minutes.
func headlines() []subject {
	return []subject{
		{"readme", (*bench).readme},
		{"failover", (*bench).failover},
		{"central", (*bench).central},
		{"spokes", (*bench).spokes},
	}
}

func subjects() []subject {
	return append(headlines(), []subject{
		{"shapes", (*bench).allShapes},
		{"endtoend", (*bench).endToEnd},
		{"ownnames", (*bench).ownNames},
		{"sharing", (*bench).sharing},
		{"traefik", (*bench).traefik},
		{"readiness", (*bench).readiness},
		{"standby", (*bench).standby},
		{"combined", (*bench).combined},
		{"process", (*bench).process},
		{"hub", (*bench).hub},
		{"list", (*bench).list},
		{"listcommand", (*bench).listCommand},
		{"rfc2136", (*bench).rfc2136},
		{"etcd", (*bench).etcd},
		{"zones", (*bench).zones},
		{"landscape", (*bench).landscape},
	}...)
}

func run(ctx context.Context, args []string, stdout, stderr io.Writer) error {
	b := &bench{progress: stderr}
	fs := flag.NewFlagSet("bench", flag.ContinueOnError)
	fs.SetOutput(stderr)
	fs.IntVar(&b.nameCount, "n", usualNames, "names in most rows")
	fs.IntVar(&b.large, "large", usualLarge, "names in the rows about large zones")
	fs.IntVar(&b.repeats, "repeats", 7, "how often work is repeated that takes less than about ten seconds")
	fs.BoolVar(&b.full, "full", false, "let external-dns's own providers list the large zones, too, which takes minutes")
	only := fs.String("only", "", "comma-separated subjects to measure instead of the headlines, or all: "+strings.Join(subjectNames(), ", "))
	fs.Func("shape", "measure only this shape of the subject shapes; can be repeated", func(name string) error {
		if !slices.ContainsFunc(shapes(), func(s shape) bool { return s.name == name }) {
			return errors.New("must be the name of a shape, such as zones or views")
		}
		b.shapes = append(b.shapes, name)
		return nil
	})
	fs.StringVar(&b.webhook, "webhook", "", "measure this program instead of the checkout's, and leave the manual unchanged")
	fs.BoolVar(&b.isQuick, "quick", false, "measure a tenth of everything once, to test the benchmark")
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
	var errs []error
	for _, s := range chosen { // a failure does not discard the results of the other subjects
		if err := b.report(ctx, dir, s, stdout); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", s.name, err))
		}
		if ctx.Err() != nil {
			break
		}
	}
	return errors.Join(errs...)
}

// report measures a subject, prints its results, and updates them in the pages.
func (b *bench) report(ctx context.Context, dir string, s subject, stdout io.Writer) error {
	rows, err := b.measureSubject(ctx, dir, s)
	if err != nil {
		return err
	}
	r := report{subject: s.name, date: time.Now(), machine: describeMachine(ctx), rows: rows}
	fmt.Fprint(stdout, r.text())
	if b.isQuick {
		return nil // the targets do not apply to single samples
	}
	if b.nameCount == usualNames && b.large == usualLarge && b.webhook == "" {
		err = updatePages(stack.Root(), r.lines())
	}
	return errors.Join(err, r.missedTargets())
}

// measureSubject runs a subject with its own servers.
func (b *bench) measureSubject(ctx context.Context, dir string, s subject) ([]row, error) {
	b.logf("%s", s.name)
	subjectDir := filepath.Join(dir, b.partName(s.name))
	if err := os.Mkdir(subjectDir, 0o700); err != nil {
		return nil, err
	}
	outer := b.stack // a subject can consist of others
	defer func() { b.stack = outer }()
	b.stack = stack.New(subjectDir)
	rows, err := s.measure(b, ctx)
	b.stack.Close()
	for _, group := range b.groups {
		group.Remove()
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
	switch only {
	case "":
		return headlines(), nil
	case "all":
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
