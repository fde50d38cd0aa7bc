package secret

import (
	"os"
	"strings"
	"testing"
)

// The chart has copies of the regular expressions that find secrets. In them, NAMES is a placeholder for the expression names.
func TestTheChartHasTheSameExpressions(t *testing.T) {
	template, err := os.ReadFile("../../charts/webhook/templates/_credentials.tpl")
	if err != nil {
		t.Fatal(err)
	}
	for _, expression := range []string{names, inURL, inCommand} {
		if !strings.Contains(strings.ReplaceAll(string(template), "NAMES", names), "`"+expression+"`") {
			t.Errorf("the chart lacks %s", expression)
		}
	}
}
