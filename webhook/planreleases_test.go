package main

import (
	"strings"
	"testing"
)

// In the expected output, | separates texts, and a text after ! must be absent.

func TestPlanSelectsTheReleaseThatWillRun(t *testing.T) {
	const listeners = "listeners: [{name: a, protocol: HTTP, port: 80, hostname: listener.example.org}, {name: b, protocol: HTTP, port: 80}]"
	objects := objectOf("Gateway/net/edge", "", "gatewayClassName: envoy, "+listeners) +
		objectOf("HTTPRoute/net/www", "dns/hostname: www.example.org", "parentRefs: [{name: edge}]")
	release := func(tag, provider string) string {
		container := "image: 'external-dns:" + tag + "', args: [--source=gateway-httproute, --provider=" + provider
		return tempFile(t, "release.yaml", strings.Replace(renderedRelease, "args: [--source=ingress", container, 1))
	}
	like := func(tag, provider string) []string { return []string{"-f", "-", "--like=" + release(tag, provider)} }
	wantPlan(t, objects, like("v0.22.0", "webhook"), exitChanges, "+ www.", "+ listener.")
	wantPlan(t, objects, like("v0.24.0", "webhook"), exitChanges, "+ www.", "!listener.")
	wantPlan(t, objects, like("v0.22.0", "aws"), exitChanges, "+ www.", "!listener.", "planned for v0.24")
	wantPlan(t, objects, append(like("v0.22.0", "webhook"), "--diff="+release("v0.22.0", "aws")), exitUnchanged, "2 unchanged")
	wantPlan(t, objects, append(like("v0.24.0", "webhook"), "--diff="+release("v0.22.0", "aws")), exitChanges, "- listener.")
}

func TestPlanNamesWhatTheLatestReleaseRejects(t *testing.T) {
	withoutTargets := objectOf("DNSEndpoint/a/b", "", "endpoints: [{dnsName: b.example.org, recordType: A}]")
	checkPullRequests(t, map[string]pullRequest{
		"no targets": {changed: withoutTargets, status: exitUnpublished, want: "it has no targets"},
		"namespaces": {
			changed: ingressOf("a/www", "", "nginx"), flags: "-- --namespace=a,b", status: exitChanges, want: "more than one --namespace",
		},
	})
}

func TestPlanWarnsIfTheFlagsOfAProviderChange(t *testing.T) {
	with := func(flag string) string {
		provider := "containers: [{name: provider, args: [--provider=cloudflare, --source=empty, --webhook-server, " + flag + "]}, "
		return tempFile(t, "release.yaml", strings.Replace(renderedRelease, "containers: [", provider, 1))
	}
	change := func(flag string) []string {
		return []string{"-f", "-", "--like=" + with(flag), "--diff=" + with("--cloudflare-proxied")}
	}
	wantPlan(t, shop, change("--token=hidden"), exitUnchanged, "WARNING: the flags of container provider change", "!hidden")
	wantPlan(t, shop, change("--cloudflare-proxied"), exitUnchanged, "!flags of container")
}

func TestPlanNamesTheDeploymentForAHelmRelease(t *testing.T) {
	file := tempFile(t, "release.yaml", objectOf("HelmRelease/dns/external-dns", "", ""))
	wantPlan(t, shop, []string{"-f", "-", "--like=" + file}, exitError, "--like=deployment/NAME")
}
