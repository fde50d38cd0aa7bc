package cli

import (
	"fmt"
	"html"
	"net/http"
	"slices"
	"strings"
	"testing"
)

// startWithoutEndpoints starts a webhook to which external-dns has reported nothing.
func startWithoutEndpoints(t *testing.T, args ...string) (pages string) {
	t.Helper()
	const mediaType = "application/external.dns.webhook+json;version=1"
	r := start(t, args...)
	eventually(t, "a synchronization", func() bool {
		for _, call := range [][2]string{{http.MethodGet, "/records"}, {http.MethodPost, "/adjustendpoints"}} {
			req, _ := http.NewRequest(call[0], "http://"+r.protocol+call[1], strings.NewReader("[]"))
			req.Header = http.Header{"Accept": {mediaType}, "Content-Type": {mediaType}}
			if status, _ := send(t, req); status != http.StatusOK {
				return false
			}
		}
		_, names := get(t, "http://"+r.operations+"/names")
		return !strings.Contains(names, "has not synchronized")
	})
	return "http://" + r.operations
}

// unusedResolver keeps doctor from reading /etc/resolv.conf. It sends no query for an internal view.
const unusedResolver = "--resolver=127.0.0.1:0"

func internalViewWith(settings string) string {
	return strings.Replace(viewWith(settings), "public", "internal", 1)
}

func outputOf(t *testing.T, args ...string) string {
	t.Helper()
	return fmt.Sprintln(runCommand(t, args...))
}

// linesAbout returns the lines about an object in the output of list.
func linesAbout(list, object string) string {
	isOther := func(line string) bool { return !strings.Contains(line, object+" ") }
	return strings.Join(slices.DeleteFunc(strings.Split(list, "\n"), isOther), "\n")
}

func TestAllCommandsGiveTheSameReason(t *testing.T) {
	const (
		rule     = "rules: [{host: HOST}]"
		balancer = "type: LoadBalancer"
		route    = "hostnames: [HOST], parentRefs: [{namespace: net, name: edge}]"
	)
	// The object a/NAME is meant to get NAME.example.org, for which HOST stands.
	causes := []struct{ name, kind, annotations, spec, reason string }{
		{"filter", "Ingress", "skip: a", rule, "--annotation-filter excludes it"},
		{"optout", "Ingress", "dns/controller: other", rule, `controller is "other": external-dns ignores the object`},
		{"controller", "HTTPRoute", "dns/controller: external-dns", route, `controller is "external-dns": external-dns ignores`},
		{"source", "Ingress", "dns/ingress-hostname-source: annotation-only", rule, "that leaves the object without a host name"},
		{
			"spec", "Ingress", "dns/ingress-hostname-source: annotation-only, dns/hostname: a.example.org", rule,
			"external-dns ignores the host names in its spec",
		},
		{
			"defined", "Ingress", "dns/ingress-hostname-source: defined-hosts-only, dns/hostname: HOST", "rules: [{host: b.example.org}]",
			"external-dns ignores its annotation hostname",
		},
		{"short", "Service", "dns/hostname: short", balancer, `is "short": must be complete host names`},
		{"url", "Service", "dns/hostname: 'https://HOST'", balancer, `is "https://url.example.org": must be complete host names`},
		{"key", "Service", "dns/hostnames: HOST, dns/access: all", balancer, "hostnames is ignored: it must be"},
		{
			"prefix", "Service", "dns/hostname: c.example.org, external-dns.alpha.kubernetes.io/hostname: HOST", balancer,
			"is ignored, because this external-dns reads external-dns.kubernetes.io/hostname",
		},
		{"gateway", "HTTPRoute", noAnnotations, route, "no Gateway accepts it: Gateway net/edge allows no routes from namespace a"},
		{"mesh", "HTTPRoute", noAnnotations, "hostnames: [HOST]", "it names no Gateway"},
		{"srv", "DNSEndpoint", noAnnotations, "endpoints: [{dnsName: HOST, recordType: SRV, targets: [1 1 1 a.test]}]", "the final dot"},
		{"rule", "Ingress", "exposure: public", rule, "the rules read the annotation exposrue, which no object has"},
	}
	manifests := edgeGateway()
	for _, c := range causes {
		manifests += strings.ReplaceAll(objectOf(c.kind+"/a/"+c.name, c.annotations, c.spec), "HOST", c.name+".example.org")
	}
	config := "--config=" + configFile(t, internalViewWith("rules: [{match: {annotations: {exposrue: public}}, action: keep}]")+
		"externalDNSFilters: {annotationFilter: '!skip', annotationPrefixes: [external-dns.kubernetes.io/]}\n"+
		"kubernetes: {kinds: [ingress, service, httproute, crd]}\n")
	cluster := "--kubeconfig=" + clusterOf(t, manifests)
	pages := startWithoutEndpoints(t, config, cluster)
	plan := outputOf(t, "plan", config, cluster, "--all", "--", "--managed-record-types=A", "--managed-record-types=SRV")
	doctor := outputOf(t, "doctor", config, cluster, "--url="+pages, unusedResolver)
	list := outputOf(t, "list", "-o", "wide", "--url="+pages)

	for _, c := range causes {
		host := c.name + ".example.org"
		_, webPage := get(t, pages+"/name/"+host)
		ofHost := outputOf(t, "explain", host, "--url="+pages)
		if isMissing := c.name != "rule"; isMissing {
			ofHost, _, _ = strings.Cut(ofHost, "\n") // the first line has the cause
		}
		for command, output := range map[string]string{
			"explain HOST":   ofHost,
			"explain OBJECT": outputOf(t, "explain", c.kind+"/a/"+c.name, "--url="+pages),
			"the web page":   html.UnescapeString(webPage),
			"list":           linesAbout(list, strings.ToLower(c.kind)+"/"+c.name),
			"plan":           plan,
			"doctor":         doctor,
		} {
			if !strings.Contains(output, c.reason) || strings.Contains(output, "source may be missing") {
				t.Errorf("%s: %s must say %q, and not guess:\n%s", c.name, command, c.reason, output)
			}
		}
		if strings.Count(doctor, c.reason) > 1 {
			t.Errorf("%s: doctor has several lines:\n%s", c.name, doctor)
		}
	}
}

func TestOnlyTheTextOfDoctorOmitsWarnings(t *testing.T) {
	var manifests string
	for i := range 20 {
		manifests += ingressOf(fmt.Sprint("a/www", i), fmt.Sprint("dns/ttl: soon", i), "nginx")
	}
	config, cluster := "--config="+configFile(t, internalViewWith(defaultSettings)), "--kubeconfig="+clusterOf(t, manifests)
	for format, want := range map[string]int{"text": 15, "json": 20} {
		output := outputOf(t, "doctor", config, cluster, unusedResolver, "--output="+format)
		if strings.Count(output, "ttl is") != want || strings.Contains(output, "--output=json shows all") != (format == "text") {
			t.Errorf("want %d warnings:\n%s", want, output)
		}
	}
}

func TestExplainNamesAnObjectThatRequestsNoAddress(t *testing.T) {
	object := objectOf("DNSEndpoint/a/b", noAnnotations, "endpoints: [{dnsName: b.example.org, recordType: TXT, targets: [a]}]")
	pages := startWithoutEndpoints(t, "--config="+configFile(t, internalViewWith(defaultSettings)), "--kubeconfig="+clusterOf(t, object))
	if output := outputOf(t, "explain", "b.example.org", "--url="+pages); !strings.Contains(output, "crd/a/b requests the name, but") {
		t.Error(output)
	}
}
