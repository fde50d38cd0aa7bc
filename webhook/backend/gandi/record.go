package gandi

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/internal/batchwrite"
)

type (
	entry = batchwrite.Record[record] // Raw is as LiveDNS returned it
	edit  = batchwrite.Edit[record]
)

// relative returns a name without the domain, or "@" for the apex.
func relative(name, domain string) string {
	if name == domain {
		return "@"
	}
	return strings.TrimSuffix(name, "."+domain)
}

// absolute returns the absolute form of a name in a record: "target" is below the domain, "target.example.net." is absolute, and "@" is the
// domain itself. LiveDNS returns names as they were written, so all forms occur.
func absolute(name, domain string) string {
	switch {
	case name == ".", name == "":
		return name
	case name == "@":
		return domain
	case strings.HasSuffix(name, "."):
		return strings.TrimSuffix(name, ".")
	}
	return name + "." + domain
}

// toEntry converts a record. ok is false for an unusual name, which spokedns cannot publish.
func toEntry(r record, domain string) (e entry, ok bool) {
	name, err := backend.Name(absolute(strings.TrimSuffix(r.Name, "."), domain))
	if err != nil {
		return entry{}, false
	}
	e = entry{Key: backend.Key{Name: name, Type: r.Type}, Raw: r}
	// The entry counts as foreign until all its values have been parsed.
	e.Foreign = fmt.Errorf("%w: its values %.200q cannot be read", backend.ErrConflict, r.Values)
	if !slices.Contains(types(), r.Type) {
		return e, true
	}

	set := backend.RRset{Key: e.Key, TTL: time.Duration(r.TTL) * time.Second, Values: make([]string, len(r.Values))}
	for i, v := range r.Values {
		if set.Values[i], err = readValue(r.Type, v, domain); err != nil {
			return e, true
		}
	}
	set, err = backend.Canonical(set)
	if err == nil && len(set.Values) > 0 {
		e.Set, e.Foreign = &set, nil
	}
	return e, true
}

// readValue returns a value with absolute names, or the text of a TXT value.
func readValue(typ, v, domain string) (string, error) {
	switch typ {
	case "TXT":
		return readText(v)
	case "CNAME", "MX", "NAPTR", "NS", "PTR", "SRV":
		v = strings.TrimSpace(v)
		hostStart := strings.LastIndexAny(v, " \t") + 1 // the host is the last field, or the whole value
		return v[:hostStart] + absolute(v[hostStart:], domain), nil
	}
	return v, nil
}

// readText joins the quoted strings of a TXT value. A text without quotes is returned unchanged.
func readText(shown string) (string, error) {
	quoted := strings.Trim(shown, " \t")
	if !strings.HasPrefix(quoted, `"`) {
		return shown, nil
	}
	text, ok := backend.Unquoted(quoted)
	if !ok {
		return "", fmt.Errorf("%.100q is no list of strings in quotes", shown)
	}
	return text, nil
}

// toRecord converts an RRset into a record, with absolute names and quoted strings.
func toRecord(r backend.RRset, domain string) record {
	out := record{Name: relative(r.Name, domain), Type: r.Type, TTL: int64(r.TTL / time.Second), Values: make([]string, len(r.Values))}
	for i, v := range r.Values {
		out.Values[i] = backend.FileValue(r.Type, v)
	}
	return out
}
