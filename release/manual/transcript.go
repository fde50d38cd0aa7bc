package manual

import (
	"regexp"
	"strings"
)

// Step is a command of a console block, and the output that the page shows for it.
type Step struct{ Command, Output string }

// Steps returns the commands of a console block. A command begins with "$ ", and continues after a line that ends with a backslash.
func (b Block) Steps() (steps []Step) {
	for line := range strings.Lines(b.Text) {
		if command, isCommand := strings.CutPrefix(line, "$ "); isCommand {
			steps = append(steps, Step{Command: command})
			continue
		}
		if len(steps) == 0 {
			continue
		}
		last := &steps[len(steps)-1]
		if last.Output == "" && strings.HasSuffix(last.Command, "\\\n") {
			last.Command += line
		} else {
			last.Output += line
		}
	}
	return steps
}

// Matches reports whether a command has printed what the page shows. In the page, "…" stands for any text in its line, and as a line of
// its own for any lines. The widths of spaces and empty lines do not matter, because programs align columns to their content.
func (s Step) Matches(printed string) bool {
	var pattern strings.Builder
	for line := range strings.Lines(withSingleSpaces(s.Output)) {
		if line == "…\n" {
			pattern.WriteString(`(?:.*\n)*`)
		} else {
			pattern.WriteString(strings.ReplaceAll(regexp.QuoteMeta(line), "…", ".*"))
		}
	}
	return regexp.MustCompile(`\A` + pattern.String() + `\z`).MatchString(withSingleSpaces(printed))
}

func withSingleSpaces(text string) string {
	var out strings.Builder
	for line := range strings.Lines(text) {
		if words := strings.Fields(line); len(words) > 0 {
			out.WriteString(strings.Join(words, " ") + "\n")
		}
	}
	return out.String()
}
