package charts_test

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/keyfile"
)

// At most one server is the primary, and the Service selects all servers except a hidden one.
func TestValuesSelectThePrimaryNameServer(t *testing.T) {
	dir := chartDir(t, "nameserver")
	least := "testdata/nameserver/least.yaml"
	const name = "edge-nameserver"
	for primary, want := range map[string]map[string]v1alpha1.Role{
		"First":  {name + "-0": v1alpha1.Primary, name + "-1": v1alpha1.Secondary},
		"Hidden": {name + "-0": v1alpha1.Secondary, name + "-1": v1alpha1.Secondary, name + "-hidden-0": v1alpha1.Primary},
		"None":   {name + "-0": v1alpha1.Secondary, name + "-1": v1alpha1.Secondary},
	} {
		r := render(t, dir, least, "--set", "primary="+primary)
		got := map[string]v1alpha1.Role{}
		for _, s := range all[v1alpha1.DNSServer](r, "DNSServer") {
			got[s.Name] = s.Spec.Role
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s: %s", primary, diff)
		}
		selector := get[corev1.Service](r, "Service", name).Spec.Selector
		for _, pod := range pods(r) {
			isSelected := matchesSelector(pod.Labels, selector)
			wantSelected := pod.Name == name // the hidden primary has another name
			if isSelected != wantSelected {
				t.Errorf("%s: the Service selects %s: %v", primary, pod.Name, isSelected)
			}
		}
	}
}

func matchesSelector(labels, selector map[string]string) bool {
	for k, v := range selector {
		if labels[k] != v {
			return false
		}
	}
	return true
}

// generatedKeys runs the script of a release's Job, and returns the Secrets. It uses BusyBox's shell, as the image of BIND does.
func generatedKeys(r release) release {
	r.t.Helper()
	busybox, err := stack.System("busybox", "busybox-static")
	if err != nil {
		r.t.Fatal(err)
	}
	script := all[batchv1.Job](r, "Job")[0].Spec.Template.Spec.InitContainers[0].Command
	cmd := exec.CommandContext(r.t.Context(), busybox, script...)
	cmd.Dir = r.t.TempDir()
	if out, err := cmd.CombinedOutput(); err != nil {
		r.t.Fatalf("%v: %s", err, out)
	}
	return parsed(r.t, readFile(r.t, cmd.Dir, "tsig.yaml")+"---\n"+readFile(r.t, cmd.Dir, "control.yaml"))
}

// Every version of BIND accepts the configuration with the generated keys, and zonecontroller can parse the keys.
func TestBINDAcceptsTheConfiguration(t *testing.T) {
	stack.OnEachBIND(t, func(t *testing.T, v stack.BINDVersion) {
		program, err := v.Program("named-checkconf")
		if err != nil {
			t.Fatal(err)
		}
		for _, values := range []string{"least", "full"} {
			r := render(t, chartDir(t, "nameserver"), "testdata/nameserver/"+values+".yaml",
				"--set", "tsig.existingSecret=", "--set", "control.existingSecret=")
			out, err := exec.CommandContext(t.Context(), program, writeNamedConf(t, r)).CombinedOutput()
			if err != nil || len(out) > 0 {
				t.Errorf("%s: %v\n%s", values, err, out)
			}
		}
	})
}

// writeNamedConf writes a release's named.conf and the key files that it includes, and returns its path.
func writeNamedConf(t *testing.T, r release) string {
	t.Helper()
	config := all[corev1.ConfigMap](r, "ConfigMap")[0]
	files := map[string]string{
		"named.conf": config.Data["named.conf"],
		"tsig":       generateAndCheckKey(r, config.Name, "tsig")["key"],
		"control":    generateAndCheckKey(r, config.Name, "control")["control.conf"],
		"more":       `key "company" { algorithm hmac-sha256; secret "cHJvYmU="; };`, // a user's own key, which full.yaml includes
	}

	dir := t.TempDir()
	localPaths := strings.NewReplacer(
		"/etc/nameserver/control/control.conf", dir+"/control",
		"/etc/nameserver/tsig/key", dir+"/tsig",
		"/etc/nameserver/more/key", dir+"/more",
		"/var/cache/bind", dir,
	)
	for file, content := range files {
		if err := os.WriteFile(filepath.Join(dir, file), []byte(localPaths.Replace(content)), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return filepath.Join(dir, "named.conf")
}

// generateAndCheckKey returns the data of a key's Secret, and checks that zonecontroller can parse it.
func generateAndCheckKey(r release, secretPrefix, keyName string) map[string]string {
	r.t.Helper()
	data := get[corev1.Secret](generatedKeys(r), "Secret", secretPrefix+"-"+keyName).StringData
	key, err := keyfile.Parse(map[string][]byte{"key": []byte(data["key"])})
	if err != nil || key.Name != keyName {
		r.t.Errorf("key %q, %v; want %s", key.Name, err, keyName)
	}
	return data
}

// The name of a classless reverse zone (RFC 2317) has a slash, which is invalid in the names of files and objects.
func TestZoneNamesCanHaveASlash(t *testing.T) {
	r := render(t, chartDir(t, "nameserver"), "testdata/nameserver/least.yaml",
		"--set-json", `secondaryZones={"0/25.0.0.10.in-addr.arpa": ["10.0.0.53"], "example.com": ["10.0.0.53"]}`,
		"--set-json", `zones={"128/25.0.0.10.in-addr.arpa": {"nameServers": [{"hostname": "ns1.example.net"}]}}`)
	conf := all[corev1.ConfigMap](r, "ConfigMap")[0].Data["named.conf"]
	for _, want := range []string{`file "0%2F25.0.0.10.in-addr.arpa.db";`, `file "example.com.db";`} {
		if !strings.Contains(conf, want) {
			t.Errorf("named.conf lacks %s:\n%s", want, conf)
		}
	}
	z := get[v1alpha1.DNSZone](r, "DNSZone", "edge-nameserver-128-25.0.0.10.in-addr.arpa")
	if !strings.HasPrefix(z.Spec.ZoneName, "128/25.") {
		t.Errorf("zoneName is %q", z.Spec.ZoneName)
	}
}

func TestTheNameserverChartRefusesWrongValues(t *testing.T) {
	expectRejected(t, "nameserver", "testdata/nameserver/least.yaml", []wrong{
		{`image.repository=`, "repository"},
		{`replicas=0`, "replicas"},
		{`primary=Second`, "primary"},
		{`zones={"example.com":{}}`, "nameServers"},
		{`secondaryZones={"example.com":["10.0.0.53; }; zone"]}`, "secondaryZones"},
		{`tsig.secret=x`, "secret"},
		{`service.type=ExternalName`, "type"},
		{`service.loadBalancerSourceRanges=["10.0.0.1"]`, "loadBalancerSourceRanges"},
		{`networkPolicy.controlFrom=[{"cidr":"10.0.0.0/8"}]`, "cidr"},
	})
}

// BIND 9.20 accepts queries while it is still loading zones, so an open port is not enough.
func TestTheNameServerProbeWaitsForAllZones(t *testing.T) {
	r := render(t, chartDir(t, "nameserver"), "testdata/nameserver/least.yaml")
	script := all[corev1.ConfigMap](r, "ConfigMap")[0].Data["loaded"]
	rndc, err := stack.System("rndc", "bind9")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()

	var zone strings.Builder
	zone.WriteString("$TTL 60\n@ SOA ns1 admin 1 3600 600 604800 60\n@ NS ns1\nns1 A 192.0.2.1\n")
	for i := range 30_000 { // so that loading takes a while
		fmt.Fprintf(&zone, "h%d A 192.0.2.1\n", i)
	}
	if err := os.WriteFile(filepath.Join(dir, "zone"), []byte(zone.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	stack.OnEachBIND(t, func(t *testing.T, v stack.BINDVersion) {
		processes := stack.New(t.TempDir())
		defer processes.Close()
		b, err := processes.BIND(t.Context(),
			stack.BINDConfig{Version: v, Statements: fmt.Sprintf("zone example.org { type primary; file %q; };\n", filepath.Join(dir, "zone"))})
		if err != nil {
			t.Fatal(err)
		}

		host, port, _ := net.SplitHostPort(b.Control)
		conf := filepath.Join(b.Dir, "rndc.conf")
		text := fmt.Sprintf("key %q { algorithm %s; secret %q; };\noptions { default-server %s; default-port %s; default-key %[1]q; };\n",
			b.ControlKey.Name, b.ControlKey.Algorithm, b.ControlKey.Secret, host, port)
		if err := os.WriteFile(conf, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}

		probe := strings.NewReplacer(
			"rndc -c", rndc+" -c",
			"/etc/nameserver/config/rndc.conf", conf,
		).Replace(script)
		if err := stack.Eventually(t.Context(), time.Minute, func(ctx context.Context) error {
			return exec.CommandContext(ctx, "sh", "-c", probe).Run()
		}); err != nil {
			t.Fatal(err)
		}
		if got, err := b.Query(t.Context(), "h1.example.org", "A"); err != nil || len(got) != 1 {
			t.Errorf("the probe succeeded, but the server answers %v, %v", got, err)
		}
	})
}
