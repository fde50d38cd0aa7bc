package corefile

import "strings"

// Line is a line of a Corefile, with the lines in its braces.
type Line struct {
	Words []string
	// Inner are the lines in braces after the words. Nil: the line has no braces.
	Inner []Line

	first token
}

// Where in a Corefile a line is.
const (
	atTopLevel  = true
	insideBlock = false
)

// Lines returns the lines of a valid Corefile. Imports are not executed, and variables are not replaced. A line with
// the addresses of a server block has them without commas.
func Lines(src []byte) []Line {
	lines, _ := nest(lex("", src), atTopLevel)
	return lines
}

// nest reads lines up to the closing brace of this level, and returns the remaining tokens. If topLevel is true, the
// lines are those of server blocks, whose addresses can continue on the next line after a comma.
func nest(tokens []token, topLevel bool) (lines []Line, rest []token) {
	newLine := true // the next word starts a line
	var before token
	for len(tokens) > 0 {
		t := tokens[0]
		tokens = tokens[1:]
		continuesAddresses := topLevel && strings.HasSuffix(before.text, ",")
		sameLine := t.follows(before) || continuesAddresses
		switch {
		case t.text == "}":
			return lines, tokens
		case t.text == "{" && len(lines) > 0:
			last := &lines[len(lines)-1]
			last.Inner, tokens = nest(tokens, insideBlock)
			if last.Inner == nil {
				last.Inner = []Line{}
			}
			newLine = true
			continue
		case newLine || !sameLine:
			lines = append(lines, Line{first: t})
		}

		word := t.text
		if topLevel {
			word = strings.TrimSuffix(word, ",")
		}
		last := &lines[len(lines)-1]
		last.Words = append(last.Words, word)
		before = t
		newLine = false
	}
	return lines, nil
}
