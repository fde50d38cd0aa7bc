package events

import (
	"regexp"
	"slices"
	"strings"
)

// incidental matches a word that differs between two messages about the same facts: a date, a time, a duration, the ID of a request,
// or a connection with its source port. A quoted word is the value of a user.
var incidental = regexp.MustCompile(`^\(?(\d{4}-\d\d-\d\d(T\S+)?|\d\d:\d\d:\d\d|([\d.]+(h|m|s|ms|µs))+)[).,:;]*$|:\d+->|` +
	`(?i)[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}[).,:;]*$`)

// Gist returns the facts in a message. They include the digits in hosts, addresses and values.
func Gist(message string) string {
	isIncidental := func(word string) bool { return strings.ContainsAny(word, "0123456789") && incidental.MatchString(word) }
	return strings.Join(slices.DeleteFunc(strings.Fields(message), isIncidental), " ")
}
