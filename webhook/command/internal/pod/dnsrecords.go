package pod

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/spokedns/spokedns/webhook/view/zones"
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

// AddressRecords returns the DNSRecords that have published an address or a CNAME, by host, as far as the user may list them.
func (p *Pod) AddressRecords(ctx context.Context) map[string]string {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	records, _ := listAll[zoneObject](ctx, p.api, zonesGroup+"/dnsrecords", "") // many clusters lack the CRD
	byHost := map[string]string{}
	for _, r := range records {
		if zones.IsAddressOrCNAME(r.Spec.Type) && meta.IsStatusConditionTrue(r.Status.Conditions, "Ready") {
			byHost[strings.TrimSuffix(r.Status.FQDN, ".")] = "dnsrecord/" + r.Metadata.Namespace + "/" + r.Metadata.Name
		}
	}
	return byHost
}

// isFor reports whether a DNSRecord has a host, or may be meant for it while it has no zone.
func (o *zoneObject) isFor(host string) bool {
	if o.Status.FQDN != "" {
		return strings.TrimSuffix(o.Status.FQDN, ".") == host
	}
	// The name can be relative. With the dots, only whole labels match.
	return strings.HasPrefix(host+".", strings.TrimSuffix(o.Spec.Name, ".")+".")
}
