package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"
)

// pages returns the pages with the figures, relative to the checkout.
func pages() []string { return []string{"docs/performance.md", "docs/reference/benchmark.md"} }

// updatePages replaces each line of a table that has the same first cell as one of these lines. So a run can measure only some subjects.
func updatePages(root string, lines []string) error {
	for _, page := range pages() {
		path := filepath.Join(root, page)
		content, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		text := ""
		for line := range strings.Lines(string(content)) {
			if i := slices.IndexFunc(lines, func(l string) bool { return firstCell(l) == firstCell(line) }); i >= 0 {
				line, lines = lines[i], slices.Delete(slices.Clone(lines), i, i+1)
			}
			text += line
		}
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			return err
		}
	}
	if len(lines) > 0 {
		return errors.New("add these rows to a table in " + strings.Join(pages(), " or ") + ":\n" + strings.Join(lines, ""))
	}
	return nil
}

func firstCell(line string) string {
	first, _, _ := strings.Cut(line, " | ")
	return first
}

// lines returns the rows that are on a page, and one that says how their subject was measured.
func (r report) lines() (lines []string) {
	for _, row := range r.rows {
		if row.layout != notOnPage {
			lines = append(lines, groupDigits(row.markdown()))
		}
	}
	if lines == nil {
		return nil
	}
	return append(lines, fmt.Sprintf("| `%s` | %s | %s |\n", r.subject, r.date.UTC().Format(time.DateOnly), strings.Join(r.machine, "; ")))
}

// markdown returns the row as a line of its table.
func (r row) markdown() string {

	if r.layout == columns {
		cells := strings.ReplaceAll(figures(r.ours, withoutLabels), "<br>", " | ")
		return fmt.Sprintf("| %s | %s |\n", r.work, cells)
	}
	ours := figures(r.ours, withLabels)
	if r.reason != "" {
		ours += "<br>*" + r.reason + "*"
	}
	limitsNeedLabels := len(r.limits) > 1
	return fmt.Sprintf("| %s | %s | %s | %s | %s |\n",
		r.work, figures(r.peers, withLabels), figures(r.limits, limitsNeedLabels), ours, strings.Join(r.ratios(), "<br>"))
}

// Whether figures includes the cells' labels.
const (
	withLabels    = true
	withoutLabels = false
)

// figures returns one line for each cell, without the details in parentheses: "147 ms" for "147 ms (144 ms–167 ms)".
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
