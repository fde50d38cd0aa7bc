package content

import (
	"slices"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// HasEnded reports whether a DNSZone is deleted, and somebody has meant that: by deleting the object itself, or with a deletionPolicy.
// Until then, it still requests its zone.
func HasEnded(z *v1alpha1.DNSZone) bool {
	return z.DeletionTimestamp != nil && (z.Spec.DeletionPolicy != "" || !canBePruned(z))
}

// canBePruned reports whether a tool manages the object. Such a tool deletes it when it is missing from a chart or a folder, which a
// typing error can cause.
func canBePruned(z *v1alpha1.DNSZone) bool {
	marks := []string{
		"app.kubernetes.io/managed-by", "app.kubernetes.io/instance", // Helm, and Argo CD before version 3
		"argocd.argoproj.io/tracking-id", "argocd.argoproj.io/instance", "kustomize.toolkit.fluxcd.io/name",
		"applyset.kubernetes.io/part-of", "config.k8s.io/owning-inventory", "kapp.k14s.io/app",
	}
	return len(z.OwnerReferences) > 0 || slices.ContainsFunc(marks, func(key string) bool {
		return z.Labels[key] != "" || z.Annotations[key] != ""
	})
}
