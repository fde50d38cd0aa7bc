package ownership_test

import (
	"encoding/base64"
	"strings"
	"testing"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/ownership"
)

func TestOnlyOwnershipRecordsWithOurKeyAreDecrypted(t *testing.T) {
	const plain = "heritage=external-dns,external-dns/owner=me"
	key := strings.Repeat("k", 32)
	encrypt := func(text string) string {
		encrypted, err := endpoint.EncryptText(text, []byte(key), "AAAAAAAAAAAAAAAA")
		if err != nil {
			t.Fatal(err)
		}
		return encrypted
	}
	for name, c := range map[string]struct{ key, value, owner string }{
		"our key":           {key, encrypt(plain), "me"},
		"our key in Base64": {base64.StdEncoding.EncodeToString([]byte(key)), encrypt(plain), "me"},
		"another key":       {strings.Repeat("o", 32), encrypt(plain), ""},
		"no key":            {"", encrypt(plain), ""},
		"another text":      {key, encrypt("a long text that does not name any owner"), ""},
		"not encrypted":     {key, `"` + plain + `"`, "me"},
		"with a zero byte":  {key, plain + ",\x00text", "me"},
	} {
		r := ownership.New(ownership.Config{Registry: "txt", TXTEncryptAESKey: c.key})
		if got := r.OwnerOf("TXT", []string{"v=spf1", c.value}); got != c.owner {
			t.Errorf("%s: got the owner %q, want %q", name, got, c.owner)
		}
		if got := ownership.Noted("TXT", []string{r.Decrypt(c.value)}); got != (c.owner != "") {
			t.Errorf("%s: Noted returns %t", name, got)
		}
		if got := ownership.Stored(r.Decrypt(c.value)); got != c.value {
			t.Errorf("%s: got the stored value %q, want %q", name, got, c.value)
		}
	}
}

func TestAKeyHas32BytesAndACiphertextAtLeast64(t *testing.T) {
	for size, want := range map[int]struct{ isKey, isSealed bool }{31: {}, 32: {isKey: true}, 63: {}, 64: {isSealed: true}} {
		text := base64.StdEncoding.EncodeToString(make([]byte, size))
		err := ownership.Config{Registry: "noop", TXTEncryptAESKey: text}.Validate()
		if (err == nil) != want.isKey || ownership.Sealed(text) != want.isSealed {
			t.Errorf("%d bytes: got %v and %t, want %+v", size, err, ownership.Sealed(text), want)
		}
	}
}
