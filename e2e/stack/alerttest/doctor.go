package alerttest

import (
	"context"
	"fmt"
	"os/exec"
	"regexp"

	"github.com/spokedns/spokedns/e2e/stack"
)

// What awaitDoctor can wait for.
const (
	reported    = true
	notReported = false
)

// awaitDoctor waits until doctor reports an alert of the webhook as a problem, or does not.
func (a *Alert) awaitDoctor(wantLine bool) {
	a.t.Helper()
	if a.chart != "webhook" {
		return
	}
	program, err := stack.Program(a.t.Context(), "webhook")
	must(a.t, err)

	line := regexp.MustCompile(`(?m)^(FAIL|WARN) .*` + a.rule.Alert)
	summary := regexp.MustCompile(`\d+ passed`)
	must(a.t, stack.Eventually(a.t.Context(), stack.Patience, func(context.Context) error {
		// The exit status is ignored, because only the output tells which problems doctor has found.
		out, _ := exec.CommandContext(a.t.Context(), program, "doctor", "--url="+a.urls[0], "--timeout=1ms").CombinedOutput()
		finished := summary.Match(out)
		gotLine := line.Match(out)
		if !finished || gotLine != wantLine {
			return fmt.Errorf("doctor should report %s: %t, but prints:\n%s", a.rule.Alert, wantLine, out)
		}
		return nil
	}))
}
