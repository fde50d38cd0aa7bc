package externaldns

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/external-dns/endpoint"
)

func TestFlagsAndReleaseAreReadFromTheContainer(t *testing.T) {
	c := corev1.Container{
		Command: []string{"/ko-app/external-dns"},
		Args:    []string{"--source=ingress", "--txt-owner-id=$(OWNER)", "--interval", "1m"},
		Env: []corev1.EnvVar{
			{Name: "OWNER", Value: "hub"},
			{Name: "EXTERNAL_DNS_INTERVAL", Value: "5m"},
			{Name: "EXTERNAL_DNS_EVENTS", Value: "true"},
			{Name: "EXTERNAL_DNS_EXCLUDE_UNSCHEDULABLE", Value: "false"},
			{Name: "EXTERNAL_DNS_DOMAIN_FILTER", Value: "example.org\nexample.net\n"},
			{Name: "EXTERNAL_DNS_TXT_ENCRYPT_AES_KEY", ValueFrom: &corev1.EnvVarSource{}},
			{Name: "EXTERNAL_DNS_FUTURE_FLAG", Value: "true"},
		},
	}
	want := []string{
		"--source=ingress", "--txt-owner-id=hub", "--interval", "1m", "--events", "--no-exclude-unschedulable",
		"--domain-filter=example.org", "--domain-filter=example.net",
		"--txt-encrypt-aes-key=$(EXTERNAL_DNS_TXT_ENCRYPT_AES_KEY)", "--future-flag=true",
	}
	got := flagsOf(c)
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
	if _, unknown := SplitKnown(got); !cmp.Equal(unknown, []string{"--future-flag=true"}) {
		t.Errorf("the unknown flags are %q, want only --future-flag", unknown)
	}

	for image, want := range map[string]string{
		"registry.k8s.io/external-dns/external-dns:v0.22.0": "v0.22.0",
		"registry:5000/external-dns:0.24@sha256:00":         "0.24",
		"registry:5000/external-dns":                        "",
	} {
		if got := releaseOf(image); got != want {
			t.Errorf("%s is release %q, want %q", image, got, want)
		}
	}
}

// These flags work differently in v0.24 than in the linked version.
// For that release, parseNewerFlags removes them from the arguments, and returns a filter that imitates the newer behavior.
func TestFlagsBehaveAsInTheGivenRelease(t *testing.T) {
	// The release "" is the latest. parsed are the flags that the linked version gets, and found the names that pass the filter.
	for _, c := range []struct{ release, args, parsed, found string }{
		{release: "", args: "--namespace=a,b --source=service", parsed: "--source=service", found: "a b"},
		{release: "v0.24.1", args: "--namespace=a --namespace=b", parsed: "", found: "a b"},
		{
			release: "",
			args:    "--namespace=a --source=service",
			parsed:  "--namespace=a --source=service",
			found:   "a b c alias", // the sources only read this namespace
		},
		{release: "", args: "--target-net-filter=192.0.2.2/32", parsed: "", found: "b alias"},
		{release: "latest", args: "--exclude-target-net=192.0.2.2/32", parsed: "", found: "a c alias"},
		{release: "v0.23.0", args: "--target-net-filter=192.0.2.2/32", parsed: "--target-net-filter=192.0.2.2/32", found: "a b c alias"},
	} {
		var all []*endpoint.Endpoint
		for name, target := range map[string]string{"a": "192.0.2.1", "b": "192.0.2.2", "c": "192.0.2.3"} {
			all = append(all, endpoint.NewEndpoint(name, "A", target).WithLabel(endpoint.ResourceLabelKey, "service/"+name+"/x"))
		}
		all = append(all, endpoint.NewEndpoint("alias", "CNAME", "a.example.net").WithLabel(endpoint.ResourceLabelKey, "service/alias/x"))

		args, newer := parseNewerFlags(strings.Fields(c.args), c.release)
		found := map[string]bool{}
		for _, e := range newer.filter(all) {
			found[e.DNSName] = true
		}

		want := map[string]bool{}
		for _, name := range strings.Fields(c.found) {
			want[name] = true
		}
		if got := strings.Join(args, " "); got != c.parsed || !cmp.Equal(found, want) {
			t.Errorf("%s %s: parsed %q and found %v, want %q and %v", c.release, c.args, got, found, c.parsed, want)
		}
	}
}

func TestFlagsOfTheLatestReleaseAreKnown(t *testing.T) {
	args := []string{"--rfc2136-axfr-insecure", "--crd-registry-namespace=dns", "--webhook-provider-idle-timeout=30s"}
	if kept, _ := SplitKnown(args); !cmp.Equal(kept, args) {
		t.Errorf("the known flags are %q, want %q", kept, args)
	}
	want := map[string][]string{"rfc2136-axfr-insecure": {"true"}, "crd-registry-namespace": {"dns"}}
	if diff := cmp.Diff(want, ChangedFlags(args)); diff != "" {
		t.Error(diff)
	}
	for name, want := range map[string][]string{"rfc2136-axfr-insecure": {"--rfc2136-axfr-insecure"}, removedFlag: nil} {
		if got := FormatFlag(name, []string{"true"}); !cmp.Equal(got, want) {
			t.Errorf("%s is formatted as %q, want %q", name, got, want)
		}
	}
}
