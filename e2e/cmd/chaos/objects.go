package main

import (
	"context"
	"fmt"
	"strings"
)

// zoneItself is the name for which objectOf returns the DNSZone.
const zoneItself = ""

// objectOf returns the name of the Kubernetes object for a name in a zone.
func objectOf(zone, name string) string {
	return strings.Trim(name+"-"+strings.ReplaceAll(zone, ".", "-"), "-")
}

// typeOf returns the type of a DNSRecord. Names that end in an odd number have type TXT, the others A.
func typeOf(name string) string {
	lastDigit := name[len(name)-1:]
	if strings.ContainsAny(lastDigit, "13579") {
		return "TXT"
	}
	return "A"
}

// keyOf returns the key of a DNSRecord's RRset.
func keyOf(zone, name string) string {
	return name + "." + zone + ". " + typeOf(name)
}

// valueOf turns a number into a value for the name's type, as a zone transfer shows it.
func valueOf(name, number string) string {
	if typeOf(name) == "TXT" {
		return `"text ` + number + `"`
	}
	return "198.51.100." + number
}

// specValueOf is like valueOf, but without the quotes of a TXT value, as in the spec of a DNSRecord.
func specValueOf(name, number string) string { return strings.Trim(valueOf(name, number), `"`) }

// initialRefresh is the SOA refresh of a new zone, in seconds.
const initialRefresh = "36000"

// soa returns the TTL and the value of the SOA record that results from zoneObject, without the serial.
func soa(zone, refresh string) string {
	return fmt.Sprintf("300 ns1.%s. hostmaster.example.net. %s 600 604800 300", zone, refresh)
}

// zoneObject returns the manifest of a DNSZone that selects the servers of a group.
func zoneObject(zone, group, refresh string) string {
	return fmt.Sprintf(`
apiVersion: dns.spokedns.io/v1alpha1
kind: DNSZone
metadata: {name: %s, namespace: %s}
spec:
  zoneName: %[3]s
  ttl: 300
  soa: {primaryNS: ns1.%[3]s, adminEmail: hostmaster@example.net, refresh: %[5]s, retry: 600, expire: 604800, negativeTTL: 300}
  nameServers: [{hostname: ns1.%[3]s, ipv4Addresses: [192.0.2.53]}]
  serverSelector: {matchLabels: {home: %[4]s}}
`, objectOf(zone, zoneItself), namespace, zone, group, refresh)
}

// permanent is the name of a DNSRecord that every zone has.
const permanent = "keep0"

// makeZone creates a zone with its permanent record, both in the model and in the cluster.
func (env *environment) makeZone(ctx context.Context, zone, group string) error {
	env.model.add(zone, group, content{
		zone + ". SOA":         soa(zone, initialRefresh),
		zone + ". NS":          "300 ns1." + zone + ".",
		"ns1." + zone + ". A":  "300 192.0.2.53",
		keyOf(zone, permanent): "300 " + valueOf(permanent, "0"),
	})
	permanentRecord := record(zone, permanent, permanent, valueOf(permanent, "0"))
	return env.api.ApplyYAML(ctx, zoneObject(zone, group, initialRefresh)+"---"+permanentRecord)
}

// record returns the manifest of a DNSRecord for a name. object distinguishes several DNSRecords for the same name.
func record(zone, object, name string, values ...string) string {
	typ := typeOf(name)
	var quoted []string
	for _, v := range values {
		quoted = append(quoted, fmt.Sprintf("%q", v))
	}
	return fmt.Sprintf(`
apiVersion: dns.spokedns.io/v1alpha1
kind: DNSRecord
metadata: {name: %s, namespace: %s}
spec: {zone: {name: %s}, name: %q, type: %s, values: [%s]}
`, objectOf(zone, object), namespace, objectOf(zone, zoneItself), name, typ, strings.Join(quoted, ", "))
}

// The two DNSRecords of a crowded name have the even and the odd numbers from here on. All numbers have three digits, so the values are
// sorted as in a transfer.
const firstEven, firstOdd = 100, 101

// crowd makes two DNSRecords request 60 values each for a name, although BIND accepts only 100. The RRset is not compared until uncrowd.
func (env *environment) crowd(ctx context.Context, e *expected, zone, name string) error {
	key := keyOf(zone, name)
	e.setDesired(key, uncrowdedRRset(name))
	e.ignored[key] = true

	even := record(zone, name+"a", name, crowdValues(name, firstEven, specValueOf)...)
	odd := record(zone, name+"b", name, crowdValues(name, firstOdd, specValueOf)...)
	if err := env.api.ApplyYAML(ctx, even); err != nil {
		return err
	}
	return env.api.ApplyYAML(ctx, odd)
}

// uncrowd deletes the DNSRecord with the odd numbers, after which the even ones must be published.
func (env *environment) uncrowd(ctx context.Context, e *expected, zone, name string) error {
	key := keyOf(zone, name)
	e.setDesired(key, uncrowdedRRset(name))
	delete(e.ignored, key)
	return env.deleteRecord(ctx, zone, name+"b", name)
}

// uncrowdedRRset returns the TTL and the values of the even numbers, in the format of the model.
func uncrowdedRRset(name string) string {
	return "300 " + strings.Join(crowdValues(name, firstEven, valueOf), " | ")
}

// crowdValues returns the values for the 60 numbers first, first+2, and so on.
func crowdValues(name string, first int, format func(name, number string) string) []string {
	values := make([]string, 60)
	for i := range values {
		values[i] = format(name, fmt.Sprint(first+2*i))
	}
	return values
}

// publishedFor returns the A record and the ownership record that external-dns writes for an Ingress.
func publishedFor(zone, name, value string) content {
	return content{
		name + "." + zone + ". A": "60 10.1.0." + value,
		"_owner-a." + name + "." + zone + ". TXT": fmt.Sprintf(
			`60 "heritage=external-dns,external-dns/owner=e2e,external-dns/resource=ingress/%s/%s"`, namespace, objectOf(zone, name)),
	}
}

func ingress(zone, name, value string) string {
	return fmt.Sprintf(`
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: %s, namespace: %s}
spec: {rules: [{host: %s.%s, http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: x, port: {number: 80}}}}]}}]}
status: {loadBalancer: {ingress: [{ip: 10.1.0.%s}]}}
`, objectOf(zone, name), namespace, name, zone, value)
}
