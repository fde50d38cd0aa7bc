// Command chaos tests that no record is lost. It runs random operations from a printed seed on real servers and our compiled
// programs, and after each round compares every zone of every primary with a model.
//
// It checks that:
//   - no record is deleted because of a response that is not understood,
//   - records of other writers are kept, and the records that objects request exist in the end,
//   - programs converge after being killed at any point,
//   - mistakes in objects change nothing in DNS, and are reported in the statuses,
//   - no record is lost when a zone moves, or when objects are restored from a backup.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"os/signal"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"
)

func main() {
	minutes := flag.Float64("minutes", 5, "start no new round after this many minutes")
	seed := flag.Uint64("seed", 0, "seed of an earlier run, to repeat its operations (default: a random seed)")
	keepGoing := flag.Bool("keep-going", false, "continue after a round has failed")
	// After an outage of its zone, the webhook itself keeps the record of a deleted object for 90 seconds.
	timeout := flag.Duration("patience", 2*time.Minute, "time within which all zones must be correct after a round")
	play := flag.String("play", "", "file with operations to run instead of random ones; an empty line ends a round")
	without := flag.String("without", "",
		"comma-separated operations to skip; the name \"secondary\" skips the check of the secondary server")
	flag.Parse()

	if err := enterMountNamespace(); err != nil {
		fmt.Fprintf(os.Stderr, "chaos: %v\n", err)
		os.Exit(1)
	}
	if *seed == 0 {
		*seed = rand.Uint64N(1e9) + 1 // short enough to type, and never 0
	}

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	c := &campaign{
		seed:      *seed,
		timeout:   *timeout,
		keepGoing: *keepGoing,
		without:   strings.Split(*without, ","),
		counts:    map[string]int{},
	}
	next, err := rounds(*seed, *play)
	if err == nil {
		err = c.run(ctx, next, time.Duration(*minutes*float64(time.Minute)))
	}
	interrupted := ctx.Err() != nil
	stop()

	switch {
	case interrupted:
		os.Exit(130) // as a shell expects after Ctrl-C
	case err != nil:
		fmt.Fprintf(os.Stderr, "\nchaos: %v\n", err)
		os.Exit(2)
	case c.losses > 0:
		os.Exit(1)
	}
}

// enterMountNamespace executes the program again in its own mount namespace, so that its mounts are private and vanish on exit.
func enterMountNamespace() error {
	const mark = "SPOKEDNS_CHAOS_MOUNTS"
	if os.Getenv(mark) != "" {
		return nil
	}
	program, err := os.Executable()
	if err != nil {
		return err
	}
	runtime.LockOSThread() // the thread that unshares must be the one that calls exec
	if err := syscall.Unshare(syscall.CLONE_NEWNS); err != nil {
		return fmt.Errorf("create a mount namespace for the servers' disks (needs root): %w", err)
	}
	if err := syscall.Mount("", "/", "", syscall.MS_REC|syscall.MS_PRIVATE, ""); err != nil {
		return fmt.Errorf("make the mounts private: %w", err)
	}
	return syscall.Exec(program, os.Args, append(os.Environ(), mark+"=1"))
}

// rounds returns a function that returns the steps of the next round, or nil after the last. The rounds are read from the file.
// Without a file, they are generated from the seed and never end.
func rounds(seed uint64, file string) (func() []step, error) {
	if file == "" {
		return newPlanner(seed).next, nil
	}
	script, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}

	remaining, err := parseRounds(string(script))
	if err != nil {
		return nil, err
	}
	return func() []step {
		if len(remaining) == 0 {
			return nil
		}
		round := remaining[0]
		remaining = remaining[1:]
		return round
	}, nil
}

// parseRounds parses a script that has one step on each line, and empty lines between the rounds.
func parseRounds(script string) ([][]step, error) {
	var all [][]step
	var current []step
	for line := range strings.Lines(script) {
		line = strings.TrimSpace(line)
		if line == "" {
			all = append(all, current)
			current = nil
			continue
		}
		s, err := parseStep(line)
		if err != nil {
			return nil, err
		}
		current = append(current, s)
	}
	all = append(all, current)
	return slices.DeleteFunc(all, func(round []step) bool { return len(round) == 0 }), nil
}

// run starts the servers and programs in a temporary directory, and executes the rounds.
func (c *campaign) run(ctx context.Context, next func() []step, duration time.Duration) error {
	dir, err := os.MkdirTemp("", "spokedns-chaos-")
	if err != nil {
		return err
	}
	c.environment = newEnvironment(dir)
	defer func() {
		c.stop()
		_ = os.RemoveAll(dir)
	}()
	fmt.Printf("seed %d\nEach line shows an operation, its arguments, and the pause after it.\n", c.seed)
	if err := c.start(ctx); err != nil {
		return err
	}
	return c.runRounds(ctx, next, time.Now().Add(duration))
}

// runRounds executes rounds until there are no more, or the time is over. A loss, which is a zone that differs from the model after a
// round, is printed and counted. An error means that the test itself could not continue.
func (c *campaign) runRounds(ctx context.Context, next func() []step, end time.Time) error {
	for time.Now().Before(end) {
		steps := next()
		if steps == nil {
			break
		}
		steps = slices.DeleteFunc(steps, func(s step) bool { return slices.Contains(c.without, s.operation) })
		loss, err := c.round(ctx, steps)
		if err != nil {
			return errors.Join(err, ctx.Err())
		}
		if loss == nil {
			continue
		}

		c.losses++
		logDir, err := c.saveLogs(steps, loss)
		fmt.Printf("LOSS with seed %d in round %d. The logs are in %s. These checks failed:\n%v\n", c.seed, c.rounds, logDir, loss)
		if err != nil {
			return err
		}
		if !c.keepGoing {
			break
		}
		c.acceptLoss()
	}
	c.printSummary()
	return nil
}

func (c *campaign) printSummary() {
	var kinds []string
	for _, operation := range slices.Sorted(maps.Keys(c.counts)) {
		kinds = append(kinds, fmt.Sprintf("%s %d", operation, c.counts[operation]))
	}
	fmt.Printf("\noperations: %s\nrounds %d, kills %d, losses %d, seed %d\n", strings.Join(kinds, ", "), c.rounds, c.kills, c.losses, c.seed)
}
