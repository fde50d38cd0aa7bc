package main

import (
	"context"
	"fmt"
	"strings"
)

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

func valueOf(name, value string) string {
	if typeOf(name) == "TXT" {
		return `"text ` + value + `"`
	}
	return "198.51.100." + value
}

func soa(zone, lastRefreshDigit string) string {
	return fmt.Sprintf("300 ns1.%s. hostmaster.example.net. 3600%s 600 604800 300", zone, lastRefreshDigit)
}

func zoneObject(zone, group, lastRefreshDigit string) string {
	return fmt.Sprintf(`
apiVersion: dns.spokedns.io/v1alpha1
kind: DNSZone
metadata: {name: %s, namespace: %s}
spec:
  zoneName: %[3]s
  ttl: 300
  soa: {primaryNS: ns1.%[3]s, adminEmail: hostmaster@example.net, refresh: 3600%[5]s, retry: 600, expire: 604800, negativeTTL: 300}
  nameServers: [{hostname: ns1.%[3]s, ipv4Addresses: [192.0.2.53]}]
  serverSelector: {matchLabels: {home: %[4]s}}
`, objectOf(zone, ""), namespace, zone, group, lastRefreshDigit)
}

// permanent is the name of a DNSRecord that every zone has.
const permanent = "keep0"

func (env *environment) makeZone(ctx context.Context, zone, group string) error {
	env.model.add(zone, group, content{
		zone + ". SOA":         soa(zone, "0"),
		zone + ". NS":          "300 ns1." + zone + ".",
		"ns1." + zone + ". A":  "300 192.0.2.53",
		keyOf(zone, permanent): "300 " + valueOf(permanent, "0"),
	})
	permanentRecord := record(zone, permanent, permanent, valueOf(permanent, "0"))
	return env.api.ApplyYAML(ctx, zoneObject(zone, group, "0")+"---"+permanentRecord)
}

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
`, objectOf(zone, object), namespace, objectOf(zone, ""), name, typ, strings.Join(quoted, ", "))
}

// crowd makes two objects request 120 values for a name, although BIND accepts only 100. If many is false, it returns to 60.
func (env *environment) crowd(ctx context.Context, e *expected, zone, name string, many bool) error {
	key := keyOf(zone, name)
	const valuesPerObject = 60
	const firstNumber = 100 // all numbers have three digits, so the values are sorted as in a transfer
	var valuesOfA, valuesOfB, published []string
	for i := range valuesPerObject {
		number := firstNumber + 2*i
		even, odd := valueOf(name, fmt.Sprint(number)), valueOf(name, fmt.Sprint(number+1))
		published = append(published, even)
		valuesOfA = append(valuesOfA, strings.Trim(even, `"`))
		valuesOfB = append(valuesOfB, strings.Trim(odd, `"`))
	}
	e.setDesired(key, "300 "+strings.Join(published, " | "))
	if !many {
		delete(e.ignored, key)
		return env.api.Delete(ctx, record(zone, name+"b", name))
	}
	e.ignored[key] = true
	if err := env.api.ApplyYAML(ctx, record(zone, name+"a", name, valuesOfA...)); err != nil {
		return err
	}
	return env.api.ApplyYAML(ctx, record(zone, name+"b", name, valuesOfB...))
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
