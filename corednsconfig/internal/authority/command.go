package authority

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"maps"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	typedcorev1 "k8s.io/client-go/kubernetes/typed/core/v1"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
	"github.com/spokedns/spokedns/internal/process"
	"github.com/spokedns/spokedns/internal/program"
)

// Command is the command central-certificates, which the chart central-dns runs before installations and upgrades.
type Command struct {
	program.Kubernetes `embed:""`

	Namespace     string   `required:"" env:"-" help:"Namespace of the Secrets."`
	CASecret      string   `required:"" env:"-" name:"ca-secret" help:"Secret of the CA. An existing one is never changed."`
	EtcdSecret    string   `required:"" env:"-" help:"Secret of etcd's certificate."`
	EtcdHosts     []string `required:"" env:"-" name:"etcd-host" help:"Name or address in etcd's certificate. Can be repeated."`
	CoreDNSSecret string   `required:"" env:"-" name:"coredns-secret" help:"Secret of CoreDNS's certificate."`
	CoreDNSUser   string   `required:"" env:"-" name:"coredns-user" help:"CoreDNS's user in etcd."`
	RootSecret    string   `required:"" env:"-" help:"Secret of the certificate of etcd's user root."`
}

// Run creates the missing Secrets, and renews the certificates that need it.
func (c Command) Run(ctx context.Context, s process.Streams) error {
	config, err := c.Config("spokedns-corednsconfig")
	if err != nil {
		return err
	}
	core, err := typedcorev1.NewForConfig(config)
	if err != nil {
		return err
	}
	if err := c.Ensure(ctx, core.Secrets(c.Namespace), time.Now(), s.Stdout); err != nil {
		return fmt.Errorf("central-certificates: %w", err)
	}
	return nil
}

// holder is the Secret of a certificate.
type holder struct {
	name     string
	subject  Subject
	existing *corev1.Secret // nil if there is none
}

// Ensure is Run with a given client. It writes one line to w for each change.
func (c Command) Ensure(ctx context.Context, secrets typedcorev1.SecretInterface, now time.Time, w io.Writer) error {
	const lifetime = 10 * Year // only an upgrade of the release renews them
	holders := []holder{
		{name: c.EtcdSecret, subject: Subject{Name: "etcd", Hosts: c.EtcdHosts, Lifetime: lifetime}},
		{name: c.CoreDNSSecret, subject: Subject{Name: c.CoreDNSUser, Lifetime: lifetime}},
		{name: c.RootSecret, subject: Subject{Name: "root", Lifetime: lifetime}},
	}
	ca, err := read(ctx, secrets, c.CASecret)
	if err != nil {
		return err
	}
	for i, h := range holders {
		if holders[i].existing, err = read(ctx, secrets, h.name); err != nil {
			return err
		}
		if err := c.checkExisting(holders[i].existing, ca); err != nil {
			return err
		}
	}

	if ca == nil {
		if ca, err = c.createCA(ctx, secrets, now); err != nil {
			return err
		}
		fmt.Fprintln(w, "wrote Secret", c.CASecret)
	}
	issuer, err := Parse(ca.Data)
	if err != nil {
		return fmt.Errorf("read Secret %s: %w", c.CASecret, err)
	}
	for _, h := range holders {
		if err := h.renew(ctx, secrets, issuer, now, w); err != nil {
			return fmt.Errorf("write Secret %s: %w", h.name, err)
		}
	}
	return nil
}

// checkExisting returns an error if a certificate exists that must not be replaced. The running etcd would reject one from a new CA.
func (c Command) checkExisting(existing, ca *corev1.Secret) error {
	switch {
	case existing == nil:
		return nil
	case existing.Labels[v1alpha1.CentralLabel] == "":
		return fmt.Errorf("another program has created Secret %s: delete it, or set tls.createCA to false", existing.Name)
	case ca == nil:
		return fmt.Errorf("the CA of Secret %s is missing: restore Secret %s. For a new CA, delete Secrets %s, %s and %s, upgrade "+
			"again, and restart the pods of the central DNS", existing.Name, c.CASecret, c.EtcdSecret, c.CoreDNSSecret, c.RootSecret)
	}
	return nil
}

func (c Command) createCA(ctx context.Context, secrets typedcorev1.SecretInterface, now time.Time) (*corev1.Secret, error) {
	files, err := Generate(c.CASecret, now)
	if err != nil {
		return nil, err
	}
	ca, err := secrets.Create(ctx, secretOf(c.CASecret, files), metav1.CreateOptions{})
	if err != nil {
		return nil, fmt.Errorf("write Secret %s: %w", c.CASecret, err)
	}
	return ca, nil
}

func (h holder) renew(ctx context.Context, secrets typedcorev1.SecretInterface, issuer Authority, now time.Time, w io.Writer) error {
	var current Files
	if h.existing != nil {
		current = h.existing.Data
	}
	files, err := issuer.Renew(current, h.subject, now)
	if err != nil || maps.EqualFunc(files, current, bytes.Equal) {
		return err
	}
	if h.existing == nil {
		_, err = secrets.Create(ctx, secretOf(h.name, files), metav1.CreateOptions{})
	} else {
		h.existing.Data = files
		_, err = secrets.Update(ctx, h.existing, metav1.UpdateOptions{})
	}
	if err == nil {
		fmt.Fprintln(w, "wrote Secret", h.name)
	}
	return err
}

// read returns a Secret, or nil if it does not exist.
func read(ctx context.Context, secrets typedcorev1.SecretInterface, name string) (*corev1.Secret, error) {
	s, err := secrets.Get(ctx, name, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read Secret %s: %w", name, err)
	}
	return s, nil
}

func secretOf(name string, files Files) *corev1.Secret {
	return &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{Name: name, Labels: map[string]string{v1alpha1.CentralLabel: "true"}},
		Type:       corev1.SecretTypeTLS, Data: files,
	}
}
