package azuredns

import (
	"cmp"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"
)

func seconds(n int64) time.Duration { return time.Duration(n) * time.Second }

// numbersAndHost returns the text of a value that begins with numbers, for example "10 mail.example.org".
func numbersAndHost(host string, numbers ...*int32) string {
	var b strings.Builder
	for _, n := range numbers {
		value := 0
		if n != nil {
			value = int(*n)
		}
		b.WriteString(strconv.Itoa(value) + " ")
	}
	b.WriteString(cmp.Or(host, ".")) // the root, RFC 7505 and RFC 2782
	return b.String()
}

// splitNumbers is the opposite of numbersAndHost. The text must be canonical.
func splitNumbers(v string) (numbers []*int32, host string) {
	fields := strings.Fields(v)
	for i, f := range fields {
		n, err := strconv.ParseUint(f, 10, 16)
		if err != nil || i == len(fields)-1 { // the last field is the host, even if it looks like a number
			return numbers, fields[i]
		}
		numbers = append(numbers, new(int32(n)))
	}
	return numbers, ""
}

// joinText joins the strings of a TXT record. The Azure provider of external-dns adds quotes around its ownership records, which are
// removed. Quotes in our own TXT values are in a separate string, see splitText.
func joinText(parts []string) string {
	if len(parts) == 1 {
		if inner, ok := unquoted(parts[0]); ok {
			return inner
		}
	}
	return strings.Join(parts, "")
}

// unquoted removes the quotes around a text that has none inside.
func unquoted(v string) (inner string, ok bool) {
	isQuoted := len(v) >= 2 && v[0] == '"' && v[len(v)-1] == '"'
	if !isQuoted {
		return v, false
	}
	inner = v[1 : len(v)-1]
	if strings.ContainsAny(inner, `"\`) {
		return v, false
	}
	return inner, true
}

// maxPart is the longest string of a TXT record (RFC 1035 §3.3).
const maxPart = 255

// splitText cuts a text into strings of a TXT record, but never inside a character, because JSON cannot contain a partial character. If the
// text has quotes around it, the opening quote becomes a separate string, so that joinText keeps them. For DNS it is the same value.
func splitText(v string) []string {
	var out []string
	if _, quoted := unquoted(v); quoted {
		out = append(out, v[:1])
		v = v[1:]
	}
	for len(v) > maxPart {
		cut := maxPart
		for cut > maxPart-utf8.UTFMax && !utf8.RuneStart(v[cut]) {
			cut--
		}
		out = append(out, v[:cut])
		v = v[cut:]
	}
	return append(out, v)
}
