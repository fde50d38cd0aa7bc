package rollout

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"

	"github.com/spokedns/spokedns/corednsconfig/corefile"
	"github.com/spokedns/spokedns/corednsconfig/rollout"
	"github.com/spokedns/spokedns/e2e/stack"
)

// localCluster is an API server and a local CoreDNS process. The test simulates the kubelet: it copies the ConfigMap to the file that
// CoreDNS watches, and restarts CoreDNS when its pod is deleted.
type localCluster struct {
	parentTest  *testing.T // outlives the subtests
	server      *stack.APIServer
	api         kubernetes.Interface
	stack       *stack.Stack
	dir         string // what the pod mounts
	port        int
	metricsPort int
	upstream    *upstream
	original    string // the initial Corefile

	startedPodUID types.UID // the pod for which CoreDNS was last started; only the kubelet uses it

	mu      sync.Mutex
	coredns *stack.Part
	starts  int
}

const localCorefile = `# kept by hand
.:PORT {
    bind 127.0.0.1
    errors
    kubernetes cluster.local {
        kubeconfig KUBECONFIG
    }
    prometheus 127.0.0.1:METRICS
    forward . 127.0.0.1:9
    cache 30
    reload 2s 1s
}
`

func newLocalCluster(t *testing.T) *localCluster {
	t.Helper()
	s := stack.ForTest(t)
	l := &localCluster{parentTest: t, stack: s, dir: filepath.Join(t.TempDir(), "config")}
	var err error
	if l.server, err = s.APIServer(t.Context(), stack.APIServerConfig{}); err != nil {
		t.Fatal(err)
	}
	if l.api, err = kubernetes.NewForConfig(l.server.Config); err != nil {
		t.Fatal(err)
	}

	l.port, l.metricsPort = freePort(t), freePort(t)
	upstreamAddr := netip.AddrPortFrom(netip.MustParseAddr("127.0.0.1"), uint16(freePort(t)))
	l.upstream = startUpstream(t, upstreamAddr, map[string]string{"app.w1." + baseDomain: "172.18.201.1"})
	l.original = strings.NewReplacer(
		"PORT", strconv.Itoa(l.port),
		"METRICS", strconv.Itoa(l.metricsPort),
		"KUBECONFIG", l.server.Kubeconfig,
	).Replace(localCorefile)
	if err := os.MkdirAll(l.dir, 0o755); err != nil {
		t.Fatal(err)
	}
	l.install(t)

	ctx, stop := context.WithCancel(context.WithoutCancel(t.Context()))
	done := make(chan struct{})
	go func() {
		defer close(done)
		l.kubelet(ctx)
	}()
	t.Cleanup(func() {
		stop()
		<-done
	})

	err = stack.Eventually(t.Context(), time.Minute, func(ctx context.Context) error {
		p, err := l.api.CoreV1().Pods("kube-system").Get(ctx, "coredns-0", metav1.GetOptions{})
		if err == nil && p.Status.Phase != corev1.PodRunning {
			err = errors.New(string(p.Status.Phase))
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return l
}

func freePort(t *testing.T) int {
	t.Helper()
	port, err := stack.FreePort()
	if err != nil {
		t.Fatal(err)
	}
	return port
}

// install creates the objects of the cluster DNS.
func (l *localCluster) install(t *testing.T) {
	t.Helper()
	meta := metav1.ObjectMeta{Namespace: "kube-system", Name: "coredns"}
	dns := metav1.ObjectMeta{Namespace: "kube-system", Name: "kube-dns", Labels: map[string]string{"k8s-app": "kube-dns"}}
	core := l.api.CoreV1()
	_, err := core.Namespaces().Create(t.Context(), &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: "kube-system"}},
		metav1.CreateOptions{})
	if err != nil && !apierrors.IsAlreadyExists(err) {
		t.Fatal(err)
	}

	_, err = core.Services("kube-system").Create(t.Context(), &corev1.Service{ObjectMeta: dns, Spec: corev1.ServiceSpec{
		ClusterIP: "10.96.0.10", Selector: dns.Labels,
		Ports: []corev1.ServicePort{
			{Name: "dns", Port: 53, Protocol: corev1.ProtocolUDP},
			{Name: "dns-tcp", Port: 53, Protocol: corev1.ProtocolTCP},
		},
	}}, metav1.CreateOptions{})
	if err != nil {
		t.Fatal(err)
	}

	_, err = core.ServiceAccounts("kube-system").Create(t.Context(), &corev1.ServiceAccount{ObjectMeta: meta}, metav1.CreateOptions{})
	if err != nil {
		t.Fatal(err)
	}

	_, err = core.ConfigMaps("kube-system").Create(t.Context(),
		&corev1.ConfigMap{ObjectMeta: meta, Data: map[string]string{"Corefile": l.original}},
		metav1.CreateOptions{FieldManager: "kubeadm"})
	if err != nil {
		t.Fatal(err)
	}
	l.createPod(t.Context())
}

// createPod ignores errors, because syncPod calls it again while the pod is missing.
func (l *localCluster) createPod(ctx context.Context) {
	controlled := true
	_, _ = l.api.CoreV1().Pods("kube-system").Create(ctx, &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: "kube-system", Name: "coredns-0", Labels: map[string]string{"k8s-app": "kube-dns"},
			OwnerReferences: []metav1.OwnerReference{
				{APIVersion: "apps/v1", Kind: "ReplicaSet", Name: "coredns", UID: "1", Controller: &controlled},
			},
		},
		Spec: corev1.PodSpec{
			ServiceAccountName: "coredns",
			Containers: []corev1.Container{{
				Name: "coredns", Image: "registry.k8s.io/coredns/coredns:v1.15.0", Args: []string{"-conf", filepath.Join(l.dir, "Corefile")},
				VolumeMounts: []corev1.VolumeMount{{Name: "config-volume", MountPath: l.dir, ReadOnly: true}},
			}},
			Volumes: []corev1.Volume{{Name: "config-volume", VolumeSource: corev1.VolumeSource{ConfigMap: &corev1.ConfigMapVolumeSource{
				LocalObjectReference: corev1.LocalObjectReference{Name: "coredns"}, Items: []corev1.KeyToPath{{Key: "Corefile", Path: "Corefile"}},
			}}}},
		},
	}, metav1.CreateOptions{})
}

// kubelet keeps the file and the process in sync with the ConfigMap and the pod.
func (l *localCluster) kubelet(ctx context.Context) {
	for ctx.Err() == nil {
		// After an error, the next round tries again.
		if err := l.syncCorefile(ctx); err == nil {
			_ = l.syncPod(ctx)
		}
		select {
		case <-ctx.Done():
		case <-time.After(100 * time.Millisecond):
		}
	}
}

// syncCorefile replaces the file atomically if it differs from the ConfigMap.
func (l *localCluster) syncCorefile(ctx context.Context) error {
	cm, err := l.api.CoreV1().ConfigMaps("kube-system").Get(ctx, "coredns", metav1.GetOptions{})
	if err != nil {
		return err
	}
	file := filepath.Join(l.dir, "Corefile")
	current, _ := os.ReadFile(file) // the file is missing in the first round
	if string(current) == cm.Data["Corefile"] {
		return nil
	}
	if err := os.WriteFile(file+".new", []byte(cm.Data["Corefile"]), 0o600); err != nil {
		return err
	}
	return os.Rename(file+".new", file)
}

// syncPod takes one step towards a running pod: it completes a deletion, creates a missing pod, or starts the pod's process.
func (l *localCluster) syncPod(ctx context.Context) error {
	pod, err := l.api.CoreV1().Pods("kube-system").Get(ctx, "coredns-0", metav1.GetOptions{})
	switch {
	case apierrors.IsNotFound(err):
		l.killCoreDNS()
		l.createPod(ctx)
		return nil
	case err != nil:
		return err
	case pod.DeletionTimestamp != nil:
		l.killCoreDNS()
		noGracePeriod := int64(0)
		return l.api.CoreV1().Pods("kube-system").Delete(ctx, pod.Name, metav1.DeleteOptions{GracePeriodSeconds: &noGracePeriod})
	case pod.UID == l.startedPodUID && l.alive():
		return nil
	default:
		return l.startPod(ctx, pod)
	}
}

// startPod starts CoreDNS for a new or crashed pod, and reports the pod as running.
func (l *localCluster) startPod(ctx context.Context, pod *corev1.Pod) error {
	restarts := int32(0)
	isRestart := pod.UID == l.startedPodUID && len(pod.Status.ContainerStatuses) > 0
	if isRestart {
		restarts = pod.Status.ContainerStatuses[0].RestartCount + 1
	}
	if err := l.startCoreDNS(ctx); err != nil {
		return err
	}
	l.startedPodUID = pod.UID

	pod.Status = corev1.PodStatus{
		Phase: corev1.PodRunning, PodIP: "10.244.0.2",
		Conditions: []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}},
		ContainerStatuses: []corev1.ContainerStatus{{
			Name: "coredns", Ready: true, RestartCount: restarts, Image: "registry.k8s.io/coredns/coredns:v1.15.0", ImageID: "x",
			State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: metav1.Now()}},
		}},
	}
	_, err := l.api.CoreV1().Pods("kube-system").UpdateStatus(ctx, pod, metav1.UpdateOptions{})
	return err
}

func (l *localCluster) startCoreDNS(ctx context.Context) error {
	program, err := stack.Tool("coredns")
	if err != nil {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.starts++
	ready := func(ctx context.Context) error {
		_, err := stack.Query(ctx, l.addr(), "kubernetes.default.svc.cluster.local", "A")
		return err
	}
	l.coredns, err = l.stack.Start(ctx, fmt.Sprintf("coredns-%d", l.starts),
		ready, exec.Command(program, "-conf", filepath.Join(l.dir, "Corefile")))
	return err
}

func (l *localCluster) killCoreDNS() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.coredns != nil {
		l.coredns.Kill()
		l.coredns = nil
	}
}

func (l *localCluster) alive() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.coredns == nil {
		return false
	}
	select {
	case <-l.coredns.Done():
		return false
	default:
		return true
	}
}

func (l *localCluster) addr() string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(l.port)) }

func (l *localCluster) cluster() rollout.Cluster {
	return rollout.Cluster{Name: "land", Config: l.server.Config}
}

func (l *localCluster) desired() rollout.Wish {
	return rollout.Wish{
		Forwards: []corefile.Forward{{Zones: []string{baseDomain}, Upstreams: []netip.AddrPort{l.upstream.addr}}},
		Probe:    []string{"app.w1." + baseDomain},
		Gate:     rollout.GateOff,
	}
}

// dial stands in for port-forwarding, which needs a kubelet.
func (l *localCluster) dial(ctx context.Context, _ rollout.Cluster, _ *corev1.Pod, port int) (net.Conn, error) {
	return new(net.Dialer).DialContext(ctx, "tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(port)))
}

func (l *localCluster) engine(t *testing.T, opts rollout.Options) *rollout.Engine {
	opts.Dial = l.dial
	return newEngine(t, opts)
}

func (l *localCluster) corefile(t *testing.T) string {
	t.Helper()
	cm, err := l.api.CoreV1().ConfigMaps("kube-system").Get(t.Context(), "coredns", metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	return cm.Data["Corefile"]
}

// writeCorefileAs replaces the Corefile, as another owner does.
func (l *localCluster) writeCorefileAs(t *testing.T, owner, text string) {
	t.Helper()
	configMaps := l.api.CoreV1().ConfigMaps("kube-system")
	cm, err := configMaps.Get(t.Context(), "coredns", metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	cm.Data["Corefile"] = text
	if _, err := configMaps.Update(t.Context(), cm, metav1.UpdateOptions{FieldManager: owner}); err != nil {
		t.Fatal(err)
	}
}

func (l *localCluster) apply(t *testing.T, e *rollout.Engine, w rollout.Wish) rollout.Report {
	t.Helper()
	r, err := e.Apply(t.Context(), l.cluster(), w)
	if err != nil {
		t.Fatalf("%v\n%s", err, show(r))
	}
	return r
}

// healthyConditions returns the conditions after a successful rollout.
func healthyConditions() map[string]string {
	return map[string]string{
		rollout.Detected: "True", rollout.Supported: "True", rollout.Validated: "True", rollout.Applied: "True",
		rollout.Loaded: "True", rollout.Resolving: "True", rollout.Conflict: "False", rollout.Degraded: "False",
	}
}
