// Package wanip implements the contract between the ipcontroller, which publishes the site's public addresses in a ConfigMap, and all
// programs that read them. State is the content of the ConfigMap. The elected leader writes it with a Writer, other programs read it with
// a Reader, and both accept only addresses that are Public.
package wanip

import (
	"fmt"
	"net/netip"
	"slices"
	"time"
)

const (
	// DefaultName is the name of the ConfigMap unless configured otherwise.
	DefaultName = "spokedns-wan-ip"
	// StaleAfter is the maximum age of a valid address: four heartbeats.
	StaleAfter = 600 * time.Second
	// Heartbeat is how often the time of detection in the ConfigMap is updated while the address is the same.
	Heartbeat = 150 * time.Second
	// Skew is the tolerated difference between the clocks of writer and reader.
	Skew = 60 * time.Second
	// HistoryLength is the maximum number of address changes in the history.
	HistoryLength = 32
)

// Family is an address family.
type Family uint8

// The address families.
const (
	IPv4 Family = 4
	IPv6 Family = 6
)

// Families returns IPv4 and IPv6.
func Families() []Family { return []Family{IPv4, IPv6} }

// FamilyOf returns the family of a valid address. An IPv4-mapped IPv6 address belongs to IPv6, and is not Public.
func FamilyOf(a netip.Addr) Family {
	if a.Is4() {
		return IPv4
	}
	return IPv6
}

// String returns "ipv4" or "ipv6", the prefix of the family's keys in the ConfigMap.
func (f Family) String() string { return fmt.Sprintf("ipv%d", uint8(f)) }

// displayName returns "IPv4" or "IPv6", for messages.
func (f Family) displayName() string { return fmt.Sprintf("IPv%d", uint8(f)) }

// Status is the result of the last round of detection for a family.
type Status string

// The statuses of a managed family. A round queries all sources; a canary is a query of a single source between rounds.
const (
	Verified  Status = "Verified"  // the last round reached a quorum, or a canary has confirmed the address since
	Holding   Status = "Holding"   // no quorum; the last confirmed address is kept
	Ambiguous Status = "Ambiguous" // two addresses have votes; the last confirmed address is kept
	Static    Status = "Static"    // the address is configured
)

// Mode is how the IPv6 address is detected.
type Mode string

// The known modes. Readers also accept unknown modes, which a later release may write, because the mode is only shown to users.
const (
	ModeServiceStatus   Mode = "service-status"   // the address of a Service's load balancer
	ModePrefixHostID    Mode = "prefix+hostid"    // the site's prefix with a configured interface identifier
	ModeInterfaceStable Mode = "interface-stable" // a stable address of a network interface
	ModeEcho            Mode = "echo"             // the address that servers on the Internet see
	ModeStatic          Mode = "static"           // configured
)

// State is the content of the ConfigMap. All times are in UTC.
type State struct {
	IPv4, IPv6 Finding
	WrittenAt  time.Time
	Sequence   int64    // increases with every write
	History    []Change // oldest first, at most HistoryLength
	// BehindCGNAT reports that the router's external address is not the one that servers on the Internet see.
	BehindCGNAT bool
	// Warnings has a line for each problem that leaves the addresses valid, such as an update URL that fails.
	Warnings string
	Leader
}

// Leader is the replica that wrote the ConfigMap.
type Leader struct {
	Holder string // identity in the election
	Node   string // node on which the replica runs
	Epoch  int64  // leaseTransitions of the Lease; a replica with a lower epoch is no longer the leader
}

// Finding is the state of one address family. The zero value is a family that is not managed.
type Finding struct {
	Status     Status       // empty if the family is not managed
	Addr       netip.Addr   // zero if no address has been confirmed yet
	DetectedAt time.Time    // last confirmation by a canary or a quorum; the heartbeat
	VerifiedAt time.Time    // last confirmation by a quorum
	ChangedAt  time.Time    // when the address last changed
	Votes      Votes        // results of the last round
	Prefix     netip.Prefix // only for IPv6
	Mode       Mode         // only for IPv6
	// Down says why the line does not carry this family now. It is empty if the line works, or if that is unknown.
	Down string
	// Problem is set by Decode if the family's data in the ConfigMap is invalid, and describes why. All other fields are zero then.
	Problem string
}

// Votes are the results of a round of detection.
type Votes struct {
	Agree   int      `json:"agree"` // number of address providers that returned the winning address
	Asked   int      `json:"asked"` // number of address providers that were queried
	Sources []Source `json:"sources,omitempty"`
}

// Source is the result of one source.
type Source struct {
	Name     string
	Operator string
	Addr     netip.Addr // zero if there is no valid response
	RTT      time.Duration
	Error    string // why there is no valid response
}

// Change is a change of an address.
type Change struct {
	Sequence int64      `json:"sequence"` // State.Sequence of the write that contained the change first
	At       time.Time  `json:"at"`
	Family   Family     `json:"family"`
	Addr     netip.Addr `json:"ip"`
}

// Managed reports whether the ipcontroller manages the family.
func (f Finding) Managed() bool { return f.Status != "" || f.Problem != "" }

// Of returns the finding of a family.
func (s State) Of(f Family) Finding {
	if f == IPv4 {
		return s.IPv4
	}
	return s.IPv6
}

func (s *State) set(f Family, finding Finding) {
	if f == IPv4 {
		s.IPv4 = finding
	} else {
		s.IPv6 = finding
	}
}

// Former returns the previous addresses of the site, latest first. DNS records may still contain them.
func (s State) Former(f Family) []netip.Addr {
	var out []netip.Addr
	for _, c := range slices.Backward(s.History) {
		if c.Family == f && c.Addr != s.Of(f).Addr && Public(c.Addr) == nil && !slices.Contains(out, c.Addr) {
			out = append(out, c.Addr)
		}
	}
	return out
}

// Kind reports whether a reader knows the address of a family.
type Kind uint8

// The kinds. The zero value, Unknown, is safe: it changes no records.
const (
	Unknown Kind = iota // existing records are kept unchanged, and new ones are not created
	Absent              // the family is not managed, so the site has no address of this family
	Known               // the address is valid
)

// String returns "unknown", "absent" or "known".
func (k Kind) String() string {
	switch k {
	case Absent:
		return "absent"
	case Known:
		return "known"
	}
	return "unknown"
}

// Origin is the source of a Reading.
type Origin string

// A Reading of Kind Unknown has no Origin.
const (
	FromConfigMap Origin = "configmap" // the current ConfigMap
	FromMemory    Origin = "memory"    // the last valid ConfigMap, while the current one is missing or invalid
	FromFallback  Origin = "fallback"  // the reader's own detection
)

// Reading is the address of a family at a given time. Addr is only valid if Kind is Known.
type Reading struct {
	Kind   Kind
	Addr   netip.Addr
	At     time.Time // when the address was last confirmed
	Origin Origin
	// Why describes why the address is unknown, or why it does not come from the current ConfigMap.
	Why string
}

// String returns, for example, "192.0.2.1", "absent" or "unknown: …".
func (r Reading) String() string {
	switch {
	case r.Kind == Known && r.Why == "":
		return r.Addr.String()
	case r.Kind == Known:
		return fmt.Sprintf("%s (%s: %s)", r.Addr, r.Origin, r.Why)
	case r.Why == "":
		return r.Kind.String()
	}
	return r.Kind.String() + ": " + r.Why
}

// At returns the addresses that are valid at a given time according to the State alone. A Reader also considers when it has read the State.
func (s State) At(now time.Time) (v4, v6 Reading) { return s.IPv4.at(IPv4, now), s.IPv6.at(IPv6, now) }

func (f Finding) at(family Family, now time.Time) Reading {
	unknown := func(format string, args ...any) Reading {
		return Reading{Why: fmt.Sprintf(format, args...)}
	}
	switch age := now.Sub(f.DetectedAt); {
	case f.Problem != "":
		return unknown("%s", f.Problem)
	case f.Status == "":
		return Reading{Kind: Absent, Origin: FromConfigMap}
	case !f.Addr.IsValid():
		return unknown("no %s address has been agreed on yet (%s)", family.displayName(), f.Status)
	case FamilyOf(f.Addr) != family:
		return unknown("%s is no %s address", f.Addr, family.displayName())
	case Public(f.Addr) != nil:
		return unknown("%s", Public(f.Addr))
	case age < -Skew:
		return unknown("%s was detected %s in the future: a clock is wrong", f.Addr, rounded(-age))
	case age > StaleAfter:
		return unknown("%s is stale: last confirmed %s ago (%s)", f.Addr, rounded(age), f.Status)
	}
	return Reading{Kind: Known, Addr: f.Addr, At: f.DetectedAt, Origin: FromConfigMap}
}

// rounded returns a duration without fractions of a second, for messages.
func rounded(d time.Duration) time.Duration { return d.Round(time.Second) }
