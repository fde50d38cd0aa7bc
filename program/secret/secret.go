// Package secret hides secrets in messages, logs and printed configurations.
package secret

import (
	"slices"
	"strings"
)

// Hidden replaces a secret.
const Hidden = "(redacted)"

// Named reports whether a setting is a secret according to its name, so that settings need no marker. It accepts names of
// files, flags and environment variables: clientSecret, --client-secret, CLIENT_SECRET.
func Named(name string) bool {
	name = strings.ToLower(strings.NewReplacer("-", "", "_", "").Replace(name))
	suffixes := []string{"password", "secret", "token", "apikey", "secretkey", "privatekey", "aeskey"}
	return slices.ContainsFunc(suffixes, func(suffix string) bool { return strings.HasSuffix(name, suffix) })
}

// Shown returns the value of a setting without secrets. If the value is or contains a URL, everything between the first colon and the last
// @ is hidden, because passwords can contain any character.
func Shown(name, value string) string {
	if Named(name) && value != "" {
		return Hidden
	}
	from, to := strings.Index(value, ":"), strings.LastIndex(value, "@")
	if from < 0 || to < from {
		return value
	}
	scheme := value[:from+1]
	if strings.HasPrefix(value[from+1:], "//") {
		scheme += "//"
	}
	return scheme + Hidden + value[to:]
}

// Clipped shortens a text to a number of bytes, because an invalid file can contain anything.
func Clipped(text string, maxBytes int) string {
	if len(text) <= maxBytes {
		return text
	}
	return strings.ToValidUTF8(text[:maxBytes-len("…")], "") + "…"
}
