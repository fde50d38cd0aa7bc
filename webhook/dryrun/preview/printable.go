package preview

import (
	"fmt"
	"strings"

	"github.com/spokedns/spokedns/webhook/page"
)

// These limits are in characters. JSON has the complete texts.
const (
	maxValues = 300  // for the values of a record; any host name fits
	maxLine   = 2000 // for a message or a column, which can quote values
)

// Printable returns a text as one line of limited length, without control characters. Whoever writes a manifest or a record chooses
// parts of that text, so all output for people passes through it.
func Printable(text string) string {
	return page.Plain(strings.ReplaceAll(shorten(text, maxLine), "\n", " "))
}

// shorten omits the middle of a text that exceeds a limit. The end stays, because messages have their advice there.
func shorten(text string, limit int) string {
	runes := []rune(text)
	if len(runes) <= limit {
		return text
	}
	kept := limit / 5 // at each end
	return fmt.Sprintf("%s … (%d more characters) … %s", string(runes[:kept]), len(runes)-2*kept, string(runes[len(runes)-kept:]))
}
