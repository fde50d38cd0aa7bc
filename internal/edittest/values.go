package edittest

import (
	"math/rand/v2"
	"net"
	"net/netip"
	"regexp"
	"slices"
	"strings"
)

// misspelled returns another value of the same type.
func misspelled(value any, random *rand.Rand) any {
	switch v := value.(type) {
	case bool:
		return !v
	case float64:
		return v*10 + 1 // one digit too many
	case int64:
		return v*10 + 1 // one digit too many
	case string:
		return misspelledText(v, random)
	}
	return value
}

// misspelledText changes only the last byte of an address, so that an address on the loopback interface stays there.
func misspelledText(text string, random *rand.Rand) string {
	host, _ := splitPort(text)
	address, err := netip.ParseAddr(host)
	if err != nil {
		return misspelledWord(text, random)
	}
	bytes := address.AsSlice()
	bytes[len(bytes)-1] ^= byte(64 + random.IntN(32)) // inverts bit 6, so that the byte always changes, and random lower bits
	other, _ := netip.AddrFromSlice(bytes)
	return strings.Replace(text, host, other.String(), 1)
}

// misspelledWord swaps two letters, omits one or repeats one. A text without two different letters in a row gets a leading digit.
func misspelledWord(text string, random *rand.Rand) string {
	isLetter := func(b byte) bool { return 'a' <= b && b <= 'z' }
	var typos []string
	for i := 0; i+1 < len(text); i++ {
		if !isLetter(text[i]) || !isLetter(text[i+1]) || text[i] == text[i+1] {
			continue
		}
		before, after := text[:i], text[i+2:]
		first, second := text[i:i+1], text[i+1:i+2]
		swapped := second + first
		repeated := first + first + second
		typos = append(typos, before+swapped+after, before+first+after, before+repeated+after)
	}
	if len(typos) == 0 {
		return "1" + text
	}
	return typos[random.IntN(len(typos))]
}

var hostName = regexp.MustCompile(`^([-a-z0-9_*]+\.)+[a-z]+\.?$`)

// otherForms returns other spellings of an address or a host name. Not every field accepts each of them, and 53 is not the default port
// of every field.
func otherForms(value any) (forms []string) {
	text, isText := value.(string)
	if !isText {
		return nil
	}
	host, port := splitPort(text)
	withHost := func(other string) string { return strings.Replace(text, host, other, 1) }

	if address, err := netip.ParseAddr(host); err == nil {
		expanded := address.StringExpanded() // an IPv6 address with all its zeros
		switch port {
		case "":
			forms = []string{expanded, net.JoinHostPort(host, "53")}
		case "53", "953": // the default ports of DNS and rndc can be omitted
			forms = []string{withHost(expanded), host}
		default:
			forms = []string{withHost(expanded)}
		}
	} else if hostName.MatchString(host) {
		bare := strings.TrimSuffix(host, ".")
		forms = []string{withHost(bare), withHost(bare + "."), withHost(strings.ToUpper(host))}
	}
	return slices.DeleteFunc(forms, func(form string) bool { return form == text })
}

// splitPort returns the text itself if it has no port.
func splitPort(text string) (host, port string) {
	host, port, err := net.SplitHostPort(text)
	if err != nil {
		return text, ""
	}
	return host, port
}
