package zones

import (
	"fmt"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/e2e/stack/alerttest"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// All DNSRecords of a zone are deleted twice. The first time, a user confirms that. The second time, their namespace is deleted.
func TestDeletionLimit(t *testing.T) {
	s := newFixture(t)
	a := s.primary("a")
	const team = "deletionlimit-team"
	s.must(namespace(s.ctx, team))
	change(s, s.serverNamed("a"), func(o *v1alpha1.DNSServer) { o.Spec.AllowedNamespaces = []string{team} })
	zone := s.dnszone("zone", s.zone)
	zone.Namespace, zone.Labels = team, map[string]string{"app.kubernetes.io/managed-by": "Helm"}
	s.create(zone)
	notServed := alerttest.Watch(t, "zonecontroller", "SpokednsZoneNotServed", shared.controller.URL)
	notServed.Silent()

	last := "r39." + s.zone
	createAndDelete := func() (message string) {
		var records []client.Object
		for i := range 30 {
			record := s.dnsrecord(fmt.Sprintf("r%d", 10+i), "zone", "A", "192.0.2.1")
			record.Namespace = team
			records = append(records, record)
		}
		s.create(records...)
		for _, record := range records {
			s.awaitCondition(record, v1alpha1.Ready, "True Answered")
		}
		for _, record := range records {
			s.delete(record)
			s.awaitDeleted(record)
		}
		message = s.awaitCondition(zone, v1alpha1.Degraded, "True DeletionBlocked")
		notServed.Fires()
		s.awaitAnswer(last, "A", []string{"192.0.2.1"}, a)
		return message
	}

	s.runAdvice(createAndDelete())
	s.awaitAnswer(last, "A", nil, a)
	s.awaitCondition(zone, v1alpha1.Degraded, "False AsWished")

	createAndDelete()
	s.delete(&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: team}})
	s.delete(zone) // as the controller of namespaces would
	s.awaitDeleted(zone)
	s.awaitAnswer(last, "A", []string{"192.0.2.1"}, a)
}

// The namespace of a small zone is deleted. Its record is gone before the DNSZone is deleted, and returns.
func TestASmallZoneOutlivesItsNamespace(t *testing.T) {
	s := newFixture(t)
	a := s.primary("a")
	const team = "smallzone-team"
	s.must(namespace(s.ctx, team))
	change(s, s.serverNamed("a"), func(o *v1alpha1.DNSServer) { o.Spec.AllowedNamespaces = []string{team} })
	zone, record := s.dnszone("zone", s.zone), s.dnsrecord("www", "zone", "A", "192.0.2.1")
	zone.Namespace, record.Namespace, zone.Labels = team, team, map[string]string{"app.kubernetes.io/managed-by": "Helm"}
	s.create(zone, record)
	s.awaitCondition(record, v1alpha1.Ready, "True Answered")

	s.delete(&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: team}})
	s.delete(record) // as the controller of namespaces would
	s.awaitAnswer("www."+s.zone, "A", nil, a)
	s.delete(zone)
	s.awaitDeleted(zone)
	s.awaitAnswer("www."+s.zone, "A", []string{"192.0.2.1"}, a)
}
