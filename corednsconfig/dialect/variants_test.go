package dialect_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/spokedns/spokedns/corednsconfig/dialect"
)

// TestVariants checks facts that differ from a fixture in one detail.
func TestVariants(t *testing.T) {
	inFirstPod := func(change func(*corev1.Pod)) func(*dialect.Facts) {
		return func(f *dialect.Facts) { change(&f.Pods[0]) }
	}
	inEachContainer := func(change func(*corev1.Container)) func(*dialect.Facts) {
		return func(f *dialect.Facts) {
			for i := range f.Pods {
				change(&f.Pods[i].Spec.Containers[0])
			}
		}
	}
	hasKind := func(k dialect.Kind) func(*testing.T, *dialect.Dialect) {
		return func(t *testing.T, d *dialect.Dialect) {
			if d.Kind != k {
				t.Errorf("kind %s, want %s", d.Kind, k)
			}
		}
	}

	for name, test := range map[string]struct {
		fixture string // a cluster in testdata
		change  func(*dialect.Facts)
		reason  dialect.Reason // "": supported
		check   func(*testing.T, *dialect.Dialect)
	}{
		"two versions during an upgrade": {
			fixture: "kubeadm",
			change:  inFirstPod(func(p *corev1.Pod) { p.Spec.Containers[0].Image = "registry.k8s.io/coredns/coredns:v1.9.3" }),
			check: func(t *testing.T, d *dialect.Dialect) {
				if v := d.Cluster.Site.Version.String(); v != "1.9.3" || len(d.Cluster.Pods) != 2 {
					t.Errorf("version %s of %d pods: want the older of two", v, len(d.Cluster.Pods))
				}
			},
		},
		"a terminating pod is ignored": {
			fixture: "capi-kcp-upgrading",
			change:  inFirstPod(func(p *corev1.Pod) { p.DeletionTimestamp = &metav1.Time{Time: time.Unix(1, 0)} }),
			check: func(t *testing.T, d *dialect.Dialect) {
				if d.Cluster.Source.Key != "Corefile" || len(d.Cluster.Pods) != 1 {
					t.Errorf("%v, %d pods", d.Cluster.Source, len(d.Cluster.Pods))
				}
			},
		},
		"all pods have failed": {
			fixture: "kubeadm",
			change: func(f *dialect.Facts) {
				for i := range f.Pods {
					f.Pods[i].Status.Phase = corev1.PodFailed
				}
			},
			reason: dialect.NoClusterDNS,
		},
		"several Services": {
			fixture: "kubeadm",
			change: func(f *dialect.Facts) {
				// Both new names sort before kube-dns, which must be chosen nevertheless.
				other := f.Services[0]
				other.Name, other.Spec.ClusterIP = "aaa-dns", "10.96.9.9"
				headless := f.Services[0]
				headless.Name = "aa-headless"
				headless.Spec.ClusterIP = corev1.ClusterIPNone
				f.Services = []corev1.Service{headless, other, f.Services[0]}
			},
			check: func(t *testing.T, d *dialect.Dialect) {
				if d.Cluster.Addresses[0].String() != "10.96.0.10" {
					t.Errorf("%v: want those of kube-dns", d.Cluster.Addresses)
				}
			},
		},
		"the DNS server is elsewhere": {
			fixture: "kubeadm",
			change:  func(f *dialect.Facts) { f.Services[0].Spec.Selector = nil },
			reason:  dialect.External,
		},
		"no DNS port": {
			fixture: "kubeadm",
			change:  func(f *dialect.Facts) { f.Services[0].Spec.Ports = f.Services[0].Spec.Ports[:0] },
			reason:  dialect.NoClusterDNS,
		},
		"two families": {
			fixture: "kubeadm",
			change:  func(f *dialect.Facts) { f.Services[0].Spec.ClusterIPs = []string{"10.96.0.10", "fd00:10:96::a"} },
			check: func(t *testing.T, d *dialect.Dialect) {
				if len(d.DNSIPs) != 2 {
					t.Errorf("%v", d.DNSIPs)
				}
			},
		},
		"the operator is unmanaged": {
			fixture: "openshift",
			change: func(f *dialect.Facts) {
				_ = unstructured.SetNestedField(f.DNSOperator.Object, "Unmanaged", "spec", "managementState")
			},
			reason: dialect.Unmanaged,
		},
		"immutable": {
			fixture: "kubeadm",
			change: func(f *dialect.Facts) {
				yes := true
				f.ConfigMaps[0].Immutable = &yes
			},
			reason: dialect.Reconciled,
		},
		"no -conf": {
			fixture: "kubeadm",
			change:  inEachContainer(func(c *corev1.Container) { c.Args, c.WorkingDir = nil, "/etc/coredns" }),
			check:   hasKind(dialect.Corefile),
		},
		"a path from a variable": {
			fixture: "kubeadm",
			change:  inEachContainer(func(c *corev1.Container) { c.Args = []string{"-conf", "$(COREFILE)"} }),
			reason:  dialect.UnknownServer,
		},
		"an invalid port": {
			fixture: "kubeadm",
			change:  inEachContainer(func(c *corev1.Container) { c.Args = append(c.Args, "-dns.port=x") }),
			reason:  dialect.UnknownServer,
		},
		"another file": {
			fixture: "kubeadm",
			change:  inEachContainer(func(c *corev1.Container) { c.Args = []string{"-conf", "/etc/coredns/other"} }),
			reason:  dialect.UnknownServer,
		},
		"no ConfigMap": {
			fixture: "kubeadm",
			change:  func(f *dialect.Facts) { f.ConfigMaps = nil },
			reason:  dialect.UnknownServer,
		},
		"no key": {
			fixture: "kubeadm",
			change:  func(f *dialect.Facts) { delete(f.ConfigMaps[0].Data, "Corefile") },
			reason:  dialect.BadCorefile,
		},
		"no default block": {
			fixture: "kubeadm",
			change:  func(f *dialect.Facts) { f.ConfigMaps[0].Data["Corefile"] = "a.example {\n    errors\n}\n" },
			reason:  dialect.BadCorefile,
		},
		"empty Corefile": {
			fixture: "kubeadm",
			change:  func(f *dialect.Facts) { f.ConfigMaps[0].Data["Corefile"] = "" },
			reason:  dialect.BadCorefile,
		},
		"kube-dns from the disk": {
			fixture: "gke-standard",
			change:  inEachContainer(func(c *corev1.Container) { c.Args = []string{"--domain=cluster.local.", "--config-dir=/elsewhere"} }),
			reason:  dialect.UnknownServer,
		},
		"import of a missing file": {
			fixture: "ovh",
			change: func(f *dialect.Facts) {
				f.ConfigMaps[0].Data["Corefile"] = strings.ReplaceAll(f.ConfigMaps[0].Data["Corefile"], "*.server", "all.server")
			},
			reason: dialect.BadCorefile,
		},
		"one pattern for both imports": {
			fixture: "ovh",
			change: func(f *dialect.Facts) {
				f.ConfigMaps[0].Data["Corefile"] = strings.ReplaceAll(f.ConfigMaps[0].Data["Corefile"], "*.override", "*")
			},
			check: hasKind(dialect.Corefile),
		},
		"an import from an image": {
			fixture: "kubeadm",
			change:  func(f *dialect.Facts) { f.ConfigMaps[0].Data["Corefile"] += "import /opt/*.conf\n" },
			check: func(t *testing.T, d *dialect.Dialect) {
				if d.Kind != dialect.Corefile || d.Cluster.Process.Imports != nil {
					t.Errorf("kind %s, imports %v: want them unknown", d.Kind, d.Cluster.Process.Imports)
				}
			},
		},
		"reload with intervals": {
			fixture: "kubeadm",
			change: func(f *dialect.Facts) {
				f.ConfigMaps[0].Data["Corefile"] = strings.Replace(f.ConfigMaps[0].Data["Corefile"], "reload\n", "reload 10s 8s\n", 1)
			},
			check: func(t *testing.T, d *dialect.Dialect) {
				// CoreDNS limits the jitter of 8s to half of the interval.
				if d.Cluster.Reload != (dialect.Reload{Watched: true, Interval: 10 * time.Second, Jitter: 5 * time.Second}) {
					t.Errorf("%+v", d.Cluster.Reload)
				}
			},
		},
		"no reload": {
			fixture: "kubeadm",
			change: func(f *dialect.Facts) {
				f.ConfigMaps[0].Data["Corefile"] = strings.Replace(f.ConfigMaps[0].Data["Corefile"], "    reload\n", "", 1)
			},
			check: func(t *testing.T, d *dialect.Dialect) {
				if d.Cluster.Reload.Watched || len(mustPlan(t, d, openmcp()).Warnings) != 1 {
					t.Errorf("%+v, warnings %q", d.Cluster.Reload, mustPlan(t, d, openmcp()).Warnings)
				}
			},
		},
		"an unreadable cache on the nodes": {
			fixture: "kubeadm-nodelocal",
			change: func(f *dialect.Facts) {
				for i := range f.NodeLocalPods {
					f.NodeLocalPods[i].Spec.Volumes = nil
				}
			},
			check: func(t *testing.T, d *dialect.Dialect) {
				change := mustPlan(t, d, openmcp())
				if d.NodeLocal != nil || len(change.Edits) != 1 || len(change.Warnings) != 1 {
					t.Errorf("node-local %v, warnings %q, edits\n%s", d.NodeLocal, change.Warnings, show(change))
				}
			},
		},
		"GKE's CoreDNS that does not read stub domains": {
			fixture: "gke-coredns",
			change: func(f *dialect.Facts) {
				for i := range f.Pods {
					f.Pods[i].Spec.Volumes = f.Pods[i].Spec.Volumes[:1]
				}
			},
			reason: dialect.Reconciled,
		},
		"GKE replaces kube-dns by CoreDNS": {
			fixture: "gke-coredns",
			change: inFirstPod(func(p *corev1.Pod) {
				p.Spec.Containers[0].Image = "gke.gcr.io/k8s-dns-kube-dns:1.23.0-gke.9"
				p.Spec.Containers[0].Args = []string{"--domain=cluster.local.", "--config-dir=/etc/kube-dns"}
			}),
			check: hasKind(dialect.StubDomains),
		},
		"GKE's cache on the nodes before the users' CoreDNS": {
			fixture: "kubeadm-nodelocal",
			change: func(f *dialect.Facts) {
				for i := range f.NodeLocalPods {
					f.NodeLocalPods[i].Spec.Containers[0].Image = "gke.gcr.io/k8s-dns-node-cache:1.24.0-gke.1"
				}
			},
			check: func(t *testing.T, d *dialect.Dialect) {
				change := mustPlan(t, d, openmcp())
				updatesThenReports := len(change.Edits) == 2 && change.Edits[0].How == dialect.Update && change.Edits[1].How == dialect.Report
				if !updatesThenReports || len(change.Warnings) != 1 {
					t.Errorf("want only the Corefile of the users written, got warnings %q and\n%s", change.Warnings, show(change))
				}
			},
		},
		"a chart with another port": {
			fixture: "rke2",
			change: func(f *dialect.Facts) {
				f.ConfigMaps[0].Data["Corefile"] = strings.Replace(f.ConfigMaps[0].Data["Corefile"], ".:53", ".:1053", 1)
			},
			check: func(t *testing.T, d *dialect.Dialect) {
				if change, err := d.Plan(openmcp()); err == nil || len(change.Edits) > 0 {
					t.Errorf("planned, though the chart's Service would be lost:\n%s", show(change))
				}
			},
		},
	} {
		t.Run(name, func(t *testing.T) {
			facts, err := dialect.Read(context.Background(), cluster(t, test.fixture))
			if err != nil {
				t.Fatal(err)
			}
			test.change(&facts)
			d, err := dialect.Detect(facts)
			var u *dialect.Unsupported
			switch {
			case test.reason == "" && err != nil:
				t.Fatal(err)
			case test.reason == "":
				test.check(t, d)
			case !errors.As(err, &u) || u.Reason != test.reason:
				t.Errorf("got %v: want reason %s", err, test.reason)
			default:
				t.Log(u)
			}
		})
	}
}
