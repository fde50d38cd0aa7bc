package corefile

import (
	"cmp"
	"errors"
	"fmt"
)

// Reason is the kind of a fault. It can be the reason of a Kubernetes condition.
type Reason string

const (
	// Syntax: CoreDNS cannot parse the file, or its result cannot be predicted.
	Syntax Reason = "Syntax"
	// Import: CoreDNS cannot import a file or snippet.
	Import Reason = "Import"
	// Address: the address of a server block (zone, port, transport) is invalid.
	Address Reason = "Address"
	// Duplicate: a zone is served twice on one port, so CoreDNS does not start.
	Duplicate Reason = "Duplicate"
	// UserZone: a block that is not ours already serves a specified zone.
	UserZone Reason = "UserZone"
	// Altered: a block with our mark was changed, and its zones are no longer specified.
	Altered Reason = "Altered"
	// Port: our block has another port than the default block, and would receive no queries.
	Port Reason = "Port"
	// Bind: our block has other bind addresses than the default block, and would receive no queries.
	Bind Reason = "Bind"
	// Missing: a specified zone is in no block.
	Missing Reason = "Missing"
	// ClusterDomain: a specified zone overlaps with the cluster's own domain.
	ClusterDomain Reason = "ClusterDomain"
	// Zone: a specified zone is not a valid domain name, or is specified twice.
	Zone Reason = "Zone"
	// Upstream: an address is invalid as an upstream.
	Upstream Reason = "Upstream"
	// Loop: an upstream is this cluster's own DNS.
	Loop Reason = "Loop"
	// Shadow: a line no longer receives queries for some of its names.
	Shadow Reason = "Shadow"
	// Bypass: some queries for a specified zone do not reach its block.
	Bypass Reason = "Bypass"
	// NoDefault: there is no default block with the port and bind addresses that ours need.
	NoDefault Reason = "NoDefault"
	// Unproven: the edit might have changed other parts of the file. This is a bug in this package; nothing was
	// written.
	Unproven Reason = "Unproven"
)

// Fault is a mistake in a Corefile or in the forwarding rules.
type Fault struct {
	// File is the absolute path of the imported file with the mistake. Empty: the Corefile itself.
	File string
	// Line counts from 1. It is 0 without a position, for example if a specified zone is invalid.
	Line   int
	Reason Reason
	// Ours reports whether the fault is about a forwarding rule or one of our blocks, not about the rest of the
	// Corefile.
	Ours bool
	// Text describes the mistake, and what would be valid.
	Text string
}

// Error returns for example "Corefile:12: text", or "/path/file:12: text" for an imported file.
func (f *Fault) Error() string { return position(f.File, f.Line) + ": " + f.Text }

// position returns for example "Corefile:12", or "Corefile" without a line.
func position(file string, line int) string {
	file = cmp.Or(file, "Corefile")
	if line == 0 {
		return file
	}
	return fmt.Sprintf("%s:%d", file, line)
}

// Faults returns all faults that are joined in err. Other errors are ignored.
func Faults(err error) []*Fault {
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		var all []*Fault
		for _, e := range joined.Unwrap() {
			all = append(all, Faults(e)...)
		}
		return all
	}
	if fault, ok := errors.AsType[*Fault](err); ok {
		return []*Fault{fault}
	}
	return nil
}
