package clouddns

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/spokedns/spokedns/webhook/backend"
)

// encode returns an RRset with absolute names, and values as in zone files (RFC 1035 §5).
func encode(r *backend.RRset) *recordSet {
	rrdatas := make([]string, len(r.Values))
	for i, v := range r.Values {
		rrdatas[i] = backend.FileValue(r.Type, v)
	}
	return &recordSet{Name: r.Name + ".", Type: r.Type, Ttl: int64(r.TTL.Seconds()), Rrdatas: rrdatas}
}

// unquote joins the strings of a TXT value as in zone files, with or without quotes.
func unquote(rrdata string) (string, error) {
	var b strings.Builder
	b.Grow(len(rrdata))
	quoted := false
	for i := 0; i < len(rrdata); i++ {
		switch c := rrdata[i]; {
		case c == '"':
			quoted = !quoted
		case c == ' ' && !quoted: // it only separates strings
		case c == '\\':
			n, width := escaped(rrdata[i+1:])
			if width == 0 {
				return "", fmt.Errorf("%.100q has an invalid escape sequence", rrdata)
			}
			b.WriteByte(n)
			i += width
		default:
			b.WriteByte(c)
		}
	}
	if quoted {
		return "", fmt.Errorf("%.100q has an open quote", rrdata)
	}
	return b.String(), nil
}

// escaped returns the byte that an escape sequence means, and its length after the backslash: three digits, or one other byte. A width of 0
// means that it is invalid.
func escaped(s string) (c byte, width int) {
	if s == "" {
		return 0, 0
	}
	if s[0] < '0' || s[0] > '9' {
		return s[0], 1
	}
	if len(s) < 3 {
		return 0, 0
	}
	n, err := strconv.ParseUint(s[:3], 10, 8)
	if err != nil {
		return 0, 0
	}
	return byte(n), 3
}
