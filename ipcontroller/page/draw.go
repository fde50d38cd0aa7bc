package page

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/spokedns/spokedns/internal/look"
)

// picture is the layout of a family's chart of the last day. Horizontal positions are in percent, because the browser decides the width.
// Vertical ones are in pixels.
type picture struct {
	Height, Foot int // height of the chart, and the position of the hours below it
	Ticks        []tick
	Bands        []band
	Rows         []row
	Moves        []float64 // positions of address changes
	Description  string    // for screen readers
}

// tick is a label of the time axis.
type tick struct {
	X     float64
	Label string
	Wide  bool // the label fits only on wide screens
}

// band is a period in which an address was published.
type band struct {
	X, W  float64
	Tint  int
	Label string // empty if it does not fit
	Wide  bool   // the label fits only on wide screens
	Title string
}

// row shows the results of a source. Y is the position of its line.
type row struct {
	Y    int
	Bars []bar
}

// bar is a period in which a source had the same result. Worse results are taller, so that the chart does not depend on colors alone.
type bar struct {
	X, W  float64
	Y, H  int
	Mark  Mark
	Title string
}

const (
	bandHeight   = 36 // height of the address bands above the rows, in pixels
	rowHeight    = 24
	footHeight   = 22
	tickInterval = 6 * time.Hour
	minWidth     = 0.7 // minimum width of a band, in percent

	minBarWidth  = 0.3 // in percent
	footBaseline = 16  // distance from the last row to the baseline of the hours, in pixels
	labelPadding = 16  // around the address in a band, in pixels
	tintCount    = 4   // number of colors for bands

	minTickX, maxTickX             = 2, 94 // range in which hours are shown, in percent
	minNarrowTickX, maxNarrowTickX = 8, 78 // the same on a phone

	charWidth    = 7.4 // width of a character in a label, in pixels
	narrowScreen = 230 // width of the chart on a phone, in pixels
	wideScreen   = 880 // width of the chart on a wide screen, in pixels
)

// draw returns the layout of the chart.
func draw(f Family, now time.Time) picture {
	bottom := bandHeight + rowHeight*len(f.Sources)
	bands := addressBands(f.Spans, now)
	return picture{
		Height:      bottom + footHeight,
		Foot:        bottom + footBaseline,
		Ticks:       hourTicks(now),
		Bands:       bands,
		Moves:       changePositions(bands),
		Rows:        sourceRows(f.Sources, now),
		Description: describeChart(bands, f.Sources),
	}
}

// hourTicks returns the labels of the time axis, latest first.
func hourTicks(now time.Time) (ticks []tick) {
	for at := now.UTC().Truncate(tickInterval); now.Sub(at) < Day; at = at.Add(-tickInterval) {
		if x := place(now, at); x > minTickX && x < maxTickX { // other labels would be cut off, or overlap with "now"
			ticks = append(ticks, tick{X: x, Label: at.Format("15:04"), Wide: x < minNarrowTickX || x > maxNarrowTickX})
		}
	}
	return ticks
}

// addressBands returns a band for each span. Bands of the same address have the same color.
func addressBands(spans []Span, now time.Time) (bands []band) {
	tints := map[string]int{}
	for i, s := range spans {
		if _, seen := tints[s.Addr]; !seen {
			tints[s.Addr] = len(tints) % tintCount
		}
		b := placeBand(s, now)
		b.Tint = tints[s.Addr]
		if isCurrent := i == len(spans)-1; isCurrent {
			b.Title = fmt.Sprintf("%s since %s UTC", s.Addr, look.Clock(now, s.From))
		} else {
			b.Title = fmt.Sprintf("%s from %s to %s UTC", s.Addr, look.Clock(now, s.From), until(now, s.From, s.To))
		}
		bands = append(bands, b)
	}
	return bands
}

// placeBand returns a band with the position and width of a span, and with its address as the label if that fits.
func placeBand(s Span, now time.Time) band {
	x := min(place(now, s.From), 100-minWidth) // leaves room for a span that has just begun
	b := band{X: x, W: max(round(place(now, s.To)-x), minWidth)}

	labelWidth := charWidth*float64(len(s.Addr)) + labelPadding
	fitsOn := func(screen float64) bool { return b.W*screen >= 100*labelWidth } // b.W is in percent
	if fitsOn(wideScreen) {
		b.Label = s.Addr
		b.Wide = !fitsOn(narrowScreen)
	}
	return b
}

// changePositions returns where one band follows another, except at the left edge of the chart.
func changePositions(bands []band) (positions []float64) {
	for i, b := range bands {
		if i > 0 && b.X > 0 {
			positions = append(positions, b.X)
		}
	}
	return positions
}

// sourceRows returns a row for each source, below the bands.
func sourceRows(sources []Source, now time.Time) (rows []row) {
	for i, s := range sources {
		top := bandHeight + rowHeight*i
		rows = append(rows, row{Y: top + rowHeight/2 - 1, Bars: bars(s.Cells, top, now)})
	}
	return rows
}

// bars joins consecutive cells with the same result. The cells divide the last day into equal periods, and the last cell contains now.
func bars(cells []Mark, top int, now time.Time) (out []bar) {
	if len(cells) == 0 {
		return nil
	}
	cellLength := Day / time.Duration(len(cells))
	startOf := func(cell int) time.Time {
		laterCells := len(cells) - 1 - cell
		return now.Truncate(cellLength).Add(-cellLength * time.Duration(laterCells))
	}

	for start := 0; start < len(cells); {
		mark := cells[start]
		end := start
		for end < len(cells) && cells[end] == mark {
			end++
		}
		if isKnown := mark != ""; isKnown {
			out = append(out, newBar(mark, top, startOf(start), startOf(end), now))
		}
		start = end
	}
	return out
}

// newBar returns the bar for a period, centered in the row that begins at top. It ends now at the latest.
func newBar(mark Mark, top int, from, to, now time.Time) bar {
	if to.After(now) {
		to = now
	}
	x := place(now, from)
	width := max(round(place(now, to)-x), minBarWidth)
	heights := map[Mark]int{Good: 8, Other: 14, Bad: 20}
	height := heights[mark]
	result := Source{Mark: mark}.word() // for example "agrees"
	return bar{
		X: x, W: width, Y: top + (rowHeight-height)/2, H: height, Mark: mark,
		Title: fmt.Sprintf("%s, %s to %s UTC", result, look.Minute(now, from), until(now, from, to)),
	}
}

// describeChart returns the content of the chart in words.
func describeChart(bands []band, sources []Source) string {
	var sentences []string
	for _, b := range bands {
		sentences = append(sentences, b.Title)
	}
	if len(bands) == 0 {
		sentences = append(sentences, "No address yet")
	}
	for _, s := range sources {
		sentences = append(sentences, s.Name+": "+summarize(s.Cells))
	}
	return strings.Join(sentences, ". ") + "."
}

// summarize describes the results of a source in words.
func summarize(cells []Mark) string {
	count := map[Mark]int{}
	for _, m := range cells {
		count[m]++
	}
	known := len(cells) - count[""]
	if known == 0 {
		return "nothing known"
	}
	return fmt.Sprintf("agreed %d %% of the time, differed %d %%, no address %d %%",
		100*count[Good]/known, 100*count[Other]/known, 100*count[Bad]/known)
}

// change is a Span in the list of changes, with its color in the chart.
type change struct {
	Span
	Tint    int
	Current bool
}

// changes contains the latest address changes of the last day, and the number of earlier ones.
type changes struct {
	Shown   []change
	Earlier int
}

// maxChanges is the length of the list of changes.
const maxChanges = 5

// latest returns the changes of the last day, latest first. The result is empty if the address was the same all day.
func latest(f Family, p picture) (out changes) {
	if len(f.Spans) < 2 {
		return out
	}
	for i, s := range slices.Backward(f.Spans) {
		if len(out.Shown) == maxChanges {
			out.Earlier = i + 1
			break
		}
		out.Shown = append(out.Shown, change{Span: s, Tint: p.Bands[i].Tint, Current: i == len(f.Spans)-1})
	}
	return out
}

// place returns the horizontal position of a time in the chart, in percent.
func place(now, at time.Time) float64 { return percent(1 - float64(now.Sub(at))/float64(Day)) }

// percent clamps a fraction to the range from 0 to 1, and converts it to percent.
func percent(share float64) float64 { return round(100 * min(max(share, 0), 1)) }

// round rounds to two decimal places.
func round(x float64) float64 { return math.Round(x*100) / 100 }
