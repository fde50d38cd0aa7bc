package manifest_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/spokedns/spokedns/webhook/dryrun/manifest"
)

const shop = `apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: shop}
spec: {rules: [{host: shop.example.org}]}
`

func problems(in manifest.Input) (count int, found []string) {
	objects, all := manifest.Read(in)
	for _, p := range all {
		found = append(found, p.Error())
	}
	return objects.Count, found
}

// TestProblems checks that each problem is reported, and that the Ingress after it is read anyway.
func TestProblems(t *testing.T) {
	for name, c := range map[string]struct{ text, want string }{
		"no YAML": {
			"a: b\nc: d: e\n", "stdin:2: mapping values are not allowed in this context: a value with a colon and a space must be in quotes",
		},
		"indented too far": {
			"a: b\n c: d\n", "stdin:2: mapping values are not allowed in this context: the settings of one mapping must begin in the same column",
		},
		"indented too little": {
			"a:\n  b: c\n\n d: e\n", "stdin:4: did not find expected key: the settings of one mapping must begin in the same column",
		},
		"text after quotes": {"a:\n  b: 'c' d\n", "stdin:2: did not find expected key"},
		"a missing colon":   {"spec\n  b: c\n", "stdin:2: mapping values are not allowed in this context"},
		"a fence": {
			"```yaml\na: b\n```\n", "stdin:1: found character that cannot start any token: remove the fence (```) of Markdown",
		},
		"an at sign": {
			"a:\n  b: @shop\n", "stdin:2: found character that cannot start any token: a value that begins with @, % or ` must be in quotes",
		},
		"a wildcard": {
			"a:\n- host: *.example.org\n",
			"stdin:2: did not find expected alphabetic or numeric character: a value that begins with * or & must be in quotes",
		},
		"a tab": {
			"# for the shop\n\nspec:\n\ta: b\n",
			"stdin:4: found character that cannot start any token: a line must be indented with spaces, not with tabs",
		},
		"text":               {"\nhello\n", "stdin:2: no Kubernetes manifest: must have apiVersion, kind and metadata.name"},
		"values of a chart":  {"replicas: 2\n", "stdin:1: no Kubernetes manifest: must have apiVersion, kind and metadata.name"},
		"a number in a List": {"kind: List\nitems: [5]\n", "stdin:1: no Kubernetes manifest: must have apiVersion, kind and metadata.name"},
		"no kind":            {"# c\napiVersion: v1\nmetadata: {name: a}\n", "stdin:2: no kind: must have apiVersion, kind and metadata.name"},
		"no apiVersion":      {"kind: Service\nmetadata: {name: a}\n", "stdin:1: no apiVersion: must have apiVersion, kind and metadata.name"},
		"a wrong apiVersion": {"apiVersion: a/b/c\nkind: A\nmetadata: {name: a}\n", `stdin:1: apiVersion: "a/b/c": must be GROUP/VERSION`},
		"a kustomization": {
			"apiVersion: kustomize.config.k8s.io/v1beta1\nkind: Kustomization\n",
			"stdin:1: a kustomization: use its built manifests: kustomize build … | spokedns plan --file=-",
		},
		"no name": {
			"apiVersion: v1\nkind: Service\nmetadata: {name: 5}\n",
			"stdin:1: no metadata.name: must have apiVersion, kind and metadata.name",
		},
		"an old version": {
			"apiVersion: extensions/v1beta1\nkind: Ingress\nmetadata: {name: a}\n",
			`stdin:1: Ingress default/a: apiVersion: "extensions/v1beta1": must be networking.k8s.io/v1`,
		},
		"a mapping instead of a list": {
			"apiVersion: networking.k8s.io/v1\nkind: Ingress\nmetadata: {name: a}\nspec: {rules: {host: a}}\n",
			"stdin:4: Ingress default/a: spec.rules: is a mapping, but must be a list",
		},
		"a number as an annotation": {
			strings.Replace(shop, "{name: shop}", "\n  name: a\n  annotations:\n    external-dns.kubernetes.io/ttl: 60", 1),
			"stdin:6: Ingress default/a: metadata.annotations.external-dns.kubernetes.io/ttl: is a number, but must be text: " +
				"put the value in quotes",
		},
		"a number as an annotation in braces": {
			strings.Replace(shop, "{name: shop}", "\n  name: a\n  labels: {b: c}\n  annotations: {a: b, b: 60}", 1),
			"stdin:6: Ingress default/a: metadata.annotations.b: is a number, but must be text: put the value in quotes",
		},
		"an address as a host": {
			"apiVersion: networking.k8s.io/v1\nkind: Ingress\nmetadata: {name: a}\nspec: {rules: [{host: 10.0.0.1}]}\n",
			`stdin:1: Ingress default/a: spec.rules[0].host: Invalid value: "10.0.0.1": must be a DNS name, not an IP address`,
		},
		"an unrendered value": {
			"apiVersion: v1\nkind: Service\nmetadata: {name: \"{{ .Release.Name }}\"}\n",
			"stdin:1: Service default/{{ .Release.Name }}: a template: use its rendered manifests: helm template … | spokedns plan --file=-",
		},
		"an unrendered part": {
			"kind: Service\n{{- if .x }}\na: b\n{{- end }}\n",
			"stdin:3: a template: use its rendered manifests: helm template … | spokedns plan --file=-",
		},
		"no ListenerSet": {
			"apiVersion: gateway.networking.k8s.io/v1\nkind: HTTPRoute\nmetadata: {name: a}\n" +
				"spec: {parentRefs: [{kind: ListenerSet, name: edge, namespace: infra}]}\n",
			"stdin:1: HTTPRoute default/a: is published through ListenerSet infra/edge, which is in no manifest: add the file that contains it",
		},
		"a kind in capitals": {
			strings.Replace(shop, "Ingress", "INGRESS", 1),
			`stdin:1: INGRESS default/shop: kind: "INGRESS": must be Ingress`,
		},
		"an invalid host name": {
			strings.Replace(shop, "shop.example.org", "shop_1.example.org", 1),
			`stdin:1: Ingress default/shop: spec.rules[0].host: Invalid value: "shop_1.example.org": a lowercase RFC 1123 subdomain must consist ` +
				"of lower case alphanumeric characters, '-' or '.', and must start and end with an alphanumeric character (e.g. 'example.com', " +
				`regex used for validation is '[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*')`,
		},
		"an invalid host name of a route": {
			"apiVersion: gateway.networking.k8s.io/v1\nkind: HTTPRoute\nmetadata: {name: a}\nspec: {hostnames: [a.example.org, B.example.org]}\n",
			`stdin:1: HTTPRoute default/a: spec.hostnames[1]: Invalid value: "B.example.org": spec.hostnames[1] in body should match ` +
				`'^(\*\.)?[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$'`,
		},
		"aliases of aliases": {
			"a: &a [x,x,x,x,x,x,x,x,x]\nb: &b [*a,*a,*a,*a,*a,*a,*a,*a,*a]\nc: &c [*b,*b,*b,*b,*b,*b,*b,*b,*b]\n" +
				"d: &d [*c,*c,*c,*c,*c,*c,*c,*c,*c]\ne: &e [*d,*d,*d,*d,*d,*d,*d,*d,*d]\nf: &f [*e,*e,*e,*e,*e,*e,*e,*e,*e]\n" +
				"g: &g [*f,*f,*f,*f,*f,*f,*f,*f,*f]\n",
			"stdin:1: document contains excessive aliasing",
		},
	} {
		t.Run(name, func(t *testing.T) {
			count, found := problems(manifest.Input{Paths: []string{"-"}, Stdin: strings.NewReader(c.text + "---\n" + shop)})
			if diff := cmp.Diff([]string{c.want}, found); diff != "" || count < 1 {
				t.Errorf("%d objects %s", count, diff)
			}
		})
	}
}

func TestFolders(t *testing.T) {
	dir := folder(t, map[string]string{
		"shop.yaml":      shop + "---\n# nothing\n---\n" + shop,
		"sub/empty.json": "",
		"kustomization.yaml": "apiVersion: kustomize.config.k8s.io/v1beta1\nkind: Kustomization\n" +
			"resources: [shop.yaml]\npatches: [{path: p}]\n",
		"mkdocs.yml":                  "site_name: shop\n",
		"README.md":                   "a: b: c",
		".git/config.yaml":            "a: b: c",
		".hidden.yaml":                "a: b: c",
		"chart/Chart.yaml":            "apiVersion: v2\nname: shop\n",
		"chart/templates/ingress.yml": "a: {{ b }}",
	})
	for link, to := range map[string]string{"loop.yaml": "loop.yaml", "gone.yaml": "none", "above.yaml": "..", "above": ".."} {
		if err := os.Symlink(to, filepath.Join(dir, link)); err != nil {
			t.Fatal(err)
		}
	}

	objects, found := manifest.Read(manifest.Input{Paths: []string{dir, dir + "/none", dir + "/mkdocs.yml"}, Namespace: "shop"})
	var got []string
	for _, p := range found {
		got = append(got, strings.ReplaceAll(p.Error(), dir, "DIR"))
	}
	want := []string{
		"DIR/chart: a Helm chart: use its rendered manifests: helm template DIR/chart | spokedns plan --file=-",
		"DIR/gone.yaml: cannot be read: no such file or directory",
		"DIR/loop.yaml: cannot be read: too many levels of symbolic links",
		"DIR/shop.yaml:8: Ingress shop/shop: is in DIR/shop.yaml:1 already: must be there only once",
		"DIR/none: cannot be read: no such file or directory",
		"DIR/mkdocs.yml:1: no Kubernetes manifest: must have apiVersion, kind and metadata.name",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}

	skipped := []string{dir + "/above.yaml", dir + "/kustomization.yaml", dir + "/mkdocs.yml"}
	if diff := cmp.Diff(skipped, objects.Skipped); diff != "" || objects.Count != 1 {
		t.Errorf("%d objects %s", objects.Count, diff)
	}
	if len(objects.Warnings) != 1 ||
		!strings.Contains(objects.Warnings[0].Error(), "patches is not applied: use its built manifests: kustomize build") {
		t.Errorf("got the warnings %v, want that patches are not applied", objects.Warnings)
	}
}

// endless is a reader that never returns io.EOF.
type endless struct{}

func (endless) Read(p []byte) (int, error) {
	const line = "a: b\n"
	for i := range p {
		p[i] = line[i%len(line)]
	}
	return len(p), nil
}

func TestEmptyAndTooLongInput(t *testing.T) {
	objects, invalid := manifest.Read(manifest.Input{Paths: []string{"-", t.TempDir()}, Stdin: strings.NewReader("# nothing\n")})
	if len(invalid) > 0 || len(objects.Warnings) != 2 {
		t.Errorf("problems %v and warnings %v, want only two warnings", invalid, objects.Warnings)
	}

	const want = "longer than 64 MiB: must be manifests, in several files if they are that many"
	_, found := problems(manifest.Input{Paths: []string{"/dev/zero", "-"}, Stdin: endless{}})
	if !cmp.Equal(found, []string{"/dev/zero: " + want, "stdin: " + want}) {
		t.Error(found)
	}
}

func FuzzRead(f *testing.F) {
	for _, text := range []string{
		shop, "{}{}", "---\n--- a\n", "kind: List\nitems: [{}]",
		`{"kind":"GatewayList","apiVersion":"networking.istio.io/v1","items":[{"metadata":{"name":"a"},"spec":{"selector":{"a":"b"}}}]}`,
		"apiVersion: v1\nkind: Service\nmetadata: {name: a, annotations: {a/ips: b}}\nspec: null\nstatus: 5",
		"apiVersion: gateway.networking.k8s.io/v1\nkind: TLSRoute\nmetadata: {name: a}\nspec: {parentRefs: [{kind: 5}]}",
		"apiVersion: externaldns.k8s.io/v1alpha1\nkind: DNSEndpoint\nmetadata: {name: a, labels: }",
		"apiVersion: a/b/c\nkind: y\nmetadata: {name: a}",
	} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		start := time.Now()
		objects, _ := manifest.Read(manifest.Input{Paths: []string{"-"}, Stdin: strings.NewReader(text), Address: anAddress})
		for _, path := range []string{
			"/api", "/apis", "/api/v1", "/api/v1/services", "/apis/networking.istio.io/v1/gateways", "/api/v1/namespaces",
		} {
			if code, body := get(t, objects, path); code != 200 || !strings.HasPrefix(body, "{") {
				t.Errorf("%s: %d %s", path, code, body)
			}
		}
		if took := time.Since(start); took > 10*time.Second {
			t.Errorf("reading took %s", took)
		}
	})
}

// Fields that kubectl would reject are reported, and the rest of the object is used.
func TestWarnings(t *testing.T) {
	for _, c := range []struct{ text, want string }{
		{
			strings.Replace(shop, "rules:", "ingresClassName: nginx, rules:", 1),
			`stdin:1: Ingress default/shop: unknown field "spec.ingresClassName": it is ignored`,
		},
		{
			strings.Replace(shop, "Ingress", "Ingres", 1),
			`stdin:1: Ingres default/shop: kind: "Ingres" is unknown in networking.k8s.io/v1: ` +
				"must be Ingress, IngressClass, or another kind that publishes nothing",
		},
		{
			strings.Replace(shop, "networking.k8s.io/v1", "example.org/v1", 1),
			"stdin:1: Ingress default/shop: publishes nothing: " +
				"external-dns reads the Ingress of networking.k8s.io/v1 alone, not of example.org/v1",
		},
		{
			strings.Replace(shop, "shop.example.org", `"shop.${DOMAIN}"`, 1),
			"stdin:1: Ingress default/shop: ${DOMAIN} is filled in when Flux applies it, and its existing names are kept: " +
				"use the manifests that Flux applies: flux build kustomization … | spokedns plan --file=-",
		},
		{
			shop + "metadata: {name: shop}\n",
			"stdin:5: metadata is twice in one document: put --- on a line of its own between two objects",
		},
		{
			strings.Replace(shop, "spec:", "spec: {}\nspec:", 1),
			"stdin:5: spec is twice in one mapping: the last one is used",
		},
		{
			"apiVersion: gateway.networking.k8s.io/v1\nkind: HTTPRoute\nmetadata: {name: a}\n" +
				"spec: {parentRefs: [{name: edge, namespace: infra}]}\n",
			"stdin:1: HTTPRoute default/a: Gateway infra/edge is in no manifest: planned as if it accepts the object. " +
				"Rules for gatewayClasses do not apply",
		},
		{
			"apiVersion: k8s.nginx.org/v1\nkind: DNSEndpoint\nmetadata: {name: a}\n",
			"stdin:1: DNSEndpoint default/a: publishes nothing: " +
				"external-dns reads the DNSEndpoint of externaldns.k8s.io/v1alpha1 alone, not of k8s.nginx.org/v1",
		},
		{
			"apiVersion: argoproj.io/v1alpha1\nkind: Application\nmetadata: {name: a}\n---\n" +
				"apiVersion: argoproj.io/v1alpha1\nkind: Application\nmetadata: {name: b}\n",
			"stdin:1: Application default/a: what it installs is not planned: add its rendered manifests, too: " +
				"helm template … | spokedns plan --file=- (and 1 more alike)",
		},
		{shop, ""},
	} {
		objects, problems := manifest.Read(manifest.Input{Paths: []string{"-"}, Stdin: strings.NewReader(c.text)})
		var found []string
		for _, p := range append(problems, objects.Warnings...) {
			found = append(found, p.Error())
		}
		if got := strings.Join(found, "\n"); got != c.want {
			t.Errorf("%s: got %d objects and %q, want %q", c.text, objects.Count, got, c.want)
		}
	}
}
