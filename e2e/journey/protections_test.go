package journey_test

import (
	"context"
	"fmt"
	"net"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/e2e/stack"
)

// Deletions are blocked, and an address of the hub is down. Meanwhile, the webhook is killed, another replica becomes the leader,
// or the view gets another name. No blocked name is deleted, and no name gets the dead address back.
func TestProtectionsOutlastRestarts(t *testing.T) {
	t.Parallel()
	const deleteAfter = 5 * time.Second
	for _, how := range []string{"restart", "another leader", "another name of the view"} {
		t.Run(how, func(t *testing.T) {
			t.Parallel()
			s := newFaultySite(t)
			healthyHub := s.listen("127.0.0.2:0")
			_, port, _ := net.SplitHostPort(healthyHub.Addr().String())
			failingHub := s.listen("127.0.0.3:" + port)
			s.allow("spokedns-webhook", `
  - {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, create, update]}`)
			c := setup{
				views:   []view{{name: "public", backend: s.bind(), rules: "- {action: rewrite, target: hub, ttl: 2s}"}},
				hub:     []string{"127.0.0.2", "127.0.0.3"},
				check:   "{tcp: " + port + ", every: 1s, failures: 2}",
				options: "externalDNS: {txtOwnerID: e2e, txtPrefix: '_owner-%{record_type}.'}\nrails: {deleteAfter: " + deleteAfter.String() + "}\n",
			}
			ingressesInRange := func(from, to int) (all []testObject) {
				for i := from; i < to; i++ {
					host := fmt.Sprint("h", i)
					all = append(all, ingress{name: host, class: "nginx", hosts: []string{host}, at: []string{"10.1.0.10"}})
				}
				return all
			}

			s.apply(ingressesInRange(0, 50)...)
			leader := s.startPod("a", c)
			dns := server{s, s.shared.bind.Addr}
			for _, host := range []string{"h0", "h49"} {
				dns.answers(host, "A", "127.0.0.2", "127.0.0.3")
			}

			// A new installation finds the records, so their names are not short-lived.
			leader.killProcesses()
			s.must(s.shared.api.Clientset.CoordinationV1().Leases(s.ns).DeleteCollection(s.ctx, metav1.DeleteOptions{}, metav1.ListOptions{}))
			leader = s.startPod("a", c)
			s.awaitLeader(leader, gaugeLeading)
			s.settle()

			s.must(failingHub.Close())
			dns.answers("h0", "A", "127.0.0.2")
			s.remove(ingressesInRange(10, 50)...) // 40 of 50 exceed the deletion limit
			s.must(stack.Eventually(s.ctx, time.Minute, func(context.Context) error {
				if s.metric("spokedns_deletions_refused_total") == 0 {
					return fmt.Errorf("no deletion is blocked")
				}
				return nil
			}))

			// h35 to h49 stay missing. These 15 alone are within the limit, so a webhook that forgot the block would delete them.
			s.apply(ingressesInRange(10, 35)...)
			time.Sleep(2 * time.Second)

			switch how {
			case "restart":
				leader.killProcesses()
				s.startPod("a", c)
			case "another leader":
				standby := s.startPod("b", c)
				leader.killProcesses()
				s.awaitLeader(standby, gaugeLeading)
			case "another name of the view":
				c.views[0].name = "world"
				s.reload(c)
			}

			// New names get only the healthy address, and the blocked names outlast deleteAfter.
			s.apply(ingress{name: "new", class: "nginx", hosts: []string{"new"}, at: []string{"10.1.0.10"}})
			dns.answers("new", "A", "127.0.0.2")
			time.Sleep(deleteAfter)
			for _, host := range []string{"later", "last"} { // each needs a synchronization, which would also make the deletions that are due
				s.apply(ingress{name: host, class: "nginx", hosts: []string{host}, at: []string{"10.1.0.10"}})
				dns.answers(host, "A", "127.0.0.2")
			}
			for _, host := range []string{"h35", "h49"} {
				dns.answersNow(host, "A", "127.0.0.2")
			}
			s.checkRunning()
		})
	}
}
