package apicalltest

import (
	"math"
	"strconv"
	"strings"
)

// Texts returns the strings in a TXT value as in zone files: in quotes, with spaces between them (RFC 1035 §5.1).
func Texts(v string) (texts []string, ok bool) {
	v = strings.TrimSpace(v)
	for v != "" {
		text, rest, ok := cutQuoted(v)
		if !ok {
			return nil, false
		}
		texts = append(texts, text)
		v = strings.TrimLeft(rest, " \t")
	}
	return texts, true
}

// escapeDigits is the number of digits in the escape \DDD, which stands for one byte.
const escapeDigits = 3

func startsWithDecimalEscape(afterBackslash string) bool {
	return len(afterBackslash) >= escapeDigits && strings.Trim(afterBackslash[:escapeDigits], "0123456789") == ""
}

// cutQuoted returns the content of the quoted string at the beginning of v, and what follows it.
func cutQuoted(v string) (text, rest string, ok bool) {
	if v[0] != '"' {
		return "", "", false
	}
	var content []byte
	for i := 1; i < len(v); i++ {
		c, following := v[i], v[i+1:]
		switch {
		case c == '"':
			return string(content), following, true
		case c != '\\':
			content = append(content, c)
		case startsWithDecimalEscape(following): // \DDD
			n, err := strconv.Atoi(following[:escapeDigits])
			if err != nil || n > math.MaxUint8 {
				return "", "", false
			}
			content = append(content, byte(n))
			i += escapeDigits
		case following != "": // \X
			i++
			content = append(content, v[i])
		}
	}
	return "", "", false
}
