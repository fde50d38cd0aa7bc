package demo

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"
	"unicode/utf8"

	"github.com/spokedns/spokedns/webhook/policy"
)

// Table shows how each view answers each name, and why.
type Table struct {
	Views []string
	Rows  []Row // by host and type
}

// Row is a host name with records of one type.
type Row struct {
	Host, Type string   // A also means CNAME
	Objects    string   // the objects that request the name, such as "ingress nginx"
	Targets    []string // the targets that these objects have in the cluster
	Answers    []Answer // one for each view
}

// Answer is how a view answers queries for a name.
type Answer struct {
	Values []string // the values of the existing records
	Rule   string   // such as "rewrite to hub"
	Why    string   // such as "rewrite to hub by rule 2"

	Ignored bool // an object has a setting that is ignored, and Why contains the reason
}

func (a Answer) text() string { return cmp.Or(strings.Join(a.Values, " "), "no answer") }

// cell returns the answer with its rule, such as "203.0.113.10 (hub)".
func (a Answer) cell() string {
	return a.text() + " (" + strings.NewReplacer("rewrite to ", "", "pending deletion", "pending").Replace(a.Rule) + ")"
}

// hasOtherCause reports whether the answer has another cause than a rule, such as a pending deletion.
func (a Answer) hasOtherCause() bool {
	return a.Rule != string(policy.Keep) && a.Rule != string(policy.Drop) && !strings.HasPrefix(a.Rule, string(policy.Rewrite))
}

const (
	maxRows    = 30 // as many as fit on a screen
	maxReasons = 10
)

// Text formats the table for a screen of the given width (0: unknown). On a narrow screen, the requesting objects are omitted, and
// then their addresses. If the table is long, it only contains the first rows.
func (t *Table) Text(columns int) string {
	if len(t.Rows) == 0 {
		return "  No object requests a name.\n"
	}
	text := t.format(optionalColumns{targets: true, objects: true})
	if columns > 0 && widest(text) > columns {
		text = t.format(optionalColumns{targets: true})
	}
	if columns > 0 && widest(text) > columns {
		text = t.format(optionalColumns{})
	}
	return text + t.reasons()
}

func widest(text string) (width int) {
	for line := range strings.Lines(text) {
		width = max(width, utf8.RuneCountInString(strings.TrimRight(line, "\n")))
	}
	return width
}

// optionalColumns selects which of the columns are shown that may not fit on a narrow screen.
type optionalColumns struct{ targets, objects bool }

func (t *Table) format(show optionalColumns) string {
	var b strings.Builder
	table := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	line := func(cells []string, objects string) {
		if !show.targets {
			const targetsColumn = 1
			cells = slices.Delete(cells, targetsColumn, targetsColumn+1)
		}
		if show.objects {
			cells = append(cells, objects)
		}
		fmt.Fprintln(table, "  "+strings.Join(cells, "\t"))
	}

	heading := []string{"HOST", "IN CLUSTER"}
	for _, view := range t.Views {
		heading = append(heading, strings.ToUpper(view)+" DNS (RULE)")
	}
	line(heading, "REQUESTED BY")
	for _, r := range t.Rows[:min(maxRows, len(t.Rows))] {
		cells := []string{r.Host, strings.Join(r.Targets, " ")}
		for _, a := range r.Answers {
			cells = append(cells, a.cell())
		}
		line(cells, r.Objects)
	}
	_ = table.Flush() // writing to a strings.Builder cannot fail
	if more := len(t.Rows) - maxRows; more > 0 {
		fmt.Fprintf(&b, "  … and %d more\n", more)
	}
	return b.String()
}

// reasons returns a line for each name that is not published as a rule says.
func (t *Table) reasons() string {
	var lines []string
	for _, r := range t.Rows {
		for _, a := range r.Answers {
			line := fmt.Sprintf("  %s %s\n", r.Host, a.Why)
			needsReason := a.hasOtherCause() || a.Ignored
			if needsReason && a.Why != "" && !slices.Contains(lines, line) {
				lines = append(lines, line)
			}
		}
	}
	if more := len(lines) - maxReasons; more > 0 {
		lines = append(lines[:maxReasons], fmt.Sprintf("  … and %d more\n", more))
	}
	if len(lines) == 0 {
		return ""
	}
	return "\n" + strings.Join(lines, "")
}

// Example returns a name to query, preferably with different answers in the views. For the samples, it is the name that the README uses.
func (t *Table) Example() string {
	name := "NAME"
	mostAnswers := 0
	for _, r := range t.Rows {
		distinctAnswers := map[string]bool{}
		for _, a := range r.Answers {
			if len(a.Values) > 0 {
				distinctAnswers[a.text()] = true
			}
		}
		if r.Type == "A" && len(distinctAnswers) >= mostAnswers {
			mostAnswers, name = len(distinctAnswers), r.Host
		}
	}
	return name
}
