package doctor

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"
	"unicode"

	"github.com/spokedns/spokedns/internal/secret"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/server/backendkind"
	"github.com/spokedns/spokedns/webhook/server/commandline"
	"github.com/spokedns/spokedns/webhook/server/diagnosis"
	"github.com/spokedns/spokedns/webhook/status/finding"
)

type (
	status = diagnosis.Status
	result = diagnosis.Result
)

const (
	passed  = diagnosis.Passed
	skipped = diagnosis.Skipped
	warning = diagnosis.Warning
	failed  = diagnosis.Failed
)

// report has the results of checks.
type report struct {
	Checks []result `json:"checks"`
	Probes []probe  `json:"probes,omitempty"` // the queries that checkRelease repeats outside the cluster

	view, zone string     // add copies them into each result
	explained  []viewHost // see markExplained
}

func (r *report) add(s status, check, message, fix string) {
	r.Checks = append(r.Checks, result{Status: s, View: r.view, Zone: r.zone, Check: check, Message: message, Fix: fix})
}

// addAll adds a line for each problem.
func (r *report) addAll(s status, check string, problems finding.Summary, fix string) {
	for _, line := range problems.Lines() {
		r.add(s, check, line, fix)
	}
}

// explainsZones reports whether the report shows that a zone was found, or why not.
func (r *report) explainsZones() bool {
	return r.zone != "" || slices.ContainsFunc(r.Checks, func(c result) bool { return c.Zone != "" || c.Status != passed })
}

// oneLine replaces line breaks and terminal escape characters, which logs and records can contain, by spaces.
func oneLine(text string) string {
	return strings.Join(strings.FieldsFunc(text, unicode.IsControl), " ")
}

func asSentence(text string) string {
	if strings.HasSuffix(text, "?") {
		return text
	}
	return strings.TrimSuffix(text, ".") + "."
}

// write prints the report as text or json. It returns the exit status 1 if a check has failed.
func (r *report) write(to io.Writer, format string) (err error) {
	count := map[status]int{}
	for i, c := range r.Checks {
		count[c.Status]++
		r.Checks[i].Message = secret.HideInURLs(oneLine(c.Message))
		r.Checks[i].Fix = oneLine(c.Fix)
	}

	if format == "text" {
		err = r.writeTable(to, count)
	} else {
		e := json.NewEncoder(to)
		e.SetIndent("", "  ")
		err = e.Encode(r)
	}
	if err == nil && count[failed] > 0 {
		return commandline.ExitStatus(1)
	}
	return err
}

// writeTable prints a line for each check. The problems come last, where a terminal still shows them, and the failures last of all.
func (r *report) writeTable(to io.Writer, count map[status]int) error {
	table := tabwriter.NewWriter(to, 0, 0, 2, ' ', 0)
	r.writeLines(table, passed, skipped)
	fmt.Fprintf(table, "\n%d passed, %d failed, %d with a warning, %d skipped.\n",
		count[passed], count[failed], count[warning], count[skipped])
	if count[warning]+count[failed] > 0 {
		fmt.Fprintln(table)
	}
	r.writeLines(table, warning)
	r.writeLines(table, failed)
	return table.Flush()
}

// maxWarnings is the number of warnings that the table shows for one check of a zone.
const maxWarnings = 15

// writeLines prints the checks that have one of the statuses.
func (r *report) writeLines(to io.Writer, statuses ...status) {
	warnings := map[[3]string]int{}
	for _, c := range r.Checks {
		if !slices.Contains(statuses, c.Status) {
			continue
		}
		if c.Status == warning {
			check := [3]string{c.View, c.Zone, c.Check}
			switch warnings[check]++; {
			case warnings[check] == maxWarnings+1:
				c.Message, c.Fix = "this check has more warnings. --output=json shows all", ""
			case warnings[check] > maxWarnings:
				continue
			}
		}
		word := string(c.Status)
		if c.Status == failed || c.Status == warning {
			word = strings.ToUpper(word)
		}
		if c.Fix != "" {
			c.Message = asSentence(c.Message) + " Fix: " + c.Fix
		}
		fmt.Fprintf(to, "%s\t%s %s\t%s\t%s\n", word, cmp.Or(c.View, "cluster"), c.Zone, c.Check, c.Message)
	}
}

// fixFor returns what users can do about an error of a view's backend.
func fixFor(err error, v config.View) string { return backendkind.Advice(v, "", err) }

// doubtFix is the fix for a valid setting that is probably a mistake. The message has the details.
const doubtFix = "correct that setting, unless it is intended"
