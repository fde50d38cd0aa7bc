package secret

import (
	"regexp"
	"strings"
)

// These expressions define what a credential is. A test compares them with those in charts/webhook/templates/_credentials.tpl.
const (
	// names are the endings of the names of settings, flags and variables.
	names = `(?:password|passwd|passphrase|secret|token|(?:api|secret|private|access|auth|aes)[-_]?key|[-_]pass|[-_]pat)`

	// In these parts of URLs, everything outside the capturing groups is secret.
	login     = `(://)[^/\s"]+(@)`                                                    // ://SECRET@
	parameter = `([?&][\w-]*(?:` + names + `|key|auth|sig|signature)=)[^&\s"]+`       // ?api-key=SECRET
	chatHook  = `(://(?:hooks\.[^/\s]+|[^\s"]+/(?:web)?hooks?)/)[\w/-]*\w{12}[\w/-]*` // ://example.org/hooks/SECRET
	inURL     = login + `|` + parameter + `|` + chatHook

	// inCommand matches a flag, variable or HTTP header in a command line: "--token x", "API_KEY=x" or "Authorization: x".
	// The value begins after the group.
	inCommand = `((?:^|[\s"'])(?:-[\w.-]*` + names + `[=\s]|\w*` + names + `=|[\w-]*(?:authorization|-api-key|-token):)\s*)\S`
)

var (
	credentialName      = regexp.MustCompile(`(?i)` + names + `$`)
	credentialAfterName = regexp.MustCompile(`(?is)((?:^|[\s,;])[^\s/?]*?` + names + `[:=\s]\s*)\S.*`) // not in a path or URL
	credentialInURL     = regexp.MustCompile(`(?i)` + inURL)
	credentialInCommand = regexp.MustCompile(`(?i)` + inCommand)
)

// HideInURLs returns a message without the credentials in its URLs.
func HideInURLs(message string) string {
	if !strings.Contains(message, "://") {
		return message
	}
	// Only one alternative of inURL matches, and the groups of the others are empty.
	const beforeLogin, afterLogin, beforeParameter, beforeHook = "${1}", "${2}", "${3}", "${4}"
	return credentialInURL.ReplaceAllString(message, beforeLogin+beforeParameter+beforeHook+Hidden+afterLogin)
}

// hideInCommand hides a command line from its first credential on, because only the shell knows where that ends.
func hideInCommand(line string) string {
	if at := credentialInCommand.FindStringSubmatchIndex(line); at != nil {
		endOfGroup := at[3] // at has the start and end of the match, then those of the group
		return line[:endOfGroup] + Hidden
	}
	return line
}
