package list

import (
	"bufio"
	"encoding/json"
	"io"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"sigs.k8s.io/yaml"

	"github.com/spokedns/spokedns/internal/plaintext"
)

// printer prints listings in one of the formats of --output.
type printer struct {
	out           io.Writer
	format        string
	hasNamespaces bool
	omitsHeader   bool
	isStream      bool // it prints several listings, so each row is a document of its own

	header []string // of the table so far
	widths []int    // of its columns
}

func (p *printer) isTable() bool { return p.format == "text" || p.format == "wide" }

func (p *printer) print(l listing, now time.Time) error {
	switch {
	case p.isTable():
		return p.printTable(l, now)
	case !p.isStream:
		return p.printDocument(map[string][]item{"items": append([]item{}, l.items...)})
	}
	for i := range l.items {
		if err := p.printDocument(&l.items[i]); err != nil {
			return err
		}
	}
	return nil
}

func (p *printer) printDocument(v any) error {
	text, err := json.MarshalIndent(v, "", "    ")
	if err != nil {
		return err
	}
	// JSON only escapes the control characters of ASCII.
	var plain strings.Builder
	for line := range strings.SplitSeq(string(text), "\n") {
		plain.WriteString(plaintext.Line(line) + "\n")
	}
	text = []byte(plain.String())
	if p.format == "yaml" {
		if text, err = yaml.JSONToYAML(text); err != nil {
			return err
		}
		if p.isStream {
			text = append([]byte("---\n"), text...)
		}
	}
	_, err = p.out.Write(text)
	return err
}

// printTable continues the table. It repeats the header if the columns have changed.
func (p *printer) printTable(l listing, now time.Time) error {
	if len(l.items) == 0 {
		return nil
	}
	all := columns{views: l.views, hasNamespaces: p.hasNamespaces, hasWebhooks: l.items[0].Webhook != "", isWide: p.format == "wide"}
	lines := make([][]string, 0, 1+len(l.items))
	if header := all.header(); !slices.Equal(header, p.header) {
		p.header, p.widths = header, make([]int, len(header))
		if !p.omitsHeader {
			lines = append(lines, slices.Clone(header))
		}
	}
	for i := range l.items {
		lines = append(lines, all.cells(&l.items[i], now))
	}
	for _, cells := range lines {
		for i := range cells {
			cells[i] = plaintext.Line(cells[i])
			p.widths[i] = max(p.widths[i], utf8.RuneCountInString(cells[i]))
		}
	}

	const gap = 3 // as in kubectl
	out := bufio.NewWriter(p.out)
	for _, cells := range lines {
		var line strings.Builder
		for i, cell := range cells[:len(cells)-1] {
			line.WriteString(cell + strings.Repeat(" ", p.widths[i]+gap-utf8.RuneCountInString(cell)))
		}
		_, _ = out.WriteString(strings.TrimRight(line.String()+cells[len(cells)-1], " ") + "\n") // Flush returns the error
	}
	return out.Flush()
}
