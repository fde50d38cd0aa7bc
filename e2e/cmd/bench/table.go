package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// row has the times for one piece of work.
type row struct {
	layout  layout
	work    string
	peers   []cell // external-dns's own provider
	limits  []cell // the shortest program that does the same
	ours    []cell // spokedns; the first cell is compared with the peers
	targets []target
	notes   []string
	reason  string // why ours takes more than the limit
}

// layout is how a page shows a row.
type layout int

const (
	notOnPage  layout = iota // the row is only printed
	comparison               // the columns have the peers, the limits, ours, and the ratios
	columns                  // each cell of row.ours is a column
)

// cell is one measured value: a time or a text.
type cell struct {
	label   string
	samples samples
	text    string
}

// target is a bound that catches a regression, and whether this run met it. It leaves room for the noise of a run. Where possible, it
// is a multiple of another time of the same run, so that it also holds on a slower machine.
type target struct {
	text string
	got  string
	met  bool
}

func timeCell(label string, s samples) cell { return cell{label: label, samples: s} }

func textCell(label, format string, args ...any) cell {
	return cell{label: label, text: fmt.Sprintf(format, args...)}
}

// sumOf returns a cell with the sum of the medians.
func sumOf(cells []cell) cell {
	var sum time.Duration
	for _, c := range cells {
		sum += c.samples.median()
	}
	return timeCell("the sum of the limits", samples{sum})
}

// targetMinSpeedup requires that ours is at least factor times as fast as the peer.
func (r *row) targetMinSpeedup(factor float64, peer, ours cell) {
	got := peer.samples.median().Seconds() / ours.samples.median().Seconds()
	r.addTarget(got >= factor, fmt.Sprintf("%.3g ×", got), "≥ %g × %s", factor, peer.label)
}

// targetWithin requires that ours takes at most the given time.
func (r *row) targetWithin(longest time.Duration, ours cell) {
	got := ours.samples.median()
	r.addTarget(got <= longest, formatDuration(got), "%s", strings.TrimSpace(ours.label+" ≤ "+longest.String()))
}

// targetMaxRatio requires that ours takes at most factor times as long as the other.
func (r *row) targetMaxRatio(factor float64, other, ours cell) {
	got := ours.samples.median().Seconds() / other.samples.median().Seconds()
	r.addTarget(got <= factor, fmt.Sprintf("%.2f ×", got), "≤ %g × %s", factor, other.label)
}

func (r *row) addTarget(met bool, got, format string, args ...any) {
	r.targets = append(r.targets, target{text: fmt.Sprintf(format, args...), got: got, met: met})
}

// noteLimit adds a note with the ratio of ours to the limit.
func (r *row) noteLimit(limit, ours cell) {
	r.notes = append(r.notes, fmt.Sprintf("%.2f × the limit", ours.samples.median().Seconds()/limit.samples.median().Seconds()))
}

// lastRelease is the name of that contender.
const lastRelease = "the last release"

// compareWithLastRelease makes the times of the last release the bound, and only notes the ratio to the limit. It is for limits whose
// distance from ours depends on the processor.
func (r *row) compareWithLastRelease(times samples, limit cell) {
	ours, last := r.ours[0], timeCell(lastRelease, times)
	r.notes = append(r.notes, last.String())
	r.noteLimit(limit, ours)
	r.targetMaxRatio(1.2, last, ours)
}

// String returns the text, or the median with the range: "147 ms (144 ms–167 ms)".
func (c cell) String() string {
	value := c.text
	if len(c.samples) > 0 {
		value = formatDuration(c.samples.median())
		if len(c.samples) == 1 {
			value += " (once)"
		} else {
			value += fmt.Sprintf(" (%s–%s)", formatDuration(slices.Min(c.samples)), formatDuration(slices.Max(c.samples)))
		}
	}
	if c.label != "" {
		value = c.label + ": " + value
	}
	return value
}

func (t target) String() string {
	if t.met {
		return t.text + ": " + t.got
	}
	return t.text + ": " + t.got + " MISSED"
}

// ratios returns for each peer with a time how many times as fast ours is.
func (r row) ratios() []string {
	var all []string
	for _, peer := range r.peers {
		if len(r.ours) == 0 || len(peer.samples) == 0 || len(r.ours[0].samples) == 0 {
			continue
		}
		ratio := peer.samples.median().Seconds() / r.ours[0].samples.median().Seconds()
		if ratio < 10 {
			all = append(all, fmt.Sprintf("%.1f ×", ratio))
		} else {
			all = append(all, fmt.Sprintf("%.0f ×", ratio))
		}
	}
	return all
}

// report is the result of a subject.
type report struct {
	subject string
	date    time.Time
	machine []string
	rows    []row
}

// missedTargets returns an error that lists them, or nil.
func (r report) missedTargets() (err error) {
	for _, row := range r.rows {
		for _, t := range row.targets {
			if !t.met {
				err = errors.Join(err, fmt.Errorf("%s: %s", row.work, t))
			}
		}
	}
	return err
}

// text returns the report for a terminal.
func (r report) text() string {
	var b strings.Builder
	for _, row := range r.rows {
		fmt.Fprintf(&b, "\n%s\n", row.work)
		printEach(&b, "  peer   %s\n", row.peers)
		printEach(&b, "  limit  %s\n", row.limits)
		printEach(&b, "  ours   %s\n", row.ours)
		printEach(&b, "  ratio  %s as fast as the peer\n", row.ratios())
		printEach(&b, "  target %s\n", row.targets)
		printEach(&b, "  note   %s\n", row.notes)
		if row.reason != "" {
			fmt.Fprintf(&b, "  reason %s\n", row.reason)
		}
	}
	return b.String()
}

func printEach[T any](b *strings.Builder, format string, items []T) {
	for _, item := range items {
		fmt.Fprintf(b, format, item)
	}
}
