package corefile

import (
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
)

// rendered is the text of one of our blocks, as lines without line ends. The first line is the mark: a comment with sum, the
// checksum by which we recognize the block.
type rendered struct {
	sum   string
	lines []string
}

// cacheOptions returns the options of the cache plugin that this version of CoreDNS supports. It would not start with
// others.
//
// The upstreams define how long answers are cached, within limits. The minimum TTL is 1 s instead of the plugin's
// default of 5 s. It also applies to a TTL of 0, which the upstreams send while they are disconnected themselves, so
// that such answers are stored for serve_stale.
func cacheOptions(v Version) []string {
	if !v.AtLeast(Version{1, 2, 5}) {
		return formerCacheOptions(v)
	}
	afterDenial := formerCacheOptions(v)[1:] // only the first option, denial, has changed since earlier releases of corednsconfig
	// The numbers are the capacity, the maximum TTL and the minimum TTL.
	return append([]string{"success 9984 30 1", "denial 9984 5 1"}, afterDenial...)
}

// formerCacheOptions returns the options that earlier releases of corednsconfig wrote for this version of CoreDNS.
// Clusters have them until their block is updated.
func formerCacheOptions(v Version) []string {
	options := []string{"denial 9984 5"}
	if v.AtLeast(Version{1, 9, 4}) {
		options = append(options, "servfail 1s")
	}
	switch {
	case v.AtLeast(Version{1, 14, 4}):
		// Use the current answer if the central DNS responds within 200 ms, and otherwise a cached one of the last
		// hour.
		options = append(options, "serve_stale 1h verify 200ms")
	case v.AtLeast(Version{1, 9, 3}):
		// Without a timeout for the verification, an unreachable upstream would delay each query by 4 s. So the cached
		// answer is sent at once, and must be more recent. Earlier versions also support this, but corefile-migration
		// does not know their serve_stale, and kubeadm upgrade would fail.
		options = append(options, "serve_stale 10m immediate")
	}
	return options
}

// everyCacheOptions returns all options that our blocks can have, the newest first.
func everyCacheOptions() [][]string {
	var all [][]string
	for _, v := range []Version{{1, 14, 4}, {1, 9, 4}, {1, 9, 3}, {1, 2, 5}, {}} { // the versions at which the options change
		all = append(all, cacheOptions(v), formerCacheOptions(v))
	}
	return all
}

const nextOption = "next SERVFAIL REFUSED"

// render returns the block for a forwarding rule.
//
// It has no loop plugin, because that terminates the process if it finds a loop, and only tests the first zone.
// Upstreams are used in order, not in turn: they all are the same central DNS, and an unreachable one delays queries
// only until max_fails.
func render(f Forward, site Site) rendered {
	return renderWith(cacheOptions(site.Version), site.Version.AtLeast(Version{1, 11, 4}), f, site)
}

// renderWith is render with the choices that depend on the version.
//
// With hasNext, a forward plugin passes SERVFAIL and REFUSED on to another one, which has the remaining upstreams. The
// option failover would be shorter, but corefile-migration does not know it, and kubeadm upgrade would fail.
func renderWith(cache []string, hasNext bool, f Forward, site Site) rendered {
	var keys []Key
	var names []string
	for _, zone := range f.Zones {
		keys = append(keys, Key{Zone: zone, Port: site.Port, Transport: "dns"})
		names = append(names, zone+":"+strconv.Itoa(site.Port))
	}

	var content, indented []string // the same lines, for the checksum and for the file
	add := func(depth int, line string) {
		content = append(content, line)
		indented = append(indented, strings.Repeat("    ", depth)+line)
	}
	if len(site.Bind) > 0 {
		add(1, "bind "+Quote(site.Bind...))
	}
	add(1, "errors")
	if f.Log {
		add(1, "log")
	}
	add(1, "cache 30 {")
	for _, o := range cache {
		add(2, o)
	}
	add(1, "}")
	for remaining, isLast := f.Upstreams, false; !isLast; remaining = remaining[1:] {
		isLast = !hasNext || len(remaining) == 1
		add(1, "forward . "+upstreamText(remaining)+" {")
		add(2, "policy sequential")
		add(2, "max_fails 2")
		if !isLast {
			add(2, nextOption)
		}
		add(1, "}")
	}
	if site.Prometheus != "" {
		add(1, "prometheus "+Quote(site.Prometheus))
	}

	sum := fingerprint(keys, content)
	head := []string{markStart + sum + markEnd, strings.Join(names, " ") + " {"}
	return rendered{sum: sum, lines: slices.Concat(head, indented, []string{"}"})}
}

func upstreamText(upstreams []netip.AddrPort) string {
	words := make([]string, len(upstreams))
	for i, u := range upstreams {
		words[i] = u.String()
		if u.Port() == 53 {
			words[i] = u.Addr().String()
		}
	}
	return strings.Join(words, " ")
}

// isRendered reports whether a block is exactly what render returns for any forwarding rule, site and version. This
// recognizes our blocks after a migration that removes comments. Options that corefile-migration adds are ignored.
func isRendered(keys []Key, lines []string) bool {
	content := withoutMigrationLines(lines)
	f, site := inferSettings(keys, content)
	if len(f.Upstreams) == 0 {
		return false
	}

	// The version is unknown, so the block is rendered with each variant of the cache options that it contains.
	sum := fingerprint(keys, content)
	text := strings.Join(content, "\n")
	hasNext := slices.Contains(content, nextOption)
	return slices.ContainsFunc(everyCacheOptions(), func(cache []string) bool {
		return strings.Contains(text, strings.Join(cache, "\n")) && renderWith(cache, hasNext, f, site).sum == sum
	})
}

// withoutMigrationLines returns the lines of a block without those that corefile-migration adds.
func withoutMigrationLines(lines []string) (content []string) {
	openPlugin := "" // the plugin whose options are being read
	for _, line := range lines {
		words := strings.Fields(line)
		isAddedPlugin := openPlugin == "" && words[0] == "loop"
		isAddedOption := openPlugin == "forward" && words[0] == "max_concurrent"
		if isAddedPlugin || isAddedOption {
			continue
		}
		content = append(content, line)
		if words[len(words)-1] == "{" {
			openPlugin = words[0]
		} else if words[0] == "}" {
			openPlugin = ""
		}
	}
	return content
}

// inferSettings returns the rule and the site from which a block would have been rendered.
func inferSettings(keys []Key, lines []string) (f Forward, site Site) {
	for _, k := range keys {
		f.Zones = append(f.Zones, k.Zone)
		site.Port = k.Port
	}
	for _, line := range lines {
		words := strings.Fields(line)
		switch {
		case line == "log":
			f.Log = true
		case words[0] == "bind":
			site.Bind = words[1:]
		case words[0] == "prometheus":
			site.Prometheus = strings.Join(words[1:], " ")
		case words[0] == "forward" && f.Upstreams == nil: // the first one has all upstreams
			for _, text := range words {
				if u, err := parseUpstream(text); err == nil {
					f.Upstreams = append(f.Upstreams, u)
				}
			}
		}
	}
	return f, site
}

// parseUpstream parses an address of a forward directive: an IP address with an optional port.
func parseUpstream(text string) (netip.AddrPort, error) {
	if u, err := netip.ParseAddrPort(text); err == nil {
		return u, nil
	}
	addr, err := netip.ParseAddr(text)
	if err != nil {
		return netip.AddrPort{}, fmt.Errorf("upstream %q: must be an IP address, optionally with a port", text)
	}
	return netip.AddrPortFrom(addr, 53), nil
}
