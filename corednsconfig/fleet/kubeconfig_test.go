package fleet_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"math/big"
	"strings"
	"testing"
	"time"

	"github.com/spokedns/spokedns/corednsconfig/fleet"
)

// now is the current time in all tests of this package.
func now() time.Time { return time.Date(2026, 11, 21, 12, 0, 0, 0, time.UTC) }

// certificate returns a self-signed certificate and its key, in base64 as in a kubeconfig.
func certificate(t testing.TB, end time.Time) (cert, key string) {
	t.Helper()
	k, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1),
		Subject:      pkix.Name{CommonName: "x"},
		NotBefore:    end.Add(-time.Hour),
		NotAfter:     end,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, &k.PublicKey, k)
	if err != nil {
		t.Fatal(err)
	}
	private, err := x509.MarshalPKCS8PrivateKey(k)
	if err != nil {
		t.Fatal(err)
	}
	text := func(kind string, b []byte) string {
		return base64.StdEncoding.EncodeToString(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: b}))
	}
	return text("CERTIFICATE", der), text("PRIVATE KEY", private)
}

// token returns a JWT that expires at end.
func token(end time.Time) string {
	encode := func(part string) string { return base64.RawURLEncoding.EncodeToString([]byte(part)) }
	const header, signature = "{}", "sig"
	payload := fmt.Sprintf(`{"exp":%d}`, end.Unix())
	return encode(header) + "." + encode(payload) + "." + encode(signature)
}

// kubeconfig returns a kubeconfig. cluster and user are their fields in YAML; those of the cluster begin with a comma.
func kubeconfig(server, cluster, user string) string {
	return fmt.Sprintf(`apiVersion: v1
kind: Config
current-context: it
contexts: [{name: it, context: {cluster: c, user: u}}]
clusters: [{name: c, cluster: {server: "%s"%s}}]
users: [{name: u, user: {%s}}]
`, server, cluster, user)
}

func TestParse(t *testing.T) {
	cert, key := certificate(t, now().Add(time.Hour))
	old, oldKey := certificate(t, now().Add(-time.Hour))
	_, otherKey := certificate(t, now())
	const server = "https://spoke.example:6443"
	ca := ", certificate-authority-data: " + cert
	for name, c := range map[string]struct {
		text   string
		reason fleet.Reason // empty: valid
		want   string
	}{
		"token": {text: kubeconfig(server, ca, "token: abc")},
		"certificate": {
			text: kubeconfig(server, ca, "client-certificate-data: "+cert+", client-key-data: "+key),
		},
		"token of account": {text: kubeconfig(server, ca, "token: "+token(now().Add(time.Minute)))},
		"public authority": {text: kubeconfig(server, "", "token: abc")},
		"empty":            {text: " \n", reason: fleet.NoKubeconfig, want: "empty"},
		"text":             {text: "hello", reason: fleet.BadKubeconfig, want: "kubeconfig: "},
		"yaml":             {text: "a: [", reason: fleet.BadKubeconfig, want: "kubeconfig: "},
		"brackets":         {text: strings.Repeat("[", 1<<20), reason: fleet.BadKubeconfig, want: "max depth"},
		"other object": {
			text:   "apiVersion: v1\nkind: ConfigMap\n",
			reason: fleet.BadKubeconfig,
			want:   "kubeconfig: ",
		},
		"no context": {
			text:   "apiVersion: v1\nkind: Config\n",
			reason: fleet.BadKubeconfig,
			want:   `current-context: ""`,
		},
		"other context": {
			text:   strings.Replace(kubeconfig(server, ca, "token: abc"), "current-context: it", "current-context: at", 1),
			reason: fleet.BadKubeconfig,
			want:   `current-context: "at": must be`,
		},
		"other cluster": {
			text:   strings.Replace(kubeconfig(server, ca, "token: abc"), "cluster: c,", "cluster: d,", 1),
			reason: fleet.BadKubeconfig,
			want:   `contexts[it].cluster: "d": must be`,
		},
		"other user": {
			text:   strings.Replace(kubeconfig(server, ca, "token: abc"), "user: u}", "user: v}", 1),
			reason: fleet.BadKubeconfig,
			want:   `contexts[it].user: "v": must be`,
		},
		"no server": {
			text:   kubeconfig("", ca, "token: abc"),
			reason: fleet.BadKubeconfig,
			want:   `clusters[c].server: "": must be the URL`,
		},
		"http": {
			text:   kubeconfig("http://spoke.example", ca, "token: abc"),
			reason: fleet.BadKubeconfig,
			want:   `"http://spoke.example": must be the URL`,
		},
		"password in a URL": {
			text:   kubeconfig("http://u:hush@spoke.example", ca, "token: abc"),
			reason: fleet.BadKubeconfig,
			want:   `"http://(redacted)@spoke.example": must be the URL`,
		},
		"socket": {
			text:   kubeconfig("unix:///run/x", ca, "token: abc"),
			reason: fleet.BadKubeconfig,
			want:   `https://host:port`,
		},
		"no credentials": {
			text:   kubeconfig(server, ca, ""),
			reason: fleet.BadKubeconfig,
			want:   "must have a token or a client certificate",
		},
		"no private key": {
			text:   kubeconfig(server, ca, "client-certificate-data: "+cert),
			reason: fleet.BadKubeconfig,
			want:   "must be set together",
		},
		"foreign key": {
			text:   kubeconfig(server, ca, "client-certificate-data: "+cert+", client-key-data: "+otherKey),
			reason: fleet.BadKubeconfig,
			want:   "client-certificate-data",
		},
		"bad authority": {
			text:   kubeconfig(server, ", certificate-authority-data: aGVsbG8=", "token: abc"),
			reason: fleet.BadKubeconfig,
			want:   "kubeconfig: ",
		},
		"bad base64": {
			text:   kubeconfig(server, ", certificate-authority-data: '%'", "token: abc"),
			reason: fleet.BadKubeconfig,
			want:   "kubeconfig: ",
		},
		"old certificate": {
			text:   kubeconfig(server, ca, "client-certificate-data: "+old+", client-key-data: "+oldKey),
			reason: fleet.Expired,
			want:   "valid until 2026-11-21T11:00:00Z",
		},
		"old token": {
			text:   kubeconfig(server, ca, "token: "+token(now().Add(-time.Minute))),
			reason: fleet.Expired,
			want:   "users[u].token was valid until 2026-11-21T11:59:00Z",
		},
		"program": {
			text:   kubeconfig(server, ca, "exec: {apiVersion: client.authentication.k8s.io/v1, command: /bin/sh, interactiveMode: Never}"),
			reason: fleet.Unsafe,
			want:   "users[u].exec is set",
		},
		"auth provider": {
			text:   kubeconfig(server, ca, "auth-provider: {name: oidc}"),
			reason: fleet.Unsafe,
			want:   "users[u].auth-provider is set",
		},
		"token file": {
			text:   kubeconfig(server, ca, "tokenFile: /var/run/secrets/kubernetes.io/serviceaccount/token"),
			reason: fleet.Unsafe,
			want:   "users[u].tokenFile is set: use the token itself",
		},
		"certificate files": {
			text:   kubeconfig(server, ca, "client-certificate: /a, client-key: /b"),
			reason: fleet.Unsafe,
			want:   "client-certificate is set",
		},
		"authority file": {
			text:   kubeconfig(server, ", certificate-authority: /a", "token: abc"),
			reason: fleet.Unsafe,
			want:   "certificate-authority is set",
		},
		"no TLS verification": {
			text:   kubeconfig(server, ", insecure-skip-tls-verify: true", "token: abc"),
			reason: fleet.Unsafe,
			want:   "insecure-skip-tls-verify is set",
		},
	} {
		t.Run(name, func(t *testing.T) {
			cfg, unusable := fleet.Parse([]byte(c.text), now())
			if c.reason == "" {
				if unusable != nil || cfg == nil || cfg.Host != server {
					t.Fatalf("%v, %v: want it accepted", cfg, unusable)
				}
				return
			}
			if unusable == nil || cfg != nil {
				t.Fatal("the kubeconfig was accepted")
			}
			if unusable.Reason != c.reason || !strings.Contains(unusable.Text, c.want) {
				t.Errorf("%v, want %s and %q", unusable, c.reason, c.want)
			}
		})
	}
}

// FuzzParse checks that no kubeconfig makes the client use a file or a program of this host.
func FuzzParse(f *testing.F) {
	cert, key := certificate(f, now().Add(time.Hour))
	f.Add([]byte(kubeconfig("https://x", "", "token: abc")))
	f.Add([]byte(kubeconfig("https://x", ", certificate-authority: /a", "tokenFile: /b")))
	f.Add([]byte(kubeconfig("https://x", "", "exec: {command: sh}")))
	f.Add([]byte(kubeconfig("https://x", "", "client-certificate-data: "+cert+", client-key-data: "+key)))
	f.Add([]byte(kubeconfig("https://x", "", "token: "+token(now()))))
	f.Fuzz(func(t *testing.T, raw []byte) {
		cfg, unusable := fleet.Parse(raw, now())
		hasBoth := cfg != nil && unusable != nil
		hasNeither := cfg == nil && unusable == nil
		if hasBoth || hasNeither {
			t.Fatalf("%v and %v", cfg, unusable)
		}
		if cfg == nil {
			return
		}
		usesProgram := cfg.ExecProvider != nil || cfg.AuthProvider != nil
		usesFile := cfg.BearerTokenFile != "" || cfg.CAFile != "" || cfg.CertFile != "" || cfg.KeyFile != ""
		isInsecure := cfg.Insecure || !strings.HasPrefix(strings.ToLower(cfg.Host), "https://")
		if usesProgram || usesFile || isInsecure {
			t.Fatalf("accepted: %s", raw)
		}
	})
}
