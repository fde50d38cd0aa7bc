package move_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/e2e/stack"
)

// intendedDifferences returns the situations in which spokedns differs from external-dns, and how the generator avoids each one.
func intendedDifferences() map[string]string {
	return map[string]string{
		"a name that the provider fails to write":       "all annotations are valid, and the provider coredns gets no IPv6 addresses",
		"a record whose object has no TTL":              "the annotation ttl is never removed, and --rfc2136-min-ttl is always set",
		"several namespaces for one name":               "the release gets the values in likeExternalDNS",
		"solvers, and wildcards under `tls`":            "the same",
		"several objects for one name":                  "they have the same kind and settings, and request CNAMEs or different set identifiers",
		"a zone's own name without an ownership record": "it is only requested with a suitable prefix, or with an old ownership record",
		"nested private zones in Route 53":              "the child zone is only private if its parent is not",
		"a wildcard or a group in etcd":                 "neither is generated for the provider coredns",
		"an alias in Route 53":                          "ownership records are not compared",
	}
}

func TestTheManualHasTheIntendedDifferences(t *testing.T) {
	path := filepath.Join(stack.Root(), "docs", "migrate", "external-dns.md")
	manual := string(must(os.ReadFile(path))(t))
	_, table, _ := strings.Cut(manual, "| situation | external-dns | spokedns |\n|---|---|---|\n")
	table, _, _ = strings.Cut(table, "\n\n")
	undocumented := intendedDifferences()
	for row := range strings.Lines(table) {
		firstCell := strings.Split(row, "|")[1]
		situation := strings.TrimSpace(firstCell)
		if _, isKnown := undocumented[situation]; !isKnown {
			t.Errorf("the test lacks %q", situation)
		}
		delete(undocumented, situation)
	}
	if len(undocumented) > 0 {
		t.Errorf("docs/migrate/external-dns.md lacks %v", undocumented)
	}
}

// notGenerated returns the flags of external-dns that no scenario has, by the reason. A final * stands for all flags of a provider.
func notGenerated() map[string]string {
	return map[string]string{
		"it has no effect on records": "help version log-format log-level metrics-address events-emit listen-endpoint-events request-timeout " +
			"kube-api-request-timeout kube-api-qps kube-api-burst aws-api-retries azure-maxretries-count aws-batch-change-size " +
			"aws-batch-change-size-bytes aws-batch-change-size-values google-batch-change-size rfc2136-batch-change-size batch-change-size " +
			"cloudflare-dns-records-per-page rfc2136-axfr",
		"it only selects credentials, which the tests of convert cover": "aws-profile aws-assume-role aws-assume-role-external-id " +
			"azure-user-assigned-identity-client-id rfc2136-insecure rfc2136-gss-tsig rfc2136-kerberos-username rfc2136-kerberos-password " +
			"rfc2136-kerberos-realm rfc2136-use-tls tls-ca tls-client-cert tls-client-cert-key",
		"convert reports it as NOT CONVERTED": "server kubeconfig once dry-run coredns-strictly-owned rfc2136-axfr-insecure " +
			"rfc2136-skip-tls-verify rfc2136-load-balancing-strategy txt-encrypt-enabled txt-encrypt-aes-key traefik-enable-legacy " +
			"crd-source-apiversion crd-source-kind connector-source-server unstructured-resource aws-sd-*",
		"the new external-dns gets it unchanged, and it needs objects that are not generated": "always-publish-not-ready-addresses " +
			"compatibility exclude-unschedulable expose-internal-ipv6 gateway-listener-sets gloo-namespace ignore-non-host-network-pods " +
			"openshift-router-name pod-source-domain publish-host-ip traefik-disable-new target-template fqdn-target-template",
		"it needs a resolver, reverse zones or a former owner ID": "resolve-service-load-balancer-hostname create-ptr migrate-from-txt-owner",
		"there is no fake of its service or feature": "alibaba-* exoscale-* godaddy-* inmemory-* ns1-* oci-* ovh-* pdns-* pihole-* scaleway-* " +
			"webhook-* dynamodb-* crd-registry-namespace cloudflare-custom-hostnames cloudflare-custom-hostnames-min-tls-version " +
			"cloudflare-custom-hostnames-certificate-authority cloudflare-regional-services cloudflare-region-key",
	}
}

// generatedFlags returns the names of the flags that occur in any scenario, without "--" and "no-".
func generatedFlags(t *testing.T) map[string]bool {
	const (
		scenarios            = 2000 // enough for the rarest flag
		seedsForAllProviders = 7
	)
	var args []string
	for seed := range uint64(scenarios) {
		s := generate(seed)
		for _, in := range s.instances {
			args = append(args, in.flags...)
			args = append(args, in.ownership...)
		}
		if seed < seedsForAllProviders { // a provider's own flags need a running fake or server, so they are only collected in these
			args = append(args, newSite(t, s).access(public).flags...)
		}
	}
	generated := map[string]bool{}
	for _, arg := range args {
		name, _, _ := strings.Cut(strings.TrimPrefix(arg, "--"), "=")
		generated[strings.TrimPrefix(name, "no-")] = true
	}
	return generated
}

func TestEveryFlagIsGeneratedOrListed(t *testing.T) {
	generated := generatedFlags(t)
	var listed []string
	for _, flags := range notGenerated() {
		listed = append(listed, strings.Fields(flags)...)
	}

	externalDNS := must(stack.Tool("external-dns-" + newerRelease))(t)
	help := must(exec.CommandContext(t.Context(), externalDNS, "--help").CombinedOutput())(t)
	// The help has an indented line for each flag: "--NAME" or "--[no-]NAME".
	flags := regexp.MustCompile(`(?m)^ {2,6}--(?:\[no-])?([a-z0-9-]+)`).FindAllStringSubmatch(string(help), -1)
	for _, flag := range flags {
		name := flag[1]
		isListed := slices.ContainsFunc(listed, func(pattern string) bool { return must(filepath.Match(pattern, name))(t) })
		isBoth := isListed && generated[name]
		isNeither := !isListed && !generated[name]
		if isBoth || isNeither {
			t.Errorf("--%s: generated: %t, listed: %t; want one of them", name, generated[name], isListed)
		}
	}
	if len(flags) < len(generated) {
		t.Errorf("only %d flags were found in the help", len(flags))
	}
}
