package charts_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/spokedns/spokedns/e2e/charts/chartdoc"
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
	// These features are off by default if our own image may be of an earlier release. They do not affect names, and have their own tests.
	fixed := map[string]string{"central-dns": "etcd.rejoin=Always", "corednsconfig": "join=true"}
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
		if chart == "webhook" {
			files = append(files, "testdata/webhook/providers.yaml", filterValues, serverValues(t, chart, "{}"))
		}
		for _, file := range files {
			want := withoutImages(t, dir, file, "--set", fixed[chart])
			for _, v := range chartdoc.Leaves(values) {
				for _, variant := range imageVariants(t, v, ourTag) {
					got := withoutImages(t, dir, file, "--set", fixed[chart], "--set", v.Path+"="+variant)
					if diff := cmp.Diff(want, got); diff != "" {
						t.Errorf("%s with %s=%s: -want +got\n%s", file, v.Path, variant, diff)
					}
				}
			}
		}
	}
}
