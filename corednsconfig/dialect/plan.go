package dialect

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"slices"

	"github.com/spokedns/spokedns/corednsconfig/corefile"
)

// target is an object that configures which zones a DNS server has.
type target interface {
	plan(want []corefile.Forward) (targetChange, error)
	// serves reports whether the pods' configuration contains the zone.
	serves(zone string) bool
	// forwarded returns the zones that we have written to the object.
	forwarded() []string
	rights() []Right
}

// targetChange is the change to one target.
type targetChange struct {
	edits       []Edit
	candidate   *Candidate
	isNodeLocal bool // the target is the cache on the nodes, and not the cluster DNS
	owners      []Owner
	findings
}

// findings are the messages of a [Change]. Doubts are errors in the existing text that do not prevent the change.
type findings struct{ warnings, doubts []string }

// Plan returns the edits after which the cluster forwards exactly the zones in want. Without any, all our changes are
// removed, and the rest of the text is restored byte by byte. Plan is pure. Its result has passed [corefile.Check]; errors
// in existing text that the DNS server may tolerate are doubts. An error joins one *[corefile.Fault] for each finding, and
// then nothing may be written.
func (d *Dialect) Plan(want []corefile.Forward) (Change, error) {
	c := Change{Warnings: slices.Clone(d.warnings)}
	var failed []error
	for _, t := range d.targets {
		p, err := t.plan(want)
		if err != nil {
			failed = append(failed, err)
			continue
		}
		c.Edits = append(c.Edits, p.edits...)
		c.Foreign = append(c.Foreign, p.owners...)
		c.Warnings = append(c.Warnings, p.warnings...)
		c.Doubts = append(c.Doubts, p.doubts...)
		if p.isNodeLocal {
			c.NodeLocal = p.candidate
		} else {
			c.Cluster = p.candidate
		}
	}
	if len(failed) > 0 {
		return Change{}, errors.Join(failed...)
	}
	return c, nil
}

// Pending returns the zones in want that the pods' configuration does not contain yet, for example because an operator or
// chart must render it first. Repeat Read and Detect before the next call.
func (d *Dialect) Pending(want []corefile.Forward) []string {
	normalized, err := corefile.Settle(want)
	if err != nil { // Plan reports invalid rules
		normalized = want
	}
	var pending []string
	for _, f := range normalized {
		for _, zone := range f.Zones {
			if slices.ContainsFunc(d.targets, func(t target) bool { return !t.serves(zone) }) {
				pending = append(pending, zone)
			}
		}
	}
	return pending
}

// Forwarded returns the zones that corednsconfig has added to the cluster's configuration, sorted.
func (d *Dialect) Forwarded() []string {
	var zones []string
	for _, t := range d.targets {
		zones = append(zones, t.forwarded()...)
	}
	slices.Sort(zones)
	return slices.Compact(zones)
}

// ourZones returns the zones of our blocks in a text. An invalid text has none; Plan reports its error.
func ourZones(text []byte, site corefile.Site) (zones []string) {
	f, err := corefile.Parse(text, corefile.Process{Port: site.Port})
	if err != nil {
		return nil
	}
	for _, b := range f.Blocks() {
		wasWrittenByUs := b.Ours || b.Altered // an altered block has our mark, but was edited since
		if !wasWrittenByUs {
			continue
		}
		for _, k := range b.Keys {
			zones = append(zones, k.Zone)
		}
	}
	return zones
}

// servesZone reports whether the Corefile has the zone on the server's own port.
func (s *Server) servesZone(zone string) bool {
	return slices.ContainsFunc(s.file.Blocks(), func(b corefile.Block) bool {
		return slices.Contains(b.Keys, corefile.Key{Zone: zone, Port: s.Site.Port, Transport: "dns"})
	})
}

// upstreamText returns an upstream without the port if that is 53.
func upstreamText(u netip.AddrPort) string {
	if u.Port() == 53 {
		return u.Addr().String()
	}
	return u.String()
}

// checkCorefile checks a future Corefile. Errors in the text of others never prevent the removal of our blocks.
func (d *Dialect) checkCorefile(text []byte, p corefile.Process, want []corefile.Forward, site corefile.Site) (findings, error) {
	rules := corefile.Rules{Want: want, Site: site, ClusterDNS: d.loopAddresses(), ClusterDomain: d.ClusterDomain}
	err := corefile.Check(text, p, rules)
	faults := corefile.Faults(err)
	if err != nil && len(faults) == 0 { // the check itself has failed
		return findings{}, err
	}

	onlyRemoves := len(want) == 0
	var result findings
	var errs []error
	for _, f := range faults {
		if onlyRemoves {
			result.doubts = append(result.doubts, f.Error())
		} else {
			errs = append(errs, f)
		}
	}
	for _, f := range corefile.Shadowed(text, p, want) {
		result.warnings = append(result.warnings, f.Error())
	}
	return result, errors.Join(errs...)
}

// loopAddresses returns the addresses of the cluster's own DNS and of its pods. Forwarding to one of them would be a loop.
func (d *Dialect) loopAddresses() []netip.Addr {
	all := slices.Clone(d.DNSIPs)
	for _, pod := range d.Cluster.Pods {
		if pod.Spec.HostNetwork { // its addresses belong to the node
			continue
		}
		for _, ip := range pod.Status.PodIPs {
			if address, err := netip.ParseAddr(ip.IP); err == nil {
				all = append(all, address)
			}
		}
	}
	return all
}

// withoutLog returns forwarding rules without query logs, for objects that have no setting for them.
func withoutLog(want []corefile.Forward, ref Ref) (plain []corefile.Forward, warnings []string) {
	plain = slices.Clone(want)
	for i, f := range want {
		if f.Log {
			plain[i].Log = false
			warnings = []string{fmt.Sprintf("queries are not logged, because %s has no setting for that", ref)}
		}
	}
	return plain, warnings
}

// inFile adds the file's name to faults that have none.
func inFile(err error, name string) error {
	faults := corefile.Faults(err)
	if len(faults) == 0 {
		return fmt.Errorf("%s: %w", name, err)
	}
	named := make([]error, len(faults))
	for i, f := range faults {
		f := *f
		f.File = cmp.Or(f.File, name)
		named[i] = &f
	}
	return errors.Join(named...)
}
