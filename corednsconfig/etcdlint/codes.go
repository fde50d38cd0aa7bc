package etcdlint

import (
	"fmt"
	"maps"
	"slices"
)

// Severity is the severity of a finding.
type Severity int

// The severities.
const (
	Note    Severity = iota + 1 // CoreDNS answers with the key, but not as its author may expect
	Warning                     // CoreDNS answers with the key, but with a side effect
	Error                       // CoreDNS does not answer with the key, or its answer is wrong
)

// String returns the severity in lower case.
func (s Severity) String() string {
	switch s {
	case Note:
		return "note"
	case Warning:
		return "warning"
	case Error:
		return "error"
	}
	return fmt.Sprintf("severity %d", int(s))
}

// MarshalText implements encoding.TextMarshaler.
func (s Severity) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (s *Severity) UnmarshalText(text []byte) error {
	for _, known := range []Severity{Note, Warning, Error} {
		if string(text) == known.String() {
			*s = known
			return nil
		}
	}
	return fmt.Errorf("severity is %q: must be note, warning or error", text)
}

// Code identifies a kind of finding.
type Code string

// The codes.
const (
	Malformed    Code = "malformed"
	UpperCase    Code = "upper-case"
	Wildcard     Code = "wildcard-label"
	NoName       Code = "no-name"
	Outside      Code = "outside"
	Hidden       Code = "hidden"
	Pointer      Code = "ptr-not-exact"
	NameServer   Code = "ns-not-address"
	Host         Code = "host"
	HostAndText  Code = "host-and-text"
	NameAndText  Code = "name-and-text"
	NoApex       Code = "missing-apex"
	Below        Code = "answers-below"
	AliasBeside  Code = "alias-beside-address"
	Leased       Code = "leased"
	NoNameServer Code = "missing-ns"
	SlowApex     Code = "slow-apex"
	Empty        Code = "empty"
	NoTTL        Code = "no-ttl"
)

// meaning describes a code for users.
type meaning struct {
	severity       Severity
	effect, remedy string
}

func meanings() map[Code]meaning {
	return map[Code]meaning{
		Malformed: {
			Error, "it cannot read the value, and answers SERVFAIL for the name and for every name above it, up to the zone's own",
			"write the value as JSON with host, text and group as strings, port, priority, weight, ttl and targetstrip as " +
				"numbers, mail as true or false; or delete the key",
		},
		UpperCase: {
			Error, "it looks for names in lower case only, so the key is never found",
			"write the key in lower case",
		},
		Wildcard: {
			Error, "it interprets * and any in a query as all names below, and never answers a name with a key that has such a label",
			"write a wildcard with the label _wildcard, as the central DNS does; or give the name another label",
		},
		NoName: {
			Error, "this key cannot be queried, because its labels are no valid domain name",
			"delete the key, or move it to the path of a name",
		},
		Outside: {
			Error, "it does not answer for names outside its zones",
			"add --zone if CoreDNS serves the zone; otherwise add it to the Corefile, or delete the key",
		},
		Hidden: {
			Error, "it looks for keys below the path first, and at the path itself only when there are none: this key is not in any answer",
			"move the record to a key below its name's path, for example by appending /1",
		},
		Pointer: {
			Error, "it looks for PTR records at the exact path of the address, and answers NXDOMAIN",
			"move the record to the path of the address itself, without anything after it",
		},
		NameServer: {
			Error, "it answers SERVFAIL to queries for the zone's name servers: their hosts have to be addresses",
			"write an address as host",
		},
		Host: {
			Error, "it interprets a host that is not an address as a name, and answers with an alias that does not resolve",
			"write an address without port or scheme, or a host name",
		},
		HostAndText: {
			Warning, "it answers with the address; the text is never returned",
			"give the text a key of its own; external-dns's CoreDNS provider writes its ownership so, which is harmless beside an address",
		},
		NameAndText: {
			Error, "it answers with the text; the host, which is a name, is never returned: the alias, mail or service record is missing",
			"give the text a key of its own; external-dns's CoreDNS provider writes aliases so, and the webhook corrects those that it takes over",
		},
		NoApex: {
			Error, "it answers a query for an address of the zone's own name with those of all names in it",
			"write the zone's addresses below this path; when it has none, write a placeholder key, as the central DNS does",
		},
		Below: {
			Warning, "it answers the name with the records of names below it too, unless they are of another group",
			"give every record the name as its group, as the webhook does; it corrects records that it takes over",
		},
		AliasBeside: {
			Warning, "it answers with the alias and the address together, which resolvers are free to refuse (RFC 2181 §10.1)",
			"delete one of the two",
		},
		Leased: {
			Warning, "it requests the lease from etcd for every response, without a timeout, lowers the TTL to the rest of the " +
				"lease, and the record is deleted when the lease expires",
			"write the key without a lease, unless its writer renews it",
		},
		NoNameServer: {
			Warning, "it answers NXDOMAIN to queries for the zone's name servers, and some resolvers then treat the whole zone as missing",
			"write the addresses of the name servers below this path",
		},
		SlowApex: {
			Note, "it answers queries for an address of the zone's own name correctly, but reads the whole zone for each",
			"write a placeholder key below this path, as the central DNS does",
		},
		Empty: {
			Note, "it returns no record, because the value has neither host nor text, but the name exists",
			"delete the key unless the name should exist",
		},
		NoTTL: {
			Note, "it answers with a TTL of 300",
			"write the TTL, in seconds",
		},
	}
}

// Codes returns all codes, sorted.
func Codes() []Code { return slices.Sorted(maps.Keys(meanings())) }

// Severity returns the severity of all findings with this code.
func (c Code) Severity() Severity { return meanings()[c].severity }
