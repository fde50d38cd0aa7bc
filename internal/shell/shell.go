// Package shell writes values into the commands that messages suggest.
package shell

import "strings"

// Quote returns a text as one word of a POSIX shell. It adds quotes only if they are needed.
func Quote(text string) string {
	const plain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-./:@+,="
	hasOnlyPlainCharacters := strings.Trim(text, plain) == ""
	if text != "" && hasOnlyPlainCharacters {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}
