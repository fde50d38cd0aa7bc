package reference

import (
	"cmp"
	"fmt"
	"time"

	"github.com/spokedns/spokedns/webhook/view/problem"
)

// problemLists returns the table of the kinds of problems.
func problemLists() (map[string]string, error) {
	severities := map[problem.Severity]string{problem.Warning: "warning", problem.Failure: "failure", problem.Stopping: "stops changes"}
	table := tableHead("Kind", "Meaning", "Severity", "Event", "Alert")
	for _, kind := range problem.Kinds() {
		d := kind.Definition()
		event := map[time.Duration]string{problem.AtOnce: "at once", problem.NoEvents: "none"}[d.Patience]
		alert := fmt.Sprintf("[%s](../runbooks/%[1]s.md)", d.Alert)
		if d.Alert == "" {
			alert = "None. " + d.WhyNoAlert
		}
		table += row(code(string(kind)), d.Meaning, severities[d.Severity], cmp.Or(event, "after "+d.Patience.String()), alert)
	}
	return map[string]string{"problems": table}, nil
}
