package preview

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/spokedns/spokedns/webhook/view"
)

// text writes the plan for a terminal: a line for each name, and the summary.
func (p *Plan) text(to io.Writer, all bool) error {
	var b strings.Builder
	for i := range p.Views {
		p.Views[i].writeText(&b, all)
		b.WriteByte('\n')
	}
	for _, note := range p.Notes {
		b.WriteString("Note: " + note + "\n")
	}
	for _, warning := range p.Warnings {
		b.WriteString("WARNING: " + warning + "\n")
	}
	b.WriteString(p.Summary() + "\n")
	_, err := io.WriteString(to, b.String())
	return err
}

// writeText writes the heading and the names of a view.
func (v *View) writeText(b *strings.Builder, all bool) {
	source := " in " + v.Backend
	if v.Empty {
		source = ", taken to be empty"
	}
	fmt.Fprintf(b, "%s: %s%s\n", v.Name, cmp.Or(strings.Join(v.Zones, ", "), "no zone"), source)

	table := tabwriter.NewWriter(b, 0, 0, 2, ' ', 0)
	unchanged := 0
	for j := range v.Names {
		n := &v.Names[j]
		isOrdinary := n.Action == Keep && !n.hasIgnoredSettings() && !n.Notable
		switch {
		case n.isExcluded() && !all: // only the summary counts it
		case isOrdinary && !all:
			unchanged++
		case n.Action.followsDecision():
			fmt.Fprintf(table, "  %s %s\t%s\t%s\n", n.Action.symbol(), n.Host, n.change(), n.reason())
		default:
			fmt.Fprintf(table, "  %s %s\t%s\t%s: %s\n", n.Action.symbol(), n.Host, n.change(), n.Action.text(), n.reason())
		}
	}
	_ = table.Flush() // writing to a strings.Builder cannot fail

	if unchanged > 0 {
		fmt.Fprintf(b, "    %s unchanged\n", Counted(unchanged, "name", "names"))
	}
	if v.Others > 0 {
		fmt.Fprintf(b, "    %s that no object here requests\n", Counted(v.Others, "other name", "other names"))
	}
}

// Counted returns a number with the singular or the plural of a word.
func Counted(n int, singular, plural string) string {
	if n == 1 {
		return "1 " + singular
	}
	return fmt.Sprintf("%d %s", n, plural)
}

// symbol returns the character before a name, as in a diff.
func (a Action) symbol() string {
	switch a {
	case Create:
		return "+"
	case Change, ChangeOwnership:
		return "~"
	case Delete:
		return "-"
	case Keep, Drop:
		return " "
	}
	return "!"
}

// followsDecision reports whether the action is what the rules have decided.
func (a Action) followsDecision() bool {
	changesValues := a.Changes() && a != ChangeOwnership
	return a == Keep || a == Drop || changesValues
}

// reason returns the reason for the action in one line.
func (n *Name) reason() string {
	var b strings.Builder
	if n.Action.followsDecision() {
		b.WriteString(n.Decision)
		if n.Why != "" && n.Decision != "" {
			b.WriteString("; ")
		}
		b.WriteString(n.Why)
	} else {
		b.WriteString(strings.TrimPrefix(n.Why, string(view.Held)+": "))
	}
	for _, ignored := range n.Ignored {
		if !strings.Contains(b.String(), ignored) {
			b.WriteString("; ignored: " + ignored)
		}
	}
	separator := "; shared by "
	for _, p := range n.Parts {
		b.WriteString(separator + p.Cluster + " (" + values(p.Records) + ")")
		separator = ", "
	}

	// The objects are listed unless the text already names all of them.
	words := strings.FieldsFunc(b.String(), func(r rune) bool { return strings.ContainsRune(" :,;", r) })
	unnamed := func(object string) bool {
		_, withoutKind, _ := strings.Cut(object, "/")
		return !slices.Contains(words, object) && !slices.Contains(words, withoutKind)
	}
	if slices.ContainsFunc(n.Claims, unnamed) {
		b.WriteString(", for " + strings.Join(n.Claims, ", "))
	}
	if n.Preexisting {
		b.WriteString(" (as before this change)")
	}
	return b.String()
}
