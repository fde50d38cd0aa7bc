package main

import (
	"strings"
	"testing"
)

func TestPlanSelectsTheReleaseThatWillRun(t *testing.T) {
	const listeners = "listeners: [{name: a, protocol: HTTP, port: 80, hostname: listener.example.org}, {name: b, protocol: HTTP, port: 80}]"
	objects := objectOf("Gateway/net/edge", "", "gatewayClassName: envoy, "+listeners) +
		objectOf("HTTPRoute/net/www", "dns/hostname: www.example.org", "parentRefs: [{name: edge}]")
	release := func(tag, provider string) string {
		container := "image: 'external-dns:" + tag + "', args: [--source=gateway-httproute, --provider=" + provider
		return tempFile(t, "release.yaml", strings.Replace(renderedRelease, "args: [--source=ingress", container, 1))
	}
	like := func(tag, provider string) []string { return []string{"-f", "-", "--like=" + release(tag, provider)} }
	wantPlan(t, objects, like("v0.22.0", "webhook"), 2, "+ www.", "+ listener.")
	wantPlan(t, objects, like("v0.24.0", "webhook"), 2, "+ www.", "!listener.")
	wantPlan(t, objects, like("v0.22.0", "aws"), 2, "+ www.", "!listener.", "planned for v0.24")
	wantPlan(t, objects, append(like("v0.22.0", "webhook"), "--diff="+release("v0.22.0", "aws")), 0, "2 unchanged")
	wantPlan(t, objects, append(like("v0.24.0", "webhook"), "--diff="+release("v0.22.0", "aws")), 2, "- listener.")
}

func TestPlanNamesWhatTheLatestReleaseRejects(t *testing.T) {
	withoutTargets := objectOf("DNSEndpoint/a/b", "", "endpoints: [{dnsName: b.example.org, recordType: A}]")
	checkPullRequests(t, map[string]pullRequest{
		"no targets": {changed: withoutTargets, status: 3, want: "it has no targets"},
		"namespaces": {changed: ingressOf("a/www", "", "nginx"), flags: "-- --namespace=a,b", status: 2, want: "more than one --namespace"},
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
	wantPlan(t, shop, change("--token=hidden"), 0, "WARNING: the flags of container provider change", "!hidden")
	wantPlan(t, shop, change("--cloudflare-proxied"), 0, "!flags of container")
}

func TestPlanNamesTheDeploymentForAHelmRelease(t *testing.T) {
	file := tempFile(t, "release.yaml", objectOf("HelmRelease/dns/external-dns", "", ""))
	wantPlan(t, shop, []string{"-f", "-", "--like=" + file}, 1, "--like=deployment/NAME")
}
