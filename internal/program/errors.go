package program

import (
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"

	"github.com/spokedns/spokedns/internal/plaintext"
	"github.com/spokedns/spokedns/internal/secret"
)

// maxLine is the limit for a printed line, in bytes, because an error can quote a file with a single long line.
const maxLine = 2000

// PrintError prints the error with which a program exits. It hides secrets and control characters, and shortens long lines.
func PrintError(w io.Writer, name, message string) {
	for _, arg := range os.Args {
		// If "--password hush" is passed as one argument, a parser quotes all of it as the name of an unknown flag.
		if strings.HasPrefix(arg, "-") && strings.Contains(arg, " ") {
			message = strings.ReplaceAll(message, arg, secret.Shown("", arg))
		}
	}

	var b strings.Builder
	for line := range strings.SplitSeq(name+": "+message, "\n") {
		b.WriteString(secret.Clipped(secret.HideInURLs(plaintext.Line(line)), maxLine) + "\n")
	}
	fmt.Fprint(w, b.String())
}

// hideSecrets hides secrets in an error about the command line: in URLs, and in passwords that start with a dash or have a
// space, so that they were parsed as other arguments.
func hideSecrets(message string, args []string) string {
	var replacements []string // pairs of old and new text
	hide := func(name, value string) {
		if redacted := secret.Shown(name, value); redacted != value {
			// The parser shows a value in quotes, or after "unexpected argument".
			replacements = append(replacements, strconv.Quote(value), strconv.Quote(redacted))
			replacements = append(replacements, "argument "+value, "argument "+redacted)
		}
	}

	forEachFlagValue(args, hide)
	for _, variable := range os.Environ() {
		name, value, _ := strings.Cut(variable, "=")
		hide(name, value)
	}
	return strings.NewReplacer(replacements...).Replace(message)
}

// forEachFlagValue calls visit for everything that a user may have meant as the value of a long flag:
//
//	--password=hush      the text after the equals sign
//	--password my hush   each argument up to the next long flag
//	--password --hush    even a long flag, if it directly follows the flag of a secret
func forEachFlagValue(args []string, visit func(flag, value string)) {
	lastFlag := ""
	awaitsSecret := false
	for _, arg := range args {
		if isValue := awaitsSecret || !strings.HasPrefix(arg, "--"); isValue {
			visit(lastFlag, arg)
			awaitsSecret = false
			continue
		}
		flag, value, hasValue := strings.Cut(arg, "=")
		visit(flag, value)
		lastFlag = flag
		awaitsSecret = !hasValue && secret.Named(flag)
	}
}
