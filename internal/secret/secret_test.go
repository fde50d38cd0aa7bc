package secret_test

import (
	"errors"
	"io/fs"
	"os"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/internal/secret"
)

func TestNamed(t *testing.T) {
	for name, want := range map[string]bool{
		"password": true, "clientSecret": true, "--route53-secret-key": true, "GANDI_API_KEY": true, "personalAccessToken": true,
		"passwordFile": false, "key": false, "accessKeyID": false, "username": false, "": false,
	} {
		if got := secret.Named(name); got != want {
			t.Errorf("%q: %t, want %t", name, got, want)
		}
	}
}

func TestShown(t *testing.T) {
	for _, c := range []struct{ name, value, want string }{
		{"password", "hush", secret.Hidden},
		{"password", "", ""},
		{"timeout", "5s", "5s"},
		{"url", "https://example.org:8888/dns", "https://example.org:8888/dns"},
		{"url", "https://user:hush@example.org/dns", "https://(redacted)@example.org/dns"},
		{"url", "https://hush@example.org", "https://(redacted)@example.org"},
		{"url", "user:hush@example.org", "user:(redacted)@example.org"},
		{"url", "https://user:a/b@c:\"d e@example.org", "https://(redacted)@example.org"},
		{"sources", "ipify=https://user:hush@api.ipify.org", "ipify=https://(redacted)@api.ipify.org"},
		{"url", "https://example.org/?format=json&api-key=hush&v=1", "https://example.org/?format=json&api-key=(redacted)&v=1"},
		{"url", "https://example.org/hooks/hush12345678", "https://example.org/hooks/(redacted)"},
		{"url", "https://example.org/webhook/dns", "https://example.org/webhook/dns"},
		{"args", "exec /provider -token 'hush hush'", "exec /provider -token (redacted)"},
		{"args", "GANDI_PAT=hush /provider", "GANDI_PAT=(redacted)"},
		{"args", "curl -H 'Authorization: Bearer hush'", "curl -H 'Authorization: (redacted)"},
		{"args", "/provider --token-file /etc/token --debug", "/provider --token-file /etc/token --debug"},
		{"level", "info password: hush", "info password: (redacted)"},
		{"level", "info password: hush@hush", "info password:(redacted)"},
		{"url", "https://user:a@example.org password: hush", "https://(redacted)@example.org password: (redacted)"},
		{"url", "https://example.org/?key=a, token hush", "https://example.org/?key=(redacted) token (redacted)"},
		{"url", "https://example.org,password:hush", "https://example.org,password:(redacted)"},
		{"url", "https://x-access-token:hush@example.org", "https://(redacted)@example.org"},
		{"server", "dns:53 password: hush@hush", "dns:(redacted)"},
		{"secretFile", "/etc/credentials/Bind/secret", "/etc/credentials/Bind/secret"},
		{"secretFile", "tsig.key", "tsig.key"},
		{"secretFile", "aHVzaA/aHVzaA==", secret.Hidden},
		{"secretFile", "/aHVzaAaHVzaA==", secret.Hidden},
		{"--password-file", "hush", secret.Hidden},
		{"keyFile", "-----BEGIN PRIVATE KEY-----\nhush", secret.Hidden},
		{"credentialsFile", `{"private_key_id": "hush"}`, secret.Hidden},
		{"zoneFile", "zone", "zone"},
		{"user", "skydns.coredns@example", "skydns.coredns@example"},
	} {
		if got := secret.Shown(c.name, c.value); got != c.want {
			t.Errorf("%s %q: %q, want %q", c.name, c.value, got, c.want)
		}
	}
}

func TestPasswordsInURLs(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		password := rapid.StringMatching(`[!-~ ]{0,9}hush[!-~ ]{0,9}`).Draw(t, "password")
		before := rapid.SampledFrom([]string{"", "https://", "acme=https://", "https://u", "u"}).Draw(t, "before")
		if got := secret.Shown("url", before+":"+password+"@example.org"); strings.Contains(got, "hush") {
			t.Errorf("%q is shown", got)
		}
	})
}

func TestClipped(t *testing.T) {
	for _, c := range []struct {
		text     string
		maxBytes int
		want     string
	}{
		{"short", 20, "short"}, {strings.Repeat("a", 20), 20, strings.Repeat("a", 20)},
		// "…" has three bytes, and "ä" has two.
		{strings.Repeat("a", 21), 20, strings.Repeat("a", 17) + "…"}, {strings.Repeat("ä", 11), 20, strings.Repeat("ä", 8) + "…"},
	} {
		if got := secret.Clipped(c.text, c.maxBytes); got != c.want || len(got) > c.maxBytes {
			t.Errorf("%q, want %q", got, c.want)
		}
	}
}

func TestAnErrorAboutAFileHasOnlyAPath(t *testing.T) {
	t.Chdir(t.TempDir())
	for path, isShown := range map[string]bool{"hush": false, strings.Repeat("hush", 100): false, "/none/token": true} {
		if _, err := secret.ReadFile(path); !errors.Is(err, fs.ErrNotExist) || strings.Contains(err.Error(), path) != isShown {
			t.Errorf("%s: got %v, want the path in it: %t", path, err, isShown)
		}
	}
	if err := os.WriteFile("Key", []byte("hush"), 0o600); err != nil {
		t.Fatal(err)
	}
	if content, err := secret.ReadFile("Key"); err != nil || string(content) != "hush" || secret.Shown("secretFile", "Key") != "Key" {
		t.Errorf("got %q and %v, want an existing file of any name to be read and shown", content, err)
	}
}
