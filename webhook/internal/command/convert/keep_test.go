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
