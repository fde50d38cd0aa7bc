package install

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
)

// Central gives clusters their credentials for the central DNS.
type Central interface {
	// Join returns the credential with which a cluster can write its subdomain, as the data of a Secret. current is the one that the
	// cluster has, or nil. If the cluster cannot have the subdomain, refusal says why.
	Join(ctx context.Context, cluster, subdomain string, current map[string][]byte) (credential map[string][]byte, refusal string, err error)
}

// certificateAnnotation on the pods has a digest of the certificate, so that a new one replaces them. etcd takes the user from the
// certificate with which a connection was opened.
const certificateAnnotation = v1alpha1.Group + "/certificate"

// joins reports whether the release should exist, and get a credential for the central DNS.
func (w Wish) joins() bool { return w.wantsRelease() && w.Subdomain != "" }

// join writes the cluster's credential if the namespace exists. A problem that users must solve is returned as a reason and a message.
func (r *helmRelease) join(ctx context.Context, cluster string) (Reason, string, error) {
	if exists, _, err := r.Namespace(ctx); !exists || err != nil {
		return "", "", err
	}
	if r.opts.Central == nil {
		return JoinFailed, "join is true, so corednsconfig must run with --central-config and --central-ca (join: true in its chart)", nil
	}
	existing, err := r.credential(ctx)
	if err != nil {
		return "", "", err
	}
	if existing.Name != "" && !r.isCopy(existing) {
		return SecretTaken, "Secret " + r.wish.Namespace + "/" + existing.Name + " exists and does not belong to this release: " +
			"choose another namespace, or delete this Secret if nothing uses it", nil
	}

	data, refusal, joinErr := r.opts.Central.Join(ctx, cluster, r.wish.Subdomain, existing.Data)
	switch {
	case joinErr != nil:
		return JoinFailed, joinErr.Error(), ctx.Err()
	case refusal != "":
		return SubdomainRefused, refusal, nil
	}
	r.annotatePods(data)
	return r.copy(ctx, &corev1.Secret{Type: corev1.SecretTypeTLS, Data: data}, v1alpha1.CredentialSecret)
}

// assumeCredential prepares a plan, in which the cluster keeps its credential.
func (r *helmRelease) assumeCredential(ctx context.Context) error {
	existing, err := r.credential(ctx)
	if err == nil && existing.Name != "" {
		r.annotatePods(existing.Data)
	}
	return err
}

// Credential returns the data of the credential that a cluster has in a namespace, or nil if it has none.
func (e *Engine) Credential(ctx context.Context, c Cluster, namespace string) (map[string][]byte, error) {
	release, err := e.connect(ctx, c, Wish{Namespace: namespace})
	if err != nil {
		return nil, err
	}
	if exists, _, err := release.Namespace(ctx); !exists || err != nil { // we have no permissions in a namespace before it exists
		return nil, err
	}
	existing, err := release.credential(ctx)
	if err != nil {
		return nil, err
	}
	return existing.Data, nil
}

// credential returns the Secret with the cluster's credential, or an empty one.
func (r *helmRelease) credential(ctx context.Context) (*corev1.Secret, error) {
	s, err := r.kube.CoreV1().Secrets(r.wish.Namespace).Get(ctx, v1alpha1.CredentialSecret, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		return &corev1.Secret{}, nil
	}
	return s, err
}

func (r *helmRelease) annotatePods(credential map[string][]byte) {
	r.wish.Values = clone(r.wish.Values)
	annotations, _ := r.wish.Values["podAnnotations"].(map[string]any)
	annotations = clone(annotations) // not nil
	annotations[certificateAnnotation] = shortDigest(credential[corev1.TLSCertKey])
	r.wish.Values["podAnnotations"] = annotations
}
