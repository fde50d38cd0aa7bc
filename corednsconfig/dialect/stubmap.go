package dialect

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/spokedns/spokedns/corednsconfig/corefile"
)

// stub is one entry of stubDomains, with its position in the text.
type stub struct {
	zone       string // in lower case, without a dot at the end
	key        string // as written in the text
	servers    []string
	start, end int
}

// stubMap is the JSON object under stubDomains. Edits keep the formatting of the other entries.
type stubMap struct {
	text    []byte
	open    int // offset after the opening brace
	entries []stub
}

// noBraces is stubMap.open for an empty text.
const noBraces = -1

// parseStubs parses the text. An empty text is a map without braces.
func parseStubs(text []byte) (stubMap, error) {
	m := stubMap{text: text, open: noBraces}
	if len(bytes.TrimSpace(text)) == 0 {
		return m, nil
	}

	d := json.NewDecoder(bytes.NewReader(text))
	brace, err := d.Token()
	if err != nil || brace != json.Delim('{') {
		return m, m.fault(d.InputOffset(), "must be a JSON object of lists, such as {\"example.org\": [\"192.0.2.53\"]}", err)
	}
	m.open = int(d.InputOffset())

	// From Go 1.27, More returns true at the end of the text.
	for d.More() && !m.endsAt(d.InputOffset()) {
		s, err := m.decodeEntry(d)
		if err != nil {
			return m, err
		}
		m.entries = append(m.entries, s)
	}

	if _, err := d.Token(); err != nil {
		return m, m.fault(d.InputOffset(), "must end with a closing brace", err)
	}
	if _, err := d.Token(); !errors.Is(err, io.EOF) {
		return m, m.fault(d.InputOffset(), "there is more after the closing brace", nil)
	}
	return m, nil
}

// decodeEntry reads the next zone and its servers from a decoder of m.text.
func (m stubMap) decodeEntry(d *json.Decoder) (stub, error) {
	rest := bytes.TrimLeft(m.text[d.InputOffset():], ", \t\r\n") // without the separator before the entry
	start := len(m.text) - len(rest)
	key, err := d.Token()
	zone, ok := key.(string)
	if err != nil || !ok {
		return stub{}, m.fault(d.InputOffset(), "must be a zone in quotes", err)
	}
	s := stub{zone: strings.ToLower(strings.TrimSuffix(zone, ".")), key: zone, start: start}
	if err := d.Decode(&s.servers); err != nil {
		return stub{}, m.fault(d.InputOffset(), fmt.Sprintf("zone %q: must be a list of addresses in quotes", zone), err)
	}
	s.end = int(d.InputOffset())
	return s, nil
}

func (m stubMap) endsAt(offset int64) bool {
	return len(bytes.TrimSpace(m.text[offset:])) == 0
}

// fault returns a syntax error with the line of the offset, or with the last line if the text ends too early.
func (m stubMap) fault(offset int64, text string, err error) error {
	if err != nil {
		text += ": " + err.Error()
	}
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || m.endsAt(offset) {
		offset = int64(len(m.text))
	}
	before := m.text[:min(int(offset), len(m.text))]
	return &corefile.Fault{Reason: corefile.Syntax, Line: 1 + bytes.Count(before, []byte("\n")), Text: text}
}

// without removes an entry and its comma. It is the exact inverse of the method with.
func (m stubMap) without(zone string) (stubMap, error) {
	i := slices.IndexFunc(m.entries, func(s stub) bool { return s.zone == zone })
	if i < 0 {
		return m, nil
	}
	isFirst, isLast := i == 0, i == len(m.entries)-1
	end := m.entries[i].end
	var from, to int
	switch {
	case isFirst && isLast: // there is no comma
		from, to = m.open, end
	case isFirst: // with the comma after it
		from, to = m.open, m.afterNextComma(end)
	case isLast: // with the comma before it
		from, to = m.entries[i-1].end, end
	default: // the comma before it is kept
		from, to = m.afterNextComma(m.entries[i-1].end), m.afterNextComma(end)
	}
	return parseStubs(slices.Concat(m.text[:from], m.text[to:]))
}

func (m stubMap) afterNextComma(offset int) int {
	return offset + bytes.IndexByte(m.text[offset:], ',') + 1
}

// with adds an entry before the others.
func (m stubMap) with(zone string, servers []string) (stubMap, error) {
	list, err := json.Marshal(servers)
	if err != nil {
		return m, err
	}
	entry := fmt.Sprintf("\n  %q: %s", zone, bytes.ReplaceAll(list, []byte(`","`), []byte(`", "`)))
	if m.open == noBraces {
		return parseStubs([]byte("{" + entry + "\n}\n"))
	}
	if len(m.entries) > 0 {
		entry += ","
	}
	return parseStubs(slices.Concat(m.text[:m.open], []byte(entry), m.text[m.open:]))
}

// invalidStub returns why kube-dns rejects an entry, or "".
func invalidStub(zone string, servers []string) string {
	const consequence = ": kube-dns ignores its whole ConfigMap if one entry is invalid"
	if len(validation.IsDNS1123Subdomain(zone)) > 0 {
		return fmt.Sprintf("zone %q: must be lower-case letters, digits and -, with dots between them", zone) + consequence
	}
	for _, server := range servers {
		_, err := netip.ParseAddr(server)
		_, errPort := netip.ParseAddrPort(server)
		if err != nil && errPort != nil && len(validation.IsDNS1123Subdomain(server)) > 0 {
			return fmt.Sprintf("zone %q: server %q: must be an IP address, optionally with a port", zone, server) + consequence
		}
	}
	return ""
}

func (m stubMap) find(zone string) (stub, bool) {
	for _, s := range m.entries {
		if s.zone == zone {
			return s, true
		}
	}
	return stub{}, false
}

func (m stubMap) line(s stub) int { return 1 + bytes.Count(m.text[:s.start], []byte("\n")) }
