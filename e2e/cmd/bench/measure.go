package main

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"time"

	"github.com/spokedns/spokedns/internal/sleep"
)

// contender is one program that does a piece of work.
type contender struct {
	name string
	once bool                                             // it is too slow to repeat
	run  func(ctx context.Context) (time.Duration, error) // returns the time without preparations
}

// samples are the durations of the same work.
type samples []time.Duration

func (s samples) median() time.Duration {
	if len(s) == 0 {
		return 0
	}
	sorted := slices.Sorted(slices.Values(s))
	return sorted[len(sorted)/2]
}

// latencySamples returns how often to measure a latency.
func (b *bench) latencySamples() int {
	const minimum, perRepeat = 5, 3
	return max(minimum, perRepeat*b.repeats)
}

// slowRepeats returns how often to repeat work that takes more than about ten seconds.
func (b *bench) slowRepeats() int { return max(1, b.repeats/2) }

// peerNames returns how many names external-dns's own providers list, and notes why these are fewer.
func (b *bench) peerNames() (n int, notes []string) {
	const maxPeerNames = 30_000
	if b.full || b.large <= maxPeerNames {
		return b.large, nil
	}
	const note = "the peer lists only %d names: its time grows with the square of the number; -full measures %d"
	return maxPeerNames, []string{fmt.Sprintf(note, maxPeerNames, b.large)}
}

// interleave lets the contenders take turns, so that other load on the machine affects all of them. It returns the samples by
// the contenders' names.
func (b *bench) interleave(ctx context.Context, work string, contenders ...contender) (map[string]samples, error) {
	return b.takeTurns(ctx, work, b.repeats, contenders...)
}

// takeTurns is interleave with a number of repeats.
func (b *bench) takeTurns(ctx context.Context, work string, repeats int, contenders ...contender) (map[string]samples, error) {
	out := make(map[string]samples, len(contenders))
	for repeat := range repeats {
		for _, c := range contenders {
			if c.once && repeat > 0 {
				continue
			}
			runtime.GC() // no contender has to collect the garbage of the previous one
			took, err := c.run(ctx)
			if err != nil {
				return nil, fmt.Errorf("%s: %s: %w", work, c.name, err)
			}
			b.logf("  %-44s %-18s %s", work, c.name, formatDuration(took))
			out[c.name] = append(out[c.name], took)
		}
	}
	return out, nil
}

// elapsed returns how long the work takes.
func elapsed(work func() error) (time.Duration, error) {
	start := time.Now()
	err := work()
	return time.Since(start), err
}

// add runs the steps in order, and appends their total time to the samples.
func (s *samples) add(steps ...func() error) error {
	start := time.Now()
	for _, step := range steps {
		if err := step(); err != nil {
			return err
		}
	}
	*s = append(*s, time.Since(start))
	return nil
}

// formatDuration returns a duration with three significant digits.
func formatDuration(d time.Duration) string {
	switch {
	case d >= 10*time.Second:
		return fmt.Sprintf("%.1f s", d.Seconds())
	case d >= time.Second:
		return fmt.Sprintf("%.2f s", d.Seconds())
	case d >= 100*time.Millisecond:
		return fmt.Sprintf("%.0f ms", d.Seconds()*1e3)
	case d >= 10*time.Millisecond:
		return fmt.Sprintf("%.1f ms", d.Seconds()*1e3)
	case d >= time.Millisecond:
		return fmt.Sprintf("%.2f ms", d.Seconds()*1e3)
	}
	return fmt.Sprintf("%.3f ms", d.Seconds()*1e3)
}

// poll waits until check succeeds. It checks more often than stack.Eventually, because the time is measured.
func poll(ctx context.Context, check func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Minute)
	defer cancel()
	for {
		err := check(ctx)
		if err == nil || sleep.For(ctx, 2*time.Millisecond) != nil {
			return err
		}
	}
}
