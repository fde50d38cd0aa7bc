package zones

import (
	"context"
	"fmt"
	"os/exec"
	"testing"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// TestRetire: what `helm uninstall` does before it takes the controller away. The DNS stays as it is, objects can be deleted,
// and a controller that is installed again knows what is its own.
func TestRetire(t *testing.T) {
	s := newSite(t)
	a := s.primary("a")
	stays, goes := s.dnszone("stays", s.zone), s.dnszone("goes", "goes."+s.zone)
	www := s.dnsrecord("www", "stays", "A", "192.0.2.1")
	s.create(stays, goes, www)
	s.is(stays, v1alpha1.Ready, "True Serving")
	s.is(goes, v1alpha1.Ready, "True Serving")
	s.is(www, v1alpha1.Ready, "True Answered")

	out, err := exec.CommandContext(s.ctx, parts.program, "retire", "--namespace="+home, "--kubeconfig="+parts.kubeconfig).CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	parts.controller.Kill() // it has ended already, or is about to
	s.delete(goes)
	if err := parts.client.Get(s.ctx, client.ObjectKeyFromObject(goes), goes); !apierrors.IsNotFound(err) {
		t.Errorf("without a controller the DNSZone cannot be deleted: %v, %q", err, goes.Finalizers)
	}
	s.answers("www."+s.zone, "A", []string{"192.0.2.1"}, a)
	s.answers("goes."+s.zone, "NS", []string{"ns1.goes." + s.zone + "."}, a)

	s.retiresInADeletedNamespace()

	change(s, www, func(r *v1alpha1.DNSRecord) { r.Spec.Values = []string{"192.0.2.9"} })
	s.must(s.lead(func(l *coordinationv1.Lease) error {
		if *l.Spec.HolderIdentity != "zonecontroller retire" {
			return fmt.Errorf("%s leads", *l.Spec.HolderIdentity)
		}
		return nil
	}))
	s.must(parts.controller.Restart(s.ctx))
	s.answers("www."+s.zone, "A", []string{"192.0.2.9"}, a)
	s.is(www, v1alpha1.Ready, "True Answered")
}

// retiresInADeletedNamespace deletes a namespace in which a DNSZone is left, and the controller and its Lease are not.
func (s *site) retiresInADeletedNamespace() {
	const name = "deleted"
	namespace := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name}}
	api, err := kubernetes.NewForConfig(parts.api.Config)
	s.must(err)
	_, err = api.CoreV1().Namespaces().Create(s.ctx, namespace, metav1.CreateOptions{})
	s.must(err)
	left := s.dnszone("left", "left."+s.zone)
	left.Namespace, left.Finalizers = name, []string{v1alpha1.Finalizer}
	s.must(parts.client.Create(s.ctx, left))
	s.must(api.CoreV1().Namespaces().Delete(s.ctx, name, metav1.DeleteOptions{}))
	s.must(parts.client.Delete(s.ctx, left))
	if out, err := exec.CommandContext(
		s.ctx, parts.program, "retire", "--namespace="+name, "--kubeconfig="+parts.api.Kubeconfig,
	).CombinedOutput(); err != nil {
		s.Fatalf("%v\n%s", err, out)
	}
	if err := parts.client.Get(s.ctx, client.ObjectKeyFromObject(left), left); !apierrors.IsNotFound(err) {
		s.Errorf("the DNSZone keeps its namespace from being deleted: %v, %q", err, left.Finalizers)
	}
}

// lead looks at the Lease and takes it away, so that nobody waits for it.
func (s *site) lead(look func(*coordinationv1.Lease) error) error {
	api, err := kubernetes.NewForConfig(parts.api.Config)
	if err != nil {
		return err
	}
	leases := api.CoordinationV1().Leases(home)
	l, err := leases.Get(s.ctx, "spokedns-zonecontroller", metav1.GetOptions{})
	if err != nil {
		return err
	}
	if err := look(l); err != nil {
		return err
	}
	return leases.Delete(context.WithoutCancel(s.ctx), l.Name, metav1.DeleteOptions{})
}
