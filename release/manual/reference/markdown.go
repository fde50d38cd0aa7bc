package reference

import (
	"regexp"
	"strings"
)

// prose returns plain text as Markdown. Flags and URLs become code, and text in backticks stays code.
func prose(text string) string {
	codeOrSpecial := regexp.MustCompile("`[^`]*`" + `|\B--[a-z][\w=/.-]*\w|\b[a-z+]+://(?:\S*[\w/])?|[<*\\]`)
	return codeOrSpecial.ReplaceAllStringFunc(text, func(found string) string {
		switch {
		case len(found) == 1:
			return `\` + found
		case found[0] == '`':
			return found
		}
		return code(found)
	})
}

func code(text string) string { return "`" + text + "`" }

// tableHead returns the first two lines of a table.
func tableHead(columns ...string) string {
	return row(columns...) + strings.Repeat("|---", len(columns)) + "|\n"
}

// row returns a line of a table.
func row(cells ...string) string {
	var line strings.Builder
	for _, cell := range cells {
		line.WriteString("| " + strings.ReplaceAll(strings.Join(strings.Fields(cell), " "), "|", `\|`) + " ")
	}
	return line.String() + "|\n"
}
