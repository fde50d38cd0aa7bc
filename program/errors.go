package program

import (
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"

	"github.com/spokedns/spokedns/program/secret"
)

// maxLine is the limit for a printed line, in bytes, because an error can quote a file with a single long line.
const maxLine = 2000

// PrintError prints the error with which a program exits.
func PrintError(w io.Writer, name, message string) {
	for _, arg := range os.Args {
		if strings.HasPrefix(arg, "-") && strings.Contains(arg, " ") { // parsers take a flag with a space instead of = for a name
			message = strings.ReplaceAll(message, arg, secret.Shown("", arg))
		}
	}

	var b strings.Builder
	for line := range strings.SplitSeq(name+": "+message, "\n") {
		b.WriteString(secret.Clipped(secret.HideInURLs(line), maxLine) + "\n")
	}
	fmt.Fprint(w, b.String())
}

// hideSecrets hides secrets in an error about the command line: in URLs, and in passwords that start with a dash or have a
// space, so that they were parsed as other arguments.
func hideSecrets(message string, args []string) string {
	var replacements []string
	hide := func(name, value string) {
		if shown := secret.Shown(name, value); shown != value {
			// The parser shows a value in quotes, or after "unexpected argument".
			replacements = append(replacements, strconv.Quote(value), strconv.Quote(shown))
			replacements = append(replacements, "argument "+value, "argument "+shown)
		}
	}

	lastFlag := ""
	nextIsSecret := false
	for _, arg := range args {
		if nextIsSecret || !strings.HasPrefix(arg, "--") {
			hide(lastFlag, arg)
			nextIsSecret = false
			continue
		}
		name, value, hasValue := strings.Cut(arg, "=")
		hide(name, value)
		lastFlag = name
		nextIsSecret = !hasValue && secret.Named(name)
	}

	for _, variable := range os.Environ() {
		name, value, _ := strings.Cut(variable, "=")
		hide(name, value)
	}
	return strings.NewReplacer(replacements...).Replace(message)
}
