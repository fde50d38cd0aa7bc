package fleet

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
)

// clustersOfSecrets returns the clusters of labeled kubeconfig Secrets.
func (f *Fleet) clustersOfSecrets(ctx context.Context) ([]Cluster, error) {
	var list corev1.SecretList
	err := f.opts.Client.List(ctx, &list, client.InNamespace(f.opts.Namespace), client.MatchingLabels{v1alpha1.KubeconfigLabel: "true"})
	if err != nil {
		return nil, err
	}
	var out []Cluster
	for i := range list.Items {
		s := &list.Items[i]
		if s.DeletionTimestamp != nil {
			continue
		}
		c := f.cluster(v1alpha1.Kubeconfig, s.Namespace, s.Name, s.Labels)
		c.Created = s.CreationTimestamp.Time
		parse := func() Cluster { return c.withConfig(f.kubeconfig(s, "kubeconfig", "value", "config")) }
		out = append(out, f.withCachedAccess(c, s.ResourceVersion, parse))
	}
	return out, nil
}

// kubeconfig parses the kubeconfig in a Secret, from the first of the keys that exists.
func (f *Fleet) kubeconfig(s *corev1.Secret, keys ...string) (*rest.Config, *Unusable) {
	for _, key := range keys {
		if raw, ok := s.Data[key]; ok {
			cfg, unusable := Parse(raw, f.opts.Now())
			if unusable != nil {
				unusable.Text = fmt.Sprintf("Secret %s/%s, key %s: %s", s.Namespace, s.Name, key, unusable.Text)
			}
			return cfg, unusable
		}
	}
	return nil, &Unusable{NoKubeconfig, fmt.Sprintf("Secret %s/%s has the keys [%s]: must have %s",
		s.Namespace, s.Name, strings.Join(slices.Sorted(maps.Keys(s.Data)), ", "), strings.Join(keys, " or "))}
}

// readKubeconfig reads the kubeconfig in a Secret. If the Secret cannot be read, only this cluster is affected.
func (f *Fleet) readKubeconfig(ctx context.Context, namespace, name string, keys ...string) (*rest.Config, *Unusable) {
	var s corev1.Secret
	if err := f.opts.Client.Get(ctx, client.ObjectKey{Namespace: namespace, Name: name}, &s); err != nil {
		return nil, &Unusable{NoKubeconfig, fmt.Sprintf("Secret %s/%s: %s", namespace, name, firstLine(err))}
	}
	return f.kubeconfig(&s, keys...)
}

// clusterAPI returns the Clusters of Cluster API, with the kubeconfig that their control plane writes into a Secret.
func (f *Fleet) clusterAPI(ctx context.Context) ([]Cluster, error) {
	objects, err := f.objects(ctx, schema.GroupKind{Group: "cluster.x-k8s.io", Kind: "Cluster"})
	if err != nil {
		return nil, err
	}
	return inParallel(objects, func(u *unstructured.Unstructured) Cluster {
		c := f.fromObject(v1alpha1.ClusterAPI, u)
		read := func() Cluster { return c.withConfig(f.readKubeconfig(ctx, c.Namespace, c.Name+"-kubeconfig", "value")) }
		return f.withCachedAccess(c, u.GetResourceVersion(), read)
	}), nil
}

// objects lists the objects of a kind, in the version that the server prefers. A kind that is not installed has none.
// Objects that are being deleted are skipped, because their clusters are deleted with them.
func (f *Fleet) objects(ctx context.Context, kind schema.GroupKind) ([]*unstructured.Unstructured, error) {
	mapping, err := f.opts.Client.RESTMapper().RESTMapping(kind)
	if meta.IsNoMatchError(err) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	list := &unstructured.UnstructuredList{}
	list.SetGroupVersionKind(mapping.GroupVersionKind.GroupVersion().WithKind(kind.Kind + "List"))
	if err := f.opts.Client.List(ctx, list); err != nil {
		return nil, err
	}
	var out []*unstructured.Unstructured
	for i := range list.Items {
		if u := &list.Items[i]; u.GetDeletionTimestamp() == nil {
			out = append(out, u)
		}
	}
	return out, nil
}

// fromObject returns the cluster that a Cluster object represents.
func (f *Fleet) fromObject(source v1alpha1.Source, u *unstructured.Unstructured) Cluster {
	c := f.cluster(source, u.GetNamespace(), u.GetName(), u.GetLabels())
	c.Created = u.GetCreationTimestamp().Time
	c.HasObject = true
	c.object = objectRef{gvk: u.GroupVersionKind(), uid: u.GetUID()}
	c.BaseDomain = u.GetAnnotations()[f.opts.Annotation]
	return c
}

// Annotate sets the base domain on the cluster's object, or removes the annotation if domain is empty. It does nothing
// if the cluster has no object, or if the object was deleted or replaced since the listing.
func (f *Fleet) Annotate(ctx context.Context, c Cluster, domain string) error {
	if !c.HasObject {
		return nil
	}
	u := &unstructured.Unstructured{}
	u.SetGroupVersionKind(c.object.gvk)
	err := f.opts.Client.Get(ctx, client.ObjectKey{Namespace: c.Namespace, Name: c.Name}, u)
	isReplaced := err == nil && u.GetUID() != c.object.uid
	if apierrors.IsNotFound(err) || isReplaced {
		return nil
	}
	if err != nil {
		return fmt.Errorf("annotate cluster %s: %w", c.ID, err)
	}

	before := u.DeepCopy()
	annotations := u.GetAnnotations()
	if annotations[f.opts.Annotation] == domain {
		return nil
	}
	if annotations == nil {
		annotations = map[string]string{}
	}
	if domain == "" {
		delete(annotations, f.opts.Annotation)
	} else {
		annotations[f.opts.Annotation] = domain
	}
	u.SetAnnotations(annotations)
	if err := f.opts.Client.Patch(ctx, u, client.MergeFrom(before)); client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("annotate cluster %s: %w", c.ID, err)
	}
	return nil
}
