// Package secret hides secrets in messages, logs and printed configurations.
package secret

import (
	"strings"
)

// Hidden replaces a secret.
const Hidden = "(redacted)"

// Named reports whether a setting is a secret according to its name, so that settings need no marker. It accepts names of
// files, flags and environment variables: clientSecret, --client-secret, CLIENT_SECRET.
func Named(name string) bool {
	return credentialName.MatchString(name)
}

// Shown returns the value of a setting without secrets. The value may be or contain a URL or a command line. What follows the name of a
// credential is hidden, too: if a comma or a colon is missing, a key or a value of YAML contains both.
func Shown(name, value string) string {
	isSecret := Named(name) || fileSetting.MatchString(name) && !isPath(value)
	if isSecret && value != "" {
		return Hidden
	}
	return credentialAfterName.ReplaceAllString(HideInText(value), "${1}"+Hidden)
}

// HideInText returns a text without the credentials in its URLs and command lines. Unlike a value, the text can speak of a password.
func HideInText(text string) string { return hideInCommand(HideInURLs(hideLogin(text))) }

// hideLogin hides everything between the first colon and the last @, because passwords can contain any character.
func hideLogin(value string) string {
	from, to := strings.Index(value, ":"), strings.LastIndex(value, "@")
	if from < 0 || to < from {
		return value
	}
	scheme := value[:from+1]
	if strings.HasPrefix(value[from+1:], "//") {
		scheme += "//"
	}
	if credentialAfterName.MatchString(value[from+1 : to+1]) { // the @ is in the value of a credential, and not before a host
		return scheme + Hidden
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
