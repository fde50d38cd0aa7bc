package charts_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	texttemplate "text/template"

	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/spokedns/spokedns/release/chartdoc"
)

const someDigest = "sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"

// imageVariants returns other ways to name the image that a value's default names. It returns nothing for all other values.
func imageVariants(t *testing.T, v chartdoc.Value, ourTag string) []string {
	t.Helper()
	if !strings.Contains("."+v.Path, ".image.") {
		return nil
	}
	tag := v.Default.Value
	if tag == "" {
		tag = ourTag
	}
	variants, isKnown := map[string][]string{
		"repository": {"mirror.example.org:5000/copy"},
		"tag":        {tag + "-patched", tag + "@" + someDigest, "latest"},
		"digest":     {someDigest},
		"pullPolicy": {"Always"},
	}[v.Name()]
	if !isKnown {
		t.Fatalf("%s: the test has no variants of this value", v.Path)
	}
	return variants
}

// withoutImages returns the lines of a release that do not only name an image. The two ways to make external-dns read both prefixes count
// as one, so they are left out, too.
func withoutImages(t *testing.T, dir, values string, args ...string) []string {
	t.Helper()
	text, err := manifest(t, dir, values, args...)
	if err != nil {
		t.Fatal(err)
	}
	bothPrefixes := regexp.MustCompile(`\n *- "--annotation-prefix=external-dns.kubernetes.io/"\n *- "--enable-legacy-annotation-prefix"|` +
		`\n.*"EXTERNAL_DNS_ENABLE_LEGACY_ANNOTATION_PREFIX","value":"true".*`)
	if bothPrefixes.MatchString(text) {
		text = bothPrefixes.ReplaceAllString(text, "") + "external-dns reads both prefixes"
	}
	text = regexp.MustCompile(`(TAG_OF_EXTERNAL_DNS)\n *value: .*`).ReplaceAllString(text, "$1") // in the pod of helm test
	namesImage := regexp.MustCompile(`^[ -]*(image|imagePullPolicy): |TAG_OF_EXTERNAL_DNS|name: edge-nameserver-keys-[0-9a-f]{6}$`)
	return slices.DeleteFunc(strings.Split(text, "\n"), namesImage.MatchString)
}

// A mirror, a digest or another tag of the same program must change nothing but the image.
func TestValuesAboutImagesChangeNothingElse(t *testing.T) {
	ourTag := version(t)
	for _, chart := range chartNames(t) {
		if chart == "spokedns" { // it has no images of its own
			continue
		}
		dir := chartDir(t, chart)
		values, err := chartdoc.Values(dir)
		if err != nil {
			t.Fatal(err)
		}
		files := []string{"testdata/" + chart + "/least.yaml"}
		switch chart {
		case "webhook":
			files = append(files, "testdata/webhook/providers.yaml", filterValues, serverValues(t, chart, "{}"))
		case "corednsconfig":
			files = append(files, yamlFile(t, "{join: true, global: {spokednsRegistry: registry.example.org/spokedns}}"))
		}
		for _, file := range files {
			want := withoutImages(t, dir, file)
			for _, v := range chartdoc.Leaves(values) {
				for _, variant := range imageVariants(t, v, ourTag) {
					got := withoutImages(t, dir, file, "--set", v.Path+"="+variant)
					if diff := cmp.Diff(want, got); diff != "" {
						t.Errorf("%s with %s=%s: -want +got\n%s", file, v.Path, variant, diff)
					}
				}
			}
		}
	}
}

// The hook for an uninstallation is only rendered with a cluster.
func (s server) rendersTheRemovalForAPinnedImage(t *testing.T) {
	text, err := helm(t, "template", "pinned", chartDir(t, "corednsconfig"), "--values", "testdata/corednsconfig/least.yaml",
		"--set", "image.digest="+someDigest, "--dry-run=server", "--namespace", namespace, "--kubeconfig", s.api.Kubeconfig)
	if err != nil || !strings.Contains(text, "name: pinned-corednsconfig-removal\n") {
		t.Errorf("want the Job that removes the DNSForwardings (error: %v):\n%s", err, text)
	}
}

// external-dns v0.20 gives its template objects without a kind, and later releases set the kind first.
func TestOurTemplatesOfNamesNeedNoKind(t *testing.T) {
	dir := chartDir(t, "spokedns")
	functions := texttemplate.FuncMap{
		"toLower": strings.ToLower,
		"replace": func(old, replacement, text string) string { return strings.ReplaceAll(text, old, replacement) },
	}
	meta := metav1.ObjectMeta{Name: "db", Namespace: "shop"}
	service := &corev1.Service{ObjectMeta: meta, Spec: corev1.ServiceSpec{Type: corev1.ServiceTypeLoadBalancer}}
	ingress := &networkingv1.Ingress{ObjectMeta: meta}
	_, joining := joinForwarding(render(t, dir, exampleFile("landscape-center")))
	ofJoining, _, _ := unstructured.NestedString(joining, "values", "externalDNS", "fqdnTemplate")
	templates := map[string]string{"landscape-center": ofJoining}
	for _, example := range []string{"own-names", "k8s-gateway", "landscape-cluster"} {
		templates[example] = templateOfNames(render(t, dir, exampleFile(example)))
	}
	for example, text := range templates {
		names, err := texttemplate.New(example).Funcs(functions).Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		for object, wantName := range map[any]bool{service: true, ingress: false} {
			var got strings.Builder
			if err := names.Execute(&got, object); err != nil || strings.Contains(got.String(), "db.shop.") != wantName {
				t.Errorf("%s: a %T gets the names %q, %v", example, object, got.String(), err)
			}
		}
	}
}

// templateOfNames returns the --fqdn-template of a release.
func templateOfNames(r release) string {
	for _, arg := range get[appsv1.Deployment](r, "Deployment", "edge-webhook").Spec.Template.Spec.Containers[0].Args {
		if text, isTemplate := strings.CutPrefix(arg, "--fqdn-template="); isTemplate {
			return text
		}
	}
	return ""
}
