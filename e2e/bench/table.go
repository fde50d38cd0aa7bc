package main

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
)

// row has the times for one piece of work.
type row struct {
	work    string
	peers   []cell // external-dns's own provider
	limits  []cell // the shortest program that does the same
	ours    []cell // spokedns; the first cell is compared with the peers
	targets []target
	notes   []string
	reason  string // why ours takes more than the limit; the page shows it if a target is missed
}

// cell is one measured value: a time or a text.
type cell struct {
	label   string
	samples samples
	text    string
}

// target is a requirement, which is only printed, and whether this run met it.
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

// targetFaster requires that ours is at least factor times as fast as the peer.
func (r *row) targetFaster(factor float64, peer, ours cell) {
	got := peer.samples.median().Seconds() / ours.samples.median().Seconds()
	r.addTarget(got >= factor, fmt.Sprintf("%.3g ×", got), "≥ %g × %s", factor, peer.label)
}

// targetWithin requires that ours takes at most the given time.
func (r *row) targetWithin(longest time.Duration, ours cell) {
	got := ours.samples.median()
	r.addTarget(got <= longest, formatDuration(got), "%s", strings.TrimSpace(ours.label+" ≤ "+longest.String()))
}

// targetNear requires that ours takes at most factor times as long as the other.
func (r *row) targetNear(factor float64, other, ours cell) {
	got := ours.samples.median().Seconds() / other.samples.median().Seconds()
	r.addTarget(got <= factor, fmt.Sprintf("%.2f ×", got), "≤ %g × %s", factor, other.label)
}

func (r *row) addTarget(met bool, got, format string, args ...any) {
	r.targets = append(r.targets, target{fmt.Sprintf(format, args...), got, met})
}

// noteLimit adds a note with the ratio of ours to the limit.
func (r *row) noteLimit(limit, ours cell) {
	r.notes = append(r.notes, fmt.Sprintf("%.2f × the limit", ours.samples.median().Seconds()/limit.samples.median().Seconds()))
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

// report is the result of a run.
type report struct {
	date    time.Time
	command string
	machine []string
	rows    []row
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
	}
	return b.String()
}

func printEach[T any](b *strings.Builder, format string, items []T) {
	for _, item := range items {
		fmt.Fprintf(b, format, item)
	}
}

const (
	pageHead = `# Performance

The same work done by external-dns's own providers (peer), by the shortest program that can do it (limit), and by spokedns
(ours). The ratio says how many times as fast ours is as the peer. A sentence in italics explains a distance from the limit.

| work | peer | limit | ours | ratio |
|---|---|---|---|---|
`
	pageMethod = `
## How it was measured

` + "`make bench`" + ` writes this page, and also prints ranges, targets and notes.

- Peer and ours take turns; times are medians.
- For an Ingress's address, external-dns runs with ` + "`--interval=900ms` and without `--events`" + ` in both cases. With its default
  settings and ` + "`--events`" + `, external-dns alone waits up to 5 seconds longer.
- A name has an address and an ownership record, which are two records.
- The peer lists fewer names if 100,000 would take it minutes. The ratio then understates the difference.
- The limit does the same work without any safety checks. It is not tuned, so ours can be slightly faster. For a new Ingress, it is
  external-dns's own part: the time between the existing records and its requests, with a webhook that does nothing.
- For the first synchronization and the hub's address, the two limits add up: external-dns encodes all changes before it sends the first.
- The CPU while nothing changes is measured from one synchronization to the next, with the chart's ` + "`--idle-wait`" + `.
- Memory is resident memory, two seconds after a synchronization. The kernel can drop the pages of the program file.
- The page of each [backend](backends.md) has the number of requests to its service.

`
)

// markdown returns the report as a page of the documentation.
func (r report) markdown() string {
	var b strings.Builder
	b.WriteString(pageHead)
	for _, row := range r.rows {
		ours := figures(row.ours, true)
		if row.reason != "" && slices.ContainsFunc(row.targets, func(t target) bool { return !t.met }) {
			ours += "<br>*" + row.reason + "*"
		}
		b.WriteString(groupDigits(fmt.Sprintf("| %s | %s | %s | %s | %s |\n",
			row.work, figures(row.peers, true), figures(row.limits, len(row.limits) > 1), ours, strings.Join(row.ratios(), "<br>"))))
	}
	b.WriteString(pageMethod)
	fmt.Fprintf(&b, "Measured on %s by `%s`: %s.\n",
		r.date.UTC().Format(time.DateOnly), strings.TrimSpace(r.command), strings.Join(r.machine, "; "))
	return b.String()
}

// figures returns cells without ranges and details.
func figures(cells []cell, labels bool) string {
	all := make([]string, len(cells))
	for i, c := range cells {
		if !labels {
			c.label = ""
		}
		all[i], _, _ = strings.Cut(c.String(), " (")
	}
	return strings.Join(all, "<br>")
}

// groupDigits writes 100000 as 100,000.
func groupDigits(text string) string {
	return regexp.MustCompile(`\b(\d{1,3})(\d{3})\b`).ReplaceAllString(text, "$1,$2")
}
