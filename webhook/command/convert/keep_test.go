package convert

import (
	"regexp"
	"strings"
	"testing"
)

const publicImage = "registry.k8s.io/external-dns/external-dns:"

func withImage(image, manifests string) string {
	return strings.Replace(manifests, "external-dns:v0.24.0", image, 1)
}

func TestTheImageIsKept(t *testing.T) {
	const routes, mirror = "--source=gateway-tcproute", "mirror.example:5000/external-dns"
	for _, tt := range []struct{ image, flags, wantImage, wantPrefix, wantAdvice string }{
		{publicImage + "v0.20.0", routes, "tag:v0.20.0", "", ""},
		{publicImage + "v0.14.2", routes, "tag:v0.20.0", "", ""},
		{"bitnami/external-dns:0.21.0-debian-12-r1", routes, "tag:v0.21.0", "", "copy it to your registry"},
		{publicImage + "v0.22.0", "", "tag:v0.22.0", "external-dns.kubernetes.io/", ""},
		{publicImage + "v0.24.0", "--annotation-prefix=external-dns.alpha.kubernetes.io/", "", "", ""},
		{publicImage + "v0.20.0", "", "", "", ""},
		{publicImage + "latest", routes, "", "", ""},
		{mirror + ":v0.21.0@sha256:00", routes, "repository:" + mirror + ",tag:v0.21.0", "", ""},
		{mirror + ":v0.21.0", "", "repository:" + mirror, "", "set webhook.externalDNS.image.tag to v0.21.0"},
		{mirror + ":v0.19.0", routes, "repository:" + mirror + ",tag:v0.20.0", "", "Copy external-dns v0.20.0 to " + mirror},
	} {
		got, err := converted(t, withImage(tt.image, plain("a", inMemoryFlags+tt.flags)))
		image, prefix := submatch(`externalDNS:\{[^{}]*image:\{(.*?)\}`, got), submatch(`annotationPrefix:(.*?),`, got)
		if err != nil || image != tt.wantImage || prefix != tt.wantPrefix || !strings.Contains(got, tt.wantAdvice) {
			t.Errorf("%+v: error %v, image %q, prefix %q:\n%s", tt, err, image, prefix, got)
		}
	}
}

// The chart's default policy differs from that of external-dns if there are no ownership records.
func TestThePolicyIsKeptWithoutOwnershipRecords(t *testing.T) {
	for flag, want := range map[string]string{"": "sync", "--policy=sync": "sync", "--policy=upsert-only": "upsert-only"} {
		got, err := converted(t, withImage(publicImage+"v0.20.0", plain("a", inMemoryFlags+"--registry=noop "+flag)))
		if err != nil || !strings.Contains(got, "policy:"+want) {
			t.Errorf("%q: error %v:\n%s", flag, err, got)
		}
	}
}

func submatch(expression, text string) string {
	if found := regexp.MustCompile(expression).FindStringSubmatch(text); found != nil {
		return found[1]
	}
	return ""
}

func TestEachConversionHasItsOwnRelease(t *testing.T) {
	long := strings.Repeat("x", 50)
	taken := map[string]string{"dns-helm": "the old release"}
	for _, name := range []string{"external-dns", "external-dns-a", "a", "dns-a", "dns", "external-dns-helm", long + "1", long + "2"} {
		manifests := strings.Replace(plain("a", inMemoryFlags), "external-dns-a", name, 1)
		got, err := converted(t, withMetadata("labels: {app.kubernetes.io/instance: dns-helm}")(manifests))
		release := submatch(`--install (\S+)`, got)
		if err != nil || taken[release] != "" || len(release) > 42 || !strings.Contains(got, "deploy/"+release+"-webhook") {
			t.Errorf("%s: error %v, release %q, which is also that of %q:\n%s", name, err, release, taken[release], got)
		}
		taken[release] = name
	}
}

// These parts are in most releases of external-dns's chart.
func TestAnOrdinaryInstanceHasNoNotes(t *testing.T) {
	manifests := deployment("a", "--provider=aws --log-level=info --interval=1m --aws-batch-change-size=100", extras{
		container: "securityContext: {runAsNonRoot: true}, resources: {requests: {memory: 64Mi}}, env: [{name: TZ, value: UTC}]",
		pod:       "affinity: {podAntiAffinity: {}}",
	})
	manifests = withMetadata("labels: {app.kubernetes.io/name: external-dns}, annotations: {checksum/secret: x}")(manifests)
	if got, err := converted(t, withImage(publicImage+"v0.20.0", manifests)); err != nil || strings.Contains(got, "note:") {
		t.Errorf("error %v:\n%s", err, got)
	}
}

func TestPiholeKeepsItsAPI(t *testing.T) {
	pihole := func(flags string) string {
		return withImage(publicImage+"v0.21.0", plain("a", "--provider=pihole --registry=noop "+flags))
	}
	for _, c := range []struct{ flags, wantTag, wantAPI string }{
		{"--pihole-api-version=6 --source=gateway-httproute", "v0.21.0", "6"},
		{"--pihole-api-version=6", "", ""},
		{"--pihole-api-version=5", "v0.21.0", "5"},
		{"", "v0.21.0", ""},
	} {
		got, err := converted(t, pihole(c.flags))
		if err != nil || submatch(`tag:(v[\d.]+)`, got) != c.wantTag || submatch(`api-version=(\d)`, got) != c.wantAPI {
			t.Errorf("%+v: error %v:\n%s", c, err, got)
		}
	}
	if got, err := converted(t, pihole("")+plain("b", inMemoryFlags+"--registry=noop")); err == nil || !strings.Contains(got, "Pi-hole 5") {
		t.Errorf("beside a newer instance: error %v:\n%s", err, got)
	}
}

func TestPiholeJoinsAnInstanceWithOwnershipRecords(t *testing.T) {
	for _, c := range []struct{ ofPihole, ofCloudflare, wantNote string }{
		{"upsert-only", "sync", "names now leave with their objects"},
		{"sync", "sync", "made by hand now stay"},
		{"sync", "upsert-only", "deletes no name"},
	} {
		pihole := plain("lan", "--provider=pihole --registry=noop --pihole-password=HIDDEN --policy="+c.ofPihole)
		cloudflare := plain("public", "--provider=cloudflare --txt-owner-id=home --txt-prefix=k8s. --policy="+c.ofCloudflare)
		for _, manifests := range []string{pihole + cloudflare, cloudflare + pihole} {
			got, err := converted(t, manifests)
			if err != nil || strings.Contains(got, "takeover") || strings.Contains(got, "HIDDEN") {
				t.Errorf("%+v: error %v:\n%s", c, err, got)
			}
			for _, want := range []string{
				"policy:" + c.ofCloudflare, "registry:txt", "txtOwnerId:home", "txtPrefix:k8s.", c.wantNote,
				"provider:pihole", "provider:cloudflare",
			} {
				if !strings.Contains(got, want) {
					t.Errorf("%+v: missing %q:\n%s", c, want, got)
				}
			}
		}
	}

	cloudflare := plain("public", "--provider=cloudflare")
	for want, manifests := range map[string]string{
		"--policy is create-only": cloudflare + plain("lan", "--provider=pihole --registry=noop --policy=create-only"),
		"beside another provider": withImage(publicImage+"v0.21.0", plain("lan", "--provider=pihole --registry=noop")) + cloudflare,
	} {
		if got, err := converted(t, manifests); err == nil || !strings.Contains(got, want) {
			t.Errorf("want %q: error %v:\n%s", want, err, got)
		}
	}
}

func TestOnlyTheInstanceThatDiffersIsReported(t *testing.T) {
	for _, flag := range []string{"--registry=noop", "--policy=upsert-only", "--managed-record-types=TXT"} {
		got, _ := converted(t, plain("a", inMemoryFlags)+plain("b", inMemoryFlags+flag)+plain("c", inMemoryFlags))
		if strings.Count(got, "NOT CONVERTED") != 1 || !strings.Contains(got, "NOT CONVERTED: deployment/external-dns-b") {
			t.Errorf("%s:\n%s", flag, got)
		}
	}
}

func TestAKeptImageGetsNoNewerFlag(t *testing.T) {
	manifests := plain("a", rfc2136Flags+"--rfc2136-create-ptr --source=gateway-httproute")
	got, err := converted(t, withImage(publicImage+"v0.20.0", manifests))
	if err == nil || strings.Contains(got, "extraArgs:") || !strings.Contains(got, "--rfc2136-create-ptr is left out") {
		t.Errorf("error %v:\n%s", err, got)
	}
}
