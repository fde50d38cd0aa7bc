package preview

import (
	"encoding/json"
	"io"
	"slices"
)

// Write writes the plan as text, json or markdown. Unchanged names are omitted unless all is set. Text does not contain the errors,
// because a terminal shows them below it.
func (p *Plan) Write(to io.Writer, format string, all bool) error {
	p = p.withoutPlaceholders(format == "json")
	switch format {
	case "json":
		e := json.NewEncoder(to)
		e.SetIndent("", "  ")
		p.Notes = slices.Concat(p.Errors, p.Notes) // for programs that only read the notes
		return e.Encode(p)
	case "markdown":
		return p.markdown(to, all)
	}
	return p.text(to, all)
}
