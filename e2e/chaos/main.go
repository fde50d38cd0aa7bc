// Command chaos tests that no record is lost. It runs random operations from a printed seed on real servers and our compiled
// programs, and after each round compares every zone of every primary with a model.
//
// It proves that nothing is deleted because of a response that is not understood, that records of other writers are kept,
// that the records which objects request exist in the end, and that programs converge after being killed at any point. Mistakes in
// objects change nothing in DNS and show in the statuses; zones move, and objects are restored from a backup, without a loss.
package main

import (
	"bufio"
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
	minutes := flag.Float64("minutes", 5, "begin no round after so many minutes")
	seed := flag.Uint64("seed", 0, "repeat the operations of another run; 0: a new seed")
	keepGoing := flag.Bool("keep-going", false, "go on after a loss")
	timeout := flag.Duration("patience", 90*time.Second, "how long everything may take to be right after a round")
	play := flag.String("play", "", "do the operations in this file instead; an empty line ends a round")
	without := flag.String("without", "",
		"leave out these operations, by their names with commas between them; secondary: do not look at that one")
	flag.Parse()
	if err := enterMountNamespace(); err != nil {
		fmt.Fprintf(os.Stderr, "chaos: %v\n", err)
		os.Exit(1)
	}
	if *seed == 0 {
		*seed = rand.Uint64N(1e9) + 1
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	next, err := rounds(*seed, *play)
	losses := 0
	if err == nil {
		c := &campaign{
			out:       os.Stdout,
			seed:      *seed,
			timeout:   *timeout,
			keepGoing: *keepGoing,
			without:   strings.Split(*without, ","),
			counts:    map[string]int{},
		}
		losses, err = c.run(ctx, next, time.Duration(*minutes*float64(time.Minute)))
	}
	interrupted := ctx.Err() != nil
	stop()
	switch {
	case interrupted:
		os.Exit(130) // as a shell expects after Ctrl-C
	case err != nil:
		fmt.Fprintf(os.Stderr, "\nchaos: %v\n", err)
		os.Exit(2)
	case losses > 0:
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
		return fmt.Errorf("small disks of its own need root: %w", err)
	}
	if err := syscall.Mount("", "/", "", syscall.MS_REC|syscall.MS_PRIVATE, ""); err != nil {
		return fmt.Errorf("keep mounts to itself: %w", err)
	}
	return syscall.Exec(program, os.Args, append(os.Environ(), mark+"=1"))
}

// rounds returns a function that returns the steps of the next round, or nil after the last.
func rounds(seed uint64, file string) (func() []step, error) {
	if file == "" {
		return newPlanner(seed).next, nil
	}
	f, err := os.Open(file)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	all := [][]step{nil}
	for lines := bufio.NewScanner(f); lines.Scan(); {
		line := strings.TrimSpace(lines.Text())
		if line == "" {
			all = append(all, nil)
			continue
		}
		s, err := parseStep(line)
		if err != nil {
			return nil, err
		}
		all[len(all)-1] = append(all[len(all)-1], s)
	}
	return func() []step {
		for len(all) > 0 {
			first := all[0]
			if all = all[1:]; len(first) > 0 {
				return first
			}
		}
		return nil
	}, nil
}

// run does rounds until there are no more or the time is over, and returns how many had a loss.
func (c *campaign) run(ctx context.Context, next func() []step, duration time.Duration) (losses int, err error) {
	dir, err := os.MkdirTemp("", "spokedns-chaos-")
	if err != nil {
		return 0, err
	}
	c.environment = newEnvironment(dir)
	defer func() {
		c.stop()
		_ = os.RemoveAll(dir)
	}()
	c.printf("seed %d\n", c.seed)
	if err := c.start(ctx); err != nil {
		return 0, err
	}
	for end := time.Now().Add(duration); time.Now().Before(end); {
		steps := next()
		if steps == nil {
			break
		}
		loss, err := c.round(ctx, steps)
		if err != nil {
			return c.losses, errors.Join(err, ctx.Err())
		}
		if loss == nil {
			continue
		}
		c.losses++
		kept, err := c.saveLogs(steps, loss)
		c.printf("LOST with seed %d in round %d, the logs are in %s: %v\n", c.seed, c.rounds, kept, loss)
		if err != nil {
			return c.losses, err
		}
		if !c.keepGoing {
			break
		}
		c.acceptLoss()
	}
	c.printSummary()
	return c.losses, nil
}

func (c *campaign) printf(format string, args ...any) { _, _ = fmt.Fprintf(c.out, format, args...) }

// printSummary prints what was done.
func (c *campaign) printSummary() {
	var kinds []string
	for _, do := range slices.Sorted(maps.Keys(c.counts)) {
		kinds = append(kinds, fmt.Sprintf("%s %d", do, c.counts[do]))
	}
	c.printf("\noperations: %s\nrounds %d, kills %d, losses %d, seed %d\n", strings.Join(kinds, ", "), c.rounds, c.kills, c.losses, c.seed)
}
