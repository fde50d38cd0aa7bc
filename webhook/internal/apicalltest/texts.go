package apicalltest

import (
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

// cutQuoted returns the content of the quoted string at the beginning of v, and what follows it.
func cutQuoted(v string) (text, rest string, ok bool) {
	if v[0] != '"' {
		return "", "", false
	}
	var content []byte
	for i := 1; i < len(v); i++ {
		switch c := v[i]; {
		case c == '"':
			return string(content), v[i+1:], true
		case c != '\\':
			content = append(content, c)
		case i+3 < len(v) && strings.Trim(v[i+1:i+4], "0123456789") == "": // \DDD
			n, err := strconv.Atoi(v[i+1 : i+4])
			if err != nil || n > 255 {
				return "", "", false
			}
			content = append(content, byte(n))
			i += 3
		case i+1 < len(v): // \X
			i++
			content = append(content, v[i])
		}
	}
	return "", "", false
}
