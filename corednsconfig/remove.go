package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
	"github.com/spokedns/spokedns/internal/interrupt"
	"github.com/spokedns/spokedns/internal/kubectl"
	"github.com/spokedns/spokedns/internal/process"
	"github.com/spokedns/spokedns/internal/program"
	"github.com/spokedns/spokedns/internal/retire"
	"github.com/spokedns/spokedns/internal/sleep"
)

// removeCommand deletes DNSForwardings, and waits until their forwarding rules are removed. If the controller is
// uninstalled first, its finalizers prevent the deletion.
type removeCommand struct {
	program.Kubernetes `embed:""`

	Names       []string      `arg:"" optional:"" name:"name" help:"DNSForwardings to delete."`
	Patience    time.Duration `default:"10m" help:"Timeout for the controller to remove the forwarding rules."`
	OrphanAfter time.Duration `placeholder:"DURATION" help:"Wait at most this long for an unreachable cluster. Default: orphanAfter of the DNSForwarding."`

	Release releaseState `embed:""`
}

func (r removeCommand) Run(ctx context.Context, s process.Streams) error {
	interrupt.NeedsCleanup(ctx)
	cfg, err := kubectl.Config(r.Kubernetes, userAgent())
	if err != nil {
		return err
	}
	scheme := runtime.NewScheme()
	if err := errors.Join(v1alpha1.AddToScheme(scheme), clientgoscheme.AddToScheme(scheme)); err != nil {
		return err
	}
	api, err := client.New(cfg, client.Options{Scheme: scheme})
	if err != nil {
		return err
	}
	return r.run(ctx, api, s)
}

func (r removeCommand) run(ctx context.Context, api client.Client, s process.Streams) error {
	var err error
	if r.Release.hasSucceeded() {
		err = r.remove(ctx, api, s)
	} else {
		s.Log.Info("the last installation or upgrade has not succeeded, so the clusters keep their rules and names")
		err = retire.Controller{
			Program: "corednsconfig", Namespace: r.Release.Namespace, Lease: r.Release.Lease, Client: api, Log: s.Log,
			Finalizer: v1alpha1.Finalizer, Kinds: []client.ObjectList{&v1alpha1.DNSForwardingList{}},
		}.Retire(ctx)
	}
	if err == nil {
		r.Release.forget(ctx, api, s.Log)
	}
	return err
}

// pollInterval is the interval between two checks for remaining objects.
const pollInterval = time.Second

func (r removeCommand) remove(ctx context.Context, api client.Client, s process.Streams) error {
	for _, name := range r.Names {
		if err := r.delete(ctx, api, name); client.IgnoreNotFound(err) != nil {
			return fmt.Errorf("delete DNSForwarding %s: %w", name, err)
		}
	}

	ctx, cancel := context.WithTimeout(ctx, r.Patience)
	defer cancel()
	lastMessage := ""
	for {
		left, err := remaining(ctx, api)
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

func (r removeCommand) delete(ctx context.Context, api client.Client, name string) error {
	var f v1alpha1.DNSForwarding
	if err := api.Get(ctx, client.ObjectKey{Name: name}, &f); err != nil {
		return err
	}
	if r.OrphanAfter > 0 && (f.Spec.OrphanAfter == nil || f.Spec.OrphanAfter.Duration > r.OrphanAfter) {
		original := f.DeepCopy()
		f.Spec.OrphanAfter = &metav1.Duration{Duration: r.OrphanAfter}
		if err := api.Patch(ctx, &f, client.MergeFrom(original)); err != nil {
			return err
		}
	}
	return api.Delete(ctx, &f)
}

// remaining returns all DNSForwardings that are being deleted, with the number of their clusters. Flux deletes the user's own ones
// together with the release.
func remaining(ctx context.Context, api client.Reader) ([]string, error) {
	var list v1alpha1.DNSForwardingList
	if err := api.List(ctx, &list); err != nil {
		return nil, fmt.Errorf("list DNSForwardings: %w", err)
	}
	var left []string
	for _, f := range list.Items {
		if f.DeletionTimestamp != nil {
			left = append(left, fmt.Sprintf("%s in %d clusters", f.Name, len(f.Status.Clusters)))
		}
	}
	return left, nil
}
