package charts_test

import (
	"encoding/json"
	"maps"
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
		isMissing := func(kind string) bool { return len(out.files(kind)) == 0 }
		if !slices.ContainsFunc(kinds, isMissing) {
			return out
		}
		if time.Now().After(deadline) {
			s.Fatalf("the API server does not describe %q", kinds)
		}
		time.Sleep(200 * time.Millisecond)
	}
}

// files are the JSON schemas of a kind, by the name kubeconform looks for.
func (o openapi) files(kind string) map[string]any {
	out := map[string]any{}
	for name, definition := range o.Definitions {
		groups, _ := definition["x-kubernetes-group-version-kind"].([]any)
		for _, g := range groups {
			g, _ := g.(map[string]any)
			if g["kind"] != kind || len(groups) > 1 { // types in several groups are not resources
				continue
			}
			group, _ := g["group"].(string)
			version, _ := g["version"].(string)
			needed := map[string]any{}
			o.collect(name, needed)
			suffix := "-" + version
			if group != "" {
				short, _, _ := strings.Cut(group, ".")
				suffix = "-" + short + suffix
			}
			out[strings.ToLower(kind)+suffix+".json"] = map[string]any{"$ref": "#/definitions/" + name, "definitions": needed}
		}
	}
	return out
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
	dir := t.TempDir()
	known := s.awaitOpenAPI("ServiceMonitor", "PrometheusRule", "Certificate", "ExternalSecret", "DNSForwarding", "DNSServer", "DNSZone")

	written := map[string]bool{}
	conforms := func(t *testing.T, r release, manifest string) (string, error) {
		files := map[string]any{}
		for _, u := range r.objects {
			if !written[u.GetKind()] {
				maps.Copy(files, known.files(u.GetKind()))
				written[u.GetKind()] = true
			}
		}
		for name, schema := range files {
			text, err := json.Marshal(schema)
			if err == nil {
				err = os.WriteFile(filepath.Join(dir, name), text, 0o600)
			}
			if err != nil {
				t.Fatal(err)
			}
		}

		cmd := exec.CommandContext(t.Context(), program, "-strict", "-summary",
			"-schema-location", filepath.Join(dir, "{{.ResourceKind}}{{.KindSuffix}}.json"))
		cmd.Stdin = strings.NewReader(manifest)
		out, err := cmd.CombinedOutput()
		return string(out), err
	}

	everyCase(t, func(t *testing.T, _, dir, values string) {
		text, err := manifest(t, dir, values)
		if err != nil {
			t.Fatal(err)
		}
		out, err := conforms(t, parsed(t, text), text)
		if err != nil || !strings.Contains(out, "Invalid: 0, Errors: 0, Skipped: 0") {
			t.Errorf("%v\n%s", err, out)
		}
	})

	// To show that validation is active, kubeconform must reject mistakes in nested fields.
	text, err := manifest(t, chartDir(t, "webhook"), "testdata/webhook/full.yaml")
	if err != nil {
		t.Fatal(err)
	}
	for from, to := range map[string]string{
		"readOnlyRootFilesystem: true": "readOnlyRootFileSystem: true",
		"\n    - port: webhook":        "\n    - prot: webhook", // of the ServiceMonitor
		"replicas: 2":                  "replicas: two",
	} {
		wrong := strings.Replace(text, from, to, 1)
		if out, err := conforms(t, parsed(t, text), wrong); wrong == text || err == nil {
			t.Errorf("with %s instead of %s kubeconform reports no error:\n%s", to, from, out)
		}
	}
}
