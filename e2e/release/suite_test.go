package release_test

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	"github.com/spokedns/spokedns/e2e/release"
	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/e2e/stack/cluster"
	"github.com/spokedns/spokedns/internal/pki"
	"github.com/spokedns/spokedns/webhook/backend/gandi/ganditest"
)

// waitTimeout is generous, for busy machines. On an idle one, a step takes a few seconds.
const waitTimeout = 5 * time.Minute

const lookupsRef = "localhost/lookups:1"

// suite is an Environment with the state that the tests share.
type suite struct {
	*testing.T
	*release.Environment
	api            kubernetes.Interface
	gandi          *ganditest.Server
	lookupsProgram string // path of the client that queries continuously
	scenarios      map[string]release.Scenario
	namespaces     []string          // of the scenarios, in installation order
	earlier        []release.Package // the charts of earlier commits
}

// on returns the same suite for a subtest.
func (h *suite) on(t *testing.T) *suite {
	copied := *h
	copied.T = t
	return &copied
}

// TestCharts installs every scenario that needs no cloud into one cluster, uses it, injects faults, and uninstalls it.
func TestCharts(t *testing.T) {
	h := newSuite(t)
	for _, subtest := range []struct {
		name string
		do   func(*suite)
	}{
		{"every pod of every scenario becomes ready", (*suite).installScenarios},
		{"names appear in BIND, CoreDNS and Gandi", (*suite).publishesNames},
		{"helm test passes in every scenario", (*suite).allPassHelmTest},
		{"service accounts have only the permissions that they need", (*suite).hasLeastPrivilege},
		{"no lookup fails while components are killed", (*suite).survivesCrashes},
		{"name servers in the cluster survive a lost volume and a version change", (*suite).survivesNameServerReplacement},
		{"a name server with a full volume loses no records", (*suite).survivesFullVolume},
		{"a changed ConfigMap is applied and rolled back without a restart", (*suite).reloadsConfiguration},
		{"another replica leads when the leader is gone", (*suite).ipControllerFailsOver},
		{"the standby replica of external-dns takes over from the leader", (*suite).standbyTakesOver},
		{"ordinary changes reach DNS, and interrupt nothing", (*suite).appliesRoutineChanges},
		{"an upgrade does not wait for the old provider container to exit", (*suite).upgradesWithProvider},
		{"10,000 names reach PowerDNS through its provider", (*suite).publishesManyNames},
		{"an IngressRoute is published, and 1,000 names follow a Service", (*suite).followsAService},
		{"errors name their cause", (*suite).reportsMistakes},
		{"helm reports whether a release can work", (*suite).helmReportsProblems},
		{"cluster names resolve while the cluster's DNS is edited and restored", (*suite).forwardsClusterDNS},
		{"uninstalling leaves only the documented objects", (*suite).uninstalls},
		{"the commands for a local cluster work beside what has been left", (*suite).installsIntoLocalCluster},
	} {
		began := time.Now()
		if !t.Run(subtest.name, func(t *testing.T) { subtest.do(h.on(t)) }) {
			h.describe()
			return // later subtests depend on this one
		}
		t.Logf("%s: %s", subtest.name, time.Since(began).Round(time.Second))
	}
}

// newSuite starts an environment with releases of this checkout and of the given commits.
func newSuite(t *testing.T, commits ...string) *suite {
	t.Helper()
	h := &suite{T: t, Environment: release.New(t.TempDir()), scenarios: map[string]release.Scenario{}}
	t.Cleanup(h.Close)
	for _, commit := range commits {
		h.must(h.BuildCommit(t.Context(), commit))
		h.earlier = append(h.earlier, h.Package)
	}
	h.must(h.Build(t.Context()))

	var err error
	h.lookupsProgram, err = cluster.Program(t.Context(), t.TempDir(), "./fleet/rollout/lookups")
	h.must(err)
	const nonRootUser = "65532:65532"
	lookups, err := cluster.Scratch(lookupsRef, map[string]string{"/lookups": h.lookupsProgram}, []string{"/lookups"}, nonRootUser)
	h.must(err)
	versions, err := stack.BINDVersions(t.Context())
	h.must(err)
	oldest := versions[0]
	bind, err := cluster.BIND(t.Context(), otherBINDRef, oldest)
	h.must(err)

	h.must(h.StartCluster(t.Context(), lookups, bind))
	t.Log(h.Cluster.Summary())
	h.must(h.StartServers(t.Context()))
	h.api, err = kubernetes.NewForConfig(h.Cluster.Config)
	h.must(err)
	for _, s := range h.Scenarios(h.startGandi()) {
		h.scenarios[s.Namespace] = s
		h.namespaces = append(h.namespaces, s.Namespace)
	}
	return h
}

// Errorf also repeats the message after the logs of the pods, because a pipeline may only show the end of the output.
func (h *suite) Errorf(format string, args ...any) {
	h.Helper()
	h.T.Errorf(format, args...)
	h.Cleanup(func() { h.Logf("the failure again: "+format, args...) })
}

func (h *suite) must(err error) {
	h.Helper()
	if err != nil {
		h.Errorf("%v", err)
		h.FailNow()
	}
}

// startGandi serves a fake Gandi API that pods can reach, and returns its URL and CA certificate.
func (h *suite) startGandi() (at string, authority []byte) {
	h.Helper()
	var err error
	h.gandi, err = ganditest.New(ganditest.Options{Domains: []string{"example.org"}, Token: release.GandiToken}.WithQuota())
	h.must(err)
	h.Cleanup(func() { _ = h.gandi.Close() })

	ca, err := pki.New("outside", pki.PerTest)
	h.must(err)
	host := h.Cluster.HostIP.String()
	pair, err := ca.Issue(pki.Subject{Name: "gandi", Hosts: []string{host}})
	h.must(err)
	certificate, err := tls.X509KeyPair(pair.Cert, pair.Key)
	h.must(err)

	server := httptest.NewUnstartedServer(h.gandi)
	h.must(server.Listener.Close())
	server.Listener, err = (&net.ListenConfig{}).Listen(h.Context(), "tcp", host+":0")
	h.must(err)
	server.TLS = &tls.Config{Certificates: []tls.Certificate{certificate}}
	server.StartTLS()
	h.Cleanup(server.Close)
	return server.URL, ca.PEM
}

// eventually fails the test when the check does not succeed in time.
func (h *suite) eventually(check func(ctx context.Context) error) {
	h.Helper()
	h.must(stack.Eventually(h.Context(), waitTimeout, check))
}

// awaitAnswer waits until the server answers with these values.
func (h *suite) awaitAnswer(server, name, typ string, values ...string) {
	h.Helper()
	if err := stack.EventuallyAnswers(h.Context(), server, name, typ, values...); err != nil {
		h.Errorf("%v", err)
	}
}

// awaitNoAddress waits until the server has no A record for the name.
func (h *suite) awaitNoAddress(server, name string) {
	h.Helper()
	h.awaitAnswer(server, name, "A")
}

// awaitReady waits until every pod in the namespace is ready.
func (h *suite) awaitReady(namespace string) {
	h.Helper()
	h.eventually(func(ctx context.Context) error { return h.checkReady(ctx, namespace) })
}

// checkReady returns an error if pods of the namespace are missing or not ready, or if it has no pods.
func (h *suite) checkReady(ctx context.Context, namespace string) error {
	deployments, err := h.api.AppsV1().Deployments(namespace).List(ctx, metav1.ListOptions{})
	if err != nil {
		return err
	}
	sets, err := h.api.AppsV1().StatefulSets(namespace).List(ctx, metav1.ListOptions{})
	if err != nil {
		return err
	}
	want := 0
	for _, d := range deployments.Items {
		want += int(*d.Spec.Replicas)
	}
	for _, s := range sets.Items {
		want += int(*s.Spec.Replicas)
	}

	pods, err := h.api.CoreV1().Pods(namespace).List(ctx, metav1.ListOptions{})
	if err != nil {
		return err
	}
	ready := 0
	var notReady []string
	for _, pod := range pods.Items {
		switch {
		case pod.Status.Phase == corev1.PodSucceeded && pod.DeletionTimestamp == nil: // a replaced pod also succeeds before it is gone
			continue
		case isReady(pod):
			ready++
		default:
			notReady = append(notReady, pod.Name)
		}
	}
	if ready == 0 || ready != want || len(notReady) > 0 {
		return fmt.Errorf("%d of %d pods in %s are ready, not ready: %s", ready, want, namespace, strings.Join(notReady, ", "))
	}
	return nil
}

func isReady(pod corev1.Pod) bool {
	return pod.DeletionTimestamp == nil && slices.ContainsFunc(pod.Status.Conditions, func(c corev1.PodCondition) bool {
		return c.Type == corev1.PodReady && c.Status == corev1.ConditionTrue
	})
}

// pod waits until the component has exactly one pod that is not terminating, and returns it.
func (h *suite) pod(namespace, component string) corev1.Pod {
	h.Helper()
	var only corev1.Pod
	h.eventually(func(ctx context.Context) error {
		pods, err := h.api.CoreV1().Pods(namespace).List(ctx, metav1.ListOptions{LabelSelector: "app.kubernetes.io/name=spokedns-" + component})
		if err != nil {
			return err
		}
		running := slices.DeleteFunc(pods.Items, func(pod corev1.Pod) bool { return pod.DeletionTimestamp != nil })
		if len(running) != 1 {
			return fmt.Errorf("%d pods of %s in %s, want 1", len(running), component, namespace)
		}
		only = running[0]
		return nil
	})
	return only
}

// kill deletes a pod without a grace period, and waits until it is gone or replaced.
func (h *suite) kill(namespace, pod string) {
	h.Helper()
	noGrace := int64(0)
	before, err := h.api.CoreV1().Pods(namespace).Get(h.Context(), pod, metav1.GetOptions{})
	h.must(err)
	h.must(h.api.CoreV1().Pods(namespace).Delete(h.Context(), pod, metav1.DeleteOptions{GracePeriodSeconds: &noGrace}))
	h.eventually(func(ctx context.Context) error {
		now, err := h.api.CoreV1().Pods(namespace).Get(ctx, pod, metav1.GetOptions{})
		if apierrors.IsNotFound(err) {
			return nil
		}
		if err == nil && now.UID == before.UID {
			return fmt.Errorf("pod %s/%s is still there", namespace, pod)
		}
		return err
	})
}

// describe logs pods, warning Events and container logs after a failure.
func (h *suite) describe() {
	ctx := context.WithoutCancel(h.Context())
	for _, args := range [][]string{
		{"get", "pods", "--all-namespaces", "--output=wide"}, {"get", "events", "--all-namespaces", "--field-selector=type!=Normal"},
	} {
		out, err := h.Kubectl(ctx, args...)
		h.Log(out, err)
	}
	for _, namespace := range h.namespaces {
		out, _ := h.Kubectl(ctx, "logs", "--namespace", namespace, "--selector=app.kubernetes.io/instance="+release.Release,
			"--all-containers", "--prefix", "--tail=4", "--max-log-requests=30")
		h.Log(out)
	}
}
