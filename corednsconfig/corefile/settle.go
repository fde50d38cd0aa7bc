package corefile

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
)

// maxUpstreams is the limit of CoreDNS's forward plugin.
const maxUpstreams = 15

// Settle normalizes forwarding rules: names are canonical, and rules with equal upstreams and logging are merged and
// sorted. The error joins a *Fault for each invalid rule.
func Settle(want []Forward) ([]Forward, error) {
	var faults []error
	refuse := func(r Reason, format string, args ...any) {
		faults = append(faults, &Fault{Reason: r, Ours: true, Text: fmt.Sprintf(format, args...)})
	}

	var settled []Forward
	seen := map[string]bool{}
	for _, f := range want {
		upstreams, err := settleUpstreams(f)
		if err != nil {
			refuse(Upstream, "zones %s: %v", strings.Join(f.Zones, " "), err)
		}
		if len(f.Zones) == 0 {
			refuse(Zone, "a forwarding rule to %s has no zone", upstreamText(f.Upstreams))
		}

		i := slices.IndexFunc(settled, func(s Forward) bool { return s.Log == f.Log && slices.Equal(s.Upstreams, upstreams) })
		if i < 0 {
			i = len(settled)
			settled = append(settled, Forward{Upstreams: upstreams, Log: f.Log})
		}
		for _, zone := range f.Zones {
			zone = strings.ToLower(strings.TrimSuffix(zone, "."))
			if err := checkName(zone); err != nil {
				refuse(Zone, "%v", err)
				continue
			}
			if seen[zone] {
				refuse(Zone, "zone %q is specified twice: a zone must have one list of upstreams", zone)
				continue
			}
			seen[zone] = true
			settled[i].Zones = append(settled[i].Zones, zone)
		}
	}
	if len(faults) > 0 {
		return nil, errors.Join(faults...)
	}

	for i := range settled {
		slices.Sort(settled[i].Zones)
	}
	slices.SortFunc(settled, func(a, b Forward) int { return cmp.Compare(a.Zones[0], b.Zones[0]) })
	return settled, nil
}

func settleUpstreams(f Forward) ([]netip.AddrPort, error) {
	broadcast := netip.AddrFrom4([4]byte{255, 255, 255, 255})
	var settled []netip.AddrPort
	for _, u := range f.Upstreams {
		addr := u.Addr().Unmap()
		switch {
		case !addr.IsValid() || addr.IsUnspecified() || addr.IsMulticast() || addr == broadcast:
			return nil, fmt.Errorf("upstream %s: must be the address of one DNS server", u)
		case addr.Zone() != "":
			return nil, fmt.Errorf("upstream %s: must not have an interface, which differs in every pod", u)
		}
		u = netip.AddrPortFrom(addr, cmp.Or(u.Port(), 53))
		if !slices.Contains(settled, u) {
			settled = append(settled, u)
		}
	}
	if len(settled) == 0 {
		return nil, errors.New("no upstream: there must be the address of at least one DNS server")
	}
	if len(settled) > maxUpstreams {
		return nil, fmt.Errorf("%d upstreams: CoreDNS supports at most %d", len(settled), maxUpstreams)
	}
	return settled, nil
}

// checkName returns an error if the zone cannot be forwarded. Valid are host names (RFC 1123 §2.1), also with
// underscores.
func checkName(zone string) error {
	if zone == "" {
		return errors.New(`zone ".": must be a domain name such as openmcp.cluster. Cluster DNS sends all other names to the DNS servers of ` +
			"its nodes: to use your own, set them for the nodes' network, or in their resolv.conf")
	}
	if len(zone) > 253 {
		return fmt.Errorf("zone %q: longer than 253 characters", zone)
	}
	for label := range strings.SplitSeq(zone, ".") {
		if !isLabel(label) {
			return fmt.Errorf("zone %q: must be a domain name such as openmcp.cluster", zone)
		}
	}
	if zone == "arpa" || zone == "in-addr.arpa" || zone == "ip6.arpa" {
		return fmt.Errorf("zone %q: contains the reverse names of every network, including the cluster's own", zone)
	}
	return nil
}

func isLabel(label string) bool {
	if label == "" || len(label) > 63 {
		return false
	}
	if strings.HasPrefix(label, "-") || strings.HasSuffix(label, "-") {
		return false
	}
	return strings.Trim(label, "abcdefghijklmnopqrstuvwxyz0123456789-_") == ""
}

// overlap returns how a zone and the cluster's domain overlap, or "".
func overlap(zone, domain string) string {
	switch {
	case domain == "":
		return ""
	case zone == domain:
		return "is the cluster's own domain"
	case strings.HasSuffix(zone, "."+domain):
		return fmt.Sprintf("is below the cluster's own domain %s", domain)
	case strings.HasSuffix(domain, "."+zone):
		return fmt.Sprintf("contains the cluster's own domain %s", domain)
	}
	return ""
}
