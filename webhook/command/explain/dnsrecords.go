package explain

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/spokedns/spokedns/internal/plaintext"
	"github.com/spokedns/spokedns/webhook/command/internal/pod"
)

// printDNSRecords adds the DNSRecords of a host to the text output. release can be nil.
func (e *explanation) printDNSRecords(ctx context.Context, release *pod.Pod, to io.Writer) {
	isObject := strings.Contains(e.Name, "/")
	if release == nil || e.Output != "text" || isObject {
		return
	}
	for _, line := range release.DNSRecords(ctx, e.Name) {
		fmt.Fprintf(to, "\n%s\n", plaintext.Line(line))
	}
}
