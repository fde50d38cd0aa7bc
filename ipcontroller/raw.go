package main

import (
	"encoding/json"
	"math"
	"net/http"
	"net/netip"
	"slices"
	"time"

	"github.com/spokedns/spokedns/ipcontroller/page"
	"github.com/spokedns/spokedns/ipcontroller/wanip"
)

// rawState is the response of /raw. It extends the JSON of ESDDNS, a dynamic DNS program that the ipcontroller can replace.
type rawState struct {
	WAN      rawFamily  `json:"wan_ip_state"`
	Record   rawRecords `json:"record_state"`
	PollDate *time.Time `json:"poll_date"` // latest confirmation of an address of either family
	IPv6     rawFamily  `json:"ipv6_state"`
	Leader   string     `json:"leader,omitempty"`
	Problem  string     `json:"problem,omitempty"`
}

// rawFamily is the state of one address family.
type rawFamily struct {
	Usable  bool       `json:"usable"`
	IP      *string    `json:"IP"`
	Status  string     `json:"status"` // a wanip.Status; empty if the family is not managed
	Age     *float64   `json:"age_seconds"`
	At      *time.Time `json:"confirmed_at"`
	Problem string     `json:"problem,omitempty"`
	Down    string     `json:"down,omitempty"` // why the line does not carry the family
}

// rawRecords contains the answers of DNS for the names that should have the site's addresses.
type rawRecords struct {
	InSync *bool       `json:"in_sync"`     // null if unknown, or if no names are configured
	Data   *rawRRset   `json:"record_data"` // A records of the first name; ESDDNS supports only one name
	Names  []rawRecord `json:"names,omitempty"`
}

// rawRRset is an RRset with the JSON keys of ESDDNS.
type rawRRset struct {
	Name   string       `json:"rrset_name"`
	Type   string       `json:"rrset_type"`
	TTL    int          `json:"rrset_ttl"`
	Values []netip.Addr `json:"rrset_values"`
}

// rawRecord is the answer of one name server for one name.
type rawRecord struct {
	Name    string       `json:"name"`
	Server  string       `json:"name_server"`
	InSync  *bool        `json:"in_sync"`
	Addrs   []netip.Addr `json:"addresses"`
	Problem string       `json:"problem,omitempty"`
}

// raw serves the state as JSON.
func (p *controller) raw(w http.ResponseWriter, _ *http.Request) {
	now := time.Now()
	snapshot := p.reader.Snapshot(now)
	out := rawState{
		WAN:     rawOf(snapshot, wanip.IPv4, now),
		IPv6:    rawOf(snapshot, wanip.IPv6, now),
		Leader:  snapshot.State.Holder,
		Problem: snapshot.Problem,
		Record:  rawRecordsOf(p.records.known()),
	}
	for _, f := range []rawFamily{out.WAN, out.IPv6} {
		if f.At == nil {
			continue
		}
		if out.PollDate == nil || f.At.After(*out.PollDate) {
			out.PollDate = f.At
		}
	}
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(out) // fails only if the client has disconnected
}

func rawOf(s wanip.Snapshot, family wanip.Family, now time.Time) rawFamily {
	reading := s.Of(family)
	out := rawFamily{Usable: reading.Kind == wanip.Known, Status: string(s.State.Of(family).Status), Problem: reading.Why}
	out.Down = s.State.Of(family).Down
	if out.Usable {
		out.IP = new(reading.Addr.String())
		out.At = new(reading.At.UTC())
		out.Age = new(math.Round(now.Sub(reading.At).Seconds()*10) / 10) // rounded to tenths of a second
	}
	return out
}

func rawRecordsOf(records []page.Record) (out rawRecords) {
	inSync := map[page.Mark]*bool{page.Good: new(true), page.Other: new(false)} // nil for an unknown mark
	for i, r := range records {
		addrs := append([]netip.Addr{}, r.Addrs...) // [] in JSON if there are none, not null
		out.Names = append(out.Names, rawRecord{Name: r.Name, Server: r.Server, InSync: inSync[r.Mark], Addrs: addrs, Problem: r.Why})
		if i == 0 {
			ipv4 := slices.DeleteFunc(slices.Clone(addrs), netip.Addr.Is6)
			out.Data = &rawRRset{Name: r.Name, Type: "A", TTL: int(r.TTL.Seconds()), Values: ipv4}
		}
	}
	if len(records) > 0 {
		out.InSync = inSync[page.Worst(records)]
	}
	return out
}
