package externaldns

import (
	"regexp"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/internal/secret"
)

var longFlag = regexp.MustCompile(`^--[\w.-]+`)

// isLong reports whether the flag is --NAME, with or without a value. In any other argument, such as "--token abc" as one string, the
// value cannot be cut off at =, so even the part before = may contain a credential.
func (f flag) isLong() bool {
	name, _, _ := strings.Cut(f.args[0], "=")
	return name != "" && longFlag.FindString(name) == name
}

// withPrintableName returns the flag as one argument, whose part before = has no credential.
// If the flag is malformed, everything after a leading --NAME is hidden.
func (f flag) withPrintableName() string {
	if f.isLong() {
		return f.joined()
	}
	return strings.TrimSpace(longFlag.FindString(f.args[0]) + " " + secret.Hidden)
}

// AreLongFlags reports whether all arguments are flags of the form --NAME, or their values.
func AreLongFlags(args []string) bool {
	return !slices.ContainsFunc(splitFlags(args), func(f flag) bool { return !f.isLong() })
}

// UnknownNames returns the unknown flags without their values, which may be credentials.
func (r *Running) UnknownNames() string {
	var names []string
	for _, arg := range r.Unknown {
		name, _, _ := strings.Cut(arg, "=")
		names = append(names, name)
	}
	return strings.Join(names, " ")
}
