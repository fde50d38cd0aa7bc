package ganditest

import (
	"errors"
	"fmt"
	"net/netip"
	"strings"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/webhook/backend/apicall/apicalltest"
)

// value returns a value as LiveDNS stores it, or why it rejects it. Relative names stay relative (octodns completes them), and text gets
// quotes (terraform-provider-gandi #40).
func (d *domain) value(typ, v string) (string, error) {
	switch typ {
	case "A", "AAAA":
		wantIPv4 := typ == "A"
		if a, err := netip.ParseAddr(v); err != nil || a.Is4() != wantIPv4 {
			return "", errors.New("invalid IP address")
		}
		return v, nil
	case "TXT", "SPF":
		return text(v)
	}

	if typ == "ALIAS" {
		typ = "CNAME"
	}
	rr, err := dns.NewRR("name." + d.name + ". 300 IN " + typ + " " + v)
	if err != nil || rr == nil {
		return "", errors.New("invalid " + typ + " value")
	}
	host := strings.TrimSuffix(target(rr), ".")
	labels := strings.Split(host, ".")
	last := labels[len(labels)-1]
	endsInNumber := last != "" && strings.Trim(last, "0123456789") == ""
	if endsInNumber {
		return "", errors.New("invalid hostname")
	}
	return v, nil
}

// target returns the host name in a record, or "".
func target(rr dns.RR) string {
	switch rr := rr.(type) {
	case *dns.CNAME:
		return rr.Target
	case *dns.NS:
		return rr.Ns
	case *dns.MX:
		return rr.Mx
	case *dns.SRV:
		return rr.Target
	case *dns.PTR:
		return rr.Ptr
	}
	return ""
}

// text returns strings of at most 255 bytes (RFC 1035 §3.3) in quotes. Text without quotes is one string. Bytes other than printable ASCII
// become \DDD.
func text(v string) (string, error) {
	texts := []string{v}
	if strings.HasPrefix(v, `"`) {
		var ok bool
		if texts, ok = apicalltest.Texts(v); !ok {
			return "", errors.New("invalid quotes")
		}
	}

	var shown strings.Builder
	size := 0
	for i, t := range texts {
		if len(t) > 255 {
			return "", fmt.Errorf("a string of %d bytes, at most 255 are allowed", len(t))
		}
		size += 1 + len(t) // with its length byte
		if size > 65535 {
			return "", errors.New("more than 65535 bytes of text")
		}
		if i > 0 {
			shown.WriteByte(' ')
		}
		shown.WriteByte('"')
		for _, c := range []byte(t) {
			switch {
			case c == '"' || c == '\\':
				shown.WriteByte('\\')
				shown.WriteByte(c)
			case c < ' ' || c > '~':
				fmt.Fprintf(&shown, "\\%03d", c)
			default:
				shown.WriteByte(c)
			}
		}
		shown.WriteByte('"')
	}
	return shown.String(), nil
}
