package etcd

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strconv"
)

// decode parses the value of a key as tolerantly as CoreDNS. If it fails, CoreDNS responds with SERVFAIL for the name and all names
// above. Our own values are parsed by scan, because this is most of the work for a large zone.
func decode(value []byte) (service, error) {
	var ours service
	if ours.scan(value) {
		return ours, nil
	}
	var s service // a second variable, so that passing it to encoding/json does not move the variable ours to the heap
	if err := json.Unmarshal(value, &s); err != nil {
		return service{}, fmt.Errorf("CoreDNS cannot read it: %w", err)
	}
	return s, nil
}

// scan parses the output of encode without escape sequences. It returns false for anything else.
func (s *service) scan(value []byte) bool {
	if len(value) < 2 || value[0] != '{' || value[len(value)-1] != '}' {
		return false
	}
	f := fields{rest: value[1 : len(value)-1], first: true}
	s.Host = f.text(`"host":`)
	s.Port = int(f.number(`"port":`))
	s.Priority = int(f.number(`"priority":`))
	s.Weight = int(f.number(`"weight":`))
	s.Text = f.text(`"text":`)
	s.Mail = f.boolean(`"mail":`)
	ttl := f.number(`"ttl":`)
	s.TTL = uint32(ttl)
	s.TargetStrip = int(f.number(`"targetstrip":`))
	s.Group = f.text(`"group":`)
	return !f.needsFullDecoder && ttl >= 0 && len(f.rest) == 0
}

// fields contains the remaining fields of a JSON object, in a fixed order. The methods text, number and boolean consume the next field
// if it has the given name. Otherwise the field was omitted, and they return the zero value.
type fields struct {
	rest             []byte
	first            bool // no field was read yet
	needsFullDecoder bool // a value has a form that only encoding/json can judge, such as an escape sequence
}

// next reports whether the next field has that name, and skips the name.
func (f *fields) next(name string) bool {
	b := f.rest
	if !f.first {
		if len(b) == 0 || b[0] != ',' {
			return false
		}
		b = b[1:]
	}
	if len(b) < len(name) || string(b[:len(name)]) != name {
		return false
	}
	f.rest = b[len(name):]
	f.first = false
	return true
}

func (f *fields) text(name string) string {
	if !f.next(name) {
		return ""
	}
	b := f.rest
	if len(b) == 0 || b[0] != '"' {
		f.needsFullDecoder = true
		return ""
	}
	for i := 1; i < len(b); i++ {
		switch c := b[i]; {
		case c == '"':
			f.rest = b[i+1:]
			return string(b[1:i])
		case !isPrintableASCII(c) || c == '\\':
			f.needsFullDecoder = true
			return ""
		}
	}
	f.needsFullDecoder = true
	return ""
}

func isPrintableASCII(c byte) bool { return ' ' <= c && c <= '~' }

func (f *fields) number(name string) int64 {
	if !f.next(name) {
		return 0
	}
	field, _, _ := bytes.Cut(f.rest, []byte(","))
	digits := string(field)
	n, err := strconv.ParseInt(digits, 10, 32)
	if err != nil || strconv.FormatInt(n, 10) != digits { // ParseInt also accepts +1 and 01, which are not JSON
		f.needsFullDecoder = true
	}
	f.rest = f.rest[len(field):]
	return n
}

func (f *fields) boolean(name string) bool {
	if !f.next(name) {
		return false
	}
	b, ok := bytes.CutPrefix(f.rest, []byte("true")) // encode omits a field that is false
	f.rest = b
	f.needsFullDecoder = f.needsFullDecoder || !ok
	return true
}
