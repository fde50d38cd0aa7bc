package demo

import (
	"io"
	"strings"
	"unicode/utf8"
)

// wrapping is a screen that breaks long lines between words. Each write must consist of whole lines.
type wrapping struct {
	io.Writer
	columns int // 0 if unknown: nothing is wrapped
}

// Write implements io.Writer.
func (w wrapping) Write(text []byte) (int, error) {
	var b strings.Builder
	for line := range strings.Lines(string(text)) {
		b.WriteString(wrap(line, w.columns))
	}
	if _, err := io.WriteString(w.Writer, b.String()); err != nil {
		return 0, err
	}
	return len(text), nil
}

// wrap breaks a line, and indents its continuations. A word that is too long is not broken.
func wrap(line string, columns int) string {
	const indent = "    "
	if columns == 0 || widest(line) <= columns {
		return line
	}
	var done, current string
	for word := range strings.SplitAfterSeq(line, " ") {
		canBreak := strings.TrimSpace(current) != "" && strings.TrimSpace(word) != ""
		if canBreak && utf8.RuneCountInString(current+strings.TrimSpace(word)) > columns {
			done += strings.TrimRight(current, " ") + "\n"
			current = indent
		}
		current += word
	}
	return done + current
}
