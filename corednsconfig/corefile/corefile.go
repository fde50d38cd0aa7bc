// Package corefile parses and edits Corefiles. It adds, changes and removes our own server blocks without changing any
// other byte, and finds mistakes before CoreDNS reads the file.
//
// The package has no I/O. Imported files, and the environment and flags of the CoreDNS process, are passed as a
// [Process].
//
// Its functions are called in this order:
//
//	file, err := corefile.Parse(src, process)       // the existing file
//	site, err := file.Site()                        // the port and addresses that our blocks need
//	next, err := corefile.Edit(src, want, site)     // the file with our blocks, or an error
//	err = corefile.Check(next, process, rules)      // find mistakes
//	file, err = corefile.Parse(next, process)
//	_, hash, err := file.Hash(site.Version)         // the hash that CoreDNS reports when it has loaded the file
package corefile

import "net/netip"

// Forward is a forwarding rule: CoreDNS sends queries for Zones to the Upstreams.
type Forward struct {
	// Zones are domain names, for example "openmcp.cluster". Upper case and a trailing dot are accepted.
	Zones []string
	// Upstreams are DNS servers. CoreDNS uses the first one that responds, in this order. From 1.11.4 on, it also
	// continues after SERVFAIL and REFUSED. Port 0 is 53.
	Upstreams []netip.AddrPort
	// Log makes CoreDNS log each of these queries.
	Log bool `json:",omitempty"` // omitted, so that stored rules without it do not change
}

// Site is the environment of our blocks: settings that they need to have in common with the surrounding Corefile, and
// the version of CoreDNS. A block with another port or bind address is valid, but receives no queries.
type Site struct {
	// Port of the default block, for example 53, 8053 (Gardener) or 5353 (OpenShift).
	Port int
	// Bind has the arguments of the default block's bind plugin, unchanged. Empty: it has no bind plugin.
	Bind []string
	// Prometheus is the address of the default block's prometheus plugin, unchanged, for example ":9153". Our blocks
	// have it too, so that the metric coredns_plugin_enabled{name="forward",zone="…"} shows that they are loaded.
	// Empty: the default block has no such plugin.
	Prometheus string
	// Version of the CoreDNS that reads the file. It is not in the Corefile, so the caller gets it from the image.
	// Blocks only have options that this version supports. The zero Version means unknown: then they only have options
	// that all versions support.
	Version Version
}

// Process is the part of a CoreDNS process that affects the meaning of its Corefile. The zero Process is a CoreDNS on
// port 53 with /etc/coredns/Corefile, whose imported files and environment are unknown.
type Process struct {
	// Path is the absolute path of the Corefile, as in the flag -conf. Imports are relative to its directory. Empty:
	// /etc/coredns/Corefile.
	Path string
	// Port is the value of the flag -dns.port. 0: 53.
	Port int
	// Imports are the files that can be imported, by absolute path. Nil: unknown, and imports of files are ignored.
	// Otherwise the import of a missing file, without wildcard, is an error, as in CoreDNS.
	Imports map[string][]byte
	// Env has the environment variables for references such as {$POD_IP}. Nil: unknown, and references are not
	// replaced. Otherwise missing variables are empty, as in CoreDNS.
	Env map[string]string
}
