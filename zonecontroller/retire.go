package main

import (
	"context"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/internal/interrupt"
	"github.com/spokedns/spokedns/internal/process"
	"github.com/spokedns/spokedns/internal/program"
	"github.com/spokedns/spokedns/internal/retire"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// retireCommand removes the finalizers of DNSZones and DNSServers before the controller is uninstalled, because they could
// not be deleted afterwards. Published records are kept.
type retireCommand struct {
	program.Kubernetes `embed:""`
	Namespace          string `placeholder:"NAME" group:"Kubernetes" env:"NAMESPACE,POD_NAMESPACE" help:"Namespace of the Lease. Default: the pod's namespace."`
	Lease              string `default:"spokedns-zonecontroller" group:"Kubernetes" help:"Lease for leader election."`
}

func (r retireCommand) Run(ctx context.Context, s process.Streams) error {
	interrupt.NeedsCleanup(ctx)
	namespace, err := program.Namespace(r.Namespace, "the Lease")
	if err != nil {
		return err
	}
	r.Namespace = namespace
	api, err := connect(r.Kubernetes)
	if err != nil {
		return err
	}
	return r.retire(ctx, api, s)
}

func (r retireCommand) retire(ctx context.Context, api client.Client, s process.Streams) error {
	return retire.Controller{
		Program: "zonecontroller", Namespace: r.Namespace, Lease: r.Lease, Client: api, Log: s.Log,
		Finalizer: v1alpha1.Finalizer, Kinds: []client.ObjectList{&v1alpha1.DNSZoneList{}, &v1alpha1.DNSServerList{}},
	}.Retire(ctx)
}

// retireIfRemoved retires a controller that has stopped because its Deployment is deleted. Argo CD runs no hook when it prunes the
// controller, but it prunes the permissions last.
func (r retireCommand) retireIfRemoved(ctx context.Context, api client.Client, deployment string, s process.Streams) error {
	const withinGracePeriod = 25 * time.Second
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), withinGracePeriod)
	defer cancel()
	var d appsv1.Deployment
	err := api.Get(ctx, client.ObjectKey{Namespace: r.Namespace, Name: deployment}, &d)
	if apierrors.IsNotFound(err) || err == nil && d.DeletionTimestamp != nil {
		return r.retire(ctx, api, s)
	}
	if err != nil { // an uninstallation has deleted the permissions, after its hook has removed the finalizers
		s.Log.Info("the Deployment cannot be read, so the finalizers are left as they are", "error", err)
	}
	return nil
}
