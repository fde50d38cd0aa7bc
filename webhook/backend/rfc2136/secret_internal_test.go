package rfc2136

import (
	"encoding/base64"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestSecretFiles(t *testing.T) {
	const secret = "MTIzNDU2Nzg5MDEyMzQ1Njc4OTAxMjM0NTY3ODkwMTI="
	printed := "key \"externaldns\" {\n\talgorithm hmac-sha256;\n\tsecret \"" + secret + "\";\n};\n"
	for name, c := range map[string]struct{ text, wantErr string }{
		"the secret":             {secret, ""},
		"with a newline":         {secret + "\r\n", ""},
		"in quotes":              {`"` + secret + `"`, ""},
		"saved on Windows":       {"\uFEFF" + secret + "\r\n", ""},
		"as tsig-keygen prints":  {printed, ""},
		"that, saved on Windows": {"\uFEFF" + strings.ReplaceAll(printed, "\n", "\r\n"), ""},
		"on one line":            {`key externaldns { algorithm "hmac-sha256"; secret "` + secret + `"; };`, ""},
		"another key":            {strings.Replace(printed, "externaldns", "other", 1), `"other"`},
		"another algorithm":      {strings.Replace(printed, "sha256", "sha512", 1), "hmac-sha512"},
		"two keys":               {printed + printed, "must be one key"},
		"no secret":              {`key "externaldns" { algorithm hmac-sha256; };`, "must be the secret in base64"},
		"empty":                  {"\n", "must be the secret in base64"},
	} {
		path := filepath.Join(t.TempDir(), "secret")
		if err := os.WriteFile(path, []byte(c.text), 0o600); err != nil {
			t.Fatal(err)
		}
		_, err := TSIG{Name: "externaldns.", SecretFile: path}.key()
		explainsSafely := err != nil && strings.Contains(err.Error(), c.wantErr) && !strings.Contains(err.Error(), secret)
		switch {
		case c.wantErr == "" && err != nil:
			t.Errorf("%s: %v", name, err)
		case c.wantErr != "" && !explainsSafely:
			t.Errorf("%s: %v, want it to say %q and no secret", name, err, c.wantErr)
		}
	}
	want, _ := base64.StdEncoding.DecodeString(secret)
	if got, err := (TSIG{Name: "externaldns"}).secretOf(printed); err != nil || string(got) != string(want) {
		t.Errorf("%q, %v", got, err)
	}
}
