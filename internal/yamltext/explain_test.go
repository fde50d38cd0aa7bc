package yamltext_test

import (
	"strings"
	"testing"

	"github.com/spokedns/spokedns/internal/yamltext"
)

func TestAnErrorOnlyNamesACauseThatTheTextShows(t *testing.T) {
	causes := []string{"Markdown", "tabs", "column", "in quotes", "write a colon"}
	for text, want := range map[string]string{
		"```yaml\na: b\n```\n":        "Markdown",
		"a:\n\t- b\n":                 "tabs",
		"a:\n- b: c\n d: e\n":         "column",
		"a: b\n  c: d\n":              "column",
		"a:\n  b: c: d\n":             "in quotes",
		"a: b\nc true\n":              "write a colon",
		"a:\n  b: 'c' d\n  e: f\n":    "",
		"a:\n  b: c\n- d\n":           "",
		"a:\n  b: [c,\n  d: {e: f]\n": "",
	} {
		_, err := yamltext.Parse([]byte(text))
		if err == nil {
			t.Fatalf("%q is accepted", text)
		}
		for _, cause := range causes {
			if strings.Contains(err.Error(), cause) != (cause == want) {
				t.Errorf("%q: got %v, want the cause %q", text, err, want)
				break
			}
		}
	}
}

func TestADirectiveIsNoDocument(t *testing.T) {
	text := []byte("%YAML 1.2\n---\na: b\n")
	if file, err := yamltext.Parse(text); err != nil || len(file.Docs) != 1 {
		t.Errorf("got %v and %v, want one document", file, err)
	}
	var got struct{ A string }
	if err := yamltext.Unmarshal(text, &got); err != nil || got.A != "b" {
		t.Errorf("got %+v and %v", got, err)
	}
}
