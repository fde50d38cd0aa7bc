package apicalltest

import (
	"strconv"
	"strings"
)

// Texts returns the strings in a TXT value as in zone files: in quotes, with spaces between them (RFC 1035 §5.1).
func Texts(v string) (texts []string, ok bool) {
	for v = strings.TrimSpace(v); v != ""; v = strings.TrimLeft(v, " \t") {
		if v[0] != '"' {
			return nil, false
		}
		var t []byte
		end := 0
		for i := 1; i < len(v) && end == 0; i++ {
			switch c := v[i]; {
			case c == '"':
				end = i
			case c != '\\':
				t = append(t, c)
			case i+3 < len(v) && strings.Trim(v[i+1:i+4], "0123456789") == "":
				n, err := strconv.Atoi(v[i+1 : i+4])
				if err != nil || n > 255 {
					return nil, false
				}
				t = append(t, byte(n))
				i += 3
			case i+1 < len(v):
				i++
				t = append(t, v[i])
			}
		}
		if end == 0 {
			return nil, false
		}
		texts = append(texts, string(t))
		v = v[end+1:]
	}
	return texts, true
}
