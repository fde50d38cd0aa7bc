package charts_test

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spokedns/spokedns/e2e/stack"
)

// openapi is the part of the API server's OpenAPI document that the test needs.
type openapi struct {
	Definitions map[string]map[string]any `json:"definitions"`
}

// awaitOpenAPI polls until the OpenAPI document has all the kinds. Those of new CRDs appear with a delay.
func (s server) awaitOpenAPI(kinds ...string) openapi {
	s.Helper()
	deadline := time.Now().Add(time.Minute)
	for {
		text, err := s.client.RESTClient().Get().AbsPath("/openapi/v2").SetHeader("Accept", "application/json").DoRaw(s.Context())
		if err != nil {
			s.Fatal(err)
		}
		var out openapi
		if err := json.Unmarshal(text, &out); err != nil {
			s.Fatal(err)
		}
		isMissing := func(kind string) bool { return len(out.schemaFiles(kind)) == 0 }
		if !slices.ContainsFunc(kinds, isMissing) {
			return out
		}
		if time.Now().After(deadline) {
			s.Fatalf("the API server does not describe %q", kinds)
		}
		time.Sleep(200 * time.Millisecond)
	}
}

// schemaFiles returns the JSON schemas of a kind, by the file name that kubeconform looks for.
func (o openapi) schemaFiles(kind string) map[string]any {
	files := map[string]any{}
	for name, definition := range o.Definitions {
		gvk, isResource := resourceKindOf(definition)
		if !isResource || gvk["kind"] != kind {
			continue
		}
		needed := map[string]any{}
		o.collect(name, needed)
		files[schemaFileName(gvk)] = map[string]any{"$ref": "#/definitions/" + name, "definitions": needed}
	}
	return files
}

// resourceKindOf returns the group, version and kind of a definition. A resource has exactly one such entry; PodSpec, for example, has
// none, and DeleteOptions has many.
func resourceKindOf(definition map[string]any) (gvk map[string]any, isResource bool) {
	entries, hasEntries := definition["x-kubernetes-group-version-kind"].([]any)
	if !hasEntries || len(entries) != 1 {
		return nil, false
	}
	gvk, isResource = entries[0].(map[string]any)
	return gvk, isResource
}

// schemaFileName returns a name such as service-v1.json or ingress-networking-v1.json.
func schemaFileName(gvk map[string]any) string {
	kind := strings.ToLower(fmt.Sprint(gvk["kind"]))
	group, hasGroup := gvk["group"].(string)
	if !hasGroup || group == "" {
		return fmt.Sprintf("%s-%s.json", kind, gvk["version"])
	}
	shortGroup, _, _ := strings.Cut(group, ".")
	return fmt.Sprintf("%s-%s-%s.json", kind, shortGroup, gvk["version"])
}

// writeSchemaFiles writes the JSON schemas of a kind to dir.
func (o openapi) writeSchemaFiles(t *testing.T, dir, kind string) {
	t.Helper()
	for name, schema := range o.schemaFiles(kind) {
		encoded, err := json.Marshal(schema)
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, name), encoded, 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

// collect adds a definition and those it refers to.
func (o openapi) collect(name string, collected map[string]any) {
	if _, have := collected[name]; have {
		return
	}
	collected[name] = nil // stops the recursion for recursive types
	strict := o.strict(o.Definitions[name], collected)
	parts := strings.Split(name, ".")
	typeName := parts[len(parts)-1]
	switch typeName { // OpenAPI declares a string, but the server also accepts numbers
	case "IntOrString", "Quantity":
		strict = map[string]any{"type": []string{"string", "number"}}
	}
	collected[name] = strict
}

// strict returns a copy of the schema that rejects unknown fields, and collects the definitions that the schema refers to.
func (o openapi) strict(schema any, collected map[string]any) any {
	switch v := schema.(type) {
	case []any:
		out := make([]any, len(v))
		for i := range v {
			out[i] = o.strict(v[i], collected)
		}
		return out
	case map[string]any:
		out := map[string]any{}
		for key, value := range v {
			out[key] = o.strict(value, collected)
		}
		if ref, ok := v["$ref"].(string); ok {
			o.collect(strings.TrimPrefix(ref, "#/definitions/"), collected)
		}
		_, hasFields := v["properties"].(map[string]any)
		allowsOtherFields := v["additionalProperties"] != nil || v["x-kubernetes-preserve-unknown-fields"] == true
		if hasFields && !allowsOtherFields {
			out["additionalProperties"] = false
		}
		return out
	}
	return schema
}

// Users check manifests with kubeconform, so it must accept ours. All its schemas come from the API server's OpenAPI document; it downloads
// none.
func (s server) agreesWithKubeconform(t *testing.T) {
	program, err := stack.Tool("kubeconform")
	if err != nil {
		t.Fatal(err)
	}
	schemaDir := t.TempDir()
	known := s.awaitOpenAPI("ServiceMonitor", "PrometheusRule", "Certificate", "ExternalSecret", "DNSForwarding", "DNSServer", "DNSZone")

	written := map[string]bool{}
	writeSchemasFor := func(r release) {
		for _, u := range r.objects {
			if !written[u.GetKind()] {
				known.writeSchemaFiles(r.t, schemaDir, u.GetKind())
				written[u.GetKind()] = true
			}
		}
	}
	runKubeconform := func(t *testing.T, manifest string) (string, error) {
		cmd := exec.CommandContext(t.Context(), program, "-strict", "-summary",
			"-schema-location", filepath.Join(schemaDir, "{{.ResourceKind}}{{.KindSuffix}}.json"))
		cmd.Stdin = strings.NewReader(manifest)
		out, err := cmd.CombinedOutput()
		return string(out), err
	}

	everyCase(t, func(t *testing.T, _, dir, values string) {
		text, err := manifest(t, dir, values)
		if err != nil {
			t.Fatal(err)
		}
		writeSchemasFor(parsed(t, text))
		out, err := runKubeconform(t, text)
		if err != nil || !strings.Contains(out, "Invalid: 0, Errors: 0, Skipped: 0") {
			t.Errorf("%v\n%s", err, out)
		}
	})

	// To show that validation is active, kubeconform must reject mistakes in nested fields.
	text, err := manifest(t, chartDir(t, "webhook"), "testdata/webhook/full.yaml")
	if err != nil {
		t.Fatal(err)
	}
	writeSchemasFor(parsed(t, text))
	for from, to := range map[string]string{
		"readOnlyRootFilesystem: true": "readOnlyRootFileSystem: true",
		"\n    - port: webhook":        "\n    - prot: webhook", // of the ServiceMonitor
		"replicas: 2":                  "replicas: two",
	} {
		wrong := strings.Replace(text, from, to, 1)
		if out, err := runKubeconform(t, wrong); wrong == text || err == nil {
			t.Errorf("with %s instead of %s kubeconform reports no error:\n%s", to, from, out)
		}
	}
}
