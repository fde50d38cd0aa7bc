package explain

import (
	"context"
	"fmt"
	"io"
	"strings"
	"unicode"

	"github.com/spokedns/spokedns/webhook/internal/command/internal/pod"
)

// printDNSRecords adds the DNSRecords of a host to the text output. release can be nil.
func (e *explanation) printDNSRecords(ctx context.Context, release *pod.Pod, to io.Writer) {
	isObject := strings.Contains(e.Name, "/")
	if release == nil || e.Output != "text" || isObject {
		return
	}
	for _, line := range release.DNSRecords(ctx, e.Name) {
		printable := strings.Join(strings.FieldsFunc(line, unicode.IsControl), " ")
		fmt.Fprintf(to, "\n%s\n", printable)
	}
}
