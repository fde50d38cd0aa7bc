package preview

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
)

// These limits are in bytes. GitHub rejects comments with more than 65,536 characters, and a CI job may add some.
const (
	maxComment  = 60_000
	maxMessages = 10_000 // for each of errors, warnings and notes
	maxText     = 800    // for a message or cell, before it is escaped
)

// markdown writes the plan for a pull request: the errors, the summary, the warnings, and a table of the changes.
func (p *Plan) markdown(to io.Writer, all bool) error {
	head := paragraphs("**Error:** %s\n\n", p.Errors) + "**DNS:** " + cell(p.Summary()) + "\n" + paragraphs("\n**Warning:** %s\n", p.Warnings)
	notes := paragraphs("\n> %s\n", p.Notes)
	tables := p.tables(all, maxComment-len(head)-len(notes))
	_, err := io.WriteString(to, head+tables+notes)
	return err
}

// paragraphs formats as many messages as fit.
func paragraphs(format string, messages []string) string {
	var b strings.Builder
	for i, message := range messages {
		if b.Len() > maxMessages {
			fmt.Fprintf(&b, format, fmt.Sprintf("… and %d more", len(messages)-i))
			break
		}
		fmt.Fprintf(&b, format, cell(message))
	}
	return b.String()
}

// row is a name in the table of a view.
type row struct {
	*Name
	view int // the index in Plan.Views
	rank int // rows with a lower rank are more important for a reviewer
}

// The ranks of rows.
const (
	rankUnpublished = iota
	rankDeleted
	rankMadePublic
	rankChanged
	rankNotable
	rankOrdinary // only shown on request
)

func (v *View) rankOf(n *Name) int {
	isDroppedWithReason := n.Action == Drop && n.Why != "" && !n.isExcludedByExternalDNS()
	switch {
	case n.isNewlyUnpublished():
		return rankUnpublished
	case n.Action == Delete:
		return rankDeleted
	case v.makesPublic(n):
		return rankMadePublic
	case n.Action.Changes():
		return rankChanged
	case n.Preexisting || n.Notable || isDroppedWithReason:
		return rankNotable
	}
	return rankOrdinary
}

// rows returns the names to show, the most important first.
func (p *Plan) rows(all bool) (rows []row) {
	for i := range p.Views {
		v := &p.Views[i]
		for j := range v.Names {
			n := &v.Names[j]
			if rank := v.rankOf(n); all || rank != rankOrdinary {
				rows = append(rows, row{n, i, rank})
			}
		}
	}
	slices.SortStableFunc(rows, func(a, b row) int { return cmp.Compare(a.rank, b.rank) })
	return rows
}

// tables returns a table for each view, with at most about bytesLeft in total, and counts the names that do not fit.
func (p *Plan) tables(all bool, bytesLeft int) string {
	tables := make([]string, len(p.Views))
	omitted := map[Action]int{}
	for _, r := range p.rows(all) {
		if bytesLeft <= 0 {
			omitted[r.Action]++
			continue
		}
		v := &p.Views[r.view]
		text := v.line(r.Name)
		if tables[r.view] == "" {
			text = v.tableHeading() + text
		}
		bytesLeft -= len(text)
		if bytesLeft > 0 {
			tables[r.view] += text
		} else { // this is the first row that does not fit
			omitted[r.Action]++
		}
	}
	return strings.Join(tables, "") + describeOmitted(omitted)
}

// describeOmitted returns a paragraph with the numbers of names that do not fit, or "" if all fit.
func describeOmitted(omitted map[Action]int) string {
	var counts []string
	for _, a := range Actions() {
		if omitted[a] > 0 {
			counts = append(counts, fmt.Sprintf("%d × %s", omitted[a], a.text()))
		}
	}
	if len(counts) == 0 {
		return ""
	}
	return "\nMore names do not fit into this comment: " + strings.Join(counts, ", ") + ". `--output=text` lists all.\n"
}

func (v *View) tableHeading() string {
	return fmt.Sprintf("\n%s (%s)\n\n| | name | publishes | why |\n|---|---|---|---|\n", cell(v.Name), cell(strings.Join(v.Zones, ", ")))
}

// line returns the row of a name.
func (v *View) line(n *Name) string {
	action := n.Action.text()
	if v.makesPublic(n) {
		action += ", **public**"
	}
	return fmt.Sprintf("| %s | %s | %s | %s |\n", action, cell(n.Host), cell(n.change()), cell(n.reason()))
}

// cell shortens and escapes text for a cell of a table. A zero-width space after @ and # prevents notifications and references to
// issues, for which a backslash is not sufficient.
func cell(text string) string {
	if len(text) > maxText {
		text = strings.ToValidUTF8(text[:maxText], "") + " …"
	}
	return strings.NewReplacer(
		"\\", "\\\\", "|", "\\|", "*", "\\*", "_", "\\_", "`", "\\`", "[", "\\[", "~", "\\~", "$", "\\$", "<", "&lt;", "&", "&amp;",
		"@", "@\u200b", "#", "#\u200b",
	).Replace(Printable(text))
}
