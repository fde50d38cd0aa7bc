package commandline

import (
	"bufio"
	"fmt"
	"io"
	"strings"
)

// Ask asks the user a question, and reports whether the answer is yes. The end of the input means no.
func Ask(question string, stdin io.Reader, stdout io.Writer) bool {
	fmt.Fprint(stdout, question+" [y/N] ")
	line, _ := bufio.NewReader(stdin).ReadString('\n')
	if line == "" {
		fmt.Fprintln(stdout, "\nThere is no input. To agree, add --yes.")
	}
	return strings.EqualFold(strings.TrimSpace(line), "y") || strings.EqualFold(strings.TrimSpace(line), "yes")
}
