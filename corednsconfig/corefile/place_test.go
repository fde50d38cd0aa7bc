package corefile_test

import (
	"testing"

	"github.com/spokedns/spokedns/corednsconfig/corefile"
)

// Messages have the line numbers of the edited Corefile, next. Users only see the existing file, so the numbers are translated.
func TestLineNumbersReferToExistingFile(t *testing.T) {
	existing := []byte("a\nb\nc\n")
	for name, c := range map[string]struct{ next, message, want string }{
		"at the end":     {"a\nb\nc\nours\nours\n", "Corefile:2: x, as at Corefile:5", "Corefile:2: x, as at the block that is to be added"},
		"in the middle":  {"a\nours\nb\nc\n", "/etc/coredns/Corefile:3 - Error", "/etc/coredns/Corefile:2 - Error"},
		"shorter":        {"a\nc\n", "Corefile:2 Corefile:1", "Corefile:3 Corefile:1"},
		"the same":       {"a\nb\nc\n", "Corefile:3", "Corefile:3"},
		"without a line": {"a\nb\nc\n", "Corefile: x", "Corefile: x"},
	} {
		if got := corefile.PlacesOf(existing, []byte(c.next)).Text(c.message); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
	fault := &corefile.Fault{Line: 3, Text: "see Corefile:3"}
	if got := corefile.PlacesOf(existing, []byte("a\nours\nb\nc\n")).Faults(fault).Error(); got != "Corefile:2: see Corefile:2" {
		t.Errorf("%q, want the line number in the existing file", got)
	}
}
