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
	if release == nil || e.Output != "text" || strings.Contains(e.Name, "/") {
		return
	}
	for _, line := range release.DNSRecords(ctx, e.Name) {
		fmt.Fprintf(to, "\n%s\n", strings.Join(strings.FieldsFunc(line, unicode.IsControl), " "))
	}
}
