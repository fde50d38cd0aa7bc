package check

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/spokedns/spokedns/webhook/server/commandline"
)

// checked returns what the check prints about a configuration file.
func checked(t *testing.T, content string) (string, error) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "config.yaml")
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	in, err := commandline.Parse(commandline.Command{Name: "spokedns", Flags: &struct{}{}}, []string{"--config=" + path}, os.Stdout, os.Stderr)
	if err != nil {
		return "", err
	}
	f, err := in.Configuration()
	if err != nil {
		return "", err
	}
	var out bytes.Buffer
	err = Run(t.Context(), in, f, &out)
	return out.String(), err
}

const minimal = `
views:
  - name: public
    zones: [example.org]
    backend: {memory: {}}
    rules:
      - {match: {ingressClasses: [nginx-internal], namespaces: [a, b]}, action: drop}
      - {match: {hosts: ["*"]}, action: rewrite, target: hub, ttl: 1m, name: hub}
  - name: internal
    zones: [example.org]
    ttl: 90s
    backend: {memory: {}}
targets: {hub: {static: [203.0.113.10, "2001:db8::10"]}}
dryRun: true
log: {level: warn}
`

func TestCheckDescribesTheRules(t *testing.T) {
	got, err := checked(t, strings.Replace(minimal, "internal\n    zones: [example.org]", "internal\n    zones: [internal.example.net]", 1))
	if err != nil {
		t.Fatal(err)
	}
	want := `WARNING: views[0].rules[0].match.ingressClasses: "nginx-internal": view public drops Ingresses by class, but publishes ` +
		`all Services and all routes, also internal ones; match what it should publish by ingressClasses and gateways, and end with ` +
		`{action: drop}
view public publishes example.org to memory
  1. namespace a or b, ingress class nginx-internal: drop, it is not published in this view
  2. everything else: rewrite to hub (203.0.113.10, 2001:db8::10), TTL 1m  (hub)
  only these addresses are published: public
view internal publishes internal.example.net to memory
  -  everything: keep the object's own targets
  records that specify no TTL get 1m30s
dry run: nothing is written
`
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// An editor or a redirection on Windows saves UTF-16, a byte-order mark, and carriage returns.
func TestAConfigurationSavedOnWindowsIsAccepted(t *testing.T) {
	text := strings.ReplaceAll("views: [{name: public, zones: [example.org], backend: {memory: {}}}]\n", "\n", "\r\n")
	utf16 := "\xFF\xFE" // the byte-order mark for little-endian
	for _, c := range []byte(text) {
		utf16 += string([]byte{c, 0})
	}
	for _, saved := range []string{"\uFEFF" + text, utf16} {
		if got, err := checked(t, saved); err != nil || !strings.Contains(got, "publishes example.org to memory") {
			t.Errorf("%q…: %v, %s", saved[:20], err, got)
		}
	}
}

func TestCheckReportsMistakes(t *testing.T) {
	_, err := checked(t, "views: [{name: a}]\n")
	if err == nil || !strings.Contains(err.Error(), "views[0].zones") || !strings.Contains(err.Error(), "views[0].backend") {
		t.Errorf("got %v, want both mistakes", err)
	}
}

func TestCheckAcceptsAViewThatDiscoversItsZones(t *testing.T) {
	got, err := checked(t, "views: [{name: public, backend: {chain: {url: \"http://127.0.0.1:1\"}}}]\n")
	if err != nil || !strings.Contains(got, "view public publishes the zones its backend names to chain") {
		t.Errorf("got %v\n%s", err, got)
	}
}

// Probable mistakes only cause warnings, so that they do not block an upgrade.
func TestCheckWarns(t *testing.T) {
	output, err := checked(t, `
views:
  - name: public
    zones: [example.org]
    backend: {memory: {}}
    rules:
      - {match: {kinds: [services]}, action: drop}
      - {action: rewrite, target: hub}
targets: {hub: {static: ["203.0.113.10:443"]}}
`)
	for _, want := range []string{
		`WARNING: views[0].rules[0].match.kinds[0]: "services": no source of external-dns has this kind, ` +
			`except unstructured; did you mean service?`,
		`WARNING: targets.hub.static[0]: "203.0.113.10:443": must be 203.0.113.10 alone`, "view public publishes example.org",
	} {
		if err != nil || !strings.Contains(output, want) {
			t.Errorf("%v, want %s in\n%s", err, want, output)
		}
	}
}

// The check rejects a configuration with which the webhook would fail to start.
func TestCheckRejectsSharingWithTheChainBackend(t *testing.T) {
	_, err := checked(t,
		`views: [{name: public, zones: [example.org], backend: {chain: {url: "http://127.0.0.1:1"}}, rules: [{action: keep, share: true}]}]
externalDNS: {txtOwnerID: blue}
`)
	if err == nil || !strings.Contains(err.Error(), "views[0].rules[0].share: cannot share names with backend chain") {
		t.Errorf("got %v, want an error that the backend cannot share names", err)
	}
}

// withSecretFile returns a configuration that reads the TSIG key externaldns from a file.
func withSecretFile(path string) string {
	return `
views:
  - name: public
    zones: [example.org]
    rules: [{action: keep}]
    backend:
      rfc2136:
        servers: ['ns.example.org:53']
        tsig:
          name: externaldns
          secretFile: ` + path + "\n"
}

// The check reads the files that the webhook needs. Files that may be created later are not an error.
func TestCheckReadsFiles(t *testing.T) {
	const key = "key \"externaldns\" {\n algorithm hmac-sha256;\n secret \"c2VjcmV0IHNlY3JldCBzZWNyZXQgc2VjcmV0IHNlY3JldA==\";\n};\n"
	for name, c := range map[string]struct {
		file, text string // the only file in the Secret's directory; without one, the directory is missing
		want       string // a part of the error about the configured file, "key"; "": no error
	}{
		"right": {file: "key", text: key},
		"another key": {
			file: "key",
			text: strings.Replace(key, "externaldns", "other", 1),
			want: `it holds the key "other"`,
		},
		"no key":                       {file: "key", text: "not base64", want: "must be the secret in base64"},
		"another file":                 {file: "secret", text: key, want: "no such file"},
		"another key in the Secret":    {file: "other", text: key, want: "Secret tsig must have the key key: "},
		"not there yet":                {},
		"a Secret that is still empty": {file: "..data"},
	} {
		dir := filepath.Join(t.TempDir(), "tsig")
		if c.file != "" {
			if err := os.Mkdir(dir, 0o700); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(filepath.Join(dir, c.file), []byte(c.text), 0o600); err != nil {
				t.Fatal(err)
			}
		}

		path := filepath.Join(dir, "key")
		t.Setenv("SECRET_MOUNTS", "tsig="+dir)
		_, err := checked(t, withSecretFile(path))
		isAsWanted := err == nil
		if c.want != "" {
			isAsWanted = err != nil && strings.Contains(err.Error(), c.want) && strings.Contains(err.Error(), path)
		}
		if !isAsWanted {
			t.Errorf("%s: %v, want %q and the file", name, err, c.want)
		}
	}
}

// The chart lists the Secrets that it mounts, so that the check can name one that is missing.
func TestCheckNamesAMissingSecret(t *testing.T) {
	t.Setenv("SECRET_MOUNTS", "ca=/etc/ca tsig=/etc/tsig/ tsig-old=/etc/tsig-old")
	const rest = " create it, unless this release does. The webhook starts only when it can read "
	for file, want := range map[string]string{
		"/etc/tsig/key":     "WARNING: Secret tsig does not exist:" + rest + "/etc/tsig/key",
		"/etc/tsig-old/key": "WARNING: Secret tsig-old does not exist:" + rest + "/etc/tsig-old/key",
		"/etc/other/key":    "/etc/other/key was not checked, because it does not exist here",
	} {
		output, err := checked(t, withSecretFile(file))
		if err != nil || !strings.Contains(output, want+"\n") {
			t.Errorf("%v, want %q in\n%s", err, want, output)
		}
	}
}

func TestCheckAcceptsPiholeWithEachRegistry(t *testing.T) {
	const views = "views: [{name: lan, zones: [example.org], backend: {chain: {provider: pihole}}}]\n"
	for _, registry := range []string{"txt", "noop"} {
		if got, err := checked(t, views+"externalDNS: {registry: "+registry+"}"); err != nil || strings.Contains(got, "WARNING") {
			t.Errorf("%s: %v\n%s", registry, err, got)
		}
	}
}
