package record

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/miekg/dns"
)

// maxName is the maximum length of a name in wire format, including the root label (RFC 1035 §2.3.4).
const maxName = 255

var (
	// validEscapes matches a name in which each backslash precedes the three digits of a byte, or a character that is no digit.
	validEscapes = regexp.MustCompile(`^([^\\]|\\(\D|[01]\d\d|2[0-4]\d|25[0-5]))*$`)
	// refusedByte matches the printable bytes that backend.Name does not accept, as the library writes them.
	refusedByte = regexp.MustCompile(`\\\D|[$,<>&]`)
)

// Name returns the canonical text of a name that the library has unpacked: lower case, no final dot except for the root, and \DDD for
// bytes that backend.Name does not accept.
func Name(fqdn string) string {
	if fqdn == "." {
		return fqdn
	}
	name := strings.ToLower(strings.TrimSuffix(fqdn, "."))
	if !strings.ContainsAny(name, `\$,<>&`) {
		return name
	}
	return refusedByte.ReplaceAllStringFunc(name, func(match string) string { return fmt.Sprintf(`\%03d`, match[len(match)-1]) })
}

// Fqdn returns a name as the library would unpack it. It reports an invalid name, which would otherwise fail a whole message.
func Fqdn(name string) (string, error) {
	packed, err := appendName(make([]byte, 0, maxName), name)
	if err != nil {
		return "", err
	}
	fqdn, _, err := dns.UnpackDomainName(packed, 0)
	return fqdn, err
}

// appendName appends a name without a final dot in wire format.
func appendName(b []byte, name string) ([]byte, error) {
	if name == "." || name == "" {
		return append(b, 0), nil
	}
	if strings.Contains(name, `\`) && !validEscapes.MatchString(name) { // the library would read another name
		return nil, fmt.Errorf("%q is not a domain name: a backslash without its digits", name)
	}
	var packed [maxName]byte // the library only limits the length by that of its buffer
	n, err := dns.PackDomainName(name+".", packed[:], 0, nil, false)
	if err != nil {
		return nil, fmt.Errorf("%q is not a domain name: each label has 1 to 63 bytes, and all together at most %d", name, maxName)
	}
	return append(b, packed[:n]...), nil
}
