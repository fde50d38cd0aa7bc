package check

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/server/backendkind"
	"github.com/spokedns/spokedns/webhook/server/diagnosis"
)

func TestOnlyALastingRefusalFailsAnInstallation(t *testing.T) {
	t.Setenv("RELEASE_COMMAND", "in-pod")
	t.Setenv("RELEASE_SERVERS", "own-dns")
	f, err := config.Decode("config", []byte(`views:
  - {name: cloud, zones: [dev.example.org], backend: {route53: {}}}
  - {name: own, zones: [dev.example.org], backend: {rfc2136: {servers: ["own-dns:53"]}}}`), backendkind.All())
	if err != nil {
		t.Fatal(err)
	}
	report := func(status diagnosis.Status, view, check, refusal string) *diagnosis.Report {
		line := diagnosis.Result{Status: status, View: view, Zone: "dev.example.org", Check: check, Refusal: refusal, Message: "`spokedns x`"}
		if check != "zone" {
			line.Hosts = []string{"www.dev.example.org"}
		}
		return &diagnosis.Report{Checks: []diagnosis.Result{line}}
	}
	healthy, starting := report(diagnosis.Passed, "cloud", "zone", ""), &diagnosis.Report{Settling: true}
	missing := report(diagnosis.Failed, "cloud", "zone", "rejected")
	const quiet, warning = "^error: <nil>$", "^WARNING: view cloud, zone dev.example.org: `in-pod x`\nerror: <nil>$"

	type reports []*diagnosis.Report // nil: no webhook responds. The last one is repeated
	for name, c := range map[string]struct {
		reports reports
		want    string
	}{
		"healthy":            {reports{nil, starting, healthy}, quiet},
		"refused at first":   {reports{missing, missing, healthy}, quiet},
		"the release's zone": {reports{report(diagnosis.Failed, "own", "zone", "rejected")}, quiet},
		"missing zone":       {reports{starting, missing}, `^error: view cloud, .*domainFilter: \{include: \[dev.example.org\]\}`},
		"missing permission": {reports{report(diagnosis.Failed, "cloud", "zone", "denied")}, "^error: .*grant them the permissions"},
		"outage":             {reports{report(diagnosis.Failed, "cloud", "zone", "")}, warning},
		"unowned name":       {reports{starting, report(diagnosis.Warning, "cloud", "names", "")}, warning},
		"misspelled zone":    {reports{report(diagnosis.Warning, "own", "zones", "")}, "^WARNING: view own, .*\nerror: <nil>$"},
		"no pod":             {reports{nil}, "^The running webhook was not checked: no Lease.*\nerror: <nil>$"},
		"slow pod":           {reports{starting}, "^The running webhook was not checked: .*\nerror: <nil>$"},
	} {
		synctest.Test(t, func(t *testing.T) {
			calls := 0
			ask := func(context.Context) (diagnosis.Report, error) {
				next := c.reports[min(calls, len(c.reports)-1)]
				calls++
				if next == nil {
					return diagnosis.Report{}, errors.New("no Lease")
				}
				return *next, nil
			}
			var output strings.Builder
			err := checkInstalled(t.Context(), f, ask, &output)
			if got := fmt.Sprint(output.String(), "error: ", err); !regexp.MustCompile(c.want).MatchString(got) {
				t.Errorf("%s: got %q, want %q", name, got, c.want)
			}
		})
	}
}
