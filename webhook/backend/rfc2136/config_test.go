package rfc2136_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/goccy/go-yaml"
	"github.com/jcmturner/gokrb5/v8/iana/etypeID"
	"github.com/jcmturner/gokrb5/v8/keytab"

	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/backend/clienttls"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136"
)

func wrongFields(err error) []string {
	var fields []string
	var walk func(error)
	walk = func(err error) {
		switch e := err.(type) { //nolint:errorlint // the tree is walked node by node
		case *setting.Error:
			fields = append(fields, e.Field)
		case interface{ Unwrap() []error }:
			for _, sub := range e.Unwrap() {
				walk(sub)
			}
		}
	}
	walk(err)
	slices.Sort(fields)
	return fields
}

func TestValidateNamesEveryMistake(t *testing.T) {
	t.Parallel()
	// Each configuration maps to the fields that must be reported.
	for text, want := range map[string][]string{
		`servers: ["192.0.2.53:53"]`: nil,

		`
servers: ["[2001:db8::53]:53", "ns.example.org:853"]
tsig: {name: externaldns., algorithm: HMAC-SHA512., secret: c2VjcmV0}
tls: {enabled: true, serverName: ns.example.org}
timeout: 3s
minTTL: 1m
defaultTTL: 1h
`: nil,

		`{}`:                      {"servers"},
		`servers: [dns]`:          {"servers[0]"},
		`servers: ["dns:0"]`:      {"servers[0]"},
		`servers: [":53"]`:        {"servers[0]"},
		`servers: ["a:1", "a:1"]`: {"servers[1]"},

		`
servers: ["a:1"]
activeDirectory: yes
`: {"activeDirectory"},

		`
servers: ["a:1"]
tsig: {secret: c2VjcmV0}
`: {"tsig.name"},

		`
servers: ["a:1"]
tsig: {name: k}
`: {"tsig.secret"},

		`
servers: ["a:1"]
tsig: {name: 'k k', algorithm: md5, secret: '?'}
`: {"tsig.algorithm", "tsig.name", "tsig.secret"},

		`
servers: ["a:1"]
tsig: {name: k, secret: c2VjcmV0, secretFile: f}
`: {"tsig.secretFile"},

		`
servers: ["dc1.example.org:53"]
gssTSIG: {enabled: true, username: u, keytabFile: f, kdcs: [dc1, 'dc2:88', '2001:db8::1']}
`: nil,

		`
servers: ["192.0.2.53:53"]
gssTSIG: {enabled: true, username: u, passwordFile: f, serverName: dc1.example.org}
`: nil,

		`
servers: ["192.0.2.53:53"]
gssTSIG: {enabled: true, username: u, password: c2VjcmV0}
`: {"gssTSIG.serverName"},

		`
servers: ["a:1", "b:1"]
gssTSIG: {enabled: true, username: u@R, password: c2VjcmV0, keytabFile: f, serverName: a}
`: {"gssTSIG.passwordFile", "gssTSIG.serverName", "gssTSIG.username"},

		`
servers: ["a:1"]
tsig: {name: k, secret: c2VjcmV0}
gssTSIG: {enabled: true, kdcs: ['a:b']}
`: {"gssTSIG.enabled", "gssTSIG.kdcs[0]", "gssTSIG.passwordFile", "gssTSIG.username"},

		`
servers: ["a:1"]
gssTSIG: {username: u}
`: {"gssTSIG.enabled"},

		`
servers: ["a:1"]
tls: {caFile: f}
`: {"tls.enabled"},

		`
servers: ["a:1"]
tls: {enabled: true, certFile: f}
`: {"tls.keyFile"},

		`
servers: ["a:1"]
timeout: -1s
minTTL: -1s
defaultTTL: 1000000h
`: {"defaultTTL", "minTTL", "timeout"},

		`
servers: []
tsig: {algorithm: x, secret: x}
tls: {enabled: false, keyFile: x}
`: {"servers", "tls.certFile", "tls.enabled", "tsig.name"},
	} {
		var c rfc2136.Config
		if err := yaml.UnmarshalWithOptions([]byte(text), &c, yaml.Strict()); err != nil {
			t.Fatalf("%s: %v", text, err)
		}

		err := c.Validate()
		if got := wrongFields(err); !slices.Equal(got, want) {
			t.Errorf("%s\nnames %v, want %v: %v", text, got, want, err)
		}
		if err != nil && strings.Contains(err.Error(), "c2VjcmV0") {
			t.Errorf("the secret is shown: %v", err)
		}
	}
}

func TestNewReadsTheFiles(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	secret, nonsense := filepath.Join(dir, "secret"), filepath.Join(dir, "nonsense")
	for path, content := range map[string]string{secret: "c2VjcmV0\n", nonsense: "not base64, not PEM"} {
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	for _, c := range []struct {
		tsig rfc2136.TSIG
		tls  rfc2136.TLS
		want []string
	}{
		{rfc2136.TSIG{Name: "k", SecretFile: secret}, rfc2136.TLS{}, nil},
		{rfc2136.TSIG{Name: "k", SecretFile: nonsense}, rfc2136.TLS{}, []string{"tsig.secretFile"}},
		{rfc2136.TSIG{Name: "k", SecretFile: filepath.Join(dir, "missing")}, rfc2136.TLS{}, []string{"tsig.secretFile"}},
		{rfc2136.TSIG{}, rfc2136.TLS{Enabled: true, Files: clienttls.Files{CAFile: nonsense}}, []string{"tls.caFile"}},
		{rfc2136.TSIG{}, rfc2136.TLS{Enabled: true, Files: clienttls.Files{CAFile: filepath.Join(dir, "missing")}}, []string{"tls.caFile"}},
		{rfc2136.TSIG{}, rfc2136.TLS{Enabled: true, Files: clienttls.Files{CertFile: nonsense, KeyFile: nonsense}}, []string{"tls.certFile"}},
	} {
		_, err := rfc2136.New(rfc2136.Config{Servers: []string{"192.0.2.53:53"}, TSIG: c.tsig, TLS: c.tls})
		failsUnexpectedly := c.want == nil && err != nil
		if got := wrongFields(err); !slices.Equal(got, c.want) || failsUnexpectedly {
			t.Errorf("%+v: names %v, want %v: %v", c, got, c.want, err)
		}
	}
}

func TestLimitsFollowTheConfiguration(t *testing.T) {
	t.Parallel()
	b, err := rfc2136.New(rfc2136.Config{Servers: []string{"192.0.2.53:53"}, MinTTL: time.Minute, DefaultTTL: time.Hour})
	if err != nil {
		t.Fatal(err)
	}
	l := b.Limits()
	for asked, want := range map[time.Duration]time.Duration{0: time.Hour, time.Second: time.Minute, 2 * time.Hour: 2 * time.Hour} {
		if got := l.Clamp(asked); got != want {
			t.Errorf("a TTL of %s becomes %s, want %s", asked, got, want)
		}
	}
}

// The examples in the documentation must be valid.
func TestDocumentedConfigurationIsValid(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("../../../docs/backends/rfc2136.md")
	if err != nil {
		t.Fatal(err)
	}
	blocks := strings.Split(string(page), "```yaml\n")[1:]
	if len(blocks) != 3 {
		t.Fatalf("%d examples on the page, want 3", len(blocks))
	}

	for _, block := range blocks {
		text, _, _ := strings.Cut(block, "```")
		var file struct {
			Backend struct {
				RFC2136 rfc2136.Config `yaml:"rfc2136"`
			} `yaml:"backend"`
		}
		if err := yaml.Unmarshal([]byte(text), &file); err != nil {
			t.Fatal(err)
		}
		// Only this backend's section is decoded strictly, to find unknown fields.
		_, section, _ := strings.Cut(text, "  rfc2136:\n")
		var strict rfc2136.Config
		if err := yaml.UnmarshalWithOptions([]byte(section), &strict, yaml.Strict()); err != nil {
			t.Error(err)
		}
		if err := file.Backend.RFC2136.Validate(); err != nil {
			t.Error(err)
		}
	}
}

// A file may be read while another program writes it.
func TestIncompleteKerberosFilesAreRejected(t *testing.T) {
	t.Parallel()
	const keyVersion = 1
	keys := keytab.New()
	if err := keys.AddEntry("svc-dns", "EXAMPLE.ORG", "password", time.Unix(0, 0), keyVersion, etypeID.AES256_CTS_HMAC_SHA1_96); err != nil {
		t.Fatal(err)
	}
	whole, err := keys.Marshal()
	if err != nil {
		t.Fatal(err)
	}
	write := func(path string, content []byte) {
		t.Helper()
		if err := os.WriteFile(path, content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	dir := t.TempDir()
	c := rfc2136.Config{Servers: []string{"dc1.example.org:53"}}
	c.GSSTSIG = rfc2136.GSSTSIG{
		Enabled:    true,
		Realm:      "EXAMPLE.ORG",
		Username:   "svc-dns",
		KeytabFile: filepath.Join(dir, "keytab"),
		ConfigFile: filepath.Join(dir, "krb5.conf"),
	}

	write(c.GSSTSIG.ConfigFile, []byte("[realms]\n}\n"))
	if _, err := rfc2136.New(c); !slices.Equal(wrongFields(err), []string{"gssTSIG.configFile"}) {
		t.Errorf("half a krb5.conf: %v", err)
	}
	for name, text := range map[string]string{
		"a long line": "[libdefaults]\nclockskew = " + strings.Repeat("x", 50_000) + "\n",
		"a long file": strings.Repeat("# nothing\n", 1<<20),
	} {
		write(c.GSSTSIG.ConfigFile, []byte(text))
		const maxErrorLength = 2000
		_, err := rfc2136.New(c)
		isOneShortLine := err != nil && len(err.Error()) <= maxErrorLength && !strings.Contains(err.Error(), "\n")
		if !slices.Equal(wrongFields(err), []string{"gssTSIG.configFile"}) || !isOneShortLine {
			t.Errorf("%s: %.3000v", name, err)
		}
	}

	write(c.GSSTSIG.ConfigFile, nil) // an empty krb5.conf is valid, so the following errors are about the keytab
	c.GSSTSIG.KeytabFile = "/dev/zero"
	if _, err := rfc2136.New(c); err == nil || !strings.Contains(err.Error(), "longer than 16 MiB") {
		t.Errorf("a keytab without end: %v", err)
	}

	// The keytab is cut off after every number of bytes.
	c.GSSTSIG.KeytabFile = filepath.Join(dir, "keytab")
	for n := range len(whole) + 1 {
		write(c.GSSTSIG.KeytabFile, whole[:n])
		_, err := rfc2136.New(c)
		rejectsWhole := n == len(whole) && err != nil
		const optionalTail = 4 // an entry may end without its 32-bit key version
		acceptsPart := n < len(whole)-optionalTail && err == nil
		if rejectsWhole || acceptsPart {
			t.Errorf("%d of %d bytes: %v", n, len(whole), err)
		}
		if err != nil && strings.Contains(err.Error(), "svc-dns\x00") { // the user's name as it is in the file's raw bytes
			t.Fatalf("%d of %d bytes are shown: %q", n, len(whole), err)
		}
	}
}
