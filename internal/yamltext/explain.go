package yamltext

import (
	"regexp"
	"slices"
	"strings"
)

var (
	markdownFence  = regexp.MustCompile("^\\s*```")
	indentedByTab  = regexp.MustCompile(`^[ -]*\t`)
	reservedAtHead = regexp.MustCompile("(^\\s*|[-:,]\\s+|[\\[{,])[@`%]")
	colonInValue   = regexp.MustCompile(`^[^:{\[#]*: +[^\s"'{\[#][^#]*:(\s|$)`)
	keyWithValue   = regexp.MustCompile(`: +[^\s#&!|>]`)
)

// Explain adds the cause to a parser's message about a line of a text, if the text shows the cause. Lines begin at 1.
func Explain(message string, text []byte, line int) string {
	lines := strings.Split(string(text), "\n")
	lines = lines[:min(max(line, 1), len(lines))]
	wrong := lines[len(lines)-1]
	says := func(parts ...string) bool {
		return slices.ContainsFunc(parts, func(part string) bool { return strings.Contains(message, part) })
	}
	switch {
	case says("invalid header option"): // the message quotes the rest of the line, which may be a secret
		return "a value that begins with | or > must be in quotes, or continue on the next line"
	case says("expected alphabetic or numeric character", "unknown anchor"):
		return message + ": a value that begins with * or & must be in quotes"
	case markdownFence.MatchString(wrong):
		return message + ": remove the fence (```) of Markdown"
	case says("cannot start any token", "found a tab character") && indentedByTab.MatchString(wrong):
		return message + ": a line must be indented with spaces, not with tabs"
	case says("cannot start any token") && reservedAtHead.MatchString(wrong):
		return message + ": a value that begins with @, % or ` must be in quotes"
	case says("not allowed in this context") && colonInValue.MatchString(wrong):
		return message + ": a value with a colon and a space must be in quotes"
	case says("not allowed in this context", "did not find expected key", "expected '-' indicator") && endsMisaligned(lines),
		says("mapping value is not allowed") && keyWithValue.MatchString(wrong): // this parser names the line above one that is too deep
		return message + ": the settings of one mapping must begin in the same column"
	case says("non-map value is specified") && !strings.Contains(wrong, ": ") && !strings.Contains(wrong, "- "):
		return message + ": write a colon and a space between a setting and its value"
	}
	return message
}

// endsMisaligned reports whether the last line neither begins in the column of a line above it, nor is the first one of a nested value.
func endsMisaligned(lines []string) bool {
	columnAfter := func(line, skipped string) int { return len(line) - len(strings.TrimLeft(line, skipped)) }
	column := columnAfter(lines[len(lines)-1], " ")
	followsDeeperLine := false
	for _, above := range slices.Backward(lines[:len(lines)-1]) {
		content, columnOfKey := strings.TrimSpace(above), columnAfter(above, " -")
		switch {
		case content == "" || content[0] == '#':
		case column == columnOfKey || column == columnAfter(above, " "):
			return false
		case column > columnOfKey:
			return followsDeeperLine || keyWithValue.MatchString(above)
		default:
			followsDeeperLine = true
		}
	}
	return false
}
