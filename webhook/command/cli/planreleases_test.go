package cli

import (
	"fmt"
	"strings"
	"testing"
)

// For a route whose only host name is in an annotation, external-dns v0.22 also publishes the host name of the listener.
// v0.24 does not.
func TestPlanSelectsTheReleaseThatWillRun(t *testing.T) {
	const listeners = "listeners: [{name: a, protocol: HTTP, port: 80, hostname: listener.example.org}, {name: b, protocol: HTTP, port: 80}]"
	objects := objectOf("Gateway/net/edge", noAnnotations, "gatewayClassName: envoy, "+listeners) +
		objectOf("HTTPRoute/net/www", "dns/hostname: www.example.org", "parentRefs: [{name: edge}]")
	release := func(tag, provider string) string {
		const oldFields = "args: [--source=ingress, --txt-owner-id=one]"
		newFields := fmt.Sprintf("image: 'external-dns:%s', args: [--source=gateway-httproute, --provider=%s, --txt-owner-id=one]", tag, provider)
		return tempFile(t, "release.yaml", strings.Replace(renderedRelease, oldFields, newFields, 1))
	}
	like := func(tag, provider string) []string { return []string{"-f", "-", "--like=" + release(tag, provider)} }

	// With the provider webhook, the version of the image counts. A plan marks created names with +, and deleted ones with -.
	wantPlan(t, objects, like("v0.22.0", "webhook"), exitChanges, "+ www.", "+ listener.")
	wantPlan(t, objects, like("v0.24.0", "webhook"), exitChanges, "+ www.", absent("listener."))

	// With another provider, the plan is for the latest version.
	wantPlan(t, objects, like("v0.22.0", "aws"), exitChanges, "+ www.", absent("listener."), "planned for v0.24")

	// The release before a migration is planned with its own version.
	wantPlan(t, objects, append(like("v0.22.0", "webhook"), "--diff="+release("v0.22.0", "aws")), exitUnchanged, "2 unchanged")
	wantPlan(t, objects, append(like("v0.24.0", "webhook"), "--diff="+release("v0.22.0", "aws")), exitChanges, "- listener.")
}

func TestPlanNamesWhatTheLatestReleaseRejects(t *testing.T) {
	withoutTargets := objectOf("DNSEndpoint/a/b", noAnnotations, "endpoints: [{dnsName: b.example.org, recordType: A}]")
	checkPullRequests(t, map[string]pullRequest{
		"no targets": {
			changed: withoutTargets,
			status:  exitUnpublished,
			want:    []string{"it has no targets"},
		},
		"namespaces": {
			changed: ingressOf("a/www", noAnnotations, "nginx"),
			flags:   "-- --namespace=a,b",
			status:  exitChanges,
			want:    []string{"more than one --namespace"},
		},
	})
}

func TestPlanWarnsIfTheFlagsOfAProviderChange(t *testing.T) {
	releaseWithProviderFlag := func(flag string) string {
		provider := "containers: [{name: provider, args: [--provider=cloudflare, --source=empty, --webhook-server, " + flag + "]}, "
		return tempFile(t, "release.yaml", strings.Replace(renderedRelease, "containers: [", provider, 1))
	}
	changeFlagTo := func(flag string) []string {
		return []string{"-f", "-", "--like=" + releaseWithProviderFlag(flag), "--diff=" + releaseWithProviderFlag("--cloudflare-proxied")}
	}
	wantPlan(t, shop, changeFlagTo("--token=hidden"), exitUnchanged, "WARNING: the flags of container provider change", absent("hidden"))
	wantPlan(t, shop, changeFlagTo("--cloudflare-proxied"), exitUnchanged, absent("flags of container"))
}

func TestPlanNamesTheDeploymentForAHelmRelease(t *testing.T) {
	file := tempFile(t, "release.yaml", objectOf("HelmRelease/dns/external-dns", noAnnotations, emptySpec))
	wantPlan(t, shop, []string{"-f", "-", "--like=" + file}, exitError, "--like=deployment/NAME")
}
