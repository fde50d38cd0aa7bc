package zonefile

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"strconv"
	"strings"
)

// objectName returns the name of the object for an RRset, for example "www.example.org-a". If an RRset has several
// objects, the second one is "www.example.org-a-2". If the DNS name is not a valid name for an object, invalid
// characters are replaced and a hash is added.
func objectName(name, typ string, part int) string {
	suffix := ""
	if typ != "" {
		suffix = "-" + strings.ToLower(typ)
	}
	if part > 1 {
		suffix += "-" + strconv.Itoa(part)
	}
	const maxLength = 253 // RFC 1123 subdomain, required by the API server
	safe := safeName(name)
	if safe == name && len(safe)+len(suffix) <= maxLength {
		return safe + suffix
	}
	digest := sha256.Sum256([]byte(name + " " + typ))
	const hashBytes = 4
	suffix += "-" + hex.EncodeToString(digest[:hashBytes])
	if excess := len(safe) + len(suffix) - maxLength; excess > 0 {
		safe = strings.Trim(safe[excess:], ".-")
	}
	return safe + suffix
}

// safeName replaces all characters in labels other than letters, digits and inner dashes.
func safeName(name string) string {
	var labels []string
	for label := range strings.SplitSeq(name, ".") {
		if label == "*" {
			label = "any"
		}
		label = strings.Trim(strings.Map(safeRune, label), "-")
		labels = append(labels, cmp.Or(label, "x"))
	}
	return strings.Join(labels, ".")
}

// safeRune replaces all characters other than letters and digits with a dash.
func safeRune(r rune) rune {
	isLetter := 'a' <= r && r <= 'z'
	isDigit := '0' <= r && r <= '9'
	if isLetter || isDigit {
		return r
	}
	return '-'
}
