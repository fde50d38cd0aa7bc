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

	view, zone string // add copies them into each result
}

func (r *report) add(s status, check, message, fix string) {
	r.Checks = append(r.Checks, result{Status: s, View: r.view, Zone: r.zone, Check: check, Message: message, Fix: fix})
}

func (r *report) hasFailed() bool {
	return slices.ContainsFunc(r.Checks, func(c result) bool { return c.Status == failed })
}

// oneLine replaces line breaks and terminal escape characters, which logs and records can contain, by spaces.
func oneLine(text string) string {
	return strings.Join(strings.FieldsFunc(text, unicode.IsControl), " ")
}

// write prints the report as text or json. It returns the exit status 1 if a check has failed.
func (r *report) write(to io.Writer, format string) (err error) {
	for i, c := range r.Checks {
		r.Checks[i].Message = secret.HideInURLs(oneLine(c.Message))
		r.Checks[i].Fix = oneLine(c.Fix)
	}

	if format == "text" {
		err = writeTable(to, merged(r.Checks))
	} else {
		e := json.NewEncoder(to)
		e.SetIndent("", "  ")
		err = e.Encode(r)
	}
	if err == nil && r.hasFailed() {
		return commandline.ExitStatus(1)
	}
	return err
}

// writeTable prints a line for each check. The problems come last, where a terminal still shows them, and the failures last of all.
func writeTable(to io.Writer, checks []result) error {
	count := map[status]int{}
	for _, c := range checks {
		count[c.Status]++
	}
	table := tabwriter.NewWriter(to, 0, 0, 2, ' ', 0)
	writeLines(table, checks, passed, skipped)
	fmt.Fprintf(table, "\n%d passed, %d failed, %d with a warning, %d skipped.\n",
		count[passed], count[failed], count[warning], count[skipped])
	if count[warning]+count[failed] > 0 {
		fmt.Fprintln(table)
	}
	writeLines(table, checks, warning)
	writeLines(table, checks, failed)
	return table.Flush()
}

// maxLines is the number of lines that the table shows for one status and check of a zone.
const maxLines = 15

// writeLines prints the checks that have one of the statuses.
func writeLines(to io.Writer, checks []result, statuses ...status) {
	shown := map[[4]string]int{}
	for _, c := range checks {
		key := [...]string{string(c.Status), c.View, c.Zone, c.Check}
		switch shown[key]++; {
		case !slices.Contains(statuses, c.Status) || shown[key] > maxLines+1:
			continue
		case shown[key] > maxLines:
			c = result{Status: c.Status, View: c.View, Zone: c.Zone, Check: c.Check, Message: "this check has more. --output=json shows all"}
		}
		word := string(c.Status)
		if c.Status == failed || c.Status == warning {
			word = strings.ToUpper(word)
		}
		fmt.Fprintf(to, "%s\t%s %s\t%s\t%s\n", word, cmp.Or(c.View, "cluster"), c.Zone, c.Check, c.Text())
	}
}

// fixFor returns what users can do about an error of a view's backend.
func fixFor(err error, v config.View) string { return backendkind.Advice(v, "", err) }
