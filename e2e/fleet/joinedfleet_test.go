package fleet

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/e2e/stack/centertest"
)

// The paths of two objects in a joined cluster.
const (
	credentialPath = "/api/v1/namespaces/spokedns-external-dns/secrets/etcd-client"
	deploymentPath = "/apis/apps/v1/namespaces/spokedns-external-dns/deployments/external-dns-webhook"
)

// fault is what is wrong with a cluster.
type fault int

const (
	noNodes fault = iota
	refusesConnections
	neverResponds
	wrongToken
	noFault
)

// joinedFleet is a real center with fake members.
type joinedFleet struct {
	*centertest.Center
	discovery http.Handler
	healthy   map[int]*fakeMember
}

func newJoinedFleet(t *testing.T, flags ...string) *joinedFleet {
	c := centertest.Start(t)
	c.MustSetup()
	c.StartController(flags...)
	return &joinedFleet{Center: c, discovery: discoveryOf(c.API.Clientset.Discovery().RESTClient()), healthy: map[int]*fakeMember{}}
}

// add starts cluster number i, and creates its Secret.
func (f *joinedFleet) add(i int, problem fault) {
	cluster := newFakeCluster(f.T, fmt.Sprintf("of-%d", i), time.Second)
	m := &fakeMember{
		fakeCluster: cluster, dns: cluster.routes(), discovery: f.discovery, hasNodes: problem != noNodes,
		stored: map[string]*unstructured.Unstructured{},
	}
	url, caCert := serveTLS(f.T, m)
	switch problem {
	case noNodes:
		f.Must(m.api.DeleteAllOf(f.Context(), &corev1.Pod{}, client.InNamespace("kube-system")))
	case refusesConnections:
		port, err := stack.FreePort()
		f.Must(err)
		url = fmt.Sprintf("https://127.0.0.1:%d", port)
	case neverResponds:
		url = "https://" + hangingServer(f.T)
	case wrongToken:
		m.token = "renewed"
	case noFault:
		f.healthy[i] = m
	}
	registerCluster(f.T, f.API, i, url, caCert)
}

// awaitJoined waits until all healthy clusters resolve the zones and have external-dns. It reads the metrics, because frequent requests
// for a large status would slow down the API server.
func (f *joinedFleet) awaitJoined() {
	f.Helper()
	f.Must(stack.Eventually(f.Context(), 3*time.Minute+time.Duration(len(f.healthy))*3*time.Second, func(context.Context) error {
		time.Sleep(time.Second)
		metrics := f.scrape(f.ControllerURL)
		ready := int(metrics.Sum("spokedns_corednsconfig_clusters", "state=Ready"))
		installed := int(metrics.Sum("spokedns_corednsconfig_external_dns_clusters", "reason=Installed"))
		if ready != len(f.healthy) || installed != len(f.healthy) {
			return fmt.Errorf("%d clusters are ready, and %d have external-dns, want %d", ready, installed, len(f.healthy))
		}
		return nil
	}))
}

func (f *joinedFleet) scrape(url string) stack.Metrics {
	metrics, err := stack.Scrape(f.Context(), url+"/metrics")
	f.Must(err)
	return metrics
}

func TestQuickChecksRepairAJoinedCluster(t *testing.T) {
	f := newJoinedFleet(t, "--discover=1s", "--drift=1s", "--resync=1h")
	f.add(0, noFault)
	apply(t, f.API, f.Forwarding())
	f.awaitJoined()
	m := f.healthy[0]

	for _, path := range []string{deploymentPath, credentialPath} {
		m.deleteObject(path)
		f.Eventually(func(context.Context) error {
			if m.object(path) == nil {
				return errors.New(path + " is not restored")
			}
			return nil
		})
		f.awaitJoined()
	}

	key, files := client.ObjectKey{Namespace: "kube-system", Name: "coredns"}, &corev1.ConfigMap{}
	f.Must(m.api.Get(t.Context(), key, files))
	withRules := files.Data["Corefile"]
	files.Data["Corefile"] = kubeadmCorefile("cluster.local")
	f.Must(m.api.Update(t.Context(), files))
	f.Eventually(func(ctx context.Context) error {
		if err := m.api.Get(ctx, key, files); err != nil || files.Data["Corefile"] != withRules {
			return errors.Join(err, errors.New("the rules are not restored"))
		}
		return nil
	})
}
