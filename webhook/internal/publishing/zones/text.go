package zones

import (
	"strings"
	"unicode/utf8"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/ownership"
)

// textOf returns the TXT value for the target of an endpoint.
func textOf(target string) string {
	if ownership.Of(target) != "" {
		return ownership.Inner(target)
	}
	return backend.Text(target)
}

// targetOf is the inverse of textOf. It returns the value itself if that is unambiguous and valid in JSON, and its presentation format
// otherwise.
func targetOf(text string) string {
	text = ownership.Stored(text)
	startsWithQuote := strings.HasPrefix(text, `"`)
	if strings.HasSuffix(text, `"`) && !startsWithQuote && ownership.Of(text) != "" {
		return ownership.Inner(text) + "," // external-dns ignores all quotes at the end, also those of an owner ID
	}
	if text != "" && !startsWithQuote && utf8.ValidString(text) {
		return text
	}
	return backend.QuoteText(text)
}
