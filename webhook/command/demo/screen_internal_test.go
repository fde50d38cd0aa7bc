package demo

import (
	"fmt"
	"strings"
	"testing"
)

func TestEverythingFitsIntoEightyColumns(t *testing.T) {
	why := "pending deletion: " + strings.Repeat("no object requests this name; ", 6)
	pending := Answer{Values: []string{"203.0.113.10"}, Rule: "pending deletion", Why: why}
	for _, host := range []string{"shop.example.org", "a-longer-name.shop.example.org"} {
		table := &Table{
			Views: []string{"public", "internal"},
			Rows:  []Row{{Host: host, Type: "A", Objects: "ingress nginx", Targets: []string{"10.20.0.10"}, Answers: []Answer{pending, pending}}},
		}

		var screen strings.Builder
		fmt.Fprint(wrapping{&screen, 80}, table.Text(80))
		got := screen.String()
		hasAnswers := strings.Contains(got, "203.0.113.10 (pending)  203.0.113.10 (pending)\n")
		unwrapped := strings.Join(strings.Fields(got), " ")
		hasWholeReason := strings.Contains(unwrapped, strings.TrimSpace(why))
		if !hasAnswers || !hasWholeReason {
			t.Errorf("the answers or the reason are incomplete:\n%s", got)
		}
		if widest(got) > 80 {
			t.Errorf("%d columns:\n%s", widest(got), got)
		}
	}
}
