package detect

import (
	"net/netip"
	"strings"
)

// maxBody is the maximum size of a response in bytes.
const maxBody = 4 << 10

// parse parses a text that consists of one address, with optional trailing white space. It rejects longer texts that contain an address,
// such as the page of a captive portal.
func parse(text string, family Family) (netip.Addr, error) {
	a, err := netip.ParseAddr(strings.TrimRight(text, " \t\r\n"))
	if err != nil {
		return netip.Addr{}, fail(NotAddress, "expected one address, got %s", excerpt(text))
	}
	if err := check(a, family); err != nil {
		return netip.Addr{}, err
	}
	return a, nil
}

// excerpt quotes the beginning of an untrusted text.
func excerpt(text string) string {
	const maxLength = 60
	if text == "" {
		return "nothing"
	}
	if len(text) <= maxLength {
		return quote(text)
	}
	return quote(text[:maxLength]) + " …"
}

// quote puts a text in quotes for logs, and replaces special and non-ASCII characters by dots.
func quote(text string) string {
	b := []byte(text)
	for i, c := range b {
		if c < ' ' || c > '~' || c == '"' || c == '\\' {
			b[i] = '.'
		}
	}
	return `"` + string(b) + `"`
}
