package wanip

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/netip"
	"time"
)

// source is the JSON form of a Source.
type source struct {
	Name     string     `json:"name"`
	Operator string     `json:"operator"`
	Addr     netip.Addr `json:"ip,omitzero"`
	RTT      string     `json:"rtt,omitempty"` // as in "12.5ms"
	Error    string     `json:"error,omitempty"`
}

// MarshalJSON writes {"name":…,"operator":…,"ip":…,"rtt":"12ms"}.
func (s Source) MarshalJSON() ([]byte, error) {
	out := source{Name: s.Name, Operator: s.Operator, Addr: s.Addr, Error: s.Error}
	if s.RTT != 0 {
		out.RTT = s.RTT.String()
	}
	return json.Marshal(out)
}

// UnmarshalJSON reads what MarshalJSON writes.
func (s *Source) UnmarshalJSON(text []byte) error {
	var in source
	if err := json.Unmarshal(text, &in); err != nil {
		return err
	}
	*s = Source{Name: in.Name, Operator: in.Operator, Addr: in.Addr, Error: in.Error}
	rtt, err := time.ParseDuration(cmp.Or(in.RTT, "0s"))
	if err != nil {
		return fmt.Errorf("rtt: %w", err)
	}
	s.RTT = rtt
	return nil
}

// round is the JSON form of a family's votes, and of what follows from them. Down has no key of its own in the ConfigMap: here, the
// checksum covers it, while readers that do not know it ignore it, and writers that do not know it remove it.
type round struct {
	Down string `json:"down,omitempty"`
	Votes
}

// MarshalText writes "ipv4" or "ipv6".
func (f Family) MarshalText() ([]byte, error) { return []byte(f.String()), nil }

// UnmarshalText reads "ipv4" or "ipv6".
func (f *Family) UnmarshalText(text []byte) error {
	for _, known := range Families() {
		if string(text) == known.String() {
			*f = known
			return nil
		}
	}
	return fmt.Errorf("family %q: must be ipv4 or ipv6", text)
}
