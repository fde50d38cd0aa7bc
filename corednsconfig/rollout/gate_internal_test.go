package rollout

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/coredns/caddy/caddyfile"
	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/corednsconfig/corefile"
	"github.com/spokedns/spokedns/corednsconfig/dialect"
)

// A trial runs CoreDNS with the current configuration (before) and the new one (after). In each, it queries a name of the cluster, a
// missing name (Negative) and the forwarded zones.
func TestCompareTrials(t *testing.T) {
	yes, no := probe{OK: true}, probe{Why: "SERVFAIL"}
	fine := trialResult{Loaded: true, Cluster: yes, Negative: yes, Forwarded: yes}
	with := func(f func(*trialResult)) trialResult {
		g := fine
		f(&g)
		return g
	}

	notLoaded := trialResult{Output: "exit status 1"}
	typo := trialResult{Output: "exit status 1: /etc/coredns/Corefile:25 - Error during parsing: Unknown directive 'loadbalanse'"}
	noCluster := with(func(f *trialResult) { f.Cluster = no })
	noNegative := with(func(f *trialResult) { f.Negative = no })
	noUpstream := with(func(f *trialResult) { f.Forwarded = no })
	for name, c := range map[string]struct {
		before, after trialResult
		proven        bool // the rules have worked in this cluster before
		otherProgram  bool // the trial uses a CoreDNS that is not the cluster's
		want          verdict
	}{
		"all is well":                   {before: fine, after: fine, want: passed},
		"does not load":                 {before: fine, after: notLoaded, proven: true, want: failed},
		"neither loads":                 {before: notLoaded, after: notLoaded, want: inconclusive},
		"a typing error in the cluster": {before: typo, after: typo, proven: true, want: failed},
		"an unknown plugin on this machine": {
			before:       typo,
			after:        typo,
			proven:       true,
			otherProgram: true,
			want:         inconclusive,
		},
		"loads where the current one fails":  {before: notLoaded, after: fine, want: passed},
		"no cluster names":                   {before: fine, after: noCluster, proven: true, want: failed},
		"cluster names failed before":        {before: noCluster, after: noCluster, proven: true, want: inconclusive},
		"NXDOMAIN is lost":                   {before: fine, after: noNegative, proven: true, want: failed},
		"NXDOMAIN was lost before":           {before: noNegative, after: noNegative, proven: true, want: passed},
		"upstreams that have never answered": {before: fine, after: noUpstream, want: failed},
		"outage of proven upstreams":         {before: fine, after: noUpstream, proven: true, want: passed},
	} {
		sameProgram := !c.otherProgram
		if got, why := compareTrials(c.before, c.after, c.proven, sameProgram); got != c.want || why == "" {
			t.Errorf("%s: got %s (%s), want %s", name, got, why, c.want)
		}
	}
}

// A trial pod runs only the cluster's CoreDNS container, with the same service account, and with edited copies of its ConfigMaps.
func TestTrialPod(t *testing.T) {
	server := dialect.Server{
		Namespace: "kube-system", Container: "coredns", Source: dialect.Source{Namespace: "kube-system", Name: "coredns", Key: "Corefile"},
		Template: corev1.PodSpec{
			ServiceAccountName: "coredns", HostNetwork: true, NodeName: "node-1", PriorityClassName: "system-cluster-critical",
			Containers: []corev1.Container{{Name: "sidecar"}, {
				Name: "coredns", Image: "coredns:v1.12.0", Args: []string{"-conf", "/etc/coredns/Corefile"},
				LivenessProbe: &corev1.Probe{}, Ports: []corev1.ContainerPort{{HostPort: 53, ContainerPort: 53}},
				VolumeMounts: []corev1.VolumeMount{
					{Name: "config", MountPath: "/etc/coredns"},
					{Name: "custom", MountPath: "/etc/coredns/custom"},
					{Name: "token", MountPath: "/var/run/secrets/kubernetes.io/serviceaccount"},
				},
			}},
			Volumes: []corev1.Volume{
				{Name: "config", VolumeSource: corev1.VolumeSource{ConfigMap: &corev1.ConfigMapVolumeSource{
					LocalObjectReference: corev1.LocalObjectReference{Name: "coredns"},
					Items: []corev1.KeyToPath{
						{Key: "Corefile", Path: "Corefile"},
						{Key: "NodeHosts", Path: "NodeHosts"},
						{Key: "gone", Path: "gone"},
					},
				}}},
				{Name: "custom", VolumeSource: corev1.VolumeSource{ConfigMap: &corev1.ConfigMapVolumeSource{
					LocalObjectReference: corev1.LocalObjectReference{Name: "coredns-custom"}, Optional: new(true),
				}}},
				{Name: "token", VolumeSource: corev1.VolumeSource{Projected: &corev1.ProjectedVolumeSource{Sources: []corev1.VolumeProjection{
					{ConfigMap: &corev1.ConfigMapProjection{LocalObjectReference: corev1.LocalObjectReference{Name: "kube-root-ca.crt"}}},
				}}}},
				{Name: "unused"},
			},
		},
	}
	configMaps := []corev1.ConfigMap{{
		ObjectMeta: metav1.ObjectMeta{Namespace: "kube-system", Name: "coredns"},
		Data:       map[string]string{"Corefile": "old", "NodeHosts": "192.0.2.1 node", "Corefile-backup": "older"},
	}}
	custom := dialect.Ref{GroupVersionKind: corev1.SchemeGroupVersion.WithKind("ConfigMap"), Namespace: "kube-system", Name: "coredns-custom"}
	candidate := trial{
		Candidate: dialect.Candidate{Corefile: []byte("new")},
		Edits:     []dialect.Edit{{Ref: custom, Key: "spokedns.server", After: []byte("ours")}},
	}
	pod, copies, err := trialPod(server, configMaps, candidate, "trial", time.Nanosecond)
	if err != nil {
		t.Fatal(err)
	}
	seen := filesOfTrialPod(t, pod.Spec, copies)
	want := map[string]string{"config/Corefile": "new", "config/NodeHosts": "192.0.2.1 node", "custom/spokedns.server": "ours"}
	if d := cmp.Diff(want, seen); d != "" {
		t.Error(d)
	}

	checkTrialPodSpec(t, pod)
	if server.Template.Containers[1].LivenessProbe == nil || server.Template.Volumes[0].ConfigMap.Name != "coredns" {
		t.Error("the template was changed")
	}
}

// checkTrialPodSpec checks what the pod of TestTrialPod keeps of its template, and what it omits.
func checkTrialPodSpec(t *testing.T, pod *corev1.Pod) {
	t.Helper()
	c := pod.Spec.Containers[0]
	if len(pod.Spec.Containers) != 1 || c.Image != "coredns:v1.12.0" {
		t.Errorf("want only CoreDNS: %+v", pod.Spec.Containers)
	}
	if c.LivenessProbe != nil || c.Ports != nil {
		t.Errorf("container: %+v", pod.Spec.Containers)
	}

	keepsPlacement := pod.Spec.HostNetwork || pod.Spec.NodeName != "" || pod.Spec.PriorityClassName != ""
	restarts := pod.Spec.RestartPolicy != corev1.RestartPolicyNever
	if keepsPlacement || restarts {
		t.Errorf("placement and restart policy: %+v", pod.Spec)
	}
	if pod.Spec.ServiceAccountName != "coredns" || pod.Labels["k8s-app"] != "" {
		t.Errorf("pod: %+v %v", pod.Spec, pod.Labels)
	}
	if token := pod.Spec.Volumes[2]; token.Name != "token" || token.Projected.Sources[0].ConfigMap.Name != "kube-root-ca.crt" {
		t.Errorf("the service account's own files were touched: %+v", token)
	}
}

// filesOfTrialPod returns the mounted texts by "volume/path". They must all come from the copied ConfigMaps.
func filesOfTrialPod(t *testing.T, spec corev1.PodSpec, copies []*corev1.ConfigMap) map[string]string {
	t.Helper()
	files := map[string]*corev1.ConfigMap{}
	for _, cm := range copies {
		files[cm.Name] = cm
	}
	seen := map[string]string{}
	for _, v := range spec.Volumes {
		if v.ConfigMap == nil {
			continue
		}
		ours := files[v.ConfigMap.Name]
		if ours == nil || v.ConfigMap.Optional != nil {
			t.Fatalf("volume %s is of ConfigMap %s, optional %v; want ours, for which the kubelet waits",
				v.Name, v.ConfigMap.Name, v.ConfigMap.Optional)
		}
		for _, item := range v.ConfigMap.Items {
			seen[v.Name+"/"+item.Path] = string(ours.BinaryData[item.Key])
		}
		for key, text := range ours.BinaryData {
			if len(v.ConfigMap.Items) == 0 { // all keys are mounted
				seen[v.Name+"/"+key] = string(text)
			}
		}
	}
	return seen
}

// For a trial outside the cluster, imports are expanded, and the servers on the cluster's DNS port move to a loopback port, here 1053.
// Fixed answers replace the kubernetes plugin. Other servers, and plugins that open other ports, are removed.
func TestStandalone(t *testing.T) {
	text, err := standalone(t.TempDir(), trial{
		Domain: "cluster.local",
		Candidate: dialect.Candidate{
			Corefile: []byte(`(common) {
    errors
}
.:53 {
    bind {$POD_IP}
    import common
    health
    ready
    kubernetes cluster.local in-addr.arpa {
        pods insecure
    }
    hosts {
        192.0.2.1 "a b#c" host
        fallthrough
    }
    prometheus :9153
    loop
    reload
}
import /etc/coredns/custom/*.server
tls://.:853 {
    tls /cert /key
}
other.example:54 {
    errors
}
`),
			Process: corefile.Process{
				Imports: map[string][]byte{"/etc/coredns/custom/spokedns.server": []byte("openmcp.cluster:53 {\n    forward . 192.0.2.1:53\n}\n")},
				Env:     map[string]string{"POD_IP": "10.0.0.1"},
			},
			Site: corefile.Site{Port: 53},
		},
	}, 1053)
	if err != nil {
		t.Fatal(err)
	}
	want := `.:1053 {
    bind 127.0.0.1

    errors

    hosts {
    192.0.2.1 "a b#c" host
    fallthrough
    }
    template IN A cluster.local. {
        match ^kubernetes\.default\.svc\.cluster\.local\.$
        answer "{{ .Name }} 5 IN A 192.0.2.1"
        fallthrough
    }
    template IN ANY cluster.local. {
        rcode NXDOMAIN
    }
}
openmcp.cluster:1053 {
    bind 127.0.0.1

    forward . 192.0.2.1:53
}
`
	if d := cmp.Diff(want, string(text)); d != "" {
		t.Error(d)
	}
}

func TestCoreDNSParsesQuotedWordsUnchanged(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		word := rapid.StringMatching(`[a-z "#.:/-]{1,12}`).Draw(t, "word")
		if strings.Contains(word, "import") {
			return
		}
		blocks, err := caddyfile.Parse("Corefile", bytes.NewReader([]byte(". {\n log "+corefile.Quote(word)+"\n}\n")), nil)
		if err != nil {
			t.Fatal(err)
		}
		if got := blocks[0].Tokens["log"][1].Text; got != word {
			t.Fatalf("got %q, want %q", got, word)
		}
	})
}
