package main

import (
	"context"
	"log/slog"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// releaseState is what the chart tells its Job about the release. Flux and Helm also uninstall a release that has failed, and run the same
// hooks then. So the last hook of a successful revision writes an ID into a ConfigMap, and the Job compares that with its own.
type releaseState struct {
	Namespace          string `hidden:"" env:"POD_NAMESPACE"`
	Lease              string `hidden:""`
	RevisionID         string `hidden:""` // of the revision that is uninstalled; empty if the removal is certainly intended
	SucceededID        string `hidden:""` // of the last successful revision
	SucceededConfigMap string `hidden:""`
}

func (r releaseState) hasSucceeded() bool { return r.RevisionID == "" || r.RevisionID == r.SucceededID }

// forget deletes the ConfigMap, which Helm does not do for a hook. No later revision has the same ID, so a failure is harmless.
func (r releaseState) forget(ctx context.Context, api client.Writer, log *slog.Logger) {
	if r.SucceededID == "" {
		return
	}
	err := api.Delete(ctx, &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: r.Namespace, Name: r.SucceededConfigMap}})
	if client.IgnoreNotFound(err) != nil {
		log.Warn("a ConfigMap of the release is left", "name", r.SucceededConfigMap, "error", err)
	}
}
