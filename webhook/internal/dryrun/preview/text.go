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
		case n.isExcludedByExternalDNS() && !all: // only the summary counts it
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
	text := n.mainReason()
	for _, setting := range n.Ignored {
		if !strings.Contains(text, setting) {
			text += "; ignored: " + setting
		}
	}
	if !strings.Contains(text, n.InNoView) {
		text += "; " + n.InNoView
	}
	if clusters := n.sharingClusters(); len(clusters) > 0 {
		text += "; shared by " + strings.Join(clusters, ", ")
	}
	if objects := n.Claims; !mentionsAll(text, objects) {
		text += ", for " + strings.Join(objects, ", ")
	}
	if n.Preexisting {
		text += " (as before this change)"
	}
	return text
}

// mainReason returns what the rules have decided, or why something else happens.
func (n *Name) mainReason() string {
	if !n.Action.followsDecision() {
		return strings.TrimPrefix(n.Why, string(view.Held)+": ") // the line already shows the action
	}
	if n.Decision != "" && n.Why != "" {
		return n.Decision + "; " + n.Why
	}
	return cmp.Or(n.Decision, n.Why)
}

// sharingClusters describes each cluster that shares the name, such as "blue (203.0.113.1)".
func (n *Name) sharingClusters() (clusters []string) {
	for _, p := range n.Parts {
		clusters = append(clusters, p.Cluster+" ("+values(p.Records)+")")
	}
	return clusters
}

// mentionsAll reports whether a text names each of the objects, as ingress/shop/www or as shop/www.
func mentionsAll(text string, objects []string) bool {
	words := strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(" :,;", r) })
	for _, object := range objects {
		_, withoutKind, _ := strings.Cut(object, "/")
		if !slices.Contains(words, object) && !slices.Contains(words, withoutKind) {
			return false
		}
	}
	return true
}
