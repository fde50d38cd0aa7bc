package rollout

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/miekg/dns"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/spokedns/spokedns/corednsconfig/corefile"
)

// fakeCluster simulates a cluster with one CoreDNS pod. At each connection, the pod loads its ConfigMap if it changed at least lag ago.
type fakeCluster struct {
	t      *testing.T
	api    client.WithWatch
	writes int // mutating calls so far

	// beforeWrite is called before each mutating call, and can make it fail.
	beforeWrite func(n int) error
	// rejects selects the Corefiles that CoreDNS fails to load, and breaks those with which the cluster's names do not resolve.
	rejects, breaks func(text string) bool
	upstreamDown    bool
	upstreamSilent  bool  // so that CoreDNS answers after 5 s
	dialErr         error // returned for every port of a pod
	lag             time.Duration

	mu      sync.Mutex
	loaded  string
	read    string
	hash    string
	failed  int
	seen    string
	changed time.Time
}

const initialCorefile = `.:53 {
    errors
    kubernetes cluster.local in-addr.arpa
    prometheus :9153
    forward . 192.0.2.53
    cache 30
    reload
}
`

func never(string) bool { return false }

func newFakeCluster(t *testing.T) *fakeCluster {
	t.Helper()
	w := &fakeCluster{
		t: t, loaded: initialCorefile, read: initialCorefile, seen: initialCorefile, rejects: never, breaks: never, lag: 20 * time.Second,
	}
	meta := metav1.ObjectMeta{Namespace: "kube-system", Name: "coredns"}
	labels := map[string]string{"k8s-app": "kube-dns"}
	w.api = fake.NewClientBuilder().WithScheme(scheme.Scheme).WithObjects(
		&corev1.Service{
			ObjectMeta: metav1.ObjectMeta{Namespace: "kube-system", Name: "kube-dns", Labels: labels},
			Spec: corev1.ServiceSpec{ClusterIP: "10.96.0.10", ClusterIPs: []string{"10.96.0.10"}, Selector: labels, Ports: []corev1.ServicePort{
				{Name: "dns", Port: 53, Protocol: corev1.ProtocolUDP}, {Name: "dns-tcp", Port: 53, Protocol: corev1.ProtocolTCP},
			}},
		},
		&corev1.ConfigMap{ObjectMeta: meta, Data: map[string]string{"Corefile": initialCorefile}},
		&corev1.Pod{
			ObjectMeta: metav1.ObjectMeta{Namespace: "kube-system", Name: "coredns-0", UID: "1", Labels: labels},
			Spec: corev1.PodSpec{
				Containers: []corev1.Container{{
					Name: "coredns", Image: "registry.k8s.io/coredns/coredns:v1.12.0", Args: []string{"-conf", "/etc/coredns/Corefile"},
					VolumeMounts: []corev1.VolumeMount{{Name: "config", MountPath: "/etc/coredns"}},
				}},
				Volumes: []corev1.Volume{{Name: "config", VolumeSource: corev1.VolumeSource{ConfigMap: &corev1.ConfigMapVolumeSource{
					LocalObjectReference: corev1.LocalObjectReference{Name: "coredns"}, Items: []corev1.KeyToPath{{Key: "Corefile", Path: "Corefile"}},
				}}}},
			},
			Status: corev1.PodStatus{Phase: corev1.PodRunning, ContainerStatuses: []corev1.ContainerStatus{{
				Name: "coredns", Ready: true,
				State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: metav1.NewTime(time.Now().Add(-time.Hour))}},
			}}},
		},
	).Build()
	return w
}

// engine returns an Engine that is connected to the fake cluster.
func (w *fakeCluster) engine(opts Options) *Engine {
	w.t.Helper()
	opts.Dial = w.dial
	e, err := New(opts)
	if err != nil {
		w.t.Fatal(err)
	}
	e.client = func(*rest.Config) (client.Client, error) {
		return interceptor.NewClient(w.api, interceptor.Funcs{
			Create: func(ctx context.Context, c client.WithWatch, o client.Object, opts ...client.CreateOption) error {
				if err := w.mutating(ctx); err != nil {
					return err
				}
				return c.Create(ctx, o, opts...)
			},
			Update: func(ctx context.Context, c client.WithWatch, o client.Object, opts ...client.UpdateOption) error {
				if err := w.mutating(ctx); err != nil {
					return err
				}
				return c.Update(ctx, o, opts...)
			},
			Delete: func(ctx context.Context, c client.WithWatch, o client.Object, opts ...client.DeleteOption) error {
				if err := w.mutating(ctx); err != nil {
					return err
				}
				return c.Delete(ctx, o, opts...)
			},
		}), nil
	}
	return e
}

func (w *fakeCluster) mutating(ctx context.Context) error {
	w.writes++
	if w.beforeWrite != nil {
		if err := w.beforeWrite(w.writes); err != nil {
			return err
		}
	}
	return ctx.Err()
}

func (w *fakeCluster) wish() Wish {
	return Wish{
		Gate:     GateOff,
		Forwards: []corefile.Forward{{Zones: []string{"openmcp.cluster"}, Upstreams: []netip.AddrPort{netip.MustParseAddrPort("192.0.2.1:53")}}},
	}
}

func (w *fakeCluster) cluster() Cluster {
	return Cluster{Name: "world", Config: &rest.Config{Host: "http://world"}}
}

func (w *fakeCluster) text() string {
	w.t.Helper()
	var cm corev1.ConfigMap
	if err := w.api.Get(context.Background(), types.NamespacedName{Namespace: "kube-system", Name: "coredns"}, &cm); err != nil {
		w.t.Fatal(err)
	}
	return cm.Data["Corefile"]
}

func (w *fakeCluster) edit(text string) {
	w.t.Helper()
	var cm corev1.ConfigMap
	if err := w.api.Get(context.Background(), types.NamespacedName{Namespace: "kube-system", Name: "coredns"}, &cm); err != nil {
		w.t.Fatal(err)
	}
	cm.Data["Corefile"] = text
	if err := w.api.Update(context.Background(), &cm, client.FieldOwner("kubectl-edit")); err != nil {
		w.t.Fatal(err)
	}
}

// reload simulates the reload plugin, and the delay with which the kubelet updates the mounted ConfigMap.
func (w *fakeCluster) reload() {
	if now := w.text(); now != w.seen {
		w.seen, w.changed = now, time.Now()
	}
	if w.read == w.seen || time.Since(w.changed) < w.lag {
		return
	}
	file, err := corefile.Parse([]byte(w.seen),
		corefile.Process{Path: "/etc/coredns/Corefile", Imports: map[string][]byte{}, Env: map[string]string{}})
	if err != nil {
		return // CoreDNS only logs a warning
	}
	algorithm, sum, err := file.Hash(corefile.Version{Major: 1, Minor: 12})
	if err != nil {
		w.t.Error(err)
	}
	w.read, w.hash = w.seen, algorithm+`",value="`+sum
	if w.rejects(w.seen) {
		w.failed++
		return
	}
	w.loaded = w.seen
}

func (w *fakeCluster) dial(_ context.Context, _ Cluster, _ *corev1.Pod, port int) (net.Conn, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.dialErr != nil {
		return nil, w.dialErr
	}
	w.reload()
	clientConn, podConn := net.Pipe()
	switch port {
	case 53:
		go w.answer(podConn)
	case 9153:
		go w.serveMetrics(podConn)
	default:
		return nil, fmt.Errorf("nothing at port %d", port)
	}
	return clientConn, nil
}

func (w *fakeCluster) answer(conn net.Conn) {
	defer conn.Close()
	c := &dns.Conn{Conn: conn}
	req, err := c.ReadMsg()
	if err != nil {
		return
	}
	w.mu.Lock()
	reply := new(dns.Msg).SetReply(req)
	name := req.Question[0].Name
	switch {
	case strings.HasSuffix(name, "cluster.local.") && w.breaks(w.loaded):
		reply.Rcode = dns.RcodeRefused
	case name == "kubernetes.default.svc.cluster.local.":
		reply.Answer = append(reply.Answer,
			&dns.A{Hdr: dns.RR_Header{Name: name, Rrtype: dns.TypeA, Class: dns.ClassINET}, A: net.IPv4(10, 96, 0, 1)})
	case strings.HasSuffix(name, "openmcp.cluster.") && strings.Contains(w.loaded, "openmcp.cluster") && !w.upstreamDown:
		// The upstream responds with NOERROR and no records.
	case strings.HasSuffix(name, "openmcp.cluster."):
		reply.Rcode = dns.RcodeServerFailure
	default:
		reply.Rcode = dns.RcodeNameError
	}
	w.mu.Unlock()
	if w.upstreamSilent && reply.Rcode == dns.RcodeServerFailure {
		time.Sleep(5 * time.Second)
	}
	_ = c.WriteMsg(reply)
}

func (w *fakeCluster) serveMetrics(conn net.Conn) {
	defer conn.Close()
	if _, err := http.ReadRequest(bufio.NewReader(conn)); err != nil {
		return
	}
	w.mu.Lock()
	body := fmt.Sprintf(
		"# TYPE coredns_reload_failed_total counter\ncoredns_reload_failed_total %d\n# TYPE coredns_plugin_enabled gauge\n", w.failed,
	)
	zones := []string{"."}
	if strings.Contains(w.loaded, "openmcp.cluster") {
		zones = append(zones, "openmcp.cluster.")
	}
	for _, z := range zones {
		body += fmt.Sprintf("coredns_plugin_enabled{name=\"forward\",server=\"dns://:53\",view=\"\",zone=%q} 1\n", z)
	}
	if w.hash != "" {
		body += fmt.Sprintf("# TYPE coredns_reload_version_info gauge\ncoredns_reload_version_info{hash=\"%s\"} 1\n", w.hash)
	}
	w.mu.Unlock()
	fmt.Fprintf(conn, "HTTP/1.1 200 OK\r\nContent-Length: %d\r\nConnection: close\r\n\r\n%s", len(body), body)
}

// errInterrupted simulates a crash or a network failure.
func errInterrupted() error { return errors.New("cut off") }
