package main

import (
	"slices"
	"strings"
)

// show prints the table, with the rules' decisions if there are any, and reports whether every answer is correct.
func show(out *screen, rows []row) bool {
	var cells [][]cell
	correct := 0
	headings := []string{"HOST", "KUBERNETES SAYS", "", "PUBLIC DNS", "INTERNAL DNS"}
	if rows[0].decision != nil {
		headings = slices.Insert(headings, 3, "RULES: PUBLIC | INTERNAL")
	}
	for _, r := range rows {
		line := []cell{
			{text: r.host}, {text: r.object}, {text: r.cluster, paint: out.dim},
			answerCell(out, r.public, r.expectation.public, &correct), answerCell(out, r.internal, r.expectation.internal, &correct),
		}
		if r.decision != nil {
			line = slices.Insert(line, 3, cell{text: r.decision.summary("public", r.cluster) + " | " + r.decision.summary("internal", r.cluster)})
		}
		cells = append(cells, line)
	}
	out.printf("\n")
	out.table(headings, cells)
	if correct < 2*len(rows) {
		out.printf("\n  %s\n\n", out.red("Not all answers are correct."))
		return false
	}
	out.printf(
		"\n  %s\n\n",
		out.green(
			"All answers are correct: public clients get the hub's address, internal clients the cluster's own, and no private address is public.",
		),
	)
	return true
}

// answerCell formats an answer, and increments the counter if the answer is correct.
func answerCell(out *screen, got []string, want string, correct *int) cell {
	text := strings.Join(got, " ")
	if text == "" {
		text = "no answer"
	}
	if text == want || want == "" && len(got) == 0 {
		*correct++
		return cell{"✓ " + text, out.green}
	}
	if want == "" {
		want = "no answer"
	}
	return cell{"✗ " + text + ", must be " + want, out.red}
}
