package uses_test

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spokedns/spokedns/e2e/release"
	"github.com/spokedns/spokedns/e2e/stack"
)

// waitTimeout is generous, for busy machines, and longer than the five minutes between two detections of the webhook's own address.
const waitTimeout = 7 * time.Minute

// suite is a cluster with the images and charts of this checkout, for one test.
type suite struct {
	*testing.T
	*release.Environment
	quietSince time.Time // earlier warnings in logs were expected
}

// TestUses installs each example into a namespace of one cluster. All releases see all objects, so each has a zone of its own.
func TestUses(t *testing.T) {
	environment := release.New(t.TempDir())
	t.Cleanup(environment.Close)
	s := &suite{T: t, Environment: environment}
	s.must(s.Build(t.Context()))
	s.must(s.StartCluster(t.Context()))
	crds, err := stack.GatewayAPICRDs("standard")
	s.must(err)
	s.kubectl("apply", "--server-side", "--filename", crds)

	addressHasChanged := s.beginDynamicDNS() // the other tests run while it waits for the next detection
	for _, use := range []struct {
		name string
		test func(*suite)
	}{
		{"spoke", (*suite).spoke},
		{"cloudflare", (*suite).cloudflare},
		{"own-names-and-public", (*suite).ownNamesAndPublic},
		{"own-names", (*suite).ownNames},
		{"zones-as-objects", (*suite).zonesAsObjects},
		{"dynamic-dns", addressHasChanged},
	} {
		t.Run(use.name, func(t *testing.T) {
			s := &suite{T: t, Environment: environment}
			defer s.stopWebhook(use.name)
			defer s.describeFailure(use.name)
			use.test(s)
		})
	}
}

// stopWebhook removes the webhook of a finished test, and the warnings about the outages that the test has caused. Otherwise the webhook
// would report the loss of its DNS service while a later test expects no warning.
func (s *suite) stopWebhook(namespace string) {
	s.kubectl("delete", "deployments", "--namespace", namespace, "--selector=app.kubernetes.io/name=spokedns-webhook", "--cascade=foreground")
	s.forgetWarnings()
}

func (s *suite) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

// eventually fails the test if the check does not succeed in time.
func (s *suite) eventually(check func(context.Context) error) {
	s.Helper()
	s.must(stack.Eventually(s.Context(), waitTimeout, check))
}

func (s *suite) kubectl(args ...string) string {
	s.Helper()
	out, err := s.Kubectl(s.Context(), args...)
	s.must(err)
	return out
}

// install installs or upgrades an example in the namespace of the same name, and returns Helm's output. set are the values that this
// environment requires, as for --set-json.
func (s *suite) install(example string, set ...string) string {
	s.Helper()
	out, err := s.tryInstall(release.Scenario{Namespace: example, Example: example, Set: set})
	s.must(err)
	if strings.Contains(out, "WARNING") {
		s.Errorf("the installation prints a warning:\n%s", out)
	}
	return out
}

// tryInstall is install for a release that may fail or warn.
func (s *suite) tryInstall(scenario release.Scenario, flags ...string) (string, error) {
	s.Helper()
	s.must(s.Namespace(s.Context(), scenario.Namespace))
	return s.Helm(s.Context(), s.Args("upgrade", scenario, append(flags, "--install", "--wait")...)...)
}

// passesHelmTest runs doctor for the release in a namespace.
func (s *suite) passesHelmTest(namespace string) {
	s.Helper()
	report, err := s.Helm(s.Context(), "test", release.Release, "--namespace", namespace, "--logs")
	s.Log(report)
	s.must(err)
	if !strings.Contains(report, "\nok ") || regexp.MustCompile(`(?m)^(FAIL|WARN)`).MatchString(report) {
		s.Error("want a report without failures and warnings")
	}
}

// expectQuiet fails the test if doctor, which also evaluates the alerts, or an Event of the webhook has a warning, or if one of these
// containers of its pods has logged one.
func (s *suite) expectQuiet(namespace string, containers ...string) {
	s.Helper()
	report, err := s.Kubectl(s.Context(), "exec", "--namespace", namespace, "deploy/dns-webhook", "-c", "webhook", "--", "/spokedns", "doctor")
	if err != nil || !strings.Contains(report, " 0 failed, 0 with a warning") {
		s.Errorf("doctor has the error %v, and prints:\n%s", err, report)
	}
	if events := s.kubectl("get", "events", "-A", "--field-selector=type=Warning,source=spokedns-webhook", "--output=name"); events != "" {
		s.Errorf("the webhook has created warnings:\n%s", s.kubectl("get", "events", "-A", "--field-selector=source=spokedns-webhook"))
	}
	for _, container := range containers {
		log := s.kubectl("logs", "--namespace", namespace, "--selector=app.kubernetes.io/name=spokedns-webhook", "-c", container, "--tail=-1",
			"--since-time="+cmp.Or(s.quietSince, time.Unix(0, 0)).Format(time.RFC3339))
		for _, line := range regexp.MustCompile(`(?im)^.*(level=(warn|error)|\[(warning|error)\]).*$`).FindAllString(log, -1) {
			s.Errorf("%s has logged %s", container, line)
		}
	}
}

// ingress creates or changes an Ingress in the namespace default, and gives it an address.
func (s *suite) ingress(host, class, address string) {
	s.Helper()
	name := strings.Replace(host, "*", "any", 1)
	s.must(s.Apply(s.Context(), fmt.Sprintf(`{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: %s, namespace: default},
  spec: {ingressClassName: %s, rules: [{host: %q}]}}`, name, class, host)))
	s.must(s.Address(s.Context(), "default", "ingress/"+name, address))
}

// answers are the expected responses to questions such as "shop.example.org A": the sorted values, or NXDOMAIN, NODATA or REFUSED.
type answers map[string]string

// awaitAnswers waits until dig gets all answers from a server (host:port).
func (s *suite) awaitAnswers(server string, want answers) {
	s.Helper()
	s.eventually(func(ctx context.Context) error { return checkAnswers(ctx, server, want) })
}

func checkAnswers(ctx context.Context, server string, want answers) error {
	for question, answer := range want {
		got, err := dig(ctx, server, question)
		if err != nil {
			return err
		}
		if got != answer {
			return fmt.Errorf("%s: got %q, want %q", question, got, answer)
		}
	}
	return nil
}

// dig returns the response to a question, in the form of answers.
func dig(ctx context.Context, server, question string) (string, error) {
	program, err := stack.System("dig", "bind9-dnsutils")
	if err != nil {
		return "", err
	}
	host, port, _ := net.SplitHostPort(server)
	args := strings.Fields(fmt.Sprintf("-r @%s -p %s +tries=1 +time=2 +noall +comments +answer %s", host, port, question))
	out, err := exec.CommandContext(ctx, program, args...).CombinedOutput()
	status := regexp.MustCompile(`status: (\w+)`).FindSubmatch(out)
	if status == nil {
		return "", fmt.Errorf("dig %s: %w: %s", question, err, out)
	}
	var values []string
	for _, record := range regexp.MustCompile(`(?m)^[^;\s]\S*\s+\d+\s+IN\s+\w+\s+(.*)$`).FindAllSubmatch(out, -1) {
		values = append(values, string(record[1]))
	}
	switch {
	case string(status[1]) != "NOERROR":
		return string(status[1]), nil
	case len(values) == 0:
		return "NODATA", nil
	}
	slices.Sort(values)
	return strings.Join(values, " "), nil
}

// describeFailure logs the pods of a namespace, their Events and their logs, if the test has failed.
func (s *suite) describeFailure(namespace string) {
	if !s.Failed() {
		return
	}
	for _, args := range [][]string{
		{"get", "pods"}, {"get", "events", "--field-selector=type!=Normal"},
		{"logs", "--selector=app.kubernetes.io/instance=" + release.Release, "--all-containers", "--prefix", "--tail=20"},
	} {
		s.Log(s.Kubectl(context.WithoutCancel(s.Context()), append(args, "--namespace", namespace)...))
	}
}
