package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/corednsconfig/controller"
	"github.com/spokedns/spokedns/corednsconfig/corefile"
	"github.com/spokedns/spokedns/corednsconfig/rollout"
	"github.com/spokedns/spokedns/internal/kubectl"
	"github.com/spokedns/spokedns/internal/process"
	"github.com/spokedns/spokedns/internal/program"
)

// planCommand prints the changes to one cluster.
type planCommand struct {
	program.Kubernetes `embed:""`

	Zones     []string `name:"zone" required:"" placeholder:"ZONE" help:"Zone to forward. Can be repeated."`
	Upstreams []string `name:"upstream" required:"" placeholder:"ADDRESS" help:"Address of a central DNS server, with an optional port. Can be repeated."`
}

func (p planCommand) Run(ctx context.Context, s process.Streams) error {
	want := corefile.Forward{Zones: p.Zones}
	var errs []error
	for _, text := range p.Upstreams {
		upstream, err := controller.ParseUpstream(text)
		if err != nil {
			errs = append(
				errs,
				fmt.Errorf("--upstream: %q: must be an IP address, with or without a port: 10.0.0.53, 10.0.0.53:5353 or [2001:db8::53]:5353", text),
			)
		}
		want.Upstreams = append(want.Upstreams, upstream)
	}
	if len(errs) > 0 {
		return errors.Join(errs...)
	}

	cfg, err := kubectl.Config(p.Kubernetes, userAgent())
	if err != nil {
		return err
	}
	engine, err := rollout.New(rollout.Options{Log: s.Log})
	if err != nil {
		return err
	}
	plan, err := engine.Plan(ctx, rollout.Cluster{Name: cfg.Host, Config: cfg}, rollout.Wish{Forwards: []corefile.Forward{want}, Beside: true})
	if err != nil {
		return fmt.Errorf("plan: %w", err)
	}
	return show(s.Stdout, plan)
}

// show prints a plan as a diff that patch accepts. Other lines come first and start with #. A rejected plan is an error.
func show(w io.Writer, plan rollout.Plan) error {
	for _, condition := range []string{rollout.Detected, rollout.Supported, rollout.Validated} {
		if c := plan.Condition(condition); c.Status == metav1.ConditionFalse {
			return fmt.Errorf("there would be no change: %s: %s", c.Reason, c.Message)
		}
	}

	fmt.Fprintf(w, "# dialect: %s\n", plan.Dialect)
	for _, condition := range []string{rollout.Validated, rollout.Applied} {
		c := plan.Condition(condition)
		fmt.Fprintf(w, "# %s %s: %s\n", strings.ToLower(c.Type), c.Status, strings.ReplaceAll(c.Message, "\n", "\n#   "))
	}
	for _, warning := range plan.Warnings {
		fmt.Fprintf(w, "# warning: %s\n", strings.ReplaceAll(warning, "\n", "\n#   "))
	}
	if plan.Diff == "" {
		fmt.Fprintln(w, "# nothing would change")
		return nil
	}
	_, err := io.WriteString(w, plan.Diff)
	return err
}
