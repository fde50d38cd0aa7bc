package controller

import (
	"fmt"
	"net/netip"
	"strings"

	"github.com/spokedns/spokedns/internal/plaintext"
	"github.com/spokedns/spokedns/internal/secret"
	"github.com/spokedns/spokedns/webhook/backend"
)

// maxMessage is the maximum length of messages in statuses.
const maxMessage = 1000

func clip(text string) string {
	return secret.Clipped(plaintext.Line(withoutLocalAddress(text)), maxMessage)
}

// withoutLocalAddress removes our own address from errors of connections: "read tcp 10.0.0.7:43210->10.0.0.53:53: …". The
// port differs in every attempt, so the status would be written each time.
func withoutLocalAddress(text string) string {
	from := 0
	for {
		offset := strings.Index(text[from:], "->")
		if offset < 0 {
			return text
		}
		arrow := from + offset
		begin := strings.LastIndexAny(text[:arrow], " (\"") + 1 // the start of the word before the arrow; 0 if it is the first word
		if _, err := netip.ParseAddrPort(text[begin:arrow]); err != nil {
			from = arrow + len("->")
			continue
		}
		text = text[:begin] + text[arrow+len("->"):]
		from = begin
	}
}

// maxListed is how many items a message contains. More changes than that lead to a pause, see memory.pause.
const maxListed = 3

// listKeys returns the first keys as text.
func listKeys(keys []backend.Key) string {
	var texts []string
	for _, key := range keys[:min(maxListed, len(keys))] {
		texts = append(texts, key.String())
	}
	if more := len(keys) - maxListed; more > 0 {
		texts = append(texts, fmt.Sprintf("and %d more", more))
	}
	return strings.Join(texts, ", ")
}
