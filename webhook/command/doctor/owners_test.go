package doctor

import (
	"fmt"
	"strings"
	"testing"
)

func TestTheApexNeedsAPrefixBeforeItsTakeover(t *testing.T) {
	const view = "backend: {memory: {}}, " +
		"rules: [{match: {hosts: [example.org, www.example.org]}, action: rewrite, target: a, evenWithoutObject: true}]"
	for prefix, want := range map[string][]string{
		"":                       {"requests example.org, ", "--txt-prefix", "1 name, such as www.example.org"},
		"k8s.":                   {"requests example.org, ", "--txt-prefix", "1 name, such as www.example.org"},
		"_owner-%{record_type}.": {"2 names, such as example.org"},
	} {
		settings := fmt.Sprintf("targets: {a: {static: [10.0.0.1]}}\nexternalDNS: {txtPrefix: %q}", prefix)
		z := checkedZone(t, view, settings, record("example.org", "A", "10.0.0.2"), record("www.example.org", "A", "10.0.0.2"))
		z.check(t.Context())
		for _, text := range want {
			if got := linesOf(z.report, "owners"); !strings.Contains(got, text) {
				t.Errorf("prefix %q: got %q, want %q", prefix, got, text)
			}
		}
	}
}
