package dryrun

import (
	"context"
	"slices"
	"time"

	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/dryrun/manifest"
	"github.com/spokedns/spokedns/webhook/server/diagnosis"
	"github.com/spokedns/spokedns/webhook/stored"
)

// Diagnose returns what a webhook with a configuration would report after its first synchronizations. Unlike a plan, it continues if
// objects or zones cannot be read, because the report says that. canSynchronize is false if external-dns is known not to start.
func (s *Settings) Diagnose(ctx context.Context, f *config.File, canSynchronize bool) (diagnosis.Report, error) {
	if s.Cluster == nil {
		withObjects := *f
		f, withObjects.Kubernetes.Enabled = &withObjects, true
		s.UseManifests(manifest.None())
		AssumeAddresses([]*Settings{s}, []*config.File{f})
	}
	session, err := s.open(ctx, f)
	if err != nil {
		return diagnosis.Report{}, err
	}
	defer session.Stop()
	if s.Manifests == nil {
		session.ReadStoredState(ctx, stored.Diagnosis)
	}
	session.Watcher().AwaitLists(ctx, readTimeout)
	session.AwaitSites(ctx)
	for deadline := time.Now().Add(readTimeout); time.Now().Before(deadline) && sleep.For(ctx, pollInterval) == nil; {
		if _, err := session.Ready(ctx); err == nil {
			break
		}
	}

	_, listErr := session.Current().Labelled(ctx) // the error is a problem
	state := session.State(ctx)
	lacksObjects := func(r diagnosis.Result) bool { return r.Check == "objects" && r.Status == diagnosis.Failed }
	report := diagnosis.Judge(state)
	if listErr != nil || !canSynchronize || state.NotReady != "" || slices.ContainsFunc(report.Checks, lacksObjects) {
		return report, nil
	}
	if err = session.UpdateExternalDNS(); err == nil {
		err = session.Synchronize(ctx)
	}
	if err != nil {
		skipped := diagnosis.Result{Status: diagnosis.Skipped, Check: "names", Message: "external-dns cannot be simulated: " + err.Error()}
		report.Checks = append(report.Checks, skipped)
		return report, nil
	}
	listed := state.Snapshot
	state = session.State(ctx)
	state.Snapshot = listed // the records are judged as they are, and not as they would be
	return diagnosis.Judge(state), nil
}
