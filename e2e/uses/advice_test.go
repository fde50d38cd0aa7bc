package uses_test

import (
	"context"
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/spokedns/spokedns/e2e/release"
)

// spokedns runs a command in the pod of a release, and returns its output. plan and doctor also exit with an error for their findings.
func (s *suite) spokedns(namespace string, args ...string) string {
	inPod := []string{"exec", "--namespace", namespace, "deploy/dns-webhook", "-c", "webhook", "--", "/spokedns"}
	return fmt.Sprint(s.Kubectl(s.Context(), append(inPod, args...)...))
}

// find returns the groups of a pattern in a text, and fails the test if it does not match.
func (s *suite) find(text, pattern string) []string {
	s.Helper()
	found := regexp.MustCompile(pattern).FindStringSubmatch(text)
	if found == nil {
		s.Fatalf("want %q in:\n%s", pattern, text)
	}
	return found[1:]
}

// installAndTakeOver installs a release whose hosts have records without an owner. Helm and all commands must report that. It then runs
// the command that Helm has printed, and returns the output of that command.
func (s *suite) installAndTakeOver(scenario release.Scenario, hosts ...string) string {
	s.Helper()
	printed, err := s.tryInstall(scenario)
	s.must(err)
	s.Log(printed)
	namespace := scenario.Namespace
	plan := s.spokedns(namespace, "plan")
	s.find(plan, fmt.Sprintf(`WARNING: .* %d names with no ownership record.* spokedns takeover`, len(hosts)))
	s.find(s.spokedns(namespace, "doctor"), fmt.Sprintf(`WARN .* owners .* %d names.*spokedns takeover`, len(hosts)))
	for _, host := range hosts {
		s.find(plan, "! "+regexp.QuoteMeta(host))
		s.find(s.spokedns(namespace, "explain", host), `(?s)not owned by external-dns.*spokedns takeover`)
	}

	command := s.find(printed, "WARNING: .*`kubectl ([^`]* takeover)`")[0]
	out, err := s.Cluster.Kubectl(s.Context(), "y\n", strings.Fields(command)...)
	s.must(err)
	s.Log(out)
	for _, host := range hosts {
		s.eventually(func(context.Context) error {
			if explained := s.spokedns(namespace, "explain", host); !strings.HasPrefix(explained, host+": published") {
				return fmt.Errorf("after the takeover: %s", explained)
			}
			return nil
		})
	}
	s.find(s.spokedns(namespace, "takeover"), "No names to take over")
	s.forgetWarnings()
	return out
}

// forgetWarnings lets expectQuiet ignore the warnings so far.
func (s *suite) forgetWarnings() {
	s.Helper()
	s.kubectl("delete", "events", "--all-namespaces", "--field-selector=type=Warning,source=spokedns-webhook")
	s.quietSince = time.Now()
}

// updateVolumes makes the kubelet update the configuration in the webhook's pods now, instead of within two minutes.
func (s *suite) updateVolumes(namespace string) {
	s.Helper()
	_, err := s.Kubectl(s.Context(), "annotate", "pods", "--namespace", namespace, "--selector=app.kubernetes.io/name=spokedns-webhook",
		"--overwrite", "updated="+time.Now().Format(time.RFC3339Nano))
	if err != nil && !strings.Contains(err.Error(), "(NotFound)") { // a replaced pod can end meanwhile, and kubectl continues with the others
		s.Fatal(err)
	}
}

// ownedBy returns the value of an ownership record.
func ownedBy(owner string) string {
	return "heritage=external-dns,external-dns/owner=" + owner + ",external-dns/resource=ingress/default/other"
}
