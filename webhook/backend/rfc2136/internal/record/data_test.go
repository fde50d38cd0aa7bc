package record_test

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"strings"
	"testing"

	"github.com/miekg/dns"
	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136/internal/record"
)

// answer returns a message with one record of the zone example.org in its answer section.
func answer(name []byte, t uint16, data []byte) []byte {
	msg := []byte{0, 1, 0x80, 0, 0, 0, 0, 1, 0, 0, 0, 0} // the header: ID 1, a response, one answer
	msg = append(msg, name...)
	msg = binary.BigEndian.AppendUint16(msg, t)
	msg = append(msg, 0, 1, 0, 0, 0, 60) // class IN, TTL 60
	msg = binary.BigEndian.AppendUint16(msg, uint16(len(data)))
	return append(msg, data...)
}

func readOne(msg []byte) (*record.Record, string, error) {
	m, err := record.Read(msg)
	if err != nil {
		return nil, "", err
	}
	if m.Err != nil {
		return nil, "", m.Err
	}
	value, err := m.Answer[0].Value()
	return &m.Answer[0], value, err
}

func sprint(args ...any) string { return strings.TrimSuffix(fmt.Sprintln(args...), "\n") }

func TestDataIsReadBackAsWritten(t *testing.T) {
	owner := []byte("\x03www\x07example\x03org\x00")
	for typ, values := range map[uint16][]string{
		dns.TypeA:     {"192.0.2.1", "0.0.0.0", "255.255.255.255"},
		dns.TypeAAAA:  {"2001:db8::1", "::", "::1", "64:ff9b::c000:201"},
		dns.TypeCNAME: {"lb.example.net", "*.example.net", "a.b.c.d.e"},
		dns.TypeNS:    {"ns1.example.net"},
		dns.TypePTR:   {"_x.example.net"},
		dns.TypeMX:    {"0 .", "10 mail.example.net", "65535 m"},
		dns.TypeSRV:   {"0 0 0 .", "1 2 3 host.example.net"},
		dns.TypeNAPTR: {
			`100 10 "U" "E2U+sip" "!^.*$!sip:a@b!" .`, `1 1 "" "" "" x.example.net`,
			`1 2 "u" "E2U" "!^\\+44(.*)$!sip:\\1@x!" .`, `1 2 "\"" "\195\164" "" .`,
		},
		dns.TypeTXT: {"", "x", `"quoted" and \ back`, "ümläut\x00\xff", strings.Repeat("a", 255), strings.Repeat("b", 256),
			strings.Repeat("c", 510), strings.Repeat("d", 511), strings.Repeat("e", 31000)},
	} {
		for _, want := range values {
			data, err := record.Data(typ, want)
			if err != nil {
				t.Errorf("%s %q: %v", dns.Type(typ), want, err)
				continue
			}
			r, got, err := readOne(answer(owner, typ, data))
			if err != nil || got != want {
				t.Errorf("%s %q is read back as %q (%v)", dns.Type(typ), want, got, err)
			}
			if r.Unusual() != nil {
				t.Errorf("%s %q is called unusual", dns.Type(typ), want)
			}
		}
	}
}

func TestDataRejectsInvalidValues(t *testing.T) {
	for typ, values := range map[uint16][]string{
		dns.TypeA:     {"", "x", "2001:db8::1", "192.0.2.1.5", "::ffff:192.0.2.1"},
		dns.TypeAAAA:  {"192.0.2.1", "fe80::1%eth0"},
		dns.TypeCNAME: {"a..b", ".a", strings.Repeat("l", 64), strings.Repeat("abcdefg.", 32) + "x", `a\2`, `a\999`},
		dns.TypeMX:    {"x", "70000 mail", "-1 mail", "10 a..b"},
		dns.TypeSRV:   {"1 2 host", "1 2 x host"},
		dns.TypeNAPTR: {"1", `1 2 "u`, `1 2 u "" "" .`, `1 2 "u" "" "" a..b`, `1 2 "` + strings.Repeat("x", 256) + `" "" "" .`},
		dns.TypeSOA:   {"anything"},
	} {
		for _, v := range values {
			if b, err := record.Data(typ, v); err == nil {
				t.Errorf("%s %q is encoded as %x", dns.Type(typ), v, b)
			}
		}
	}
}

func TestTXTWithAnotherSplitIsUnusual(t *testing.T) {
	for _, strs := range [][]string{
		{"a", "b"}, {"", ""}, {"a", ""}, {strings.Repeat("x", 255), ""}, {strings.Repeat("x", 254), "y"},
		{strings.Repeat("x", 255), "y", "z"},
	} {
		var data []byte
		for _, s := range strs {
			data = append(data, byte(len(s)))
			data = append(data, s...)
		}
		r, value, err := readOne(answer([]byte{0}, dns.TypeTXT, data))
		if err != nil || value != strings.Join(strs, "") {
			t.Errorf("%q is read as %q (%v)", strs, value, err)
		}
		if !bytes.Equal(r.Unusual(), data) {
			t.Errorf("%q is not called unusual", strs)
		}
	}
}

func TestNamesAreReadInLowerCaseAndMarked(t *testing.T) {
	const plain, escaped = true, false
	for raw, want := range map[string]struct {
		name  string
		plain bool
	}{
		"\x03WwW\x07EXAMPLE\x03org\x00": {"www.example.org", plain},
		"\x01*\x03org\x00":              {"*.org", plain},
		"\x01a\x01*\x03org\x00":         {"a.*.org", plain},
		"\x03a.b\x03org\x00":            {`a\046b.org`, escaped},
		"\x02a \x00":                    {`a\032`, escaped},
		"\x03$\\1\x02\xff@\x00":         {`\036\0921.\255\064`, escaped},
		"\x00":                          {".", plain},
	} {
		r, _, err := readOne(answer([]byte(raw), dns.TypeTXT, []byte{0}))
		if err != nil || r.Name != want.name || r.IsPlain() != want.plain {
			t.Errorf("%q is read as %q, plain %v (%v)", raw, r.Name, r.IsPlain(), err)
		}
		back, err := record.Data(dns.TypeCNAME, r.Name)
		if err != nil || !strings.EqualFold(string(back), raw) {
			t.Errorf("%q is written as %q (%v)", r.Name, back, err)
		}
	}
}

func TestMalformedMessagesAreErrors(t *testing.T) {
	const dataOffset = 23 // in an answer for the root, whose name is a single zero byte
	for what, msg := range map[string][]byte{
		"no header":           {1, 2, 3},
		"no record":           {0, 1, 0x80, 0, 0, 0, 0, 1, 0, 0, 0, 0},
		"pointer forward":     answer([]byte{0xc0, 0x20}, dns.TypeA, []byte{1, 2, 3, 4}),
		"pointer to itself":   answer([]byte{0xc0, 0x0c}, dns.TypeA, []byte{1, 2, 3, 4}),
		"label type":          answer([]byte{0x80, 0}, dns.TypeA, []byte{1, 2, 3, 4}),
		"short address":       answer([]byte{0}, dns.TypeA, []byte{1, 2, 3}),
		"long address":        answer([]byte{0}, dns.TypeAAAA, make([]byte, 17)),
		"empty text":          answer([]byte{0}, dns.TypeTXT, nil),
		"text over the end":   answer([]byte{0}, dns.TypeTXT, []byte{5, 'a'}),
		"name over the end":   answer([]byte{0}, dns.TypeCNAME, []byte{5, 'a'}),
		"more than a name":    answer([]byte{0}, dns.TypeCNAME, []byte{1, 'a', 0, 0}),
		"short MX":            answer([]byte{0}, dns.TypeMX, []byte{0}),
		"short NAPTR":         answer([]byte{0}, dns.TypeNAPTR, []byte{0, 1, 0, 1, 3, 'a'}),
		"data over the end":   answer([]byte{0}, dns.TypeA, []byte{1, 2, 3, 4})[:dataOffset+2],
		"MX without a host":   answer([]byte{0}, dns.TypeMX, []byte{0, 1}),
		"SRV without a host":  answer([]byte{0}, dns.TypeSRV, []byte{0, 1, 0, 1, 0, 1}),
		"NAPTR without flags": answer([]byte{0}, dns.TypeNAPTR, []byte{0, 1, 0, 1}),
		"empty alias":         answer([]byte{0}, dns.TypeCNAME, nil),
		"IPv6 as IPv4":        answer([]byte{0}, dns.TypeA, make([]byte, 16)),
		"name of 256 bytes":   answer(append(bytes.Repeat([]byte("\x3f"+strings.Repeat("x", 63)), 4), 0), dns.TypeA, []byte{1, 2, 3, 4}),
		"question over end":   {0, 1, 0x80, 0, 0, 1, 0, 1, 0, 0, 0, 0, 9},
		"truncated question":  {0, 1, 0x80, 0, 0, 1, 0, 1, 0, 0, 0, 0, 0},
	} {
		if _, value, err := readOne(msg); err == nil {
			t.Errorf("%s: read as %q", what, value)
		}
	}
}

func TestIncompleteSOARecordsAreErrors(t *testing.T) {
	data, err := record.Data(dns.TypeSOA, "ns.example.org. hostmaster.example.org. 1 2 3 4 0")
	if err != nil {
		t.Fatal(err)
	}
	for n := range len(data) + 1 {
		soa, err := record.Of(dns.TypeSOA, data[:n]).SOA()
		if isComplete := n == len(data); (err == nil) != isComplete {
			t.Errorf("%d of %d bytes are read as %v (%v)", n, len(data), soa, err)
		}
	}
}

// drawValue draws a record type and a value in the format of miekg/dns.
func drawValue(t *rapid.T) (uint16, string) {
	name := rapid.StringMatching(`([a-z0-9_-]{1,12}\.){0,4}[a-z0-9_-]{1,12}`)
	number := rapid.Uint16()
	switch rapid.IntRange(0, 4).Draw(t, "kind") {
	case 0:
		return dns.TypeCNAME, name.Draw(t, "target")
	case 1:
		return dns.TypeMX, sprint(number.Draw(t, "preference"), name.Draw(t, "host"))
	case 2:
		return dns.TypeSRV, sprint(number.Draw(t, "priority"), number.Draw(t, "weight"), number.Draw(t, "port"), name.Draw(t, "host"))
	case 3:
		return dns.TypeTXT, string(rapid.SliceOfN(rapid.Byte(), 0, 700).Draw(t, "text"))
	}
	text := rapid.StringMatching(`[a-zA-Z0-9+!^.*$ :@]{0,40}`)
	return dns.TypeNAPTR, sprint(number.Draw(t, "order"), number.Draw(t, "preference"),
		`"`+text.Draw(t, "flags")+`"`, `"`+text.Draw(t, "services")+`"`, `"`+text.Draw(t, "regexp")+`"`, name.Draw(t, "replacement"))
}

func TestAnyValueRoundTrips(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		typ, value := drawValue(t)
		set, err := backend.Canonical(backend.RRset{Key: backend.Key{Name: "x", Type: record.TypeName(typ)}, Values: []string{value}})
		if err != nil {
			t.Fatal(err)
		}
		data, err := record.Data(typ, set.Values[0])
		if err != nil {
			t.Fatal(err)
		}
		msg := answer([]byte{0}, typ, data)
		if _, got, err := readOne(msg); err != nil || got != set.Values[0] {
			t.Fatalf("%s %q is read back as %q (%v)", dns.Type(typ), set.Values[0], got, err)
		}

		// An independent parser accepts the record, and its data is the same again.
		var m dns.Msg
		if err := m.Unpack(msg); err != nil {
			t.Fatalf("%s %q is not understood: %v", dns.Type(typ), set.Values[0], err)
		}

		again, err := m.Pack()
		if err != nil || !bytes.Equal(again, msg) {
			t.Fatalf("%s %q is % x, packed again % x (%v)", dns.Type(typ), set.Values[0], msg, again, err)
		}
	})
}

func FuzzRecords(f *testing.F) {
	f.Add(answer([]byte("\x03www\x00"), dns.TypeA, []byte{1, 2, 3, 4}))
	f.Add(answer([]byte("\x01*\x00"), dns.TypeTXT, []byte("\x02ab\x01c")))
	f.Add(answer([]byte("\x00"), dns.TypeNAPTR, []byte("\x00\x01\x00\x02\x01u\x00\x00\x00")))
	f.Add(answer([]byte("\x01a\xc0\x0c"), dns.TypeMX, []byte("\x00\x01\xc0\x0c")))
	f.Add(answer(
		[]byte("\x00"), dns.TypeSOA,
		[]byte("\x02NS\xc0\x0c\x00\x00\x00\x00\x01\x00\x00\x00\x01\x00\x00\x00\x01\x00\x00\x00\x01\x00\x00\x00\x01"),
	))
	f.Add(answer([]byte("\x00"), dns.TypeHTTPS, []byte("\x00\x01\x01X\x00\x00\x01\x00\x03\x02h2")))
	f.Add(answer([]byte("\x00"), dns.TypeCAA, []byte("\x00\x05issueca.example\"\\\x00")))
	f.Fuzz(func(t *testing.T, msg []byte) {
		m, err := record.Read(msg)
		if err != nil {
			return
		}
		for _, r := range m.Answer {
			if r.Class != dns.ClassINET {
				return // a transfer ends here
			}
			if owner, err := record.Data(dns.TypeCNAME, r.Name); err != nil || len(owner) > 255 {
				t.Fatalf("the name %q cannot be written again: %v", r.Name, err)
			}
			value, err := r.Value()
			if err != nil {
				continue
			}
			data, err := record.Data(r.Type, value)
			if err != nil {
				t.Fatalf("%s %q was read but cannot be written: %v", dns.Type(r.Type), value, err)
			}
			if _, again, err := readOne(answer([]byte{0}, r.Type, data)); err != nil || again != value {
				t.Fatalf("%s %q is written and read as %q (%v)", dns.Type(r.Type), value, again, err)
			}
		}
	})
}
