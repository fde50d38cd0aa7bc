package dialect

import (
	"bytes"
	"maps"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/corednsconfig/corefile"
)

func plainFacts() Facts {
	return Facts{Services: []corev1.Service{{
		ObjectMeta: metav1.ObjectMeta{Namespace: "kube-system", Name: "kube-dns"},
		Spec: corev1.ServiceSpec{ClusterIP: "10.96.0.10", Ports: []corev1.ServicePort{
			{Port: 53, Protocol: corev1.ProtocolUDP}, {Port: 53, Protocol: corev1.ProtocolTCP},
		}},
	}}}
}

func TestFlags(t *testing.T) {
	for _, test := range []struct {
		command, args []string
		want          string
		found         bool
	}{
		{args: []string{"-conf", "/etc/coredns/Corefile"}, want: "/etc/coredns/Corefile", found: true},
		{args: []string{"--conf", "/c"}, want: "/c", found: true},
		{args: []string{"-conf=/c"}, want: "/c", found: true},
		{args: []string{"--conf=/c"}, want: "/c", found: true},
		{command: []string{"/coredns", "-conf", "/c"}, want: "/c", found: true},
		{command: []string{"/coredns"}, args: []string{"-dns.port=1053", "-conf", "/c"}, want: "/c", found: true},
		{args: []string{"conf", "/c"}},
		{args: []string{"-conf"}},
		{args: []string{"-config", "/c"}},
		{command: []string{"/bin/sh", "-c"}, args: []string{"exec /coredns -conf /c"}},
	} {
		got, found := process{container: corev1.Container{Command: test.command, Args: test.args}}.flag("conf")
		if got != test.want || found != test.found {
			t.Errorf("%v %v: got %q, %t", test.command, test.args, got, found)
		}
	}
}

func TestMounts(t *testing.T) {
	cm := &corev1.ConfigMap{Data: map[string]string{"Corefile": "main", "b.server": "b"}, BinaryData: map[string][]byte{"c": []byte("c")}}
	items := []corev1.KeyToPath{{Key: "Corefile", Path: "deep/Corefile"}}
	for name, test := range map[string]struct {
		mount mount
		file  string
		key   string   // the key of the ConfigMap that is mounted as file; "": none
		files []string // all files that the mount creates
	}{
		"whole": {
			mount: mount{configMap: "cm", mountPath: "/etc/coredns"},
			file:  "/etc/coredns/Corefile",
			key:   "Corefile",
			files: []string{"/etc/coredns/Corefile", "/etc/coredns/b.server", "/etc/coredns/c"},
		},
		"beside it": {
			mount: mount{configMap: "cm", mountPath: "/etc/coredns"},
			file:  "/etc/coredns2/Corefile",
			files: []string{"/etc/coredns/Corefile", "/etc/coredns/b.server", "/etc/coredns/c"},
		},
		"below it": {
			mount: mount{configMap: "cm", mountPath: "/etc/coredns"},
			file:  "/etc/coredns/x/Corefile",
			files: []string{"/etc/coredns/Corefile", "/etc/coredns/b.server", "/etc/coredns/c"},
		},
		"the mount itself": {
			mount: mount{configMap: "cm", mountPath: "/etc/coredns"},
			file:  "/etc/coredns",
			files: []string{"/etc/coredns/Corefile", "/etc/coredns/b.server", "/etc/coredns/c"},
		},
		"items": {
			mount: mount{configMap: "cm", items: items, mountPath: "/etc"},
			file:  "/etc/deep/Corefile",
			key:   "Corefile",
			files: []string{"/etc/deep/Corefile"},
		},
		"not among the items": {
			mount: mount{configMap: "cm", items: items, mountPath: "/etc"},
			file:  "/etc/b.server",
			files: []string{"/etc/deep/Corefile"},
		},
		"one file": {
			mount: mount{configMap: "cm", mountPath: "/Corefile", subPath: "Corefile"},
			file:  "/Corefile",
			key:   "Corefile",
			files: []string{"/Corefile"},
		},
		"one file, another path": {
			mount: mount{configMap: "cm", mountPath: "/Corefile", subPath: "Corefile"},
			file:  "/b.server",
			files: []string{"/Corefile"},
		},
		"a directory of items": {
			mount: mount{configMap: "cm", items: items, mountPath: "/etc/coredns", subPath: "deep"},
			file:  "/etc/coredns/Corefile",
			key:   "Corefile",
			files: []string{"/etc/coredns/Corefile"},
		},
		"at the root": {
			mount: mount{configMap: "cm", mountPath: "/"},
			file:  "/Corefile",
			key:   "Corefile",
			files: []string{"/Corefile", "/b.server", "/c"},
		},
	} {
		key, ok := test.mount.key(test.file)
		isExpected := ok && key == test.key
		if test.key == "" {
			isExpected = !ok
		}
		if !isExpected {
			t.Errorf("%s: key %q, %t", name, key, ok)
		}
		if diff := cmp.Diff(test.files, slices.Sorted(maps.Keys(test.mount.files(cm)))); diff != "" {
			t.Errorf("%s: %s", name, diff)
		}
	}
}

func TestImages(t *testing.T) {
	for image, want := range map[string]struct{ name, tag string }{
		"registry.k8s.io/coredns/coredns:v1.12.1":                     {"coredns", "v1.12.1"},
		"localhost:5000/coredns":                                      {"coredns", ""},
		"localhost:5000/coredns:1.11.3@sha256:0123":                   {"coredns", "1.11.3"},
		"quay.io/openshift-release-dev/ocp-v4.0-art-dev@sha256:01:23": {"ocp-v4.0-art-dev", ""},
		"rancher/hardened-coredns:v1.12.3-build20250804":              {"hardened-coredns", "v1.12.3-build20250804"},
	} {
		if name, tag := imageOf(image); name != want.name || tag != want.tag {
			t.Errorf("%s: %q, %q", image, name, tag)
		}
	}
}

// The port is 0 if the metrics cannot be reached from outside the pod.
func TestMetricsPort(t *testing.T) {
	for address, want := range map[string]int{
		"": 0, ":9153": 9153, "0.0.0.0:9153": 9153, "localhost:9153": 0, "127.0.0.1:9153": 0, "[::1]:9153": 0, "[::]:9153": 9153,
		"{$POD_IP}:9153": 9153, "nonsense": 0,
	} {
		if got := metricsPort(address); got != want {
			t.Errorf("%q: %d", address, got)
		}
	}
}

// The environment is only known if each variable that a Corefile uses has a literal value in the container.
func TestEnvironment(t *testing.T) {
	p := process{container: corev1.Container{Env: []corev1.EnvVar{
		{Name: "PORT", Value: "53"}, {Name: "SELF", ValueFrom: &corev1.EnvVarSource{}}, {Name: "MADE", Value: "$(SELF)"},
	}}}
	for text, wantKnown := range map[string]bool{
		".:{$PORT} {}": true, ".:53 {}": true, "{%PORT%}": true, "{$SELF}": false, "{$MADE}": false, "{$PORT}{$KUBERNETES_SERVICE_HOST}": false,
	} {
		got := p.env([][]byte{[]byte(text)})
		if known := got != nil; known != wantKnown {
			t.Errorf("%s: %v", text, got)
		}
	}
}

// FuzzBlocks checks that blocksOf accepts any text, and that the rendered blocks are parsed as before.
func FuzzBlocks(f *testing.F) {
	f.Add([]byte(stockCorefile))
	f.Add([]byte("a.example, \"b c\" {\n    x {\n        y \"\n\" z\n    }\n}\n\"\" {\n}\n"))
	f.Add([]byte("(s) {\nerrors\n}\n.:53 {\nimport s\n}\nimport x/*.y\n"))
	f.Add([]byte("0\n} 0 { }"))
	f.Fuzz(func(t *testing.T, src []byte) {
		for _, b := range blocksOf(src) {
			// Skip texts with escapes, commas, quotes, snippets, imports and the like, whose meaning depends on their position.
			if bytes.ContainsAny(src, "\\,\r\"(") || !utf8.Valid(src) || bytes.Contains(src, []byte("import")) {
				return
			}
			text := strings.Join(render([]corefile.Line{b}, ""), "\n")
			again := blocksOf([]byte(text))
			if diff := cmp.Diff([]corefile.Line{b}, again, cmpopts.IgnoreUnexported(corefile.Line{})); diff != "" {
				t.Errorf("%q was written as %q: %s", src, text, diff)
			}
		}
	})
}

// FuzzStubDomains checks that mergeStubs accepts any text, and that removing our entries restores it.
func FuzzStubDomains(f *testing.F) {
	f.Add([]byte(`{"a": ["1.1.1.1"], "b": []}`))
	f.Add([]byte(" {\n} "))
	f.Add([]byte(`{"a":[],"a":[]}`))
	want := []corefile.Forward{{Zones: []string{"zz.example"}, Upstreams: nil}}
	f.Fuzz(func(t *testing.T, src []byte) {
		next, record, _, err := mergeStubs(src, managedStubs{}, want)
		if err != nil {
			return
		}
		back, _, _, err := mergeStubs(next, record, nil)
		if err != nil || string(back) != string(src) {
			t.Errorf("%q became %q and then %q (%v)", src, next, back, err)
		}
	})
}
