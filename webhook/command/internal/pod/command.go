package pod

import (
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/internal/program"
	"github.com/spokedns/spokedns/webhook/dryrun/externaldns"
	"github.com/spokedns/spokedns/webhook/server/commandline"
)

// Selection has the flags of a command that runs in a pod of the release, unless it is given a configuration.
type Selection struct {
	Pod    string `env:"-" group:"Command" placeholder:"NAME" help:"Run in this pod of the webhook. Default without a configuration: a pod of the chart."`
	Plugin bool   `env:"-" group:"Command" hidden:""` // started by kubectl
}

// Locate returns the pod in which a command has to run, or nil if it runs in this process. If this process is already in a pod of the
// chart, Locate sets in.Config to the chart's configuration file. like is the value of --like.
func (s Selection) Locate(ctx context.Context, in *commandline.Invocation, like, namespace string) (found *Pod, err error) {
	if in.HasConfiguration() || like != "" {
		return found, nil // no pod
	}
	selectsNoPod := s == Selection{}
	if isInChartPod() && selectsNoPod {
		in.Config = commandline.ChartConfig
		return found, nil // no pod
	}
	if !in.HasFlag("--namespace") {
		namespace = "" // it is only the flag's default, so Find may search all namespaces
	}
	cluster := program.Kubernetes{Kubeconfig: in.Options.Kubernetes.Kubeconfig, Context: in.Options.Kubernetes.Context}
	found, err = Find(ctx, cluster, "spokedns-webhook/"+in.ProgramVersion, namespace, s.Pod)
	if err != nil {
		return nil, fmt.Errorf("no configuration is given with --config or --like, and none is found in the cluster: %w", err)
	}
	if in.Options.DryRun { // the pod does not get the variable DRY_RUN
		found.args = append(slices.Clip(found.args), "--dry-run")
	}
	return found, nil
}

// isInChartPod reports whether this process runs in a pod of the chart.
func isInChartPod() bool {
	_, err := os.Stat(commandline.ChartConfig)
	return err == nil
}

// Arguments returns the flags of the pod's webhook, followed by the user's flags without those that select the pod.
func (p *Pod) Arguments(given []string) []string {
	all := slices.Clone(p.args)
	for i := 0; i < len(given); i++ {
		name, _, hasValue := strings.Cut(given[i], "=")
		switch name {
		case "--plugin": // it has no value to skip
		case "--pod", "--kubeconfig", "--context", "--kube-context":
			if !hasValue {
				i++ // the value is the next argument
			}
		default:
			all = append(all, given[i])
		}
	}
	return all
}

// ExternalDNSFlags adds the flags of the pod's external-dns to the user's. hidden are those whose values are in a Secret or ConfigMap.
func (p *Pod) ExternalDNSFlags(given []string) (all, hidden []string) {
	// WithValues with nil removes a flag. The webhook has the key itself, and a command line must not show it.
	running := externaldns.WithValues(p.externalDNSFlags, "txt-encrypt-aes-key", nil)
	running = externaldns.WithValues(running, "webhook-provider-url", nil)
	return externaldns.SplitHidden(externaldns.MergeFlags(given, running))
}

// Simulate runs plan or takeover in the pod, with the flags of its external-dns. The user's flags take precedence.
func (p *Pod) Simulate(ctx context.Context, command string, args []string, stdin io.Reader, stdout, stderr io.Writer) error {
	webhookFlags, givenExternalDNSFlags := commandline.CutFlags(args)
	externalDNSFlags, hidden := p.ExternalDNSFlags(givenExternalDNSFlags)
	if len(hidden) > 0 {
		return fmt.Errorf("the flags %s of external-dns have values from a Secret or ConfigMap: give them after --", strings.Join(hidden, " "))
	}
	fmt.Fprintf(stderr, "This runs in pod %s/%s.\n", p.Namespace, p.Name)
	return p.Exec(ctx, slices.Concat([]string{command}, p.Arguments(webhookFlags), []string{"--"}, externalDNSFlags), stdin, stdout, stderr)
}
