package policy

import (
	"errors"
	"strings"

	"github.com/spokedns/spokedns/internal/pattern"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/policy/recordvalue"
)

var errHostGlob = errors.New("must be a host name, in which * matches any characters: www.example.org, *.example.org, shop-*.example.org")

// parseHostGlob parses a pattern for canonical host names. It returns an error if the pattern cannot match any.
func parseHostGlob(s string) (pattern.Pattern, error) {
	s = strings.TrimSuffix(strings.ToLower(s), ".")
	if s == "*" {
		return pattern.Parse(s), nil
	}
	if strings.ContainsAny(s, "?[]{}") {
		return pattern.Pattern{}, errors.New("* is the only wildcard character")
	}
	if strings.Contains(s, "**") {
		return pattern.Pattern{}, errors.New("one * matches any number of characters already; use for example *.example.org")
	}
	example := exampleOf(s)
	_, err := backend.Name(strings.Trim(example, "."))
	if err != nil || strings.HasPrefix(example, ".") || strings.HasSuffix(example, ".") {
		return pattern.Pattern{}, errHostGlob
	}
	return pattern.Parse(s), nil
}

// matchesHosts reports whether a pattern of parseHostGlob can match a host name, and not only other names that DNS allows.
func matchesHosts(s string) bool {
	name, err := backend.Name(exampleOf(s))
	isInvalid := err != nil // parseHostGlob reports that mistake
	return isInvalid || recordvalue.IsHost(name)
}

// exampleOf returns a name that a pattern matches.
func exampleOf(glob string) string { return strings.ReplaceAll(glob, "*", "x") }
