package pod

import (
	"cmp"
	"context"
	"fmt"
	"strings"
)

// DNSRecords describes the DNSRecords of a host, as far as the user may list them. The webhook does not read these objects.
func (p *Pod) DNSRecords(ctx context.Context, host string) (all []string) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	records, _ := listAll[zoneObject](ctx, p.api, zonesGroup+"/dnsrecords", "") // many clusters lack the CRD
	for _, r := range records {
		if r.isFor(strings.ToLower(host)) {
			all = append(all, fmt.Sprintf("dnsrecord/%s/%s (%s %.200q, zone %q) %s",
				r.Metadata.Namespace, r.Metadata.Name, r.Spec.Type, r.Spec.Values, r.Status.Zone, cmp.Or(r.trouble(), "is ready")))
		}
	}
	return all
}

// isFor reports whether a DNSRecord has a host, or may be meant for it while it has no zone.
func (o *zoneObject) isFor(host string) bool {
	if o.Status.FQDN != "" {
		return strings.TrimSuffix(o.Status.FQDN, ".") == host
	}
	// The name can be relative. With the dots, only whole labels match.
	return strings.HasPrefix(host+".", strings.TrimSuffix(o.Spec.Name, ".")+".")
}
