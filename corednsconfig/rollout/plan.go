package rollout

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	udiff "github.com/aymanbagabas/go-udiff"

	"github.com/spokedns/spokedns/corednsconfig/corefile"
	"github.com/spokedns/spokedns/corednsconfig/dialect"
)

// inspect detects the cluster's DNS, and reads the stored state.
func (r *rollout) inspect(ctx context.Context) error {
	err := r.detect(ctx)
	var unsupported *dialect.Unsupported
	var forbidden *dialect.Forbidden
	switch {
	case errors.As(err, &unsupported):
		reason, text := string(unsupported.Reason), unsupported.Text
		switch unsupported.Reason {
		case dialect.Ambiguous:
			r.report.setUnknown(Detected, reason, "%s", text)
			return errReported
		case dialect.NoClusterDNS, dialect.UnknownServer:
			r.report.setFalse(Detected, reason, "%s", text)
		default:
			r.report.setTrue(Detected, "Found", "%s", text)
		}
		r.report.setFalse(Supported, reason, "%s", text)
		return errReported
	case errors.As(err, &forbidden):
		r.report.setFalse(Detected, "Forbidden", "a permission is missing: %v", err)
		return err
	case err != nil:
		r.report.setUnknown(Detected, "Unreachable", "%v", err)
		return err
	}

	r.report.Dialect = string(r.dns.Kind)
	r.report.setTrue(Detected, "Found", "%s in namespace %s, %s", r.dns.Kind, r.dns.Cluster.Namespace, versionText(r.dns.Cluster.Site.Version))
	r.report.setTrue(Supported, string(r.dns.Kind), "this cluster supports forwarding rules")
	r.report.Replicas = len(r.dns.Cluster.Pods)
	if r.dns.NodeLocal != nil {
		r.report.Replicas += len(r.dns.NodeLocal.Pods)
	}
	r.state, err = readState(ctx, r.cluster, r.dns.Cluster.Namespace)
	return err
}

func versionText(v corefile.Version) string {
	if !v.Known() {
		return "version unknown"
	}
	return "CoreDNS " + v.String()
}

// detect reads the configuration of the cluster's DNS, and detects its dialect.
func (r *rollout) detect(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, r.cluster.timeout) // for all requests together
	defer cancel()
	facts, err := dialect.Read(ctx, r.cluster)
	if err != nil {
		return fmt.Errorf("cluster %s: %w", r.cluster.name, err)
	}
	d, err := dialect.Detect(facts)
	if err != nil {
		return fmt.Errorf("cluster %s: %w", r.cluster.name, err)
	}
	r.dns = d
	r.configMaps = facts.ConfigMaps
	return nil
}

// KeptElsewhere is the reason of the condition Validated if another corednsconfig manages the cluster.
const KeptElsewhere = "KeptElsewhere"

// plan plans the change and runs the static check.
func (r *rollout) plan() error {
	if manager := r.state.managedElsewhere(r.platform); manager != "" {
		r.report.setFalse(Validated, KeptElsewhere,
			"%s: must be selected in only one of the two; if the other no longer exists, delete Secret %s/%s in the cluster",
			manager, r.dns.Cluster.Namespace, SecretName)
		r.report.setFalse(Applied, "Refused", "%s", manager)
		return errReported
	}

	change, err := r.opts.Planner(r.dns, r.wish.Forwards)
	if err == nil {
		r.change = change
		return nil
	}
	reason, text := faultsOf(err)
	if reason == "" {
		return fmt.Errorf("cluster %s: %w", r.cluster.name, err)
	}
	r.report.setFalse(Validated, reason, "%s", text)
	r.report.setFalse(Applied, "Refused", "the check of the configuration found an error")
	return errReported
}

// faultsOf returns the reason of the first fault in the static check, and the text of all. Other errors have no reason.
func faultsOf(err error) (reason, text string) {
	var lines []string
	for _, f := range corefile.Faults(err) {
		reason = cmp.Or(reason, string(f.Reason))
		lines = append(lines, f.Error())
	}
	return reason, strings.Join(lines, "\n")
}

// diff returns a unified diff of edits. Missing texts are /dev/null, as in diffs of files.
func diff(edits []dialect.Edit) string {
	var b strings.Builder
	for _, e := range edits {
		name := e.Ref.Name + "/" + e.Key
		if e.Ref.Namespace != "" {
			name = e.Ref.Namespace + "/" + name
		}
		before, after := "a/"+name, "b/"+name
		if e.Before == nil {
			before = "/dev/null"
		}
		if e.After == nil {
			after = "/dev/null"
		}
		b.WriteString(udiff.Unified(before, after, string(e.Before), string(e.After)))
	}
	return b.String()
}
