package route53_test

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/route53/route53test"
)

// recordSet returns an RRset as other clients write it.
func recordSet(r backend.RRset) route53test.RecordSet {
	out := route53test.RecordSet{Name: r.Name, Type: r.Type, SetIdentifier: r.SetID, TTL: aws.Int64(int64(r.TTL / time.Second))}
	for _, v := range r.Values {
		if r.Type == "TXT" {
			v = quoted(v)
		}
		out.Values = append(out.Values, v)
	}
	return out
}

// quoted returns a TXT value in strings, with an escape sequence for every byte except letters, digits and a few signs.
func quoted(text string) string {
	var b strings.Builder
	b.WriteByte('"')
	for i, c := range []byte(text) {
		if i > 0 && i%255 == 0 {
			b.WriteString(`" "`)
		}
		if strings.IndexByte("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789=,/ -", c) >= 0 {
			b.WriteByte(c)
		} else {
			fmt.Fprintf(&b, `\%03o`, c)
		}
	}
	b.WriteByte('"')
	return b.String()
}

// unquoted returns the text of strings. Those escape sequences of Route 53 that the backend uses also exist in Go.
func unquoted(t *testing.T, v string) string {
	t.Helper()
	var b strings.Builder
	for v != "" {
		q, err := strconv.QuotedPrefix(v)
		if err != nil {
			t.Fatalf("%.80q is no list of strings: %v", v, err)
		}
		s, err := strconv.Unquote(q)
		if err != nil || len(s) > 255 {
			t.Fatalf("%.80q is no string: %v", q, err)
		}
		b.WriteString(s)
		v = strings.TrimLeft(v[len(q):], " ")
	}
	return b.String()
}

// escaped returns a name as the service does.
func escaped(name string) string {
	var b strings.Builder
	for _, c := range []byte(name) {
		if strings.IndexByte("abcdefghijklmnopqrstuvwxyz0123456789-_.", c) >= 0 {
			b.WriteByte(c)
		} else {
			fmt.Fprintf(&b, `\%03o`, c)
		}
	}
	return b.String() + "."
}

// recordsByName contains record sets by name. A name that only has subdomains has none.
type recordsByName map[string][]route53test.RecordSet

// indexByName groups record sets by name, and adds all parent domains as names.
func indexByName(sets []route53test.RecordSet) recordsByName {
	byName := recordsByName{}
	for _, s := range sets {
		byName[s.Name] = append(byName[s.Name], s)
		name := s.Name
		for strings.Contains(name, ".") {
			_, name, _ = strings.Cut(name, ".")
			if _, exists := byName[name]; !exists {
				byName[name] = nil // the name exists, without records
			}
		}
	}
	return byName
}

// find returns the record set for a query: that of the name, or of the wildcard at the closest encloser (RFC 4592 §2.2.1).
func (byName recordsByName) find(name, typ, id string) (route53test.RecordSet, bool) {
	source := name
	if _, exists := byName[name]; !exists {
		source = `\052.` + byName.closestEncloser(name) // \052 is *
	}
	i := slices.IndexFunc(byName[source], func(s route53test.RecordSet) bool { return s.Type == typ && s.SetIdentifier == id })
	if i < 0 {
		return route53test.RecordSet{}, false
	}
	return byName[source][i], true
}

// closestEncloser returns the nearest parent domain that exists, or "".
func (byName recordsByName) closestEncloser(name string) string {
	for name != "" {
		_, name, _ = strings.Cut(name, ".")
		if _, exists := byName[name]; exists {
			return name
		}
	}
	return ""
}

// hasWantedTTL reports whether the record set has this TTL, or any TTL if want is 0.
func hasWantedTTL(s route53test.RecordSet, want time.Duration) bool {
	if s.TTL == nil {
		return false
	}
	return want == 0 || time.Duration(*s.TTL)*time.Second == want
}

// verify checks that the fake has exactly the values of each RRset. An RRset without values must not exist.
func verify(t *testing.T, sets []route53test.RecordSet, want []backend.RRset) {
	t.Helper()
	byName := indexByName(sets)
	for _, w := range want {
		s, ok := byName.find(escaped(w.Name), w.Type, w.SetID)
		if len(w.Values) == 0 {
			if ok {
				t.Errorf("%s is there as %q", w.Key, s.Values)
			}
			continue
		}
		got := plainValues(t, w.Type, s.Values)
		if s.AliasTarget != nil {
			got = []string{strings.TrimSuffix(s.AliasTarget.DNSName, ".")}
		} else if !hasWantedTTL(s, w.TTL) {
			t.Errorf("%s has TTL %v, want %s", w.Key, s.TTL, w.TTL)
		}
		slices.Sort(got)
		if !slices.Equal(got, w.Values) {
			t.Errorf("%s is %.200q, want %.200q", w.Key, got, w.Values)
		}
	}
}

// plainValues converts values from the format of Route 53 into that of an RRset.
func plainValues(t *testing.T, typ string, values []string) []string {
	t.Helper()
	plain := slices.Clone(values)
	for i, v := range plain {
		switch typ {
		case "TXT":
			plain[i] = unquoted(t, v)
		case "CNAME", "NS", "PTR", "MX", "SRV", "NAPTR":
			if !strings.HasSuffix(v, " .") { // the root keeps its dot
				plain[i] = strings.TrimSuffix(v, ".")
			}
		}
	}
	return plain
}
