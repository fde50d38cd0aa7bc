package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
	"github.com/spokedns/spokedns/internal/interrupt"
	"github.com/spokedns/spokedns/internal/process"
	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/program"
)

// removeCommand deletes DNSForwardings, and waits until their forwarding rules are removed. If the controller is
// uninstalled first, its finalizers prevent the deletion.
type removeCommand struct {
	program.Kubernetes `embed:""`

	Names    []string      `arg:"" name:"name" help:"DNSForwardings to delete."`
	Patience time.Duration `default:"10m" help:"Timeout for the controller to remove the forwarding rules."`
}

func (r removeCommand) Run(ctx context.Context, s process.Streams) error {
	interrupt.NeedsCleanup(ctx)
	cfg, err := r.Config(userAgent())
	if err != nil {
		return err
	}
	scheme := runtime.NewScheme()
	if err := v1alpha1.AddToScheme(scheme); err != nil {
		return err
	}
	api, err := client.New(cfg, client.Options{Scheme: scheme})
	if err != nil {
		return err
	}
	return r.remove(ctx, api, s)
}

// pollInterval is the interval between two checks for remaining objects.
const pollInterval = time.Second

func (r removeCommand) remove(ctx context.Context, api client.Client, s process.Streams) error {
	for _, name := range r.Names {
		f := &v1alpha1.DNSForwarding{}
		f.Name = name
		if err := api.Delete(ctx, f); client.IgnoreNotFound(err) != nil {
			return fmt.Errorf("delete DNSForwarding %s: %w", name, err)
		}
	}

	ctx, cancel := context.WithTimeout(ctx, r.Patience)
	defer cancel()
	lastMessage := ""
	for {
		left, err := r.remaining(ctx, api)
		if err != nil && ctx.Err() == nil {
			s.Log.Warn("cannot check the DNSForwardings", "error", err)
		}
		if err == nil && len(left) == 0 {
			return nil
		}
		if text := strings.Join(left, "; "); text != lastMessage {
			s.Log.Info("waiting until the forwarding rules are removed", "left", text)
			lastMessage = text
		}
		if sleep.For(ctx, pollInterval) != nil {
			break
		}
	}

	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return fmt.Errorf(
			"not removed within %s: %s. Check that the controller runs. It gives up an unreachable cluster after orphanAfter of the DNSForwarding",
			r.Patience, lastMessage,
		)
	}
	return ctx.Err()
}

// remaining returns the DNSForwardings that still exist, with the number of their clusters.
func (r removeCommand) remaining(ctx context.Context, api client.Reader) ([]string, error) {
	var left []string
	for _, name := range r.Names {
		var f v1alpha1.DNSForwarding
		err := api.Get(ctx, client.ObjectKey{Name: name}, &f)
		switch {
		case apierrors.IsNotFound(err):
			continue
		case err != nil:
			return nil, fmt.Errorf("read DNSForwarding %s: %w", name, err)
		default:
			left = append(left, fmt.Sprintf("%s in %d clusters", name, len(f.Status.Clusters)))
		}
	}
	return left, nil
}
