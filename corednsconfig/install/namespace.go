package install

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	corev1apply "k8s.io/client-go/applyconfigurations/core/v1"
	"k8s.io/client-go/discovery"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
	"github.com/spokedns/spokedns/corednsconfig/internal/quickcheck"
)

// Namespace implements managedRelease. A namespace that is being deleted counts as missing, and only then is there a reason.
func (r *helmRelease) Namespace(ctx context.Context) (exists bool, reason string, err error) {
	if r.hasNamespace {
		return true, "", nil
	}
	ns, err := r.kube.CoreV1().Namespaces().Get(ctx, r.wish.Namespace, metav1.GetOptions{})
	switch {
	case apierrors.IsNotFound(err):
		return false, "", nil
	case err != nil:
		return false, "", err
	case ns.DeletionTimestamp != nil:
		return false, "namespace " + ns.Name + " is being deleted", nil
	}
	r.hasNamespace = true
	return true, "", nil
}

// CreateNamespace implements managedRelease. It uses apply, because a role can restrict the permission for that to a name.
func (r *helmRelease) CreateNamespace(ctx context.Context) error {
	ns := corev1apply.Namespace(r.wish.Namespace).WithLabels(map[string]string{managedBy: manager})
	_, err := r.kube.CoreV1().Namespaces().Apply(ctx, ns, metav1.ApplyOptions{FieldManager: manager})
	return err
}

// RemoveNamespace implements managedRelease. It only deletes a namespace that corednsconfig has created, and that is not in use.
func (r *helmRelease) RemoveNamespace(ctx context.Context) (whyKept string, err error) {
	ns, err := r.kube.CoreV1().Namespaces().Get(ctx, r.wish.Namespace, metav1.GetOptions{})
	if err != nil {
		return "", client.IgnoreNotFound(err)
	}
	if ns.Labels[managedBy] != manager {
		return "corednsconfig did not create it", nil
	}
	whyKept, err = r.whyNamespaceIsInUse(ctx)
	if whyKept != "" || err != nil {
		return whyKept, err
	}
	err = r.kube.CoreV1().Namespaces().Delete(
		ctx, ns.Name,
		metav1.DeleteOptions{Preconditions: &metav1.Preconditions{UID: &ns.UID, ResourceVersion: &ns.ResourceVersion}},
	)
	return "", client.IgnoreNotFound(err)
}

// whyNamespaceIsInUse returns a message such as "Pod x is in it", or "" if all objects in the namespace may be deleted with it.
func (r *helmRelease) whyNamespaceIsInUse(ctx context.Context) (string, error) {
	lists, err := r.getter.discoveryClient.ServerPreferredNamespacedResources()
	if err != nil { // an API service that does not respond must not block the removal
		return "its content cannot be listed: " + err.Error(), nil //nolint:nilerr // the namespace is kept
	}
	for _, list := range discovery.FilteredBy(discovery.SupportsAllVerbs{Verbs: []string{"list", "delete"}}, lists) {
		gv, err := schema.ParseGroupVersion(list.GroupVersion)
		if err != nil {
			return "", err
		}
		for _, resource := range list.APIResources {
			found, err := r.dynamic.Resource(gv.WithResource(resource.Name)).Namespace(r.wish.Namespace).List(ctx, metav1.ListOptions{})
			if apierrors.IsNotFound(err) || apierrors.IsMethodNotSupported(err) {
				continue
			}
			if err != nil {
				return "", fmt.Errorf("list %s: %w", resource.Name, err)
			}
			for i := range found.Items {
				if !isDisposable(&found.Items[i]) {
					return fmt.Sprintf("%s %s is in it", found.Items[i].GetKind(), found.Items[i].GetName()), nil
				}
			}
		}
	}
	return "", nil
}

// isDisposable reports whether an object is being deleted, belongs to another object, or exists in every namespace. Roles and Leases
// also count: they have no effect by themselves, and some of them contain our own permissions and the webhook's state.
func isDisposable(u *unstructured.Unstructured) bool {
	kind, name := u.GetKind(), u.GetName()
	switch {
	case u.GetDeletionTimestamp() != nil || len(u.GetOwnerReferences()) > 0:
		return true
	case kind == "ServiceAccount" && name == "default":
		return true
	case slices.Contains([]string{"Event", "Endpoints", "Role", "RoleBinding", "Lease"}, kind):
		return true
	case kind == "ConfigMap":
		return slices.Contains([]string{"kube-root-ca.crt", "istio-ca-root-cert", "openshift-service-ca.crt"}, name)
	case kind == "Secret":
		return u.GetAnnotations()[corev1.ServiceAccountNameKey] == "default"
	}
	return false
}

// Copy implements managedRelease. It copies Secrets from the management cluster into the namespace of the release.
// A problem that users must solve is returned as a reason and a message.
func (r *helmRelease) Copy(ctx context.Context, secrets []v1alpha1.SecretCopy) (Reason, string, error) {
	for _, s := range secrets {
		source := &corev1.Secret{}
		err := r.opts.Platform.Get(ctx, client.ObjectKey{Namespace: r.opts.Namespace, Name: s.Source}, source)
		if apierrors.IsNotFound(err) {
			return SecretMissing, fmt.Sprintf("Secret %s is to be copied and is not in namespace %s", s.Source, r.opts.Namespace), nil
		}
		if err != nil {
			return "", "", fmt.Errorf("read Secret %s: %w", s.Source, err)
		}
		if problem := reasonNotToCopy(source); problem != "" {
			return SecretRefused, fmt.Sprintf("Secret %s is not copied: %s", s.Source, problem), nil
		}
		r.facts.Add(quickcheck.Rarely, r.hasSecretVersion(client.ObjectKeyFromObject(source), source.ResourceVersion))
		if reason, problem, err := r.copy(ctx, source, s.Target); reason != "" || err != nil {
			return reason, problem, err
		}
	}
	return "", "", nil
}

// hasSecretVersion returns a test whether a Secret of the management cluster is unchanged.
func (e *Engine) hasSecretVersion(key client.ObjectKey, version string) func(context.Context, *rest.Config) bool {
	return func(ctx context.Context, _ *rest.Config) bool {
		var s corev1.Secret
		return e.opts.Platform.Get(ctx, key, &s) == nil && s.ResourceVersion == version
	}
}

// reasonNotToCopy returns why a Secret must not leave the management cluster, or "". A kubeconfig, for example, gives
// access to another cluster.
func reasonNotToCopy(s *corev1.Secret) string {
	switch {
	case s.Labels[v1alpha1.KubeconfigLabel] != "":
		return "it is the kubeconfig of a cluster"
	case s.Labels[v1alpha1.CentralLabel] != "":
		return "it is a key of the central DNS"
	case s.Type == corev1.SecretTypeServiceAccountToken, s.Type == "helm.sh/release.v1":
		return "it is of type " + string(s.Type)
	}
	return ""
}

// copy creates or updates one copy. It never replaces a Secret that is not a copy.
func (r *helmRelease) copy(ctx context.Context, source *corev1.Secret, target string) (Reason, string, error) {
	secrets := r.kube.CoreV1().Secrets(r.wish.Namespace)
	desired := &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: r.wish.Namespace, Name: target,
			Labels: map[string]string{managedBy: manager, copyLabel: r.wish.Release},
		},
		Type: source.Type, Data: source.Data,
	}

	existing, err := secrets.Get(ctx, target, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		existing, err = secrets.Create(ctx, desired, metav1.CreateOptions{})
	}
	if err != nil {
		return "", "", err
	}

	if !r.isCopy(existing) {
		return SecretTaken, fmt.Sprintf(
			"Secret %s/%s exists and is not a copy of this release: choose another target, or delete this Secret if nothing uses it",
			r.wish.Namespace, target,
		), nil
	}
	r.facts.AddVersion(quickcheck.Rarely, "/api/v1/namespaces/"+r.wish.Namespace+"/secrets/"+target, existing.ResourceVersion)
	return "", "", r.updateCopy(ctx, existing, desired)
}

func (r *helmRelease) isCopy(s *corev1.Secret) bool {
	return s.Labels[copyLabel] == r.wish.Release && s.Labels[managedBy] == manager
}

// updateCopy gives an existing copy the desired type and data.
func (r *helmRelease) updateCopy(ctx context.Context, existing, desired *corev1.Secret) error {
	secrets := r.kube.CoreV1().Secrets(r.wish.Namespace)
	if existing.Type == desired.Type && maps.EqualFunc(existing.Data, desired.Data, bytes.Equal) {
		return nil
	}

	isImmutable := existing.Immutable != nil && *existing.Immutable
	if existing.Type != desired.Type || isImmutable { // an update would be rejected
		options := metav1.DeleteOptions{Preconditions: &metav1.Preconditions{UID: &existing.UID}}
		if err := secrets.Delete(ctx, desired.Name, options); client.IgnoreNotFound(err) != nil {
			return err
		}
		_, err := secrets.Create(ctx, desired, metav1.CreateOptions{})
		return err
	}
	existing.Data = desired.Data
	_, err := secrets.Update(ctx, existing, metav1.UpdateOptions{})
	return err
}

// DeleteOtherCopies implements managedRelease. It deletes the release's copies of Secrets that are not in the list.
func (r *helmRelease) DeleteOtherCopies(ctx context.Context, secrets []v1alpha1.SecretCopy) error {
	secretClient := r.kube.CoreV1().Secrets(r.wish.Namespace)
	copies, err := secretClient.List(
		ctx,
		metav1.ListOptions{LabelSelector: managedBy + "=" + manager + "," + copyLabel + "=" + r.wish.Release},
	)
	if err != nil {
		return err
	}
	for i := range copies.Items {
		s := &copies.Items[i]
		isCredential := r.wish.joins() && s.Name == v1alpha1.CredentialSecret
		if isCredential || slices.ContainsFunc(secrets, func(c v1alpha1.SecretCopy) bool { return c.Target == s.Name }) {
			continue
		}
		options := metav1.DeleteOptions{Preconditions: &metav1.Preconditions{UID: &s.UID}}
		if err := secretClient.Delete(ctx, s.Name, options); client.IgnoreNotFound(err) != nil {
			return err
		}
	}
	return nil
}
