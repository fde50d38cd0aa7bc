package commandline

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/backend/chain"
	"github.com/spokedns/spokedns/webhook/server/backendkind"
)

// configured returns the configuration in effect as a file.
func configured(t *testing.T, args ...string) (string, error) {
	t.Helper()
	in, err := Parse(Command{Name: "spokedns", Flags: &struct{}{}}, args, os.Stdout, os.Stderr)
	if err != nil {
		return "", err
	}
	f, err := in.Configuration()
	if err != nil {
		return "", err
	}
	return f.YAML()
}

// configFile writes a configuration file and returns its path.
func configFile(t *testing.T, content string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "config.yaml")
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestFlagsOverrideVariablesAndVariablesOverrideTheFile(t *testing.T) {
	path := configFile(
		t, "views: [{name: public, zones: [example.org], backend: {memory: {}}}]\nlog: {level: warn}\nrails: {maxDeleteMin: 7}\n",
	)
	level := func(args ...string) string {
		t.Helper()
		in, err := Parse(Command{Name: "spokedns", Flags: &struct{}{}}, args, os.Stdout, os.Stderr)
		if err != nil {
			t.Fatal(err)
		}
		content, err := in.Read()
		if err != nil {
			t.Fatal(err)
		}
		f, err := in.File(content)
		if err != nil {
			t.Fatal(err)
		}
		if in.Config != "" && f.Rails.MaxDeleteMin != 7 {
			t.Errorf("maxDeleteMin is %d, want the file's", f.Rails.MaxDeleteMin)
		}
		return f.Log.Level
	}

	if got := level("--zone=example.org", "--backend=memory"); got != "info" {
		t.Errorf("by default %s, want info", got)
	}
	if got := level("--config=" + path); got != "warn" {
		t.Errorf("from the file %s, want warn", got)
	}

	t.Setenv("LOG_LEVEL", "error")
	if got := level("--config=" + path); got != "error" {
		t.Errorf("from the environment %s, want error", got)
	}
	if got := level("--config="+path, "--log-level=debug"); got != "debug" {
		t.Errorf("from the flag %s, want debug", got)
	}

	t.Setenv("LOG_LEVEL", "")
	if got := level("--config=" + path); got != "warn" {
		t.Errorf("with an empty variable %s, want the file's warn", got)
	}
}

func TestFalseAndEmptyFlagsOverrideTheFile(t *testing.T) {
	path := configFile(t, "views: [{name: public, zones: [example.org], backend: {memory: {}}}]\ndryRun: true\n")
	got, err := configured(t, "--config="+path, "--no-dry-run", "--no-kubernetes")
	if err != nil {
		t.Fatal(err)
	}
	if strings.Contains(got, "dryRun: true") || !strings.Contains(got, "enabled: false") {
		t.Errorf("--no-dry-run and --no-kubernetes did not win:\n%s", got)
	}

	path = configFile(t, "views: [{name: public, zones: [example.org], backend: {memory: {}}}]\nexternalDNS: {namespace: shop}\n")
	got, err = configured(t, "--config="+path, "--external-dns-namespace=")
	if err != nil || strings.Contains(got, "shop") {
		t.Errorf("the empty --external-dns-namespace= did not win: %v\n%s", err, got)
	}
}

func TestClassicEnvironmentOfTheHubAndSpokeOperator(t *testing.T) {
	t.Setenv("CLOUD_PROVIDER", "rfc2136")
	t.Setenv("CUSTOM_IP", "203.0.113.10")
	t.Setenv("CUSTOM_TTL", "600")
	t.Setenv("ZONE", "example.org")
	t.Setenv("RFC2136_SERVERS", "192.0.2.53:53")
	t.Setenv("RFC2136_TSIG_NAME", "externaldns")
	t.Setenv("RFC2136_TSIG_SECRET", "aHVzaC1odXNo")
	got, err := configured(t)
	if err != nil {
		t.Fatal(err)
	}
	want := `views:
  - name: default
    zones:
      - example.org
    ttl: 10m
    rules:
      - name: own-address
        match:
          ingressClasses:
            - nginx-internal
        action: keep
      - name: internal
        match:
          internal: true
        action: drop
      - name: everything
        action: rewrite
        target: custom-ip
    backend:
      rfc2136:
        servers:
          - 192.0.2.53:53
        tsig:
          name: externaldns
          algorithm: hmac-sha256
          secret: (redacted)
        timeout: 5s
        defaultTTL: 5m
targets:
  custom-ip:
    static:
      - 203.0.113.10
rails:
  maxDeleteShare: 0.5
  maxDeleteMin: 20
  deleteAfter: 30s
  keepAddresses: 1h
  leaveOutAfter: 5m
failover: true
externalDNS:
  registry: txt
  txtOwnerID: default
server:
  listen: 127.0.0.1:8888
  metricsListen: :8080
  maxWait: 10s
kubernetes:
  enabled: true
  kinds:
    - all
log:
  level: info
  format: text
`
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestCommandLineMistakesAreExplained(t *testing.T) {
	path := configFile(t, "views: [{name: public, zones: [example.org], backend: {memory: {}}}]\n")
	for _, c := range []struct {
		name string
		env  map[string]string
		args []string
		want string
	}{
		{name: "nothing", args: nil, want: "no configuration: set --config, or --backend, --zone"},
		{name: "an unknown flag", args: []string{"--confg=x"}, want: "unknown flag --confg, did you mean"},
		{name: "a missing file", args: []string{"--config=/nowhere.yaml"}, want: "configuration: open /nowhere.yaml: no such file"},
		{
			name: "no backend",
			args: []string{"--zone=example.org"},
			want: "--backend: is missing; must be one of " + backendkind.All().String(),
		},
		{
			name: "an unknown backend",
			args: []string{"--zone=example.org", "--backend=bind"},
			want: `--backend: "bind": must be one of ` + backendkind.All().String(),
		},
		{
			name: "a cloud",
			env:  map[string]string{"CLOUD_PROVIDER": "azure"},
			args: []string{"--zone=example.org"},
			want: "--azuredns-subscriptions: must contain the ID of a subscription, unless zones has the IDs of zones",
		},
		{
			name: "a backend's settings",
			args: []string{"--zone=example.org", "--backend=rfc2136", "--rfc2136-tsig-secret-file=x"},
			want: "--rfc2136-tsig-name: must be the name",
		},
		{
			name: "settings of another backend",
			args: []string{"--zone=example.org", "--backend=memory", "--etcd-prefix=/x"},
			want: "--etcd-prefix has no effect with backend memory; remove it, or choose backend etcd",
		},
		{
			name: "a bad TTL",
			env:  map[string]string{"CUSTOM_TTL": "soon"},
			args: []string{"--zone=example.org", "--backend=memory"},
			want: "--custom-ttl: must be seconds, like 300, or a duration, like 5m (from envar CUSTOM_TTL=\"soon\")",
		},
		{
			name: "a bad level",
			args: []string{"--log-level=loud", "--zone=example.org", "--backend=memory"},
			want: "--log-level must be one of",
		},
		{
			name: "a bad address",
			args: []string{"--listen=8888", "--zone=example.org", "--backend=memory"},
			want: `server.listen: "8888": must be host:port`,
		},
		{
			name: "a file and flags",
			args: []string{"--config=" + path, "--zone=example.org", "--rfc2136-servers=a:53"},
			want: "--config and --zone, --rfc2136-servers cannot be combined",
		},
		{
			name: "a file and environment",
			env:  map[string]string{"CUSTOM_IP": "203.0.113.10"},
			args: []string{"--config=" + path},
			want: "--config and CUSTOM_IP cannot be combined",
		},
		{
			name: "a file in the environment",
			env:  map[string]string{"CONFIG": path},
			args: []string{"--zone=example.org"},
			want: "CONFIG and --zone cannot be combined",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			for k, v := range c.env {
				t.Setenv(k, v)
			}
			answer, err := configured(t, c.args...)
			if err == nil {
				t.Fatalf("accepted:\n%s", answer)
			}
			if !strings.Contains(err.Error(), c.want) {
				t.Errorf("got:  %v\nwant: %s", err, c.want)
			}
		})
	}
}

// If Kubernetes is disabled, the error names each setting that needs the API server.
func TestSomeSettingsRequireKubernetes(t *testing.T) {
	in := &Invocation{Flags: Flags{Config: "test.yaml"}}
	_, err := in.File([]byte("views:\n- {name: a, zones: [example.org], backend: {memory: {}}}\n- {name: b, zonesFrom: {}, " +
		"backend: {etcd: {endpoints: ['http://127.0.0.1:1']}}}\nnames: {exclusive: true}\nkubernetes: {enabled: false}\n"))
	for _, want := range []string{"views[1].zonesFrom: requires kubernetes.enabled", "names: requires kubernetes.enabled"} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error %v, want %s", err, want)
		}
	}
}

func TestOnlyAnOmittedCacheIsAutomatic(t *testing.T) {
	file := func(more string) []string {
		return []string{"--config", configFile(t, "views: [{name: a, zones: [example.org], backend: {chain: {provider: pdns"+more+"}}}]")}
	}
	flags := func(more ...string) []string {
		return append(more, "--zone=example.org", "--backend=chain", "--chain-provider=pdns")
	}
	for _, c := range []struct {
		args     []string
		variable string
		want     time.Duration
	}{
		{file(""), "", setting.Automatic},
		{file(", cache: null"), "", setting.Automatic},
		{file(", cache: 0"), "", 0},
		{file(", cache: 0s"), "", 0},
		{file(", cache: 1h"), "", time.Hour},
		{flags(), "", setting.Automatic},
		{flags("--chain-cache=0s"), "", 0},
		{flags(), "0s", 0},
		{flags(), "1h", time.Hour},
	} {
		t.Setenv("CHAIN_CACHE", c.variable)
		printed, err := configured(t, c.args...)
		if err != nil {
			t.Fatal(err)
		}
		f, err := decode("printed.yaml", []byte(printed))
		if err != nil {
			t.Fatal(err)
		}
		got := f.Views[0].Backend.Settings.(*chain.Config).Cache
		if got != c.want || strings.Contains(printed, "cache:") == (got == setting.Automatic) {
			t.Errorf("%+v: got %s from:\n%s", c, got, printed)
		}
	}
}
