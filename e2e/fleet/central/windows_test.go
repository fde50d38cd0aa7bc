package central_test

import (
	"encoding/binary"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/spokedns/spokedns/corednsconfig/central"
	"github.com/spokedns/spokedns/corednsconfig/etcdclient"
)

// central-setup reads the encodings and line endings that editors and shells on Windows produce.
func TestSetupWithFilesSavedOnWindows(t *testing.T) {
	t.Parallel()
	c := newStore(t)
	role := c.landscape.ClusterRole("c1")
	read := func(file string) string {
		b, err := os.ReadFile(file)
		c.must(err)
		return string(b)
	}

	for form, encode := range map[string]func(string) []byte{
		"byte-order mark": func(s string) []byte { return []byte("\uFEFF" + s) },
		"CRLF":            func(s string) []byte { return []byte(strings.ReplaceAll(s, "\n", "\r\n")) },
		"UTF-16": func(s string) (b []byte) {
			for _, unit := range utf16.Encode([]rune("\uFEFF" + strings.ReplaceAll(s, "\n", "\r\n"))) {
				b = binary.LittleEndian.AppendUint16(b, unit)
			}
			return b
		},
	} {
		dir := t.TempDir()
		password := "of c1, with " + form
		for name, content := range map[string]string{
			"central.yaml": fmt.Sprintf(
				"landscape:\n  zones: [%s]\n  clusters:\n  - name: c1\nserver:\n  etcd:\n    endpoints: [%q]\n", base, c.etcd.Endpoint,
			),
			"root":              rootPassword + "\n",
			"ca.crt":            read(c.etcd.CAFile),
			"tls.crt":           read(c.etcd.CertFile),
			"tls.key":           read(c.etcd.KeyFile),
			"passwords/" + role: password + "\n",
		} {
			file := filepath.Join(dir, name)
			c.must(os.MkdirAll(filepath.Dir(file), 0o700))
			c.must(os.WriteFile(file, encode(content), 0o600))
		}

		err := central.Setup(t.Context(), central.SetupOptions{
			Options: etcdclient.Options{
				Endpoints: []string{c.etcd.Endpoint}, Username: "root", PasswordFile: filepath.Join(dir, "root"),
				CAFile: filepath.Join(dir, "ca.crt"), CertFile: filepath.Join(dir, "tls.crt"), KeyFile: filepath.Join(dir, "tls.key"),
			},
			Config: filepath.Join(dir, "central.yaml"), Passwords: filepath.Join(dir, "passwords"),
		}, io.Discard)
		if err != nil {
			t.Errorf("%s: %v", form, err)
			continue
		}

		client, err := c.etcd.ClientAs(role, password)
		if err != nil {
			t.Errorf("%s: login with the password: %v", form, err)
			continue
		}
		_ = client.Close()
	}
}
