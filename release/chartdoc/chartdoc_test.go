package chartdoc_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/spokedns/spokedns/release/chartdoc"
)

const values = `
# How many.
replicas: 2
image:
  # Where from.
  repository: ""
# Any labels.
labels: {a: b}
# Who is put up with.
tolerations: []
`

const constraints = `
replicas: {minimum: 1}
labels: {additionalProperties: {type: string}}
tolerations: {kubernetes: "[]Toleration"}
`

func TestSchemaIsDerivedFromValuesAndConstraints(t *testing.T) {
	parsed, err := chartdoc.Parse([]byte(values), []byte(constraints))
	if err != nil {
		t.Fatal(err)
	}
	text, err := chartdoc.Schema(parsed)
	if err != nil {
		t.Fatal(err)
	}
	var got struct {
		AdditionalProperties bool                      `json:"additionalProperties"`
		Properties           map[string]map[string]any `json:"properties"`
		Definitions          map[string]struct {
			AdditionalProperties bool           `json:"additionalProperties"`
			Properties           map[string]any `json:"properties"`
		} `json:"definitions"`
	}
	if err := json.Unmarshal(text, &got); err != nil {
		t.Fatal(err)
	}
	want := map[string]map[string]any{
		"global":   {"type": "object", "description": "Values of the chart above, which this one does not use."},
		"replicas": {"type": "integer", "minimum": 1.0, "description": "How many."},
		"image": {"type": "object", "additionalProperties": false, "properties": map[string]any{
			"repository": map[string]any{"type": "string", "description": "Where from."},
		}},
		"labels":      {"type": "object", "additionalProperties": map[string]any{"type": "string"}, "description": "Any labels."},
		"tolerations": {"type": "array", "items": map[string]any{"$ref": "#/definitions/Toleration"}, "description": "Who is put up with."},
	}
	if diff := cmp.Diff(want, got.Properties); diff != "" {
		t.Error(diff)
	}
	toleration := got.Definitions["Toleration"]
	allowsUnknown := got.AdditionalProperties || toleration.AdditionalProperties
	if allowsUnknown || toleration.Properties["tolerationSeconds"] == nil {
		t.Errorf("unknown values are allowed, or Toleration lacks its fields: %s", text)
	}
}

func TestTableHasARowForEachValue(t *testing.T) {
	parsed, err := chartdoc.Parse([]byte(values), []byte(constraints))
	if err != nil {
		t.Fatal(err)
	}
	page, err := chartdoc.README("before\n<!-- generated: values -->\nold\n<!-- end of values -->\nafter\n", parsed)
	if err != nil {
		t.Fatal(err)
	}
	want := "before\n<!-- generated: values -->\n\n| value | default | meaning |\n|---|---|---|\n" +
		"| `replicas` | `2` | How many. |\n| `image.repository` |  | Where from. |\n" +
		"| `labels` | `{a: b}` | Any labels. |\n| `tolerations` |  | Who is put up with. |\n\n<!-- end of values -->\nafter\n"
	if diff := cmp.Diff(want, page); diff != "" {
		t.Error(diff)
	}
	if _, err := chartdoc.README("no marks", parsed); err == nil {
		t.Error("a page without marks is written")
	}
}

func TestErrorsNameTheValue(t *testing.T) {
	for _, c := range []struct{ values, constraints, named string }{
		{"# Fine.\na: 1\nb: {}\n", "", "b (line 3)"},
		{"c:\n  d: \"\"\n", "", "c.d (line 2)"},
		{"# Help.\ne: a\n", "e: {enum: [a\n", "values.constraints.yaml: yaml: line"},
		{"# Help.\nf: {}\n", "f: {kubernetes: Pod5}", `f: kubernetes: "Pod5"`},
		{"# Help.\ng: []\n", "g: {kubernetes: '[]No'}", `g: kubernetes: "No"`},
		{"# Help.\nh: 1\n", "renamed: {minimum: 1}", "renamed: must be the path of a single value"},
		{"group:\n  # Help.\n  i: 1\n", "group: {minProperties: 1}", "group: must be the path of a single value"},
		{"# Help.\nj: 1\n", "j: {minimum: 1}\nj: {maximum: 2}", `"j" already defined`},
		{"# Help.\n# @schema {minimum: 1}\nk: 1\n", "", "k (line 3): @schema has no effect"},
		{"- a\n", "", "want one mapping"},
	} {
		parsed, err := chartdoc.Parse([]byte(c.values), []byte(c.constraints))
		if err == nil {
			_, err = chartdoc.Schema(parsed)
		}
		if err == nil || !strings.Contains(err.Error(), c.named) {
			t.Errorf("%q with %q: %v; want it to name %s", c.values, c.constraints, err, c.named)
		}
	}
}
