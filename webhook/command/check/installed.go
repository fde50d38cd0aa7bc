package check

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spokedns/spokedns/internal/secret"
	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/command/internal/pages"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/server"
	"github.com/spokedns/spokedns/webhook/server/backendkind"
	"github.com/spokedns/spokedns/webhook/server/commandline"
	"github.com/spokedns/spokedns/webhook/server/diagnosis"
)

const (
	// startTimeout is how long the Job waits for the first synchronizations. Without --wait, Helm starts it together with the pod.
	startTimeout = 45 * time.Second
	// lastingProblem is how long a problem must last to be reported. A provider in the pod can start after the webhook.
	lastingProblem = 5 * time.Second
	reportInterval = 500 * time.Millisecond
)

// leader returns the report of the running webhook.
type leader func(context.Context) (diagnosis.Report, error)

// leaderOf returns the webhook that holds the Lease of a configuration.
func leaderOf(in *commandline.Invocation, f *config.File) leader {
	return func(ctx context.Context) (diagnosis.Report, error) {
		cluster, err := in.APIServer(f.Kubernetes) // not nil, because a Lease requires kubernetes.enabled
		if err != nil {
			return diagnosis.Report{}, err
		}
		address, err := server.LeaderAddress(ctx, cluster, f.Server.Lease)
		if err != nil {
			return diagnosis.Report{}, err
		}
		return pages.Diagnosis(ctx, "http://"+address)
	}
}

// checkInstalled returns an error if a service refuses a zone to a new installation, and warns of names that it does not publish. Only
// the webhook's pod has the cloud identity, the providers and the objects for that.
func checkInstalled(ctx context.Context, f *config.File, ask leader, stdout io.Writer) error {
	var (
		report diagnosis.Report
		err    error
	)
	deadline, lastWithoutResult := time.Now().Add(startTimeout), time.Now()
	for time.Now().Before(deadline) && time.Since(lastWithoutResult) < lastingProblem {
		if report, err = ask(ctx); err != nil || report.Settling {
			lastWithoutResult = time.Now()
		} else if warnings, refused := problemsIn(report, f); warnings == nil && refused == nil {
			return nil
		}
		if err := sleep.For(ctx, reportInterval); err != nil {
			return err
		}
	}

	warnings, refused := problemsIn(report, f)
	for _, warning := range warnings {
		fmt.Fprintln(stdout, "WARNING: "+strings.ReplaceAll(warning, "`spokedns ", "`"+releaseCommand()+" "))
	}
	if err == nil && report.Settling {
		err = errors.New("it has not finished its first synchronization")
	}
	if err != nil {
		fmt.Fprintf(stdout, "The running webhook was not checked: %v. Run `%s doctor` afterwards.\n", err, releaseCommand())
	}
	return refused
}

// problemsIn returns what a report says about zones and names. It ignores the views whose servers or DNSZones may still be starting.
func problemsIn(report diagnosis.Report, f *config.File) (warnings []string, refused error) {
	for _, c := range report.Checks {
		i := slices.IndexFunc(f.Views, func(v config.View) bool { return v.Name == c.View })
		isMisspelled := c.Check == "zones" && len(c.Hosts) > 0
		if i < 0 || !isMisspelled && (usesOwnServer(f.Views[i]) || f.Views[i].ZonesFrom != nil) {
			continue
		}
		message := secret.HideInURLs(c.Message)
		if !strings.HasPrefix(message, "view ") {
			message = strings.TrimSuffix("view "+c.View+", zone "+c.Zone, ", zone ") + ": " + message
		}
		switch {
		case c.Refusal != "":
			cause := &backend.Error{Kind: backend.Rejected, Err: errors.New(c.Message)}
			if c.Refusal == backend.Denied.String() {
				cause.Kind = backend.Denied
			}
			advice := backendkind.Advice(f.Views[i], c.Zone, cause)
			refused = errors.Join(refused, fmt.Errorf("%s. Fix: %s. Then run helm upgrade", message, advice))
		case c.Status == diagnosis.Failed, c.Status == diagnosis.Warning && len(c.Hosts) > 0:
			warnings = append(warnings, message)
		}
	}
	return warnings, refused
}
