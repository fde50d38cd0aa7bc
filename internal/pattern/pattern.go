// Package pattern matches texts with patterns: "*" matches any characters, and {{namespace}} is replaced by a namespace.
package pattern

import (
	"slices"
	"strings"
)

// Pattern is a parsed pattern: the texts between its stars. A single part means that it has no star.
type Pattern struct{ parts []string }

// Parse parses a pattern. Every text is valid.
func Parse(s string) Pattern { return Pattern{strings.Split(s, "*")} }

// Literal returns the pattern that only matches a text, even if that has a star.
func Literal(s string) Pattern { return Pattern{[]string{s}} }

// ParseAll parses several patterns.
func ParseAll(texts []string) []Pattern {
	out := make([]Pattern, len(texts))
	for i, s := range texts {
		out[i] = Parse(s)
	}
	return out
}

// Match reports whether the pattern matches the whole text.
func (p Pattern) Match(s string) bool {
	last := len(p.parts) - 1
	if last == 0 {
		return s == p.parts[0]
	}
	s, ok := strings.CutPrefix(s, p.parts[0])
	if !ok {
		return false
	}
	// Taking the first match of each part leaves the most text for the remaining parts.
	for _, part := range p.parts[1:last] {
		_, s, ok = strings.Cut(s, part)
		if !ok {
			return false
		}
	}
	return strings.HasSuffix(s, p.parts[last])
}

// End returns the text with which all matches end. isWhole is true if that is the only match.
func (p Pattern) End() (text string, isWhole bool) { return p.parts[len(p.parts)-1], len(p.parts) == 1 }

// Everything reports whether the pattern matches every text.
func (p Pattern) Everything() bool {
	return len(p.parts) == 2 && p.parts[0] == "" && p.parts[1] == ""
}

// Any reports whether one of the patterns matches a text.
func Any(patterns []Pattern, s string) bool {
	return slices.ContainsFunc(patterns, func(p Pattern) bool { return p.Match(s) })
}

// In replaces {{namespace}} and {{ namespace }} in a text by the namespace.
func In(namespace, text string) string {
	return strings.NewReplacer("{{namespace}}", namespace, "{{ namespace }}", namespace).Replace(text)
}
