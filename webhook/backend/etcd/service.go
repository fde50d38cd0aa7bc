package etcd

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"strconv"
	"strings"

	"github.com/spokedns/spokedns/webhook/backend"
)

// service is the value of a key, like SkyDNS's message. These properties of CoreDNS (tested with version 1.15) determine how records are
// written:
//
//   - The answer to a query contains all keys below the name, but only those without a group or with the
//     group of the shortest key. So group is the record's own name.
//   - A name in host is also returned as an alias for A, AAAA and TXT queries, even if the key is a mail
//     or service record. For these, an unregistrable label is added before the host, which targetstrip
//     removes in MX and SRV answers.
//   - An alias to the name itself is omitted, and so is port -1 in SRV answers. A key with both has no
//     answer (see guard).
//   - Zero means "not set". Numbers in an answer are the lower 16 bits, so 65536 is returned as zero.
//   - The weight of an SRV record is returned as its share of all weights at the name and priority,
//     including those of keys that are not SRV records.
type service struct {
	Host        string `json:"host,omitempty"`
	Port        int    `json:"port,omitempty"`
	Priority    int    `json:"priority,omitempty"`
	Weight      int    `json:"weight,omitempty"`
	Text        string `json:"text,omitempty"`
	Mail        bool   `json:"mail,omitempty"`
	TTL         uint32 `json:"ttl,omitempty"`
	TargetStrip int    `json:"targetstrip,omitempty"`
	Group       string `json:"group,omitempty"`
}

const (
	explicitZero   = 1 << 16 // stored for 0, because 0 means "not set"
	mailOffset     = 1 << 17 // added to MX preferences, so that they never equal the priority of an SRV record
	unusedNumber   = -1      // a port without an SRV answer, and a priority that no SRV record has
	serverTTL      = 300     // CoreDNS's default TTL
	serverPriority = 10      // CoreDNS's default priority
	serverWeight   = 100     // CoreDNS's default weight
)

// service returns the value to store for a record. The record's value must be canonical.
func (l layout) service(name string, t rrType, value string, ttl uint32) (service, error) {
	strip := l.stripCount(name, t)
	name = l.pathName(name)
	s := service{Host: value, Port: unusedNumber, Priority: unusedNumber, TTL: ttl, TargetStrip: strip, Group: name}
	switch t {
	case typeTXT:
		text, err := escapeText(value)
		return service{Text: text, TTL: ttl, TargetStrip: s.TargetStrip, Group: name}, err
	case typePTR:
		return service{Host: value, TTL: ttl}, nil
	case typeMX:
		numbers, host, err := splitNumbers(value, 1)
		s.Priority = mailOffset + numbers[0]
		s.Mail = true
		s.setTarget("$mx.", host)
		return s, err
	case typeSRV:
		numbers, host, err := splitNumbers(value, 3)
		s.Priority, s.Weight, s.Port = storedNumber(numbers[0]), storedNumber(numbers[1]), storedNumber(numbers[2])
		s.setTarget("$srv.", host)
		return s, err
	case typeFill: // not a record: "<priority> <weight>" brings the sum of the SRV weights to 100
		numbers, _, err := splitNumbers(value, 2)
		s.Host = name // an alias to the name itself, which CoreDNS omits from answers
		s.Priority = numbers[0]
		s.Weight = numbers[1]
		return s, err
	}
	return s, nil // A, AAAA and CNAME only need the host
}

// guard returns the value of a key without an answer. Such a key exists at every name above a record. Without it, CoreDNS would answer
// queries for that name with the records below it.
func guard(name string) service {
	return service{Host: name, Port: unusedNumber, Priority: unusedNumber, TargetStrip: 1, Group: name}
}

// setTarget sets host as the target of a mail or service record. CoreDNS would also follow the host as an alias, so it gets a prefix such
// as "$mx.", with which it cannot exist. TargetStrip removes this label again in MX and SRV answers.
func (s *service) setTarget(prefix, host string) {
	if isRoot := host == "."; isRoot {
		s.Host = host
		s.TargetStrip = 0
		return
	}
	s.Host = prefix + host
	s.TargetStrip = 1
}

// storedNumber returns n, or explicitZero if n is 0.
func storedNumber(n int) int { return cmp.Or(n, explicitZero) }

// splitNumbers splits "<number> … <name>" into n numbers and the name.
func splitNumbers(value string, n int) (out [3]int, host string, err error) {
	rest := value
	for i := range n {
		var field string
		field, rest, _ = strings.Cut(rest, " ")
		if out[i], err = strconv.Atoi(field); err != nil {
			return out, "", fmt.Errorf("%q does not begin with %d numbers", value, n)
		}
	}
	return out, rest, nil
}

// record is one value of an RRset.
type record struct {
	typ   rrType
	value string
}

// errIgnored is about keys that CoreDNS reads, but that do not correspond to a record.
var errIgnored = errors.New("holds no record")

// records returns the records of a key: usually one, or two if it has a host and a text. hint is the type in the key's ID, or typeNone
// for keys of other programs.
func (s *service) records(name string, hint rrType) (out [2]record, n int, err error) {
	if s.Host != "" {
		if out[0], err = s.hostRecord(name, hint); err != nil {
			return out, 0, err
		}
		n++
	}
	if s.Text != "" {
		text := unescapeText(s.Text)
		if isForeignKey := hint == typeNone; isForeignKey {
			text = backend.Text(text) // external-dns's CoreDNS provider stores the quotes
		}
		out[n] = record{typeTXT, text}
		n++
	}
	if n == 0 {
		return out, 0, errIgnored
	}
	return out, n, nil
}

// isAnswered reports whether CoreDNS returns the record of that type if the key has a host and a text: it ignores a text beside an
// address, and returns a name beside a text only for PTR queries.
func (s *service) isAnswered(t rrType) bool {
	if s.Host == "" || s.Text == "" {
		return true
	}
	_, err := netip.ParseAddr(s.Host)
	hostIsAddress := err == nil
	if t == typeTXT {
		return !hostIsAddress
	}
	return t == typePTR || hostIsAddress
}

// hostRecord returns the record that the field Host represents. Its type depends on the form of the host and on the other fields.
func (s *service) hostRecord(name string, hint rrType) (record, error) {
	if hint == typeFill {
		return record{typeFill, strconv.Itoa(s.Priority) + " " + strconv.Itoa(s.Weight)}, nil
	}
	if a, err := netip.ParseAddr(s.Host); err == nil && a.Zone() == "" {
		if s.Mail {
			return record{}, errIgnored // an MX record cannot contain an address, so CoreDNS generates a host name for it
		}
		a = a.Unmap()
		if a.Is4() {
			return record{typeA, a.String()}, nil
		}
		return record{typeAAAA, a.String()}, nil
	}

	t := s.typeOfHostName(name, hint)
	host, err := s.target(t)
	if err != nil {
		return record{}, fmt.Errorf("its host is no address and no name: %w", err)
	}
	priority := cmp.Or(s.Priority, serverPriority)
	switch t {
	case typeMX:
		return record{t, answerNumber(priority) + " " + host}, nil
	case typeSRV:
		weight := cmp.Or(s.Weight, serverWeight)
		return record{t, answerNumber(priority) + " " + answerNumber(weight) + " " + answerNumber(s.Port) + " " + host}, nil
	}
	return record{t, host}, nil
}

// typeOfHostName returns the type of a record whose host is a name.
func (s *service) typeOfHostName(name string, hint rrType) rrType {
	switch {
	case s.Mail:
		return typeMX
	case hint == typeSRV || hint == typeCNAME:
		return hint
	case s.Port > 0:
		return typeSRV
	case isReverse(name):
		return typePTR
	}
	return typeCNAME
}

// target returns the canonical name to which a record of that type points.
func (s *service) target(t rrType) (string, error) {
	if t != typeMX && t != typeSRV {
		return backend.Name(s.Host)
	}
	host := stripLabels(s.Host, s.TargetStrip)
	if host == "." {
		return host, nil
	}
	return backend.Name(host)
}

// answerNumber formats the lower 16 bits of a number, like CoreDNS in an answer.
func answerNumber(n int) string { return strconv.Itoa(n & 0xffff) }

// stripLabels removes the first n labels of a host. A host with n labels or fewer is returned unchanged.
func stripLabels(host string, n int) string {
	rest := host
	for range n {
		_, after, found := strings.Cut(rest, ".")
		if !found || after == "" {
			return host
		}
		rest = after
	}
	return rest
}

// encode returns the service as JSON.
func (s *service) encode() string {
	b, _ := json.Marshal(s) // strings and numbers cannot fail
	return string(b)
}

// decode parses the value of a key with the same library as CoreDNS. If it fails, CoreDNS responds with SERVFAIL for the name and all names
// above.
func decode(value []byte) (s service, _ error) {
	if err := json.Unmarshal(value, &s); err != nil {
		return service{}, fmt.Errorf("CoreDNS cannot read it: %w", err)
	}
	return s, nil
}
