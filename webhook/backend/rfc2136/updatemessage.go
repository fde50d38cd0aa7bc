package rfc2136

import (
	"cmp"
	"encoding/hex"
	"strings"
	"time"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/webhook/backend/rfc2136/internal/record"
)

// updateMessage is an UPDATE message (RFC 2136 §2). Its own methods return the arguments for those of dns.Msg that add prerequisites and
// changes. Records are only appended, so assigning an earlier copy takes them back.
type updateMessage struct {
	dns.Msg
	zone   string
	maxLen int   // an upper limit for Len, which is too slow to be called for each unit
	err    error // about the first invalid name or value
}

func newUpdateMessage(zone string) *updateMessage {
	m := &updateMessage{zone: zone}
	var fqdn string
	fqdn, m.err = record.Fqdn(zone)
	m.SetUpdate(fqdn)
	m.Compress = true
	m.maxLen = m.Len()
	return m
}

// excess returns by how many bytes the message is longer than capacity.
func (m *updateMessage) excess(capacity int) int {
	if m.maxLen > capacity {
		// Later records cannot make these longer: each changed name is also in a prerequisite, so no pointer refers to a record that moves.
		m.maxLen = m.Len()
	}
	return max(0, m.maxLen-capacity)
}

// rrset returns a record without data, which stands for all records of a name and type.
func (m *updateMessage) rrset(name string, t uint16) []dns.RR { return m.verbatim(name, t, 0, nil) }

// records returns a record for each value.
func (m *updateMessage) records(name string, t uint16, ttl time.Duration, values ...string) []dns.RR {
	data := make([][]byte, len(values))
	for i, v := range values {
		var err error
		data[i], err = record.Data(t, v)
		m.err = cmp.Or(m.err, err)
	}
	return m.verbatim(name, t, ttl, data...)
}

// verbatim returns records with exactly this data. The library does not compress the names in it: servers differ in the types for which
// they permit that.
func (m *updateMessage) verbatim(name string, t uint16, ttl time.Duration, data ...[]byte) []dns.RR {
	fqdn, err := record.Fqdn(name)
	m.err = cmp.Or(m.err, err)
	nameLen := len(fqdn) + 1
	if zone := m.Question[0].Name; name == m.zone || strings.HasSuffix(fqdn, "."+zone) && !strings.Contains(fqdn, `\`) {
		const pointerLen = 2 // the zone's name is always compressed
		nameLen = len(fqdn) - len(zone) + pointerLen
	}
	records := make([]dns.RR, len(data))
	for i, d := range data {
		records[i] = &dns.RFC3597{Hdr: dns.RR_Header{Name: fqdn, Rrtype: t, Ttl: uint32(ttl.Seconds())}, Rdata: hex.EncodeToString(d)}
		m.maxLen += nameLen + record.FieldsLen + len(d)
	}
	return records
}
