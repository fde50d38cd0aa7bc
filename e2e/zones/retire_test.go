package zones

import (
	"context"
	"os/exec"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// `helm uninstall` runs retire before it removes the controller. DNS is unchanged, objects can still be deleted, and a reinstalled
// controller recognizes its records.
func TestRetireKeepsDNS(t *testing.T) {
	s := newFixture(t)
	a := s.primary("a")
	kept, deleted := s.dnszone("stays", s.zone), s.dnszone("goes", "goes."+s.zone)
	www := s.dnsrecord("www", "stays", "A", "192.0.2.1")
	s.create(kept, deleted, www)
	s.awaitCondition(kept, v1alpha1.Ready, "True Serving")
	s.awaitCondition(deleted, v1alpha1.Ready, "True Serving")
	s.awaitCondition(www, v1alpha1.Ready, "True Answered")

	out, err := exec.CommandContext(s.ctx, shared.program, "retire",
		"--namespace="+controllerNamespace, "--kubeconfig="+shared.kubeconfig).CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	shared.controller.Kill() // it has already exited, or is about to
	s.delete(deleted)
	if err := shared.client.Get(s.ctx, client.ObjectKeyFromObject(deleted), deleted); !apierrors.IsNotFound(err) {
		t.Errorf("without a controller the DNSZone cannot be deleted: %v, %q", err, deleted.Finalizers)
	}
	s.awaitAnswer("www."+s.zone, "A", []string{"192.0.2.1"}, a)
	s.awaitAnswer("goes."+s.zone, "NS", []string{"ns1.goes." + s.zone + "."}, a)

	s.checkRetireInDeletedNamespace()

	// A reinstalled controller still owns the record, and so applies a change that was made meanwhile.
	change(s, www, func(r *v1alpha1.DNSRecord) { r.Spec.Values = []string{"192.0.2.9"} })
	s.deleteLeaseOfRetire()
	s.must(shared.controller.Restart(s.ctx))
	s.awaitAnswer("www."+s.zone, "A", []string{"192.0.2.9"}, a)
	s.awaitCondition(www, v1alpha1.Ready, "True Answered")
}

// checkRetireInDeletedNamespace runs retire in a terminating namespace that still has a DNSZone, but no controller and no Lease.
func (s *fixture) checkRetireInDeletedNamespace() {
	const name = "deleted"
	namespace := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name}}
	api, err := kubernetes.NewForConfig(shared.api.Config)
	s.must(err)
	_, err = api.CoreV1().Namespaces().Create(s.ctx, namespace, metav1.CreateOptions{})
	s.must(err)
	leftover := s.dnszone("left", "left."+s.zone)
	leftover.Namespace = name
	leftover.Finalizers = []string{v1alpha1.Finalizer}
	s.must(shared.client.Create(s.ctx, leftover))
	s.must(api.CoreV1().Namespaces().Delete(s.ctx, name, metav1.DeleteOptions{}))
	s.must(shared.client.Delete(s.ctx, leftover))

	retire := exec.CommandContext(s.ctx, shared.program, "retire", "--namespace="+name, "--kubeconfig="+shared.api.Kubeconfig)
	if out, err := retire.CombinedOutput(); err != nil {
		s.Fatalf("%v\n%s", err, out)
	}
	if err := shared.client.Get(s.ctx, client.ObjectKeyFromObject(leftover), leftover); !apierrors.IsNotFound(err) {
		s.Errorf("the DNSZone keeps its namespace from being deleted: %v, %q", err, leftover.Finalizers)
	}
}

// deleteLeaseOfRetire checks that retire holds the Lease, and deletes it, so that the next controller need not wait for it to expire.
func (s *fixture) deleteLeaseOfRetire() {
	s.Helper()
	api, err := kubernetes.NewForConfig(shared.api.Config)
	s.must(err)
	leases := api.CoordinationV1().Leases(controllerNamespace)
	lease, err := leases.Get(s.ctx, "spokedns-zonecontroller", metav1.GetOptions{})
	s.must(err)
	if holder := *lease.Spec.HolderIdentity; holder != "zonecontroller retire" {
		s.Fatalf("%s leads", holder)
	}
	s.must(leases.Delete(context.WithoutCancel(s.ctx), lease.Name, metav1.DeleteOptions{}))
}
