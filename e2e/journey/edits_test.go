package journey_test

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
)

// Each edit arrives in a new pod, so the webhook knows the previous rules only from the state in its Lease.
func TestWrongEditsAndAPausedName(t *testing.T) {
	t.Parallel()
	s := newFaultySite(t)
	dns := bind(s)
	s.allow("spokedns-webhook", `
  - {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, create, update]}`)
	commits := 0
	// deployRuleFor replaces the pod by one whose rule publishes an Ingress class.
	deployRuleFor := func(class string) {
		if commits > 0 {
			s.dns.Stop()
			s.webhook.Stop()
		}
		commits++
		rules := "- {match: {namespaces: [" + s.ns + "], ingressClasses: ['" + class + "']}, action: rewrite, target: hub}\n- {action: drop}"
		s.startPod(fmt.Sprint("commit", commits), setup{
			views:   []view{{name: "partners", backend: s.bind(), rules: rules}},
			options: "externalDNS: {txtOwnerID: e2e, txtPrefix: '_owner-%{record_type}.'}\n",
		})
	}

	shop := ingress{name: "shop", class: "public", hosts: []string{"shop"}, at: []string{"10.1.0.10"}}
	internal := ingress{name: "tools", class: "internal", at: []string{"10.1.0.11"}}
	for i := range 30 {
		internal.hosts = append(internal.hosts, fmt.Sprint("tool", i))
	}
	s.apply(shop, internal)
	deployRuleFor("public")
	dns.answers("shop", "A", hub4)

	// With a typo, the rule selects nothing. The published name is kept.
	deployRuleFor("pubilc")
	s.logged(s.webhook.Part, "shop", "hold", "selects no object")
	s.wantFromDoctor("FAIL", `ingressClasses: "pubilc" selects no object (did you mean "public"?)`)
	dns.answersNow("shop", "A", hub4)

	// A rule that is too wide publishes the internal names. Reverting it deletes all 30 of them.
	deployRuleFor("*")
	dns.answers("tool29", "A", hub4)
	deployRuleFor("public")
	for _, host := range internal.hosts {
		dns.awaitNoRecords(host, "A")
	}

	// While shop is paused, a manually added address survives the synchronization that publishes "later".
	shop.annotations = map[string]string{"external-dns.kubernetes.io/webhook-pause": "true"}
	s.apply(shop)
	s.logged(s.webhook.Part, "shop", "is paused")
	s.nsupdate("A", "shop", "203.0.113.99")
	s.wantFromDoctor("WARN", "ingress/"+s.ns+"/shop is paused")
	s.apply(ingress{name: "later", class: "public", hosts: []string{"later"}, at: []string{"10.1.0.10"}})
	dns.answers("later", "A", hub4)
	dns.answersNow("shop", "A", hub4, "203.0.113.99")

	// After the pause, the manual address is removed.
	shop.annotations = map[string]string{"external-dns.kubernetes.io/webhook-pause": "false"}
	s.apply(shop)
	dns.answers("shop", "A", hub4)
}

// doctor runs doctor as in the webhook's pod, and returns its output.
func (s *site) doctor(args ...string) string {
	cmd := exec.CommandContext(s.ctx, s.shared.program, "doctor", "--config="+s.webhook.ConfigFile, "--lease=external-dns",
		"--kubeconfig="+s.shared.identity.webhook, "--resolver="+s.shared.bind.Addr)
	cmd.Env = append(os.Environ(), "POD_NAMESPACE="+s.ns)
	cmd.Args = append(cmd.Args, args...)
	out, _ := cmd.CombinedOutput() // the callers check the output
	return string(out)
}

// wantFromDoctor fails unless doctor prints a text with a status.
func (s *site) wantFromDoctor(status, text string) {
	s.Helper()
	out := s.doctor()
	for line := range strings.Lines(out) {
		if strings.HasPrefix(line, status) && strings.Contains(line, text) {
			return
		}
	}
	s.Errorf("doctor prints no line with %s and %q:\n%s", status, text, out)
}
