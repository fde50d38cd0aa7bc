package zones

import (
	"strings"
	"unicode/utf8"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
)

// textOf returns the TXT value for the target of an endpoint.
func textOf(target string) string {
	if isOwnershipValue(target) {
		return ownership.Inner(target) // only removes the outer quotes, because external-dns does not escape inner ones
	}
	return backend.Text(target)
}

// targetOf is the inverse of textOf. It returns the value itself if that is unambiguous and valid in JSON, and its presentation format
// otherwise.
func targetOf(text string) string {
	text = ownership.Stored(text) // a decrypted ownership record is sent in its encrypted form
	if strings.HasPrefix(text, `"`) {
		return backend.QuoteText(text) // textOf would mistake it for the presentation format
	}
	if strings.HasSuffix(text, `"`) && isOwnershipValue(text) {
		// external-dns removes all quotes at the end, even that of an owner ID as in owner="blue". A comma after it protects the quote.
		return ownership.Inner(text) + ","
	}
	if text != "" && utf8.ValidString(text) {
		return text
	}
	return backend.QuoteText(text)
}

// isOwnershipValue reports whether a TXT value names an owner in the format of external-dns.
func isOwnershipValue(text string) bool { return ownership.Of(text) != "" }
