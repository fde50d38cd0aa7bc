package preview

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/spokedns/spokedns/webhook/status"
)

const (
	maxListedDrops = 10 // in a view; more would hide the changes
	maxAligned     = 80 // a wider cell does not widen its column, so that the other lines stay short
)

// text writes the plan for a terminal: a line for each change or problem, and the summary.
func (p *Plan) text(to io.Writer, all bool) error {
	var b strings.Builder
	for i := range p.Views {
		p.writeView(&b, &p.Views[i], all)
		b.WriteByte('\n')
	}
	for _, note := range p.Notes {
		b.WriteString("Note: " + Printable(note) + "\n")
	}
	for _, warning := range p.Warnings {
		b.WriteString("WARNING: " + Printable(warning) + "\n")
	}
	b.WriteString(p.Summary() + "\n")
	_, err := io.WriteString(to, b.String())
	return err
}

// writeView writes the heading and the names of a view.
func (p *Plan) writeView(b *strings.Builder, v *View, all bool) {
	source := " in " + cmp.Or(v.Service, v.Backend)
	if v.Empty {
		source = ", taken to be empty"
	}
	fmt.Fprintln(b, Printable(v.Name+": "+cmp.Or(strings.Join(v.Zones, ", "), "no zone")+source))

	// Whoever plans a few manifests also wants to see that an internal name stays private.
	listsDrops := all || p.isOfManifests() && len(v.hosts((*Name).isOrdinaryDrop)) <= maxListedDrops
	var lines []line
	unchanged, dropped := 0, 0
	for j := range v.Names {
		n := &v.Names[j]
		isOrdinary := n.Action == Keep && !n.hasIgnoredSettings() && !n.isInNoView() && !n.Notable
		switch {
		case n.isExcludedByExternalDNS() && !all: // only the summary counts it
		case isOrdinary && !all:
			unchanged++
		case n.isOrdinaryDrop() && !listsDrops:
			dropped++
		default:
			lines = append(lines, n.line())
		}
	}
	writeAligned(b, lines)

	if unchanged > 0 {
		fmt.Fprintf(b, "    %s unchanged\n", Counted(unchanged, "name", "names"))
	}
	if dropped > 0 {
		fmt.Fprintf(b, "    %s %s (--all shows which)\n", Counted(dropped, "name", "names"), Drop.text())
	}
	if v.Others > 0 {
		fmt.Fprintf(b, "    %s that no object here requests\n", Counted(v.Others, "other name", "other names"))
	}
}

// isOrdinaryDrop reports whether the view excludes a name, and that is neither a change nor a problem.
func (n *Name) isOrdinaryDrop() bool {
	return n.Action == Drop && !n.isExcludedByExternalDNS() && !n.isUnpublished()
}

// line contains the columns of a name.
type line struct{ name, change, reason string }

func (n *Name) line() line {
	reason := n.reason()
	if !n.Action.followsDecision() {
		reason = n.Action.text() + ": " + reason
	}
	return line{n.Action.symbol() + " " + Printable(n.Host), Printable(n.change()), Printable(reason)}
}

func writeAligned(b *strings.Builder, lines []line) {
	widen := func(width int, cell string) int {
		if needed := utf8.RuneCountInString(cell); needed <= maxAligned {
			return max(width, needed)
		}
		return width
	}
	nameWidth, changeWidth := 0, 0
	for _, l := range lines {
		nameWidth, changeWidth = widen(nameWidth, l.name), widen(changeWidth, l.change)
	}
	for _, l := range lines {
		fmt.Fprintf(b, "  %-*s  %-*s  %s\n", nameWidth, l.name, changeWidth, l.change, l.reason)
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
		return strings.TrimPrefix(n.Why, string(status.Held)+": ") // the line already shows the action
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
