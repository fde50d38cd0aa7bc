package preview

import (
	"fmt"
	"io"
	"strings"
)

// markdown writes the plan for a pull request: the errors, the summary, the warnings, and a table of the changes.
func (p *Plan) markdown(to io.Writer, all bool) error {
	var b strings.Builder
	for _, message := range p.Errors {
		b.WriteString("**Error:** " + cell(message) + "\n\n")
	}
	b.WriteString("**DNS:** " + cell(p.Summary()) + "\n")
	for _, warning := range p.warnings() {
		b.WriteString("\n**Warning:** " + cell(warning) + "\n")
	}
	for i := range p.Views {
		v := &p.Views[i]
		hasTable := false
		for j := range v.Names {
			n := &v.Names[j]
			if (n.Action == Keep || n.Action == Drop && n.Why == "") && !all && len(n.Ignored) == 0 {
				continue
			}
			if !hasTable {
				fmt.Fprintf(&b, "\n%s (%s)\n\n", cell(v.Name), cell(strings.Join(v.Zones, ", ")))
				b.WriteString("| | name | publishes | why |\n|---|---|---|---|\n")
				hasTable = true
			}
			action := string(n.Action)
			if v.makesPublic(n) {
				action += ", **public**"
			}
			fmt.Fprintf(&b, "| %s | %s | %s | %s |\n", action, cell(n.Host), cell(n.change()), cell(n.reason()))
		}
	}
	for _, note := range p.Notes {
		b.WriteString("\n> " + cell(note) + "\n")
	}
	_, err := io.WriteString(to, b.String())
	return err
}

// cell escapes text for a cell of a table.
func cell(text string) string {
	return strings.NewReplacer(
		"\\", "\\\\", "|", "\\|", "*", "\\*", "_", "\\_", "`", "\\`", "[", "\\[", "<", "&lt;", "&", "&amp;", "\n", " ",
	).Replace(text)
}
