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
	"github.com/spokedns/spokedns/internal/clienttest"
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

	mu         sync.Mutex
	loaded     string    // the Corefile that CoreDNS runs
	read       string    // the last Corefile that CoreDNS has tried to load
	hashLabels string    // the metric labels with the hash of read
	failed     int       // rejected reloads
	seen       string    // the Corefile in the ConfigMap at the last connection
	changed    time.Time // when seen has changed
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
	spoke := &fakeCluster{
		t: t, loaded: initialCorefile, read: initialCorefile, seen: initialCorefile, rejects: never, breaks: never, lag: 20 * time.Second,
	}
	meta := metav1.ObjectMeta{Namespace: "kube-system", Name: "coredns"}
	labels := map[string]string{"k8s-app": "kube-dns"}
	spoke.api = clienttest.Build(scheme.Scheme, fake.NewClientBuilder().WithObjects(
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
	))
	return spoke
}

// engine returns an Engine that is connected to the fake cluster.
func (spoke *fakeCluster) engine(opts Options) *Engine {
	spoke.t.Helper()
	opts.Dial = spoke.dial
	e, err := New(opts)
	if err != nil {
		spoke.t.Fatal(err)
	}
	e.client = func(*rest.Config) (client.Client, error) {
		return interceptor.NewClient(spoke.api, interceptor.Funcs{
			Create: func(ctx context.Context, c client.WithWatch, o client.Object, opts ...client.CreateOption) error {
				if err := spoke.mutating(ctx); err != nil {
					return err
				}
				return c.Create(ctx, o, opts...)
			},
			Update: func(ctx context.Context, c client.WithWatch, o client.Object, opts ...client.UpdateOption) error {
				if err := spoke.mutating(ctx); err != nil {
					return err
				}
				return c.Update(ctx, o, opts...)
			},
			Delete: func(ctx context.Context, c client.WithWatch, o client.Object, opts ...client.DeleteOption) error {
				if err := spoke.mutating(ctx); err != nil {
					return err
				}
				return c.Delete(ctx, o, opts...)
			},
		}), nil
	}
	return e
}

func (spoke *fakeCluster) mutating(ctx context.Context) error {
	spoke.mu.Lock() // trial pods are created concurrently
	spoke.writes++
	n := spoke.writes
	spoke.mu.Unlock()

	if spoke.beforeWrite != nil {
		if err := spoke.beforeWrite(n); err != nil {
			return err
		}
	}
	return ctx.Err()
}

func (spoke *fakeCluster) wish() Wish {
	return Wish{
		Gate:     GateOff,
		Forwards: []corefile.Forward{{Zones: []string{"openmcp.cluster"}, Upstreams: []netip.AddrPort{netip.MustParseAddrPort("192.0.2.1:53")}}},
	}
}

func (spoke *fakeCluster) cluster() Cluster {
	return Cluster{Name: "world", Config: &rest.Config{Host: "http://world"}}
}

func (spoke *fakeCluster) corefile() string {
	spoke.t.Helper()
	var cm corev1.ConfigMap
	if err := spoke.api.Get(context.Background(), types.NamespacedName{Namespace: "kube-system", Name: "coredns"}, &cm); err != nil {
		spoke.t.Fatal(err)
	}
	return cm.Data["Corefile"]
}

func (spoke *fakeCluster) edit(text string) {
	spoke.t.Helper()
	var cm corev1.ConfigMap
	if err := spoke.api.Get(context.Background(), types.NamespacedName{Namespace: "kube-system", Name: "coredns"}, &cm); err != nil {
		spoke.t.Fatal(err)
	}
	cm.Data["Corefile"] = text
	if err := spoke.api.Update(context.Background(), &cm, client.FieldOwner("kubectl-edit")); err != nil {
		spoke.t.Fatal(err)
	}
}

// reload simulates the reload plugin, and the delay with which the kubelet updates the mounted ConfigMap.
func (spoke *fakeCluster) reload() {
	if now := spoke.corefile(); now != spoke.seen {
		spoke.seen, spoke.changed = now, time.Now()
	}
	if spoke.read == spoke.seen || time.Since(spoke.changed) < spoke.lag {
		return
	}
	file, err := corefile.Parse([]byte(spoke.seen),
		corefile.Process{Path: "/etc/coredns/Corefile", Imports: map[string][]byte{}, Env: map[string]string{}})
	if err != nil {
		return // CoreDNS only logs a warning
	}
	algorithm, sum, err := file.Hash(corefile.Version{Major: 1, Minor: 12})
	if err != nil {
		spoke.t.Error(err)
	}
	spoke.read = spoke.seen
	spoke.hashLabels = fmt.Sprintf("hash=%q,value=%q", algorithm, sum)
	if spoke.rejects(spoke.seen) {
		spoke.failed++
		return
	}
	spoke.loaded = spoke.seen
}

func (spoke *fakeCluster) dial(_ context.Context, _ Cluster, _ *corev1.Pod, port int) (net.Conn, error) {
	spoke.mu.Lock()
	defer spoke.mu.Unlock()
	if spoke.dialErr != nil {
		return nil, spoke.dialErr
	}
	spoke.reload()
	clientConn, podConn := net.Pipe()
	switch port {
	case 53:
		go spoke.answer(podConn)
	case 9153:
		go spoke.serveMetrics(podConn)
	default:
		return nil, fmt.Errorf("nothing at port %d", port)
	}
	return clientConn, nil
}

func (spoke *fakeCluster) answer(conn net.Conn) {
	defer conn.Close()
	c := &dns.Conn{Conn: conn}
	req, err := c.ReadMsg()
	if err != nil {
		return
	}
	spoke.mu.Lock()
	reply := new(dns.Msg).SetReply(req)
	name := req.Question[0].Name
	switch {
	case strings.HasSuffix(name, "cluster.local.") && spoke.breaks(spoke.loaded):
		reply.Rcode = dns.RcodeRefused
	case name == "kubernetes.default.svc.cluster.local.":
		reply.Answer = append(reply.Answer,
			&dns.A{Hdr: dns.RR_Header{Name: name, Rrtype: dns.TypeA, Class: dns.ClassINET}, A: net.IPv4(10, 96, 0, 1)})
	case strings.HasSuffix(name, "openmcp.cluster.") && strings.Contains(spoke.loaded, "openmcp.cluster") && !spoke.upstreamDown:
		// The upstream responds with NOERROR and no records.
	case strings.HasSuffix(name, "openmcp.cluster."):
		reply.Rcode = dns.RcodeServerFailure
	default:
		reply.Rcode = dns.RcodeNameError
	}
	spoke.mu.Unlock()
	if spoke.upstreamSilent && reply.Rcode == dns.RcodeServerFailure {
		time.Sleep(5 * time.Second)
	}
	_ = c.WriteMsg(reply)
}

func (spoke *fakeCluster) serveMetrics(conn net.Conn) {
	defer conn.Close()
	if _, err := http.ReadRequest(bufio.NewReader(conn)); err != nil {
		return
	}
	spoke.mu.Lock()
	body := fmt.Sprintf(
		"# TYPE coredns_reload_failed_total counter\ncoredns_reload_failed_total %d\n# TYPE coredns_plugin_enabled gauge\n", spoke.failed,
	)
	zones := []string{"."}
	if strings.Contains(spoke.loaded, "openmcp.cluster") {
		zones = append(zones, "openmcp.cluster.")
	}
	for _, z := range zones {
		body += fmt.Sprintf("coredns_plugin_enabled{name=\"forward\",server=\"dns://:53\",view=\"\",zone=%q} 1\n", z)
	}
	if spoke.hashLabels != "" {
		body += fmt.Sprintf("# TYPE coredns_reload_version_info gauge\ncoredns_reload_version_info{%s} 1\n", spoke.hashLabels)
	}
	spoke.mu.Unlock()
	fmt.Fprintf(conn, "HTTP/1.1 200 OK\r\nContent-Length: %d\r\nConnection: close\r\n\r\n%s", len(body), body)
}

// errInterrupted simulates a crash or a network failure.
func errInterrupted() error { return errors.New("cut off") }
