package route53test

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// canonicalName returns a name as the service does: in lower case, with a dot at the end, and with \ and three octal digits for every byte
// other than a-z, 0-9, "-", "_" and "." (Developer Guide, DNS Domain Name Format). Invalid are empty labels, labels of more than 63 bytes,
// names of more than 255, and other escape sequences.
func canonicalName(s string) (string, error) {
	labels, err := splitName(s)
	if err != nil {
		return "", err
	}
	var b strings.Builder
	for _, label := range labels {
		for _, c := range label {
			b.WriteString(escaped(c))
		}
		b.WriteByte('.')
	}
	return b.String(), nil
}

func escaped(c byte) string {
	isLetter := 'a' <= c && c <= 'z'
	isDigit := '0' <= c && c <= '9'
	if isLetter || isDigit || c == '-' || c == '_' {
		return string(c)
	}
	return fmt.Sprintf(`\%03o`, c)
}

// splitName returns the labels of a name without escape sequences.
func splitName(s string) ([][]byte, error) {
	var labels [][]byte
	label := []byte{}
	total := 0
	for i := 0; i < len(s); i++ {
		c := s[i]
		switch {
		case c == '.':
			if len(label) == 0 {
				return nil, fmt.Errorf("empty label")
			}
			labels = append(labels, label)
			label = []byte{}
			continue
		case c == '\\':
			n, ok := octal(s[i+1:])
			if !ok {
				return nil, fmt.Errorf("escape codes have the format \\three-digit octal code")
			}
			c = n
			i += 3 // the octal digits
		case c <= ' ' || c > '~':
			return nil, fmt.Errorf("byte %q is only allowed as an escape code", c)
		}
		if 'A' <= c && c <= 'Z' {
			c += 'a' - 'A' // to lower case
		}
		label = append(label, c)
		if len(label) > 63 {
			return nil, fmt.Errorf("label of more than 63 bytes")
		}
		total++
	}
	if len(label) > 0 {
		labels = append(labels, label)
	}
	if len(labels) == 0 || total+len(labels) > 255 { // each label also has a length byte
		return nil, fmt.Errorf("a name has 1 to 255 bytes")
	}
	return labels, nil
}

// octal parses three octal digits.
func octal(s string) (byte, bool) {
	if len(s) < 3 {
		return 0, false
	}
	n, err := strconv.ParseUint(s[:3], 8, 8)
	return byte(n), err == nil
}

// sortKey returns the key by which record sets are sorted: the name with reversed labels and a dot at its end (ListResourceRecordSets, "How
// sort order works"), the type, and the set identifier.
func sortKey(name, typ, setID string) string {
	labels := strings.Split(strings.TrimSuffix(name, "."), ".")
	slices.Reverse(labels)
	// The separator \x00 sorts before all other bytes.
	return strings.Join(labels, ".") + ".\x00" + typ + "\x00" + setID
}

// inZone reports whether a zone contains a canonical name.
func inZone(name, zone string) bool { return name == zone || strings.HasSuffix(name, "."+zone) }
